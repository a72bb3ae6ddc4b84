//sluice:part e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// sameAnswer runs a job on a directory, and compares the rows that DuckDB reads in its output with a query on the
// input.
func sameAnswer(t *testing.T, in, want string, flags ...string) job {
	t.Helper()
	j := newJob(t)
	j.mustRepartition(t, in, append(flags, "--verify", "content")...)
	got := duckRows(t, fmt.Sprintf("SELECT * FROM read_parquet('%s/**/*.parquet', hive_partitioning = false) ORDER BY id",
		j.out))
	compareRows(t, strings.Join(flags, " "), got, duckRows(t, want+" ORDER BY id"))
	return j
}

// mixed creates a directory of files with different schemas: some columns are missing, in another order, or narrower.
func mixed(t *testing.T) string {
	t.Helper()
	in := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(in, "1.parquet"),
		"SELECT i::INT id, (i / 8)::FLOAT f, 'n' || i % 3 AS name, (i / 4)::DECIMAL(9, 2) d, {'x': i::INT} s, ('1969-12-31'::TIMESTAMP + INTERVAL (i) MINUTE)::TIMESTAMP_MS AS moment FROM range(1000) t(i)")
	writeParquet(t, filepath.Join(in, "2.parquet"),
		"SELECT (i / 3)::DOUBLE f, i + 5000000000 id, i % 2 = 0 AS even, (i / 4)::DECIMAL(25, 2) d, {'y': [i], 'x': i::BIGINT} s, '2021-08-28'::TIMESTAMP + INTERVAL (i) MICROSECOND AS moment FROM range(1000) t(i)")
	return in
}

func TestSchemasAreMergedAsDuckDBDoes(t *testing.T) {
	t.Parallel()
	in := mixed(t)
	r := sluice(t, "repartition", in, "--out", filepath.Join(t.TempDir(), "out"), "-n", "1")
	r.mustExit(t, 2)
	oneClearLine(t, r, "1.parquet", "2.parquet", "--merge-schema")
	// DuckDB merges structs only if they have the same fields.
	fields := "{'x': s.x, 'y': NULL::BIGINT[]}"
	want := fmt.Sprintf(`SELECT id::BIGINT id, f::DOUBLE f, name, d::DECIMAL(25, 2) d, %s s, moment::TIMESTAMP moment, NULL::BOOLEAN even FROM '%[2]s/1.parquet'
		UNION ALL SELECT id, f, NULL, d, {'x': s.x, 'y': s.y}, moment, even FROM '%[2]s/2.parquet'`, fields, in)
	for _, how := range [][]string{{"-n", "2"}, {"--by", "name", "-n", "3", "--execution", "staged"},
		{"-n", "2", "--sort-within", "id"}} {
		sameAnswer(t, in, want, append(how, "--merge-schema")...)
	}
}

func TestColumnsInAnotherOrderAreTheSame(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	writeParquet(t, filepath.Join(in, "1.parquet"), "SELECT i id, 'a' || i AS name FROM range(100) t(i)")
	writeParquet(t, filepath.Join(in, "2.parquet"), "SELECT 'b' || i AS name, i + 100 AS id FROM range(100) t(i)")
	sameAnswer(t, in, fmt.Sprintf("SELECT id, name FROM read_parquet('%s/*.parquet', union_by_name = true)", in), "-n",
		"1")
}

func TestDirectoriesOfTheInputAreColumns(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	for i, dir := range []string{"day=2024-01-01/zip=007", "day=2024-01-02/zip=__HIVE_DEFAULT_PARTITION__",
		"day=2024-01-02/zip=08"} {
		writeParquet(t, filepath.Join(in, dir, "1.parquet"),
			fmt.Sprintf("SELECT i + %d id, 'x' || i %% 2 AS type FROM range(100) t(i)", 100*i))
	}
	want := fmt.Sprintf(
		"SELECT * FROM read_parquet('%s/**/*.parquet', hive_partitioning = true, hive_types = {'day': DATE, 'zip': VARCHAR})",
		in)
	sameAnswer(t, in, want, "-n", "2")
	sameAnswer(t, in, "SELECT id, zip FROM ("+want+") WHERE day > '2024-01-01' AND zip IS NOT NULL", "-n", "2", "--select",
		"id,zip",
		"--where", "day > '2024-01-01' and zip is not null")
	j := newJob(t)
	j.mustRepartition(t, in, "--partition-by", "day,type", "--hive-types", "day=string")
	if _, err := os.Stat(filepath.Join(j.out, "day=2024-01-02", "type=x0")); err != nil {
		t.Error(err)
	}
	j.mustRepartition(t, in, "--partition-by", "zip", "--mode", "overwrite")
	if _, err := os.Stat(filepath.Join(j.out, "zip=007")); err != nil {
		t.Error(err)
	}
}

