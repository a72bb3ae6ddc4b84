//sluice:part e2e

package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

// TestColumnsChangeTheirTypeOnACluster reads the files without union_by_name, so all must have the same types.
func TestColumnsChangeTheirTypeOnACluster(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 2)
	dir := t.TempDir()
	in, out := filepath.Join(dir, "in.csv"), filepath.Join(dir, "mart")
	add := func(text string, flags ...string) {
		if err := os.WriteFile(in, []byte("id,k,zip,n\n"+text), 0o600); err != nil {
			t.Fatal(err)
		}
		mustSluice(t, append([]string{"repartition", in, "--partition-by", "k", "--out", out, "--coordinator", c.address},
			flags...)...)
	}
	add("", "--mode", "append")
	add("1,a,10115,\n2,b,10117,\n", "--mode", "append")
	add("3,b,10119,2.5\n", "--mode", "overwrite_partitions")
	add("4,c,01067,3\n", "--mode", "append", "--widen", "--type", "zip=string")
	compareRows(t, "the dataset",
		duckRows(t, "SELECT id, k, zip, n, typeof(zip), typeof(n) FROM '"+out+"/*/*.parquet' ORDER BY id"),
		duckRows(t, "SELECT *, 'VARCHAR', 'DOUBLE' FROM (VALUES (1, 'a', '10115', NULL::DOUBLE), (3, 'b', '10119', 2.5), "+
			"(4, 'c', '01067', 3)) ORDER BY 1"))
}
