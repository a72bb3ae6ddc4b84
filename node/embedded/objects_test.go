package embedded

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
)

const smallObjects = 40

// runOn runs a job in a bucket.
func runOn(t *testing.T, lake *nodetest.Lake, execution model.Execution, spec model.JobSpec) model.JobStatus {
	t.Helper()
	o := options(t)
	o.Execution, o.Stores = execution, lake.Stores()
	st, err := Run(t.Context(), o, spec, nil)
	if err != nil {
		t.Fatal(err)
	}
	return st
}

// fetchesOnce runs a job, which must read each of some objects with one request, and returns its receipt.
func fetchesOnce(t *testing.T, lake *nodetest.Lake, keys []string, execution model.Execution,
	spec model.JobSpec) *model.Receipt {
	t.Helper()
	lake.Reads(nil)
	st := runOn(t, lake, execution, spec)
	if st.State != model.JobSucceeded {
		t.Fatalf("%s: %+v", st.State, st.Failure)
	}
	mostHeads := 0
	if execution == model.ExecutionStaged || len(keys) <= 12 { // a task has too few objects to confirm them by a listing
		mostHeads = 12
	}
	if gets, heads := lake.Reads(keys); gets != len(keys) || heads > mostHeads {
		t.Errorf("%d GET and %d HEAD requests for %d objects such as %s, want one GET each", gets, heads, len(keys), keys[0])
	}
	return st.Receipt
}

func TestAJobFetchesASmallObjectOnce(t *testing.T) {
	testpart.Only(t, "slow")
	for _, ending := range []string{"parquet", "csv", "json", "avro"} {
		for _, execution := range []model.Execution{model.ExecutionFused, model.ExecutionStaged} {
			lake, content := nodetest.NewLake(), nodetest.SmallFile(t, ending)
			keys := lake.Fill(t, "in/%02d."+ending, smallObjects, func(int) []byte { return content })
			r := fetchesOnce(t, lake, keys, execution,
				model.JobSpec{Input: []string{"s3://lake/in"}, Out: "s3://lake/out", PartitionBy: []string{"type"}})
			if r.RowsOut != smallObjects*nodetest.SmallRows {
				t.Errorf("%s, %s: %d rows", ending, execution, r.RowsOut)
			}
		}
	}
}

func TestNewFilesAreFetchedOnce(t *testing.T) {
	lake := nodetest.NewLake()
	keys := lake.Fill(t, "in/%02d.csv", smallObjects, func(i int) []byte { return fmt.Appendf(nil, "id,type\n%d,a\n", i) })
	spec := model.JobSpec{Input: []string{"s3://lake/in"}, Out: "s3://lake/out", PartitionBy: []string{"type"}, New: true,
		Settle: "0s"}
	if r := fetchesOnce(t, lake, keys, "", spec); r.RowsOut != smallObjects {
		t.Errorf("%d rows, want %d", r.RowsOut, smallObjects)
	}
}

// smallTable returns a bucket with the Delta table t, and the keys of its four files.
func smallTable(t *testing.T) (lake *nodetest.Lake, keys []string) {
	t.Helper()
	lake = nodetest.NewLake()
	lake.Fill(t, "in/%d.csv", 1, func(int) []byte { return []byte("id,type\n1,a\n2,b\n") })
	for range 2 {
		st := runOn(t, lake, "", model.JobSpec{Input: []string{"s3://lake/in"}, Out: "s3://lake/t", Format: "delta",
			Mode: model.ModeAppend, PartitionBy: []string{"type"}, AssumeSafeWriters: true})
		if st.State != model.JobSucceeded {
			t.Fatalf("%s: %+v", st.State, st.Failure)
		}
	}
	page, err := lake.List(t.Context(), storage.ListRequest{Prefix: "t/type="})
	if err != nil || len(page.Objects) != 4 {
		t.Fatalf("%+v, %v; want four files", page, err)
	}
	for _, o := range page.Objects {
		keys = append(keys, o.Key)
	}
	return lake, keys
}

func TestAFileOfATableThatIsRemovedAfterItsFetchFailsTheJob(t *testing.T) {
	testpart.Only(t, "slow")
	lake, keys := smallTable(t)
	o := options(t)
	o.Stores = stores.New(stores.Options{Config: storage.Default(), Backend: &beforePut{lake, func(ctx context.Context) {
		_ = lake.Delete(ctx, keys[1], "") // only the first call finds it
	}}})
	st, err := Run(t.Context(), o,
		model.JobSpec{Input: []string{"s3://lake/t"}, Out: "s3://lake/out", NoShuffle: true}, nil)
	if err != nil || st.State != model.JobFailed || !strings.Contains(st.Failure.Message, keys[1]) {
		t.Errorf("got %v, %s, %+v; want a failure that names %s", err, st.State, st.Failure, keys[1])
	}
}

func TestACompactionFetchesTheFilesOfATableOnce(t *testing.T) {
	testpart.Only(t, "slow")
	lake, keys := smallTable(t)
	r := fetchesOnce(t, lake, keys, "", model.JobSpec{Input: []string{"s3://lake/t"}, Out: "s3://lake/t",
		Mode: model.ModeCompact, AssumeSafeWriters: true})
	if r.RowsOut != 4 {
		t.Errorf("%d rows, want 4", r.RowsOut)
	}
}

// TestAnObjectThatChangesAfterItsFetchFailsTheJob replaces an object when the job claims its output.
func TestAnObjectThatChangesAfterItsFetchFailsTheJob(t *testing.T) {
	lake, content := nodetest.NewLake(), nodetest.SmallFile(t, "csv")
	keys := lake.Fill(t, "in/%02d.csv", smallObjects, func(int) []byte { return content })
	o := options(t)
	o.Stores = stores.New(stores.Options{Config: storage.Default(), Backend: &beforePut{lake, func(ctx context.Context) {
		if _, err := lake.Put(ctx, keys[7], []byte("id,type\n3,a\n4,b\n"), storage.Condition{}); err != nil {
			t.Error(err)
		}
	}}})
	st, err := Run(t.Context(), o,
		model.JobSpec{Input: []string{"s3://lake/in"}, Out: "s3://lake/out", PartitionBy: []string{"type"}}, nil)
	want := keys[7] + ": get: its ETag differs"
	if err != nil || st.State != model.JobFailed || !strings.Contains(st.Failure.Message, want) {
		t.Errorf("got %v, %s, %+v; want a failure that names %s", err, st.State, st.Failure, keys[7])
	}
}

// beforePut calls a function before each write of a small object.
type beforePut struct {
	*nodetest.Lake
	call func(context.Context)
}

func (b *beforePut) Put(ctx context.Context, key string, body []byte, cond storage.Condition) (string, error) {
	b.call(context.WithoutCancel(ctx))
	return b.Lake.Put(ctx, key, body, cond)
}
