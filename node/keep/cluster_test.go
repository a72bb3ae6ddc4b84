package keep_test

import (
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/keep"
)

func TestOnlyTheRecentFilesOfAStreamAreNotClustered(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for format, out := range outputs {
		t.Run(format, func(t *testing.T) {
			l := newLake(t, 1)
			k := l.keeper(keep.Options{Targets: []string{out}, Job: model.JobSpec{ClusterBy: []string{"noise"}}}, time.Minute)
			for range 8 {
				l.deliver(out, 100)
			}
			l.pass(40 * time.Minute)
			l.deliver(out, 100)
			for _, want := range []int64{0, 8, 0} {
				if r := l.round(k); r.Work.FilesRewritten != want {
					t.Errorf("got %+v, want %d rewritten files", r.Tables[0], want)
				}
				l.pass(25 * time.Minute)
			}
			if got := l.rowsOf(out); got != 900 {
				t.Errorf("got %d rows, want 900", got)
			}
		})
	}
}

func TestATargetWithoutTheClusteringColumnsIsCompacted(t *testing.T) {
	for _, out := range outputs {
		l := newLake(t, 1)
		l.deliver(out, 1)
		l.deliver(out, 1)
		l.pass(time.Minute)
		o := immediate(out)
		o.Job.ClusterBy = []string{"id", "device"}
		if r := l.noted(o, "kept without --cluster-by"); r.Work.FilesSaved != 1 {
			t.Errorf("got %+v, want a merge", r.Tables[0])
		}
	}
}
