package replace_test

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/replace"
	"github.com/sluice-engine/sluice/plan/rowchange"
	"github.com/sluice-engine/sluice/plan/survey"
)

const rows = "id bigint, v int; "

// enter makes an output with two days, and an input for the first one.
func enter(t *testing.T) {
	plantest.Enter(t, plantest.Files{
		"in/day=1/n.parquet":   rows + "1,9; 9,9",
		"wide/day=1/n.parquet": "id bigint, v double; 1,0.5",
		"out/day=1/a.parquet":  rows + "1,0; 2,0",
		"out/day=1/b.parquet":  rows + "3,0; 3,1",
		"out/day=2/c.parquet":  rows + "20,0",
	})
}

func findings(t *testing.T, s *survey.Survey) replace.Findings {
	changes, err := rowchange.Search(t.Context(), plantest.FS(t), s, plantest.Resources)
	plantest.Must(t, err)
	return replace.Findings{Survey: s, Changes: changes}
}

func list(t *testing.T, s *survey.Survey) []layout.OldFile {
	old, err := existing.AllFiles(t.Context(), plantest.FS(t), s.Job.Out)
	plantest.Must(t, err)
	return old
}

// removed returns the files that go. Those that the job reads have their fate and their rows, minus the lost ones.
func removed(t *testing.T, s *survey.Survey) (any, error) {
	r, _, err := replace.OfFiles(findings(t, s), list(t, s))
	var files []string
	for _, f := range r.Files {
		text := strings.TrimSuffix(path.Base(f.Path), ".parquet")
		if f.Fate != layout.Dropped {
			text += strings.TrimSuffix(fmt.Sprintf(" %s %d-%d", f.Fate, f.Rows, f.Lost), "-0")
		}
		files = append(files, text)
	}
	slices.Sort(files)
	return strings.Join(files, ", "), err
}

// rules returns the scope of a replacement, and the other fields that are set.
func rules(r layout.Replacement) string {
	text := cmp.Or(string(r.Scope), "files")
	r.Files, r.Scope = nil, ""
	r.NumListed = 0
	for field, value := range reflect.ValueOf(r).Fields() {
		if !value.IsZero() {
			text += " " + field.Name
		}
	}
	return text
}

func TestRulesOfEachVerb(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"out: new", "all"},
		{"out: new, mode: ignore", "all"},
		{"mode: append", "files"},
		{"mode: append, unique_by: [id]", "files Watched Keys"},
		{"mode: upsert, unique_by: [id]", "files ChangesRows Watched Keys"},
		{"mode: upsert, unique_by: [id], new: true, settle: 0s", "files ChangesRows Watched Keys Supersedes"},
		{"mode: overwrite_partitions", "written Implicit"},
		{"mode: overwrite_partitions, input: [wide], widen: true", "files Implicit"},
		{"mode: overwrite, replace_where: day = 1", "selected Condition"},
		{"mode: overwrite", "all DropsKeys Spares"},
		{"mode: overwrite, partition_by: [day], where: day = 1", "all DropsKeys Spares Filtered"},
		{"mode: overwrite, partition_by: [day], where: id = 1", "all DropsKeys Spares"},
		{"mode: overwrite, input: [out]", "all KeepsRows KeepsNames Spares"},
		{"mode: overwrite, input: [out, in]", "all DropsKeys Spares"},
		{"mode: overwrite, input: [out], partition_by: [day], where: day = 1", "all KeepsNames Spares"},
		{"mode: overwrite, input: [out], on_bad_file: skip", "all KeepsNames Spares"},
		{"mode: overwrite, input: [out], on_bad_record: skip", "all KeepsNames Spares"},
		{"mode: overwrite, input: [out], unique_by: [id]", "all Spares Supersedes"},
		{"mode: overwrite, input: [out], unique_by: [id, v]", "all KeepsRows Spares"},
		{"mode: compact, drop_file_names: true", "files Partial KeepsRows"},
		{"mode: compact, unique_by: [id]", "files ChangesRows"},
		{"mode: delete, where: id = 1", "files ChangesRows"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		r, _, err := replace.OfFiles(findings(t, s), list(t, s))
		return rules(r), err
	})
}

func TestFilesThatEachVerbRemoves(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"mode: append", ""},
		{"mode: append, unique_by: [id]", ""},
		{"mode: append, input: [wide], widen: true", "a carried 2, b carried 2, c carried 1"},
		{"mode: upsert, unique_by: [id]", "a carried 2-1"},
		{"mode: upsert, unique_by: [id], input: [wide], widen: true", "a carried 2-1, b carried 2, c carried 1"},
		// The publisher chooses among these, when it knows the partitions of the new rows.
		{"mode: overwrite_partitions", "a, b, c"},
		{"mode: overwrite_partitions, input: [wide], widen: true", "a, b, c carried 1"},
		{"mode: overwrite, replace_where: day = 1", "a, b"},
		{"mode: overwrite, replace_where: day > 2", ""},
		{"mode: overwrite, replace_where: day = 1, input: [wide], widen: true", "a, b, c carried 1"},
		{"mode: overwrite", "a, b, c"},
		{"mode: overwrite, input: [out]", "a carried 2, b carried 2, c carried 1"},
		{"mode: overwrite, input: [out], where: id > 1", "a carried 0, b carried 0, c carried 0"},
		{"mode: overwrite, input: [out, in], where: id > 1", "a consumed 0, b consumed 0, c consumed 0"},
		{"mode: compact, drop_file_names: true", "a carried 2, b carried 2"},
		{"mode: compact, drop_file_names: true, where: day = 1", "a carried 2, b carried 2"},
		{"mode: compact, drop_file_names: true, where: day = 2", ""},
		{"mode: compact, unique_by: [id]", "b carried 2-1"},
		{"mode: delete, where: id > 1 and id < 9", "a carried 2-1, b carried 2-2"},
		{"mode: delete, where: id = 7", ""},
	}.CheckSurveys(t, removed)
}

