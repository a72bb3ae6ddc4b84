package sample_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
)

func enter(t *testing.T) {
	plantest.Enter(t, plantest.Files{
		"in/a.parquet": "id bigint, k string; 1,x; 2,y", "in/b.parquet": "id bigint, k string; 3,x; 4,(null)",
		"same.csv": "k,id\n,4\nx,3\ny,2\nx,1\n", "other.csv": "id,k\n1,x\n2,y\n5,x\n4,\n",
	})
}

func TestPartitionsOfTheSelectedRows(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"partition_by: [k], where: id < 4", "map[k=x:2 k=y:1] [k=x/ k=y/]"},
		{"partition_by: [k], where: id < 4, input: [same.csv]", "map[k=x:2 k=y:1] [k=x/ k=y/]"},
		{"partition_by: [k], where: id = 4", "map[k=__HIVE_DEFAULT_PARTITION__:1] [k=__HIVE_DEFAULT_PARTITION__/]"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		j, err := s.Tasks("j", "u", 2, model.ExecutionStaged)
		plantest.Must(t, err)
		counted, err := s.Rows().PartitionRows(t.Context(), j, 2)
		plantest.Must(t, err)
		rows := map[string]int64{}
		for _, p := range counted {
			rows[p.Key.Path] = p.Rows
		}
		dirs, err := s.Rows().DirectoriesOfNewRows(t.Context(), nil)
		return fmt.Sprint(rows, dirs), err
	})
}

func TestOnlyDictionariesGiveAnExactNumberOfValues(t *testing.T) {
	enter(t)
	plantest.Write(t, plantest.Files{"repeated.parquet": "k string" + strings.Repeat("; x; y; (null)", 20)})
	plantest.Cases{
		{"input: [repeated.parquet]", "3 true"},
		{"input: [same.csv]", "3 false"},
		{"select: [id]", `user: partition_by: the input has no column "k"...`},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		values, err := s.Rows().Values(t.Context(), []string{"k"})
		if err != nil {
			return nil, err
		}
		return fmt.Sprint(values[0].Distinct, values[0].Exact), nil
	})
}

func TestDigestsDependOnValuesAndNotOnTheirOrder(t *testing.T) {
	enter(t)
	digests := func(input string) map[string]sample.Digest {
		s, err := plantest.Survey(t, "partition_by: [k], input: ["+input+"]")
		plantest.Must(t, err)
		all, err := s.Rows().Digests(t.Context(), nil, 2)
		plantest.Must(t, err)
		return all
	}
	want := digests("in")
	plantest.Cases{
		{"same.csv", "2 true true"},
		{"other.csv", "2 false true"},
	}.Check(t, func(_ *testing.T, input string) (any, error) {
		got := digests(input)
		isSame := func(dir string) bool { return got[dir].Values == want[dir].Values }
		return fmt.Sprint(got["k=x"].Rows, isSame("k=x"), isSame("k=y")), nil
	})
}

func TestDrawSelectsRowGroupsByTheirSizes(t *testing.T) {
	groups := []layout.RowGroup{{Rows: 10}, {Rows: 40}, {Rows: 20}, {Rows: 30}}
	in := &footers.Input{Rows: 100, Files: []layout.File{{RowGroups: groups}}}
	r := sample.Reader{Schema: &schemas.Schema{Input: in}}
	drawn := make([]int64, len(groups))
	for seed := range uint64(1000) {
		for _, g := range r.Draw(2, 0, seed) {
			drawn[g.Index]++
		}
	}
	for i, g := range groups {
		if want := 20 * g.Rows; drawn[i] < want-60 || drawn[i] > want+60 {
			t.Errorf("a row group of %d rows was drawn %d times, want about %d", g.Rows, drawn[i], want)
		}
	}
	plantest.Want(t, len(r.Draw(1, 1, 0)), nil, "4")
}

func TestSamplesOfTinyRowGroupsOpenFewOfThem(t *testing.T) {
	const numGroups = 1 << 12
	for rows, want := range map[int64]int{8: 64, 1024: 64, 4096: 16} {
		groups := make([]layout.RowGroup, numGroups)
		for i := range groups {
			groups[i].Rows = rows
		}
		in := &footers.Input{Rows: rows * numGroups, Files: []layout.File{{RowGroups: groups}}}
		r := sample.Reader{Schema: &schemas.Schema{Input: in}}
		if got := len(r.Draw(1, r.Effort(1<<16), 0)); got != want {
			t.Errorf("%d row groups of %d rows are drawn, want %d", got, rows, want)
		}
	}
}
