package compact

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// An emptied dataset has a file without rows, in a made-up partition. Other programs add their rows without removing
// it, and readers then list the made-up value among the real ones.

// withoutEmptyFile returns the other files of an output if one of them has rows, and records that the job removes the
// file without rows, even if it merges nothing.
func (s *Selection) withoutEmptyFile(ctx context.Context, fsys vfs.FS,
	found []parquet.Found) ([]parquet.Found, error) {
	at := slices.IndexFunc(found, func(f parquet.Found) bool { return commit.IsEmptyFile(f.RelPath) })
	if at < 0 {
		return found, nil
	}
	others := lists.Filter(found, func(f parquet.Found) bool { return !commit.IsEmptyFile(f.RelPath) })
	for _, other := range others {
		one := &Selection{}
		if err := one.read(ctx, fsys, &compiled.Job{}, []parquet.Found{other}); err != nil {
			return nil, err
		}
		if f := &one.files[0]; f.err == nil && f.record.rows > 0 {
			s.listed.Untidy = true
			s.notes = append(s.notes, model.CodeDataRemoved.Notef("the compaction removes %s, which has no rows, and "+
				"showed the columns while the dataset was empty", found[at].RelPath))
			return others, nil
		}
	}
	return found, nil
}
