// Package loss refuses a job that would lose something which its user has not asked to remove. It judges what the job
// replaces and what it reads, so a rule holds for every verb.
//
// Check is the gate that every job with plain files passes before its tasks run. Two things cannot wait for it:
//
//	KeptApart    lets an overwrite write its files again one by one, which decides its tasks
//	OneDataset   precedes a search for keys or for a condition, which would mistake the rows of several tables for those
//	             of one, and could end the job without a replacement; Searched judges the partitions that it opens
//
// A table needs neither: the names of its files mean nothing, and its snapshot states which of them are one dataset.
package loss

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Change is what a job reads and replaces.
type Change struct {
	// Survey is that of the rows which the job writes.
	*survey.Survey
	// Given is the job before the survey has completed it. It has the inputs of its queries.
	Given *compiled.Job
	// Inputs are the surveys of the files that the job reads: those of its queries, or else Survey.
	Inputs []*survey.Survey
	// AwaitsRows states that queries have yet to compute the rows, so the partitions that get some are not known.
	AwaitsRows bool
	// NewRows returns about how many rows the job writes, or removal.Unknown. It may read the input.
	NewRows func() int64

	// Dir is the output, and Old has all its files. Both are empty if it could not be listed.
	Dir         string
	Old         []layout.OldFile
	Replacement *layout.Replacement
	// File is the old output of a job that writes a single file.
	File File
}

// File is a single file that a job replaces. Its Path is "" if there is none.
type File struct {
	parquet.Found
	// Input is the path by which the job reads the file, or "".
	Input string
	// AllowsLoss is the option allow_loss of the job.
	AllowsLoss bool
}

// gate has the state of Check.
type gate struct {
	Change
	fs    vfs.FS
	notes model.Notes
}

// Check refuses a change, or returns notes about what the output loses besides rows.
func Check(ctx context.Context, fsys vfs.FS, c Change) (model.Notes, error) {
	g := &gate{Change: c, fs: fsys}
	for _, rule := range []func(context.Context) error{
		g.checkPatterns, g.checkBuckets, g.checkDirectories, g.checkProject, g.checkUnread, g.checkPartitions,
		g.checkNames, g.checkNamedByValue, g.checkErrorText,
	} {
		if err := rule(ctx); err != nil {
			return nil, err
		}
	}
	return slices.Concat(g.droppedColumns(), g.flattening(ctx), g.notes), nil
}

// replacesAll reports whether the job replaces the whole dataset, whatever the names of its files are.
func (g *gate) replacesAll() bool { return g.Replacement.Spares && g.Replacement.Names == "" }

// inReplaced returns the test for the partitions that a job replaces, if these are not all.
func (g *gate) inReplaced(ctx context.Context) (_ func(file string) bool, err error) {
	known := *g.Survey
	if g.Replacement.Scope == layout.ScopeWritten {
		if known.Dropped.Written, err = g.Rows().DirectoriesOfNewRows(ctx, g.Partitioning.Rule.Periods); err != nil {
			return nil, err
		}
	}
	isDropped, err := known.InDropped()
	return func(file string) bool {
		dropped, _ := isDropped(file) // the publication reports an error
		return dropped
	}, err
}
