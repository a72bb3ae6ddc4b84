package survey

import (
	"context"

	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// NeighboursToCompare returns what the commit compares again; nil unless neighbours decide the columns of the job.
func (s *Survey) NeighboursToCompare(ctx context.Context) (*layout.Neighbours, error) {
	if s.around == nil || s.Schema == nil || s.Schema.Dataset.Own() != nil {
		return nil, nil
	}
	return s.around.ToCompare(ctx, s.Schema.Columns)
}

// NeighboursChanged reports whether files in the output have come to differ from a result of NeighboursToCompare.
func (s *Survey) NeighboursChanged(ctx context.Context, fsys vfs.FS, n *layout.Neighbours) (bool, error) {
	if n == nil {
		return false, nil
	}
	return s.around.Changed(ctx, fsys, n)
}