func TestSummariesAndChecksumsGoWithTheirFiles(t *testing.T) {
	enter(t)
	plantest.Write(t, plantest.Files{"out/_metadata": "x",
		"out/day=1/.a.parquet.crc": "x", "out/day=2/.c.parquet.crc": "x"})
	plantest.Cases{
		{"mode: append", "_metadata"},
		{"mode: compact, drop_file_names: true, where: day = 2", ""},
		{"mode: delete, where: day = 2", ".c.parquet.crc, _metadata, c carried 1-1"},
		{"mode: overwrite", ".a.parquet.crc, .c.parquet.crc, _metadata, a, b, c"},
	}.CheckSurveys(t, removed)
}

func TestNoVerbWritesTheRowsOfALinkAgain(t *testing.T) {
	enter(t)
	plantest.Must(t, os.Rename("out/day=1/a.parquet", "a.parquet"))
	plantest.Must(t, os.Symlink("../../a.parquet", "out/day=1/a.parquet"))
	const refusal = "user: ...day=1/a.parquet in out, which is a symbolic link..."
	plantest.Cases{
		{"mode: compact, drop_file_names: true", refusal},
		{"mode: delete, where: id = 1", refusal},
		{"mode: upsert, unique_by: [id]", refusal},
		{"mode: overwrite, input: [out]", refusal},
		{"mode: append, input: [wide], widen: true", refusal},
		{"mode: delete, where: id = 3", "b carried 2-2"},
		{"mode: overwrite", "a, b, c"},
	}.CheckSurveys(t, removed)
}

func TestAFileThatArrivesAfterTheSurvey(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"mode: overwrite, input: [out]", "conflict: day=1/late.parquet in out was added or changed..."},
		{"mode: append, input: [wide], widen: true", "conflict: day=1/late.parquet ...can have the old types..."},
		{"mode: compact, drop_file_names: true", "a carried 2, b carried 2"},
		{"mode: delete, where: id = 1", "a carried 2-1"},
		{"mode: overwrite, replace_where: day = 1", "a, b, late"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		plantest.Write(t, plantest.Files{"out/day=1/late.parquet": rows + "1,5"})
		defer func() { plantest.Must(t, os.Remove("out/day=1/late.parquet")) }()
		if s.Job.Replaces == compiled.ReplaceAll { // the gate finds the file that the job would drop unread
			_, _, err := gated(t, s, list(t, s))
			return nil, err
		}
		return removed(t, s)
	})
}

func TestAgainRemovesOnlyTheFilesThatItHasCounted(t *testing.T) {
	plantest.Enter(t, plantest.Files{"in/a.csv": "id\n1\n"})
	plantest.Run(t, "new: true, settle: 0s")
	plantest.Write(t, plantest.Files{"in/a.csv": "id\n20\n"})
	s, err := plantest.Survey(t, "again: true, settle: 0s, as_they_are: [in/a.csv]")
	plantest.Must(t, err)
	files, err := removed(t, s)
	plantest.Want(t, files, err, "part-...") // markers would be first
	plantest.Write(t, plantest.Files{"out/late.parquet": "id bigint; 5"})
	files, err = removed(t, s)
	plantest.Want(t, files, err, "conflict: late.parquet in out was added...")
}

func TestRemovesData(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"out: new", "false"},
		{"mode: ignore", "false"},
		{"mode: append", "false"},
		{"mode: append, unique_by: [id]", "false"},
		{"mode: append, input: [wide], widen: true", "true"},
		{"mode: upsert, unique_by: [id]", "true"},
		{"mode: upsert, unique_by: [id], where: id = 9", "false"},
		{"mode: overwrite_partitions", "true"},
		{"mode: overwrite", "true"},
		{"mode: compact, drop_file_names: true", "true"},
		{"mode: delete, where: id = 1", "true"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		return replace.RemovesData(findings(t, s)), nil
	})
}

