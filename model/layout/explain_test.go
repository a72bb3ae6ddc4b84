package layout

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func explain(t *testing.T, spec model.JobSpec, rows, outBytes int64, splits int, values ...ColumnValues) Explanation {
	t.Helper()
	spec.Input, spec.Out = []string{"/lake/landing"}, "/lake/mart"
	spec.Normalize()
	if err := spec.Validate(); err != nil {
		t.Fatal(err)
	}
	in := ExplainInput{Spec: spec, Values: values, OutBytes: outBytes, Threads: 2}
	in.Job = Job{InputRows: rows, InputFiles: 200, InputBytes: outBytes, Splits: make([]model.Split, splits)}
	in.Job.Conf = model.JobConf{Partitioning: spec.Partitioning(),
		Writing: model.Writing{TargetFileBytes: int64(spec.TargetFileSize), Codec: "snappy"}}
	in.Job.Conf.SetSpec(spec)
	return Explain(in)
}

var types = ColumnValues{Column: "type", Distinct: 500, Exact: true}

func TestExplainWarnsOfThe8000(t *testing.T) {
	e := explain(t, model.JobSpec{By: []string{"device_id"}, N: 16, PartitionBy: []string{"type"}}, 2_000_000, 418e6, 10,
		types)
	if e.FilesOut != (figure(8000, UpperBound)) {
		t.Errorf("files out: %+v", e.FilesOut)
	}
	if len(e.Warnings) != 1 ||
		!strings.Contains(e.Warnings[0].Text, "16 partitions x 500 values of type = about 8,000 files") {
		t.Fatalf("warnings: %+v", e.Warnings)
	}
	if got := e.Warnings[0].Better; got != "sluice repartition /lake/landing --partition-by type --by device_id --out /lake/mart   # about 500 files" {
		t.Errorf("better: %s", got)
	}
}

func TestExplainByValue(t *testing.T) {
	e := explain(t, model.JobSpec{PartitionBy: []string{"type"}}, 2_000_000, 418e6, 10, types)
	if e.FilesOut != (figure(500, Exact)) || e.Partitions != (figure(500, Exact)) || len(e.Warnings) != 0 {
		t.Errorf("got %+v, want exactly 500 files and partitions, and no warning", e)
	}
	e = explain(t, model.JobSpec{PartitionBy: []string{"type"}, TargetFileSize: 1 << 20}, 2_000_000, 100<<20, 10, types)
	if e.FilesOut != (figure(600, Estimate)) {
		t.Errorf("with full files: %+v", e.FilesOut)
	}
}

// TestExplainWithAFilter: before it has run, nobody knows how many rows it takes.
func TestExplainWithAFilter(t *testing.T) {
	spec := model.JobSpec{PartitionBy: []string{"type"}, Where: "n > 1"}
	spec.Normalize()
	job := Job{InputRows: 1000, Splits: make([]model.Split, 1),
		Skipped: []model.BadFile{{Path: "/a", Error: "/a: not a Parquet file"}}}
	job.Conf = model.JobConf{Partitioning: spec.Partitioning(), Reading: model.Reading{Where: spec.Where},
		Writing: model.Writing{TargetFileBytes: 1 << 20}}
	e := Explain(ExplainInput{Spec: spec, Job: job, Values: []ColumnValues{types}, OutBytes: 1000, Threads: 1})
	if e.RowsIn.Kind != Exact || e.Partitions != (figure(500, UpperBound)) || e.FilesOut.Kind != UpperBound ||
		e.BytesOut.Kind != UpperBound {
		t.Errorf("got %+v, want exact rows, and upper bounds for partitions, files and bytes", e)
	}
	if len(e.Warnings) != 1 || !strings.Contains(e.Warnings[0].Text, "/a: not a Parquet file") {
		t.Errorf("warnings: %+v", e.Warnings)
	}
}

func TestExplainNeverCountsMoreFilesThanRows(t *testing.T) {
	e := explain(t, model.JobSpec{N: 1000, PartitionBy: []string{"type"}}, 10, 1000, 1, types)
	if e.FilesOut.Value != 10 || e.FilesOut.Kind != UpperBound {
		t.Errorf("got %+v, want at most 10 files", e.FilesOut)
	}
	e = explain(t, model.JobSpec{PartitionBy: []string{"type", "x"}}, 100, 1000, 1, types,
		ColumnValues{Column: "x", Distinct: 7})
	if e.Partitions != (figure(100, Estimate)) {
		t.Errorf("a sampled column makes an estimate: %+v", e.Partitions)
	}
	// a new output needs a file for its columns
	for mode, files := range map[model.Mode]int64{model.ModeOverwrite: 1, model.ModeAppend: 0} {
		e = explain(t, model.JobSpec{PartitionBy: []string{"type"}, Mode: mode}, 0, 0, 0,
			ColumnValues{Column: "type", Exact: true})
		if e.FilesOut != (figure(files, Exact)) || e.Partitions != (figure(0, Exact)) {
			t.Errorf("no rows with mode %s: %+v", mode, e)
		}
	}
}

func TestExplainSaysThatValuesSharePages(t *testing.T) {
	e := explain(t, model.JobSpec{PartitionBy: []string{"type"}, MaxPartitionValues: 400}, 2_000_000, 418e6, 10, types)
	if len(e.Warnings) != 1 ||
		!strings.Contains(e.Warnings[0].Text,
			"500 values of type exceed --max-partition-values 400") {
		t.Errorf("warnings: %+v", e.Warnings)
	}
}

