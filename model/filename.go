package model

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// FileName is a pattern for the names of output files. {task} is the number of the partition if
// partitions are numbered, else the number of the task that wrote the file. {file} is the number of the file among
// those of the task in a directory, and {uuid} the UUID of the job. {value} is the value of the partition column, which
// then makes no directories, and {input} the name of the input file. A known ending selects the format.
// Empty means DefaultFileName.
type FileName string

// DefaultFileName is the pattern that Spark uses.
const DefaultFileName FileName = "part-{task}-{uuid}.c{file}"

// maxFileNameText keeps names, including codec and extension, below the limit of 255 bytes of most file systems.
const maxFileNameText = 150

// Validate returns an error for an invalid pattern. The files of a partition must be sorted by name. Whether two files
// get the same name is known only when they are written.
func (p FileName) Validate() error {
	task, file := strings.Index(string(p), "{task}"), strings.Index(string(p), "{file}")
	text := string(p)
	for _, part := range []string{"{task}", "{uuid}", "{file}", ValuePart, InputPart} {
		if strings.Count(text, part) > 1 {
			return fmt.Errorf("it may contain %s only once", part)
		}
		text = strings.Replace(text, part, "", 1)
	}
	switch {
	case file >= 0 && task > file:
		return errors.New("{task} must come before {file}, so that the files of a partition are sorted by name")
	case strings.ContainsAny(text, "{}"):
		return errors.New("the only words in braces are {task}, {uuid}, {file}, {input} and {value}, " +
			"which is the value of the column in --partition-by")
	case strings.HasPrefix(string(p), "_") || strings.HasPrefix(string(p), "."):
		return errors.New("readers ignore files whose names begin with _ or a dot")
	case strings.Contains(text, "/"):
		return errors.New("it must not contain a slash: use --partition-by to write directories")
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return errors.New("it must not contain control characters")
	case len(text) > maxFileNameText:
		return fmt.Errorf("longer than %d bytes", maxFileNameText)
	}
	return nil
}

// has reports whether the names have a part, such as {uuid}.
func (p FileName) has(part string) bool { return p == "" || strings.Contains(string(p), part) }

// LacksUUID reports whether other jobs with the pattern write the same names.
func (p FileName) LacksUUID() bool { return !p.has("{uuid}") }

// IsNumbered reports whether a partition can have any number of files, from any number of tasks.
func (p FileName) IsNumbered() bool { return p.has("{task}") && p.has("{file}") }

// HasTask reports whether the pattern tells the files of numbered partitions apart.
func (p FileName) HasTask() bool { return p.has("{task}") }

// IsPartial reports whether the pattern lacks {task}, {file} or {uuid}, so that two files can get the same name, or
// takes names from the data.
func (p FileName) IsPartial() bool {
	return p.LacksUUID() || !p.IsNumbered() || p.FromData()
}

// UUIDInTables is the reason why a job that writes a table refuses a partial pattern.
const UUIDInTables = "the names of a table's files need {task}, {file} and {uuid}, because other writers add files, too"

// validateFileName refuses an invalid pattern, and one that is certain to give two files the same name.
func (s *JobSpec) validateFileName(bad func(field, format string, a ...any)) {
	p := s.FileName
	refuse := func(why any) { bad("file_name", "%q: %v", p, why) }
	store, _, _ := SplitURL(s.Out)
	switch err := p.Validate(); {
	case err != nil:
		refuse(err)
	case !p.IsPartial():
	case s.problemOfDataNames() != "":
		refuse(s.problemOfDataNames())
	case s.NamesOutTable():
		refuse(UUIDInTables)
	case s.New || s.Mode == ModeCompact || s.SparkTable != "":
		refuse("a job with --new or --spark-table, and " + s.inPlaceNoun() + ", need {task}, {file} and {uuid} in it")
	case s.N > 1 && !p.has("{task}"):
		refuse(fmt.Sprintf("it gives the files of %d partitions the same name: add {task}", s.N))
	case p.LacksUUID() && store != "":
		refuse("in an object store it needs {uuid}, by which the objects of a job that has died are found; " +
			"--single-file writes one object with any name")
	case p.LacksUUID() && s.AppendsOnce():
		refuse("an append with --key needs {uuid} in it, by which the files of the key are found")
	}
}

// Of returns the name of a file. It leaves {value} and {input} as they are.
func (p FileName) Of(task, file int, uuid string) string {
	return strings.NewReplacer(
		"{task}", fmt.Sprintf("%05d", task), "{uuid}", uuid, "{file}", p.counter(file),
	).Replace(string(cmp.Or(p, DefaultFileName)))
}

// LateCounter matches {file} from the 1,001st file on. Its group has the digits.
const LateCounter = `z?(999\d{5,})`

// counter returns {file}. Names must sort by their number, so 999 is followed by 999, the number of digits and the
// number: 99941000. Files with these names exist, so the form must not change.
func (p FileName) counter(file int) string {
	if file < 1000 {
		return fmt.Sprintf("%03d", file)
	}
	late := fmt.Sprintf("999%d%d", len(strconv.Itoa(file)), file)
	if _, rest, _ := strings.Cut(string(p), "{file}"); rest >= "0" { // no digits sort after 999_ or 999a
		return "z" + late
	}
	return late
}
