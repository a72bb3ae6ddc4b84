//sluice:part e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"testing"
)

// writeWithMetadata writes a file with key-value metadata, which are given as a struct of DuckDB.
func writeWithMetadata(t *testing.T, path, query, metadata string) {
	t.Helper()
	writeParquet(t, path, query) // creates the directory
	if err := judge.Exec(t.Context(),
		fmt.Sprintf("COPY (%s) TO '%s' (FORMAT parquet, KV_METADATA {%s})", query, path, metadata)); err != nil {
		t.Fatal(err)
	}
}

// TestDaysOfBothCalendars covers days before 1582. The day 0001-01-01 is -719164 in files of Spark 2, and -719162 in
// the Gregorian calendar, which DuckDB uses. So DuckDB writes the value of Spark 2 as 0001-01-01 minus two days.
func TestDaysOfBothCalendars(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	old, today := "SELECT 1 id, DATE '0001-01-01' - 2 AS d", "SELECT 2 id, DATE '0001-01-01' AS d"
	writeWithMetadata(t, filepath.Join(in, "1.parquet"), old, "'org.apache.spark.version': '2.4.8'")
	writeWithMetadata(t, filepath.Join(in, "2.parquet"), today, "'org.apache.spark.version': '4.0.0'")
	for _, execution := range []string{"fused", "staged"} {
		j := newJob(t)
		j.mustRepartition(t, in, "-n", "1", "--execution", execution, "--verify", "content")
		got := duckRows(t, fmt.Sprintf("SELECT id, d FROM '%s/*.parquet' ORDER BY id", j.out))
		compareRows(t, execution, got,
			duckRows(t, "SELECT * FROM (VALUES (1, DATE '0001-01-01'), (2, DATE '0001-01-01')) ORDER BY 1"))
		keys := duckRows(t, fmt.Sprintf(
			"SELECT decode(value) FROM parquet_kv_metadata('%s/*.parquet') WHERE decode(key) LIKE 'org.apache.spark.%%'", j.out))
		compareRows(t, execution, keys, duckRows(t, "SELECT '4.0.0'"))
	}
	j := newJob(t)
	j.mustRepartition(t, filepath.Join(in, "1.parquet"), "--partition-by", "d")
	compareRows(t, "directories",
		duckRows(t, fmt.Sprintf("SELECT d::VARCHAR FROM read_parquet('%s/**/*.parquet', hive_partitioning = true)", j.out)),
		duckRows(t, "SELECT '0001-01-01'"))
}

func TestReferenceSystemsAreNotMixed(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	for i, crs := range []string{"", `,"crs":{"id":{"authority":"EPSG","code":3857}}`} {
		writeWithMetadata(t, filepath.Join(in, fmt.Sprintf("%d.parquet", i)), "SELECT 'x'::BLOB g",
			fmt.Sprintf(`'geo': '{"version":"1.1.0","primary_column":"g","columns":{"g":{"encoding":"WKB","geometry_types":[]%s}}}'`, crs))
	}
	r := sluice(t, "repartition", in, "--out", filepath.Join(t.TempDir(), "out"), "-n", "1")
	r.mustExit(t, 2)
	oneClearLine(t, r, `"g"`, "EPSG:3857", "0.parquet", "1.parquet")
	r = sluice(t, "verify", filepath.Join(in, "0.parquet"), filepath.Join(in, "1.parquet"))
	r.mustExit(t, 3)
}
