package advice

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/history"
)

func at(seconds int) time.Time { return time.Unix(1_800_000_000+int64(seconds), 0) }

// even returns the record of a job of 100 s on a cluster, which nothing delayed.
func even(spec model.JobSpec) *history.Record {
	spec.Input, spec.Out = []string{"/in"}, "/out"
	spec.Normalize()
	stage := func(n int, kind model.TaskKind, from, to int) model.StageStatus {
		return model.StageStatus{Stage: n, Kind: kind, Tasks: 10, Done: 10, Rows: 1000, Bytes: 1 << 30, Started: at(from),
			Finished: at(to), TaskSeconds: &model.Quantiles{Min: 4, Median: 5, Max: 6},
			WorkSeconds: &model.WorkTime{Reading: 30, Writing: 20}}
	}
	return &history.Record{
		Job: "j", State: model.JobSucceeded, Cluster: true, Spec: spec, Submitted: at(0), Started: at(1), Ended: at(100),
		Stages: []model.StageStatus{stage(0, model.TaskMap, 1, 40), stage(1, model.TaskReduce, 40, 99)},
		Slowest: []model.TaskStatus{{Stage: 1, Executor: "e1", Seconds: 6, Rows: 100, Bytes: 100 << 20},
			{Stage: 0, Executor: "e2", Seconds: 6, Rows: 100, Bytes: 100 << 20}},
		Receipt: &model.Receipt{RowsOut: 1000, FilesIn: 10, BytesIn: 1 << 30, FilesOut: 10, BytesOut: 1 << 30,
			ShuffleBytes: 1 << 30, Partitions: 10},
	}
}

// skewed is even with a partition that has 70 % of the rows.
func skewed(spec model.JobSpec, bytes int64) *history.Record {
	r := even(spec)
	r.Slowest[0].Seconds, r.Slowest[0].Rows = 55, 700
	r.Largest = []model.PartitionStatus{{Value: "hot", Rows: 700, Bytes: bytes, Share: 0.7}}
	return r
}

var byKey = model.JobSpec{By: []string{"k"}, N: 10}

func TestAnEvenJobHasNoFinding(t *testing.T) {
	r := even(byKey)
	if found := Of(r); len(found) > 0 {
		t.Errorf("got %+v, want no finding", found)
	}
	if got := Otherwise(r).Evidence.String(); !strings.Contains(got, "60 % of their time reading") {
		t.Errorf("got %v, want the share of reading", got)
	}
}

func TestADeleteGetsNoOptionsOfOtherJobs(t *testing.T) {
	r := skewed(model.JobSpec{Mode: model.ModeDelete, Where: "x = 1"}, 1<<30)
	r.Stages, r.Ended = r.Stages[1:], at(200)
	r.Stages[0].Name, r.Stages[0].Kind = "rewrite", model.TaskDirect
	r.Stages[0].Started, r.Stages[0].Lost = at(50), 100
	r.Started = at(50)
	r.Receipt.Codec = "gzip"
	var all string
	for _, f := range Of(r) {
		all += f.Title + ": " + f.Remedy.String() + "\n"
		if f.Better != nil {
			t.Errorf("%s: it recommends %+v", f.Title, *f.Better)
		}
	}
	for _, want := range []string{"The search for the rows", "whole stored files", "as evidence"} {
		if !strings.Contains(all, want) {
			t.Errorf("the findings lack %q:\n%s", want, all)
		}
	}
}

// largestTask returns the most bytes that the coordinator gives one task of a job with a large partition.
func largestTask(s *model.JobSpec, bytes int64) int64 {
	p := s.Partitioning()
	conf := model.JobConf{Partitioning: p}
	in := layout.ReduceInput{NumBuckets: p.NumBuckets(), TargetFileBytes: int64(s.TargetFileSize), Threads: 8,
		Slices: conf.Slices(), Join: p.Joins(), Rebalance: p.Rebalance, MinBytes: p.MinBytes,
		Buckets: []model.BucketSize{{Rows: bytes, Bytes: bytes}},
		Hot:     []model.ValueSize{{Key: model.PartitionKey{Path: "hot"}, Rows: bytes, Bytes: bytes}}}
	byBytes := func(a, b model.ReduceRange) int { return cmp.Compare(a.Bytes, b.Bytes) }
	return slices.MaxFunc(layout.Reduce(in), byBytes).Bytes
}

