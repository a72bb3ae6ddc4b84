package core

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// A job with a layout.Change has two parts, which one commit publishes. Its new rows have the usual stages. The rewrite
// is a further stage of direct tasks, which write stored files again without the rows that they lose. It is the last
// stage, and its splits are the last ones of the job.

// rewriteName is the name of that stage in a status.
const rewriteName = "rewrite"

// PlannedChange is a layout.Change in the journal. Its splits are in the plan parts.
type PlannedChange struct {
	layout.Change
	NumSplits int `json:"num_splits,omitempty"`
	// InputRows are the rows in these splits. JobPlanned.InputRows includes them.
	InputRows int64 `json:"input_rows,omitempty"`
}

// numSplits returns the number of tasks of the rewrite. c may be nil.
func (c *PlannedChange) numSplits() int {
	if c == nil {
		return 0
	}
	return c.NumSplits
}

// checkChange refuses a plan whose rewrite the core cannot run.
func checkChange(p *layout.Job) error {
	switch c := p.Change; {
	case c == nil:
		return nil
	case len(p.Stages) > 0:
		return model.Failf(model.ReasonInternal, "the plan changes stored rows, and has programs")
	case len(c.Splits) > 0 && (c.Conf.ToTable == nil) != (p.Conf.ToTable == nil):
		return model.Failf(model.ReasonInternal, "only one of the two parts of the plan writes to a table")
	}
	return checkSchema(&p.Change.Conf)
}

// appendRewrite adds the splits of the rewrite to those of a plan and to its totals. It returns the rest of the change,
// or nil for a plan without one.
func appendRewrite(p *layout.Job) *PlannedChange {
	if p.Change == nil {
		return nil
	}
	c := &PlannedChange{Change: *p.Change, NumSplits: len(p.Change.Splits)}
	c.Splits, c.Masks = nil, nil
	first := len(p.Splits)
	p.Splits = slices.Concat(p.Splits, p.Change.Splits)
	for i := first; i < len(p.Splits); i++ {
		s := &p.Splits[i]
		if i > 0 { // neighbours with one number are one split; see PlanPart
			s.Index = p.Splits[i-1].Index + 1
		}
		c.InputRows += s.Rows
		p.InputFiles += int64(len(s.Chunks))
		p.InputBytes += s.Bytes
	}
	p.InputRows += c.InputRows
	return c
}

// rewrites reports whether a stage is the rewrite.
func (j *job) rewrites(n int) bool { return j.shapes[n].Rewrites }

// stagesOfInput returns the started stages without the rewrite.
func (j *job) stagesOfInput() []*stage {
	if n := len(j.Stages); n > 0 && j.rewrites(n-1) {
		return j.Stages[:n-1]
	}
	return j.Stages
}

// rowsOfInput returns the planned rows of the input, without those of the rewrite.
func (j *job) rowsOfInput() int64 {
	if j.Change == nil {
		return j.InRows
	}
	return j.InRows - j.Change.InputRows
}

// placed returns a configuration of the change with the values that belong to the whole job. The plan has set some of
// them only in the configuration of the new rows, when it claimed the output.
func (j *job) placed(c model.JobConf) model.JobConf {
	c.Job = j.Conf.Job
	c.UUID = j.Conf.UUID
	c.Out = j.Conf.Out
	c.StagingDir = j.Conf.StagingDir
	c.ShareToken = j.Conf.ShareToken
	c.Spec = j.Conf.Spec
	c.OutEncryption, c.KeptKeys = j.Conf.OutEncryption, j.Conf.KeptKeys
	if claimed := j.Conf.ToTable; claimed != nil && c.ToTable != nil {
		c.ToTable = new(*c.ToTable)
		c.ToTable.Record = claimed.Record
		c.ToTable.Encryption, c.ToTable.Private = claimed.Encryption, claimed.Private
		c.ToTable.Tag, c.ToTable.Staged = claimed.Tag, claimed.Staged
	}
	return c
}

// replanIfChanged marks the failure of a task that was refused a file as stale if the task belongs to the rewrite.
// Another writer has then changed or removed a stored file, or a new plan reports why the file cannot be read.
func (j *job) replanIfChanged(task model.TaskID, f *model.Failure) {
	if j.rewrites(task.Stage) && f.Reason == model.ReasonInput {
		f.Stale = true
	}
}

// rewriteSums are sums over the finished tasks of the rewrite.
type rewriteSums struct {
	read, filtered, written int64
	files                   int64
	// The hashes have no columns, because each file can have other ones.
	hash, lostHash model.ContentHash
}

