package work

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// planWithMasks plans a job and stores masks for it, in a process that ends then. Another process must find them.
func (w *world) planWithMasks(spec model.JobSpec) *job {
	w.Helper()
	j, p := w.submit(spec), w.start(-1)
	p.running(func() {
		planned, err := p.Plan(w.Context(), j.PlanJob, 1, 64<<20)
		w.must(err)
		for _, masks := range []string{"of an earlier plan", "bitmaps"} {
			planned.Change = &layout.Change{Masks: []byte(masks)}
			w.must(p.writeMasks(w.Context(), &planned))
		}
		if planned.Change.Masks != nil {
			w.Error("the plan still has the masks")
		}
		planned.Change = nil
		planned.Conf.SetSpec(j.Spec)
		j.plan = &planned
	})
	got, err := vfs.ReadFile(w.start(-1).reader(), j.plan.Conf.MasksPath(), 100)
	if string(got) != "bitmaps" {
		w.Fatalf("the file has %q, %v", got, err)
	}
	return j
}

func (w *world) wantNoMasks() {
	w.Helper()
	files := w.files("")
	if slices.ContainsFunc(files, func(path string) bool { return strings.Contains(path, model.TableMasksFile) }) {
		w.Errorf("masks are left: %q", files)
	}
}

func TestMasksLastUntilTheCleanup(t *testing.T) {
	run := func(w *world, spec model.JobSpec) {
		w.put("landing/a.ndjson", events(1, 2))
		j := w.planWithMasks(spec)
		w.start(-1).run(j)
		w.must(j.err)
		w.wantNoMasks()
	}
	everywhere(t, func(w *world) { run(w, w.spec()) })
	inTables(t, func(w *tableWorld) { run(w.world, w.job()) })
}

func TestCollectRemovesTheMasksOfADeadJob(t *testing.T) {
	everywhere(t, func(w *world) {
		w.put("landing/a.ndjson", events(1, 2))
		w.planWithMasks(w.spec())
		p, sweep := w.start(-1), publish.Sweep{Job: "gc"}
		var left []publish.Leftover
		var err error
		if _, inBucket := w.key(""); inBucket {
			left, err = remote.Collect(w.Context(), p.Stores, w.root, sweep)
		} else {
			left, err = publish.Collect(w.Context(), p.FS, w.root, sweep)
		}
		w.must(err)
		if len(left) != 1 || left[0].Fate != publish.FateRemoved || left[0].Files != 0 {
			w.Errorf("found %+v, want one job without staged files", left)
		}
		w.wantNoMasks()
	})
}
