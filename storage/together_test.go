package storage_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

// TestNothingChangesBeforeAllChecksHavePassed lets each of two nested checks fail, and none.
func TestNothingChangesBeforeAllChecksHavePassed(t *testing.T) {
	lost := errors.New("the claim is lost")
	for _, results := range [][2]error{{nil, nil}, {lost, nil}, {nil, lost}} {
		synctest.Test(t, func(t *testing.T) {
			b := bucket(t, &memstore.Store{}, nil)
			outer, inner := make(chan error), make(chan error)
			done := make(chan error)
			work := func(ctx context.Context) error {
				if _, err := b.List(ctx, ""); err != nil {
					return err
				}
				_, err := b.PutAbsent(ctx, "commit", nil, nil)
				return err
			}
			go func() {
				done <- storage.WhileChecking(t.Context(), func() error { return <-outer }, func(ctx context.Context) error {
					return storage.WhileChecking(ctx, func() error { return <-inner }, work)
				})
			}()
			for _, answer := range []func(){func() { inner <- results[1] }, func() { outer <- results[0] }} {
				synctest.Wait()
				if got := b.Counts(); got.List != 1 || got.Put != 0 {
					t.Errorf("%v: %+v during a check, want only the listing", results, got)
				}
				answer()
			}
			want := errors.Join(results[:]...)
			if err := <-done; errors.Is(err, lost) != (want != nil) || (b.Counts().Put == 0) != (want != nil) {
				t.Errorf("%v: got %v after %d puts", results, err, b.Counts().Put)
			}
		})
	}
}
