package web

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/node/web/advice"
)

// figure is a number with its name, and a remark below it.
type figure struct{ name, value, remark string }

// keyFigures returns the figures at the top of the screen of a job.
func (v *jobView) keyFigures() []figure {
	s := &v.summary
	var spills, retries int
	var spilled int64
	for _, g := range v.Stages {
		spills += g.Spills
		spilled += g.SpilledBytes
		retries += g.Failed + g.Lost
	}
	spills = max(spills, s.Spills)
	if v.Receipt != nil {
		retries = s.Retries
	}
	toDisk := figure{"Spills", units.Count(spills), "memory sufficed"}
	if spills > 0 {
		toDisk.remark = units.Size(spilled) + " written to scratch"
	}
	written := figure{"Rows written", units.Count(s.RowsOut), units.Size(s.BytesOut) + " in " +
		units.Counted(s.FilesOut, "file")}
	if !v.State.Terminal() && s.BytesOut == 0 { // without a shuffle the size is known only at the end
		written.remark = "so far"
	}
	if v.State == model.JobFailed || v.State == model.JobCancelled {
		written.remark = "until the job stopped"
	}
	duration := figure{"Duration", took(s, v.now), "so far"}
	if v.State.Terminal() {
		duration.remark = "ended " + v.Ended.UTC().Format("15:04:05") + " UTC"
	}
	return []figure{duration, {"Rows read", units.Count(s.RowsIn), units.Size(s.BytesIn)}, written, toDisk,
		{"Retries", units.Count(retries), "repeated tasks"}}
}

// comparison is a figure of the plan next to that of the receipt.
type comparison struct {
	name, planned, kind, result, verdict string
	unexpected                           bool
}

// tolerance is the factor by which a result may differ from an estimate, and is still as expected.
const tolerance = 1.5

// qualifiers stand before the figures of a plan that are not exact.
var qualifiers = map[model.FigureKind]string{model.FigureEstimate: "about", model.FigureUpperBound: "at most"}

// comparisons returns the figures of the plan and of the receipt.
func comparisons(r *history.Record) (all []comparison) {
	if r.Plan == nil && len(r.Stages) == 0 {
		return nil
	}
	p, c := cmp.Or(r.Plan, &model.PlanFigures{}), cmp.Or(r.Receipt, &model.Receipt{})
	for _, f := range []struct {
		name    string
		planned *model.Figure
		result  int64
		format  func(int64) string
	}{
		{"Input files", p.FilesIn, c.FilesIn, units.Count[int64]},
		{"Input rows", p.RowsIn, c.RowsIn, units.Count[int64]},
		{"Input size", p.BytesIn, c.BytesIn, units.Size},
		{"Shuffled", p.ShuffleBytes, c.ShuffleBytes, units.Size},
		{"Partitions", p.Partitions, c.Partitions, units.Count[int64]},
		{"Output files", p.FilesOut, c.FilesOut, units.Count[int64]},
		{"Output size", p.BytesOut, c.BytesOut, units.Size},
	} {
		row := comparison{name: f.name, planned: none, result: none}
		if r.Receipt != nil {
			row.result = f.format(f.result)
		}
		if f.planned != nil {
			row.planned = f.format(f.planned.Value)
			row.kind = qualifiers[f.planned.Kind]
			if r.State == model.JobSucceeded && r.Receipt != nil {
				row.verdict, row.unexpected = compare(*f.planned, f.result)
				// The footers of tiny files are larger than their rows.
				row.unexpected = row.unexpected && (f.planned.Kind != model.FigureEstimate || c.BytesIn >= 1<<20)
			}
		}
		if f.planned != nil || r.Receipt != nil {
			all = append(all, row)
		}
	}
	return all
}

