package embedded

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// outageTrial is a job in a bucket that has an outage. It needs the clock of testing/synctest.
type outageTrial struct {
	*testing.T
	lake *nodetest.Lake
	spec model.JobSpec

	// cutOff fails the publish steps of onCluster, whatever the store does.
	cutOff atomic.Bool

	mu   sync.Mutex // guards back
	back time.Time  // the end of the outage; zero before its beginning
}

// outageJobs add three rows in three files to an output with two rows in two files. The first one replaces them.
var outageJobs = map[string]model.JobSpec{
	"directory": {Out: "s3://lake/out", Mode: model.ModeOverwrite, Verify: model.VerifyContent},
	"delta":     {Out: "s3://lake/out", Mode: model.ModeAppend, Format: "delta", AssumeSafeWriters: true},
	"iceberg":   {Out: "table:db.out", Mode: model.ModeAppend, Catalog: "prod"},
}

func newOutageTrial(t *testing.T, kind string) *outageTrial {
	t.Setenv("PYICEBERG_CATALOG__PROD__URI", "sqlite:///"+filepath.Join(t.TempDir(), "catalog.db"))
	t.Setenv("PYICEBERG_CATALOG__PROD__WAREHOUSE", "s3://lake/tables")
	r := &outageTrial{T: t, lake: nodetest.NewLake(), spec: outageJobs[kind]}
	r.lake.Fill(t, "old/%d.csv", 1, func(int) []byte { return []byte("id,type\n1,a\n2,b\n") })
	r.lake.Fill(t, "new/%d.csv", 3, func(i int) []byte { return fmt.Appendf(nil, "id,type\n%d,%c\n", 3+i, 'a'+i) })
	r.spec.Input, r.spec.PartitionBy = []string{"s3://lake/old"}, []string{"type"}
	r.mustRun(r.spec)
	r.spec.Input = []string{"s3://lake/new"}
	return r
}

// options returns those of a job. Its requests are not repeated: some callers hold a lock during the pause, which would
// stop the clock of the test.
func (r *outageTrial) options() Options {
	o, cfg := options(r.T), storage.Default()
	cfg.MaxTries = 1
	o.Stores = stores.New(stores.Options{Config: cfg, Backend: r.lake})
	return o
}

func (r *outageTrial) run(spec model.JobSpec) model.JobStatus {
	r.Helper()
	st, err := Run(r.Context(), r.options(), spec, nil)
	if err != nil {
		r.Fatal(err)
	}
	return st
}

func (r *outageTrial) mustRun(spec model.JobSpec) *model.Receipt {
	r.Helper()
	st := r.run(spec)
	if st.State != model.JobSucceeded {
		r.Fatalf("the job on %s is %s: %v", spec.Input, st.State, st.Failure)
	}
	return st.Receipt
}

// away begins an outage after some more requests. The first one in it has its effect, and loses only its answer.
func (r *outageTrial) away(after int, length time.Duration) {
	first := r.lake.Requests() + after
	refused := errors.New("connection refused")
	r.lake.Faults = func(q memstore.Request) (f memstore.Fault) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if q.N == first {
			r.back, f.After = time.Now().Add(length), refused
		} else if time.Now().Before(r.back) {
			f.Before = refused
		}
		return f
	}
}

// end returns when the outage ends; zero if it has not begun.
func (r *outageTrial) end() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.back
}

// check requires that the output has exactly the rows and files that the states of its jobs promise.
func (r *outageTrial) check(jobs ...model.JobStatus) {
	r.Helper()
	r.lake.Faults = nil
	want, st := 2, jobs[0]
	for _, j := range jobs {
		if j.State == model.JobSucceeded {
			want = map[model.Mode]int{model.ModeOverwrite: 3, model.ModeAppend: want + 3}[r.spec.Mode]
		}
	}
	page, err := r.lake.List(r.Context(), storage.ListRequest{})
	uploads, _, errUploads := r.lake.ListUploads(r.Context(), "", "")
	if err := errors.Join(err, errUploads); err != nil {
		r.Fatal(err)
	}
	var files []string
	for _, o := range page.Objects {
		if strings.HasSuffix(o.Key, ".parquet") {
			files = append(files, o.Key)
		}
	}
	rows := r.mustRun(model.JobSpec{Input: []string{r.spec.Out}, Catalog: r.spec.Catalog, Out: "s3://lake/copy",
		NoShuffle: true}).RowsIn
	if len(files) != want || rows != int64(want) || len(uploads) > 0 {
		r.Errorf("the job is %s (%v), and leaves %d rows in %q and the uploads %v; want %d rows and files", st.State,
			st.Failure, rows, files, uploads, want)
	}
}

// atEveryRequest calls try with an outage that begins at each step-th request of each kind of job, from the second one.
func atEveryRequest(t *testing.T, step int, length time.Duration, try func(*outageTrial)) {
	for kind := range outageJobs {
		for n, met := 1, true; met; n += step {
			met = false
			t.Run(fmt.Sprint(kind, "/", n), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newOutageTrial(t, kind)
					r.away(n, length)
					defer func() { met = !r.end().IsZero() }()
					try(r)
				})
			})
		}
	}
}

func outlastsAnOutage(r *outageTrial) {
	st := r.run(r.spec)
	if st.State != model.JobSucceeded {
		r.Errorf("the job is %s: %v", st.State, st.Failure)
	}
	r.check(st)
}

func TestAJobOutlastsAnOutage(t *testing.T) {
	atEveryRequest(t, 17, core.DefaultNoExecutorGrace, outlastsAnOutage)
}

