package runner_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// pureFiles writes files whose row groups have one value of kind each. It returns the files, their rows and the number
// of rows.
func pureFiles(t *testing.T, groupRows int,
	more ...parquet.WriterProperty) (paths []string, rows map[string]int, n int64) {
	t.Helper()
	r := rand.New(rand.NewPCG(5, 1))
	dir, rows := t.TempDir(), map[string]int{}
	for i := range 3 {
		var file []map[string]any
		for _, kind := range []string{"hot", "a/b=c %", "kind3", "hot"} {
			for range groupRows {
				row := typesRow(r, int(n), 1)
				row["kind"] = kind
				file = append(file, row)
				n++
			}
		}
		path := filepath.Join(dir, fmt.Sprintf("pure-%d.parquet", i))
		writeParquet(t, path, typesSchema, file, groupRows, more...)
		countRows(t, path, nil, rows)
		paths = append(paths, path)
	}
	return paths, rows, n
}

// TestPureRowGroupsAreCopied has row groups of one partition between others, with and without a page index that has the
// positions of nulls, and with spills.
func TestPureRowGroupsAreCopied(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	for name, props := range map[string][]parquet.WriterProperty{
		"page index":    {parquet.WithPageIndexEnabled(true), parquet.WithBatchSize(16), parquet.WithDataPageSize(200)},
		"no page index": {parquet.WithDictionaryDefault(false)},
		"version 2":     {parquet.WithDataPageVersion(parquet.DataPageV2)},
	} {
		if testing.Short() && name != "page index" {
			continue
		}
		pure, want, copied := pureFiles(t, 150, props...)
		mixed, rows := typesFiles(t, 9, 3, 200, 4)
		for row, n := range rows {
			want[row] += n
		}
		files := []string{mixed[0], pure[0], pure[1], mixed[1], pure[2], mixed[2]}
		for _, memory := range variants[int64](100_000, 64<<20) {
			for _, execution := range []model.Execution{model.ExecutionFused, model.ExecutionStaged} {
				t.Run(fmt.Sprint(name, " ", memory, " ", execution), func(t *testing.T) {
					var jobs []*job
					for _, threads := range []int{1, 8} {
						j := newJob(t, files, 2, byValue)
						if execution == model.ExecutionFused {
							j.fuse()
						}
						j.threads = threads
						j.env.MemoryBytes = memory
						j.conf.Verbatim = true
						j.conf.PieceRows = 40
						j.conf.RowGroupBytes = 12_000
						j.conf.TargetFileBytes = 1 << 20
						j.runAll(t)
						jobs = append(jobs, j)
						sameRows(t, countOutput(t, j.conf.Out, map[string]bool{"region": true}), want)
						if got := j.hash().Rows; got != j.inputRows-copied {
							t.Errorf("%d rows hashed, want %d", got, j.inputRows-copied)
						}
					}
					sameFiles(t, jobs[0].conf.Out, jobs[1].conf.Out)
				})
			}
		}
	}
}

