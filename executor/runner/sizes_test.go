package runner_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	parquetgo "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// skewed is a random dataset: rows of some width with Zipf distributed values.
type skewed struct {
	seed   uint64
	rows   int
	values int
	own    int     // values in pages of their own
	skew   float64 // 0 is uniform
	width  int     // approximate bytes of the payload
	target model.Size
}

func (s skewed) String() string {
	return fmt.Sprintf("seed %d: %d rows of %d bytes, %d values with Zipf %.2f, %d with own pages, target %s",
		s.seed, s.rows, s.width, s.values, s.skew, s.own, s.target)
}

// scale is the range of random datasets. Sizes are distributed uniformly by their logarithm: from one value to values,
// and from the least to the largest target.
type scale struct {
	values        int
	least, target model.Size
}

var (
	small = scale{values: 3000, least: 300 << 10, target: 3 << 20}
	asked = scale{values: 100_000, least: 1 << 20, target: 512 << 20} // for `make sweep`
)

// uniform returns a number from low to high; all orders of magnitude have the same probability.
func uniform(r *rand.Rand, low, high float64) float64 {
	return low * math.Exp(r.Float64()*math.Log(high/low))
}

// draw returns a dataset for 3 to 60 files of the target size. It has at most most bytes, but at least two files.
func (c scale) draw(seed uint64, most float64) skewed {
	r := rand.New(rand.NewPCG(seed, 7))
	s := skewed{seed: seed, width: 30 + r.IntN(400), skew: 2 * r.Float64()}
	s.values = int(uniform(r, 1, float64(c.values)))
	s.target = model.Size(uniform(r, float64(c.least), float64(c.target)))
	s.rows = int(min(uniform(r, 3, 60)*float64(s.target), max(most, 2*float64(s.target)))) / s.width
	s.own = model.DefaultMaxPartitionValues
	if r.IntN(3) == 0 {
		s.own = 1 + r.IntN(s.values)
	}
	return s
}

// noise cannot be compressed, so that the planned sizes are right.
var noise = sync.OnceValue(func() []byte {
	b := make([]byte, 16<<20)
	_, _ = rand.NewChaCha8([32]byte{7}).Read(b) // never fails
	return b
})

// write writes the dataset as files that end at any row.
func (s skewed) write(t testing.TB, dir string, files int) {
	t.Helper()
	r := rand.New(rand.NewPCG(s.seed, 8))
	weights := make([]float64, s.values)
	sum := 0.0
	for i := range weights {
		sum += 1 / math.Pow(float64(i+1), s.skew)
		weights[i] = sum
	}
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "value", Type: arrow.PrimitiveTypes.Int32},
		{Name: "few", Type: arrow.BinaryTypes.String},
		{Name: "noise", Type: arrow.PrimitiveTypes.Float64},
		{Name: "text", Type: arrow.BinaryTypes.Binary, Nullable: true},
	}, nil)
	for f := range files {
		b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
		for i := s.rows * f / files; i < s.rows*(f+1)/files; i++ {
			v, _ := slices.BinarySearch(weights, r.Float64()*sum)
			b.Field(0).(*array.Int64Builder).Append(int64(i))
			b.Field(1).(*array.Int32Builder).Append(int32(min(v, s.values-1)))
			b.Field(2).(*array.StringBuilder).Append("category " + strconv.Itoa(r.IntN(20)))
			b.Field(3).(*array.Float64Builder).Append(r.NormFloat64())
			text := noise()[r.IntN(len(noise())-2*s.width):]
			b.Field(4).(*array.BinaryBuilder).Append(text[:r.IntN(2*max(s.width-20, 1))])
		}
		rec := b.NewRecordBatch()
		out, err := os.Create(filepath.Join(dir, fmt.Sprintf("in-%03d.parquet", f)))
		if err != nil {
			t.Fatal(err)
		}
		w, err := pqarrow.NewFileWriter(schema, out,
			parquetgo.NewWriterProperties(parquetgo.WithCompression(compress.Codecs.Snappy),
				parquetgo.WithDictionaryFor("id", false), parquetgo.WithDictionaryFor("noise", false),
				parquetgo.WithDictionaryFor("text", false)), pqarrow.DefaultWriterProps())
		if err != nil {
			t.Fatal(err)
		}
		if err := w.Write(rec); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		rec.Release()
		b.Release()
	}
}

// surveyed returns a job as the planner makes it, and the output of `plan --exact` for it.
func surveyed(t testing.TB, spec model.JobSpec, threads int, execution model.Execution) (*job, layout.Explanation) {
	t.Helper()
	j := newJob(t, nil, 1, model.Partitioning{})
	spec.Out = j.conf.Out
	spec.Normalize()
	if err := spec.Validate(); err != nil {
		t.Fatal(err)
	}
	prepared, err := plan.Prepare(t.Context(), spec, plan.Request{ID: "job-1", UUID: testUUID, Slots: threads,
		AnyOutput: true, Site: plan.Site{FS: vfs.OS, Threads: threads, Memory: 8 << 30,
			Execution: execution}})
	if err != nil {
		t.Fatal(err)
	}
	p := prepared.Tasks
	planned, err := prepared.Explain(t.Context(), threads, true)
	if err != nil {
		t.Fatal(err)
	}
	p.Conf.StagingDir, p.Conf.ShareToken = j.conf.StagingDir, j.conf.ShareToken
	j.conf = p.Conf
	j.conf.NoHash = false // checkOutput counts the hashed rows
	j.threads = threads
	j.inputRows = p.InputRows
	j.splits = layout.Fuse(p.Conf, p.Splits)
	j.planned = true
	return j, planned
}

