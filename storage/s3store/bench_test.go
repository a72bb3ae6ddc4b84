package s3store_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3store"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/storetest"
)

// BenchmarkSmallObjects reads 5,000 objects of 20 kB from a server 30 ms away, by one goroutine through
// Bucket.Files, and 200 of them by one request after the other. The metric "x" is how many times
// faster the former is per object.
func BenchmarkSmallObjects(b *testing.B) {
	const objects, sample, size, latency = 5000, 200, 20_000, 30 * time.Millisecond
	server := s3test.Start(b)
	server.Bucket(b, bucketName)
	proxy := s3test.NewProxy(b, server.URL)
	s3test.Env(b, proxy.URL)
	store, err := s3store.Open(b.Context(), bucketName, s3store.Options{MaxConnections: 256})
	if err != nil {
		b.Fatal(err)
	}
	content := bytes.Repeat([]byte("x"), size)
	err = parallel.Each(b.Context(), 16, objects, func(i int) error {
		_, err := store.Put(b.Context(), fmt.Sprintf("in/part-%05d", i), content, storage.Condition{})
		return err
	})
	if err != nil {
		b.Fatal(err)
	}
	proxy.Latency(latency)
	// read reads objects with so many fetched ahead and returns how long one took.
	read := func(window, n int) (time.Duration, storage.Counts) {
		bucket, err := storage.New(storage.S3, bucketName, store, storage.Default(), nil)
		if err != nil {
			b.Fatal(err)
		}
		infos, err := bucket.List(b.Context(), "in/")
		if err != nil || len(infos) != objects {
			b.Fatalf("%d objects, %v", len(infos), err)
		}
		got := make([]byte, size)
		start := time.Now()
		for f := range storetest.ReadAhead(b.Context(), bucket, infos[:n], window) {
			if _, err := f.ReadAt(got, 0); err != nil {
				b.Fatal(err)
			}
			if err := f.Close(); err != nil {
				b.Fatal(err)
			}
		}
		return time.Since(start) / time.Duration(n), bucket.Counts()
	}
	var alone, together time.Duration
	var counts storage.Counts
	for b.Loop() {
		alone, _ = read(0, sample)
		together, counts = read(256, objects)
	}
	b.ReportMetric(float64(alone)/float64(together), "x")
	b.ReportMetric(float64(time.Second)/float64(together), "objects/s")
	b.ReportMetric(float64(alone.Microseconds())/1000, "ms/object-alone")
	b.ReportMetric(float64(counts.Requests())/objects, "requests/object")
	b.ReportMetric(0, "ns/op")
}
