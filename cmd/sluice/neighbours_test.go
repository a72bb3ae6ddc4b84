package main

import (
	"fmt"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestNeighboursAreMergedInEachDirectory(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.parquet("in.parquet", `SELECT if(i % 4 > 0, 'hot', 'rare' || i // 4 % 30) AS type, hash(i) % 5000 device,
		md5(i::TEXT) payload FROM range(120000) t(i)`)
	for i, options := range []string{"--by device", "--by device --execution staged", "--range-by device",
		"--by device --max-partition-values 3", "--range-by device --sort-within device --execution staged"} {
		out := fmt.Sprint("out", i)
		s.must("repartition in.parquet --partition-by type --target-file-size 512KiB --out " + out + " " + options)
		rows := "read_parquet('" + out + "/*/*.parquet', filename=true)"
		s.wantRows("SELECT count(*), count(DISTINCT payload) FROM "+rows, "120000|120000")
		s.wantRows("SELECT count(DISTINCT filename) FROM "+rows+" WHERE type != 'hot'", "30")
		s.wantRows("SELECT count(DISTINCT filename) BETWEEN 5 AND 9 FROM "+rows+" WHERE type = 'hot'", "true")
		// The name has the number of the partition, whose last rows may need a second file.
		s.wantRows("SELECT count(DISTINCT part) > 4, count(DISTINCT (device, part)) = count(DISTINCT device) FROM "+
			"(SELECT device, parse_filename(filename)[:10] part FROM "+rows+" WHERE type = 'hot')", "true|true")
	}
	s.must("repartition in.parquet --partition-by type --by device --out small")
	s.wantRows("SELECT count(*) FROM glob('small/*/*.parquet')", "31")
	s.wantSaid(s.must("plan in.parquet --partition-by type --by device -n 16 --out other"),
		"--partition-by type --by device --out", true)
}

// Each day has other ranges, so ranges that are merged alike for all days would leave a day undivided.
func TestRangesAreMergedByTheRowsOfTheDirectory(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.parquet("in.parquet", "SELECT i // 60000 AS day, i ts, md5(i::TEXT) payload FROM range(120000) t(i) ORDER BY 3")
	s.must("repartition in.parquet --partition-by day --range-by ts --target-file-size 512KiB --out out")
	s.wantRows(`SELECT count(*) > 5, bool_and(low > before) FROM (SELECT min(ts) low,
		lag(max(ts), 1, -1) OVER (ORDER BY part) AS before FROM (SELECT ts, filename[:20] part
		FROM read_parquet('out/*/*.parquet', filename=true)) GROUP BY part)`, "true|true")
}
