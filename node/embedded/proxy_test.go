package embedded

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// proxiedJobs follow an append to an output of outageJobs, which then has five rows in five files and three partitions.
var proxiedJobs = map[string]struct {
	output      string
	mode        model.Mode
	rows, files int64
}{
	"overwrite":       {"directory", model.ModeOverwrite, 3, 3},
	"delete":          {"directory", model.ModeDelete, 4, 4},
	"compact":         {"directory", model.ModeCompact, 5, 3},
	"delta append":    {"delta", model.ModeAppend, 8, 8},
	"delta compact":   {"delta", model.ModeCompact, 5, 3},
	"iceberg append":  {"iceberg", model.ModeAppend, 8, 8},
	"iceberg compact": {"iceberg", model.ModeCompact, 5, 3},
}

// inMode returns the job of the trial with another mode.
func (r *outageTrial) inMode(mode model.Mode) model.JobSpec {
	spec := r.spec
	if mode == model.ModeDelete || mode == model.ModeCompact {
		spec = model.JobSpec{Input: []string{spec.Out}, Out: spec.Out, Catalog: spec.Catalog,
			AssumeSafeWriters: spec.AssumeSafeWriters}
	}
	if spec.Mode = mode; mode == model.ModeDelete {
		spec.Where = "id = 3"
	}
	return spec
}

// behindAProxy runs each job several times. From each step-th request on, a proxy answers some requests with 404.
func behindAProxy(t *testing.T, step, answers int) {
	for name, job := range proxiedJobs {
		for n, met := 5, true; met; n += step { // the store has answered one of the first requests
			met = false
			t.Run(fmt.Sprint(name, "/", n), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newOutageTrial(t, job.output)
					r.mustRun(r.inMode(model.ModeAppend))
					first := r.lake.Requests() + n
					r.lake.Faults = func(q memstore.Request) (f memstore.Fault) {
						if first <= q.N && q.N < first+answers {
							f = memstore.NoRoute()
						}
						return f
					}
					r.mustRun(r.inMode(job.mode))
					met, r.lake.Faults = r.lake.Requests() > first, nil
					got := r.mustRun(model.JobSpec{Input: []string{r.spec.Out}, Catalog: r.spec.Catalog,
						Out: "s3://lake/copy", NoShuffle: true})
					if got.RowsIn != job.rows || got.FilesIn != job.files {
						t.Errorf("got %d rows in %d files, want %d in %d", got.RowsIn, got.FilesIn, job.rows, job.files)
					}
				})
			})
		}
	}
}

func TestAJobOutlastsThe404OfAProxy(t *testing.T) {
	testpart.Only(t, "guards")
	behindAProxy(t, 23, 2)
}

func TestAJobOutlastsThe404OfAProxyAtEveryRequest(t *testing.T) {
	testpart.Only(t, "faults")
	behindAProxy(t, 1, 1)
}
