//sluice:part versions

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/test/released"
)

// versionJob is a job that uses a part of a plan. newer states that executors of the first release cannot run it.
type versionJob struct {
	name, input string
	flags       []string
	newer       bool
	onto        string // a query for the file that the output has before; empty if there is none
}

var versionJobs = []versionJob{
	{"values", "events", []string{"--partition-by", "kind"}, false, ""},
	{"hash", "events", []string{"--by", "id", "-n", "3"}, false, ""},
	{"wider integers", "wider", []string{"--merge-schema", "--no-shuffle"}, false, ""},
	{"global sort", "events", []string{"--range-by", "id", "--sort-within", "id", "-n", "2"}, false, ""},
	{"hash in directories", "events", []string{"--partition-by", "kind", "--by", "id"}, false, ""},
	{"days", "events", []string{"--partition-by", "day(ts)"}, true, ""},
	{"scales", "scales", []string{"--merge-schema", "--no-shuffle"}, true, ""},
	{"names in other case", "names", []string{"--merge-schema", "--no-shuffle"}, true, ""},
	{"columns of directories", "hive", []string{"--no-shuffle"}, true, ""},
	{"parts of paths", "events/{part}.parquet", []string{"--no-shuffle"}, true, ""},
	{"names of files", "events", []string{"--file-name-column", "source", "--no-shuffle"}, true, ""},
	{"comments", "comments", []string{"--csv-comment", "#", "--no-shuffle"}, true, ""},
	{"rows in an object", "page", []string{"--no-shuffle"}, true, ""},
	{"no header", "rows", []string{"--no-shuffle"}, true, ""},
	{"to CSV", "events", []string{"--format", "csv", "--no-shuffle"}, true, ""},
	{"narrower types", "wider/b.parquet", []string{"--mode", "append", "--no-shuffle"}, true, "SELECT 1.5::FLOAT AS n"},
	{"values as text", "events", []string{"--type", "id=string", "--no-shuffle"}, true, ""},
	{"random order", "events", []string{"--shuffle-rows", "1", "-n", "3"}, true, ""},
	{"files written again", "wider/b.parquet", []string{"--mode", "append", "--widen", "--no-shuffle"}, true,
		"SELECT 7::INTEGER AS n"},
}

