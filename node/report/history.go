// Package report reports ended jobs to a history and to a receiver of traces.
//
// It is internal to Sluice. Programs use package client.
package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// History is the history of a command, or of a program that calls package client.
type History struct {
	Place   string        // a directory or a URL; "" for no history
	Keep    time.Duration // 0 is history.DefaultKeep
	Command []string      // the command line; may be nil
	Cluster bool          // the job runs on a cluster
	// Execution is the one that the user has chosen; "" for the default.
	Execution model.Execution
}

// Check makes the place absolute. It returns an error if the place cannot be that of a history, or is located in a
// dataset of the job: readers would take its files for data. spec is empty if the job is not known.
func (h *History) Check(spec model.JobSpec) (err error) {
	if h.Place == "" {
		return nil
	}
	if h.Place, err = storage.Absolute(h.Place); err != nil {
		return err
	}
	_, _ = spec.WithPaths(func(key, path string) (string, error) { // the job reports paths that are invalid
		abs, invalid := storage.Absolute(path)
		below, inside := strings.CutPrefix(h.Place+"/", strings.TrimSuffix(abs, "/")+"/")
		read := (key == "input" || key == "inputs") && filenames.Classify(below+"a.json") == filenames.Data
		if invalid == nil && inside && (key == "out" || read) {
			err = model.Failf(model.ReasonUser,
				"%s is located in the dataset %s, whose readers would take its files for data: choose a place next to it",
				h.Place, path)
		}
		return path, nil
	})
	return err
}

// Idle reports whether a run of a schedule had nothing to do. Such a run is not reported, as on a cluster.
func Idle(run *model.JobStatus) bool { return run.Receipt != nil && run.Receipt.Nothing != "" }

// addTimeout limits the time by which a history delays the end of a command.
const addTimeout = 10 * time.Second

// Add stores the record of an ended job and removes old records, also if ctx is cancelled. If that fails it adds a note
// to the receipt, and returns the note. The result of the job does not change. A schedule has no record: its runs have.
func (h *History) Add(ctx context.Context, st *model.JobStatus) (note string) {
	if h.Place == "" || !st.State.Terminal() || st.Schedule != nil {
		return ""
	}
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), addTimeout,
		fmt.Errorf("it has not answered within %v", addTimeout))
	defer cancel()
	r := record(*st)
	r.Command, r.Cluster = h.Command, h.Cluster
	r.Execution = h.Execution
	var tidyErr error
	w, err := history.OpenWriter(h.Place, cmp.Or(h.Keep, history.DefaultKeep))
	if err == nil {
		if err = w.Add(ctx, r); err == nil {
			tidyErr = w.Tidy(ctx)
		}
		tidyErr = errors.Join(tidyErr, w.Close())
	}
	switch {
	case err != nil:
		note = "the job has no record in the history: " + err.Error()
	case tidyErr != nil:
		note = "old records were not removed from the history: " + tidyErr.Error()
	default:
		return ""
	}
	st.AddNotes(model.CodeHistory.Note(note))
	return note
}

func record(st model.JobStatus) *history.Record {
	r := history.Of(st)
	r.RemoveValues()
	if host, err := os.Hostname(); err == nil { // else the record has none
		r.Host = host
	}
	return &r
}

// Cluster is the history of a coordinator. It implements coordinator.History.
type Cluster struct{ *history.Writer }

// Add implements coordinator.History.
func (c Cluster) Add(ctx context.Context, jobs []model.JobStatus) error {
	return c.Writer.Add(ctx, lists.Of(jobs, func(st model.JobStatus) *history.Record {
		r := record(st)
		r.Cluster = true
		return r
	})...)
}
