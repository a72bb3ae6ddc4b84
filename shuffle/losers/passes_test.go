package losers

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// countedArea returns an area whose files are counted, on a disk of a size; 0 is large.
func countedArea(t *testing.T, size int64, shared bool) (Area, *scratch.Space) {
	space := must(scratch.Open(scratch.Config{FS: vfs.OS, Kind: "test",
		Dirs: []scratch.Dir{{Path: t.TempDir(), Limit: size}}}))
	t.Cleanup(func() { must(0, space.Close()) })
	fsys, dir := space.FS(), space.Dirs()[0]+"/keys"
	must(0, fsys.Mkdir(dir))
	remove := func() error { return errors.Join(fsys.RemoveAll(dir), fsys.Mkdir(dir)) }
	return func(context.Context) (Place, error) {
		return Place{FS: fsys, Dir: dir, Shared: shared, Remove: remove}, nil
	}, space
}

func TestPassesDecideAsAMapDoes(t *testing.T) {
	key := Key{By: []string{"id", "score"}, NewestBy: []string{"tag"}}
	for seed := range uint64(20) {
		rule := Rule(seed % 4)
		place := []string{"one process", "a full disk", "a cluster", "lost answers", "no shared area"}[seed%5]
		t.Run(fmt.Sprint(place, ", rule ", rule), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 3))
			var added, stored dataset
			for len(stored.all()) < 1500 || len(added.all()) < 1500 {
				added, stored = randomDataset(t, r, 500, 500, key, false), randomDataset(t, r, 500, 500, key, true)
			}
			switch rule {
			case StoredOnly:
				added = dataset{}
			case Newest:
				added.markDeletes(key)
			default:
			}
			all := append(stored.all(), added.all()...)
			want := decideByMap(rule, key, all)

			const room = 40 << 10
			o := Options{FS: vfs.OS, Threads: 2, MemoryBytes: 40 << 10, ScratchBytes: room, Use: new(Use),
				localBytes: 4 << 10, inlineBytes: 1 << 10}
			var disk, lossEvery int64
			switch place {
			case "a full disk":
				disk, o.ScratchBytes = room, 0
			case "lost answers":
				lossEvery = 3
			}
			var space *scratch.Space
			o.Area, space = countedArea(t, disk, place == "a cluster" || place == "lost answers")
			ctx := t.Context()
			if seed%5 >= 2 {
				ctx = inspect.With(ctx, newExecutors(space.FS(), lossEvery).run)
			}
			got, _, err := search(ctx, o, key, rule, added.Rows, stored.Rows)
			if err != nil {
				t.Fatal(err)
			}
			if rule == Listed {
				added = dataset{}
			}
			added.check(t, got.New)
			stored.check(t, got.Stored)
			if got.Counts != want || got.Tied != tiedByMap(rule, key, all) || got.Missed.Rows != missedByMap(key, all) {
				t.Errorf("got %+v, want %+v", got, want)
			}
			// The files of an answer that is lost are not counted.
			if o.Use.Passes < 2 || space.Used() != 0 || (space.Peak() > room && lossEvery == 0) {
				t.Errorf("%d passes have used %d bytes, and left %d", o.Use.Passes, space.Peak(), space.Used())
			}
		})
	}
}

func TestThePassRemovesTheFileOfALostAnswer(t *testing.T) {
	area, space := countedArea(t, 0, true)
	s := &store{area: area}
	v := s.venue(t.Context(), &Options{})
	p := v.store(space.FS()).pack(t.Context(), 0)
	p.add(0, []byte("keys"))
	must(p.finish())
	written := space.Used()
	must(0, s.clear())
	if written == 0 || space.Used() != 0 {
		t.Errorf("%d of %d bytes are left", space.Used(), written)
	}
}
