package guard_test

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// verbs are the ways to change an output that is partitioned by day.
var verbs = [][2]string{
	{"create", "partition_by: [day]"},
	{"ignore", "partition_by: [day], mode: ignore"},
	{"append", "partition_by: [day], mode: append"},
	{"insert", "partition_by: [day], mode: append, unique_by: [id]"},
	{"upsert", "partition_by: [day], mode: upsert, unique_by: [id]"},
	{"new", "partition_by: [day], new: true, settle: 0s"},
	{"new-upsert", "partition_by: [day], new: true, settle: 0s, mode: upsert, unique_by: [id]"},
	{"partitions", "partition_by: [day], mode: overwrite_partitions"},
	{"replace-where", "partition_by: [day], mode: overwrite, replace_where: day = 1"},
	{"overwrite", "partition_by: [day], mode: overwrite"},
	{"compact", "mode: compact"},
	{"deduplicate", "mode: compact, unique_by: [id]"},
	{"delete", "mode: delete, where: id = 1"},
	{"matching", "mode: delete, matching: keys.csv"},
}

// Groups of verbs.
const (
	adding    = "append insert upsert new new-upsert partitions replace-where "
	withInput = "create ignore overwrite " + adding
	inPlace   = "compact deduplicate delete matching "
	selecting = "insert upsert new-upsert partitions replace-where deduplicate delete matching "
)

const rows = "id bigint, v string; 1,a"

func enter(t *testing.T, files plantest.Files) {
	plantest.Enter(t, plantest.Files{"in/day=1/n.parquet": rows, "keys.csv": "id\n1\n"})
	plantest.Write(t, files)
}

// wantRefused checks that exactly the named verbs get a refusal.
func wantRefused(t *testing.T, refusal, names string, try func(verb string) error) {
	t.Helper()
	for _, verb := range verbs {
		got, refused := plantest.Matches("no error", try(verb[1]), refusal)
		if want := slices.Contains(strings.Fields(names), verb[0]); refused != want {
			t.Errorf("%s: got %s; want %q: %v", verb[0], got, refusal, want)
		}
	}
}

// planning tries all steps of a plan, so that a test also fails if a verb does not reach a guard.
func planning(t *testing.T, options string) func(verb string) error {
	return func(verb string) error {
		r := plan.Request{Site: plan.Site{FS: vfs.OS, Threads: 1}, UUID: uuid.Nil.String(), Slots: 1}
		r.Search = plantest.Resources
		_, err := plan.Prepare(t.Context(), plantest.Spec(t, verb+", "+options), r)
		return err
	}
}

func TestPaths(t *testing.T) {
	enter(t, plantest.Files{"out/day=1/a.parquet": rows})
	plantest.Must(t, os.Symlink("out", "link"))
	for _, options := range []string{"input: [out]", "input: [in, link/]"} {
		wantRefused(t, "user: output out is the input...", "create ignore append insert upsert new new-upsert partitions",
			planning(t, options))
		wantRefused(t, "user: replace_where: the job cannot read...", "replace-where", planning(t, options))
	}
	const nested = "user: ...contains the other..."
	for _, options := range []string{"input: [out/day=1]", "input: ['link/*/*.parquet']", "out: in/below"} {
		wantRefused(t, nested, withInput, planning(t, options))
	}
	wantRefused(t, nested, "create ignore "+adding, planning(t, "input: ['out/{name}/*']"))
	wantRefused(t, nested, "", planning(t, "out: in2"))
}

func TestOptions(t *testing.T) {
	for _, c := range []struct {
		option             string
		set                func(*compiled.Job)
		forFiles, forTable string
	}{
		{"expire_snapshots", func(j *compiled.Job) { j.ExpireSnapshots = "1h" }, inPlace, ""},
		{"exclude", func(j *compiled.Job) { j.Exclude = []string{"x"} }, "", "deduplicate delete matching"},
		{"--no-fsync", func(j *compiled.Job) { j.NoFsync = true }, "", withInput},
		{"--format", func(j *compiled.Job) { j.Format = model.FormatCSV }, "", withInput},
		{"--format", func(j *compiled.Job) { j.Format = model.FormatDelta }, "", ""},
		{"--spark-table", func(j *compiled.Job) { j.SparkTable = "t" }, "", withInput},
	} {
		for toTable, refused := range map[bool]string{false: c.forFiles, true: c.forTable} {
			wantRefused(t, "user: ..."+c.option+"...", refused, func(verb string) error {
				job := plantest.Job(t, verb)
				c.set(job)
				return guard.Options(job, toTable)
			})
		}
	}
}

