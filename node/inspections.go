package node

import (
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/plan/input/measure"
	"github.com/sluice-engine/sluice/plan/input/newfiles"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// inspections are all kinds of inspections that executors run.
var inspections = append([]inspect.AnyKind{
	footers.RecordEnds, measure.Rows, measure.RowBytes, measure.Keys, landing.Fingerprint, newfiles.Readable,
	compact.Intact, compact.IntactInTable, verify.WrittenRows, verify.WrittenHash, verify.RewrittenHash,
	verify.Placed, losers.Keyed,
	footers.Footers, footers.TextSamples, sample.Picks, partitioning.KeyCounts, footers.Undamaged,
	partitioning.DirectoryCounts,
}, losers.Inspections...)
