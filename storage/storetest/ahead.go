package storetest

import (
	"context"
	"iter"

	"github.com/sluice-engine/sluice/storage"
)

// ReadAhead opens objects one after another, and prefetches a window of the next ones. The caller takes and closes all.
func ReadAhead(ctx context.Context, b *storage.Bucket, objects []storage.Info, window int) iter.Seq[*storage.File] {
	return func(yield func(*storage.File) bool) {
		var open []*storage.File
		for i := range objects {
			for len(open) < len(objects) && len(open) <= i+window {
				f := b.Open(ctx, objects[len(open)])
				f.PrefetchAll()
				open = append(open, f)
			}
			if !yield(open[i]) {
				return
			}
		}
	}
}
