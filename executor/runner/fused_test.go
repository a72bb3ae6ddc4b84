package runner_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	_ "github.com/sluice-engine/sluice/internal/propertyseed"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// fusedPartitionings has one more partitioning, with more partitions than can have an open file at the same time.
var fusedPartitionings = append(slices.Clone(partitionings),
	model.Partitioning{Kind: model.PartitionRoundRobin, N: 150})

// randomSchema removes columns of typesSchema that no partitioning needs.
func randomSchema(rt *rapid.T) *arrow.Schema {
	var fields []arrow.Field
	for _, f := range typesSchema.Fields() {
		if slices.Contains([]string{"id", "kind", "region", "text"}, f.Name) || rapid.Bool().Draw(rt, f.Name) {
			fields = append(fields, f)
		}
	}
	return arrow.NewSchema(fields, nil)
}

func randomFiles(t *testing.T, rt *rapid.T, schema *arrow.Schema) []string {
	r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 1))
	dir := t.TempDir()
	var files []string
	id := 0
	for i := range rapid.IntRange(1, 5).Draw(rt, "files") {
		rows := make([]map[string]any, r.IntN(80)+1)
		for k := range rows {
			row := typesRow(r, id, 5)
			rows[k] = map[string]any{}
			for _, f := range schema.Fields() {
				rows[k][f.Name] = row[f.Name]
			}
			id++
		}
		files = append(files, filepath.Join(dir, fmt.Sprintf("in-%03d.parquet", i)))
		writeParquet(t, files[i], schema, rows, 1+r.IntN(80))
	}
	return files
}

func TestFusedAndStagedGiveTheSameRows(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	rapid.Check(t, func(rt *rapid.T) {
		files := randomFiles(t, rt, randomSchema(rt))
		want := map[string]int{}
		for _, f := range files {
			countRows(t, f, nil, want)
		}
		p := rapid.SampledFrom(fusedPartitionings).Draw(rt, "partitioning")
		staged := newJob(t, files, rapid.IntRange(1, 5).Draw(rt, "filesPerSplit"), p)
		staged.conf.PieceRows = int64(rapid.IntRange(1, 100).Draw(rt, "pieceRows"))
		staged.conf.RowGroupBytes = int64(rapid.IntRange(1000, 20_000).Draw(rt, "rowGroup"))
		staged.conf.TargetFileBytes = int64(rapid.IntRange(2000, 40_000).Draw(rt, "target"))
		staged.conf.Codec = rapid.SampledFrom([]string{"none", "snappy", "zstd"}).Draw(rt, "codec")
		staged.env.MemoryBytes = int64(rapid.IntRange(1, 500_000).Draw(rt, "memory"))
		staged.threads = rapid.IntRange(1, 8).Draw(rt, "threads")

		by := rapid.SampledFrom([][]string{nil, {"id"}, {"text"}, {"text", "id"}}).Draw(rt, "sort by")
		staged.sortBy(t, by)

		fused := newJob(t, files, 1, p)
		conf := fused.conf
		fused.conf = staged.conf
		fused.conf.Out, fused.conf.StagingDir = conf.Out, conf.StagingDir
		fused.env.MemoryBytes = staged.env.MemoryBytes
		fused.threads = staged.threads
		fused.sortBy(t, by)
		fused.fuse()
		for _, j := range []*job{staged, fused} {
			j.runAll(t)
			j.checkOutput(t, want)
			j.checkSorted(t)
		}
		if !reflect.DeepEqual(staged.hash(), fused.hash()) {
			rt.Errorf("hash %+v staged, %+v fused", staged.hash(), fused.hash())
		}
		if left := fused.leftover(t); len(left) > len(fused.writes) {
			rt.Errorf("left in addition to the manifests: %v", left)
		}
	})
}

