package embedded

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/shuffle/gen"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func events(t *testing.T, rows int64) string {
	t.Helper()
	in := filepath.Join(t.TempDir(), "in")
	if _, err := gen.Events(t.Context(), gen.Options{Dir: in, Rows: rows, Files: 4, Types: 8, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	return in
}

// withLimit returns a job with an input, a new output, and a limit of scratch space.
func withLimit(t *testing.T, spec model.JobSpec, in string, limit int64) model.JobSpec {
	spec.Input, spec.Out = []string{in}, filepath.Join(t.TempDir(), "out")
	spec.NoFsync, spec.MaxScratch = true, model.Size(limit)
	spec.Normalize()
	return spec
}

func inStages(t *testing.T) Options {
	o := options(t)
	o.Execution = model.ExecutionStaged
	return o
}

func receiptOf(t *testing.T, o Options, spec model.JobSpec) *model.Receipt {
	t.Helper()
	st, err := Run(t.Context(), o, spec, nil)
	if err != nil || st.State != model.JobSucceeded {
		t.Fatalf("%s: %v, %v", st.State, err, st.Failure)
	}
	return st.Receipt
}

// rowsByPartition returns the rows of each directory in the order of the files. If the partitions are numbered, it
// returns those of each number.
func rowsByPartition(t *testing.T, out string, numbered bool) map[string][]string {
	t.Helper()
	rows := map[string][]string{}
	err := filepath.WalkDir(out, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".parquet") {
			return err
		}
		partition := strings.TrimPrefix(filepath.Dir(path), out)
		if numbered {
			partition += "/" + d.Name()[:len("part-00000")]
		}
		return readParquetFile(path, func(b arrow.RecordBatch) error {
			device, seq := b.Schema().FieldIndices("device_id")[0], b.Schema().FieldIndices("seq")[0]
			for i := range int(b.NumRows()) {
				rows[partition] = append(rows[partition], b.Column(device).ValueStr(i)+" "+b.Column(seq).ValueStr(i))
			}
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func TestPassesWriteWhatOnePassWrites(t *testing.T) {
	in := events(t, 12_000)
	device, types := []string{"device_id"}, []string{"type"}
	const small = 128 << 10
	for name, spec := range map[string]model.JobSpec{
		"values":               {PartitionBy: types, Verify: model.VerifyContent},
		"sorted values":        {PartitionBy: types, SortWithin: device, TargetFileSize: small},
		"hash":                 {By: device, N: 16},
		"combined hash":        {By: device, TargetFileSize: small},
		"hash and values":      {By: device, N: 3, PartitionBy: types},
		"large hash partition": {By: types, N: 2, TargetFileSize: small},
		"ranges":               {RangeBy: device, N: 12, Verify: model.VerifyContent},
		"sort":                 {RangeBy: device, SortWithin: device, TargetFileSize: small},
		"sort of equal keys":   {N: 1, SortWithin: types, TargetFileSize: small},
		"curve":                {ClusterBy: []string{"device_id", "seq"}, N: 12},
		"round robin":          {N: 11, Where: "seq > 3", Verify: model.VerifyContent},
		"random order":         {ShuffleRows: "7", N: 12},
		"random directories":   {ShuffleRows: "7", N: 5, PartitionBy: types, Where: "seq > 3", Verify: model.VerifyContent},
		"unique":               {By: device, N: 16, UniqueBy: []string{"device_id", "type"}, Verify: model.VerifyContent},
	} {
		t.Run(name, func(t *testing.T) {
			whole := withLimit(t, spec, in, 0)
			want := receiptOf(t, inStages(t), whole)
			divided := withLimit(t, spec, in, want.ShuffleBytes/3)
			got := receiptOf(t, inStages(t), divided)
			if want.Passes != 0 || got.Passes < 3 || got.BytesRead < got.BytesIn {
				t.Errorf("%d and %d passes, which read %d bytes of an input of %d", want.Passes, got.Passes, got.BytesRead,
					got.BytesIn)
			}
			counts := func(r *model.Receipt) string {
				return fmt.Sprint(r.RowsIn, r.RowsOut, r.Filtered, r.BytesIn, r.Hash, r.Changes)
			}
			if counts(got) != counts(want) || (spec.N+len(spec.PartitionBy) > 0 && got.Partitions != want.Partitions) {
				t.Errorf("the receipt has %s and %d partitions, want %s and %d", counts(got), got.Partitions, counts(want),
					want.Partitions)
			}
			a, b := rowsByPartition(t, divided.Out, spec.N > 0), rowsByPartition(t, whole.Out, spec.N > 0)
			if !reflect.DeepEqual(a, b) {
				t.Errorf("the partitions %v have other rows than %v", slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b)))
			}
		})
	}
}

// unequalRows writes six files. One in some rows has the type "video" and a body of some size.
func unequalRows(t *testing.T, rows, each, size int) string {
	t.Helper()
	in, r := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	for file := range 6 {
		text := []byte("device_id,seq,type,body\n")
		for i := range rows / 6 {
			kind, body := fmt.Sprint("t", r.IntN(4)), make([]byte, 4)
			if i%each == each/2 {
				kind, body = "video", make([]byte, size)
			}
			for k := range body {
				body[k] = 'a' + byte(r.IntN(26))
			}
			text = fmt.Appendf(text, "%d,%d,%s,%s\n", file, i, kind, body)
		}
		if err := os.WriteFile(fmt.Sprintf("%s/%d.csv", in, file), text, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return in
}

func TestFewLargeRowsTakeFewPasses(t *testing.T) {
	testpart.Only(t, "guards")
	for name, in := range map[string]string{
		"in the sample":        unequalRows(t, 6000, 33, 20_000),
		"missed by the sample": unequalRows(t, 120_000, 5000, 200_000),
	} {
		spec := model.JobSpec{PartitionBy: []string{"type"}, SplitSize: 1 << 20, Verify: model.VerifyContent}
		whole := withLimit(t, spec, in, 0)
		want := receiptOf(t, inStages(t), whole)
		divided := withLimit(t, spec, in, want.ShuffleBytes/2)
		if got := receiptOf(t, inStages(t), divided); got.Passes < 2 || got.Passes > 6 {
			t.Errorf("%s: %d passes with room for half of the rows", name, got.Passes)
		}
		if !reflect.DeepEqual(rowsByPartition(t, divided.Out, false), rowsByPartition(t, whole.Out, false)) {
			t.Errorf("%s: the passes write other rows than one", name)
		}
	}
}

func TestAFusedJobThatWouldSpillTooMuchRunsInPasses(t *testing.T) {
	in := events(t, 40_000)
	spec := model.JobSpec{By: []string{"device_id"}, N: 16}
	const limit = 3 << 20
	o := options(t)
	if r := receiptOf(t, o, withLimit(t, spec, in, limit)); r.Passes != 0 || r.ShuffleBytes != 0 {
		t.Errorf("a job that fits into memory has %d passes and shuffles %d bytes", r.Passes, r.ShuffleBytes)
	}
	o.attemptMemory = 8 << 20 // the plan does not know that, so the job finds it out
	if r := receiptOf(t, o, withLimit(t, spec, in, limit)); r.Passes < 3 || r.RowsOut != 40_000 {
		t.Errorf("%d passes have written %d rows", r.Passes, r.RowsOut)
	}
	if peak := peakScratch(t, o, withLimit(t, spec, in, limit)); peak > limit {
		t.Errorf("the job had %d bytes of scratch, its limit is %d", peak, limit)
	}
}

func TestPassesSkipRowGroupsOfOtherRanges(t *testing.T) {
	device := []string{"device_id"}
	sorted := withLimit(t, model.JobSpec{RangeBy: device, N: 24}, events(t, 12_000), 0)
	size := receiptOf(t, inStages(t), sorted).BytesOut
	for _, by := range []string{"device_id", "device_id desc"} {
		r := receiptOf(t, inStages(t), withLimit(t, model.JobSpec{RangeBy: []string{by}, N: 12}, sorted.Out, size/3))
		// The first pass can read everything, for its sample.
		if r.Passes < 3 || r.RowsOut != 12_000 || r.BytesRead > 5*r.BytesIn/2 {
			t.Errorf("%s: %d passes have read %d bytes of %d, and written %d rows", by, r.Passes, r.BytesRead, r.BytesIn,
				r.RowsOut)
		}
	}
}

func TestAFileThatChangesBetweenPassesFailsTheJob(t *testing.T) {
	in := events(t, 12_000)
	spec := withLimit(t, model.JobSpec{By: []string{"device_id"}, N: 64}, in, 400<<10)
	files, err := filepath.Glob(in + "/*.parquet")
	if err != nil {
		t.Fatal(err)
	}
	o := inStages(t)
	o.beforeAttempt = func(a *model.Assignment) {
		if p := a.Conf.Pass; p != nil && p.Number == 1 {
			if err := os.Chtimes(files[0], time.Time{}, time.Unix(1e9, 0)); err != nil {
				t.Error(err)
			}
		}
	}
	st, err := Run(t.Context(), o, spec, nil)
	if err != nil || st.State != model.JobFailed || !strings.Contains(st.Failure.Message, files[0]+" changed") {
		t.Fatalf("%s: %v, %v", st.State, err, st.Failure)
	}
	if left, _ := filepath.Glob(spec.Out + "/*"); len(left) > 0 {
		t.Errorf("the output has %v", left)
	}
}

func TestAJobThatPassesCannotSaveNamesTheSpaceThatItNeeds(t *testing.T) {
	in := events(t, 12_000)
	for want, c := range map[string]struct {
		spec  model.JobSpec
		limit int64
	}{
		"over 100 times, so it needs about ":       {model.JobSpec{N: 64}, 8 << 10},
		"one partition needs about ":               {model.JobSpec{ShuffleRows: "1", N: 2}, 600 << 10},
		"one file with shuffled rows needs about ": {model.JobSpec{ShuffleRows: "1", N: 1}, 600 << 10},
	} {
		st, err := Run(t.Context(), inStages(t), withLimit(t, c.spec, in, c.limit), nil)
		if err != nil || st.State != model.JobFailed || !strings.Contains(st.Failure.Message, want) ||
			!strings.HasSuffix(st.Failure.Message, "raise --max-scratch") {
			t.Fatalf("%s: %v, %v; want %q", st.State, err, st.Failure, want)
		}
		_, rest, named := strings.Cut(st.Failure.Message, "needs about ")
		if !named {
			continue
		}
		text, _, _ := strings.Cut(rest, " of scratch")
		need, err := model.ParseSize(text)
		if err != nil {
			t.Fatal(err)
		}
		receiptOf(t, inStages(t), withLimit(t, c.spec, in, int64(need)))
	}
}

func TestThePlanStatesThePasses(t *testing.T) {
	in := events(t, 12_000)
	spec := model.JobSpec{By: []string{"device_id"}, N: 32}
	o := inStages(t)
	size := receiptOf(t, o, withLimit(t, spec, in, 0)).ShuffleBytes
	for _, share := range []float64{2, 0.3, 0.02} {
		limited := withLimit(t, spec, in, int64(share*float64(size)))
		e, err := Explain(t.Context(), work.DryRun{TempDirs: o.TempDirs,
			Site: plan.Site{FS: vfs.OS, Threads: o.Threads, Memory: o.Memory, Execution: o.Execution}}, limited)
		if err != nil || (e.Passes == nil) != (share > 1) || (len(e.Warnings) > 0) != (share < 0.05) {
			t.Fatalf("with %v of the space: %v, passes %+v, warnings %v", share, err, e.Passes, e.Warnings)
		}
		if share != 0.3 {
			continue
		}
		planned, r := e.Passes.Count.Value, receiptOf(t, o, limited)
		if off := int64(r.Passes) - planned; off < -1 || off > 1 || e.Passes.BytesRead.Value != planned*r.BytesIn {
			t.Errorf("the plan has %+v, and the job %d passes of %d bytes", e.Passes, r.Passes, r.BytesIn)
		}
	}
}
