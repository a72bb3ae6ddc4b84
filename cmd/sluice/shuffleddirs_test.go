package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// newTrainingScene has 30,000 rows in three files, as Parquet in the directory in and as CSV in text. One split is
// null, and one begins only in the last file.
func newTrainingScene(t *testing.T) *scene {
	s := newScene(t, "", duckdbtest.Program(t).Path)
	for file := range 3 {
		rows := fmt.Sprintf(`SELECT id, md5(id::VARCHAR) AS body, CASE WHEN id %% 10 < 8 THEN 'train' WHEN id %% 10 = 8
			THEN 'test' WHEN id > 25000 THEN 'late' END AS split FROM range(%d, %d) r(id)`, file*10_000, (file+1)*10_000)
		s.parquet(fmt.Sprintf("in/%d.parquet", file), rows)
		s.write(fmt.Sprintf("text/%d.csv", file), "")
		s.sql(fmt.Sprintf("COPY (%s) TO 'text/%d.csv'", rows, file))
	}
	return s
}

// placedRows is the SQL for the rows below a directory. place is the position of a row among those of its directory.
func placedRows(dir string) string {
	return `(SELECT id, filename, regexp_extract(filename, '=([^/]*)/[^/]*$', 1) AS dir,
		row_number() OVER (PARTITION BY dir ORDER BY filename, file_row_number) AS place
		FROM read_parquet('` + dir + `/**/part-*.parquet', filename = true, file_row_number = true))`
}

// orders returns a hash of the ids of each directory, in their order.
func (s *scene) orders(dir string) []string {
	return s.sql("SELECT md5(string_agg(id::VARCHAR, ',' ORDER BY place)) FROM " + placedRows(dir) +
		" GROUP BY dir ORDER BY min(id)")
}

func TestTheOrderOfADirectoryDependsOnlyOnTheSeedAndTheInput(t *testing.T) {
	testpart.Only(t, "guards", "race")
	s := newTrainingScene(t)
	const job = " --partition-by split --shuffle-rows 7 "
	s.must("repartition in" + job + "-n 3 --out want")
	want := s.orders("want")
	s.wantRows(`SELECT count(*), count(DISTINCT id), count(*) FILTER (dir = coalesce(split, '__HIVE_DEFAULT_PARTITION__'))
		FROM `+placedRows("want")+` JOIN 'in/*.parquet' USING (id)`, "30000|30000|30000")
	s.wantRows(`SELECT dir, count(*), min(n), max(n), max(name) FROM (SELECT dir, count(*) AS n,
		parse_filename(filename)[:10] AS name FROM `+placedRows("want")+` GROUP BY dir, filename) GROUP BY dir ORDER BY dir`,
		"__HIVE_DEFAULT_PARTITION__|3|833|834|part-00002", "late|3|166|167|part-00002", "test|3|1000|1000|part-00002",
		"train|3|8000|8000|part-00002")
	const staged = " --execution staged --split-size 256KiB"
	for i, other := range []struct {
		command, options   string
		files              int64 // 0 for any number
		shuffles, inPasses bool
	}{
		{command: "repartition in", options: "--threads 1", files: 4},
		{command: "repartition in", options: "--threads 8 --row-group-size 64KiB --target-file-size 256KiB --verify content"},
		{command: "repartition in", options: "--memory-limit 128MiB --max-rows-per-file 5000", files: 8},
		{command: "repartition in", options: "--row-group-size 64KiB" + staged, shuffles: true},
		{command: "repartition in", options: "-n 8 --max-scratch 500KiB" + staged, inPasses: true},
		{command: "repartition text", options: "--row-group-size 64KiB" + staged, shuffles: true},
		{command: "repartition in", options: "-n 3 --format delta", files: 12},
		{command: `query "from i order by id" --input i=in`, options: "-n 4", files: 16},
	} {
		out := fmt.Sprint("out", i)
		r := s.receipt(other.command + job + other.options + " --out " + out)
		if got := s.orders(out); !slices.Equal(got, want) {
			t.Errorf("%+v: the orders are %v, want %v", other, got, want)
		}
		if (other.files > 0 && r.FilesOut != other.files) || (other.shuffles && r.ShuffleBytes == 0) ||
			(other.inPasses && r.Passes == 0) {
			t.Errorf("%+v: got %d files, %d shuffled bytes and %d passes", other, r.FilesOut, r.ShuffleBytes, r.Passes)
		}
	}
	s.must("repartition in" + job + "-n 3 --out-table db.t --catalog sqlite:///iceberg/catalog.db")
	s.wantLines("the orders in Iceberg", s.orders("iceberg"), want)
	s.must("repartition in --partition-by split --shuffle-rows 8 --out seed")
	for i, order := range s.orders("seed") {
		if order == want[i] {
			t.Errorf("directory %d has the same order with another seed", i)
		}
	}
	plan := s.must("plan in" + job + "-n 3 --out planned --exact").stdout
	if words := strings.Join(strings.Fields(plan), " "); !strings.Contains(words, "files out 12 exact") ||
		!strings.Contains(words, "split=late 500 3 ") {
		t.Errorf("the plan is\n%s", plan)
	}
}

