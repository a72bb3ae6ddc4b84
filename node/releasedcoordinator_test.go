package node

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// TestJournalOfTheFourthReleaseContinues starts a coordinator in the data directory that one of 675f2928 has left when
// it was killed. Its five jobs have entries of the versions 9 to 13; test/released/samples_test.go shows their options.
func TestJournalOfTheFourthReleaseContinues(t *testing.T) {
	testpart.Only(t, "gate")
	continueJournal(t, "675f2928", 13,
		map[string]int64{"rescue": 3, "slices": 2000, "avro": 3, "clouds": 1, "tables": 3})
}

func TestJournalOfTheFifthReleaseContinues(t *testing.T) {
	testpart.Only(t, "gate")
	continueJournal(t, "5bd55cf9", 14,
		map[string]int64{"rescue": 3, "slices": 2000, "avro": 3, "clouds": 1, "tables": 3, "timeout": 1})
}

func TestJournalOfTheSixthReleaseContinues(t *testing.T) {
	testpart.Only(t, "gate")
	continueJournal(t, "b5b0e890", 15,
		map[string]int64{"rescue": 3, "slices": 2000, "avro": 3, "clouds": 1, "tables": 3, "timeout": 1, "unique": 2})
}

func TestJournalOfTheSeventhReleaseContinues(t *testing.T) {
	testpart.Only(t, "gate")
	continueJournal(t, "3e04a460", 16, map[string]int64{
		"rescue": 3, "slices": 2000, "avro": 3, "clouds": 1, "tables": 3, "timeout": 1, "unique": 2, "cells": 3})
}

func TestJournalOfTheEighthReleaseContinues(t *testing.T) {
	testpart.Only(t, "gate")
	continueJournal(t, "99e2f7df", 17, map[string]int64{
		"rescue": 3, "slices": 2000, "avro": 3, "clouds": 1, "tables": 3, "timeout": 1, "unique": 2, "cells": 3,
		"bands": 2000, "packed": 6000}, `"band":`, `"outlines":`)
}

func TestJournalOfTheNinthReleaseContinues(t *testing.T) {
	testpart.Only(t, "gate")
	continueJournal(t, "87fea119", 18, map[string]int64{
		"rescue": 3, "slices": 2000, "avro": 3, "clouds": 1, "tables": 3, "timeout": 1, "unique": 2, "cells": 3,
		"bands": 2000, "packed": 6000})
}

func TestJournalOfTheTenthReleaseContinues(t *testing.T) {
	testpart.Only(t, "gate")
	continueJournal(t, "45fae5d1", 19, map[string]int64{
		"rescue": 3, "slices": 2000, "avro": 3, "clouds": 1, "tables": 3, "timeout": 1, "unique": 2, "cells": 3,
		"bands": 2000, "packed": 6000, "passes": 200000}, `"pass":`)
}

// continueJournal opens the journal of a release, whose jobs have written some rows, and runs another job. fields show
// that the sample has the kinds of entries that the release has added.
func continueJournal(t *testing.T, commit string, newest int, rows map[string]int64, fields ...string) {
	expectNoRequests(t)
	c := newCoordinators(t, 1)
	c.dirs[0] = filepath.Join(untar(t, "testdata/released/coordinator-"+commit+".tar.gz"), "coordinator")
	log, err := os.ReadFile(filepath.Join(c.dirs[0], "journal", "log.db"))
	if err != nil {
		t.Fatal(err)
	}
	for _, field := range append(fields, fmt.Sprintf(`{"version":%d,"now":`, newest)) {
		if !bytes.Contains(log, []byte(field)) {
			t.Errorf("the sample has no entry with %s", field)
		}
	}
	c.start(0)
	wantSucceeded(t, c, rows)

	ctx, cancel := context.WithCancel(t.Context())
	var executor sync.WaitGroup
	stopExecutor := func() {
		cancel()
		executor.Wait()
	}
	defer stopExecutor()
	executor.Go(func() {
		// The journal has an earlier incarnation of this executor.
		if err := RunExecutor(ctx, ExecutorOptions{ID: "executor-1", Coordinators: c.ports, Listen: "127.0.0.1:0",
			TempDirs: []string{t.TempDir()}, Threads: 1, Slots: 1, Memory: 256 << 20, Logger: nodetest.Quiet(),
			Protection: transport.Protection{Tokens: transport.NewTokens(token)}}); err != nil {
			t.Error(err)
		}
	})
	out := filepath.Join(t.TempDir(), "mart")
	job := cluster{jobs: c.jobs(0)}.run(t,
		model.JobSpec{Name: "next", Input: []string{nodetest.Landing(t)}, Out: out, PartitionBy: []string{"type"}})
	nodetest.Outcome(t, job, out)
	stopExecutor()

	c.end(0)
	c.start(0)
	rows["next"] = job.Receipt.RowsOut
	wantSucceeded(t, c, rows)
}

// wantSucceeded requires that the cluster has exactly the jobs with some names, and that they have written their rows.
func wantSucceeded(t *testing.T, c *coordinators, rows map[string]int64) {
	t.Helper()
	client := c.jobs(c.leader())
	var jobs []model.JobStatus
	await(t, "the list of jobs", func() bool {
		var err error
		jobs, err = client.List(t.Context())
		return err == nil
	})
	got := map[string]int64{}
	for _, listed := range jobs {
		j, err := client.Get(t.Context(), listed.Job)
		if err != nil || j.Receipt == nil || j.Receipt.State != model.JobSucceeded {
			t.Fatalf("got %+v (%v), want the receipt of a job that has succeeded", j, err)
		}
		got[j.Spec.Name] += j.Receipt.RowsOut
	}
	if !maps.Equal(got, rows) {
		t.Fatalf("the jobs have written the rows %v, want %v", got, rows)
	}
}

// expectNoRequests makes a server of the test every store and catalog that a sample names. It reports each request.
func expectNoRequests(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("got %s %s, want no request for jobs that have ended", r.Method, r.URL)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(server.Close)
	s3test.Env(t, server.URL)
	t.Setenv("PYICEBERG_CATALOG__PROD__URI", server.URL)
	for _, name := range []string{"STORAGE_EMULATOR_HOST", "GCE_METADATA_HOST"} {
		t.Setenv(name, strings.TrimPrefix(server.URL, "http://"))
	}
}

// untar unpacks a compressed archive into a new directory, and returns the directory.
func untar(t *testing.T, name string) string {
	t.Helper()
	packed, err := os.ReadFile(unzip(t, name))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for files := tar.NewReader(bytes.NewReader(packed)); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(files)
		path := filepath.Join(dir, header.Name)
		if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}
