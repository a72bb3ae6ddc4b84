package input_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/survey"
)

func TestEachOriginChoosesItsFiles(t *testing.T) {
	const rows = "id bigint, v string; 1,a"
	plantest.Enter(t, plantest.Files{"in/a.parquet": rows, "in/b.parquet": rows + "; 2,b", "in/_SUCCESS": "",
		"out/day=1/c.parquet": rows, "out/day=1/d.parquet": rows, "out/day=2/e.parquet": rows,
		"text/a.csv": "id\n1\n", "empty.json": "[]", "emptied/_SUCCESS": ""})
	plantest.Run(t, "out: t, format: delta, n: 1")
	plantest.Write(t, plantest.Files{"t/orphan.parquet": rows})
	plantest.Cases{
		{"out: new", "2 [in/a.parquet in/b.parquet]"},
		{"out: new, exclude: [a.*]", "1 [in/b.parquet]"},
		{"out: new, select: [id, ' v']", "2 [in/a.parquet in/b.parquet]"},
		{"out: new, new: true, settle: 1h", "no new files..."},
		{"out: new, as_of: '0'", "user: as_of: no input is a table..."},
		{"out: new, input: [t]", "1 [t/part-...]"},
		{"out: new, input: [t], exclude: [a.*]", "user: input t is a table...remove --exclude"},
		{"out: t", "conflict: the table t is not empty..."},
		{"out: t, mode: ignore", "the table t has data, and the mode is ignore"},
		{"out: t, mode: append, no_fsync: true", "user: output t is a table, and --no-fsync..."},
		{"input: [empty.json], mode: append", "the input has no rows"},
		{"input: [empty.json], mode: overwrite, out: out/day=3", "the input has no rows"},
		{"input: [empty.json], mode: overwrite, out: out/day=1", "input: ...they are empty..."},
		{"mode: compact", "no other files need merging"},
		{"mode: compact, drop_file_names: true", "2 [out/day=1/c.parquet out/day=1/d.parquet]"},
		{"mode: compact, unique_by: [id], where: day = 2", "1 [out/day=2/e.parquet]"},
		{"mode: delete, where: id = 1", "3 [out/day=1/c.parquet out/day=1/d.parquet out/day=2/e.parquet]"},
		{"mode: delete, where: id = 1, out: emptied", "0 []"},
		{"mode: delete, where: id = 1, out: misspelled", "user: ...misspelled..."},
		{"mode: delete, where: id = 1, out: text", "user: text/a.csv is a csv file..."},
		{"mode: delete, where: id = 1, out: in/a.parquet", "user: in/a.parquet is a single file..."},
		{"mode: delete, where: id = 1, out: t, exclude: [a.*]", "user: exclude: t is a table..."},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		paths := append(lists.Of(s.Files(), func(f layout.File) string { return f.Path }), listing.Paths(s.Searched)...)
		return cmp.Or(s.Nothing, fmt.Sprint(len(paths), paths)), nil
	})
}
