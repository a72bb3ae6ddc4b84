package totable_test

import (
	"fmt"
	"testing"

	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/survey"
)

func fitted(_ *testing.T, s *survey.Survey) (any, error) {
	by := s.Schema.Table.PartitionBy
	return fmt.Sprint(plantest.Columns(s.Schema.Columns), " by ", by, " adds ", s.Table.Added), nil
}

func TestTheJobDefinesANewTable(t *testing.T) {
	plantest.Enter(t, plantest.Files{"in/a.parquet": "id int, at date; 1,2026-01-01",
		"cases.parquet": "a int, A int; 1,2"})
	plantest.Cases{
		{"format: delta", "id int, at date by [] adds [id at]"},
		{"format: delta, partition_by: [at]", "id int, at date by [at] adds [id at]"},
		{"format: delta, partition_by: [year(at)]", "id int, at date, at_year int by [at_year] adds [id at at_year]"},
		{"format: delta, partition_by: ['bucket[4](id)']", "user: ...a Delta table is partitioned only by columns..."},
		{"format: delta, partition_by: [other]", `user: partition_by: ..."other"...`},
		{"format: delta, mode: overwrite_partitions", "user: mode: table out has no partitions..."},
		{"format: delta, mode: overwrite, replace_where: id = 1", "user: replace_where: ...table out has none"},
		{"format: delta, input: [cases.parquet]", `user: columns "a" and "A" differ only in case...`},
	}.CheckSurveys(t, fitted)
}

func TestRowsMustFitAnExistingTable(t *testing.T) {
	plantest.Enter(t, plantest.Files{"in/a.parquet": "id int, day string; 1,mon", "text.csv": "day,id\n7,2\n",
		"more.csv": "id,day,v\n2,tue,x\n", "ids.csv": "id\n2\n", "other.csv": "a,b\n1,2\n",
		"dates.parquet": "id date, day string; 2026-01-01,mon"})
	plantest.Run(t, "format: delta, partition_by: [day]")
	plantest.Cases{
		{"mode: append, input: [text.csv]", "id int, day string by [day] adds []"},
		{"mode: append, input: [more.csv]", `user: table out has no column "v": use --merge-schema...`},
		{"mode: append, input: [more.csv], merge_schema: true", "id int, day string, v string by [day] adds [v]"},
		{"mode: append, input: [other.csv], merge_schema: true", "user: ...has none of them..."},
		{"mode: append, input: [dates.parquet]", `user: column "id" is INT32 in table out, but DATE in this job...`},
		{"mode: append, input: [ids.csv]", "id int, day string by [day] adds []"},
		{"mode: overwrite_partitions, input: [ids.csv]", `user: the input has no column "day", by which table out is...`},
		{"mode: append, partition_by: [id]", "user: partition_by: table out is partitioned by day..."},
		{"mode: append, widen: true", "user: widen: this option does not change the types of table out..."},
		{"mode: append, by: [id], rebalance: true", "user: --rebalance applies only to outputs without partitions..."},
	}.CheckSurveys(t, fitted)
}
