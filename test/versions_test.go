//sluice:part versions

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/test/released"
)

// versionJob is a job that uses a part of a plan.
type versionJob struct {
	name, input string
	flags       []string
	onto        string // a query for the file that the output has before; empty if there is none
}

var versionJobs = []versionJob{
	{"values", "events", []string{"--partition-by", "kind"}, ""},
	{"hash", "events", []string{"--by", "id", "-n", "3"}, ""},
	{"wider integers", "wider", []string{"--merge-schema", "--no-shuffle"}, ""},
	{"global sort", "events", []string{"--range-by", "id", "--sort-within", "id", "-n", "2"}, ""},
	{"hash in directories", "events", []string{"--partition-by", "kind", "--by", "id"}, ""},
	{"days", "events", []string{"--partition-by", "day(ts)"}, ""},
	{"scales", "scales", []string{"--merge-schema", "--no-shuffle"}, ""},
	{"names in other case", "names", []string{"--merge-schema", "--no-shuffle"}, ""},
	{"columns of directories", "hive", []string{"--no-shuffle"}, ""},
	{"parts of paths", "events/{part}.parquet", []string{"--no-shuffle"}, ""},
	{"names of files", "events", []string{"--file-name-column", "source", "--no-shuffle"}, ""},
	{"comments", "comments", []string{"--csv-comment", "#", "--no-shuffle"}, ""},
	{"rows in an object", "page", []string{"--no-shuffle"}, ""},
	{"no header", "rows", []string{"--no-shuffle"}, ""},
	{"to CSV", "events", []string{"--format", "csv", "--no-shuffle"}, ""},
	{"narrower types", "wider/b.parquet", []string{"--mode", "append", "--no-shuffle"}, "SELECT 1.5::FLOAT AS n"},
	{"values as text", "events", []string{"--type", "id=string", "--no-shuffle"}, ""},
	{"random order", "events", []string{"--shuffle-rows", "1", "-n", "3"}, ""},
	{"files written again", "wider/b.parquet", []string{"--mode", "append", "--widen", "--no-shuffle"},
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

// TestNewPlansWaitForANewExecutor requires that the executor of no release gets a task, and that the job continues as
// soon as a new one arrives.
func TestNewPlansWaitForANewExecutor(t *testing.T) {
	t.Parallel()
	in, out := versionInputs(t)+"/events", t.TempDir()+"/out"
	c := startCluster(t, 0)
	for i, commit := range released.All {
		c.addExecutorOf(released.Program(t, "..", commit), fmt.Sprint("--id=old", i))
	}
	c.waitForExecutors(len(released.All))
	p := startWaiting(t, "repartition", in, "--by", "id", "-n", "3", "--out", out, "--coordinator", c.address)
	s, _ := c.theJob()
	if r := mustSluice(t, "describe", "job", s.ID, "--coordinator", c.address); !strings.Contains(r.stdout, "old0, old1") {
		t.Errorf("want the names of the executors\n%s", r)
	}
	if stage := s.stage("map"); stage.Tasks == 0 || stage.Running+stage.Done > 0 {
		t.Errorf("got %+v, want tasks that wait", stage)
	}
	c.addExecutor()
	p.wait().mustExit(t, 0)
	sameRows(t, in, out)
}

// TestNewPlansNextToAnExecutorOfTheLastRelease requires that such a cluster writes what one process writes.
func TestNewPlansNextToAnExecutorOfTheLastRelease(t *testing.T) {
	t.Parallel()
	c, in := startNextTo(t, released.Program(t, "..", released.Last)), versionInputs(t)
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
		compareRows(t, j.name+" next to the released executor", filesOf(t, out+"/cluster"), filesOf(t, out+"/here"))
	}
}

// TestFieldsOfStructsNeedNewProcesses requires a refusal or a wait where processes of 0.7.0 would write nulls.
//
//sluice:part versions
func TestFieldsOfStructsNeedNewProcesses(t *testing.T) {
	t.Parallel()
	old, dir := released.Program(t, "..", released.Seventh), t.TempDir()
	writeParquet(t, dir+"/in/a.parquet", "SELECT 1 AS id, {'mag': 2.5} AS p")
	job := []string{"repartition", dir + "/in", "--select", "id, p.mag as m", "--out", dir + "/out", "--coordinator"}
	r := sluice(t, append(job, startVersions(t, old, program))...)
	if r.code == 0 || !strings.Contains(r.stderr, "fields of structs") {
		t.Errorf("want a refusal that names the fields\n%s", r)
	}
	mustWait(t, append(job, startVersions(t, program, old))...)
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
		versionJob{"to CSV", "events", []string{"--format", "csv", "--no-shuffle"}, ""},
		versionJob{"spaces in a header", "spaces", []string{"--no-shuffle"}, ""}) {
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

// TestClustersSinceTheThirdRelease runs the plans of each of these releases on a new executor, and its client with a
// new coordinator.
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
	c = startNextTo(t, old)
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
	addVersion(t, address, executor, 1)
	return address
}

// addVersion adds an executor to a cluster, and waits until that has n of them.
func addVersion(t *testing.T, address, executor string, n int) {
	t.Helper()
	startProgram(t, executor, clusterLife, "executor", "--coordinator", address, "--temp-dir", t.TempDir(), "--threads",
		"1", "--memory-limit", "512MiB")
	waitFor(t, "an executor", startDeadline, func() (bool, string) {
		r := sluice(t, "get", "executors", "--coordinator", address, "-o", "json")
		return strings.Count(r.stdout, `"alive"`) == n, r.String()
	})
}

// startNextTo starts a new coordinator with flags, a released executor and a new one, and returns the address.
func startNextTo(t *testing.T, old string, flags ...string) string {
	t.Helper()
	address := startVersions(t, program, old, flags...)
	addVersion(t, address, program, 2)
	return address
}

// startWaiting starts a job, and returns when its client asks to replace processes.
func startWaiting(t *testing.T, args ...string) *process {
	t.Helper()
	p := start(t, commandDeadline, args...)
	waitFor(t, "a job that waits for an upgrade", stateDeadline, func() (bool, string) {
		if !p.running() {
			t.Fatalf("want a job that waits\n%s", p.wait())
		}
		return strings.Contains(p.stderr.String(), "an older version of sluice: replace"), p.stderr.String()
	})
	return p
}

// mustWait requires that a job waits for an upgrade, and cancels it.
func mustWait(t *testing.T, args ...string) {
	t.Helper()
	p := startWaiting(t, args...)
	p.signal(syscall.SIGINT)
	if r := p.wait(); r.code == 0 {
		t.Errorf("want a cancelled job\n%s", r)
	}
}

// upgradeDuring lets the released coordinator plan the cluster's only job, and a new one with flags run it. The
// executors are paused until then.
func (c *cluster) upgradeDuring(job []string, flags ...string) result {
	c.t.Helper()
	for _, e := range c.executors {
		e.signal(syscall.SIGSTOP)
	}
	p := start(c.t, commandDeadline, append(job, "--coordinator", c.address)...)
	c.waitForJob("a plan", func(s jobStatus) bool { return s.State == "running" })
	c.coordinator.kill()
	c.coordinator.wait()
	c.release = ""
	c.startCoordinator(flags...)
	for _, e := range c.executors {
		e.signal(syscall.SIGCONT)
	}
	r := p.wait()
	r.mustExit(c.t, 0)
	return r
}

// runReleasedPlan runs a job that a release has planned on its executor, under a new coordinator.
func runReleasedPlan(t *testing.T, old string, job []string) result {
	t.Helper()
	c := startClusterOf(t, old, 0)
	c.addExecutorOf(old)
	c.waitForExecutors(1)
	return c.upgradeDuring(job)
}
