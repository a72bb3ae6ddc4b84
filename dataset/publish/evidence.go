package publish

import (
	"context"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// readsRewritten reports whether the check reads the files of a commit.Rewrite back.
func readsRewritten(a *commit.StepArgs) bool {
	return a.Rewrite != nil && (isDelete(a.Rewrite) || a.Verify == model.VerifyContent)
}

func isDelete(r *commit.Rewrite) bool { return r.Conf.HashesLost || r.Search != nil }

// checkRewritten reads the files that replace stored ones. They must have exactly the rows that the tasks have read and
// kept. For a delete it also returns the evidence.
func (p *Publisher) checkRewritten(ctx context.Context, files []parquet.Found,
	a commit.StepArgs) (*model.Evidence, error) {
	r := a.Rewrite
	var got model.ContentHash
	if len(files) > 0 {
		var err error
		if got, err = p.Hash(ctx, files, r.Conf); err != nil {
			return nil, model.Failf(model.ReasonVerification, "reading the rewritten files again: %w", err)
		}
	}
	if got.Rows != r.Hash.Rows || got.RowSum != r.Hash.RowSum {
		return nil, model.Failf(model.ReasonVerification,
			"the rewritten files have %d rows with the hash %s, but the old files keep %d rows with the hash %s: "+
				"nothing was published", got.Rows, got.RowSum, r.Hash.Rows, r.Hash.RowSum)
	}
	if !isDelete(r) {
		return nil, nil
	}
	if len(files) > 0 {
		if p.Confirm == nil {
			return nil, model.Failf(model.ReasonInternal, "the publisher cannot search the new files of a delete")
		}
		if err := p.Confirm(ctx, withFinalPaths(files, &a.Conf), a); err != nil {
			return nil, err
		}
	}
	return &model.Evidence{Before: r.Hash.RowSum + r.LostHash.RowSum, After: got.RowSum, Removed: r.LostHash.RowSum}, nil
}

// withFinalPaths returns files whose RelPath is their path below the output. The files of a table arrive with only
// their names there, because their directories have no columns.
func withFinalPaths(files []parquet.Found, conf *model.JobConf) []parquet.Found {
	if conf.ToTable == nil {
		return files
	}
	files = slices.Clone(files)
	for i := range files {
		if rel, inPlace := strings.CutPrefix(files[i].Path, strings.TrimSuffix(conf.Out, "/")+"/"); inPlace {
			files[i].RelPath = rel
		}
	}
	return files
}
