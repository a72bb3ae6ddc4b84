package losers

import (
	"context"

	"github.com/sluice-engine/sluice/model/layout"
)

// BeginListed returns a search that has read some keys. The caller closes it, also after an error.
func BeginListed(ctx context.Context, o Options, l *layout.ListedKeys) (*Search, error) {
	search := Begin(o, Key{By: l.Columns, EmptyIsNull: l.EmptyIsNull}, Listed)
	err := search.AddNew(ctx, Rows{Conf: &l.Conf, Chunks: l.Chunks})
	return search, OfKeys(err, l.Columns)
}