// checkSizes verifies the sizes of the files in every directory: all are between 0.75 and 1.25 times the target, except
// for one smaller remainder. It returns the sizes divided by the target.
func (j *job) checkSizes(t testing.TB) (sizes []float64) {
	t.Helper()
	remainders := map[string]int{}
	for _, f := range listFiles(t, j.conf.Out) {
		st, err := os.Stat(filepath.Join(j.conf.Out, f))
		if err != nil {
			t.Fatal(err)
		}
		size := float64(st.Size()) / float64(j.conf.TargetFileBytes)
		dir := filepath.Dir(f)
		if size < 0.75 {
			remainders[dir]++
		} else {
			sizes = append(sizes, size)
		}
		if size > 1.25 || remainders[dir] > 1 {
			t.Errorf("%s: %s has %.2f of the target; %d files in its directory are below", j.conf.Execution, f, size,
				remainders[dir])
		}
	}
	return sizes
}

// checkPlan compares the output with that of `plan --exact`: the same directories with the same rows, and about as many
// files.
func (j *job) checkPlan(t testing.TB, planned []layout.Directory) {
	t.Helper()
	type written struct{ rows, files int64 }
	found := map[string]written{}
	for _, name := range listFiles(t, j.conf.Out) {
		f, err := parquet.Open(vfs.OS, filepath.Join(j.conf.Out, name))
		if err != nil {
			t.Fatal(err)
		}
		w := found[filepath.Dir(name)]
		found[filepath.Dir(name)] = written{w.rows + f.NumRows(), w.files + 1}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if len(found) != len(planned) {
		t.Errorf("%s: %d directories, planned %d", j.conf.Execution, len(found), len(planned))
	}
	for _, d := range planned {
		w := found[d.Path]
		if w.rows != d.Rows || max(w.files-d.Files, d.Files-w.files) > max(d.Files/10, 1) {
			t.Errorf("%s: %s has %d rows in %d files, planned %d in %d", j.conf.Execution, d.Path, w.rows, w.files, d.Rows,
				d.Files)
		}
	}
}

// TestFilesHaveTheirSize runs jobs with random datasets. `make sweep` runs 300 of them, with the targets of real jobs.
func TestFilesHaveTheirSize(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	first := 64
	sets := 3
	of := small
	most := 10e6 // the first dataset has a value that several tasks write
	if n, err := strconv.Atoi(os.Getenv("SLUICE_SWEEP")); err == nil {
		first = 0
		sets = n
		of = asked
		most = 200e6
	}
	if n, err := strconv.Atoi(os.Getenv("SLUICE_SWEEP_SEED")); err == nil {
		first = n
	}
	var (
		mu     sync.Mutex // guards the rest
		all    = map[model.Execution][]float64{}
		sliced = 0 // tasks that have written a part of a value
	)
	t.Run("sets", func(t *testing.T) { // returns after all of them
		for seed := first; seed < first+sets; seed++ {
			s := of.draw(uint64(seed), most)
			t.Run(s.String(), func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				bytes := s.rows * s.width
				s.write(t, dir, max(6, bytes>>25))
				spec := model.JobSpec{
					Input: []string{dir}, PartitionBy: []string{"value"}, TargetFileSize: s.target, MaxPartitionValues: s.own,
					SplitSize: model.Size(max(3<<20, bytes/6)),
				}
				for _, e := range []model.Execution{model.ExecutionStaged, model.ExecutionFused} {
					j, planned := surveyed(t, spec, 2, e)
					j.runAll(t)
					sizes := j.checkSizes(t)
					j.checkPlan(t, planned.Directories)
					mu.Lock()
					all[e] = append(all[e], sizes...)
					for _, r := range j.ranges() {
						sliced += min(r.Slices, 1)
					}
					mu.Unlock()
				}
			})
		}
	})
	if sliced == 0 && sets > 2 {
		t.Error("no value was written by several tasks: the data sets are too small")
	}
	t.Logf("size over target of %d data sets' files, remainders apart", sets)
	t.Logf("%-8s %6s %6s %6s %6s %6s %6s %6s %6s", "", "files", "min", "1 %", "10 %", "50 %", "90 %", "99 %", "max")
	for e, sizes := range all {
		slices.Sort(sizes)
		line := fmt.Sprintf("%-8s %6d", e, len(sizes))
		for _, q := range []float64{0, 0.01, 0.1, 0.5, 0.9, 0.99, 1} {
			line += fmt.Sprintf(" %6.3f", sizes[int(q*float64(len(sizes)-1))])
		}
		t.Log(line)
	}
}