// TestRowsThatAreLeftOutHaveNoPlace also leaves out a value that could not name a directory.
func TestRowsThatAreLeftOutHaveNoPlace(t *testing.T) {
	s := newScene(t, "", duckdbtest.Program(t).Path)
	const rows = "SELECT id, if(id % 3 = 0, repeat('x', 999), (id % 2)::VARCHAR) AS k FROM range(999) r(id)"
	s.parquet("all.parquet", rows)
	s.parquet("some.parquet", rows+" WHERE length(k) = 1")
	const job = " --partition-by k --shuffle-rows 1 --out "
	s.must(`repartition all.parquet --where "k in ('0', '1')"` + job + "selected")
	s.must("repartition some.parquet" + job + "want")
	s.wantLines("the orders", s.orders("selected"), s.orders("want"))
	r := s.try("repartition all.parquet --where 'id > 1'" + job + "refused")
	s.wantIn(r, "all.parquet: row group 0, row 3: ", true)
}

// TestAllOrdersOfADirectoryAreEquallyLikely has 1,200 directories of four rows, so each of the 24 orders should occur
// 50 times. They are also more than a task has memory for.
func TestAllOrdersOfADirectoryAreEquallyLikely(t *testing.T) {
	testpart.Only(t, "slow")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	wide := strings.Repeat(", id + 1", 80)
	s.parquet("in.parquet", "SELECT id, id % 1200 AS k"+wide+" FROM range(4800) r(id)")
	const job = "repartition in.parquet --partition-by k --shuffle-rows 1 --no-fsync "
	s.must(job + "--memory-limit 2GiB --out fused")
	if r := s.receipt(job + "--memory-limit 128MiB --out bands"); r.ShuffleBytes == 0 {
		t.Errorf("one task has pages for all directories: %+v", r)
	}
	s.wantLines("the orders", s.orders("bands"), s.orders("fused"))
	counts := s.sql(`SELECT count(*) FROM (SELECT list(id // 1200 ORDER BY place) AS o FROM ` + placedRows("fused") +
		` GROUP BY dir) GROUP BY o`)
	var chiSquare float64
	for _, text := range counts {
		var n float64
		_, err := fmt.Sscan(text, &n)
		s.check(err)
		chiSquare += (n - 50) * (n - 50) / 50
	}
	if len(counts) != 24 || chiSquare > 49.7 { // one in 1,000 truly random results is above
		t.Errorf("the orders occur %v times; chi-square is %.1f", counts, chiSquare)
	}
}

func TestAShuffledResultHasNFiles(t *testing.T) {
	s := newResultScene(t)
	s.must(`query "from o, range(10)" --input o=a.csv --shuffle-rows 1 -n 4 --out shards`)
	s.wantRows("SELECT count(*) FROM 'shards/*.parquet' GROUP BY filename ORDER BY filename", "7", "8", "7", "8")
}
