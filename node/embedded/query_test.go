package embedded

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// DuckDB has no access to the store: Sluice reads the input from a bucket, and writes the output to it.
func TestQueryOfABucket(t *testing.T) {
	db := duckdbtest.Program(t)
	s3 := s3test.Start(t)
	s3test.Env(t, s3.URL)
	s3.Bucket(t, "lake")
	dir := filepath.Join(s3.Dir, "lake", "events")
	if err := os.Mkdir(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "events.parquet")
	l := duckdb.Limits{Allowed: []string{file}}
	if _, err := db.Run(t.Context(), l, nil,
		"COPY (SELECT range AS id, range % 10 AS kind FROM range(100000)) TO "+duckdb.Literal(file)); err != nil {
		t.Fatal(err)
	}
	for name, n := range map[string]int{"one": 1, "three": 3} {
		spec := model.JobSpec{
			Inputs: map[string]model.InputPaths{"events": {"s3://lake/events"}}, Out: "s3://lake/" + name,
			Stages: []model.StageSpec{{Name: "result", SQL: "SELECT kind, sum(id)::BIGINT AS ids FROM events GROUP BY kind",
				N: n}},
		}
		spec.Normalize()
		o := options(t)
		o.DuckDB = db.Path
		st, err := Run(t.Context(), o, spec, nil)
		if err != nil || st.State != model.JobSucceeded {
			t.Fatalf("%s: got %s, %v, %v; want a job that succeeded", name, st.State, st.Failure, err)
		}
		files, err := filepath.Glob(filepath.Join(s3.Dir, "lake", name, "*.parquet"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: output files %v, %v", name, files, err)
		}
		out, err := db.Run(t.Context(), duckdb.Limits{Allowed: files}, nil,
			"SELECT count(*) AS n, sum(ids)::BIGINT AS ids FROM read_parquet("+duckdb.List(files)+")")
		if err != nil {
			t.Fatal(err)
		}
		var rows []struct{ N, IDs int64 }
		if err := json.Unmarshal(out, &rows); err != nil || rows[0].N != 10 || rows[0].IDs != 4999950000 {
			t.Errorf("%s: result %s, %v", name, out, err)
		}
	}
}
