//sluice:part versions

package e2e

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestExecutorsThatWriteLateCodes runs a job on an executor of 0.5.0, first alone and then next to a new one.
func TestExecutorsThatWriteLateCodes(t *testing.T) {
	t.Parallel()
	const warning, problem = "warning: Spark may read wrong values", "Spark reads wrong values from 1 file"
	c := startVersions(t, program, released.Program(t, "..", released.Fifth), "--executor-timeout", "3s")
	in, out := t.TempDir(), t.TempDir()
	for name, content := range released.LateCodesInput() {
		if err := os.WriteFile(filepath.Join(in, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	says := func(text string, want bool, args ...string) {
		t.Helper()
		if r := mustSluice(t, args...); strings.Contains(r.stdout, text) != want {
			t.Fatalf("want %q in the output: %v\n%s", text, want, r)
		}
	}
	job := func(name string, flags ...string) []string {
		return slices.Concat([]string{"repartition", in, "--out", out + name, "--coordinator", c, "-o", "json"},
			released.LateCodesFlags, flags)
	}
	says(warning, true, job("/old")...)
	says(warning, true, job("/table", "--format", "delta")...)
	says(warning, false, job("/text", "--format", "csv")...)
	says(problem, true, "status", out+"/old")

	repair := []string{"compact", out + "/old", "--unify", "--coordinator", c, "-o", "json"}
	before := contents(t, out+"/old")
	r := sluice(t, repair...)
	if r.code == 0 || !strings.Contains(r.String(), "older version of sluice") ||
		!maps.Equal(before, contents(t, out+"/old")) {
		t.Fatalf("want unchanged files, and a message that names the executors with an older version\n%s", r)
	}

	startProgram(t, program, clusterLife, "executor", "--coordinator", c, "--temp-dir", t.TempDir(), "--threads", "1",
		"--memory-limit", "512MiB")
	waitFor(t, "two executors", startDeadline, func() (bool, string) {
		r := sluice(t, "get", "executors", "--coordinator", c, "-o", "json")
		return strings.Count(r.stdout, `"alive"`) == 2, r.String()
	})
	says(warning, false, job("/mixed")...)
	says(warning, false, "repartition", in, "--no-shuffle", "--split-size", "1MiB", "--out", out+"/direct",
		"--coordinator", c, "-o", "json")
	compareRows(t, "the files of the old executor", duckRows(t, "SELECT file_name FROM parquet_file_metadata(['"+out+
		"/mixed/*/*.parquet', '"+out+"/direct/*.parquet']) WHERE created_by LIKE '% 0.5.0 %'"), nil)
	says(warning, false, repair...)
	says(problem, false, "status", out+"/old")
	compareRows(t, "the repaired output", filesOf(t, out+"/old"), filesOf(t, out+"/mixed"))
}

// TestOneOfThreeReleasedExecutorsCannotWrite has no newer executor, so that the one without keys gets a task that
// writes Parquet. It does not classify its failures.
func TestOneOfThreeReleasedExecutorsCannotWrite(t *testing.T) {
	t.Parallel()
	old := released.Program(t, "..", released.Fourth)
	dir, _ := lake(t)
	in := events(t, 6000, 6)
	c := startCluster(t, 0)
	c.addExecutorOf(old)
	c.addExecutorOf(old)
	bad := script(t, fmt.Sprintf(`AWS_ACCESS_KEY_ID= AWS_SECRET_ACCESS_KEY= exec %q "$@"`, old))
	c.nextToABadExecutor(bad, "no AWS credentials", "repartition", in, "--no-shuffle", "--out", "s3://lake/out")
	sameRows(t, in, filepath.Join(dir, "out"))
}
