package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestAQueryIsDividedOnlyAfterItHasRunOutOfMemory(t *testing.T) {
	testpart.Only(t, "guards")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.parquet("r.parquet", "SELECT range * 7919 % 80000 AS id, range % 997 AS ms FROM range(160000)")
	const flags = " from r group by id' --input r=r.parquet --memory-limit 256MiB --receipt receipt.json --out "
	s.must("query 'select id, count(*) as n" + flags + "counts")
	if r := readReceipt(t, "receipt.json"); r.ShuffleBytes > 0 {
		t.Errorf("a query that fits has shuffled %d bytes", r.ShuffleBytes)
	}
	const hungry = "query 'select id, count(*) as n, approx_quantile(ms, 0.95) as p" + flags
	s.wantSaid(s.must(hungry+"mart"), "Out of Memory", false)
	s.wantRows("select count(*), count(distinct id), min(n), max(n) from "+s.table("mart"), "80000|80000|2|2")

	// The job begins again from a plan that stages its result.
	s.must("query 'select id, 3 as n, approx_quantile(ms, 0.5) as p" + flags + "mart --mode upsert --unique-by id")
	s.wantRows("select count(*), min(n), max(n) from "+s.table("mart"), "80000|3|3")
}

func TestTasksThatFillFilesWriteThemWithoutAShuffle(t *testing.T) {
	testpart.Only(t, "guards")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	for _, name := range []string{"in/a.parquet", "in/b.parquet"} {
		s.parquet(name, "SELECT range AS id, md5(range::VARCHAR) || repeat('x', 8) AS text FROM range(150000)")
	}
	const small = "target_file_size: 2MiB\n"
	for job, shuffles := range map[string]bool{
		"sql: 'select *, id * 2 as twice from t'}]\n" + small:  false,
		"sql: 'select *, id * 2 as twice from t'}]\n":          true,
		"sql: 'select * from t where id % 50 = 0'}]\n" + small: true,
	} {
		s.write("job.yaml", "inputs: {t: in}\nout: mart\nmode: overwrite\nsplit_size: 7MiB\nopen_cost: 1\n"+
			"stages: [{name: result, "+job)
		s.must("run -f job.yaml --execution staged --receipt receipt.json")
		r := readReceipt(t, "receipt.json")
		if (r.ShuffleBytes > 0) != shuffles {
			t.Errorf("%s: %d bytes are shuffled", job, r.ShuffleBytes)
		}
		if mean := r.BytesOut / r.FilesOut; !shuffles && (r.RowsOut != 300000 || mean < 3<<19 || mean > 5<<19) {
			t.Errorf("%s: %d rows in %d files of %d bytes", job, r.RowsOut, r.FilesOut, mean)
		}
	}
}
