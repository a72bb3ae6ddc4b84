//sluice:part e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// textRows has types that can be inferred from a sample, so the jobs need no schema.
const textRows = `SELECT i AS id, DATE '2024-02-01' + (i % 4)::INTEGER AS day, CASE i % 5 WHEN 0 THEN NULL WHEN 1 THEN 'a,"b"' || chr(10) || 'ü' ELSE 'text ' || i END AS text,
	i / 8 AS amount, CASE WHEN i % 3 > 0 THEN i % 2 = 0 END AS flag, TIMESTAMP '2024-02-01 10:00:00.5' + INTERVAL (i) SECOND AS moment FROM range(20000) t(i)`

// textInputs are files with textRows that DuckDB writes: a large CSV file, which is divided into ranges, and compressed
// ones.
func textInputs(t *testing.T) map[string]string {
	t.Helper()
	dir := t.TempDir()
	for name, options := range map[string]string{
		"plain.csv": "FORMAT csv, HEADER", "a.csv.gz": "FORMAT csv, HEADER, COMPRESSION gzip",
		"b.csv.gz":     "FORMAT csv, HEADER, COMPRESSION gzip",
		"plain.ndjson": "FORMAT json", "c.ndjson.zst": "FORMAT json, COMPRESSION zstd",
	} {
		query := textRows
		if half := strings.Index("ab", name[:1]); half >= 0 && strings.HasSuffix(name, ".gz") {
			query += fmt.Sprintf(" WHERE i %% 2 = %d", half)
		}
		if err := judge.Exec(t.Context(),
			fmt.Sprintf("COPY (%s) TO '%s' (%s)", query, filepath.Join(dir, name), options)); err != nil {
			t.Fatal(err)
		}
	}
	return map[string]string{
		"csv": filepath.Join(dir, "plain.csv"), "csv.gz": filepath.Join(dir, "*.csv.gz"),
		"ndjson": filepath.Join(dir, "plain.ndjson"), "ndjson.zst": filepath.Join(dir, "*.zst"),
	}
}

// readBack returns a query for the output of a job that partitions by day.
func readBack(out string) string {
	return fmt.Sprintf("SELECT id, day::DATE AS day, text, amount, flag, moment FROM read_parquet('%s', hive_partitioning = true)", filepath.Join(out, "*", "*.parquet"))
}

func TestTextInputBecomesParquet(t *testing.T) {
	t.Parallel()
	for name, in := range textInputs(t) {
		for _, execution := range []string{"fused", "staged"} {
			t.Run(name+" "+execution, func(t *testing.T) {
				j := newJob(t)
				j.mustRepartition(t, in, "--partition-by", "day", "--execution", execution, "--split-size", "256KiB", "--open-cost",
					"64KiB", "--verify", "content")
				sameSet(t, textRows, readBack(j.out))
			})
		}
	}
}

//sluice:part e2e race
func TestTextInputOnACluster(t *testing.T) {
	t.Parallel()
	in := textInputs(t)
	c := startCluster(t, 2)
	for _, format := range []string{"parquet", "ndjson"} {
		j := newJob(t)
		mustSluice(t, "repartition", in["csv"], "--out", j.out, "--partition-by", "day", "--split-size", "256KiB",
			"--open-cost", "64KiB",
			"--format", format, "--verify", "content", "--coordinator", c.address)
		if format == "parquet" {
			sameSet(t, textRows, readBack(j.out))
		}
		mustSluice(t, "verify", in["ndjson"], j.out)
	}
}

func TestBadRecordsAreNamedSkippedOrNulled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	in, schema := filepath.Join(dir, "in.csv"), filepath.Join(dir, "schema.sql")
	for path, text := range map[string]string{in: "id,v\n1,2\n2,x\n3,4\n", schema: "id BIGINT, v INT"} {
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	j := newJob(t)
	r := j.repartition(t, in, "-n", "1", "--schema", schema)
	if r.code != 1 || !strings.Contains(r.stderr, in+`: line 3, column "v" (field 2): "x"`) {
		t.Errorf("a bad record: %s", r)
	}
	for policy, want := range map[string][]string{"skip": {"1|2", "3|4"}, "null": {"1|2", "2|-", "3|4"}} {
		j := newJob(t)
		receipt := j.mustRepartition(t, in, "-n", "1", "--schema", schema, "--on-bad-record", policy)
		compareRows(t, policy, duckRows(t, "SELECT id, v FROM read_parquet('"+j.out+"/*.parquet') ORDER BY id"), want)
		if b := receipt.BadRecords; b.Skipped+b.Nulled != 1 || len(b.First) != 1 {
			t.Errorf("%s: the receipt has %+v", policy, b)
		}
	}
}

func TestFilesOfSeveralFormatsAreRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeParquet(t, filepath.Join(dir, "a.parquet"), "SELECT 1 AS id")
	if err := os.WriteFile(filepath.Join(dir, "b.csv"), []byte("id\n1\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	oneClearLine(t, newJob(t).repartition(t, dir, "-n", "1"), "a.parquet", "b.csv", "several formats")
}