// compare describes how a result differs from the plan, and reports whether the plan did not allow for that.
func compare(planned model.Figure, result int64) (verdict string, unexpected bool) {
	r := ratio(result, planned.Value)
	switch {
	case result == planned.Value, planned.Kind == model.FigureUpperBound && result < planned.Value:
		return "as planned", false
	case planned.Value == 0:
		return "more", true
	case r >= 2:
		return fmt.Sprintf("%.1f times", r), true
	}
	unexpected = planned.Kind != model.FigureEstimate || r > tolerance || r < 1/tolerance
	if r > 1 {
		return units.Share(r-1) + " more", unexpected
	}
	return units.Share(1-r) + " less", unexpected
}

// bar is a line of a bar chart.
type bar struct {
	name, value, remark string
	length              float64 // a fraction of the longest
	marked              bool    // it stands out from the others
}

// taskTimes are the times of the tasks of a stage.
type taskTimes struct {
	stage string
	bars  []bar
}

// timesOfTasks compares the slowest task of each stage with the median. All bars have the same scale.
func timesOfTasks(r *history.Record) (all []taskTimes) {
	longest := 0.0
	for _, s := range r.Stages {
		if s.TaskSeconds != nil {
			longest = max(longest, s.TaskSeconds.Max)
		}
	}
	of := func(name string, seconds float64) bar {
		return bar{name: name, value: units.FloatSeconds(seconds), length: ratio(seconds, longest)}
	}
	for _, s := range r.Stages {
		q := s.TaskSeconds
		switch {
		case q == nil, r.InPass(&s) && s.Stage != slowestOfKind(r, s.Kind):
		case s.Done == 1:
			all = append(all, taskTimes{stageOf(r, s.Stage), []bar{of("one task", q.Max)}})
		default:
			slowest := of("slowest", q.Max)
			if times := ratio(q.Max, q.Median); times >= 2 {
				slowest.remark = units.Count(int64(math.Round(times))) + " × median"
				slowest.marked = q.Max >= longest/2
			}
			all = append(all, taskTimes{stageOf(r, s.Stage), []bar{of("median", q.Median), slowest}})
		}
	}
	return all
}

// slowestOfKind returns the number of the stage with the slowest task of a kind. It stands for those of all passes.
func slowestOfKind(r *history.Record, kind model.TaskKind) (stage int) {
	longest := -1.0
	for _, s := range r.Stages {
		if s.Kind == kind && s.TaskSeconds != nil && s.TaskSeconds.Max > longest {
			stage, longest = s.Stage, s.TaskSeconds.Max
		}
	}
	return stage
}

// shown is the number of lines of a list that are visible before the user opens the rest.
const shown = 5

// partitionBars returns the largest partitions.
func partitionBars(r *history.Record) (bars []bar) {
	most := 0.0
	stages := false
	for _, p := range r.Largest {
		most = max(most, p.Share)
		stages = stages || p.Stage != r.Largest[0].Stage
	}
	for _, p := range r.Largest {
		b := bar{name: p.Value, value: units.Share(p.Share), length: ratio(p.Share, most),
			remark: units.Counted(p.Rows, "row") + ", " + units.Size(p.Bytes)}
		if b.name != "" && !slices.ContainsFunc([]rune(b.name), func(c rune) bool { return c < '0' || c > '9' }) {
			b.name = "number " + b.name
		}
		if stages {
			b.name = stageOf(r, p.Stage) + ": " + b.name
		}
		// A partition stands out if it has three times the rows of the middle one of these.
		b.marked = p.Rows >= 3*r.Largest[len(r.Largest)/2].Rows && p.Share >= 0.1
		bars = append(bars, b)
	}
	return bars
}

// workBars returns the time of all tasks by activity, or nil if it was not measured.
func workBars(r *history.Record) (bars []bar) {
	measured := false
	for _, a := range advice.Work(r) {
		measured = measured || a.Seconds > 0
		bars = append(bars, bar{name: a.Name, value: units.FloatSeconds(a.Seconds), remark: units.Share(a.Share),
			length: a.Share})
	}
	if !measured {
		return nil
	}
	return bars
}

