package survey_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/input"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// watchedFS records the files of days that are opened, and refuses those that have "locked" in their names.
type watchedFS struct {
	vfs.FS
	opened sync.Map
}

func (w *watchedFS) Open(name string) (vfs.File, error) {
	if strings.Contains(filepath.Base(filepath.Dir(name)), "=") {
		w.opened.Store(name, true)
	}
	if strings.HasPrefix(filepath.Base(name), "locked") {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	}
	return w.FS.Open(name)
}

func (w *watchedFS) count() (n int) {
	for range w.opened.Range {
		n++
	}
	return n
}

// days returns a file with the same content for each day from 100 on. The pattern of the path has the day.
func days(n int, pattern, content string) plantest.Files {
	files := plantest.Files{}
	for day := range n {
		files[fmt.Sprintf(pattern, 100+day)] = content
	}
	return files
}

// opens describes the survey of a job: how many files tasks read, how many the plan has opened, and the columns.
func opens(r survey.Request) func(t *testing.T, options string) (any, error) {
	return func(t *testing.T, options string) (any, error) {
		w := &watchedFS{FS: vfs.OS}
		r.FS, r.Job = readfs.New(t.Context(), w, nil), *plantest.Job(t, options)
		s, err := input.Survey(t.Context(), r)
		if err != nil {
			return nil, err
		}
		return fmt.Sprintf("%d read, %d opened: %s", len(s.Files()), w.count(), plantest.Columns(s.Schema.Columns)), nil
	}
}

func TestOneOf500DaysOpensAtMost32Others(t *testing.T) {
	for name, content := range map[string]string{"a.parquet": "id bigint; 1", "a.csv": "id\n1\n", "a.json": `{"id":1}`} {
		t.Run(name, func(t *testing.T) {
			plantest.Enter(t, days(500, "in/day=%d/"+name, content))
			plantest.Cases{
				{"where: day = 301", "1 read, 33 opened: id bigint, day int"},
				{"where: id > 0 and day = 100", "1 read, 32 opened: id bigint, day int"},
				{"where: day = 7", "1 read, 32 opened: id bigint, day int"},
			}.Check(t, opens(survey.Request{}))
			plantest.Cases{{"where: day = 301", "1 read, 33 opened: id bigint, day bigint"}}.
				Check(t, opens(survey.Request{Purpose: schemas.ForRows}))
		})
	}
}

func TestWhichJobsLeaveOutFiles(t *testing.T) {
	plantest.Enter(t, days(70, "in/day=%d/a.parquet", "id bigint; 1"))
	plantest.Write(t, plantest.Files{"in/day=__HIVE_DEFAULT_PARTITION__/a.parquet": "id bigint; 1"})
	plantest.Cases{
		{"where: day = 101 or id = 1", "71 read..."},
		{"where: not (day <> 101 or id = 2)", "1 read, 33 opened..."},
		{"where: day is null", "1 read, 32 opened..."},
		{"where: day > 160", "9 read..."},
		{"where: day > 101", "71 read..."}, // the others are few and small
		{"where: day = 101, select: [id]", "1 read, 33 opened: id bigint"},
		{"where: day = 101, select: [day as d, id]", "1 read, 33 opened: d int, id bigint"},
		{"where: day = 101, merge_schema: true", "1 read, 71 opened..."},
		{"where: day = 101, prefer: file", "71 read..."},
		{"where: day = 101, type: [day=string]", "1 read, 33 opened: id bigint, day string"},
		{"where: day = 101, out: in, mode: overwrite", "71 read..."},
		{"where: day = 101 and other = 1", `user: where: ..."other"...`},
	}.Check(t, opens(survey.Request{}))
	plantest.Cases{{"where: day = 101", "71 read..."}}.Check(t, opens(survey.Request{ReplacesFile: true}))
	plantest.Cases{{"where: day in (150, 151)", "1 read..."}}.Check(t, func(t *testing.T, options string) (any, error) {
		quoted := strings.Replace(options, ": ", `: "`, 1) + `"`
		return opens(survey.Request{Purpose: schemas.ForRows, FirstFiles: 1})(t, quoted)
	})
}

