// Package advice finds out from the record of a job why it was slow or has failed, and which option helps.
package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/history"
)

// Finding is one reason why a job took its time.
type Finding struct {
	Title    string
	Evidence Text // the figures that show it
	Remedy   Text // one sentence with what helps
	// Better is the job with the options of Remedy; nil if Remedy names no option of the job.
	Better *model.JobSpec
	// Query are the words of a command that finds the frequent value behind a large task; nil for none.
	Query []string
	// Gain estimates the seconds that the job would have saved. AtMost reports that it is an upper bound.
	Gain   float64
	AtMost bool
}

// Text is a sentence in which options and names from users are marked.
type Text []Part

// Part is a part of a Text.
type Part struct {
	Text    string
	Literal bool // an option, a name or a value
}

func (t Text) String() string {
	var b strings.Builder
	for _, p := range t {
		b.WriteString(p.Text)
	}
	return b.String()
}

// literal marks an argument of text.
type literal string

// text returns a Text in which each %v of the format is replaced by an argument.
func text(format string, args ...any) (t Text) {
	for i, plain := range strings.Split(format, "%v") {
		t = append(t, Part{Text: plain})
		if i < len(args) {
			_, marked := args[i].(literal)
			t = append(t, Part{Text: fmt.Sprint(args[i]), Literal: marked})
		}
	}
	return t
}

// A finding is reported if its gain is at least leastShare of the time of the job, and at least leastSeconds. Times of
// the same job differ by a tenth from run to run, so a user would hardly notice less.
const (
	leastShare   = 0.2
	leastSeconds = 0.3
)

// job is a record that is examined.
type job struct {
	*history.Record
	seconds float64 // from the submission to the end
}

// inPlace reports whether the job has no input but its output.
func (j job) inPlace() bool { return j.Spec.Basic().Mode == model.ModeCompact }

// rewroteMost reports whether most new files replace a stored file each, so that no option determines their number.
func (j job) rewroteMost() bool {
	c := j.Receipt
	return c.Changes != nil && 2*c.Changes.RewrittenFiles > c.FilesOut
}

// Of returns what delayed a job that has succeeded: a store that throttled it, and then the largest gain first.
func Of(r *history.Record) []Finding {
	if r.State != model.JobSucceeded || r.Receipt == nil {
		return nil
	}
	j := job{Record: r, seconds: r.Ended.Sub(r.Submitted).Seconds()}
	found := []Finding{j.planning(), j.queued(), j.repeated(), j.spilled(), j.publishing(), j.decompressing(),
		j.compressing()}
	found = append(found, j.unevenStages()...)
	found = slices.DeleteFunc(found, func(f Finding) bool { return f.Gain < max(leastShare*j.seconds, leastSeconds) })
	if f := j.passes(); f.Title != "" { // however small the gain: the job has also multiplied its reads
		found = append(found, f)
	}
	for i := range found {
		j.fit(&found[i])
	}
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Compare(b.Gain, a.Gain) })
	return append(j.throttled(), found...)
}

// fit takes the job of a remedy from a finding if Sluice would refuse it.
func (j job) fit(f *Finding) {
	b := f.Better
	switch {
	case b == nil:
	case b.New && (b.N != j.Spec.N || !slices.Equal(b.RangeBy, j.Spec.RangeBy)):
		f.Better = nil
		f.Remedy = append(f.Remedy, text(" A job with %v keeps the layout of its output, so use this with a new %v.",
			literal("--new"), literal("--out"))...)
	case b.Validate() != nil:
		f.Better = nil
	}
}

// Otherwise describes a job that has succeeded, and for which Of finds no delay.
func Otherwise(r *history.Record) Finding {
	j := job{Record: r, seconds: r.Ended.Sub(r.Submitted).Seconds()}
	f := Finding{Title: "No single cause delayed this job"}
	if r.Receipt != nil && r.Receipt.Nothing != "" && !layout.RemovedData(r.Receipt) {
		return Finding{Title: "The job had nothing to do", Evidence: text("Reason: %v.", r.Receipt.Nothing)}
	}
	if j.seconds < 1 {
		return Finding{Title: "The job took less than a second"}
	}
	work := Work(r)
	most := slices.MaxFunc(work, func(a, b Activity) int { return cmp.Compare(a.Seconds, b.Seconds) })
	if most.Seconds == 0 {
		return Finding{Title: "The record does not show where the time went",
			Evidence: text("The processes that ran the job did not measure the activities of its tasks.")}
	}
	f.Evidence = text("Its tasks spent %v of their time %v.", units.Share(most.Share), strings.ToLower(most.Name))
	switch {
	case r.Spec.MaxThreads > 0 && !j.local():
		f.Remedy = text("The job is limited by %v: a larger number lets it use more of the cluster.",
			literal(fmt.Sprint("--max-threads ", r.Spec.MaxThreads)))
	case j.local():
		f.Remedy = text("The same work takes less time with more CPUs (%v), or on a cluster (%v).", literal("--threads"),
			literal("--coordinator"))
	default:
		f.Remedy = text("The same work takes less time with more executors, or with more CPUs for each (%v).",
			literal("--threads"))
	}
	return f
}

// local reports whether the job ran in one process.
func (j job) local() bool { return !j.Cluster }

// Activity is the time that the tasks of a job spent on one kind of work.
type Activity struct {
	Name    string
	Seconds float64
	Share   float64 // of all activities
}

// Work returns the activities of a job, summed over its stages. Only jobs with programs have the last one.
func Work(r *history.Record) []Activity {
	// WorkTime.Shuffling has another name here, because jobs without a shuffle spend that time, too.
	work := []Activity{{Name: "Reading"}, {Name: "Arranging"}, {Name: "Writing"}, {Name: "Waiting"},
		{Name: "Computing"}}
	all := 0.0
	for _, s := range r.Stages {
		if w := s.WorkSeconds; w != nil {
			for i, seconds := range []float64{w.Reading, w.Shuffling, w.Writing, w.Waiting, w.Computing} {
				work[i].Seconds += seconds
				all += seconds
			}
		}
	}
	for i := range work {
		if all > 0 {
			work[i].Share = work[i].Seconds / all
		}
	}
	if last := len(work) - 1; work[last].Seconds == 0 {
		return work[:last]
	}
	return work
}

// StageName returns the name of a stage for users.
func StageName(s *model.StageStatus) string {
	if s.Name != "" {
		return s.Name
	}
	return KindName(s.Kind)
}

// KindName returns what the tasks of a kind do.
func KindName(kind model.TaskKind) string {
	return map[model.TaskKind]string{
		model.TaskMap: "read and partition", model.TaskReduce: "fetch and write", model.TaskDirect: "read and write",
	}[kind]
}