func TestOneDataset(t *testing.T) {
	const other = "id bigint, name string; 1,b"
	for name, c := range map[string]struct{ a, b, rowsOfB, marker, refused string }{
		"other columns":      {"orders/day=1", "users/day=1", other, "", selecting},
		"markers":            {"orders/day=1", "returns/day=1", rows, "returns/_SUCCESS", selecting},
		"below a year":       {"2026/orders", "2026/users", other, "", selecting},
		"numbered names":     {"01_orders", "02_users", other, "", selecting},
		"inside of the data": {"day=1", "backup/day=1", rows, "backup/_SUCCESS", selecting},
		"the same columns":   {"east/day=1", "west/day=1", rows, "", ""},
		"names of values":    {"2026/jan/day=1", "2026-02-01/day=1", other, "2026/jan/_SUCCESS", ""},
		"partitions":         {"day=1", "day=2", other, "day=2/_SUCCESS", ""},
		"an appended column": {"old/day=1", "day=1", "id bigint, v string, w int; 1,a,2", "day=1/_SUCCESS", ""},
		"numbered tables":    {"t1/day=1", "t2/day=1", other, "t2/_SUCCESS", selecting},
		"numbered loads": {"load9/day=1", "load10/day=1", rows, "load9/_SUCCESS",
			"insert upsert new-upsert partitions replace-where deduplicate"},
		"next to the new rows": {"orders/day=1", "orders/day=2", rows, "orders/_SUCCESS",
			"insert upsert new-upsert partitions replace-where"},
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, plantest.Files{"out/" + c.a + "/a.parquet": rows, "out/" + c.b + "/b.parquet": c.rowsOfB})
			if c.marker != "" {
				plantest.Write(t, plantest.Files{"out/" + c.marker: ""})
			}
			wantRefused(t, "user: out is a folder of datasets...", c.refused, planning(t, ""))
		})
	}
}

func TestAFileForEachTable(t *testing.T) {
	const audit = ",created_at,updated_at"
	for name, c := range map[string]struct{ a, ofA, b, ofB, refused string }{
		"tables":           {"customers", "email,town", "orders", "item,pieces", selecting},
		"narrow tables":    {"customers", "email", "orders", "item", selecting},
		"audit columns":    {"a", "email,town" + audit, "b", "item,pieces" + audit, selecting},
		"a further column": {"north", "v", "south", "v,w", selecting},
		"numbered tables":  {"t1", "email", "t2", "item", selecting},
		"in partitions":    {"day=1/customers", "email", "day=1/orders", "item", selecting},
		"the same columns": {"north", "v", "south", "v", ""},
		"numbered loads":   {"t1", "v", "t2", "v,w", ""},
		"gained below":     {"day=1/north", "v", "day=1/south", "v,w", ""},
		"the only value":   {"old", "ts,amount", "new", "ts,total", ""},
		"drifting events":  {"events-jan", "url,agent", "events-02", "sum,currency", ""},
	} {
		t.Run(name, func(t *testing.T) {
			file := func(columns string) string {
				return "id bigint, " + strings.ReplaceAll(columns, ",", " string, ") + " string; 1,a" +
					strings.Repeat(",a", strings.Count(columns, ","))
			}
			enter(t, plantest.Files{"out/" + c.a + ".parquet": file(c.ofA), "out/" + c.b + ".parquet": file(c.ofB)})
			wantRefused(t, "user: out is a folder of datasets...", c.refused, planning(t, ""))
		})
	}
}

func TestNoPattern(t *testing.T) {
	enter(t, plantest.Files{"out/day=1/a.parquet": rows, "lake[1]/day=1/a.parquet": rows})
	const refusal = "user: ... is a pattern..."
	for _, pattern := range []string{"out/*/*.parquet", "out/day=[12]", "out/**"} {
		wantRefused(t, refusal, selecting+"compact", planning(t, "out: '"+pattern+"'"))
	}
	wantRefused(t, refusal, "", planning(t, "out: 'lake[1]'"))
	wantRefused(t, refusal, "", planning(t, "out: 'new[1]'"))
}

func TestAFileNameWithoutUUIDNeedsAnEmptyOutput(t *testing.T) {
	enter(t, plantest.Files{"out/day=1/a.parquet": rows})
	const refusal = "user: file_name: ...has no {uuid}...day=1/a.parquet..."
	named := func(options string) *compiled.Job {
		job := plantest.Job(t, options)
		job.FileName = "data-{task}-{file}"
		return job
	}
	for out, refused := range map[string]string{"out": adding + inPlace + "overwrite", "new": ""} {
		wantRefused(t, refusal, refused, func(verb string) error {
			return guard.FileName(t.Context(), plantest.FS(t), named(verb+", out: "+out))
		})
	}
	wantRefused(t, refusal, adding+inPlace+"overwrite", func(verb string) error {
		listed := publish.Prepared{Old: []layout.OldFile{{Path: "day=1/a.parquet", Size: 1}}}
		return guard.Listed(t.Context(), plantest.FS(t), &survey.Survey{Job: *named(verb)}, listed)
	})
}

