package model

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/weburl"
)

// Changed selects what a job with JobSpec.New does with a file that was read before and has other content now.
type Changed string

// With ChangedAside the file is set aside. With ChangedRead all its rows are read, also those that were read before.
const (
	ChangedAside Changed = "aside"
	ChangedRead  Changed = "read"
)

// Duplicates selects what a job with JobSpec.New does with a file whose content was read under another name.
type Duplicates string

// With DuplicatesSkip the file is reported and not read. With DuplicatesRead it is read, also if an earlier job has
// skipped it.
const (
	DuplicatesSkip Duplicates = "skip"
	DuplicatesRead Duplicates = "read"
)

// DefaultSettle is the default of JobSpec.Settle.
const DefaultSettle = 30 * time.Second

// NotMoved is the value of JobSpec.MovedFrom for files that only look like those of another input.
const NotMoved = "none"

// MaxSetAside is the number of files that a receipt names as set aside, and as duplicates.
const MaxSetAside = 100

// LandingReceipt is what a job with JobSpec.New has found in its input, apart from the files that it has read.
type LandingReceipt struct {
	ReadList string `json:"read_list"` // the directory of the read list
	// Version is the number of the list's version that counts after the job; 0 if there is none yet.
	Version  int64 `json:"version"`
	Known    int64 `json:"files_known"`    // files that earlier jobs have read
	Settling int64 `json:"files_settling"` // files that changed too recently; a later job reads them
	Marked   int64 `json:"files_marked"`   // files that FromNow has marked as read
	// NumSetAside counts the files that are new or changed and were not read. SetAside has the first MaxSetAside.
	NumSetAside int64      `json:"files_set_aside"`
	SetAside    []SetAside `json:"set_aside,omitempty"`
	// NumDuplicates counts the files that this job has found to have known content. Duplicates has the first MaxSetAside.
	NumDuplicates int64      `json:"files_duplicate"`
	Duplicates    []SetAside `json:"duplicates,omitempty"`
}

// SetAside is an input file that was not read, and the reason.
type SetAside struct {
	Path string `json:"path"`
	Why  string `json:"why"`
	// Command is the command line that Why recommends. If it applies to several files, only the first one has it.
	Command string `json:"command,omitempty"`
	// Values are the parts of Why that come from the data.
	Values Values `json:"values,omitempty"`
}

// SettleTime returns how long a file must be unchanged before a job with New reads it.
func (s *JobSpec) SettleTime() time.Duration {
	if d, ok := ParseDuration(s.Settle); ok {
		return d
	}
	return DefaultSettle
}

// LandingZone returns the paths in which a job with New looks for new files.
func (s *JobSpec) LandingZone() []string {
	if s.NewInput != "" {
		return s.Inputs[s.NewInput]
	}
	return s.Input
}

// normalizeLanding sets the defaults of a job that reads new files.
func (s *JobSpec) normalizeLanding() {
	s.New = s.New || s.FromNow || s.Again || s.NewInput != ""
	if s.New && s.NewInput == "" && len(s.Inputs) == 1 {
		s.NewInput = slices.Collect(maps.Keys(s.Inputs))[0]
	}
	if s.New {
		s.Mode = cmp.Or(s.Mode, ModeAppend)
		setDefault(s, mergeSchemaKey, &s.MergeSchema, true)
	}
}

// validateLanding checks the options of a job that reads new files.
func (s *JobSpec) validateLanding(bad func(field, format string, a ...any)) {
	if field, problem := s.unfitForQueries(); field != "" { // the other checks would recommend --again
		bad(field, "%s", problem)
		return
	}
	if len(s.AsTheyAre) > 0 && !s.Again && !s.FromNow {
		bad("as_they_are", "it names files whose rows a job replaces: add --again")
	}
	if s.AllowLoss && !s.Again && s.Mode != ModeOverwrite && s.Mode != ModeOverwritePartitions {
		bad("allow_loss", "it is for jobs that replace rows: add --again or --mode overwrite, or remove it")
	}
	if s.KeepOptions && !s.Again {
		bad("keep_options", "it is for jobs that read files again: add --again, or remove it")
	}
	if !s.New {
		for field, value := range map[string]string{
			"read_list": s.ReadList, "changed": string(s.Changed), "settle": s.Settle, "moved_from": s.MovedFrom,
			"duplicates": string(s.Duplicates),
		} {
			if value != "" {
				bad(field, "it is for jobs that read only new files: add --new")
			}
		}
		return
	}
	switch {
	case s.Mode.Removes():
		bad("mode", "%s would replace the rows of the files that were read before, and --new does not read "+
			"these again: remove --mode; --again --where replaces partitions, and without --new the job writes "+
			"everything again", s.givenMode())
	case s.Mode != ModeAppend:
		bad("mode", "--new adds rows to the output, which mode %s does not: remove --mode", s.Mode)
	}
	if i := slices.IndexFunc(s.LandingZone(), weburl.Is); i >= 0 {
		bad("new", "it lists a directory, and %s is one file on a web server: remove it", weburl.Name(s.LandingZone()[i]))
	}
	if slices.Contains(s.LandingZone(), "-") {
		bad("new", "standard input has no files that could be remembered: use --mode %s instead", s.addingVerb())
	}
	if s.NoFsync {
		bad("no_fsync", "not with --new: after a power failure files could count as read whose rows are lost")
	}
	if s.Changed != "" && s.Changed != ChangedAside && s.Changed != ChangedRead {
		bad("changed", "%q: want aside or read", s.Changed)
	}
	if s.Duplicates != "" && s.Duplicates != DuplicatesSkip && s.Duplicates != DuplicatesRead {
		bad("duplicates", "%q: want skip or read", s.Duplicates)
	}
	if _, ok := parseAge(s.Settle); s.Settle != "" && !ok {
		bad("settle", "%q: want a time such as 30s or 5m, or 0", s.Settle)
	}
	isURL := strings.Contains(s.ReadList, "://") && !strings.HasPrefix(s.ReadList, "file:")
	if store, _, _ := SplitURL(s.ReadList); isURL && store == "" {
		bad("read_list", "%s cannot be written: want a directory or the URL of an object store", s.ReadList)
	}
	s.validateAgain(bad)
}