func TestFusedOutputDoesNotDependOnThreads(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	files, _ := typesFiles(t, 3, 8, 500, 12)
	for _, p := range []model.Partitioning{byValue, byHash} {
		spills := map[int64]int{}
		for _, memory := range []int64{100_000, 650_000, 64 << 20} {
			var jobs []*job
			for _, threads := range []int{1, 8} {
				j := newJob(t, files, 3, p)
				j.fuse()
				j.threads = threads
				j.env.MemoryBytes = memory
				j.conf.PieceRows = 50
				j.conf.RowGroupBytes, j.conf.TargetFileBytes = 5_000, 30_000
				j.runAll(t)
				spills[memory] = j.writes[0].Spills
				jobs = append(jobs, j)
			}
			sameFiles(t, jobs[0].conf.Out, jobs[1].conf.Out)
			if a, b := jobs[0].writes[0], jobs[1].writes[0]; a.Spills != b.Spills || !reflect.DeepEqual(a.Hot, b.Hot) {
				t.Errorf("%s: %+v with one thread, %+v with eight", p, a, b)
			}
		}
		if spills[100_000] == 0 || spills[64<<20] != 0 {
			t.Errorf("%s: spills by budget: %v", p, spills)
		}
	}
}

// longTexts is a schema for rows whose texts fill pages.
var longTexts = arrow.NewSchema([]arrow.Field{
	{Name: "id", Type: arrow.PrimitiveTypes.Int64},
	{Name: "kind", Type: arrow.BinaryTypes.String, Nullable: true},
	{Name: "text", Type: arrow.BinaryTypes.String, Nullable: true},
}, nil)

// TestLargeRowGroupsAreReadAhead has row groups of several batches. While one batch is gathered, another goroutine
// reads the next one.
func TestLargeRowGroupsAreReadAhead(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	rng := rand.New(rand.NewPCG(1, 1))
	want := map[string]int{}
	var files []string
	for i := range 3 {
		var rows []map[string]any
		for id := range 7000 {
			row := map[string]any{"id": int64(7000*i + id), "kind": fmt.Sprint(rng.IntN(20))}
			if rng.IntN(10) > 0 {
				row["text"] = strings.Repeat(fmt.Sprintf("%08x", rng.Uint32()), 50+rng.IntN(200))
			}
			rows = append(rows, row)
		}
		path := filepath.Join(t.TempDir(), fmt.Sprintf("%d.parquet", i))
		writeParquet(t, path, longTexts, rows, 6000, parquet.WithDictionaryFor("text", false),
			parquet.WithDataPageSize(100_000))
		countRows(t, path, nil, want)
		files = append(files, path)
	}
	var outputs []string
	for _, threads := range variants(8, 2, 1) {
		j := newJob(t, files, 1, byValue)
		j.fuse()
		j.threads = threads
		j.runAll(t)
		j.checkOutput(t, want)
		outputs = append(outputs, j.conf.Out)
	}
	for _, other := range outputs[1:] {
		sameFiles(t, outputs[0], other)
	}
}

// TestClosedPagesWaitInFiles has full pages that do not fit into memory, of few partitions and of many.
func TestClosedPagesWaitInFiles(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	rng := rand.New(rand.NewPCG(2, 1))
	want := map[string]int{}
	var files []string
	for i := range 4 {
		var rows []map[string]any
		for id := range 800 {
			text := make([]byte, rng.IntN(3000))
			for k := range text {
				text[k] = byte('a' + rng.IntN(16))
			}
			rows = append(rows, map[string]any{"id": int64(800*i + id), "kind": fmt.Sprint(rng.IntN(1 + rng.IntN(40))),
				"text": string(text)})
		}
		path := filepath.Join(t.TempDir(), fmt.Sprintf("%d.parquet", i))
		writeParquet(t, path, longTexts, rows, 200, parquet.WithDictionaryFor("text", false))
		countRows(t, path, nil, want)
		files = append(files, path)
	}
	for _, memory := range variants[int64](200_000, 800_000, 2_000_000) {
		var jobs []*job
		for _, threads := range []int{1, 3} {
			j := newJob(t, files, 4, byValue)
			j.fuse()
			j.threads = threads
			j.env.MemoryBytes = memory
			j.conf.RowGroupBytes = 200_000
			j.conf.TargetFileBytes = 800_000
			j.conf.PieceRows = 120
			j.runAll(t)
			j.checkOutput(t, want)
			if w := &j.writes[0]; w.Spills == 0 || w.SpilledBytes == 0 || w.Fetch.LocalBytes == 0 || w.Fetch.Refetches != 0 {
				t.Errorf("%d bytes of memory, %d threads: %d spills, %+v", memory, threads, w.Spills, w.Fetch)
			}
			if left, err := os.ReadDir(j.env.ScratchDir); err != nil || len(left) > 0 {
				t.Errorf("left in scratch: %v, %v", left, err)
			}
			jobs = append(jobs, j)
		}
		sameFiles(t, jobs[0].conf.Out, jobs[1].conf.Out)
	}
}

