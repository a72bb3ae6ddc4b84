package main

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

// closedAddress returns an address of this test at which connections are closed at once.
func closedAddress(t *testing.T) string {
	lis, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for c, err := lis.Accept(); err == nil; c, err = lis.Accept() {
			c.Close()
		}
	}()
	t.Cleanup(func() {
		lis.Close()
		<-done
	})
	return lis.Addr().String()
}

func TestAJobThatFailsBeforeItStartsHasAReceiptAndARecord(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	writeFile(t, "in/a.csv", "id\n1\n")
	writeFile(t, "file", "x")
	writeFile(t, "job.yaml", "input: ["+dir+"/in]\nout: "+dir+"/out\nn: 1\n")
	writeFile(t, "wrong.yaml", "input: [in]\nout: out\npartition_bi: [id]\nreceipt: receipt.json\nhistory: h\n")
	const reports = " --receipt receipt.json --history h"
	for line, want := range map[string]string{
		"repartition --input-command false --no-shuffle --out out" + reports:                "--input-command failed",
		"repartition - --input-format arrow -n 1 --out out" + reports:                       "",
		"repartition in -n 1 --mode merge --out out" + reports:                              "--mode",
		"repartition in --no-such-flag --out out" + reports:                                 "unknown flag",
		"repartition in -n x --out out" + reports:                                           "not an integer",
		"repartition in -n 1 --out out --temp-dir file/temp" + reports:                      "file/temp",
		"repartition in -n 1 --out out --new --every 1h --temp-dir file/t" + reports:        "file/t",
		"repartition DIR/in -n 1 --out DIR/out --coordinator " + closedAddress(t) + reports: "coordinator",
		"submit -f job.yaml --wait --token-file missing" + reports:                          "--token-file",
		"run -f wrong.yaml":             "unknown key",
		"run -f missing.yaml" + reports: "missing.yaml",
		"compact missing" + reports:     "missing",
		"query from(t) --input t=in --single-file --out file" + reports: "file",
		"query from(t) --input t" + reports:                             "NAME=PATH",
		"resume 20260102-150405-1a2b3c4d --temp-dir temp" + reports:     "no interrupted job",
	} {
		writeFile(t, "receipt.json", `{"job": "of the last run", "state": "succeeded"}`)
		if err := os.RemoveAll("h"); err != nil {
			t.Fatal(err)
		}
		r := call{stdin: "no stream of Arrow"}.run(t, strings.Fields(strings.ReplaceAll(line, "DIR", dir))...)
		got := readReceipt(t, "receipt.json")
		if r.code == exitDone || got.State != model.JobFailed || !strings.Contains(got.Failure.Message, want) {
			t.Errorf("%s: exit code %d, %s, receipt %+v; want a failure with %q", line, r.code, r.stderr, got, want)
			continue
		}
		if jobs := recorded(t, "h"); len(jobs) != 1 || !strings.HasSuffix(jobs[0], " failed") {
			t.Errorf("%s: the history has %q, want one failed job", line, jobs)
		}
	}
}

func TestAFailedFeedIsCountedAndPrinted(t *testing.T) {
	t.Chdir(t.TempDir())
	r := sluice(t, "repartition", "--input-command", "false", "--no-shuffle", "--out", "out", "--name", "feed",
		"--metrics-file", "m.prom", "-o", "json")
	if got := decode[model.Receipt](t, r.stdout); got.Name != "feed" || got.Failure.Reason != model.ReasonInput {
		t.Errorf("got %+v, want the failure of the input of feed", got)
	}
	const want = `sluice_jobs_ended_total{file="m",state="failed"} 1`
	if text, err := os.ReadFile("m.prom"); !strings.Contains(string(text), want) {
		t.Errorf("got %s (%v), want %s", text, err, want)
	}
}

// An empty variable in a script makes a flag take the next word as its value.
func TestAWrongCommandLineChangesNoData(t *testing.T) {
	t.Chdir(t.TempDir())
	const rows = "id\n1\n"
	writeFile(t, "in/a.csv", rows)
	for _, line := range []string{
		"repartition --receipt in/a.csv -n 1 --out out", "repartition --receipt in/a.csv other.csv -n 0 --out out",
		"repartition --history in -n 1 --out out", "compact --history in", "compact missing --dry-run --history in/h",
		"repartition in -n 0 --out out --history in/h",
	} {
		r := sluice(t, strings.Fields(line)...)
		files, _ := filepath.Glob("in/*")
		if text, _ := os.ReadFile("in/a.csv"); r.code == exitDone || string(text) != rows ||
			!slices.Equal(files, []string{"in/a.csv"}) {
			t.Fatalf("%s: exit code %d, files %q, a.csv has %q; want a failure that changes nothing", line, r.code, files, text)
		}
	}
}

func TestARecordHasNoValuesOfBadRecords(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "a.csv", "id,n\n1,2\n2,confidential\n")
	receipt := must(t, "repartition", "a.csv", "--no-shuffle", "--out", "out", "--type", "n=bigint", "--on-bad-record",
		"skip", "--history", "h", "-o", "json")
	files, _ := filepath.Glob("h/*/*.json")
	if len(files) != 1 || !strings.Contains(receipt, "confidential") {
		t.Fatalf("got the records %q and the receipt %s, want one record and the value in the receipt", files, receipt)
	}
	if text, err := os.ReadFile(files[0]); err != nil || strings.Contains(string(text), "confidential") {
		t.Errorf("got %s (%v), want a record without the value", text, err)
	}
}
