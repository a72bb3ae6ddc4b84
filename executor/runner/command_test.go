package runner_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/internal/pythontest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// commands runs commands on the rows of a file.
func commands(t *testing.T) (
	q *queried, run func(command string, change ...func(*model.JobConf)) (model.AttemptResult, error)) {
	t.Helper()
	q = newQueried(t)
	q.exec = true
	events := q.file("events.parquet",
		"SELECT range AS id, if(range % 3 > 0, 'text ' || range, NULL) AS text, range / 2 AS half, now() AS at, [range] AS list FROM range(400000)")
	j := newJob(t, []string{events}, 1, model.Partitioning{Kind: model.PartitionNone})
	conf := j.conf
	schema := q.schema(events)
	conf.InputSchema = schema
	return q, func(command string, change ...func(*model.JobConf)) (model.AttemptResult, error) {
		conf := conf
		for _, c := range change {
			c(&conf)
		}
		return q.attempt(conf, model.Assignment{
			Spec:    model.TaskSpec{Task: model.TaskID{Job: j.conf.Job, Stage: 1}, Kind: model.TaskDirect, Split: &j.splits[0]},
			Program: &model.Program{Command: command, Reads: []model.ProgramTable{{Name: "events", Schema: j.conf.InputSchema}}},
		})
	}
}

// The command returns its input, so the rows do not change.
func TestCommand(t *testing.T) {
	q, run := commands(t)
	res, err := run("cat")
	if err != nil {
		t.Fatal(err)
	}
	const sql = "SELECT count(*) c, count(text) t, sum(hash(id, text, half, list)) h FROM t"
	got, want := q.rows(output(t, res.Write), sql), q.rows([]string{q.dir + "/events.parquet"}, sql)
	if got != want || res.Write.InRows != 400000 {
		t.Errorf("%d rows read, result %s, want %s", res.Write.InRows, got, want)
	}
}

// The columns of a result do not have the Arrow types of the input's columns with the same names.
func TestTypesOfACommand(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	q, run := commands(t)
	if _, err := run("tee " + q.dir + "/result"); err != nil {
		t.Fatal(err)
	}
	input := arrowlane.NewColumns(arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.FixedWidthTypes.Duration_s}},
		nil), nil)
	types, err := input.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := run("cat >/dev/null; cat "+q.dir+"/result",
		func(c *model.JobConf) { c.ArrowSchema = types }); err != nil {
		t.Error(err)
	}
}

// A stream has few batches, however many rows it has.
func TestBatchesOfACommand(t *testing.T) {
	_, run := commands(t)
	_, err := run("cat | wc -c >&2; exit 1")
	var size int
	if _, text, ok := strings.Cut(err.Error(), "exit status 1: "); !ok {
		t.Fatal(err)
	} else if _, err := fmt.Sscan(text, &size); err != nil {
		t.Fatal(err)
	}
	if size > 400000*80 { // each row has about 60 bytes; a batch of its own takes 1,000
		t.Errorf("the input of the command has %d bytes", size)
	}
}

func TestFailedCommands(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "the secret")
	q, run := commands(t)
	for command, want := range map[string]string{
		"echo 'no such column' >&2; exit 3":        "the command failed: exit status 3: no such column",
		"head -c 100000":                           "without its end mark",
		"cat; echo more":                           "there is more data after",
		"true":                                     "the command failed",
		"cat; exit 1":                              "exit status 1",
		"cat > /dev/null; env >&2; exit 1":         "PATH=",
		"cat > $HOME/rows; ls $TMPDIR >&2; exit 1": "rows",
		"exec 1>&-; sleep 1000 & cat; exit 4 ":     "exit status 4",
	} {
		_, err := run(command)
		var f *model.Failure
		if !errors.As(err, &f) || f.Reason != model.ReasonProgram || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", command, err, want)
		} else if strings.Contains(err.Error(), "the secret") {
			t.Errorf("%s: the command has the credentials of the process", command)
		}
	}
	q.exec = false
	var f *model.Failure
	if _, err := run("cat"); !errors.As(err, &f) || f.Reason != model.ReasonUser ||
		!strings.Contains(err.Error(), "--allow-exec") {
		t.Errorf("without permission: %v", err)
	}
}

// A command as users write it.
const latest = `
import sys
import pyarrow as pa

def tables():
    while sys.stdin.buffer.peek(1):
        with pa.ipc.open_stream(sys.stdin.buffer) as stream:
            yield stream.schema.metadata[b"sluice.input"].decode(), stream.read_all()

t = dict(tables())
result = t["events"].join(t["names"], "id", join_type="inner").sort_by("id").select(["id", "name"])
with pa.ipc.new_stream(sys.stdout.buffer, result.schema) as out:
    out.write_table(result)
`

func TestCommandInPython(t *testing.T) {
	testpart.Only(t, "python")
	python := pythontest.Program(t, "pyarrow")
	q := newQueried(t)
	q.exec = true
	script := q.dir + "/latest.py"
	if err := os.WriteFile(script, []byte(latest), 0o666); err != nil {
		t.Fatal(err)
	}
	events, names := q.file("events.parquet", "SELECT range AS id, range AS value FROM range(100000)"),
		q.file("names.parquet", "SELECT range AS id, 'name ' || range AS name FROM range(10)")
	j, small := newJob(t, []string{events}, 1, model.Partitioning{Kind: model.PartitionNone}),
		newJob(t, []string{names}, 1, model.Partitioning{})
	conf := j.conf
	conf.InputSchema = q.schema(names)
	res, err := q.attempt(conf, model.Assignment{
		Spec: model.TaskSpec{Task: model.TaskID{Job: conf.Job}, Kind: model.TaskDirect, Split: &j.splits[0]},
		Program: &model.Program{
			Command: python + " " + script, Reads: []model.ProgramTable{{Name: "events", Schema: j.conf.InputSchema}},
			Tables: []model.WholeTable{{Name: "names", Conf: small.conf, Splits: small.splits}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := q.rows(output(t, res.Write), "FROM t"), q.rows([]string{names}, "FROM t"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
