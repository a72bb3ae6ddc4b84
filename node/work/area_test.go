package work

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/shuffle/losers"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// useArea writes a file to the area of a search, and checks that root has no part of it before and afterwards.
func useArea(t *testing.T, root string, o losers.Options, cleanup func() error) losers.Place {
	t.Helper()
	names := func() []string {
		all, _ := filepath.Glob(root + "/*")
		return slices.DeleteFunc(all, func(name string) bool { return name == root+"/lock" })
	}
	before := names()
	place, err := o.Area(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(vfs.WriteFile(place.FS, place.Dir+"/keys", []byte("1")), cleanup()); err != nil {
		t.Fatal(err)
	}
	after := names()
	if len(before)+len(after) > 0 || !strings.HasPrefix(place.Dir, root+"/") {
		t.Errorf("the area is %s; %s had %v before, and has %v", place.Dir, root, before, after)
	}
	return place
}

func TestTheAreaOfASearchExistsOnlyWhileItIsUsed(t *testing.T) {
	root := t.TempDir()
	spec := &model.JobSpec{Out: root + "/mart/day=1"}
	cluster := inspect.With(t.Context(), func(context.Context, model.Inspection) model.Findings {
		return model.Findings{}
	})
	o, cleanup := New(Config{Site: plan.Site{FS: vfs.OS}, LossBytes: 1 << 30}).searchOptions(cluster, vfs.OS, spec)
	if o.LossBytes != 1<<30 {
		t.Errorf("on a cluster: got %d bytes for the positions of rows", o.LossBytes)
	}
	if place := useArea(t, root, o, cleanup); !place.Shared || !publish.IsRows(strings.TrimPrefix(place.Dir, root+"/")) {
		t.Errorf("on a cluster: got %+v", place)
	}

	o, cleanup = dryRunSearch(vfs.OS, 1<<30, root)
	if place := useArea(t, root, o, cleanup); place.Shared || o.MemoryBytes != 1<<29 {
		t.Errorf("in a dry run: got %+v and %d bytes", place, o.MemoryBytes)
	}

	space, err := scratch.Open(scratch.Config{FS: vfs.OS, Kind: "run", Dirs: []scratch.Dir{{Path: t.TempDir()}}})
	if err != nil {
		t.Fatal(err)
	}
	defer space.Close()
	run := space.Dirs()[0]
	o, cleanup = New(Config{Site: plan.Site{FS: vfs.OS, Memory: 1 << 30}, Scratch: space}).searchOptions(t.Context(),
		vfs.OS, spec)
	if place := useArea(t, run, o, cleanup); place.Shared || o.MemoryBytes != 1<<29 || space.Used() != 0 {
		t.Errorf("in one process: got %+v and %d bytes; %d bytes of scratch are used", place, o.MemoryBytes, space.Used())
	}
}
