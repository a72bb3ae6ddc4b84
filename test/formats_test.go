//sluice:part e2e

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// The files that the writers of the text formats create, byte for byte (formats/testdata).
const (
	goldenCSV    = "../formats/testdata/types.csv"
	goldenNDJSON = "../formats/testdata/types.ndjson"
)

// columns are the columns of both files, with DuckDB's types.
var flatColumns = []struct{ name, typ string }{
	{"id", "BIGINT"}, {"tiny", "TINYINT"}, {"big", "UBIGINT"}, {"price", "DECIMAL(18,2)"}, {"ratio", "DOUBLE"},
	{"ok", "BOOLEAN"}, {"name", "VARCHAR"},
	{"day", "DATE"}, {"at", "TIMESTAMPTZ"}, {"local", "TIMESTAMP"}, {"clock", "TIME"}, {"bytes", "VARCHAR"},
	{"tag", "UUID"},
}

// flatRows are the rows of both files as DuckDB prints them, with - for null.
var flatRows = []string{
	"1|-128|18446744073709551615|1234567890123456.78|0.1|true|plain|2024-02-29|2024-02-29 23:59:59.123456+00|1969-12-31 00:00:00|23:59:59.999999|AAH/|6ba7b810-9dad-11d1-80b4-00c04fd430c8",
	"2|-|-|-|-|-|-|-|-|-|-|-|-",
	"3|127|0|-0.01|1e+300|false||0001-01-01|0001-01-01 00:00:00+00|9999-12-31 23:59:59.999999|00:00:00||00000000-0000-0000-0000-000000000000",
	"4|-|-|-|-|-|a,b;\"c\"\n\tü€😀 \\ '|-|-|-|-|-|-",
}

// duckRows returns the rows of a query, as DuckDB prints their values.
func duckRows(t *testing.T, query string) []string {
	t.Helper()
	rows, err := judge.Query(t.Context(), query)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, row := range rows {
		values := make([]string, len(row))
		for i, v := range row {
			values[i] = "-"
			if v != nil {
				values[i] = *v
			}
		}
		out = append(out, strings.Join(values, "|"))
	}
	return out
}

// compareRows reports every row that differs.
func compareRows(t *testing.T, what string, got, want []string) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		g, w := "nothing", "nothing"
		if i < len(got) {
			g = got[i]
		}
		if i < len(want) {
			w = want[i]
		}
		if g != w {
			t.Errorf("%s, row %d: DuckDB reads\n\t%q, want\n\t%q", what, i+1, g, w)
		}
	}
}

// TestDuckDBReadsCSVAndNDJSON checks that DuckDB reads the same values from the CSV and NDJSON files that Sluice
// writes: with specified types, and with inferred types where DuckDB infers the right ones.
func TestDuckDBReadsCSVAndNDJSON(t *testing.T) {
	t.Parallel()
	var columns []string
	for _, c := range flatColumns {
		columns = append(columns, fmt.Sprintf("'%s': '%s'", c.name, c.typ))
	}
	types := "{" + strings.Join(columns, ", ") + "}"
	// By default DuckDB reads "" as null, quoted or not.
	compareRows(t, "CSV with types",
		duckRows(t, fmt.Sprintf(
			"SELECT * FROM read_csv('%s', header = true, allow_quoted_nulls = false, columns = %s) ORDER BY id", goldenCSV,
			types)), flatRows)
	// DuckDB converts a JSON number to a double first, even for a decimal column.
	rounded := slices.Clone(flatRows)
	rounded[0] = strings.Replace(rounded[0], "1234567890123456.78", "1234567890123456.80", 1)
	compareRows(t, "NDJSON with types",
		duckRows(t, fmt.Sprintf("SELECT * FROM read_json('%s', format = 'newline_delimited', columns = %s) ORDER BY id",
			goldenNDJSON, types)), rounded)
	compareRows(t, "CSV without types",
		duckRows(t, fmt.Sprintf(
			"SELECT id, price::VARCHAR, name, day, local FROM read_csv('%s', allow_quoted_nulls = false) ORDER BY id",
			goldenCSV)),
		[]string{"1|1234567890123456.8|plain|2024-02-29|1969-12-31 00:00:00", "2|-|-|-|-",
			"3|-0.01||0001-01-01|9999-12-31 23:59:59.999999", "4|-|a,b;\"c\"\n\tü€😀 \\ '|-|-"})
	compareRows(t, "NDJSON, nested",
		duckRows(t, fmt.Sprintf(
			"SELECT id, list, pair, map, deep FROM read_json('%s', format = 'newline_delimited', columns = {"+
				"'id': 'BIGINT', 'list': 'INTEGER[]', 'pair': 'STRUCT(a INTEGER, b VARCHAR)', 'map': 'MAP(VARCHAR, INTEGER)', 'deep': 'STRUCT(l VARCHAR[])[]'}) ORDER BY id", goldenNDJSON)),
		[]string{"1|[1, NULL]|{'a': 1, 'b': x}|{k=1}|[{'l': [p, q]}, NULL]", "2|-|-|-|-", "3|[]|{'a': NULL, 'b': NULL}|{}|[]",
			"4|-|-|-|-"})
}
