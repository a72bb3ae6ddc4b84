//sluice:part e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestControlCharactersInAQuery(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	dir := t.TempDir()
	plain := filepath.Join(t.TempDir(), "t.parquet")
	const column = "\"a\r\n.exit 7\""
	writeParquet(t, plain, "SELECT * FROM (VALUES (1, 'x\r\ny'), (2, 'x\ny')) t(id, "+column+")")
	data, err := os.ReadFile(plain)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"odd\n\x03\n.exit 7\nname.parquet", "it's\\.parquet"} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	sql := "SELECT id, median(id)::INTEGER + count(*) AS n\r\nFROM t WHERE " + column + " = 'x\r\ny' GROUP BY id"
	for _, tasks := range []string{"1", "2"} {
		if r := printed(t, dir, sql, "-n", tasks); r.code != 0 || r.stdout != "id,n\n1,3\n" {
			t.Errorf("want the rows with CR LF\n%s", r)
		}
	}
}

func TestLaterStagesSeeCollationsAndTuples(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	table, file := filepath.Join(t.TempDir(), "t.parquet"), filepath.Join(t.TempDir(), "job.yaml")
	writeParquet(t, table, "SELECT unnest(['Rome', 'rome', 'Oslo']) AS city")
	j := newJob(t)
	text := fmt.Sprintf(`inputs:
  t: %s
stages:
  - name: towns
    sql: select city collate nocase as town, (9007199254740993::hugeint, 'a') as pair from t
  - name: counts
    sql: select count(*) || ' ' || min(pair)::varchar as line from towns group by town
    n: 2
out: %s
`, table, j.out)
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	mustSluice(t, "run", "-f", file)
	got := duckRows(t, "SELECT string_agg(line, '; ' ORDER BY line) FROM '"+j.out+"/*.parquet'")
	if want := "1 (9007199254740993, a); 2 (9007199254740993, a)"; got[0] != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSingleFileWithTheEndingOfAnotherFormat(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	dir := t.TempDir()
	table := filepath.Join(dir, "t.csv")
	if err := os.WriteFile(table, []byte("id\n1\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"report.xlsx", "report.ORC", "report.txt", "report.html.gz"} {
		r := printed(t, table, "from t", "--single-file", "--out", filepath.Join(dir, name))
		if _, err := os.Stat(filepath.Join(dir, name)); r.code != 2 || !strings.Contains(r.stderr, ".csv") || err == nil {
			t.Errorf("%s: want a refusal that names the endings, and no file\n%s", name, r)
		}
	}
	sluice(t, "plan", "query", "from t", "--input", "t="+table, "--single-file", "--out", "a.xlsx").mustExit(t, 2)
	printed(t, table, "from t", "--single-file", "--out", filepath.Join(dir, "a.txt"), "--format", "csv").mustExit(t, 0)
	printed(t, table, "from t", "--single-file", "--out", filepath.Join(dir, "sales.2026-01")).mustExit(t, 0)
}
