//sluice:part versions

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestFeaturesThatTheFourthReleaseLacks requires that a new executor writes what one process writes, and that an
// executor of 0.4.0 gets no such task.
func TestFeaturesThatTheFourthReleaseLacks(t *testing.T) {
	t.Parallel()
	in := versionInputs(t)
	for name, text := range map[string]string{
		"12th.csv": "id,day\n1,05/12/2024\n", "13th.csv": "id,day\n2,05/13/2024\n",
	} {
		if err := os.WriteFile(filepath.Join(in, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	categories, err := filepath.Abs("../python/tests/testdata/categories-0.4.0.parquet")
	if err != nil {
		t.Fatal(err)
	}
	current := startVersions(t, program, program)
	old := startVersions(t, program, released.Program(t, "..", released.Fourth))
	const self = "OUT" // stands for the output
	for name, jobs := range map[string][][]string{
		"numbers as times": {{in + "/events", "--type", "id=timestamp:s", "--partition-by", "day(id)"}},
		"categories":       {{categories, "--no-shuffle"}},
		"a derived column": {
			{in + "/events", "--mode", "append", "--partition-by", "day(ts)"}, // an append stores a description
			{self, "--mode", "overwrite", "--partition-by", "kind"},
			{in + "/events", "--mode", "append", "--partition-by", "kind"},
		},
		"stored text as dates": {
			{in + "/12th.csv", "--mode", "append", "--no-shuffle"},
			{in + "/13th.csv", "--mode", "append", "--no-shuffle", "--widen", "--type", "day=date",
				"--date-format", "MM/dd/yyyy"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// lastJob runs the other jobs in one process.
			lastJob := func(out string, flags ...string) []string {
				var args []string
				for i, job := range jobs {
					args = slices.Concat([]string{"repartition", job[0], "--out", out}, job[1:])
					if job[0] == self {
						args[1] = out
					}
					if i < len(jobs)-1 {
						mustSluice(t, args...)
					}
				}
				return append(args, flags...)
			}
			dir := t.TempDir()
			mustSluice(t, lastJob(dir+"/here")...)
			mustSluice(t, lastJob(dir+"/cluster", "--coordinator", current)...)
			compareRows(t, "the output of the cluster", filesOf(t, dir+"/cluster"), filesOf(t, dir+"/here"))
			mustWait(t, lastJob(dir+"/old", "--coordinator", old)...)
		})
	}
}

// An executor of 0.4.0 would read the input of this query with the columns of the table, and so exchange a and b.
func TestALargeQueryWritesATableOnlyOnNewExecutors(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	setenv(t, taskSize, "1")
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/pairs.csv", []byte("a,b\n1,2\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	query := func(out, coordinator string) []string {
		return []string{"query", "select b, a from t", "--input", "t=" + dir + "/pairs.csv", "--format", "delta",
			"--out", dir + out, "--coordinator", coordinator}
	}
	mustSluice(t, query("/new", startVersions(t, program, program))...)
	if r := mustSluice(t, "query", "from t", "--input", "t="+dir+"/new"); r.stdout != "b,a\n2,1\n" {
		t.Errorf("the table has other rows\n%s", r)
	}
	old := startVersions(t, program, released.Program(t, "..", released.Fourth))
	mustWait(t, query("/old", old)...)
}
