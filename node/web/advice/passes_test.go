package advice

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
)

// inPasses is skewed in two passes of 49 s, each of which has waited for a large task.
func inPasses(spec model.JobSpec) *history.Record {
	r := skewed(spec, 700<<20)
	r.Stages = slices.Repeat(r.Stages, 2)
	for n, times := range [][2]int{{1, 10}, {10, 50}, {50, 59}, {59, 99}} {
		s := &r.Stages[n]
		s.Stage, s.Name = n, fmt.Sprintf("%s, pass %d", s.Kind, n/2+1)
		s.Started, s.Finished = at(times[0]), at(times[1])
	}
	r.Slowest = []model.TaskStatus{{Stage: 1, Seconds: 40, Rows: 700}, {Stage: 3, Seconds: 39, Rows: 700}}
	r.Receipt.Passes, r.Receipt.BytesRead = 2, 2<<30
	return r
}

func TestAJobInPassesHasEachCauseOnce(t *testing.T) {
	found := Of(inPasses(byKey))
	titles := lists.Of(found, func(f Finding) string { return f.Title })
	if want := []string{"One large partition made the job slow", "The job needed 2 passes"}; !slices.Equal(titles, want) {
		t.Fatalf("got %q, want %q", titles, want)
	}
	if found[1].Gain != 9 {
		t.Errorf("one pass gains %v s, want the 9 s of a map stage", found[1].Gain)
	}
}

func TestPassesThatWereGivenUpAreNoPlanning(t *testing.T) {
	r := inPasses(byKey)
	r.Submitted, r.Started = at(-100), at(-99)
	if f := Of(r)[0]; f.Title != "The job needed 2 passes" || f.Gain != 109 {
		t.Errorf("got %+v, want the 100 s before the first stage as a gain of one pass", f)
	}
}

func TestTheWaitBetweenPassesIsNamed(t *testing.T) {
	r := inPasses(byKey)
	r.Stages[2].Started, r.Stages[2].Finished = at(80), at(89)
	if f := (job{Record: r, seconds: 100}).passes(); f.Gain != 39 || !strings.Contains(f.Evidence.String(), "For 30.0 s") {
		t.Errorf("got %+v, want the wait of 30 s", f)
	}
}

func TestTheRemedyForPassesNamesWhatLimitsTheScratchSpace(t *testing.T) {
	for _, c := range []struct {
		limit   model.Size
		cluster bool
		want    string
	}{
		{1 << 30, true, "--max-scratch 1408MiB"},
		{0, true, "--temp-limit"},
		{1 << 40, false, "on the disk of --temp-dir"},
	} {
		r := inPasses(byKey)
		r.Spec.MaxScratch, r.Cluster = c.limit, c.cluster
		if f := (job{Record: r}).passes(); !strings.Contains(f.Remedy.String(), c.want) {
			t.Errorf("%+v: got %v", c, f.Remedy)
		}
	}
}