// versionInputs writes the inputs of versionJobs, and a CSV file with spaces in its header.
func versionInputs(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, query := range map[string]string{
		"events/a":   "SELECT i AS id, 'k' || i % 3 AS kind, TIMESTAMP '2024-05-01 10:00:00' + INTERVAL (i % 4) DAY AS ts FROM range(100) t(i)",
		"wider/a":    "SELECT 7::INTEGER AS n",
		"wider/b":    "SELECT 5000000000 AS n",
		"scales/a":   "SELECT 10.5::DECIMAL(9, 1) AS price",
		"scales/b":   "SELECT 20.25::DECIMAL(9, 2) AS price",
		"names/a":    "SELECT 1 AS Id, 1 AS n",
		"names/b":    "SELECT 2 AS id, 1 AS n",
		"hive/k=1/a": "SELECT 1 AS id, 5::BIGINT AS k",
		"hive/k=2/a": "SELECT 2 AS id, 6::BIGINT AS k",
	} {
		path := filepath.Join(dir, name+".parquet")
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := judge.Exec(t.Context(), "COPY ("+query+") TO '"+path+"' (FORMAT parquet)"); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{
		"comments/a.csv": "id,n\n1,2\n#2,9\n3,4\n", "spaces/a.csv": "id, b\n1,x\n2,y\n",
		"page/a.json": `{"count":2,"results":[{"id":1},{"id":2}]}`,
		"rows/a.csv":  "1,x\n2,y\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// TestNewPlansOnReleasedExecutors requires that an executor of the first release writes what a new one writes, or gets
// no task.
func TestNewPlansOnReleasedExecutors(t *testing.T) {
	t.Parallel()
	old := released.Program(t, "..", released.First)
	in := versionInputs(t)
	c := startVersions(t, program, old, "--executor-timeout", "3s")
	for _, j := range versionJobs {
		t.Run(j.name, func(t *testing.T) {
			t.Parallel()
			out := t.TempDir()
			if j.onto != "" {
				writeParquet(t, out+"/cluster/a.parquet", j.onto)
			}
			r := sluice(t, append([]string{"repartition", filepath.Join(in, j.input), "--out", out + "/cluster", "--coordinator",
				c}, j.flags...)...)
			if j.newer {
				if r.code == 0 || !strings.Contains(r.stderr, "older version of sluice") {
					t.Errorf("want a message that names the executors with an older version\n%s", r)
				}
				return
			}
			r.mustExit(t, 0)
			mustSluice(t, append([]string{"repartition", filepath.Join(in, j.input), "--out", out + "/here"}, j.flags...)...)
			compareRows(t, "the output of the released executor", filesOf(t, out+"/cluster"), filesOf(t, out+"/here"))
		})
	}
}

// TestNewPlansOnExecutorsOfTheLastRelease requires that such an executor writes what a new one writes.
//
//sluice:part versions
func TestNewPlansOnExecutorsOfTheLastRelease(t *testing.T) {
	t.Parallel()
	c, in := startVersions(t, program, released.Program(t, "..", released.Last)), versionInputs(t)
	for _, j := range versionJobs {
		if j.name == "narrower types" { // its value does not fit
			continue
		}
		out := t.TempDir()
		job := append([]string{"repartition", filepath.Join(in, j.input)}, j.flags...)
		if j.onto != "" {
			writeParquet(t, out+"/cluster/a.parquet", j.onto)
			writeParquet(t, out+"/here/a.parquet", j.onto)
		}
		mustSluice(t, append(job, "--out", out+"/cluster", "--coordinator", c)...)
		mustSluice(t, append(job, "--out", out+"/here")...)
		compareRows(t, j.name+" on the released executor", filesOf(t, out+"/cluster"), filesOf(t, out+"/here"))
	}
}

// TestFieldsOfStructsNeedNewProcesses requires a refusal where released processes would write nulls for a field.
//
//sluice:part versions
func TestFieldsOfStructsNeedNewProcesses(t *testing.T) {
	t.Parallel()
	old, dir := released.Program(t, "..", released.Last), t.TempDir()
	writeParquet(t, dir+"/in/a.parquet", "SELECT 1 AS id, {'mag': 2.5} AS p")
	job := []string{"repartition", dir + "/in", "--select", "id, p.mag as m", "--out", dir + "/out", "--coordinator"}
	oldExecutor := startVersions(t, program, old, "--executor-timeout", "3s")
	for _, c := range []string{startVersions(t, old, program), oldExecutor} {
		if r := sluice(t, append(job, c)...); r.code == 0 || !strings.Contains(r.stderr, "fields of structs") {
			t.Errorf("want a refusal that names the fields\n%s", r)
		}
	}
	mustSluice(t, append(job, startVersions(t, program, program))...)
	writeParquet(t, dir+"/want/a.parquet", "SELECT 1 AS id, 2.5 AS m")
	compareRows(t, "the output of the cluster", filesOf(t, dir+"/out"), filesOf(t, dir+"/want"))
}

// TestReleasedPlansOnNewExecutors requires that a plan of the first release keeps its meaning on a new executor.
func TestReleasedPlansOnNewExecutors(t *testing.T) {
	t.Parallel()
	old := released.Program(t, "..", released.First)
	in := versionInputs(t)
	c := startVersions(t, old, program)
	for _, j := range append(versionJobs[:3:3],
		versionJob{"to CSV", "events", []string{"--format", "csv", "--no-shuffle"}, false, ""},
		versionJob{"spaces in a header", "spaces", []string{"--no-shuffle"}, false, ""}) {
		t.Run(j.name, func(t *testing.T) {
			t.Parallel()
			out := t.TempDir()
			startProgram(t, old, commandDeadline,
				append([]string{"repartition", filepath.Join(in, j.input), "--out", out + "/cluster", "--coordinator", c},
					j.flags...)...).wait().mustExit(t, 0)
			startProgram(t, old, commandDeadline,
				append([]string{"repartition", filepath.Join(in, j.input), "--out", out + "/here"},
					j.flags...)...).wait().mustExit(t, 0)
			compareRows(t, "the output of the new executor", filesOf(t, out+"/cluster"), filesOf(t, out+"/here"))
		})
	}
}

// TestClustersSinceTheThirdRelease runs the plans of each of these releases on a new executor, and its client and its
// executor with a new coordinator.
func TestClustersSinceTheThirdRelease(t *testing.T) {
	t.Parallel()
	for _, commit := range released.Since(released.Third) {
		t.Run(commit, func(t *testing.T) { mixClusters(t, commit) })
	}
}

func mixClusters(t *testing.T, commit string) {
	t.Parallel()
	old, in := released.Program(t, "..", commit), versionInputs(t)
	run := func(args ...string) { startProgram(t, old, commandDeadline, args...).wait().mustExit(t, 0) }
	c := startVersions(t, old, program)
	for _, j := range versionJobs {
		if j.name == "narrower types" { // its value does not fit
			continue
		}
		out := t.TempDir()
		job := append([]string{"repartition", filepath.Join(in, j.input)}, j.flags...)
		if j.onto != "" {
			writeParquet(t, out+"/cluster/a.parquet", j.onto)
			writeParquet(t, out+"/here/a.parquet", j.onto)
		}
		run(append(job, "--out", out+"/cluster", "--coordinator", c)...)
		run(append(job, "--out", out+"/here")...)
		compareRows(t, j.name+" on the new executor", filesOf(t, out+"/cluster"), filesOf(t, out+"/here"))
	}

	l := newKeyedLoad(t)
	c = startVersions(t, program, old)
	run(l.job("--coordinator", c)...)
	run(l.job("--coordinator", c, "--key", "a")...)
	l.run(l.job("--key", "a"))
	l.hasRows(4)
}

// TestNewOptionsOnAReleasedCoordinator requires that no job runs without an option that the coordinator does not know.
func TestNewOptionsOnAReleasedCoordinator(t *testing.T) {
	t.Parallel()
	c := startVersions(t, released.Program(t, "..", released.First), program)
	in, out := filepath.Join(versionInputs(t), "events"), filepath.Join(t.TempDir(), "out")
	for _, flags := range [][]string{
		{"--file-name-column", "source"}, {"--new", "--every", "5m"}, {"--new", "--compact"},
	} {
		r := sluice(t, append([]string{"repartition", in, "--no-shuffle", "--out", out, "--coordinator", c}, flags...)...)
		if r.mustExit(t, 2); !strings.Contains(r.stderr, "older version of sluice, which does not know") {
			t.Errorf("want a message that names the option\n%s", r)
		}
	}
	if r := mustSluice(t, "get", "jobs", "--coordinator", c); !strings.Contains(r.stdout, "no jobs") {
		t.Errorf("a job was submitted\n%s", r)
	}
}

// TestEachReleasedCoordinatorAppliesOrRefusesAnOption submits the options that each release has added to the
// coordinators of all releases.
func TestEachReleasedCoordinatorAppliesOrRefusesAnOption(t *testing.T) {
	t.Parallel()
	in := versionInputs(t)
	options := []struct {
		since int // index in released.All
		input string
		flags []string
	}{
		{0, "events", []string{"--mode", "append", "--key", "k", "--wait", "--no-shuffle"}},
		{1, "wider", []string{"--exclude", "a.parquet", "--no-shuffle"}},
		{1, "hive/k=1", []string{"--base", in + "/hive", "--no-shuffle"}},
		{1, "hive", []string{"--prefer", "file", "--no-shuffle"}},
		{1, "comments", []string{"--csv-comment", "#", "--no-shuffle"}},
		{1, "rows", []string{"--csv-header", "--no-shuffle"}},
		{1, "spaces", []string{"--type", "id=string", "--no-shuffle"}},
		{2, "page", []string{"--json-rows", "results", "--no-shuffle"}},
		{2, "events", []string{"--widen", "--mode", "append", "--no-shuffle"}},
		{2, "events", []string{"--shuffle-rows", "42", "-n", "2"}},
		{2, "events", []string{"--file-name-column", "source", "--no-shuffle"}},
		{5, "hive", []string{"--replace-where", "k is not null", "--mode", "overwrite", "--partition-by", "k"}},
		{6, "rows", []string{"--csv-out-delimiter", ";", "--format", "csv", "--no-shuffle"}},
	}
	for release, commit := range released.All {
		t.Run(commit, func(t *testing.T) {
			c := startVersions(t, released.Program(t, "..", commit), program)
			for _, o := range options {
				out := t.TempDir()
				job := append([]string{"repartition", filepath.Join(in, o.input)}, o.flags...)
				r := sluice(t, append(job, "--out", out+"/cluster", "--coordinator", c)...)
				if release < o.since {
					if r.code != 2 || !strings.Contains(r.stderr, "does not know "+o.flags[0]) {
						t.Errorf("want exit code 2, and a message that names %s\n%s", o.flags[0], r)
					}
					continue
				}
				r.mustExit(t, 0)
				mustSluice(t, append(job, "--out", out+"/here")...)
				compareRows(t, "the output with "+o.flags[0], filesOf(t, out+"/cluster"), filesOf(t, out+"/here"))
			}
		})
	}
}

// filesOf returns the rows of an output with their directories.
func filesOf(t *testing.T, out string) []string {
	t.Helper()
	table := "read_parquet('" + out + "/**/*.parquet', hive_partitioning = true)"
	if found, err := filepath.Glob(out + "/*.csv"); err == nil && len(found) > 0 {
		table = "read_csv('" + out + "/*.csv', all_varchar = true)"
	}
	return duckRows(t, "SELECT * FROM "+table+" ORDER BY ALL")
}

// startVersions starts a coordinator with flags and an executor of another version, and returns the address of the
// coordinator.
func startVersions(t *testing.T, coordinator, executor string, flags ...string) string {
	t.Helper()
	dir, address := t.TempDir(), loopback.Address(t)
	startProgram(t, coordinator, clusterLife,
		append([]string{"coordinator", "--listen", address, "--data-dir", dir}, flags...)...)
	waitFor(t, "a healthy coordinator", startDeadline, func() (bool, string) {
		r := sluice(t, "health", address)
		return r.code == 0, r.String()
	})
	startProgram(t, executor, clusterLife, "executor", "--coordinator", address, "--temp-dir", t.TempDir(), "--threads",
		"1", "--memory-limit", "512MiB")
	waitFor(t, "an executor", startDeadline, func() (bool, string) {
		r := sluice(t, "get", "executors", "--coordinator", address, "-o", "json")
		return strings.Contains(r.stdout, `"alive"`), r.String()
	})
	return address
}
