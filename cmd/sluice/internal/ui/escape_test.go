package ui

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

func TestTextsOfOtherUsersAreEscaped(t *testing.T) {
	const text, escaped = "a\x1b[2J\nb\u202e", `a\u001b[2J\nb\u202e`
	job := model.JobStatus{
		Name: text, Detail: text, State: model.JobSucceeded, Spec: model.JobSpec{Out: text},
		Schedule: &model.ScheduleStatus{Runs: []model.ScheduleRun{{State: model.JobSucceeded, Nothing: text}}},
		Receipt:  &model.Receipt{Out: text, Notes: []string{text}},
	}
	var now time.Time
	for name, show := range map[string]func(io.Writer) error{
		"jobs":      func(w io.Writer) error { return Jobs(w, []model.JobStatus{job}, now) },
		"schedules": func(w io.Writer) error { return Schedules(w, []model.JobStatus{job}, now) },
		"job":       func(w io.Writer) error { return Job(w, job, now) },
		"executors": func(w io.Writer) error {
			return Executors(w, []model.ExecutorStatus{{Executor: text, Why: text}}, now)
		},
		"gc":      func(w io.Writer) error { return Leftovers(w, []publish.Leftover{{Out: text}}, false) },
		"compact": func(w io.Writer) error { return Compactions(w, []layout.Compaction{{Dir: text}}) },
	} {
		var b strings.Builder
		if err := show(&b); err != nil {
			t.Fatal(err)
		}
		got := b.String()
		if strings.ContainsAny(got, "\x1b\u202e") || strings.Contains(got, "\nb") || !strings.Contains(got, escaped) {
			t.Errorf("%s: want %s and no control characters, got %q", name, escaped, got)
		}
	}
}
