//sluice:part versions

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestReleasedExecutorsUnshredNoVariants requires that the job waits, because they would lose the shredded keys.
func TestReleasedExecutorsUnshredNoVariants(t *testing.T) {
	t.Parallel()
	in, err := filepath.Abs("../formats/variant/testdata/damaged-b5b0e890.parquet")
	if err != nil {
		t.Fatal(err)
	}
	c := startVersions(t, program, released.Program(t, "..", released.Sixth))
	mustWait(t, "repartition", in, "-n", "1", "--out", filepath.Join(t.TempDir(), "out"), "--coordinator", c)
}

// TestReleasedExecutorsMakeNoVariantsOfJSON requires that the waiting job leaves the output as it was.
func TestReleasedExecutorsMakeNoVariantsOfJSON(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/new.json", []byte(`{"id": 2, "v": {"n": 2}}`+"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	writeParquet(t, dir+"/out/a.parquet", "SELECT 1::BIGINT AS id, {n: 1}::VARIANT AS v")
	job := []string{"repartition", dir + "/new.json", "--out", dir + "/out", "--mode", "append", "--coordinator"}
	c := startVersions(t, program, released.Program(t, "..", released.Seventh))
	mustWait(t, append(job, c)...)
	mustSluice(t, append(job, startVersions(t, program, program))...)
	got := duckRows(t, "SELECT id, v.n::INT FROM '"+dir+"/out/*.parquet' ORDER BY id")
	compareRows(t, "the output", got, duckRows(t, "FROM (VALUES (1, 1), (2, 2))"))
}
