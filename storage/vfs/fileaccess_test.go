package vfs

import (
	"encoding/binary"
	"testing"
)

// withReader returns the access of a file with an ACL: its group has some rights, and the user 7 has others.
func withReader(mode uint32, group, user uint16) Access {
	acl := []byte{2, 0, 0, 0}
	for _, e := range [][2]uint16{{tagNamedUser, user}, {tagOwningGroup, group}} {
		acl = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(acl, e[0]), e[1])
		acl = binary.LittleEndian.AppendUint32(acl, 7)
	}
	return Access{access: access{mode: mode, attrs: map[string]string{aclAccess: string(acl)}}}
}

func TestTheNarrowestAccessAndItsReaders(t *testing.T) {
	of := func(mode, uid, gid uint32) Access { return Access{access: access{mode: mode, uid: uid, gid: gid}} }
	for name, c := range map[string]struct {
		a, b        Access
		mode        uint32
		sameReaders bool
	}{
		"private and public":         {of(0o600, 0, 0), of(0o644, 0, 0), 0o600, false},
		"two public writers":         {of(0o664, 1, 1), of(0o644, 2, 2), 0o644, true},
		"two members of a group":     {of(0o660, 1, 5), of(0o640, 2, 5), 0o640, true},
		"two groups":                 {of(0o640, 1, 5), of(0o640, 1, 6), 0o600, false},
		"two private owners":         {of(0o600, 1, 5), of(0o600, 2, 5), 0o600, false},
		"a group that is denied":     {of(0o604, 1, 5), of(0o644, 1, 6), 0o604, false},
		"a group's and a public one": {of(0o660, 1, 5), of(0o664, 2, 6), 0o640, false},
		"an ACL adds a reader":       {withReader(0o644, 4, 4), of(0o644, 0, 0), 0o644, true},
		"an ACL has one reader":      {withReader(0o640, 0, 4), of(0o644, 0, 0), 0o640, false},
		"an ACL denies a reader":     {withReader(0o644, 4, 0), of(0o644, 0, 0), 0o644, false},
		"both have the same list":    {withReader(0o640, 0, 4), withReader(0o640, 0, 4), 0o640, true},
	} {
		for _, got := range []Access{c.a.Narrowest(c.b), c.b.Narrowest(c.a)} {
			keepsACL := c.a.hasACL() && !c.sameReaders || c.b.hasACL()
			followsA := c.b.IsPublic() && !c.a.IsPublic()
			if followsA && (got.uid != c.a.uid || got.gid != c.a.gid || got.anyGroup) {
				t.Errorf("%s: got %+v, want the owner and the group of the first", name, got)
			}
			if got.mode != c.mode || got.anyOwner != (c.a.uid != c.b.uid && !followsA) || (len(got.attrs) > 0) != keepsACL {
				t.Errorf("%s: got the mode %o in %+v, want %o", name, got.mode, got, c.mode)
			}
		}
		if same := c.a.Readers(nil) == c.b.Readers(nil); same != c.sameReaders {
			t.Errorf("%s: the readers are %s and %s", name, c.a.Readers(nil), c.b.Readers(nil))
		}
	}
}

// ofTeam returns the access of a user's file in a folder whose default ACL has some entries.
func ofTeam(owner uint32, users, groups entries) Access {
	return Access{access: access{uid: owner, gid: owner}}.with(rights{owner: 6, users: users, groups: groups})
}

func TestTheEntriesThatAllFilesShareStay(t *testing.T) {
	const team, service = 6000, 3
	alice, bob := ofTeam(1, entries{7: 4}, entries{team: 6}), ofTeam(2, nil, entries{team: 4, 6001: 4})
	if got := alice.Narrowest(bob).rights(); !got.equal(rights{owner: 6, groups: entries{team: 4}}) {
		t.Errorf("the files of two members leave %+v", got)
	}
	for _, old := range []Access{ofTeam(1, nil, entries{team: 6}), ofTeam(1, entries{service: 6}, nil)} {
		// This is what SetAccess gives if it may not give the file away.
		taken := old.withoutOwner(true).withoutGroup()
		taken.uid, taken.gid = service, service
		writers := map[uint32]bool{1: true, service: true}
		if r := taken.rights(); r.users[1] != 6 || r.group != 0 || taken.Readers(writers) != old.Readers(writers) {
			t.Errorf("%+v becomes %+v", old.rights(), r)
		}
	}
}

func TestADirectoryIsClosedForThoseWhoCannotReadItsRows(t *testing.T) {
	of := func(mode, uid, gid uint32) Access { return Access{access: access{mode: mode, uid: uid, gid: gid}} }
	team := Access{access: access{uid: 3, gid: 3}}.with(rights{owner: 7, groups: entries{6000: 7}})
	for _, c := range []struct {
		dir, rows Access
		want      uint32
	}{
		{of(0o755, 1, 1), of(0o644, 2, 2), 0o755}, {of(0o755, 1, 1), of(0o600, 1, 1), 0o700},
		{of(0o2775, 1, 5), of(0o640, 1, 5), 0o2770}, {of(0o755, 1, 1), of(0o640, 1, 5), 0o700},
		{of(0o711, 1, 1), of(0o600, 1, 1), 0o700}, {team, ofTeam(1, nil, entries{6000: 4}), 0o770},
		{team, of(0o600, 3, 3), 0o700},
	} {
		if got, changed := c.dir.Concealing(c.rows); got.mode != c.want || changed != (c.want != c.dir.mode) {
			t.Errorf("%o with rows of %o: got %o and %v, want %o", c.dir.mode, c.rows.mode, got.mode, changed, c.want)
		}
	}
}
