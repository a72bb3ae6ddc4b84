package layout

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/model"
)

func TestNumberOfBands(t *testing.T) {
	const plenty = math.MaxInt64
	for name, c := range map[string]struct {
		bytes, values, fitting int64
		columns, threads, want int
	}{
		"few partitions":   {bytes: 100 << 30, values: 200, columns: 20, fitting: plenty},
		"in memory":        {bytes: 12 << 30, values: 10_000, columns: 20, fitting: plenty, want: 384},
		"no executors yet": {bytes: 10 << 40, values: 10_000, columns: 20, fitting: plenty, want: 1024},
		"few threads":      {bytes: 10 << 40, values: 10_000, columns: 20, fitting: plenty, threads: 8, want: 1024},
		"four waves":       {bytes: 10 << 40, values: 10_000, columns: 20, fitting: plenty, threads: 400, want: 1600},
		"large pieces":     {bytes: 10 << 40, values: 10_000, columns: 20, fitting: plenty, threads: 3200, want: 2048},
		"large chunks":     {bytes: 1 << 40, values: 2000, columns: 1000, fitting: plenty, threads: 3200, want: 256},
		"large tasks":      {bytes: 4 << 30, values: 10_000, columns: 20, fitting: plenty, threads: 3200, want: 1024},
		"100 TiB":          {bytes: 100 << 40, values: 200_000, columns: 20, fitting: plenty, want: 10_240},
		"many columns":     {bytes: 1 << 40, values: 2000, columns: 1000, fitting: plenty, want: 256},
		"little memory":    {bytes: 1 << 40, values: 300, columns: 1000, fitting: 200, want: 200},
	} {
		s := Sharing{Bytes: c.bytes, Values: c.values, Columns: c.columns, Segments: c.bytes / (256 << 20),
			Threads: c.threads}
		if got := s.Bands(c.fitting); got != c.want {
			t.Errorf("%s: %d bands, want %d", name, got, c.want)
		}
		s.AllBytes, s.AllValues = s.Bytes, s.Values
		s.Bytes /= 1000
		if got := s.Bands(c.fitting); got != c.want {
			t.Errorf("%s: %d bands with a filter, want %d", name, got, c.want)
		}
	}
}

func TestSharedValuesHaveBucketsForAllThreads(t *testing.T) {
	for threads, want := range map[int]int{2: 64, 50: 200, 1000: 256} {
		s := Sharing{Bytes: 1 << 30, Values: 10_000, Columns: 20, Segments: 8, Threads: threads}
		filtered := s
		filtered.Bytes, filtered.AllBytes = 1<<20, s.Bytes
		if s.Buckets() != want || filtered.Buckets() != want {
			t.Errorf("%d threads: %d buckets, and %d with a filter; want %d", threads, s.Buckets(), filtered.Buckets(), want)
		}
	}
}

// The task that fetches a band is the only one that has the buckets of that band.
func TestNoTaskDividesABand(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := WithBands(model.Partitioning{Kind: model.PartitionRange, N: rapid.IntRange(1, 30).Draw(t, "n"),
			Parts: rapid.IntRange(0, 9).Draw(t, "parts")}, rapid.IntRange(1, 20).Draw(t, "bands"))
		var sizes Sizes
		for b := range uint32(p.NumBuckets()) {
			size := model.BucketSize{Bucket: b, Rows: 1, Bytes: rapid.Int64Range(1, 9<<20).Draw(t, "bytes")}
			if p.Parts == 0 && rapid.Bool().Draw(t, "own") {
				sizes.Add(nil, []model.ValueSize{{Key: model.PartitionKey{Bucket: b}, Rows: 1, Bytes: size.Bytes}})
			} else {
				size.Bucket = model.BandOf(b, p.Band, p.Parts)
			}
			sizes.Add([]model.BucketSize{size}, nil)
		}
		var rows int64
		for _, r := range Reduce(ReduceInput{NumBuckets: p.NumBuckets(), Buckets: sizes.Buckets(), Hot: sizes.Hot(),
			TargetFileBytes: 1 << 20, Threads: 4, Slices: true, Parts: p.Parts, Band: p.Band}) {
			rows += r.Rows
			if r.Only == nil && model.BandOf(r.Lo, p.Band, p.Parts) != r.Lo {
				t.Fatalf("%+v begins within a band of %+v", r, p)
			}
		}
		if rows != int64(p.NumBuckets()) {
			t.Fatalf("the tasks have %d rows of %d", rows, p.NumBuckets())
		}
	})
}
