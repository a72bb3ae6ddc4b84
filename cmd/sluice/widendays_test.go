package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// A job that widens a type writes the old files again, except those of the partitions that it replaces.
func TestWideningKeepsNoRowOfAReplacedDay(t *testing.T) {
	testpart.Only(t, "e2e")
	for _, job := range []string{
		"repartition second.csv --mode overwrite_partitions",
		"repartition landing --again --as-they-are landing/b.csv --settle 0 --where \"WHERE\"",
	} {
		for by, where := range map[string]string{
			"day(t)": "t_day = '2024-06-02'", "shop,month(t)": "t_month = '2024-06-01'",
			"hour(t),shop": "t_hour = '2024-06-02-10'",
		} {
			t.Run(job+" "+by, func(t *testing.T) {
				s := newScene(t, "", duckdbtest.Program(t).Path)
				layout := " --out mart --partition-by '" + by + "'"
				s.write("landing/a.csv", "id,shop,t,v\n1,a,2024-05-01 10:00:00,10\n")
				s.must("repartition landing --new --settle 0" + layout)
				s.write("landing/b.csv", "id,shop,t,v\n2,a,2024-06-02 10:00:00,20\n")
				s.must("repartition landing --new --settle 0" + layout)
				for _, name := range []string{"second.csv", "landing/b.csv"} {
					s.write(name, "id,shop,t,v\n2,a,2024-06-02 10:00:00,2.5\n")
				}
				s.must(strings.Replace(job, "WHERE", where, 1) + " --widen" + layout)
				s.wantRows("SELECT id, v::VARCHAR FROM 'mart/**/*.parquet' ORDER BY id", "1|10.0", "2|2.5")
			})
		}
	}
}
