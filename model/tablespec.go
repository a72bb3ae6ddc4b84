package model

import (
	"strings"
	"time"
)

// FormatDelta is the format of an output that is a Delta table. The job creates it if it is missing.
const FormatDelta Format = "delta"

// MaxReplans is how often a job is planned again because another writer has changed its table.
const MaxReplans = 3

// InCatalog returns the name of the table if an input or the output of the job is one in its catalog.
func (s *JobSpec) InCatalog(path string) (name string, ok bool) {
	name, ok = TableName(path)
	return name, ok && s.Catalog != ""
}

// NamesOutTable reports whether the options show that the output is a table. A directory can be one nevertheless.
func (s *JobSpec) NamesOutTable() bool {
	_, ok := s.InCatalog(s.Out)
	return ok || s.Format == FormatDelta
}

// WritesParquet reports whether the files of the output are Parquet files.
func (s *JobSpec) WritesParquet() bool { return s.Format == FormatParquet || s.Format == FormatDelta }

// PlansFileSize reports whether the user has not set TargetFileSize, so that the size of a table applies.
func (s *JobSpec) PlansFileSize() bool {
	return s.TargetFileSize == DefaultTargetFileSize && s.defaulted("target_file_size")
}

// Expires returns the age from which on the job expires snapshots. ok is false if it expires none.
func (s *JobSpec) Expires() (age time.Duration, ok bool) { return parseAge(s.ExpireSnapshots) }

// expirySteps is the number of steps into which a schedule divides the age of ExpireSnapshots.
const expirySteps = 24

// ExpiresBefore returns the time before which a snapshot must have stopped being current to expire; zero if the job
// expires none. An expiry reads the manifests of all remaining snapshots, however few end. So for a job that is
// repeated often, the time advances in steps: of 7 hours for 7d.
func (s *JobSpec) ExpiresBefore(now time.Time) time.Time {
	age, expires := s.Expires()
	if !expires {
		return time.Time{}
	}
	if _, repeated := s.QuietTime(); repeated {
		return now.Add(-age).Truncate(age / expirySteps)
	}
	return now.Add(-age)
}

// Replanned returns the job that is planned again after another writer has changed its table.
func (s JobSpec) Replanned(end JobStatus) (next JobSpec, ok bool) {
	if end.State != JobFailed || end.Failure == nil || !end.Failure.Stale || s.Replans >= MaxReplans {
		return s, false
	}
	s.Replans++
	return s, true
}

// validateTables checks the options for tables.
func (s *JobSpec) validateTables(bad func(field, format string, a ...any)) {
	switch {
	case s.OutTable == "":
	case s.Catalog == "":
		bad("catalog", "the catalog of the table %s is missing: give glue, its URI, or its name in .pyiceberg.yaml",
			s.OutTable)
	case s.Out != TablePrefix+s.OutTable && !strings.Contains(s.Out, "://"): // that is the location of a table in Glue
		bad("out_table", "a job has one output: remove it, or --out")
	}
	if strings.ContainsAny(s.Catalog, "@?#") {
		bad("catalog", "the URI has a user or parameters, and every user who may list jobs could read them: "+
			"put the catalog and its secrets into .pyiceberg.yaml or PYICEBERG_CATALOG__* variables, and give its name")
	}
	if _, inCatalog := s.InCatalog(s.Out); inCatalog && s.Format != FormatParquet {
		bad("format", "Sluice writes Parquet files to a table in a catalog: remove it")
	}
	_, expires := s.Expires()
	switch {
	case s.ExpireSnapshots == "":
	case !expires:
		bad("expire_snapshots", "%q: want a time with its unit, such as 7d or 12h", s.ExpireSnapshots)
	case s.Mode != ModeCompact && !s.Compact:
		bad("expire_snapshots", "it is an option of `sluice compact`, and of --new --compact: remove it")
	}
	switch _, ok := parseAge(s.RemoveOrphans); {
	case s.RemoveOrphans == "":
	case !ok:
		bad("remove_orphans", "%q: want a time with its unit, such as 3d or 36h", s.RemoveOrphans)
	case s.Mode != ModeCompact || s.ChangesRows():
		bad("remove_orphans", "it is an option of `sluice keep`, and of `sluice compact` without --unique-by: remove it")
	}
	if s.CleanLog && s.ExpireSnapshots == "" {
		bad("clean_log", "a commit is removed only after its files have expired: add --expire-snapshots, such as 7d")
	}
	if s.AsOf != "" && s.Mode == ModeCompact {
		bad("as_of", "%s reads the current state of a table: remove it", s.inPlaceNoun())
	}
}
