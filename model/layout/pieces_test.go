package layout

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

// shuffleSplits packs files of one size with the default options of a shuffle.
func shuffleSplits(n int, size int64) []model.Split {
	files := make([]File, n)
	for i := range files {
		files[i] = File{Size: size, RowGroups: []RowGroup{{Bytes: size, Rows: 1}}}
	}
	return Splits(files, Packing{SplitSize: int64(model.DefaultSplitSize), Slots: largeSplits, Large: true,
		OpenCost: ShuffleOpenCost(int64(n), int64(n)*size)})
}

func TestSplitsOfAShuffleAreLimitedByBytes(t *testing.T) {
	if cost := ShuffleOpenCost(200, 400<<20); cost != int64(model.DefaultOpenCost) {
		t.Errorf("200 files have the open cost %d, want that of Spark", cost)
	}
	for _, c := range []struct {
		files, most int
		size        int64
	}{{1000, 9, 240e3}, {20_000, 9, 27e3}, {100_000, 24, 27e3}} {
		splits := shuffleSplits(c.files, c.size)
		if len(splits) < largeSplits || len(splits) > c.most {
			t.Errorf("%d files make %d splits, want %d to %d", c.files, len(splits), largeSplits, c.most)
		}
	}
}

func TestInitialPartitionsFollowTheSize(t *testing.T) {
	for _, c := range []struct {
		bytes   int64
		columns int
		sorted  bool
		want    int
	}{
		{0, 22, false, 200}, {50 << 30, 22, false, 200}, {1 << 40, 22, false, 2048}, {1 << 40, 22, true, 2048},
		{10e12, 22, false, 10_000}, {10e12, 100, false, 2621}, {10e12, 5000, false, 200},
		{0, 22, true, 1}, {400e6, 22, true, 12}, {50 << 30, 22, true, 200},
	} {
		if got := InitialPartitions(c.bytes, 512<<20, c.columns, c.sorted); got != c.want {
			t.Errorf("%+v: %d partitions", c, got)
		}
	}
}

func TestValuesSharePagesIfChunksAreSmall(t *testing.T) {
	for name, c := range map[string]struct {
		bytes, segments, values int64
		want                    int
	}{
		"small chunks":               {232 << 20, 8, 5000, 64},
		"tiny map tasks":             {232 << 20, 1000, 300, 7},
		"large chunks":               {400 << 20, 7, 500, 0},
		"few chunks":                 {100 << 10, 6, 20, 0},
		"buckets would be too large": {1 << 40, 2700, 100_000, 0},
		"a value fills a bucket":     {8 << 30, 8000, 300, 0},
	} {
		if got := (Sharing{Bytes: c.bytes, Columns: 22, Segments: c.segments, Values: c.values}).Buckets(); got != c.want {
			t.Errorf("%s: %d buckets, want %d", name, got, c.want)
		}
	}
}

func TestLargeValuesKeepTheirPages(t *testing.T) {
	s := Sharing{Columns: 20, Segments: 10, TargetFileBytes: 64 << 20}
	sizes := map[string]int64{"k=small": 100 << 10, "k=large": 2 << 20}
	if own, sliced := s.Own(sizes); fmt.Sprintf("%s", own) != "[k=large]" || sliced {
		t.Errorf("own values %s, sliced %v; want the large one, not sliced", own, sliced)
	}
	sizes["k=huge"] = 1 << 30
	for i := range 2 * maxOwn {
		sizes[fmt.Sprint("k=more", i)] = 1 << 20
	}
	if own, sliced := s.Own(sizes); len(own) != maxOwn || string(own[0]) != "k=huge" || !sliced {
		t.Errorf("%d own values, the first %s, sliced %v; want %d with k=huge, sliced", len(own), own[0], sliced, maxOwn)
	}
}

func TestExpectedValues(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, values := range []int64{10, 500, 5000, 50_000} {
		counts := map[string]int64{}
		for range 2500 {
			counts[fmt.Sprint(r.Int64N(values))]++
		}
		if got := ExpectedValues(counts, 1e6); got < values*3/4 || got > values*4/3 {
			t.Errorf("%d values are estimated as %d", values, got)
		}
		if got := ExpectedValues(counts, 2500); got != int64(len(counts)) {
			t.Errorf("all rows have %d values, estimated as %d", len(counts), got)
		}
	}
}

// TestPlansOfTenTerabytes calculates the figures in the package comment of coordinator/sim/scale.
func TestPlansOfTenTerabytes(t *testing.T) {
	const total, target = int64(10e12), int64(model.DefaultTargetFileSize)
	if n := len(shuffleSplits(80_000, total/80_000)); n < 22_150 || n > 22_250 {
		t.Errorf("%d map tasks, want about 22,200", n)
	}
	for _, c := range []struct {
		bytes      int64
		by, values int
	}{{total, 10_000, 6000}, {10 * total, 10_000, 62_000}} {
		hashed := ReduceInput{NumBuckets: InitialPartitions(c.bytes, target, 22, false), TargetFileBytes: target, Join: true}
		for b := range hashed.NumBuckets {
			size := c.bytes / int64(hashed.NumBuckets)
			hashed.Buckets = append(hashed.Buckets, model.BucketSize{Bucket: uint32(b), Rows: size, Bytes: size})
		}
		valued := ReduceInput{NumBuckets: model.DefaultBuckets, TargetFileBytes: target, Slices: true, Threads: 8000}
		for b := range uint32(500) {
			size := c.bytes / 500
			valued.Buckets = append(valued.Buckets, model.BucketSize{Bucket: b, Rows: size, Bytes: size})
			valued.Hot = append(valued.Hot, model.ValueSize{Key: model.PartitionKey{Bucket: b}, Rows: size, Bytes: size})
		}
		if by, values := len(Reduce(hashed)), len(Reduce(valued)); by != c.by || values != c.values {
			t.Errorf("%d bytes: %d reduce tasks by hash and %d by value, want %d and %d", c.bytes, by, values, c.by, c.values)
		}
	}
}

func TestSplitsOfTextGrowInALargeJob(t *testing.T) {
	for bytes, want := range map[int64]int64{100 << 30: 128 << 20, 1 << 40: 256 << 20, 10 << 40: 512 << 20} {
		p := Packing{SplitSize: int64(model.DefaultSplitSize), Slots: ShuffleSlots(bytes, true), Large: true}
		if got, _ := p.limits([]int64{bytes}); got != want {
			t.Errorf("%d bytes have splits of %d, want %d", bytes, got, want)
		}
	}
}
