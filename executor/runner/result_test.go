package runner_test

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// The results are larger than one file of DuckDB, so they are read while the query runs.
func TestLargeResult(t *testing.T) {
	testpart.Only(t, "e2e", "race")
	q := newQueried(t)
	thousand := q.file("thousand.parquet", "SELECT range AS id FROM range(1000)")
	j := newJob(t, []string{thousand}, 1, model.Partitioning{Kind: model.PartitionNone})
	conf := j.conf
	conf.InputSchema = q.schema(q.file("schema.parquet", "SELECT 1::BIGINT AS id, 'x' AS text"))
	run := func(sql string, anyOrder bool) (model.AttemptResult, error) {
		return q.attempt(conf, model.Assignment{
			Spec: model.TaskSpec{Task: model.TaskID{Job: conf.Job}, Kind: model.TaskDirect, Split: &j.splits[0]},
			Program: &model.Program{SQL: sql, AnyOrder: anyOrder,
				Reads: []model.ProgramTable{{Name: "thousand", Schema: j.conf.InputSchema}}},
		})
	}
	const rows = "SELECT 1000 * range + id AS id, md5(id::VARCHAR) || md5(range::VARCHAR) AS text FROM thousand, range(3000)"
	for _, ordered := range []bool{false, true} {
		sql := rows
		if ordered {
			sql += " ORDER BY id"
		}
		res, err := run(sql, !ordered)
		if err != nil {
			t.Fatal(err)
		}
		files := output(t, res.Write)
		if got, want := q.rows(files, "SELECT count(DISTINCT id) AS n, min(id) AS least, max(id) AS most FROM t"),
			`[{"n":3000000,"least":0,"most":2999999}]`; strings.TrimSpace(got) != want {
			t.Errorf("ordered %t: got %s, want %s", ordered, got, want)
		}
		if got := q.rows(files,
			"SELECT count(*) AS n FROM (SELECT id, lag(id) OVER () AS before FROM t) WHERE id < before"); ordered &&
			strings.TrimSpace(got) != `[{"n":0}]` {
			t.Errorf("rows in another order than that of the query: %s", got)
		}
	}
	_, err := run(strings.Replace(rows, "md5(id::VARCHAR)",
		"CASE WHEN range = 2999 AND id = 999 THEN error('too late') ELSE md5(id::VARCHAR) END", 1), true)
	wantReason(t, err, model.ReasonProgram, "too late")
}