func TestEmpties(t *testing.T) {
	enter(t)
	plantest.Write(t, plantest.Files{"out/README.md": "text", "out/day=1/_SUCCESS": ""})
	plantest.Cases{
		{"mode: delete, where: id > 0", "true"},
		{"mode: delete, where: id > 1", "false"},
		{"mode: delete, where: id > 0, exclude: [c.parquet]", "false"},
		{"mode: delete, where: id > 0, out: out/day=1", "false"},
		{"mode: overwrite, partition_by: [day], replace_where: day > 0", "true"},
		{"mode: overwrite, partition_by: [day], replace_where: day = 1", "false"},
		{"mode: overwrite", "false"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		f, old := findings(t, s), list(t, s)
		r, _, err := replace.OfFiles(f, old)
		return replace.Empties(f, &r, old), err
	})
}

func TestOfTable(t *testing.T) {
	enter(t)
	plantest.Run(t, "input: [out], out: t, format: delta, partition_by: [day]")
	plantest.Run(t, "out: t, mode: append")
	plantest.Cases{
		{"out: t, mode: append", "files 0 []"},
		{"out: t, mode: overwrite", "all DropsKeys 3 [day=1 6/0 day=2 1/0]"},
		{"out: t, mode: overwrite, input: [t]", "all KeepsRows 3 [day=1 6/6 day=2 1/1]"},
		{"out: t, mode: overwrite, input: [t], where: id = 1", "all 3 [day=1 6/6 day=2 1/1]"},
		{"out: t, mode: overwrite, input: [t], as_of: '0'", "all DropsKeys 3 [day=1 6/0 day=2 1/0]"},
		{"out: t, mode: overwrite_partitions", "written Implicit 3 [day=1 6/0 day=2 1/0]"},
		{"out: t, mode: overwrite, replace_where: day = 1", "selected Condition 2 [day=1 6/0]"},
		{"out: t, mode: compact", "files Partial KeepsRows 2 [day=1 6/6]"},
		{"out: t, mode: delete, where: id = 2", "files ChangesRows 1 [day=1 4/4]"},
		{"out: t, mode: upsert, unique_by: [id]", "files ChangesRows Keys 2 [day=1 6/6]"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		r, partitions, err := replace.OfTable(t.Context(), plantest.FS(t), findings(t, s))
		counts := lists.Of(partitions, func(p removal.Partition) string {
			return fmt.Sprintf("%s %d/%d", p.Name, p.Rows, p.Carried)
		})
		return fmt.Sprint(rules(r), " ", len(r.Files), counts), err
	})
}

func TestForecast(t *testing.T) {
	enter(t)
	plantest.Run(t, "input: [out], out: t, format: delta, partition_by: [day]")
	forecast := func(written ...layout.PartitionRows) func(*testing.T, *survey.Survey) (any, error) {
		return func(t *testing.T, s *survey.Survey) (any, error) {
			f := findings(t, s)
			var r layout.Replacement
			var partitions []removal.Partition
			var err error
			if s.Table != nil {
				r, partitions, err = replace.OfTable(t.Context(), plantest.FS(t), f)
			} else {
				r, _, err = replace.OfFiles(f, list(t, s))
			}
			plantest.Must(t, err)
			gone, _, err := replace.Forecast(t.Context(), plantest.FS(t), f, r, partitions, 2,
				func() ([]layout.PartitionRows, error) { return written, nil })
			if err != nil {
				return nil, err
			}
			return fmt.Sprint(gone.Names, gone.Rows.Value, " ", gone.Rows.Kind), nil
		}
	}
	plantest.Cases{
		{"mode: overwrite", "[day=1 day=2] 5 exact"},
		{"mode: overwrite_partitions", "[day=1] 4 exact"},
		{"mode: overwrite_partitions, out: t", "[day=1] 4 exact"},
		{"mode: overwrite, replace_where: day > 0", "[day=1 day=2] 5 exact"},
		{"mode: overwrite, replace_where: day = 2", "user: ...does not select (day=1)..."},
		{"mode: overwrite, replace_where: day = 2, out: t", "user: ...does not select (day=1)..."},
		{"mode: delete, where: id = 1", "[day=1] 1 exact"},
	}.CheckSurveys(t, forecast(layout.PartitionRows{Key: model.PartitionKey{Path: "day=1"}, Rows: 2}))
	plantest.Cases{
		{"mode: overwrite_partitions", "[] 5 upper_bound"},
		{"mode: overwrite_partitions, out: t", "[] 5 upper_bound"},
		{"mode: overwrite, replace_where: day = 1", "[day=1] 4 exact"},
	}.CheckSurveys(t, forecast())
}

func TestRowsThatATableHasDeletedAreNotCountedAgain(t *testing.T) {
	enter(t)
	plantest.Run(t, "out: t, format: delta")
	s, err := plantest.Survey(t, "out: t, mode: overwrite")
	plantest.Must(t, err)
	s.Table.Snapshot.Files[0].Deletes = []int{0}
	for kind, want := range map[table.DeleteKind]string{table.Vector: "1 false", table.Equality: "2 true"} {
		s.Table.Snapshot.Deletes = []table.Delete{{Kind: kind, Rows: 1}}
		_, partitions, err := replace.OfTable(t.Context(), plantest.FS(t), findings(t, s))
		plantest.Must(t, err)
		plantest.Want(t, fmt.Sprint(partitions[0].Rows, partitions[0].Kind == layout.UpperBound), nil, want)
	}
}
