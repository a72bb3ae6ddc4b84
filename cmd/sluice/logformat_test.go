package main

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// logRecords returns "LEVEL msg" for each line of a log in the format JSON.
func logRecords(t *testing.T, stderr string) (records []string) {
	t.Helper()
	for line := range strings.Lines(stderr) {
		var r struct{ Time, Level, Msg string }
		if err := json.Unmarshal([]byte(line), &r); err != nil || r.Time == "" || r.Level == "" || r.Msg == "" {
			t.Fatalf("%q: want an object with time, level and msg (%v)", line, err)
		}
		records = append(records, r.Level+" "+r.Msg)
	}
	return records
}

func TestEveryLineOfAJSONLogIsARecord(t *testing.T) {
	dir := t.TempDir()
	job := func(command string) []string {
		return logRecords(t, sluice(t, "repartition", "--input-command", command, "--input-format", "csv", "--no-shuffle",
			"--out", filepath.Join(dir, "out"), "--temp-dir", dir, "--log-format", "json", "--log-level", "debug").stderr)
	}
	got := job(`printf 'half a ' >&2; printf 'line\nno end' >&2; exit 3`)
	for _, want := range []string{"INFO half a line", "INFO no end",
		"ERROR --input-command failed (exit status 3): nothing is published"} {
		if !slices.Contains(got, want) {
			t.Errorf("got %q, want %q among them", got, want)
		}
	}
	if got := job(`printf 'id\n1\n'`); len(got) == 0 {
		t.Error("got no record, want those of the level debug")
	}
	for _, args := range [][]string{{"coordinator", "--servers", "2"}, {"executor"}, {"executor", "--no-such-flag"}} {
		r := call{env: map[string]string{"SLUICE_LOG_FORMAT": "json"}}.run(t, args...)
		if got := logRecords(t, r.stderr); len(got) != 1 || !strings.HasPrefix(got[0], "ERROR ") {
			t.Errorf("%v: got %q, want one error", args, got)
		}
	}
	for _, flag := range []string{"--log-format json", "--log-format=json"} {
		r := sluice(t, strings.Fields("executor --no-such-flag "+flag)...)
		if got := logRecords(t, r.stderr); len(got) != 1 {
			t.Errorf("%s after a wrong flag: got %q, want one error", flag, got)
		}
	}
	r := sluice(t, "version", "--log-format", "xml")
	if r.code != exitUsage || !strings.Contains(r.stderr, "text or json") {
		t.Errorf("--log-format xml: got %+v, want a refusal", r)
	}
}