// TestSlicesOfCopiedRowGroups reads slices of a partition from map outputs that were written with little memory and
// with much, because an output may be lost and written again in between.
func TestSlicesOfCopiedRowGroups(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	pure, want, _ := pureFiles(t, 150)
	mixed, rows := typesFiles(t, 9, 3, 1500, 4)
	for row, n := range rows {
		want[row] += n
	}
	files := []string{mixed[0], pure[0], mixed[1], pure[1], mixed[2], pure[2]}
	var jobs []*job
	for _, memory := range []int64{50_000, 150_000, 64 << 20} {
		j := newJob(t, files, 3, byValue)
		j.env.MemoryBytes = memory
		j.conf.Verbatim = true
		j.conf.PieceRows = 40
		j.conf.RowGroupBytes = 12_000
		j.conf.TargetFileBytes = 1 << 20
		for i := range j.splits {
			res, err := j.runMap(t.Context(), i)
			if err != nil {
				t.Fatal(err)
			}
			j.maps = append(j.maps, *res.Map)
		}
		jobs = append(jobs, j)
	}
	for _, slices := range []int{5, 47, 48, 50} {
		j := newJob(t, files, 3, byValue)
		out, staging := j.conf.Out, j.conf.StagingDir
		j.conf = jobs[0].conf
		j.conf.Out, j.conf.StagingDir = out, staging
		task := 0
		read := func(rg model.ReduceRange) {
			j.maps = jobs[task%len(jobs)].maps
			res, err := j.runReduce(t.Context(), task, rg)
			if err != nil {
				t.Fatal(err)
			}
			j.publish(t, res.Write)
			task++
		}
		hot := hottest(jobs[0].maps)
		read(model.ReduceRange{Hi: uint32(byValue.NumBuckets()), Except: []model.PartitionKey{*hot}, Rows: 1})
		for i := range slices {
			read(model.ReduceRange{Lo: hot.Bucket, Hi: hot.Bucket + 1, Only: hot, Slice: i, Slices: slices, Rows: 1})
		}
		sameRows(t, countOutput(t, j.conf.Out, map[string]bool{"region": true}), want)
	}
}

// TestSmallRowGroupsThatAreAPartition has row groups that are copied because the plan expects them to be whole
// partitions, which is wrong. No row is lost. Row groups of one run are written to one file, and those of later runs to
// other files.
func TestSmallRowGroupsThatAreAPartition(t *testing.T) {
	files, want, rows := pureFiles(t, 20)
	for _, c := range []struct {
		alone, runs bool
		hashed      int64
	}{{false, false, rows}, {true, false, 0}, {true, true, 0}} {
		j := newJob(t, files, 3, byValue)
		j.fuse()
		j.conf.Verbatim = true
		j.conf.PieceRows = 1000
		if c.runs {
			j.env.MemoryBytes = 40_000 // a run uses a quarter of it
		}
		if c.alone {
			for i := range j.splits[0].Chunks {
				j.splits[0].Chunks[i].Alone = j.splits[0].Chunks[i].RowGroups
			}
		}
		j.runAll(t)
		sameRows(t, countOutput(t, j.conf.Out, map[string]bool{"region": true}), want)
		w := j.writes[0]
		if got := j.hash().Rows; got != c.hashed || w.Values != 3 || w.Files > w.Values != c.runs {
			t.Errorf("%+v: %d rows hashed; %d files of %d partitions", c, got, w.Files, w.Values)
		}
	}
}

// TestRowGroupsInAnotherCodecAreHashed checks this because such row groups are always decoded.
func TestRowGroupsInAnotherCodecAreHashed(t *testing.T) {
	files, _, rows := pureFiles(t, 150)
	for _, codec := range []string{"snappy", "zstd"} {
		j := newJob(t, files, 3, byValue)
		j.fuse()
		j.conf.Verbatim = true
		j.conf.Codec = codec
		j.conf.PieceRows = 40
		j.conf.RowGroupBytes = 12_000
		j.conf.TargetFileBytes = 1 << 20
		j.runAll(t)
		want := rows
		if codec == "snappy" { // the codec of the files
			want = 0
		}
		if got := j.hash().Rows; got != want {
			t.Errorf("%s: %d rows hashed of %d, want %d", codec, got, rows, want)
		}
	}
}

