package core

import (
	"errors"
	"reflect"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"pgregory.net/rapid"
)

func TestPackedSizesRoundTrip(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var buckets []model.BucketSize
		for _, b := range rapid.SliceOfNDistinct(rapid.Uint32Max(model.MaxPartitions-1), 0, 50, rapid.ID).Draw(rt,
			"buckets") {
			buckets = append(buckets,
				model.BucketSize{Bucket: b, Rows: rapid.Int64Min(0).Draw(rt, "rows"), Bytes: rapid.Int64Min(0).Draw(rt, "bytes")})
		}
		// They come ascending from a map task.
		for i := range buckets {
			for k := i; k > 0 && buckets[k].Bucket < buckets[k-1].Bucket; k-- {
				buckets[k], buckets[k-1] = buckets[k-1], buckets[k]
			}
		}
		var hot []model.ValueSize
		for range rapid.IntRange(0, 5).Draw(rt, "hot") {
			hot = append(hot, model.ValueSize{Key: model.PartitionKey{Bucket: rapid.Uint32().Draw(rt, "bucket"),
				Path: rapid.String().Draw(rt, "path")},
				Rows: rapid.Int64Min(0).Draw(rt, "rows"), Bytes: rapid.Int64Min(0).Draw(rt, "bytes")})
		}
		packed := packSizes(buckets, hot)
		b, h, err := unpackSizes(packed)
		if err != nil || !reflect.DeepEqual(b, buckets) || !reflect.DeepEqual(h, hot) {
			rt.Fatalf("packed %v %v, unpacked %v %v: %v", buckets, hot, b, h, err)
		}
		for n := 1; n < len(packed); n++ {
			if _, _, err := unpackSizes(packed[:n]); !errors.Is(err, errPacked) {
				rt.Fatalf("the first %d of %d bytes are taken: %v", n, len(packed), err)
			}
		}
	})
}

// FuzzUnpackSizes: any bytes are refused or give lists no longer than the bytes; never a panic.
func FuzzUnpackSizes(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte{0, 0})
	f.Add(packSizes([]model.BucketSize{{Bucket: 3, Rows: 1, Bytes: 7}, {Bucket: 900, Rows: 1 << 40, Bytes: 1 << 50}},
		[]model.ValueSize{{Key: model.PartitionKey{Bucket: 3, Path: "type=a"}, Rows: 1, Bytes: 7}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		buckets, hot, err := unpackSizes(b)
		if err != nil {
			return
		}
		if 3*len(buckets)+4*len(hot) > len(b) {
			t.Fatalf("%d buckets and %d values from %d bytes", len(buckets), len(hot), len(b))
		}
		for i, s := range buckets {
			descends := i > 0 && s.Bucket < buckets[i-1].Bucket
			if s.Rows < 0 || s.Bytes < 0 || descends {
				t.Fatalf("bucket %+v after %+v", s, buckets[max(0, i-1)])
			}
		}
	})
}
