package stages

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/ipc"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// tables writes two datasets: events with 100,000 rows, and devices with 200.
func tables(t *testing.T, db *duckdb.Program) map[string]model.InputPaths {
	t.Helper()
	dir := t.TempDir()
	in := map[string]model.InputPaths{}
	for name, sql := range map[string]string{
		"events":  "SELECT range AS id, (range % 200)::INTEGER AS device, 'type ' || range % 5 AS type, hash(range) AS noise, [range % 3] AS tags FROM range(100000)",
		"devices": "SELECT range::BIGINT AS device, 'model ' || range % 7 AS model FROM range(200)",
	} {
		path := filepath.Join(dir, name+".parquet")
		if _, err := db.Run(t.Context(), duckdb.Limits{TempDir: dir, Allowed: []string{path}}, nil,
			"COPY ("+sql+") TO "+duckdb.Literal(path)); err != nil {
			t.Fatal(err)
		}
		in[name] = model.InputPaths{path}
	}
	return in
}

func look(t *testing.T, c Config, spec model.JobSpec) (string, error) {
	t.Helper()
	c.FS = vfs.OS
	c.TempDir = t.TempDir()
	c.Threads = 2
	c.Now = time.Unix(1e9, 0)
	spec.Out = filepath.Join(t.TempDir(), "out")
	spec.Normalize()
	if err := spec.Validate(); err != nil {
		return "", err
	}
	j, err := lookAt(t, c, spec)
	if err != nil {
		return "", err
	}
	p, err := j.Plan(t.Context(), "job", "uuid", 2)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	splits := 0
	for _, s := range p.Stages {
		splits += s.Splits
		reads := []string{}
		for _, n := range s.Needs {
			reads = append(reads, p.Stages[n].Name)
		}
		whole := ""
		if s.Program != nil {
			for _, w := range s.Program.Tables {
				whole += " all " + w.Name
			}
		}
		fmt.Fprintf(&b, "%s <- %s%s; ", s.Name, strings.Join(reads, "+"), whole)
	}
	if splits != len(p.Splits) {
		t.Errorf("the stages read %d splits of %d", splits, len(p.Splits))
	}
	return strings.TrimSuffix(b.String(), "; "), nil
}

func TestStagesOfQueries(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	db := duckdbtest.Program(t)
	in := tables(t, db)
	only := func(names ...string) map[string]model.InputPaths {
		some := map[string]model.InputPaths{}
		for _, n := range names {
			some[n] = in[n]
		}
		return some
	}
	one := func(sql string) []model.StageSpec { return []model.StageSpec{{Name: "q", SQL: sql}} }
	divide, here := Config{DuckDB: db, Divide: true, Memory: 1 << 30}, Config{DuckDB: db, Memory: 1 << 30}
	join := "select id, model from events join devices using (device)"
	for _, c := range []struct {
		config Config
		spec   model.JobSpec
		want   string
	}{
		{here, model.JobSpec{Inputs: only("events"), Stages: one("select type, count(*) from events group by type")},
			"q <-  all events"},
		{divide, model.JobSpec{Inputs: only("events"), Stages: one("select type, count(*) from events group by type")},
			"q (partial) <- ; q <- q (partial); q (files) <- q"},
		{divide, model.JobSpec{Inputs: only("events"), Stages: one("select noise, count(*) from events group by noise")},
			"events <- ; q <- events; q (files) <- q"},
		{divide, model.JobSpec{Inputs: only("events"), Stages: one("select tags, count(*) from events group by tags")},
			"q <-  all events"},
		{divide, model.JobSpec{Inputs: only("events"),
			Stages: one("select type, n from (select type, count(*) as n from events group by type) where n > (select max(id) / 9 from events)")},
			"q_1 (partial) <- ; q_1 <- q_1 (partial); q_2 <- ; q_2 (end) <- q_2; q <- q_1+q_2 (end)"},
		{here, model.JobSpec{Inputs: only("events"),
			Stages: one("select type, n from (select type, count(*) as n from events group by type) where n > (select max(id) / 9 from events)")},
			"q <-  all events"},
		{divide, model.JobSpec{Inputs: in, Stages: one(join)}, "q <-  all devices; q (files) <- q"},
		{divide, model.JobSpec{Inputs: in, Stages: []model.StageSpec{{Name: "q", SQL: join, By: []string{"device"}}}},
			"events <- ; devices <- ; q <- events+devices; q (files) <- q"},
		{divide, model.JobSpec{Inputs: in, Stages: one(join + " order by id limit 3")}, "q <-  all devices; q (end) <- q"},
		{divide, model.JobSpec{Inputs: in, NoShuffle: true, Stages: one(join)}, "q <-  all devices"},
		{divide, model.JobSpec{Inputs: in, Stages: []model.StageSpec{
			{Name: "counts", SQL: "select device, noise, count(*) as n from events group by device, noise"},
			{Name: "q", SQL: "select model, sum(n) as n from counts join devices using (device) group by model"},
		}}, "events <- ; counts <- events; q <- counts all devices; q (end) <- q"},
		{divide, model.JobSpec{Inputs: only("devices"), Stages: []model.StageSpec{
			{Name: "a", SQL: "select device, model from devices"},
			{Name: "q", SQL: "select d.device, a.model from devices d left join a on d.device = a.device and 1 = 0"},
		}}, "a <- ; q <- a all devices"},
		{divide, model.JobSpec{Inputs: only("events"),
			Stages: []model.StageSpec{{Name: "q", Exec: "cat", Columns: []string{"id bigint"}, By: []string{"device"}}}},
			"events <- ; q <- events; q (files) <- q"},
	} {
		got, err := look(t, c.config, c.spec)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%+v:\ngot  %s\nwant %s", c.spec.Stages, got, c.want)
		}
	}
}

