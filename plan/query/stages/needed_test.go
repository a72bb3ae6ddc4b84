package stages

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestAQueryReadsOnlyTheDaysThatItNeeds(t *testing.T) {
	testpart.Only(t, "slow")
	in := t.TempDir()
	for day := 100; day < 170; day++ {
		row := `{"id":1}`
		if day == 101 { // not in the sample
			row = `{"id":1,"rare":2}`
		}
		dir := filepath.Join(in, fmt.Sprintf("day=%d", day))
		if err := os.Mkdir(dir, 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "a.json"), []byte(row), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for sql, want := range map[string]int{
		"select * from t where day = 103":                                           1,
		"select count(*) from t where day between 110 and 112 and id % 2 = 1":       3,
		"select * from t where day = 103 union all select * from t where day = 105": 2,
		"select * from t where day = 999":                                           1, // for a task to run on
		"select * from t where day = 103 or id = 2":                                 70,
		"select * from t where day = 103 and id = (select max(id) from t)":          70,
		"select * from t where id = 1":                                              70,
		"select rare from t where day = 103":                                        70,
	} {
		spec := model.JobSpec{Inputs: map[string]model.InputPaths{"t": {in}}, Out: filepath.Join(t.TempDir(), "out"),
			Stages: []model.StageSpec{{Name: "q", SQL: sql}}}
		spec.Normalize()
		j, err := lookAt(t, Config{FS: vfs.OS, DuckDB: duckdbtest.Program(t), TempDir: t.TempDir(), Threads: 2,
			Memory: 1 << 30}, spec)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		p, err := j.Plan(t.Context(), "job", "uuid", 2)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		splits := p.Stages[0].Program.Tables[0].Splits
		if n := lists.Sum(splits, func(s model.Split) int64 { return int64(len(s.Chunks)) }); n != int64(want) ||
			p.InputFiles != int64(want) {
			t.Errorf("%s reads %d of %d files, want %d", sql, n, p.InputFiles, want)
		}
	}
}
