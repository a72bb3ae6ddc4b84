package web

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/history"
)

// lossesOf returns the notices about files that a job has left out, and about executors that it has lost. A job that
// has succeeded would otherwise look like any other.
func lossesOf(v *jobView) (all []notice) {
	title, files := "The job has left out files", leftOut(v.Receipt)
	if v.schedule != nil {
		title = "The schedule leaves out files"
		files = lists.Of(v.schedule.OnWaitingFiles(), func(n model.Note) string { return n.Text })
	} else if err := v.FilesWait(); err != nil && len(files) == 0 {
		files = []string{err.Error()}
	}
	if len(files) > shown {
		files = append(files[:shown], "and more")
	}
	if len(files) > 0 {
		all = append(all, notice{title, files})
	}
	return append(all, lostWork(v.Record)...)
}

// leftOut returns a line for each file that a job has not read. c may be nil.
func leftOut(c *model.Receipt) []string {
	if c == nil {
		return nil
	}
	lines := lists.Of(c.BadFiles, func(f model.BadFile) string { return f.Error })
	if c.Landing != nil {
		for _, f := range c.Landing.SetAside {
			lines = append(lines, f.Path+" is set aside: "+f.Why)
		}
	}
	if len(lines) > 0 { // the notes would repeat them
		return lines
	}
	codes := []model.Code{model.CodeFileLeftOut, model.CodeFileDamaged, model.CodePartitionDamaged, model.CodeSetAside}
	for _, n := range c.AllNotes().Shown() {
		if slices.Contains(codes, n.Code) {
			lines = append(lines, n.Text)
		}
	}
	return lines
}

// lostWork returns the notice of a job that has lost executors or map outputs.
func lostWork(r *history.Record) []notice {
	const repeats = "Work that is lost runs again. That takes time, and does not change the result."
	if n := len(r.LostExecutors); n > 0 {
		names := lists.Of(r.LostExecutors, func(id model.ExecutorID) string { return string(id) })
		return []notice{{"The job has lost " + units.Counted(n, "executor"), []string{strings.Join(names, ", "), repeats}}}
	}
	if n := lists.Sum(r.Stages, func(s model.StageStatus) int { return s.Lost }); n > 0 {
		return []notice{{"The job has lost " + units.Counted(n, "map output"),
			[]string{"An executor was lost, or could not serve them.", repeats}}}
	}
	return nil
}
