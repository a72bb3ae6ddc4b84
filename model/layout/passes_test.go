package layout

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

// sampleOfValues has one sample for each row of values with some sizes. Value i is in bucket i/2.
func sampleOfValues(sizes ...int) (s Sample) {
	for i, size := range sizes {
		for row := range size {
			at := model.Position{Bucket: uint32(i / 2), Path: fmt.Appendf(nil, "v=%03d", i), Row: int64(row)}
			s = append(s, Sampled{At: at, Rows: 1})
		}
	}
	return s
}

// rowsOfPasses returns the rows of all passes, negative for those that end inside a partition.
func rowsOfPasses(t *testing.T, in PassInput) (rows []int) {
	for end := in.Conf.Partitioning.End(); in.From.Compare(&end) < 0; {
		p, _ := in.NextPass()
		if p.IsEmpty() || p.From.Compare(&in.From) != 0 || p.Continues != in.Continues {
			t.Fatalf("after %+v follows %+v", in.From, p)
		}
		n := len(in.Sample.from(&p.From)) - len(in.Sample.from(&p.To))
		if p.Cuts {
			n = -n
		}
		rows = append(rows, n)
		in.From, in.Continues = p.To, p.Cuts
		in.PassesLeft = max(in.PassesLeft-1, 0)
	}
	return rows
}

func TestWherePassesEnd(t *testing.T) {
	const room = 100 // of which 85 are planned
	for name, c := range map[string]struct {
		sizes  []int
		change func(*PassInput)
		want   []int
	}{
		"no rows":          {want: []int{0}},
		"whole partitions": {sizes: []int{40, 40, 40, 10, 30, 80}, want: []int{80, 80, 80}},
		"equal parts":      {sizes: []int{10, 180, 20}, want: []int{-70, -60, 80}},
		"many passes":      {sizes: slices.Repeat([]int{80}, 32), want: slices.Repeat([]int{80}, 32)},
		"few passes left": {sizes: slices.Repeat([]int{80}, 6), want: []int{240, 240},
			change: func(in *PassInput) { in.PassesLeft, in.Unwritten = 2, 480 }},
		"large rows": {sizes: []int{30, 8, 30}, want: []int{-34, 34}, change: func(in *PassInput) {
			in.Sample = in.Sample.Measured(&in.Conf.Partitioning, &model.Pass{From: in.Sample[30].At, To: in.Sample[38].At},
				[]model.BucketSize{{Rows: 2, Bytes: 24}}, 0.25)
		}},
		"space for a copy": {sizes: []int{40, 40}, want: []int{40, 40},
			change: func(in *PassInput) { in.Room.Copies = 2 }},
		"unknown space": {sizes: []int{400, 400}, want: []int{800},
			change: func(in *PassInput) { in.Room.Bytes = 0 }},
		"space for sorting": {sizes: []int{80}, want: []int{-40, 40},
			change: func(in *PassInput) { in.Conf.SortBy = []string{"x"} }},
		"one file": {sizes: []int{10, 180, 20}, want: []int{10, 180, 20},
			change: func(in *PassInput) { in.Conf.Spec.FileName = "{value}.parquet" }},
		"keys that begin alike": {sizes: []int{180}, want: []int{180}, change: func(in *PassInput) {
			for i := range in.Sample {
				in.Sample[i].At.Row = 0
			}
		}},
	} {
		conf := model.JobConf{Partitioning: model.Partitioning{Kind: model.PartitionValue, Buckets: 16}}
		in := PassInput{Conf: &conf, Sample: sampleOfValues(c.sizes...), RowBytes: 1,
			Room: Room{Bytes: room, Copies: 1, Reducers: 1}}
		if c.change != nil {
			c.change(&in)
		}
		if got := rowsOfPasses(t, in); !slices.Equal(got, c.want) {
			t.Errorf("%s: the passes have %v rows, want %v", name, got, c.want)
		}
	}
}

func TestAPassThatDidNotFitBecomesSmaller(t *testing.T) {
	conf := model.JobConf{Partitioning: model.Partitioning{Kind: model.PartitionValue, Buckets: 64}}
	in := PassInput{Conf: &conf, Sample: sampleOfValues(slices.Repeat([]int{1}, 100)...), RowBytes: 1,
		Room: Room{Bytes: 1000, Copies: 1}}
	all, _ := in.NextPass()
	in.Overflowed(&all, in.Room)
	if p, _ := in.NextPass(); all.Share != 1 || p.Share < 0.5 || p.Share > 0.6 {
		t.Errorf("a pass with %v of the rows follows one with %v", p.Share, all.Share)
	}
}

func TestLargeRowsThatTheSampleHasMissedAreSampledAgain(t *testing.T) {
	conf := model.JobConf{Partitioning: model.Partitioning{Kind: model.PartitionValue, Buckets: 8}}
	rule := &conf.Partitioning
	in := PassInput{Conf: &conf, RowBytes: 1, Room: Room{Bytes: 1000, Copies: 1},
		Sample: Sample{{At: model.Position{Bucket: 1}, Rows: 100}, {At: model.Position{Bucket: 5}, Rows: 100}}}
	in.Sample = in.Sample.Measured(rule, &model.Pass{To: rule.End()},
		[]model.BucketSize{{Bucket: 1, Rows: 50, Bytes: 50}, {Bucket: 3, Rows: 2, Bytes: 800}}, 0.5)
	first, size := in.NextPass()
	if _, refines := in.Refining(&first, size, 1); first.To.Bucket != 3 || refines {
		t.Fatalf("the first pass is %+v", first)
	}
	in.From = first.To
	large, size := in.NextPass()
	finer, refines := in.Refining(&large, size, 1)
	if !refines || !finer.IsEmpty() || finer.SampleTo.Bucket != 5 {
		t.Fatalf("after %+v of %+v follows %+v", large, size, finer)
	}
	var drawn Sample
	for row := range int64(4) {
		drawn = append(drawn, Sampled{At: model.Position{Bucket: 3, Row: row}, Rows: 1})
	}
	in.Sample = in.Sample.Refined(rule, &finer, drawn)
	if got := rowsOfPasses(t, in); !slices.Equal(got, []int{-2, 2, 1}) {
		t.Errorf("the passes have %v samples", got)
	}
}

func TestTheSpaceThatThePlanNamesIsEnough(t *testing.T) {
	for _, collected := range []int64{0, 1 << 20, 1 << 30} {
		r := Room{Bytes: 1 << 20, Copies: 2, Reducers: 3}
		if n := r.Passes(1<<30, collected); n <= ManyPasses {
			t.Fatalf("%d passes", n)
		}
		r.Bytes = r.Least(1<<30, collected)
		if n := r.Passes(1<<30, collected); n != ManyPasses {
			t.Errorf("%d bytes, of which a task collects %d, need %d passes", r.Bytes, collected, n)
		}
	}
}

func TestAPassLeavesNoSmallFileOfCombinedPartitions(t *testing.T) {
	in := ReduceInput{NumBuckets: 33, TargetFileBytes: 100, MinBytes: 25, Join: true, Even: true}
	for b := range uint32(33) {
		in.Buckets = append(in.Buckets, model.BucketSize{Bucket: b, Rows: 1, Bytes: 10})
	}
	var sizes []int64
	for _, r := range Reduce(in) {
		sizes = append(sizes, r.Bytes)
	}
	if len(sizes) != 4 || slices.Min(sizes) < 60 || slices.Max(sizes) > 100 {
		t.Errorf("the files have %v bytes", sizes)
	}
}