// The second of 70 files is not in the sample.
func TestFilesThatAreLeftOutStillDecide(t *testing.T) {
	const job = "where: day = 103"
	for name, c := range map[string]struct {
		file, content string
		others        plantest.Files
		options, want string
	}{
		"the type of a directory": {"a.csv", "id\n1\n", plantest.Files{"in/day=101x/a.csv": "id\n1\n"}, job,
			"1 read, 32 opened: id bigint, day string"},
		"the form of a date": {"a.csv", "at\n03/04/2024\n", plantest.Files{"in/day=101/a.csv": "at\n13/04/2024\n"}, job,
			"1 read, 70 opened: at date, day int"},
		"the form of a number": {"a.csv", "id,v\n1,1.500\n", nil, job, "1 read, 70 opened..."},
		"a backslash":          {"a.csv", "id,v\n1,a\\\\b\n", nil, job, "1 read, 70 opened..."},
		"a selected field": {"a.json", `{"id":1}`, plantest.Files{"in/day=101/a.json": `{"id":1,"v":2}`},
			job + ", select: [v]", "1 read, 70 opened: v bigint"},
		// The directories suggest numbers, for which no day matches. So the first file is read, too.
		"the type in the files": {"a.parquet", "day string; x", nil, "where: day < '99' and day > '166'",
			"4 read...: day string"},
		"an empty text": {"a.parquet", "day string; x",
			plantest.Files{"in/day=__HIVE_DEFAULT_PARTITION__/a.parquet": "day string; "}, job, "2 read..."},
		"a day without rows": {"a.parquet", "id int; 1", plantest.Files{"in/day=103/a.parquet": "id int"}, job,
			"2 read, 33 opened..."},
		"no permission": {"a.parquet", "id int; 1", plantest.Files{"in/day=099/locked.parquet": "id int; 1"}, job,
			"1 read..."},
	} {
		t.Run(name, func(t *testing.T) {
			plantest.Enter(t, days(70, "in/day=%d/"+c.file, c.content))
			plantest.Write(t, c.others)
			got, err := opens(survey.Request{})(t, c.options)
			plantest.Want(t, got, err, c.want)
		})
	}
}

func TestOnlyTheDamageOfWantedDaysStopsAJob(t *testing.T) {
	for _, n := range []int{3, 70} {
		plantest.Enter(t, days(n, "in/day=%d/a.parquet", "id int; 1"))
		plantest.Write(t, plantest.Files{"in/day=999/a.parquet": "PAR1 is still being written"})
		plantest.Cases{
			{"where: day = 101", "1 read..."},
			{"where: day = 999", "input: ...day=999/a.parquet..."},
			{"where: day = 101, merge_schema: true", "input: ...day=999/a.parquet..."},
		}.Check(t, opens(survey.Request{}))
	}
}

func TestTheDescriptionShowsAColumnThatTheSampleLacks(t *testing.T) {
	rows := "id,day\n"
	for day := range 70 {
		if day != 1 {
			rows += fmt.Sprintf("1,%d\n", 100+day)
		}
	}
	plantest.Enter(t, plantest.Files{"a.csv": rows, "b.csv": "id,v,day\n1,x,101\n"})
	plantest.Run(t, "input: [a.csv], out: in, partition_by: [day], no_fsync: true")
	plantest.Cases{{"where: day = 104", "1 read, 3...: id bigint, day int"}}.Check(t, opens(survey.Request{}))
	plantest.Run(t, "input: [b.csv], out: in, partition_by: [day], mode: append, merge_schema: true")
	plantest.Cases{{"where: day = 104", "1 read, 70 opened: id bigint, v string, day int"}}.
		Check(t, opens(survey.Request{}))
}

func TestArchivedFilesAreNotInTheSample(t *testing.T) {
	plantest.Enter(t, days(5, "in/day=%d/a.parquet", "id int; 1"))
	w := &watchedFS{FS: vfs.OS}
	r := survey.Request{FS: readfs.New(t.Context(), w, nil), Job: *plantest.Job(t, "where: day = 104")}
	files, err := parquet.List(t.Context(), r.FS, r.Job.Input)
	plantest.Must(t, err)
	files[0].Archived, files[1].Archived = true, true
	_, err = survey.Run(t.Context(), r, listing.Listing{Files: files})
	plantest.Want(t, w.count(), err, "3")
}

func TestAJobWritesTheRowsOfItsDay(t *testing.T) {
	files := plantest.Files{}
	for day := range 40 {
		files[fmt.Sprintf("in/day=%d/a.csv", day)] = fmt.Sprintf("id\n%d\n", 100+day)
	}
	plantest.Enter(t, files)
	for where, want := range map[string]string{"day = 7": "id,day\n107,7\n", "day = 77": "id,day\n"} {
		plantest.Run(t, "format: csv, n: 1, mode: overwrite, where: "+where)
		written, err := filepath.Glob("out/*.csv")
		if err != nil || len(written) != 1 {
			t.Fatalf("%s: %v, %v", where, written, err)
		}
		text, err := os.ReadFile(written[0])
		plantest.Want(t, string(text), err, want)
	}
}
