package stores_test

import (
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/stores"
)

func parse(t *testing.T, s string) storage.URL {
	t.Helper()
	u, err := storage.ParseURL(s)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestOneBucketForAllOfAProcess(t *testing.T) {
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	s3test.Env(t, server.URL)
	s := stores.New(stores.Options{Config: storage.Default()})
	buckets := make([]*storage.Bucket, 8)
	var wg sync.WaitGroup
	for i := range buckets {
		wg.Go(func() {
			var err error
			if buckets[i], err = s.Bucket(t.Context(), parse(t, "s3://lake/some/key")); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	for _, b := range buckets {
		if b != buckets[0] || b == nil {
			t.Fatal("a bucket was opened more than once")
		}
	}
	out, err := s.Output(t.Context(), parse(t, "s3a://lake/out"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := out.Probe(t.Context(), "out/_sluice/probe-1"); err != nil {
		t.Fatal(err)
	}
	if _, err := buckets[0].List(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	if got := s.Counts(); got.Put != 3 || got.Delete != 2 || got.List != 1 {
		t.Errorf("%+v, want 3 puts, 2 deletes and 1 listing", got)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func TestAFailureIsNotRemembered(t *testing.T) {
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	s3test.Env(t, server.URL)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_PROFILE", "unknown")
	s := stores.New(stores.Options{Config: storage.Default()})
	if _, err := s.Bucket(t.Context(), parse(t, "s3://lake/x")); err == nil ||
		model.AsFailure(err, "").Reason != model.ReasonUser {
		t.Fatalf("with an unknown profile: %v", err)
	}
	t.Setenv("AWS_PROFILE", "")
	b, err := s.Bucket(t.Context(), parse(t, "s3://lake/x"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.List(t.Context(), ""); err != nil {
		t.Error(err)
	}
}
