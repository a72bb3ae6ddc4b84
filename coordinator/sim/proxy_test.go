package sim

import (
	"testing"

	"github.com/sluice-engine/sluice/storage/memstore"
)

func behindProxy(conclude func(removes bool) error) Options {
	return Options{Only: []Fault{StoreAway, ForeignNotFound}, Executors: leastIsolated, BehindProxy: conclude}
}

func TestThe404OfAProxyEndsNoJob(t *testing.T) {
	r := sumOf(t, 20/slowdown, behindProxy(memstore.BehindProxy))
	if r.Succeeded != r.Jobs || r.Faults[ForeignNotFound] == 0 {
		t.Errorf("%d of %d jobs succeeded after %d such answers, want all", r.Succeeded, r.Jobs, r.Faults[ForeignNotFound])
	}
}

func TestAFileThatOnlyAProxyCallsRemovedIsFound(t *testing.T) {
	o := behindProxy(func(removes bool) error {
		if removes {
			return nil
		}
		return memstore.BehindProxy(false)
	})
	for seed := uint64(1); seed <= 200; seed++ {
		if r := Run(seed, o); r.Violation != nil {
			t.Logf("found by seed %d: %.300s", seed, r.Violation)
			return
		}
	}
	t.Error("no seed has found it")
}