func TestRowsAndColumnsAreChosenAsDuckDBDoes(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	for i := range 3 {
		writeParquet(t, filepath.Join(in, fmt.Sprintf("%d.parquet", i)), fmt.Sprintf(`SELECT i id, 'type ' || i %% 7 AS type, CASE WHEN i %% 5 > 0 THEN i / 10 END AS ratio,
			TIMESTAMP '2024-01-01' + INTERVAL (i) MINUTE AS ts, CASE WHEN i %% 3 > 0 THEN [i, i + 1] END AS list FROM range(%d, %d) t(i)`, i*5000, i*5000+5000))
	}
	from := fmt.Sprintf(" FROM read_parquet('%s/*.parquet')", in)
	for _, c := range []struct{ columns, where string }{
		{"*", "type = 'type 3' and ts >= '2024-01-05'"},
		{"list, id", "id in (1, 7000, 99999) or ratio between 1200 and 1210.5"},
		{"id", "not (type < 'type 6' or ratio is null)"},
		{"*", "id >= 0"},
		{"type, id", "id < 5000 and ratio is null"},
	} {
		flags := []string{"-n", "2", "--where", c.where}
		if c.columns != "*" {
			flags = append(flags, "--select", strings.ReplaceAll(c.columns, " ", ""))
		}
		for _, execution := range []string{"fused", "staged"} {
			j := sameAnswer(t, in, "SELECT "+c.columns+from+" WHERE "+c.where, append(flags, "--execution", execution)...)
			r := readReceipt(t, j.receipt)
			if r.RowsIn != 15000 || r.RowsOut != r.RowsIn-r.RowsFiltered {
				t.Errorf("%s: %d rows in, %d filtered, %d out", c.where, r.RowsIn, r.RowsFiltered, r.RowsOut)
			}
		}
	}
	r := sluice(t, "repartition", in, "--out", filepath.Join(t.TempDir(), "out"), "--by", "type", "--select", "id")
	r.mustExit(t, 2)
	oneClearLine(t, r, "type", "--select")
}

func TestBadFilesAreSkippedOnRequest(t *testing.T) {
	t.Parallel()
	in := filepath.Join(t.TempDir(), "in")
	for i := range 4 {
		writeParquet(t, filepath.Join(in, fmt.Sprintf("%d.parquet", i)),
			fmt.Sprintf("SELECT i id, md5(i::VARCHAR) AS hash FROM range(%d, %d) t(i)", i*1000, i*1000+1000))
	}
	damage := func(name string, change func(b []byte) []byte) {
		b, err := os.ReadFile(filepath.Join(in, name))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(in, name), change(b), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	damage("1.parquet", func(b []byte) []byte { return b[:len(b)/2] })
	damage("2.parquet", func(b []byte) []byte { clear(b[len(b)/2 : len(b)/2+2000]); return b })
	r := sluice(t, "repartition", in, "--out", filepath.Join(t.TempDir(), "out"), "-n", "1")
	r.mustExit(t, 1)
	oneClearLine(t, r, "1.parquet")
	for _, execution := range []string{"fused", "staged"} {
		j := sameAnswer(t, in, fmt.Sprintf("SELECT * FROM read_parquet(['%[1]s/0.parquet', '%[1]s/3.parquet'])", in), "-n",
			"1", "--on-bad-file", "skip", "--execution", execution)
		var left []string
		for _, f := range readReceipt(t, j.receipt).BadFiles {
			left = append(left, filepath.Base(f.Path))
		}
		slices.Sort(left)
		if fmt.Sprint(left) != "[1.parquet 2.parquet]" {
			t.Errorf("the skipped files are %v", left)
		}
	}
}
