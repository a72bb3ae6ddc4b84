package core

import (
	"fmt"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Every pass reads the whole input, and writes some of its rows. So what is counted about the input comes from one
// pass, and what is counted about the rows in map outputs is the sum of all finished passes.

// passInput is what the map tasks of a pass have reported about the input.
type passInput struct {
	Rows       int64            `json:"rows"`
	Bytes      int64            `json:"bytes"`
	Filtered   int64            `json:"filtered,omitempty"`
	Deleted    int64            `json:"deleted,omitempty"`
	Masked     int64            `json:"masked,omitempty"`
	Corrected  int64            `json:"corrected,omitempty"`
	BadFiles   []model.BadFile  `json:"bad_files,omitempty"`
	BadRecords model.BadRecords `json:"bad_records"`
}

// inputOfPass returns the sums of a finished map stage.
func (j *job) inputOfPass(n int) *passInput {
	s := j.Stages[n].sums(false)
	return &passInput{Rows: s.rows, Bytes: s.bytes, Filtered: s.filtered, Deleted: s.deleted, Masked: j.maskedRows(n),
		Corrected: s.corrected, BadFiles: s.bad, BadRecords: s.badRecords}
}

// inputOf returns the counts of the input that belong to a stage: all of them to the first one, and none to the other
// stages of passes. ok is false if the tasks of the stage have these counts.
func (j *job) inputOf(n int) (in passInput, ok bool) {
	if j.Passes == nil || j.Passes.Input == nil || j.rewrites(n) {
		return in, false
	}
	if n == 0 {
		in = *j.Passes.Input
	}
	return in, true
}

// checkPass returns an error if the finished map tasks of the current pass have not read the rows of the first one.
func (j *job) checkPass() *model.Failure {
	first := j.Passes.Input
	if first == nil {
		return nil
	}
	now := j.inputOfPass(j.Passes.mapStage())
	badRows := func(in *passInput) int64 {
		return lists.Sum(in.BadFiles, func(f model.BadFile) int64 { return f.Rows })
	}
	if now.Rows == first.Rows && now.Filtered == first.Filtered && badRows(now) == badRows(first) {
		return nil
	}
	return model.Failf(model.ReasonInput, "the input has changed between two passes, so nothing was published: "+
		"one has read %d rows and left out %d, another %d and %d; run the job again",
		first.Rows, first.Filtered+badRows(first), now.Rows, now.Filtered+badRows(now))
}

// countPasses adds the passes of a job to its receipt.
func (j *job) countPasses(r *model.Receipt) {
	var passes int
	var bytes int64
	for n, st := range j.Stages {
		if p := j.passOf(n); p == nil || st.Kind != model.TaskMap || p.Overflowed != nil || p.IsEmpty() {
			continue
		} else if p.Continues && !j.Conf.Partitioning.Rebalance {
			r.Partitions = max(r.Partitions-1, 0)
		}
		passes++
		bytes += st.sums(false).bytes
	}
	if passes > 1 {
		r.Passes, r.BytesRead = passes, bytes
	}
}

// hasOverflowed reports whether the job has given up a pass, whose tasks can have left files.
func (j *job) hasOverflowed() bool {
	return j.Passes != nil && lists.Count(j.Passes.List, func(p pass) bool { return p.Overflowed != nil }) > 0
}

// stageName returns the name of a stage of the pass. shown is false if the stage does not add to the result.
func (p *pass) stageName(kind model.TaskKind) (name string, shown bool) {
	if p.IsEmpty() {
		return "count", kind == model.TaskMap
	}
	return fmt.Sprintf("%s, pass %d", kind, p.Number+1), p.Overflowed == nil
}