// receiptFacts returns what the receipt states besides its figures.
func receiptFacts(r *history.Record) (facts []figure) {
	add := func(name, value string, present bool) {
		if present {
			facts = append(facts, figure{name: name, value: value})
		}
	}
	for _, in := range r.Spec.Input[:min(len(r.Spec.Input), shown)] {
		add("Input", in, true)
	}
	add("Input", "and "+units.Count(len(r.Spec.Input)-shown)+" more: see the job file", len(r.Spec.Input) > shown)
	add("Output", r.Spec.Out, r.Spec.Out != "")
	add("Mode", string(r.Spec.Mode), r.Spec.Mode != "" && r.Spec.Mode != model.ModeError)
	c := r.Receipt
	if c == nil {
		return facts
	}
	add("Layout", c.Partitioning, c.Partitioning != "")
	add("Passes", units.Count(c.Passes)+", which read "+units.Size(c.BytesRead)+" in all", c.Passes > 0)
	add("Compression", c.Codec, c.Codec != "")
	add("Filtered", units.Counted(c.Filtered, "row"), c.Filtered > 0)
	add("Deleted", units.Counted(c.Deleted, "row"), c.Deleted > 0)
	if n := c.Changes; n != nil {
		add("Rows", changedRows(&r.Spec, n), true)
		add("Rewritten", units.Counted(n.RewrittenFiles, "file")+" of "+units.Size(n.RewrittenBytes), n.RewrittenFiles > 0)
		add("Dropped", units.Counted(n.DroppedFiles, "file")+" with all rows", n.DroppedFiles > 0)
		add("Evidence", "no row of the new files matches, and the content hashes add up", n.Evidence != nil)
	}
	if t := c.Table; t != nil {
		add("Snapshot read", t.Before, t.Before != "")
		add("Snapshot committed", t.After, t.After != "")
	}
	add("Replaced", units.Counted(c.FilesGone, "old file"), c.FilesGone > 0)
	add("Network", units.Size(c.Fetch.RemoteBytes)+" of the shuffle", c.Fetch.RemoteBytes > 0)
	add("Object store", units.Counted(c.Store.Requests(), "request")+", "+units.Count(c.Store.Retries)+" repeated",
		c.Store.Requests() > 0)
	add("Verified", "row counts", r.State == model.JobSucceeded && c.Verified != model.VerifyContent)
	add("Verified", "row counts and content", r.State == model.JobSucceeded && c.Verified == model.VerifyContent)
	add("Recorded on", r.Host, r.Host != "")
	return facts
}

// changedRows describes the counts of a job that changes rows.
func changedRows(s *model.JobSpec, c *model.RowChanges) string {
	if s.Basic().Mode == model.ModeCompact { // it has no new rows
		return units.Count(c.Removed) + " removed"
	}
	if s.Mode != model.ModeUpsert {
		return fmt.Sprintf("%s kept, %s removed", units.Count(c.Inserted), units.Counted(c.Superseded, "duplicate"))
	}
	return units.Upserted(c)
}

// remarks returns the notes of the receipt, and what the job has left out.
func remarks(r *history.Record) (all []string) {
	c := r.Receipt
	if c == nil {
		return nil
	}
	const mostFiles = 20
	for _, f := range c.BadFiles[:min(len(c.BadFiles), mostFiles)] {
		all = append(all, "Left out: "+f.Error)
	}
	if rest := len(c.BadFiles) - mostFiles; rest > 0 {
		all = append(all, "Left out: "+units.Counted(rest, "more file"))
	}
	if b := c.BadRecords; b.Skipped+b.Nulled > 0 {
		all = append(all, fmt.Sprintf("Bad records: %s skipped, %s with values replaced by null", units.Count(b.Skipped),
			units.Count(b.Nulled)))
	}
	if n := c.BadRecords.Rescued; n > 0 {
		all = append(all, fmt.Sprintf("Bad records: %s with values in the column %s", units.Count(n), model.RescuedColumn))
	}
	all = append(all, c.BadRecords.First...)
	if c.EmptyText > 0 {
		all = append(all, units.Counted(c.EmptyText, "row")+" with an empty text as partition value: readers see null")
	}
	return append(all, c.AllNotes().Shown().Lines()...)
}
