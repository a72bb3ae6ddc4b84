package iceberg

import (
	"cmp"
	"context"
	"math"
	"slices"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/prune"
)

// This file has the rules for a change that depends on single rows: a delete, an upsert, or an append of unique keys.
// Such a change is committed as a whole or not at all.

// changeRows is remove for such a change. It returns a conflict unless the rows on which the change depends are those
// that the job has read.
func (c *committer) changeRows(ctx context.Context, m *metadata, specs map[int]*spec,
	manifests []ice.ManifestFile) (kept []ice.ManifestFile, removed []*entry, err error) {
	if err := c.checkKeys(ctx, m); err != nil {
		return nil, nil, err
	}
	if len(c.change.Removed)+len(c.change.Watched) == 0 {
		return manifests, nil, nil
	}
	f, err := c.filesIn(ctx, specs, manifests)
	if err != nil {
		return nil, nil, err
	}
	live := f.byLocation()
	for _, r := range slices.Concat(c.change.Removed, c.change.Watched) {
		switch e := live[r.Location]; {
		case e == nil:
			return nil, nil, c.conflict("%s was removed", r.Location)
		// Newer equality deletes count, too: the new files get the sequence number of the commit, so no existing delete
		// applies to them (specification, "Scan Planning").
		case f.token(e, math.MaxInt64) != r.Token:
			return nil, nil, c.conflict("the deletes of %s have changed", r.Location)
		}
	}
	if len(c.change.Removed) == 0 { // an append removes no delete file either
		return manifests, nil, nil
	}
	for _, r := range c.change.Removed {
		removed = append(removed, live[r.Location])
	}
	removed = append(removed, f.deadDeletes(c.remaining(f, removed, nil))...)
	kept, err = c.without(ctx, m, specs, f, removed)
	return kept, removed, err
}

// checkKeys requires that no commit since the base has added a data file that may have a key of the change. A
// compaction does not count: its rows are from files that have no such key, or whose removal or addition is a conflict.
func (c *committer) checkKeys(ctx context.Context, m *metadata) error {
	if c.change.Keys == nil || idOf(m.main) == c.change.Base.Snapshot {
		return nil
	}
	// checkSchema has found that the current schema is that of the plan.
	described, specs, err := m.describe(nil, cmp.Or(c.state.Merged, &m.Schemas[0]))
	if err != nil {
		return c.refuse("%w", err)
	}
	names, selection, err := prune.Keys(described, c.change.Keys)
	if err != nil {
		return err
	}
	leaves := leavesNamed(described.Fields, names)
	return c.eachChangeOfRows(ctx, m, func(s *snapshot, own []ice.ManifestFile) error {
		own = slices.DeleteFunc(own, func(f ice.ManifestFile) bool {
			return f.ManifestContent() != ice.ManifestContentData || !f.HasAddedFiles()
		})
		own, _ = inRanges(own, specs, selection.MayNeed)
		return c.scanInOrder(ctx, specs, own, func(e *entry, d func() details) error {
			if e.snapshot != s.SnapshotID || e.status != ice.EntryStatusADDED {
				return nil
			}
			if selection.Needs(&table.File{Rows: e.rows, Partition: e.partitionIn(specs), Stats: statsIn(d(), leaves)}) {
				return c.conflict("the snapshot %d has added %s, which may have keys of the job", s.SnapshotID, e.location)
			}
			return nil
		})
	})
}

// operationOfRows returns the operation of a change that removes single rows (specification, "Snapshots").
func operationOfRows(added, removed []*entry) string {
	switch {
	case len(removed) == 0:
		return opAppend
	case len(added) == 0:
		return opDelete
	}
	return opOverwrite
}