// TestUncompressedColumnsAreCopied has an uncompressed column in a compressed file, which means that the codec did not
// make it smaller. In this test the codec would, so that the result shows whether the column was encoded again.
func TestUncompressedColumnsAreCopied(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	files, want, rows := pureFiles(t, 600, parquet.WithCompressionFor("text", compress.Codecs.Uncompressed),
		parquet.WithDictionaryFor("text", false))
	j := newJob(t, files, 3, byValue)
	j.fuse()
	j.conf.Verbatim = true
	j.conf.PieceRows = 1000
	j.conf.RowGroupBytes = 50_000
	j.conf.TargetFileBytes = 1 << 20
	j.runAll(t)
	sameRows(t, countOutput(t, j.conf.Out, map[string]bool{"region": true}), want)
	if n := j.hash().Rows; n != 0 {
		t.Fatalf("%d rows of %d were not in row groups that are copied", n, rows)
	}
	for _, name := range listFiles(t, j.conf.Out) {
		f, err := file.OpenParquetFile(filepath.Join(j.conf.Out, name), false)
		if err != nil {
			t.Fatal(err)
		}
		leaf := f.MetaData().Schema.ColumnIndexByName("text")
		for i := range f.NumRowGroups() {
			chunk, err := f.MetaData().RowGroup(i).ColumnChunk(leaf)
			if err != nil {
				t.Fatal(err)
			}
			if codec := chunk.Compression(); codec != compress.Codecs.Uncompressed {
				t.Errorf("%s: row group %d: the column was compressed with %s", name, i, codec)
			}
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestBoundsAloneDoNotDecide has row groups whose footers state one value, although their rows have two: bounds do not
// include NaN.
func TestBoundsAloneDoNotDecide(t *testing.T) {
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "x", Type: arrow.PrimitiveTypes.Float64}, {Name: "text", Type: arrow.BinaryTypes.String},
	}, nil)
	path := filepath.Join(t.TempDir(), "nan.parquet")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := pqarrow.NewFileWriter(schema, f, nil, pqarrow.DefaultWriterProps())
	if err != nil {
		t.Fatal(err)
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	for i := range 400 {
		x := 1.5
		if i%7 == 0 {
			x = math.NaN()
		}
		b.Field(0).(*array.Float64Builder).Append(x)
		b.Field(1).(*array.StringBuilder).Append(fmt.Sprint("row ", i))
	}
	rec := b.NewRecordBatch()
	defer rec.Release()
	if err := errors.Join(w.Write(rec), w.Close()); err != nil {
		t.Fatal(err)
	}
	j := newJob(t, []string{path}, 1,
		model.Partitioning{Kind: model.PartitionValue, PartitionBy: []string{"x"}, Buckets: 64})
	j.fuse()
	j.conf.Codec = "none"
	j.conf.Verbatim = true
	j.conf.RowGroupBytes = 2_000
	j.conf.TargetFileBytes = 1 << 20
	j.runAll(t)
	if got := j.hash().Rows; got != 400 || j.writes[0].Values != 2 {
		t.Errorf("%d rows hashed of 400, %d partitions", got, j.writes[0].Values)
	}
}

// TestCopiedRowGroupsKeepTheirBounds compares footers, because readers skip row groups by their bounds.
func TestCopiedRowGroupsKeepTheirBounds(t *testing.T) {
	files, _, _ := pureFiles(t, 150, parquet.WithPageIndexEnabled(true))
	j := newJob(t, files[:1], 1, byValue)
	j.fuse()
	j.conf.Verbatim = true
	j.conf.PieceRows = 40
	j.conf.RowGroupBytes = 12_000
	j.conf.TargetFileBytes = 1 << 20
	j.runAll(t)
	want := textBounds(t, files[0])
	got := map[string]int{}
	for _, f := range listFiles(t, j.conf.Out) {
		for bounds, n := range textBounds(t, filepath.Join(j.conf.Out, f)) {
			got[bounds] += n
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("row groups have the bounds %v, want %v", got, want)
	}
}

// textBounds counts row groups by the bounds of the column text. All row groups must have them.
func textBounds(t *testing.T, path string) map[string]int {
	t.Helper()
	f, err := file.OpenParquetFile(path, false)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	bounds := map[string]int{}
	leaf := f.MetaData().Schema.ColumnIndexByName("text")
	for i := range f.NumRowGroups() {
		chunk, err := f.MetaData().RowGroup(i).ColumnChunk(leaf)
		if err != nil {
			t.Fatal(err)
		}
		s, err := chunk.Statistics()
		if err != nil || s == nil || !s.HasMinMax() {
			t.Fatalf("%s: row group %d has no bounds: %v", path, i, err)
		}
		bounds[fmt.Sprintf("%q to %q", s.EncodeMin(), s.EncodeMax())]++
	}
	return bounds
}