func TestFilesThatArriveInAnEmptyOutputAreAConflict(t *testing.T) {
	wantRefused(t, "conflict: output out was empty when the job was planned...", adding, func(verb string) error {
		enter(t, plantest.Files{"out/_SUCCESS": ""})
		s, err := plantest.Survey(t, verb)
		if err != nil {
			return err
		}
		plantest.Must(t, guard.Listed(t.Context(), plantest.FS(t), s, publish.Prepared{}))
		plantest.Write(t, plantest.Files{"out/day=1/a.parquet": rows})
		err = guard.Listed(t.Context(), plantest.FS(t), s, publish.Prepared{})
		if err != nil && model.AsFailure(err, "").Stale != strings.Contains(verb, "unique_by") {
			t.Errorf("%s: a job is planned again if it has a key, and only then", verb)
		}
		return err
	})
}

func TestATableInTheListingOfABucket(t *testing.T) {
	for dir, refused := range map[string]string{
		"t":     inPlace + "overwrite upsert new-upsert",
		"day=1": inPlace + adding + "overwrite",
	} {
		old := []layout.OldFile{{Path: dir + "/_delta_log/00000000000000000000.json", Size: 1}}
		listed := publish.Prepared{Empty: true, Tables: tableformat.Among("s3://lake/out", old)}
		wantRefused(t, "user: ...Delta...", refused, func(verb string) error {
			s := &survey.Survey{Job: *plantest.Job(t, verb+", out: 's3://lake/out'")}
			return guard.Listed(t.Context(), vfs.OS, s, listed)
		})
	}
}

func TestOnlyJobsWithNewReadTheLandingZone(t *testing.T) {
	const refusal = "user: ... is in the landing zone..."
	const appending = "append insert upsert "
	for format, refused := range map[string]struct{ read, unread string }{
		// An overwrite removes the read list of plain files, whereas a table keeps it.
		// The insert finds all keys of the read files, so it ends before it lists the output.
		"parquet": {"append upsert partitions replace-where", appending + "partitions replace-where"},
		"delta":   {appending, appending + "partitions replace-where overwrite"},
	} {
		t.Run(format, func(t *testing.T) {
			enter(t, plantest.Files{"other/day=1/a.parquet": rows})
			plantest.Run(t, "new: true, settle: 0s, partition_by: [day], format: "+format)
			wantRefused(t, refusal, refused.read, planning(t, ""))
			plantest.Write(t, plantest.Files{"in/day=1/later.parquet": rows + "; 2,b"})
			wantRefused(t, refusal, refused.unread, planning(t, ""))
			wantRefused(t, refusal+": add --new", "upsert", planning(t, ""))
			wantRefused(t, refusal, "", planning(t, "input: [other]"))
		})
	}
}

func TestSourcesOfOneDataset(t *testing.T) {
	const web, app = "id bigint, url string, referrer string; 1,a,b", "id bigint, screen string, build string; 1,a,b"
	oneDay := plantest.Files{"out/day=1/web.parquet": web, "out/day=1/app.parquet": app}
	secondDay := plantest.Files{"out/day=2/web-2.parquet": web, "out/day=2/app-2.parquet": app}
	gained := plantest.Files{"out/day=1/a.parquet": "id bigint, v string; 1,a",
		"out/day=2/b.parquet": "id bigint, mail string; 1,a"}
	const counted, lacks = "user: out is a folder of datasets...", "user: ...only because it has no column..."
	for name, c := range map[string]struct {
		files, more   plantest.Files
		verb, refusal string
	}{
		"partitions":        {oneDay, nil, "mode: delete, where: day < 2", ""},
		"also a column":     {oneDay, nil, "mode: delete, where: day < 2 and id = 1", counted},
		"stated":            {oneDay, nil, "mode: delete, where: url is null, merge_schema: true", ""},
		"recurring":         {oneDay, secondDay, "mode: delete, where: id = 1", ""},
		"one of their days": {oneDay, secondDay, "mode: compact, unique_by: [id], where: day = 1", ""},
		"a lacked column":   {oneDay, secondDay, "mode: delete, where: url is null", lacks},
		"a further table": {oneDay, plantest.Files{"out/day=2/web.parquet": web},
			"mode: delete, where: id = 1", counted},
		"an own column": {gained, nil, "mode: delete, where: mail is null and day = 1", lacks},
		"a gained column": {gained, plantest.Files{"out/day=3/c.parquet": "id bigint, v string, mail string; 1,a,b"},
			"mode: delete, where: mail is null and day = 1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, c.files)
			plantest.Write(t, c.more)
			err := planning(t, "")(c.verb)
			if got, ok := plantest.Matches("no error", err, cmp.Or(c.refusal, "no error")); !ok {
				t.Errorf("got %s, want %q", got, c.refusal)
			}
		})
	}
}
