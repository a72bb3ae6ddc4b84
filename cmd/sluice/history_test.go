package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
)

// recorded returns the kind and the state of each job in a history, sorted.
func recorded(t *testing.T, dir string) (jobs []string) {
	t.Helper()
	h, err := history.Open(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	l, err := h.List(t.Context(), history.Query{})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range l.Jobs {
		jobs = append(jobs, string(s.Kind)+" "+string(s.State))
	}
	slices.Sort(jobs)
	return jobs
}

func smallJob(t *testing.T) []string {
	t.Chdir(t.TempDir())
	must(t, "gen", "events", "--out", "landing", "--rows", "100", "--files", "1")
	return []string{"repartition", "landing", "-n", "1", "--temp-dir", "temp", "--out", "mart"}
}

func TestAHistoryThatCannotBeRightIsRefused(t *testing.T) {
	job := smallJob(t)
	for want, flags := range map[string][]string{
		"in the dataset mart":    {"--history", "mart/_history"},
		"in the dataset landing": {"--history", "landing/history"},
		"ftp":                    {"--history", "ftp://history"},
		"days such as 90d":       {"--history", "h", "--history-keep", "90"},
	} {
		if r := sluice(t, append(job, flags...)...); r.code != 2 || !strings.Contains(r.stderr, want) ||
			!strings.Contains(r.stderr, "--history") {
			t.Errorf("%q: exit code %d, %s", flags, r.code, r.stderr)
		}
	}
	must(t, append(job, "--history", "landing/_history")...)
	if got := recorded(t, "landing/_history"); len(got) != 1 {
		t.Errorf("got %q, want one record", got)
	}
}

func TestAHistoryThatCannotBeWrittenIsANote(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	const note = "the job has no record in the history"
	job := append(smallJob(t), "--history", writeFile(t, "file", ""), "--receipt", "receipt.json")
	r := decode[model.Receipt](t, must(t, append(job, "-o", "json")...))
	if r.State != model.JobSucceeded || len(r.Notes) != 1 || !strings.Contains(r.Notes[0], note) ||
		!slices.Equal(readReceipt(t, "receipt.json").Notes, r.Notes) {
		t.Errorf("got %+v, want a success with the note %q, also in the receipt file", r, note)
	}
	if failed := sluice(t, job...); failed.code != 4 || !strings.Contains(failed.stderr, note) {
		t.Errorf("a job that fails: exit code %d, %s", failed.code, failed.stderr)
	}
}

func TestTheHistoryOfTheEnvironmentHasRunsThatDidSomething(t *testing.T) {
	job := append(smallJob(t), "--new", "--settle", "0s", "--compact")
	old := "h/2020-01-01/20200101-000000-0123abcd.json"
	if err := os.MkdirAll("h/2020-01-01", 0o700); err != nil {
		t.Fatal(err)
	}
	writeFile(t, old, `{"id": "20200101-000000-0123abcd", "kind": "query", "state": "failed"}`)
	env := map[string]string{"SLUICE_HISTORY": "h", "SLUICE_HISTORY_KEEP": "99999d"}
	check := func(args []string, want ...string) {
		t.Helper()
		if r := (call{env: env}).run(t, args...); r.code != 0 {
			t.Fatalf("exit code %d, %s", r.code, r.stderr)
		}
		if got := recorded(t, "h"); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", args, got, want)
		}
	}
	check(job, "query failed", "repartition succeeded")
	check(job, "query failed", "repartition succeeded") // there is no new file
	delete(env, "SLUICE_HISTORY_KEEP")
	check([]string{"compact", "mart", "--temp-dir", "temp"}, "compact succeeded", "repartition succeeded")
}
