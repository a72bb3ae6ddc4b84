package model

import (
	"testing"

	"pgregory.net/rapid"

	_ "github.com/sluice-engine/sluice/internal/propertyseed"
)

func TestTheKeyOfASpreadPartitionDeterminesItsNumber(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := Partitioning{Kind: PartitionHash, N: rapid.IntRange(1, 50).Draw(t, "n"),
			Spread: rapid.IntRange(0, 100).Draw(t, "spread")}
		want := PartitionKey{Bucket: rapid.Uint32Range(0, uint32(p.N)-1).Draw(t, "number"),
			Path: rapid.String().Draw(t, "path")}
		key := PartitionKey{Bucket: p.Ring().Bucket(want.Bucket, want.Path), Path: want.Path}
		if got := p.Ring().WithNumber(key); got != want || int(key.Bucket) >= p.NumBuckets() {
			t.Fatalf("%v has the key %v, and then %v", want, key, got)
		}
		if p.Spread == 0 && key != want { // as in the plans of releases up to 0.8.0
			t.Fatalf("%v has the key %v without a spread", want, key)
		}
	})
}

// Map outputs contain the buckets, so a job that continues after an upgrade depends on them.
func TestTheBucketsOfARingNeverChange(t *testing.T) {
	if got := Ring(1024).Bucket(1, "day=2026-01-02"); got != 838 {
		t.Errorf("got bucket %d, want 838", got)
	}
}
