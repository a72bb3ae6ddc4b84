//sluice:part e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// TestFilesOfOrdinaryToolsAreJoined covers different numeric types, columns without a value, names that differ in case,
// and a column whose value differs from the name of its directory, with both executions.
func TestFilesOfOrdinaryToolsAreJoined(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(in, "grp=1", "1.parquet"),
		"SELECT i::BIGINT id, i qty, 1.25::DECIMAL(10, 2) price, NULL::INT note, 1 grp, i UserId FROM range(1000) t(i)")
	writeParquet(t, filepath.Join(in, "grp=2", "2.parquet"),
		"SELECT 1000 + i::BIGINT id, i / 8 qty, 1.1234::DECIMAL(12, 4) price, 'n' || i note, 1 + i % 2 grp, i userid FROM range(1000) t(i)")
	want := fmt.Sprintf(`SELECT id, qty::DOUBLE qty, price::DECIMAL(12, 4) price, NULL::VARCHAR note, 1 grp, UserId FROM '%[1]s/grp=1/1.parquet'
		UNION ALL SELECT id, qty, price, note, 2, userid FROM read_parquet('%[1]s/grp=2/2.parquet', hive_partitioning = false)`, in)
	for _, how := range [][]string{{"-n", "2"}, {"--by", "grp", "-n", "3", "--execution", "staged"},
		{"-n", "2", "--sort-within", "price,id"}} {
		j := sameAnswer(t, in, want, append(how, "--merge-schema")...)
		if notes := strings.Join(readReceipt(t, j.receipt).Notes,
			"\n"); !strings.Contains(notes, `"grp" differs from the name of the directory in 500 rows`) ||
			!strings.Contains(notes, "UserId") {
			t.Errorf("%v: notes %s", how, notes)
		}
	}
	sameAnswer(t, in, "SELECT * FROM ("+want+") WHERE qty > 100 AND grp = 2", "-n", "1", "--merge-schema", "--where",
		"qty > 100 and grp = 2")
}
