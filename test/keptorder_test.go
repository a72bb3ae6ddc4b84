//sluice:part versions

package e2e

import (
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestAClusterKeepsOrderAndFilters compacts sorted files on a new executor, alone and next to a released one.
func TestAClusterKeepsOrderAndFilters(t *testing.T) {
	t.Parallel()
	in := t.TempDir() + "/in.parquet"
	writeParquet(t, in, "SELECT i AS id, md5(i::TEXT) AS code FROM range(8000) t(i)")
	old := released.Program(t, "..", released.Last)
	for _, c := range []string{startVersions(t, program, program), startNextTo(t, old)} {
		out := t.TempDir() + "/out"
		mustSluice(t, "repartition", in, "--by", "code", "-n", "40", "--sort-within", "id", "--bloom-filter", "code",
			"--out", out)
		mustSluice(t, "compact", out, "--coordinator", c)
		files := "'" + out + "/*.parquet'"
		compareRows(t, "the rows at their places",
			duckRows(t, "SELECT file_row_number, code FROM read_parquet("+files+", file_row_number = true) ORDER BY 1"),
			duckRows(t, "FROM '"+in+"' ORDER BY 1"))
		compareRows(t, "the columns with filters",
			duckRows(t, "SELECT path_in_schema FROM parquet_metadata("+files+") WHERE bloom_filter_offset > 0"),
			duckRows(t, "SELECT 'code'"))
	}
}