// ids returns the values of column id in the order of the rows.
func ids(t *testing.T, path string) (out []int64) {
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
		out = append(out, col.Int64Values()...)
	}
	return out
}

func TestFusedRowsStayInTheirOrder(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	files, _ := typesFiles(t, 43, 9, 400, 20)
	for _, p := range []model.Partitioning{byValue, byHash, {Kind: model.PartitionRoundRobin, N: 150}} {
		for _, memory := range variants[int64](300_000, 1, 120_000, 900_000) {
			j := newJob(t, files, 2, p)
			j.fuse()
			j.env.MemoryBytes = memory
			j.threads = 4
			j.conf.PieceRows = 20
			j.conf.RowGroupBytes = 2_000
			j.conf.TargetFileBytes = 10_000
			j.runAll(t)
			last := map[string]int64{}
			for _, f := range listFiles(t, j.conf.Out) { // sorted by name: the files of a partition follow each other
				part := f[:len(f)-len(".c000.snappy.parquet")]
				for _, id := range ids(t, filepath.Join(j.conf.Out, f)) {
					if before, ok := last[part]; ok && id <= before {
						t.Fatalf("%s, %d bytes: %s has row %d after %d", p, memory, f, id, before)
					}
					last[part] = id
				}
			}
		}
	}
}

func TestFusedFaultsSurfaceAndLeaveNothing(t *testing.T) {
	testpart.Only(t, "faults", "race")
	files, _ := typesFiles(t, 13, 3, 60, 3)
	for _, cause := range []error{nil, unix.ENOSPC} {
		for _, memory := range []int64{20_000, 64 << 20} { // with and without spills
			t.Run(fmt.Sprint(memory, " ", cause), func(t *testing.T) {
				t.Parallel()
				j := newJob(t, files, 2, byValue)
				j.fuse()
				j.env.MemoryBytes = memory
				j.conf.PieceRows = 10
				j.conf.TargetFileBytes = 4_000
				j.conf.RowGroupBytes = 1_000
				j.sweep(t, cause, 0, func() (model.AttemptResult, error) { return j.runMap(t.Context(), 0) })
			})
		}
	}
}

func TestCancelledFusedAttemptLeavesOnlyFinishedFiles(t *testing.T) {
	files, _ := typesFiles(t, 17, 4, 200, 3)
	for name, when := range map[string]func(model.Progress) bool{
		"reading": func(p model.Progress) bool { return p.Rows > 0 },
		"writing": func(p model.Progress) bool { return p.Files > 0 },
	} {
		j := newJob(t, files, 2, byValue)
		j.fuse()
		j.env.MemoryBytes = 100_000
		j.conf.PieceRows = 10
		j.conf.TargetFileBytes = 4_000
		j.conf.RowGroupBytes = 1_000
		ctx, cancel := context.WithCancel(t.Context())
		j.env.Progress = func(p model.Progress) {
			if when(p) {
				cancel()
			}
		}
		_, err := j.runMap(ctx, 0)
		cancel()
		wantReason(t, err, model.ReasonKilled, "cancelled")
		left := j.leftover(t)
		if len(left) == 0 {
			continue
		}
		manifest := model.AttemptID{Task: model.TaskID{Job: j.conf.Job}}.String() + ".manifest.tmp"
		finished := listed(t, filepath.Join(j.conf.StagingDir, manifest))
		for _, file := range left {
			if file != manifest && !finished[filepath.Join(j.conf.StagingDir, file)] {
				t.Errorf("%s: left %s", name, file)
			}
		}
	}
}

func TestFusedJobWithoutRowsHasOneFile(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "empty.parquet")
	writeParquet(t, empty, typesSchema, []map[string]any{}, 10)
	j := newJob(t, []string{empty, empty}, 1, byHash)
	j.fuse()
	j.fs = disk
	j.runAll(t)
	if files := listFiles(t, j.conf.Out); len(files) != 1 || len(j.writes) != 1 || j.writes[0].Files != 1 ||
		j.writes[0].Rows != 0 {
		t.Errorf("files for no rows: %v, %+v", files, j.writes)
	}
}