func TestTheOptionsDivideTheLargePartition(t *testing.T) {
	for _, spec := range []model.JobSpec{
		byKey, {By: []string{"k"}}, {By: []string{"k"}, MinPartitionSize: 64 << 20}, {PartitionBy: []string{"k"}},
	} {
		for _, bytes := range []int64{13 << 20, 30 << 20, 700 << 20, 2500 << 20, 100 << 30} {
			r := skewed(spec, bytes)
			before := largestTask(&r.Spec, bytes)
			if before < bytes {
				continue // the coordinator divides it by itself
			}
			f := Of(r)[0]
			if f.Better == nil {
				t.Fatalf("%s, %d bytes: %s", spec.Layout(), bytes, f.Remedy)
			}
			if after := largestTask(f.Better, bytes); after > before/2+1 || f.Better.Validate() != nil {
				t.Errorf("%s: %s: a task has %d bytes, before %d; %v", spec.Layout(), f.Remedy, after, before,
					f.Better.Validate())
			}
		}
	}
}

func TestRemediesForOtherLayouts(t *testing.T) {
	k := []string{"k"}
	for want, spec := range map[string]model.JobSpec{
		"--range-by ts -n 4 divides each":           {PartitionBy: k, SortWithin: []string{"ts"}},
		"add a column with many values to --by":     {PartitionBy: []string{"day"}, By: k, N: 4},
		"a column with many values to --range-by":   {RangeBy: k},
		"Spark table cannot be divided":             {By: k, N: 4, SparkTable: "t"},
		"-n 8 divides":                              {N: 2},
		"A compaction has one task for a partition": {Mode: model.ModeCompact},
		"One task gets all rows of a key":           {Stages: []model.StageSpec{{Name: "q"}}},
	} {
		f := Of(skewed(spec, 1<<30))[0]
		invalid := f.Better != nil && f.Better.Validate() != nil
		if !strings.Contains(f.Remedy.String(), want) || invalid {
			t.Errorf("want %q, got %q with %+v", want, f.Remedy, f.Better)
		}
	}
}

func TestOtherDelays(t *testing.T) {
	for want, change := range map[string]func(*history.Record){
		"check the CPUs, the disks and the network of e1": func(r *history.Record) { r.Slowest[0].Seconds = 50 },
		"--split-size 128MiB": func(r *history.Record) {
			r.Slowest[1] = model.TaskStatus{Seconds: 35, Rows: 600, Bytes: 600 << 20}
		},
		"-n 40 divides": func(r *history.Record) { r.Slowest[0].Seconds, r.Slowest[0].Rows = 50, 500 },
		"--target-file-size 256MiB merges fewer": func(r *history.Record) {
			r.Spec.N, r.Stages[1].Tasks = 0, 1
			r.Slowest[0].Seconds, r.Slowest[0].Rows = 59, 1000
		},
		"--replicas 2":     func(r *history.Record) { r.Stages[0].Lost = 15 },
		"sluice logs j":    func(r *history.Record) { r.Stages[1].Failed = 8 },
		"--memory-limit":   func(r *history.Record) { r.Stages[0].SpilledBytes, r.Stages[1].SpilledBytes = 1<<30, 1<<30 },
		"--pool NAME":      func(r *history.Record) { r.Started = at(30) },
		"sluice compact":   func(r *history.Record) { r.Submitted, r.Receipt.FilesIn = at(-60), 50_000 },
		"A smaller -n":     func(r *history.Record) { r.Ended, r.Receipt.FilesOut = at(160), 50_000 },
		"--format parquet": func(r *history.Record) { r.Ended, r.Spec.Format = at(160), model.FormatCSV },
		"--verify rows":    func(r *history.Record) { r.Ended, r.Spec.Verify = at(160), model.VerifyContent },
	} {
		r := even(byKey)
		change(r)
		if found := Of(r); len(found) != 1 || !strings.Contains(found[0].Remedy.String(), want) {
			t.Errorf("want %q, got %v", want, found)
		}
	}
}

func TestTheLongestDelayIsTheFirst(t *testing.T) {
	r := skewed(byKey, 1<<30)
	r.Submitted = at(-30)
	if found := Of(r); len(found) != 2 || !strings.Contains(found[0].Title, "partition") {
		t.Errorf("got %v, want 2 findings, the first on a partition", found)
	}
	r.Submitted = at(-100)
	if found := Of(r); len(found) != 2 || !strings.Contains(found[0].Title, "late") {
		t.Errorf("got %v, want 2 findings, the first on a late start", found)
	}
}

