package memstore

import (
	"context"
	"sync/atomic"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// NoRoute returns the fault of a proxy that has no route to the store, and answers 404 by itself.
func NoRoute() Fault { return Fault{Before: storage.ForeignNotFound()} }

// BehindProxy returns what a storage.Bucket makes of NoRoute when it reads or removes an object in a store that has
// answered before. It tries both ways to do that, and prefers a result that is no outage.
func BehindProxy(removes bool) error {
	cfg := storage.Default()
	cfg.MaxTries = 1 // the pauses would take real time
	b, err := storage.New(storage.S3, "lake", &Store{Faults: func(Request) Fault { return NoRoute() }}, cfg, nil)
	if err != nil {
		return err
	}
	var answered atomic.Bool
	answered.Store(true)
	b.ShareAnswers(&answered)
	ctx, file := context.Background(), storage.Info{Key: "file", Size: 1, ETag: "1"}
	var other error
	if removes {
		_, err = b.DeleteIf(ctx, file)
		other = b.DeleteAll(ctx, []string{file.Key})
	} else {
		_, err = b.Stat(ctx, file.Key)
		_, _, other = b.Get(ctx, file.Key)
	}
	if model.UnreachedBy(err, nil) != model.UnreachedOutage {
		return err
	}
	return other
}
