package vfs

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"
)

// The bits of one class of users in a mode, or of one entry of an ACL.
const (
	mayRead   = 0o4
	mayWrite  = 0o2
	allRights = 0o7
)

// The form of a POSIX ACL in its attribute; see <linux/posix_acl_xattr.h>.
const (
	posixVersion    = 2
	posixHeadBytes  = 4
	posixEntryBytes = 8 // a tag and the rights, each with 2 bytes, and an id
	tagOwner        = 0x01
	tagNamedUser    = 0x02
	tagOwningGroup  = 0x04
	tagNamedGroup   = 0x08
	tagMask         = 0x10
	tagOther        = 0x20
	noID            = math.MaxUint32
)

// rights are what the mode and the POSIX ACL of a file permit, with the mask applied. A user gets the rights of the
// owner, or else of a named user, or else of all groups that the user belongs to, or else those of other.
type rights struct {
	owner, group, other uint32
	users, groups       entries
}

// entries are the rights of named users or groups, by their ids.
type entries map[uint32]uint32

func (a access) rights() rights {
	mask := a.mode >> 3 & allRights // with an ACL, the bits of the group limit its entries
	r := rights{owner: a.mode >> 6 & allRights, group: mask, other: a.mode & allRights, users: entries{},
		groups: entries{}}
	acl := []byte(a.attrs[aclAccess])
	for at := posixHeadBytes; at+posixEntryBytes <= len(acl); at += posixEntryBytes {
		may, id := uint32(binary.LittleEndian.Uint16(acl[at+2:]))&mask, binary.LittleEndian.Uint32(acl[at+4:])
		switch binary.LittleEndian.Uint16(acl[at:]) {
		case tagOwningGroup:
			r.group = may
		case tagNamedUser:
			r.users[id] = may
		case tagNamedGroup:
			r.groups[id] = may
		}
	}
	return r
}

// with returns an access with other rights. It has an ACL only if they have named entries.
func (a Access) with(r rights) Access {
	attrs := map[string]string{}
	maps.Copy(attrs, a.attrs)
	delete(attrs, aclAccess)
	mask := r.group
	if len(r.users)+len(r.groups) > 0 {
		for _, may := range r.named() {
			mask |= may
		}
		if mask == 0 { // Linux would skip the ACL, and with it the entries that deny
			mask = r.other
		}
		attrs[aclAccess] = r.encode(mask)
	}
	a.attrs, a.mode = attrs, a.mode&^0o777|r.owner<<6|mask<<3|r.other
	return a
}

func (r rights) encode(mask uint32) string {
	acl := binary.LittleEndian.AppendUint32(nil, posixVersion)
	add := func(tag uint16, of entries) {
		for _, id := range slices.Sorted(maps.Keys(of)) {
			acl = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(acl, tag), uint16(of[id]))
			acl = binary.LittleEndian.AppendUint32(acl, id)
		}
	}
	add(tagOwner, entries{noID: r.owner})
	add(tagNamedUser, r.users)
	add(tagOwningGroup, entries{noID: r.group})
	add(tagNamedGroup, r.groups)
	add(tagMask, entries{noID: mask})
	add(tagOther, entries{noID: r.other})
	return string(acl)
}

func (r rights) named() []uint32 {
	return slices.AppendSeq(slices.Collect(maps.Values(r.users)), maps.Values(r.groups))
}

func (r rights) equal(s rights) bool {
	return r.owner == s.owner && r.group == s.group && r.other == s.other && maps.Equal(r.users, s.users) &&
		maps.Equal(r.groups, s.groups)
}

// least returns the rights that a user without an entry has in any case, whatever the groups of that user are.
func (r rights) least() uint32 {
	may := r.group & r.other
	for _, ofGroup := range r.groups {
		may &= ofGroup
	}
	return may
}

// most returns the rights that a user without an entry can have.
func (r rights) most() uint32 {
	may := r.group | r.other
	for _, ofGroup := range r.groups {
		may |= ofGroup
	}
	return may
}

// shared returns the rights that both give, for the same owner and group. An entry that only one of them has is limited
// by what the other gives to anybody, and is left out if it would then only deny what it has not denied before.
func (r rights) shared(s rights) rights {
	both := rights{owner: r.owner & s.owner, group: r.group & s.group, other: r.other & s.other, users: entries{},
		groups: entries{}}
	sides := [][2]rights{{r, s}, {s, r}}
	for _, side := range sides {
		for id, may := range side[0].groups {
			if there, ok := side[1].groups[id]; ok {
				both.groups[id] = may & there
			} else if left := may & side[1].least(); left != both.other {
				both.groups[id] = left
			}
		}
	}
	for _, side := range sides {
		for id, may := range side[0].users {
			if there, ok := side[1].users[id]; ok {
				both.users[id] = may & there
			} else if left := may & side[1].least(); left&^both.least() != 0 || both.most()&^may != 0 {
				both.users[id] = left
			}
		}
	}
	return both
}

// forAnyGroup returns rights that are safe with any owning group. The former one, gid, becomes a named one.
func (r rights) forAnyGroup(gid uint32) rights {
	if least := r.least(); r.group != least || r.other != least {
		r.groups = maps.Clone(r.groups)
		r.groups[gid] |= r.group
		r.group = least
	}
	return r
}

// forAnyOwner makes the former owner, uid, a named user, unless that user can read in any case. The entry permits
// writing only if another one does, so that the mode does not begin to show this right.
func (r rights) forAnyOwner(uid uint32) rights {
	if r.least()&mayRead == 0 {
		others := r.most()
		for _, may := range r.users {
			others |= may
		}
		r.users = maps.Clone(r.users)
		r.users[uid] = r.owner &^ (mayWrite &^ others)
	}
	return r
}

// withoutNames returns rights that a mode can express. An entry can deny what the group or all others may do, so these
// get no more than any entry gives.
func (r rights) withoutNames() rights {
	for _, may := range r.named() {
		r.group &= may
		r.other &= may
	}
	r.users, r.groups = entries{}, entries{}
	return r
}

// ofReaders gives all rights to those who may read, and none to the others.
func (r rights) ofReaders() rights {
	all := func(may uint32) uint32 { return may / mayRead * allRights }
	wide := rights{owner: allRights, group: all(r.group), other: all(r.other), users: entries{}, groups: entries{}}
	for id, may := range r.users {
		wide.users[id] = all(may)
	}
	for id, may := range r.groups {
		wide.groups[id] = all(may)
	}
	return wide
}
