package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/node/nodetest"
)

// likeSSH is a launcher that joins its arguments and gives them to a shell.
const likeSSH = `f() { sh -c "$*"; }; f`

// inLaunchDir makes a new working directory with a table in.csv, and returns the flag for the scratch directory.
func inLaunchDir(t *testing.T) string {
	t.Helper()
	t.Chdir(t.TempDir())
	writeFile(t, "in.csv", "id,shop\n1,north\n2,south\n3,north\n")
	if err := os.Mkdir("my scratch", 0o700); err != nil {
		t.Fatal(err)
	}
	return "--temp-dir=my scratch"
}

func TestLaunchRunsAJobOnItsOwnExecutors(t *testing.T) {
	scratch := inLaunchDir(t)
	c := call{env: map[string]string{"SLUICE_COORDINATOR": "is ignored"}}
	r := c.run(t, "repartition", "in.csv", "--partition-by", "shop", "--out", "out", scratch, "--history", "history",
		"--launch", "env PASSWORD=hunter2", "--launch", likeSSH, "--threads", "3", "--memory-limit", "256MiB",
		"--log-level", "info")
	if r.code != 0 || strings.Count(r.stderr, `threads=3 slots=1 memory="256 MiB"`) != 2 {
		t.Fatalf("want a job on two executors with the given resources, got %+v", r)
	}
	must(t, "verify", "in.csv", "out")
	nodetest.Empty(t, "my scratch")
	if left, _ := filepath.Glob(".sluice-launch-*"); len(left) > 0 {
		t.Errorf("%v was left", left)
	}
	records, _ := filepath.Glob("history/*/*")
	for _, name := range records {
		if text, _ := os.ReadFile(name); strings.Contains(string(text), "hunter2") {
			t.Errorf("%s has the launcher", name)
		}
	}
	if len(records) == 0 {
		t.Error("the history has no record")
	}
}

func TestLaunchWorksForEveryCommandThatRunsAJob(t *testing.T) {
	testpart.Only(t, "slow", "race")
	scratch := inLaunchDir(t)
	writeFile(t, "job.yaml", "input: [in.csv]\nout: out\nmode: append\ntemp_dir: [my scratch]\n")
	for _, args := range [][]string{
		{"run", "-f", "job.yaml"},
		{"submit", "-f", "job.yaml"},
		{"compact", "out", scratch},
		{"repartition", "-", "--out", "out", "--mode", "append", scratch},
		{"keep", "out", "--compact-after", "1ms", scratch},
		{"delete", "out", "--where", "id > 1", scratch},
	} {
		r := call{stdin: "id,shop\n4,west\n"}.run(t, append(args, "--launch", "env", "--log-level", "info")...)
		if r.code != 0 || !strings.Contains(r.stderr, "executor is running") {
			t.Fatalf("%v: %+v", args, r)
		}
	}
	must(t, "verify", writeFile(t, "want.csv", "id,shop\n1,north\n1,north\n"), "out")
	nodetest.Empty(t, "my scratch")
}

func TestLaunchRefusals(t *testing.T) {
	scratch := inLaunchDir(t)
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("SLURMD_NODENAME", "")
	const never = "touch launched; false"
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"--launch", " "}, exitUsage, "--launch is empty"},
		{[]string{"--launch", never, "--coordinator", "127.0.0.1:1"}, exitUsage, "remove one of them"},
		{[]string{"--launch", never, "--memory-limit", "1MiB"}, exitUsage, "want at least 128 MiB"},
		{[]string{"--launch", never, "missing.csv"}, exitUsage, "missing.csv: file does not exist"},
		{[]string{"--launch", never, "--dry-run"}, exitDone, ""},
		{[]string{"--launch", "echo no such queue >&2; exit 3;"}, exitFailed, "(exit status 3)\nsluice: no such queue"},
		{[]string{"--launch", "head -n 1 | fold -w 30; false"}, exitFailed, "head has ended"},
		{[]string{"--launch", "sh -c"}, exitUsage, "remove -c"},
		{[]string{"--launch", "echo"}, exitFailed, "echo has ended"},
		{[]string{"--launch", "env </dev/null"}, exitUsage, host + ": the executor got no keys"},
		{[]string{"--launch", "env", "--launch", `echo '{"Version":"0.1.0"}' | env`}, exitUsage,
			host + ": the executor has sluice "},
		{[]string{"--launch", "env", "--temp-dir", "in.csv/below"}, exitUsage, host + ": reading the free space"},
		{[]string{"--launch", `f() { sh -c "$(eval echo "$*")"; }; f`}, exitFailed, "use ssh -J"},
	} {
		r := sluice(t, append([]string{"repartition", "in.csv", "--out", "out", scratch}, c.args...)...)
		if r.code != c.code || !strings.Contains(r.stderr, c.want) {
			t.Errorf("%q: got %+v, want the exit code %d and %q", c.args, r, c.code, c.want)
		}
		for _, name := range []string{"out", "launched"} {
			if _, err := os.Stat(name); err == nil {
				t.Fatalf("%q has made %s", c.args, name)
			}
		}
	}
	nodetest.Empty(t, "my scratch")
}

func TestAJobFileCannotLaunch(t *testing.T) {
	inLaunchDir(t)
	r := sluice(t, "run", "-f", writeFile(t, "job.yaml", "input: [in.csv]\nout: out\nlaunch: [env]\n"))
	if r.code != exitUsage || !strings.Contains(r.stderr, "give --launch on the command line") {
		t.Errorf("got %+v, want a refusal of the key", r)
	}
}
