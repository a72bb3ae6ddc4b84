package tablejob

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
)

// Before its version 0 a Delta table is a plain directory, and plain readers would take its files for a dataset. So
// these files are staged. They cannot get their names at once, so from before the first of them until the commit or the
// undo, a guard is next to them: a file that has the name of a Parquet file and is none, on which such readers fail.
//
// Names that readers skip would need no guard. But a pattern such as **/*.parquet also matches names that begin with an
// underscore, and VACUUM never removes them.

const guardText = "This directory is not complete: a job of Sluice creates a Delta table in it, or has died doing that.\n" +
	"Repeat the job, or run sluice gc on the directory. This file keeps other programs from reading a part of the rows.\n"

// guardOf returns the path of the guard below the directory of the data files; "" if the job needs none. The name
// contains the id of the change, as WithoutFilesOfJobs requires.
func guardOf(plan *Plan, files *newFiles) string {
	if !plan.createsDelta() || len(files.Staged) == 0 {
		return ""
	}
	return path.Join(path.Dir(files.Staged[0].Final), "incomplete-"+plan.Change.ID+".parquet")
}

// placeGuard writes the guard durably, if the job needs one.
func (r record) placeGuard(ctx context.Context, plan *Plan, files *newFiles) error {
	guard := guardOf(plan, files)
	if guard == "" {
		return nil
	}
	location := strings.TrimSuffix(plan.DataDir, "/") + "/" + guard
	if err := r.store.CreateInPlace(ctx, location, []byte(guardText)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	planned, err := r.has(ctx, planSuffix)
	if err == nil && !planned { // no cleanup follows
		return errors.Join(r.ended(), r.store.Remove(ctx, location))
	}
	return err
}

func (r record) removeGuard(ctx context.Context, plan *Plan, staged staging) error {
	if !plan.createsDelta() {
		return nil
	}
	var files newFiles
	if _, err := r.read(ctx, filesSuffix, &files); err != nil {
		return err
	}
	if guard := guardOf(plan, &files); filepath.IsLocal(guard) {
		return staged.Discard(ctx, []string{guard})
	}
	return nil
}