func TestExplainCountedPartitions(t *testing.T) {
	spec := model.JobSpec{PartitionBy: []string{"type"}, TargetFileSize: 1 << 20}
	spec.Normalize()
	in := ExplainInput{Spec: spec, OutBytes: 10 << 20,
		Partitions: []PartitionRows{{model.PartitionKey{Bucket: 3, Path: "type=a"}, 700},
			{model.PartitionKey{Bucket: 1, Path: "type=b"}, 324}}}
	in.Job = Job{InputRows: 1024,
		Conf: model.JobConf{Partitioning: spec.Partitioning(), Writing: model.Writing{TargetFileBytes: 1 << 20}}}
	e := Explain(in)
	want := []Directory{{"type=a", 700, 1, 7, 7000 << 10}, {"type=b", 324, 1, 3, 3240 << 10}}
	if !slices.Equal(e.Directories, want) || e.Partitions != (figure(2, Exact)) || e.FilesOut != (figure(10, Estimate)) {
		t.Errorf("got %+v, want the directories %+v, exactly 2 partitions and about 10 files", e, want)
	}
	// Partitions that would be put together are.
	in.Spec = model.JobSpec{By: []string{"id"}}
	in.Job.Conf.Partitioning = in.Spec.Partitioning()
	in.Partitions = []PartitionRows{{model.PartitionKey{Bucket: 3}, 40}, {model.PartitionKey{Bucket: 7}, 50},
		{model.PartitionKey{Bucket: 9}, 934}}
	e = Explain(in)
	if !slices.Equal(e.Directories, []Directory{{"", 1024, 2, 10, 10 << 20}}) {
		t.Errorf("put together: %+v", e.Directories)
	}
}

func TestExplainWithoutShuffle(t *testing.T) {
	e := explain(t, model.JobSpec{NoShuffle: true, PartitionBy: []string{"type"}}, 2_000_000, 418e6, 10, types)
	if e.ShuffleBytes != (figure(0, Exact)) || e.WriteTasks.Value != 10 || e.FilesOut.Value != 5000 ||
		len(e.Warnings) != 1 {
		t.Errorf("got %+v, want no shuffle, 10 tasks, 5,000 files and one warning", e)
	}
}

func TestExplainFused(t *testing.T) {
	for _, spec := range []model.JobSpec{{PartitionBy: []string{"type"}},
		{NoShuffle: true, PartitionBy: []string{"type"}}} {
		in := ExplainInput{Spec: spec, Values: []ColumnValues{types}, OutBytes: 418e6, Threads: 2}
		in.Job = Job{InputRows: 2_000_000,
			Splits: []model.Split{{Rows: 1_500_000, Bytes: 3e8}, {Index: 1, Rows: 500_000, Bytes: 1e8}}}
		in.Job.Conf = model.JobConf{Partitioning: spec.Partitioning(), Writing: model.Writing{TargetFileBytes: 512 << 20},
			Execution: model.ExecutionFused}
		tasks, largest := int64(1), int64(4e8)
		if spec.NoShuffle {
			tasks, largest = 2, 3e8
		}
		e := Explain(in)
		if e.Execution != model.ExecutionFused || e.Splits != (figure(tasks, Exact)) || e.LargestSplit.Value != largest ||
			e.WriteTasks != (figure(tasks, Exact)) || e.ShuffleBytes != (figure(0, Exact)) {
			t.Errorf("no shuffle %v: %+v", spec.NoShuffle, e)
		}
	}
}

func TestQuoteForAShell(t *testing.T) {
	for in, want := range map[string]string{"/a/b=c": "/a/b=c", "a b": "'a b'", "it's": `'it'\''s'`, "": "''",
		"*.parquet": "'*.parquet'"} {
		if got := Quote(in); got != want {
			t.Errorf("quote(%q) = %s, want %s", in, got, want)
		}
	}
}

func TestTotalOfASample(t *testing.T) {
	for _, c := range []struct {
		seen, sample, rows, low, high int64
	}{
		{800_000, 800_000, 100_000_000, 99_000_000, 100_000_000}, // all different
		{550_671, 800_000, 100_000_000, 990_000, 1_010_000},      // a million values
		{500, 800_000, 100_000_000, 500, 500},
		{0, 0, 100, 0, 0},
		{70, 100, 100, 70, 70},
	} {
		if got := (ColumnValues{Distinct: c.seen, Rows: c.sample}).Total(c.rows); got < c.low || got > c.high {
			t.Errorf("%+v: got %d, want %v to %v", c, got, c.low, c.high)
		}
	}
}

func TestLayoutHasThePlannedPartitions(t *testing.T) {
	spec := model.JobSpec{By: []string{"k"}}
	p := spec.Partitioning()
	p.N = 2048
	if got := Layout(spec, p); got != "hash(2048, k)" {
		t.Errorf("the layout is %s, want hash(2048, k)", got)
	}
}

func TestThePlanCountsTheFilesOfNumberedPartitions(t *testing.T) {
	const target = 128 << 20
	for _, c := range []struct{ partitions, targets, want int64 }{{35, 35, 35}, {35, 3, 35}, {4, 40, 40}, {1, 7, 7}} {
		in := ExplainInput{OutBytes: c.targets * target, Threads: 1, Job: Job{InputRows: 1 << 30, Conf: model.JobConf{
			Partitioning: model.Partitioning{Kind: model.PartitionRange, N: int(c.partitions)},
			Writing:      model.Writing{TargetFileBytes: target}}}}
		if got := Explain(in).FilesOut.Value; got != c.want {
			t.Errorf("%d target sizes in %d ranges: %d files, want %d", c.targets, c.partitions, got, c.want)
		}
	}
}