func TestMistakesAreNamed(t *testing.T) {
	db := duckdbtest.Program(t)
	in := tables(t, db)
	for _, c := range []struct {
		stages []model.StageSpec
		want   string
	}{
		{[]model.StageSpec{{Name: "q", SQL: "select id from events"}}, "no query reads the input devices"},
		{[]model.StageSpec{{Name: "a", SQL: "select * from events, devices"}, {Name: "q", SQL: "select id from events"}},
			"no later stage reads stage a"},
		{[]model.StageSpec{{Name: "q", Input: []string{"evnts"}, SQL: "select id from events"}}, `"evnts"`},
		{[]model.StageSpec{{Name: "a", SQL: "select idd from events"}, {Name: "q", SQL: "select * from a, devices"}},
			"stage a: "},
		{[]model.StageSpec{{Name: "q", Exec: "cat", Columns: []string{"id"}, By: []string{"model"}}},
			`table events has no column "model"`},
		{[]model.StageSpec{{Name: "q", Exec: "cat", Columns: []string{"id bigin"}}}, "bigin"},
		{[]model.StageSpec{{Name: "events", SQL: "select 1"}}, "two tables have the name events"},
		{[]model.StageSpec{{Name: "q"}}, "sql or exec"},
	} {
		got, err := look(t, Config{DuckDB: db, Divide: true, Memory: 1 << 30}, model.JobSpec{Inputs: in, Stages: c.stages})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want an error with %s (%s)", c.stages, err, c.want, got)
		}
	}
}

// TestOneProcessPlansASmallQuery counts how often DuckDB is started. Each start takes as long as a small query.
func TestOneProcessPlansASmallQuery(t *testing.T) {
	db := duckdbtest.Program(t)
	in := tables(t, db)
	delete(in, "events")
	dir := t.TempDir()
	starts, counting := filepath.Join(dir, "starts"), filepath.Join(dir, "duckdb")
	script := fmt.Sprintf("#!/bin/sh\necho >>%s\nexec %s \"$@\"\n", starts, db.Path)
	if err := os.WriteFile(counting, []byte(script), 0o777); err != nil { //nolint:gosec // must be executable
		t.Fatal(err)
	}
	spec := model.JobSpec{Inputs: in,
		Stages: []model.StageSpec{{Name: "result", SQL: "SELECT model, sum(device) AS s FROM devices GROUP BY model"}}}
	if _, err := look(t, Config{DuckDB: &duckdb.Program{Path: counting}, Memory: 1 << 30}, spec); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(starts); err != nil || string(got) != "\n" {
		t.Errorf("DuckDB was started %d times, want once; %v", len(got), err)
	}
}

// TestPeriodsHaveANote checks that a query which reads periods of pandas notes that they are numbers.
func TestPeriodsHaveANote(t *testing.T) {
	db := duckdbtest.Program(t)
	kind := arrow.NewMetadata([]string{ipc.ExtensionTypeKeyName, ipc.ExtensionMetadataKeyName},
		[]string{"pandas.period", `{"freq": "M"}`})
	sc := arrow.NewSchema([]arrow.Field{{Name: "month", Type: arrow.PrimitiveTypes.Int64, Metadata: kind},
		{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil)
	path := filepath.Join(t.TempDir(), "sales.arrow")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := ipc.NewFileWriter(f, ipc.WithSchema(sc))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
	for sql, want := range map[string]bool{"SELECT month FROM sales": true, "SELECT n FROM sales": false} {
		spec := model.JobSpec{Inputs: map[string]model.InputPaths{"sales": {path}},
			Stages: []model.StageSpec{{Name: "q", SQL: sql}}, Out: filepath.Join(t.TempDir(), "out")}
		spec.Normalize()
		j, err := lookAt(t, Config{FS: vfs.OS, DuckDB: db, TempDir: t.TempDir(), Threads: 1, Memory: 1 << 30}, spec)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(strings.Join(j.Notes.Lines(), "\n"), "column month of sales has periods"); got != want {
			t.Errorf("%s: the notes are %q", sql, j.Notes)
		}
	}
}

func lookAt(t *testing.T, c Config, spec model.JobSpec) (*Queries, error) {
	job, err := compiled.From(spec)
	if err != nil {
		return nil, err
	}
	return Look(t.Context(), c, job)
}