func TestAJobOutlastsAnOutageAtEveryRequest(t *testing.T) {
	testpart.Only(t, "faults")
	atEveryRequest(t, 1, core.DefaultNoExecutorGrace, outlastsAnOutage)
}

type cutWork struct {
	*work.Work
	cutOff *atomic.Bool
}

func (w cutWork) Publish(ctx context.Context, s commit.Step, a commit.StepArgs) (commit.StepResult, error) {
	if w.cutOff.Load() {
		return commit.StepResult{}, model.UnreachedOutage.Mark(errors.New("no route"))
	}
	return w.Work.Publish(ctx, s, a)
}

// onCluster runs the job with the coordinator of a cluster, which lives on. It calls ended, and returns the state of
// the job after that.
func (r *outageTrial) onCluster(ended func(model.JobStatus)) model.JobStatus {
	o := r.options()
	e, err := o.open()
	if err != nil {
		r.Fatal(err)
	}
	e.alive = r.Context()
	files := work.New(work.Config{
		Site: plan.Site{FS: vfs.OS, Stores: e.stores, Threads: 2, Execution: model.ExecutionStaged, Memory: o.Memory}})
	co, err := coordinator.New(coordinator.Config{Log: journal.None{}, Logger: o.Logger, Work: cutWork{files, &r.cutOff}})
	if err != nil {
		r.Fatal(err)
	}
	st, err := e.runJob(r.Context(), co, nil, func(ctx context.Context, _ *coordinator.Coordinator) (model.JobID, error) {
		id, err := co.Submit(ctx, r.spec, "")
		if err != nil {
			return id, err
		}
		var last model.JobStatus
		err = co.Watch(ctx, id, func(st model.JobStatus) error { last = st; return nil })
		ended(last)
		return id, err
	})
	if err = errors.Join(err, e.close()); err != nil {
		r.Fatal(err)
	}
	return st
}

const longOutage = 20 * time.Minute

// wantBrief requires that the failure of a job, if it has one, fits into three lines with its label.
func (r *outageTrial) wantBrief(f *model.Failure) {
	const threeLines = 3*80 - len("sluice: ")
	if f != nil && (len(f.Message)-len(f.Command) > threeLines || strings.Contains(f.Message, "\n")) {
		r.Errorf("the failure exceeds three lines: %s", f.Message)
	}
}

func settles(r *outageTrial) {
	st := r.onCluster(func(st model.JobStatus) {
		r.wantBrief(st.Failure)
		if st.Failure.HasCode(model.CodeUnsettled) != strings.HasPrefix(st.Detail, "unsettled") {
			r.Errorf("the job shows %q after the failure %v", st.Detail, st.Failure)
		}
		if end := r.end(); !end.IsZero() {
			<-time.After(time.Until(end) + time.Minute)
		}
	})
	if st.Detail != "" || st.Failure.HasCode(model.CodeUnsettled) {
		r.Errorf("after the outage the job shows %q, and the failure %v", st.Detail, st.Failure)
	}
	r.check(st)
	r.mustRun(r.spec) // no claim keeps it out
}

func TestACoordinatorSettlesAJobAfterAnOutage(t *testing.T) {
	atEveryRequest(t, 29, longOutage, settles)
}

func TestACoordinatorSettlesAJobAfterAnOutageAtEveryRequest(t *testing.T) {
	testpart.Only(t, "faults")
	atEveryRequest(t, 1, longOutage, settles)
}

func TestAnotherJobTakesOverAnUnsettledOutput(t *testing.T) {
	testpart.Only(t, "faults")
	atEveryRequest(t, 1, longOutage, func(r *outageTrial) {
		var next model.JobStatus
		st := r.onCluster(func(model.JobStatus) {
			r.cutOff.Store(true)
			if end := r.end(); end.IsZero() {
				r.lake.Faults = nil
			} else {
				<-time.After(time.Until(end) + time.Minute)
			}
			next = r.run(r.spec)
			r.cutOff.Store(false)
			<-time.After(time.Minute)
		})
		if next.State != model.JobSucceeded || st.Detail != "" || st.Failure.HasCode(model.CodeUnsettled) {
			r.Errorf("the next job is %s (%v), and the first one shows %q (%v)", next.State, next.Failure, st.Detail,
				st.Failure)
		}
		r.check(st, next)
	})
}

func TestAStoreThatHasNeverAnsweredEndsAJobAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newOutageTrial(t, "directory")
		r.away(0, time.Hour)
		st := r.run(r.spec)
		if st.State != model.JobFailed || !strings.Contains(st.Failure.Message, "connection refused") ||
			st.Ended.Sub(st.Submitted) >= core.DefaultNoExecutorGrace {
			t.Errorf("the job is %s after %v: %v", st.State, st.Ended.Sub(st.Submitted), st.Failure)
		}
	})
}

func TestAJobEndsIfItsStoreStaysAway(t *testing.T) {
	atEveryRequest(t, 17, 24*time.Hour, func(r *outageTrial) {
		st := r.run(r.spec)
		r.wantBrief(st.Failure)
		if took := st.Ended.Sub(st.Submitted); took > 15*time.Minute {
			r.Errorf("the job is %s only after %v", st.State, took)
		}
		if f := st.Failure; f != nil && (f.Reason != model.ReasonIO || !strings.Contains(f.Message, "connection refused") ||
			strings.Contains(f.Message, "executor") || strings.Contains(f.Message, "coordinator")) {
			r.Errorf("the job fails with %s: %v; want the outage, in the terms of one process", f.Reason, f)
		}
	})
}
