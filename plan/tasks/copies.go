package tasks

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// maxCopiedRows limits the rows of a row group that is copied without decoding. Its keys are verified in one batch,
// which takes about 17 bytes for each row. The row groups that Sluice writes are below the limit.
const maxCopiedRows = model.MaxRowGroupRows * 3 / 2

// hasLongGroups reports whether a row group of the input has too many rows to be copied. The plan decides that, and
// not each task, so that executors of all versions cut their pieces at the same rows.
func (m *maker) hasLongGroups() bool {
	return slices.ContainsFunc(m.schema.Input.Files, func(f layout.File) bool {
		return !f.Records && slices.ContainsFunc(f.RowGroups, func(g layout.RowGroup) bool { return g.Rows > maxCopiedRows })
	})
}

// PlanCopies completes a result of Conf for a job that writes the rows of its input files. memory is that of an
// attempt; 0 if it is not known.
func PlanCopies(job *compiled.Job, in *footers.Input, memory int64, conf *model.JobConf) {
	conf.Verbatim = conf.Verbatim && conf.Spec.CompressionLevel == 0
	if !conf.Verbatim || conf.RecordInput() || conf.RecordOutput() || !mayKeepPages(job, in, conf) {
		return
	}
	conf.CopiedBytes = conf.TargetFileBytes
	if memory > 0 && conf.Execution != model.ExecutionFused { // a fused task knows its memory, and may cut at any row
		conf.CopiedBytes = min(conf.CopiedBytes, resources.Intact.Of(memory))
	}
}

// mayKeepPages reports whether the pages of the input serve the purpose of a job. They do not if it repairs them, or
// gives them other types or categories.
func mayKeepPages(job *compiled.Job, in *footers.Input, conf *model.JobConf) bool {
	switch job.From {
	case compiled.AllFiles, compiled.NewFiles:
		return !conf.Rewrites && (in.Table == nil || conf.ToTable == nil)
	case compiled.SmallFiles:
		return in.Table == nil && !job.Unify && !conf.StatesGroupSize()
	default:
		return false
	}
}
