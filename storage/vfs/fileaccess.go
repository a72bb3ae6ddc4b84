package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"strings"

	"golang.org/x/sys/unix"
)

// Access states who may use a file: its owner, group, mode, ACL and extended attributes. It is never changed.
type Access struct {
	access
	// The files of Narrowest have had different owners or groups, so a new file keeps its own.
	anyOwner, anyGroup bool
}

// anyoneReads are the bits of a mode that let the owner, the group and all other users read a file.
const anyoneReads = 0o444

// Owner returns the id of the owner. ok is false for the result of Narrowest if its files have had several.
func (a Access) Owner() (uid uint32, ok bool) { return a.uid, !a.anyOwner }

// IsPublic reports whether every user can read a file.
func (a Access) IsPublic() bool {
	return a.mode&anyoneReads == anyoneReads && a.attrs[aclAccess] == "" && a.otherACL() == ""
}

// Readers returns a text that is equal for two files if the same users can read them. It ignores what often differs
// between the writers of one dataset: the right to write, and the owner of a file that a group can read. writers, which
// may be nil, are the owners of the other files. They are ignored in the same way, because a former owner gets an
// entry.
func (a Access) Readers(writers map[uint32]bool) string {
	r := a.rights().forAnyGroup(a.gid).ofReaders()
	isShared, isOpen := r.most() != 0, r.least() != 0
	if !isShared {
		r.users[a.uid] = allRights
	}
	maps.DeleteFunc(r.users, func(uid, may uint32) bool {
		if may == 0 {
			return !isShared
		}
		return isOpen || (isShared && writers[uid])
	})
	maps.DeleteFunc(r.groups, func(_, may uint32) bool { return isOpen || may|r.other == 0 })
	_, level, _ := strings.Cut(a.attrs[label], ":") // its first field is the user who has created the file
	return fmt.Sprintf("%v %v %o %q %q", r.users, r.groups, r.other, a.otherACL(), level)
}

// otherACL returns an ACL whose entries cannot be compared, as those of NFSv4 and macOS.
func (a access) otherACL() string { return a.attrs[aclNFS] + a.fixed }

func (a access) hasACL() bool { return a.attrs[aclAccess] != "" }

// Narrowest returns the access for a file with the rows of two files. It gives nobody a right that one of them denies,
// except the owner of the new file. It has an ACL only if one of them has.
func (a Access) Narrowest(b Access) Access {
	if a.equal(b.access) && !b.anyOwner && !b.anyGroup {
		return a
	}
	if a.IsPublic() && !b.IsPublic() {
		a = a.ownedLike(b)
	} else if b.IsPublic() && !a.IsPublic() {
		b = b.ownedLike(a)
	}
	hasACL := a.hasACL() || b.hasACL()
	if a.anyGroup || b.anyGroup || a.gid != b.gid {
		a, b = a.withoutGroup(), b.withoutGroup()
	}
	if a.anyOwner || b.anyOwner || a.uid != b.uid {
		a, b = a.withoutOwner(hasACL), b.withoutOwner(hasACL)
	}
	r := a.rights().shared(b.rights())
	if !hasACL {
		r = r.withoutNames()
	}
	if a.otherACL() != b.otherACL() {
		r = rights{owner: r.owner}
	}
	a.mode &= b.mode | 0o777
	a = a.with(r)
	maps.DeleteFunc(a.attrs, func(name, value string) bool { return name != aclAccess && b.attrs[name] != value })
	return a
}

// InPlaceOf is Narrowest for a new file that has other rows than the old one. An ACL of NFSv4 changes with the mode, so
// Narrowest would leave only the owner, although the new file can simply have the ACL of the old one.
func (a Access) InPlaceOf(old Access) Access {
	if a.otherACL() != old.otherACL() && old.mode&anyoneReads&^a.mode == 0 {
		return old
	}
	narrow := a.Narrowest(old)
	if narrow.uid == a.uid && narrow.gid == a.gid && narrow.rights().equal(a.rights()) {
		return a // with its attributes, and with the entries that its mask hides
	}
	return narrow
}

// Concealing returns the access of a directory without the users who cannot read some rows. changed is false if it has
// no such users. The directory keeps its owner, its group and what its files inherit.
func (a Access) Concealing(rows Access) (_ Access, changed bool) {
	if rows.IsPublic() {
		return a, false
	}
	// A directory that others may write to can need entries to keep them, although it has had none.
	mayHaveACL := a.hasACL() || rows.hasACL() || a.mode&0o022 != 0
	if rows.anyGroup || rows.gid != a.gid {
		rows = rows.withoutGroup()
	}
	if rows.uid != a.uid {
		rows = rows.withoutOwner(mayHaveACL)
	}
	readers := rows.rights().ofReaders()
	if may, ok := readers.groups[a.gid]; ok {
		readers.group |= may
		delete(readers.groups, a.gid)
	}
	r := a.rights().shared(readers)
	if !mayHaveACL {
		r = r.withoutNames()
	}
	return a.with(r), !r.equal(a.rights())
}

// ownedLike returns the access of a public file with the owner and group of another one. Their users could read both
// files, so they must be able to read the new one.
func (a Access) ownedLike(b Access) Access {
	if a.anyGroup || a.gid != b.gid {
		a = a.withoutGroup().withoutACL()
	}
	a.uid, a.gid, a.anyOwner, a.anyGroup = b.uid, b.gid, b.anyOwner, b.anyGroup
	return a
}

// withoutGroup returns an access that is safe with any group. The former group keeps its rights through the ACL.
func (a Access) withoutGroup() Access {
	if !a.anyGroup {
		a = a.with(a.rights().forAnyGroup(a.gid))
	}
	a.mode &^= unix.S_ISGID
	a.anyGroup = true
	return a
}

// withoutOwner returns an access for any owner. With withEntry the former owner keeps its rights through the ACL.
func (a Access) withoutOwner(withEntry bool) Access {
	if withEntry && !a.anyOwner {
		a = a.with(a.rights().forAnyOwner(a.uid))
	}
	a.anyOwner = true
	return a
}

func (a Access) withoutACL() Access { return a.with(a.rights().withoutNames()) }

func (osFS) Access(name string) (Access, error) {
	a, err := accessOf(name)
	return Access{access: a}, err
}

// SetAccess gives up one part after the other: the owner, the attributes that are no ACL, the group, and the ACL.
func (o osFS) SetAccess(name string, a Access) error {
	have, err := accessOf(name)
	if err != nil {
		return err
	}
	owned := a.withoutOwner(a.hasACL() && a.uid != have.uid)
	r := owned.rights()
	if a.otherACL() != have.otherACL() {
		r = rights{owner: r.owner}
	}
	plain := owned
	plain.attrs, plain.fixed = have.attrs, have.fixed
	plain = plain.with(r)
	tries := []Access{a, owned, plain}
	if a.hasACL() {
		tries = append(tries, plain.withoutGroup())
	}
	for _, want := range append(tries, plain.withoutACL(), plain.withoutGroup().withoutACL()) {
		if err = o.setAccess(name, want.on(have)); !errors.Is(err, fs.ErrPermission) {
			break
		}
	}
	return err
}

// on fills what an access leaves open from that of a new file.
func (a Access) on(have access) access {
	if a.anyOwner {
		a.uid = have.uid
	}
	if a.anyGroup {
		a.gid = have.gid
	}
	return a.access
}
