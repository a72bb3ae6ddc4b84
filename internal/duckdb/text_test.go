package duckdb_test

import (
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"
	"unicode"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
)

// FuzzTextsReachDuckDBUnchanged passes a text as a value, as a value in a query and as a name in a query. A text that
// the shell reads as a command ends the session, or changes its answers.
func FuzzTextsReachDuckDBUnchanged(f *testing.F) {
	for _, s := range []string{
		"", "plain", "it's", `a\nb`, `"`, "a\r\nb", "a\n\x03\n.exit 7\nb", "a';\n.print b\n", "\n\\", "\n\\'", "\t\x01f\x7f",
		"a\n# b\ngo\n/\n", "\u0085\u00a0\u2028\ufeff\ufffd\n", "$$\n--\n/*", "\x1a\x04", "a\x00b", "\xff\n",
	} {
		f.Add(s)
	}
	session, err := duckdbtest.Program(f).Start(f.Context(), duckdb.Limits{Threads: 1}, nil)
	if err != nil {
		f.Fatal(err)
	}
	defer session.Close()
	f.Fuzz(func(t *testing.T, s string) {
		value := "hex(" + duckdb.Literal(s) + ")"
		statement := "SELECT " + value + " AS a, (FROM " + duckdb.Query("SELECT "+value) + ") AS b, " +
			"(SELECT hex(column_name) FROM (DESCRIBE FROM " + duckdb.Query("SELECT 1 AS "+duckdb.Name("x"+s)) + ")) AS c"
		out, err := session.Rows(statement)
		if !duckdb.Accepts(s) {
			if err == nil || !strings.Contains(err.Error(), "DuckDB does not accept") {
				t.Fatalf("%q: %s, %v; want a refusal", s, out, err)
			}
			return
		}
		if strings.ContainsFunc(statement, unicode.IsControl) {
			t.Errorf("%q has a control character", statement)
		}
		var rows []struct{ A, B, C string }
		if err != nil || json.Unmarshal(out, &rows) != nil || len(rows) != 1 {
			t.Fatalf("%q: %s, %v; want one row", s, out, err)
		}
		want := strings.ToUpper(hex.EncodeToString([]byte(s)))
		if got := rows[0]; got.A != want || got.B != want || got.C != "78"+want {
			t.Errorf("%q: DuckDB has read %+v, want %s", s, got, want)
		}
	})
}

func TestOnlySingleLinesReachTheShell(t *testing.T) {
	p := duckdbtest.Program(t)
	for statement, want := range map[string]string{
		"SELECT 1 AS " + duckdb.Name("a\n.print b\n"): "a control character",
		"SELECT 1;\r.print b":                         "a control character",
		" .print b":                                   "is not a statement",
		"SELECT " + duckdb.Literal("a\n\x00"):         "the character 0",
	} {
		_, last := p.Run(t.Context(), duckdb.Limits{}, nil, statement)
		_, setup := p.Start(t.Context(), duckdb.Limits{}, []string{statement})
		_, setting := p.Run(t.Context(), duckdb.Limits{Settings: []string{statement}}, nil, "SELECT 1")
		for _, err := range []error{last, setup, setting} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: error %v, want %q", statement, err, want)
			}
		}
	}
}
