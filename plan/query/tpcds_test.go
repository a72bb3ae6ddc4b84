package query

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// tpcdsBytes are the sizes of the tables of TPC-DS at scale factor 100, as Parquet files. The tables that are missing
// are smaller than 1 MB.
var tpcdsBytes = map[string]int64{
	"store_sales": 12_900e6, "catalog_sales": 10_000e6, "web_sales": 5_100e6, "store_returns": 1_700e6,
	"catalog_returns": 1_050e6, "inventory": 900e6, "web_returns": 590e6, "customer": 150e6, "customer_address": 21e6,
	"item": 19e6, "customer_demographics": 8e6, "date_dim": 2e6, "time_dim": 1e6,
}

// TestTPCDS reports how the 99 queries of TPC-DS are divided at scale factor 100, and why others are not. SLUICE_TPCDS
// is a checkout of duckdb/duckdb, which contains the queries.
func TestTPCDS(t *testing.T) {
	checkout := os.Getenv("SLUICE_TPCDS")
	if checkout == "" {
		t.Skip("needs a checkout of duckdb/duckdb: make bench-tpcds DUCKDB=DIR")
	}
	w := tpcdsTables(t, filepath.Join(checkout, "extension/tpcds/dsdgen/schema"))
	files, err := filepath.Glob(filepath.Join(checkout, "extension/tpcds/dsdgen/queries/*.sql"))
	if err != nil || len(files) != 99 {
		t.Fatalf("%s has %d queries, want 99: %v", checkout, len(files), err)
	}
	lines := make([]string, len(files))
	one := make([]bool, len(files))
	t.Run("queries", func(t *testing.T) {
		for i, file := range files {
			t.Run(strings.TrimSuffix(filepath.Base(file), ".sql"), func(t *testing.T) {
				t.Parallel()
				sql, err := os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
				columns, undivided := w.outline(t, strings.TrimRight(string(sql), "; \n"), func(*world, Stage, *Division) {})
				lines[i], one[i] = fmt.Sprintf("| %d | %s |", i+1, strings.Join(columns, " | ")), undivided
			})
		}
	})
	n := 0
	for _, undivided := range one {
		if undivided {
			n++
		}
	}
	t.Logf("%d of 99 queries run in one task\n%s", n, strings.Join(lines, "\n"))
}

// bytes returns the size of the tables that the query reads, except results of stages.
func (d *Division) bytes(w *world) (sum int64) {
	for _, u := range d.Tables {
		for _, t := range w.tables {
			if t.Name == u.Name && !t.Result {
				sum += t.Bytes
			}
		}
	}
	return sum
}

// tpcdsTables returns the tables without rows, which the files of a directory create.
func tpcdsTables(t *testing.T, dir string) *world {
	files, err := filepath.Glob(filepath.Join(dir, "*.sql"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has no schemas: %v", dir, err)
	}
	w := newWorld(t, nil, nil, nil)
	var l duckdb.Limits
	var setup []string
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".sql")
		create, err := os.ReadFile(file)
		table := Table{Name: name, Schema: filepath.Join(t.TempDir(), name+".parquet"), Rows: 1,
			Bytes: cmp.Or(tpcdsBytes[name], 1e5)}
		if err != nil {
			t.Fatal(err)
		}
		w.tables = append(w.tables, table)
		l.Allowed = append(l.Allowed, table.Schema)
		setup = append(setup, strings.Join(strings.Fields(string(create)), " "),
			"COPY "+name+" TO "+duckdb.Literal(table.Schema))
	}
	_, err = w.db.Run(t.Context(), l, setup, "SELECT 1")
	if err != nil {
		t.Fatal(err)
	}
	return w
}
