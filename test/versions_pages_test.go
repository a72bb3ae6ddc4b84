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

// TestExecutorsThatWriteLateCodes runs plans of 0.5.0 on its executor, and then new ones next to it.
func TestExecutorsThatWriteLateCodes(t *testing.T) {
	t.Parallel()
	const warning, problem = "warning: Spark may read wrong values", "Spark reads wrong values from 1 file"
	old := released.Program(t, "..", released.Fifth)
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
		return slices.Concat([]string{"repartition", in, "--out", out + name, "-o", "json"}, released.LateCodesFlags, flags)
	}
	for name, flags := range map[string][]string{
		"/old": nil, "/table": {"--format", "delta"}, "/text": {"--format", "csv"},
	} {
		if r := runReleasedPlan(t, old, job(name, flags...)); strings.Contains(r.stdout, warning) != (name != "/text") {
			t.Errorf("want %q only for Parquet files\n%s", warning, r)
		}
	}
	says(problem, true, "status", out+"/old")

	c := startVersions(t, program, old)
	repair := []string{"compact", out + "/old", "--unify", "--coordinator", c, "-o", "json"}
	before := contents(t, out+"/old")
	mustWait(t, repair...)
	if !maps.Equal(before, contents(t, out+"/old")) {
		t.Fatal("the files have changed")
	}

	addVersion(t, c, program, 2)
	says(warning, false, job("/mixed", "--coordinator", c)...)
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
	c := startClusterOf(t, old, 0)
	c.addExecutorOf(old)
	c.addExecutorOf(old)
	bad := script(t, fmt.Sprintf(`AWS_ACCESS_KEY_ID= AWS_SECRET_ACCESS_KEY= exec %q "$@"`, old))
	c.nextToABadExecutor(bad, "no AWS credentials", "repartition", in, "--no-shuffle", "--out", "s3://lake/out")
	sameRows(t, in, filepath.Join(dir, "out"))
}
