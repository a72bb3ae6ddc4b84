package main

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// tableOf returns the name of the table in a catalog that the argument of compact, delete or gc names. An argument with
// a slash is a directory.
func tableOf(arg, catalog string) (name string, ok bool) {
	name, marked := model.TableName(arg)
	return name, catalog != "" && (marked || !strings.Contains(arg, "/"))
}

// markDelta sets the format of a job that is valid only because its output is a Delta table, which has its own
// partitions.
func markDelta(ctx context.Context, s *model.JobSpec) {
	lacksLayout := !s.HasLayout() && len(s.Stages) == 0
	lacksColumns := (s.Mode == model.ModeOverwritePartitions || s.ReplaceWhere != "") && len(s.PartitionBy) == 0
	needsTable := lacksLayout || lacksColumns
	writes := s.Out != "" && s.Basic().Mode != model.ModeCompact && !s.SingleFile
	writesParquet := s.Format == "" || s.Format == model.FormatParquet
	if needsTable && writes && writesParquet && work.IsDelta(ctx, vfs.OS, s.Out) {
		s.Format = model.FormatDelta
	}
}

// checkTables refuses a catalog without a table, and a table without a catalog. Such a job would take the name of the
// table for a directory.
func checkTables(s *model.JobSpec) error {
	if s.Format == model.Format(model.TableIceberg) {
		return &model.SpecError{Field: "format", Problem: "an Iceberg table has a name in a catalog: remove the option, " +
			"and give --out-table and --catalog in place of --out"}
	}
	paths := append([]string{s.Out}, s.Input...)
	for _, name := range slices.Sorted(maps.Keys(s.Inputs)) {
		paths = append(paths, s.Inputs[name]...)
	}
	named := slices.DeleteFunc(paths, func(path string) bool { return !strings.HasPrefix(path, model.TablePrefix) })
	if s.Catalog != "" && s.OutTable == "" && len(named) == 0 {
		advice := "write an input as table:db.events and an output as --out-table db.events"
		if s.Basic().Mode == model.ModeCompact {
			advice = "give a name such as db.events in place of the directory"
		}
		return &model.SpecError{Field: "catalog",
			Problem: "the job uses no table of this catalog: " + advice + ", or remove the option; Delta tables need no " +
				"catalog"}
	}
	for _, path := range named {
		if s.Catalog == "" && isMissing(path) {
			return &model.SpecError{Field: "catalog", Problem: path + " is a table, so it needs a catalog: give " +
				"glue, the URI of an Iceberg catalog, or the name that it has in .pyiceberg.yaml"}
		}
	}
	return nil
}

// checkExpiry refuses a schedule that would add rows to plain files, and then fail to expire their snapshots.
func checkExpiry(ctx context.Context, s *model.JobSpec) error {
	if !s.Compact || s.ExpireSnapshots == "" || s.NamesOutTable() || work.IsDelta(ctx, vfs.OS, s.Out) {
		return nil
	}
	return &model.SpecError{Field: "expire_snapshots", Problem: s.Out + " is no table that this process can read, so it " +
		"has no snapshots: remove the option, or add --format delta"}
}

// checkDirectory returns an error if the argument of a command is no directory, and may be the name of a table.
func checkDirectory(arg string) error {
	if strings.Contains(arg, "/") || !strings.Contains(arg, ".") || !isMissing(arg) {
		return nil
	}
	return usagef("the directory %s does not exist; if it is the name of a table, give --catalog", arg)
}

func isMissing(path string) bool {
	_, err := vfs.OS.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}
