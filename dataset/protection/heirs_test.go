package protection

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// ofAnotherUser has new files that this process may not change.
type ofAnotherUser struct{ vfs.FS }

func (ofAnotherUser) SetAccess(string, vfs.Access) error { return fs.ErrPermission }

func TestAFileThatCannotBeChangedMustHaveNoFurtherReaders(t *testing.T) {
	for mode, isRefused := range map[fs.FileMode]bool{0o664: false, 0o644: false, 0o640: true, 0o600: true} {
		create := func(mode fs.FileMode) string {
			name := filepath.Join(t.TempDir(), "a.parquet")
			if err := os.WriteFile(name, nil, mode); err != nil || os.Chmod(name, mode) != nil {
				t.Fatalf("%s cannot be created: %v", name, err)
			}
			return name
		}
		heirs, err := NewHeirs(t.Context(), ofAnotherUser{vfs.OS}, &layout.Replacement{}, &model.JobSpec{},
			Replaced{Sources: map[string][]string{".": {create(mode)}}}, []string{"."})
		if err != nil {
			t.Fatal(err)
		}
		if err := heirs.Give(create(0o644), Heir{Partition: "."}); (err != nil) != isRefused {
			t.Errorf("in place of a file with the mode %o: got %v, want a refusal: %v", mode, err, isRefused)
		}
	}
}

func TestAFileIsNoMoreOpenThanThoseInWhosePlaceItIs(t *testing.T) {
	create := func(mode fs.FileMode) string {
		name := filepath.Join(t.TempDir(), "a.parquet")
		if err := os.WriteFile(name, nil, mode); err != nil || os.Chmod(name, mode) != nil {
			t.Fatalf("%s cannot be created: %v", name, err)
		}
		return name
	}
	old := Replaced{Dropped: map[string][]string{"t=a/day=1": {create(0o600)}, "t=b/day=1": {create(0o666)}}}
	for _, c := range []struct {
		scope     layout.Scope
		partition string
		want      fs.FileMode
	}{
		{layout.ScopeAll, "t=a/day=1", 0o600}, {layout.ScopeAll, "t=b/day=1", 0o644}, {layout.ScopeAll, "t=b", 0o644},
		{layout.ScopeAll, "t=c/day=1", 0o600}, {layout.ScopeAll, ".", 0o600},
		{layout.ScopeWritten, "t=a/day=1", 0o600}, {layout.ScopeWritten, "t=a/day=2", 0o644},
	} {
		heirs, err := NewHeirs(t.Context(), vfs.OS, &layout.Replacement{Scope: c.scope}, &model.JobSpec{}, old,
			[]string{c.partition})
		name := create(0o644)
		if err != nil || heirs.Give(name, Heir{Partition: c.partition}) != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != c.want {
			t.Errorf("%+v: got %v, %v", c, info.Mode(), err)
		}
	}
}