func (j *job) rewriteSums() (s rewriteSums) {
	add := func(sum *model.ContentHash, h model.ContentHash) {
		sum.Rows += h.Rows
		sum.RowSum += h.RowSum
	}
	for _, st := range j.Stages[len(j.stagesOfInput()):] {
		for i := range st.Tasks {
			if w := st.Tasks[i].Write; w != nil {
				s.read += w.InRows
				s.filtered += w.Filtered
				s.written += w.Rows
				s.files += w.Files
				add(&s.hash, w.Hash)
				add(&s.lostHash, w.LostHash)
			}
		}
	}
	return s
}

// changeMismatch describes how the rows of the tasks differ from the counts of the change; "" if they agree.
func (j *job) changeMismatch() string {
	c := j.Change
	if c == nil {
		return ""
	}
	s := j.rewriteSums()
	_, added, _, _ := j.rows()
	switch {
	case s.read != c.InputRows || s.written != s.read-s.filtered:
		return fmt.Sprintf("%d rows in the footers of the files to rewrite, %d read, %d left out, %d written",
			c.InputRows, s.read, s.filtered, s.written)
	case s.written != c.Rows.RewrittenRows-c.WithInput:
		return fmt.Sprintf("the rewritten files must keep %d rows, and %d were written",
			c.Rows.RewrittenRows-c.WithInput, s.written)
	case added+s.written != c.Rows.RowsOut():
		return fmt.Sprintf("the plan inserts %d rows and replaces %d, and %d rows of the input were written",
			c.Rows.Inserted, c.Rows.Replaced, added)
	}
	return ""
}

// expectRewrite adds the rewrite to the input of a publish step.
func (j *job) expectRewrite(args *commit.StepArgs) {
	c := j.Change
	if c == nil || (c.Search == nil && c.NumSplits == 0) {
		return
	}
	s := j.rewriteSums()
	args.ExpectedRows += s.written
	args.Rewrite = &commit.Rewrite{Conf: j.placed(c.Conf), Files: s.files, Hash: s.hash, LostHash: s.lostHash,
		Listed: c.Listed}
	if c.Search != nil {
		args.Rewrite.Search = new(j.placed(*c.Search))
	}
}

// maskedRows returns the number of rows that masks have left out of the splits of a stage's finished tasks.
func (j *job) maskedRows(n int) (rows int64) {
	if in, ok := j.inputOf(n); ok {
		return in.Masked
	}
	if j.Change == nil || len(j.shapes[n].Needs) > 0 {
		return 0
	}
	for i := range j.Stages[n].Tasks {
		if t := &j.Stages[n].Tasks[i]; t.Write == nil && t.lastReport() == nil {
			continue
		}
		for _, c := range j.splitOf(model.TaskID{Stage: n, Index: i}).Chunks {
			rows += lists.Sum(c.Masks, func(m model.Mask) int64 { return m.Lost })
		}
	}
	return rows
}

// countRewrite adds the partitions and the hash of the rewrite, which is stage n, to a receipt. hot has the largest
// partitions of the new rows; any other partition that gets both kinds of files counts twice.
func (j *job) countRewrite(r *model.Receipt, n int, hot *layout.Sizes) {
	buckets := map[string]uint32{} // of the partitions that are counted, by directory
	for _, v := range hot.Hot() {
		buckets[cmp.Or(v.Key.Path, ".")] = v.Key.Bucket
	}
	for i := range j.Stages[n].Tasks {
		w := j.Stages[n].Tasks[i].Write
		if w == nil {
			continue
		}
		for _, c := range j.splitOf(model.TaskID{Stage: n, Index: i}).Chunks {
			dir := path.Dir(c.RelPath)
			if _, counted := buckets[dir]; !counted {
				buckets[dir] = 0
				r.Partitions++
			}
		}
		for _, v := range w.Hot {
			v.Key.Bucket = buckets[cmp.Or(v.Key.Path, ".")]
			hot.Add(nil, []model.ValueSize{v})
		}
	}
	r.Hash = j.rewriteSums().hash
	r.Codec = cmp.Or(r.Codec, j.Change.Conf.Codec)
}

// hasChanged reports whether the commit of a job has taken effect. A commit in a table has none if another job has
// stored the same key first.
func (j *job) hasChanged() bool { return j.Pub.Committed() && j.Published.Nothing == "" }

// changes returns the counts for the receipt, or nil if the job has none or has not carried them out.
func (j *job) changes() *model.RowChanges {
	if j.Change == nil || (j.whyNothing == "" && !j.hasChanged()) {
		return nil
	}
	rows := j.Change.Rows
	rows.Evidence = j.Published.Evidence
	return &rows
}

// supersedes reports whether the job leaves out rows of its input because other rows win, or as deletes.
func (j *job) supersedes() bool { return j.Change != nil && j.Change.Rows.LeftOut() > 0 }
