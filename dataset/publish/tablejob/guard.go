package tablejob

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// Before its version 0 a Delta table is a plain directory, and plain readers would take its files for a dataset. So
// these files are staged. They cannot get their names at once, so from before the first of them until the commit or the
// undo, a guard is next to them: a file that has the name of a Parquet file and is none, on which such readers fail.
// Each partition has one, because a reader with a filter opens only the files of some partitions.
//
// Names that readers skip would need no guard. But a pattern such as **/*.parquet also matches names that begin with an
// underscore, and VACUUM never removes them.

const guardText = "This directory is not complete: a job of Sluice creates a Delta table in it, or has died doing that.\n" +
	"Repeat the job, or run `sluice gc` on the table. This file keeps other programs from reading a part of the rows.\n"

// guardsAtOnce is the number of guards that are written concurrently.
const guardsAtOnce = 16

// guardsOf returns the paths of the guards below the directory of the data files; none if the job needs none. Their
// name contains the id of the change, as WithoutFilesOfJobs requires.
func guardsOf(plan *Plan, files *newFiles) []string {
	if !plan.createsDelta() {
		return nil
	}
	name := tableformat.GuardName(plan.Change.ID)
	guards := lists.Of(files.Staged, func(f model.StagedFile) string { return path.Join(path.Dir(f.Final), name) })
	slices.Sort(guards)
	return slices.Compact(guards)
}

// placeGuards writes the guards durably, if the job needs any.
func (r record) placeGuards(ctx context.Context, plan *Plan, files *newFiles) error {
	dir := strings.TrimSuffix(plan.DataDir, "/") + "/"
	locations := lists.Of(guardsOf(plan, files), func(guard string) string { return dir + guard })
	if len(locations) == 0 {
		return nil
	}
	err := parallel.Each(ctx, guardsAtOnce, len(locations), func(i int) error {
		if err := r.store.CreateInPlace(ctx, locations[i], []byte(guardText)); !errors.Is(err, fs.ErrExist) {
			return err
		}
		return nil
	})
	if err != nil {
		return err
	}
	planned, err := r.has(ctx, planSuffix)
	if err == nil && !planned { // no cleanup follows
		return errors.Join(r.ended(), r.store.Remove(ctx, locations...))
	}
	return err
}

func (r record) removeGuards(ctx context.Context, plan *Plan, staged staging) error {
	if !plan.createsDelta() {
		return nil
	}
	var files newFiles
	if _, err := r.read(ctx, filesSuffix, &files); err != nil {
		return err
	}
	guards := slices.DeleteFunc(guardsOf(plan, &files), func(guard string) bool { return !filepath.IsLocal(guard) })
	if len(guards) == 0 {
		return nil
	}
	return staged.Discard(ctx, guards)
}
