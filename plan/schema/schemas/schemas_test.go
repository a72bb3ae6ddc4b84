package schemas_test

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
)

func TestColumnsOfFilesPathsAndOptions(t *testing.T) {
	plantest.Enter(t, plantest.Files{
		"in/day=1/a.parquet": "id int, v string; 1,a",
		"grown/a.parquet":    "id int; 1", "grown/b.parquet": "id bigint, v string; 2,b",
		"mixed/a.parquet": "id int; 1", "mixed/b.parquet": "id date; 2026-01-01",
		"padded/month=01/a.parquet": "id int; 1",
		"times.parquet":             "at date, at_year int; 2026-01-01,5",
	})
	plantest.Cases{
		{"input: [in]", "id int, v string, day int"},
		{"input: [padded]", "id int, month string"},
		{"hive_types: [day=string]", "id int, v string, day string"},
		{"type: [id=bigint]", "id bigint, v string, day int"},
		{"type: [other=int]", "user: type: ...other..."},
		{"select: [v, id]", "v string, id int"},
		{"select: [v], where: id = 1", "v string, reads id"},
		{"select: [v], sort_within: [id]", `user: sort_within: this option needs column "id", which is not selected...`},
		{"select: [id], file_name_column: source", "id int, source string"},
		{"file_name_column: v", "user: file_name_column: ..."},
		{"input: [grown]", "user: ...different schemas...--merge-schema..."},
		{"input: [grown], merge_schema: true", "id bigint, v string"},
		{"input: [mixed], merge_schema: true", `user: ..."id"...`},
		{"input: [times.parquet], select: [at], partition_by: [year(at)]", "at date, year(at) ..."},
		{"input: [times.parquet], partition_by: [year(at)]", `user: ...the input has a column "at_year", too...`},
		{"partition_by: [year(at)]", `user: partition_by: year(at): the files of the input have no column "at"`},
		{"partition_by: [year(v)]", "user: partition_by: year(v)..."},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		return strings.Join(append([]string{plantest.Columns(s.Schema.Columns)}, s.Schema.Hidden...), ", reads "), nil
	})
}

func TestProgramsGetThePartitionTypesOfDuckDB(t *testing.T) {
	plantest.Enter(t, plantest.Files{"in/day=1/rate=0.5/a.parquet": "id int; 1"})
	for purpose, want := range map[schemas.Purpose]string{
		schemas.ForFiles: "id int, day int, rate double", schemas.ForRows: "id int, day bigint, rate string",
	} {
		s, err := plan.Look(t.Context(), plantest.Spec(t, ""), survey.Request{FS: plantest.FS(t), Purpose: purpose})
		plantest.Must(t, err)
		plantest.Want(t, plantest.Columns(s.Schema.Columns), nil, want)
	}
}