// With two threads for 70 s of work, the other thread is idle for only a short time.
func TestASmallGainIsLeftOutAndTheCodecIsNamed(t *testing.T) {
	r := skewed(model.JobSpec{By: []string{"k"}, N: 10, Format: model.FormatNDJSON, Compression: "gzip"}, 1<<30)
	r.Receipt.Codec = "gzip"
	last := &r.Stages[1]
	last.MostRunning = 2
	last.WorkSeconds = &model.WorkTime{Writing: 100}
	found := Of(r)
	if len(found) != 1 || !strings.Contains(found[0].Title, "gzip") || found[0].Better.Compression != "none" {
		t.Fatalf("got %+v, want only gzip: dividing the partition gains 9 of 100 s", found)
	}
	last.MostRunning = 8
	found = Of(r)
	i := slices.IndexFunc(found, func(f Finding) bool { return strings.Contains(f.Title, "partition") })
	if i < 0 || found[i].Gain < 40 || found[i].Gain > 46 {
		t.Errorf("got %+v, want the partition with a gain of about 45 s", found)
	}
}

func TestSlowCodecs(t *testing.T) {
	for _, c := range []struct {
		format  model.Format
		in, out string
		work    model.WorkTime
		want    string
	}{
		{model.FormatCSV, "gzip", "snappy", model.WorkTime{Reading: 9, Writing: 1}, "Decompressing gzip"},
		{model.FormatNDJSON, "bzip2", "snappy", model.WorkTime{Reading: 9, Writing: 1}, "Decompressing bzip2"},
		{model.FormatParquet, "gzip", "snappy", model.WorkTime{Reading: 9, Writing: 1}, "Decompressing gzip"},
		{model.FormatParquet, "gzip", "gzip", model.WorkTime{Reading: 1, Shuffling: 9}, "Compressing with gzip"},
		{model.FormatCSV, "gzip", "snappy", model.WorkTime{Reading: 1, Writing: 9}, ""},
		{model.FormatParquet, "zstd", "zstd", model.WorkTime{Reading: 5, Shuffling: 5}, ""},
	} {
		r := even(byKey)
		r.Plan = &model.PlanFigures{InputFormat: c.format, InputCodec: c.in}
		r.Receipt.Codec = c.out
		r.Stages[0].WorkSeconds, r.Stages[1].WorkSeconds = &c.work, &c.work
		got := ""
		for _, f := range Of(r) {
			got += strings.TrimSuffix(f.Title, " made the job slow")
		}
		if got != c.want {
			t.Errorf("%+v: got %q, want %q", c, got, c.want)
		}
	}
}

func TestSkewNamesItsColumnsAndAQuery(t *testing.T) {
	query := skewed(model.JobSpec{Stages: []model.StageSpec{{Name: "q"}},
		Inputs: map[string]model.InputPaths{"orders": {"/a", "/b"}}}, 1<<30)
	query.Stages[1].Key, query.Stages[1].KeyOf = []string{"city"}, "orders"
	for want, r := range map[string]*history.Record{
		`from t group by "k" order by count(*) desc limit 5 --input t=/out`: skewed(byKey, 1<<30),
		`select "a ""b""", "c", count(*)`:                                   skewed(model.JobSpec{RangeBy: []string{`a "b"`, "c"}}, 1<<30),
		`"city" order by count(*) desc limit 5 --input t=/a --input t=/b`:   query,
	} {
		f := Of(r)[0]
		if got := strings.Join(f.Query, " "); !strings.Contains(got, want) ||
			!strings.Contains(f.Evidence.String(), "one value of ") {
			t.Errorf("got %q after %q, want %q", got, f.Evidence, want)
		}
	}
}

func TestAThrottlingStoreIsTheFirstFinding(t *testing.T) {
	r := skewed(byKey, 1<<30)
	r.Receipt.Store = model.StoreUse{Writes: 770, Throttled: 440, ThrottledBy: "s3://mart"}
	const want = "s3://mart answered 440 of 770 requests"
	if found := Of(r); len(found) < 2 || !strings.Contains(found[0].Evidence.String(), want) {
		t.Errorf("got %+v, want %q before the other findings", found, want)
	}
}
