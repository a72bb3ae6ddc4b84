package runner_test

import (
	"bytes"
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// sortBy makes the job sort its rows. As in a plan, every row group has its least key, and the files are in the order
// of these keys.
func (j *job) sortBy(t testing.TB, columns []string) {
	t.Helper()
	j.conf.SortBy = columns
	if len(columns) == 0 {
		return
	}
	for i := range j.splits {
		s := &j.splits[i]
		for k := range s.Chunks {
			c := &s.Chunks[k]
			f, err := parquet.Open(vfs.OS, c.Path)
			if err != nil {
				t.Fatal(err)
			}
			keyer, err := order.NewKeyer(f.Schema(), columns)
			if err != nil {
				t.Fatal(err)
			}
			for n, g := range c.RowGroups {
				least := f.MinValue(g, keyer.Leaves()[0])
				if least == nil {
					c.SortMin = nil
					break
				}
				if key := keyer.Bound(least); n == 0 || bytes.Compare(key, c.SortMin) < 0 {
					c.SortMin = key
				}
			}
			if err := f.Close(); err != nil {
				t.Fatal(err)
			}
		}
		slices.SortStableFunc(s.Chunks, func(a, b model.SplitChunk) int { return bytes.Compare(a.SortMin, b.SortMin) })
	}
}

// checkSorted expects the rows of every partition in order, also from file to file in the order of their names.
func (j *job) checkSorted(t testing.TB) {
	t.Helper()
	if len(j.conf.SortBy) == 0 {
		return
	}
	type last struct {
		id   int64
		text string
	}
	before := map[string]last{}
	for _, f := range listFiles(t, j.conf.Out) {
		part := f[:len(f)-len(".c000")-len(".parquet")]
		part = part[:bytes.LastIndexByte([]byte(part), 'c')]
		ids, texts := idsAndTexts(t, filepath.Join(j.conf.Out, f))
		for i := range ids {
			now := last{ids[i], texts[i]}
			if b, ok := before[part]; ok {
				order := 0
				for _, c := range slices.Backward(j.conf.SortBy) {
					if c == "id" {
						order = cmp.Or(cmp.Compare(b.id, now.id), order)
					} else {
						order = cmp.Or(cmp.Compare(b.text, now.text), order)
					}
				}
				if order > 0 {
					t.Fatalf("%s, row %d: %v comes after %v", f, i, now, b)
				}
			}
			before[part] = now
		}
	}
}

// idsAndTexts returns the columns id and text of a file.
func idsAndTexts(t testing.TB, path string) (ids []int64, texts []string) {
	t.Helper()
	rd, err := file.OpenParquetFile(path, false)
	if err != nil {
		t.Fatal(err)
	}
	defer rd.Close()
	fr, err := pqarrow.NewFileReader(rd, pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
	if err != nil {
		t.Fatal(err)
	}
	table, err := fr.ReadTable(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer table.Release()
	for _, c := range table.Column(table.Schema().FieldIndices("id")[0]).Data().Chunks() {
		col, ok := c.(*array.Int64)
		if !ok {
			t.Fatalf("id is %T", c)
		}
		ids = append(ids, col.Int64Values()...)
	}
	for _, c := range table.Column(table.Schema().FieldIndices("text")[0]).Data().Chunks() {
		col, ok := c.(*array.String)
		if !ok {
			t.Fatalf("text is %T", c)
		}
		for i := range col.Len() {
			texts = append(texts, col.Value(i))
		}
	}
	return ids, texts
}

// TestSortedOutputDoesNotDependOnThreads compares jobs with one thread and eight threads. Either no pieces overlap (id)
// or all do (text), with and without spills.
func TestSortedOutputDoesNotDependOnThreads(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	files, _ := typesFiles(t, 3, 8, 500, 12)
	for _, by := range variants("text", "id") {
		for _, memory := range []int64{100_000, 64 << 20} {
			for _, fused := range []bool{false, true} {
				var jobs []*job
				for _, threads := range []int{1, 8} {
					j := newJob(t, files, 3, byValue)
					j.sortBy(t, []string{by})
					if fused {
						j.fuse()
					}
					j.threads = threads
					j.env.MemoryBytes = memory
					j.conf.PieceRows = 50
					j.conf.RowGroupBytes, j.conf.TargetFileBytes = 5_000, 30_000
					j.runAll(t)
					j.checkSorted(t)
					jobs = append(jobs, j)
				}
				sameFiles(t, jobs[0].conf.Out, jobs[1].conf.Out)
			}
		}
	}
}

func TestSortedFaultsSurfaceAndLeaveNothing(t *testing.T) {
	testpart.Only(t, "faults", "race")
	files, _ := typesFiles(t, 13, 3, 60, 3)
	for _, cause := range []error{nil, unix.ENOSPC} {
		t.Run(fmt.Sprint("fused ", cause), func(t *testing.T) {
			t.Parallel()
			j := newJob(t, files, 2, byValue)
			j.sortBy(t, []string{"text"})
			j.fuse()
			j.env.MemoryBytes = 20_000
			j.conf.PieceRows = 10
			j.conf.TargetFileBytes = 4_000
			j.conf.RowGroupBytes = 1_000
			j.sweep(t, cause, 0, func() (model.AttemptResult, error) { return j.runMap(t.Context(), 0) })
		})
		t.Run(fmt.Sprint("staged ", cause), func(t *testing.T) {
			t.Parallel()
			j := newJob(t, files, 1, byValue)
			j.sortBy(t, []string{"text"})
			j.conf.PieceRows = 10
			for i := range j.splits {
				res, err := j.runMap(t.Context(), i)
				if err != nil {
					t.Fatal(err)
				}
				j.maps = append(j.maps, *res.Map)
			}
			keep := len(j.leftover(t))
			j.env.MemoryBytes = 10_000 // the fetched pieces do not fit into memory
			j.conf.TargetFileBytes, j.conf.RowGroupBytes = 8_000, 4_000
			j.sweep(t, cause, keep,
				func() (model.AttemptResult, error) { return j.runReduce(t.Context(), 0, model.ReduceRange{Hi: 64}) })
		})
	}
}

// TestWrongMinimumIsNamed expects an error if a footer states a minimum that is too high: greater rows were written
// before.
func TestWrongMinimumIsNamed(t *testing.T) {
	files, _ := typesFiles(t, 3, 3, 500, 1)
	j := newJob(t, files, 3, model.Partitioning{Kind: model.PartitionRoundRobin, N: 1})
	j.sortBy(t, []string{"id"})
	j.fuse()
	c := j.splits[0].Chunks
	c[0], c[1] = c[1], c[0]
	c[1], c[2] = c[2], c[1]
	c[2].SortMin = bytes.Repeat([]byte{1}, 9) // of the file with the smallest ids
	c[2].SortMin[1] = 0xff
	j.env.MemoryBytes = 1
	_, err := j.runMap(t.Context(), 0)
	wantReason(t, err, model.ReasonInput, c[2].Path)
}