// NotAgainWithQueries is the reason why no job with Again can rebuild the rows that a query has written.
const NotAgainWithQueries = "the rows of a query cannot be rebuilt from the read list: run the query without --new, " +
	"and with --mode overwrite_partitions"

// unfitForQueries returns the option that keeps a job with Stages from reading only new files, and the reason.
func (s *JobSpec) unfitForQueries() (field, problem string) {
	_, isInput := s.Inputs[s.NewInput]
	switch {
	case s.NewInput != "" && !isInput:
		return "new_input", s.NewInput + " is none of the inputs: want the name of the one whose new files are read"
	case len(s.Stages) == 0:
	case s.Again:
		return "again", NotAgainWithQueries
	case s.KeepOptions:
		return "keep_options", NotAgainWithQueries
	case s.AllowLoss && s.New:
		return "allow_loss", NotAgainWithQueries
	case len(s.AsTheyAre) > 0 && !s.FromNow:
		return "as_they_are", "a query can only mark these files as read: add --from-now"
	case !s.New:
	case s.NewInput == "" && len(s.Inputs) > 1:
		return "new_input", "name the input whose new files are read; the others are lookup tables, and are read whole"
	case s.Upserts() && len(s.NewestBy) == 0:
		return "newest_by", "the result of a query does not keep the order of the new files, so an upsert with --new " +
			"needs the column that orders the changes, such as --newest-by updated_at"
	case s.Mode != ModeAppend:
		return "mode", "a query with --new appends or upserts: remove --mode"
	}
	return "", ""
}

// NotAgainInTables is the reason why a job with Again cannot write a table.
const NotAgainInTables = "it is only for plain files: run the job with --new, and then replace partitions of the table " +
	"with --mode overwrite_partitions --where"

func (s *JobSpec) validateAgain(bad func(field, format string, a ...any)) {
	switch {
	case !s.Again:
	case s.FromNow:
		bad("again", "it reads the files of the list, and --from-now reads none: remove one of them")
	case s.NamesOutTable():
		bad("again", "%s", NotAgainInTables)
	case len(s.PartitionBy) == 0 && len(s.AsTheyAre) == 0 && !s.KeepOptions:
		bad("again", "this option reloads whole partitions: name the partition columns with --partition-by, as in the "+
			"jobs with --new; if the output has no partitions, name the files that have changed with --as-they-are")
	case s.Where == "" && len(s.AsTheyAre) == 0 && len(s.PartitionBy) > 0: // otherwise the plan names the partitions
		bad("again", "select the partitions to replace with --where, such as \"%s = '...'\"",
			DirectoryColumn(s.PartitionBy[0]))
	case s.Changed == ChangedRead:
		bad("changed", "not with --again: remove --changed, and name the files that have changed with --as-they-are")
	case s.Duplicates == DuplicatesRead:
		bad("duplicates", "--again reads only files that were read before: remove --duplicates")
	case s.OnBadFile != BadFileFail:
		bad("on_bad_file", "not with --again, which would remove the rows of a skipped file from the output: remove it")
	}
}

// checkingFirst returns the job that reads all new files before it begins, and sets aside those that cannot be read,
// after this job has failed because of one. ok is false for any other job or result.
func (s JobSpec) checkingFirst(end JobStatus) (next JobSpec, ok bool) {
	if !s.New || s.Again || s.OnBadFile != BadFileFail || end.State != JobFailed || end.Failure == nil {
		return s, false
	}
	// DuckDB reads local Parquet files itself, so a damaged page is a failure of the query.
	if reason := end.Failure.Reason; reason != ReasonInput && reason != ReasonProgram {
		return s, false
	}
	s.OnBadFile = BadFileLeave
	return s, true
}
