package partitioning_test

import (
	"context"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// enter makes two files of 50 rows each.
func enter(t *testing.T) {
	const columns = "id int, short string, long string"
	files := plantest.Files{"in/0.parquet": columns, "in/1.parquet": columns}
	for id := range 100 {
		files[fmt.Sprintf("in/%d.parquet", id%2)] += fmt.Sprintf("; %d,x,%0200d", id, id)
	}
	plantest.Enter(t, files)
}

func TestPartitionsGetEqualSharesOfTheSelectedRows(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"range_by: [id]", "range [100]"},
		{"range_by: [id], n: 4", "range [25 25 25 25]"},
		{"range_by: [id], n: 2, where: id >= 80", "range [10 10]"},
		{"range_by: [long], n: 2", "range [50 50]"},
		{"range_by: [short], n: 4", "range [100]"},
		{"shuffle_rows: 1, max_rows_per_file: 30", "shuffled [25 25 25 25]"},
		{"shuffle_rows: 1, n: 5, where: id < 3", "shuffled [1 1 1]"},
		{"shuffle_rows: 1, n: 2, max_rows_per_file: 30", "user: n: 2 files of 100 rows have more than..."},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		j, err := s.Tasks("j", "u", 1, model.ExecutionStaged)
		plantest.Must(t, err)
		counted, err := s.Rows().PartitionRows(t.Context(), j, 1)
		rows := lists.Of(counted, func(p layout.PartitionRows) int64 { return p.Rows })
		return fmt.Sprint(s.Partitioning.Rule.Kind, " ", rows), err
	})
}

func TestDirectoriesGetFilesForTheirOwnRowsAndBytes(t *testing.T) {
	rows := "id int, kind string, body string"
	random, photo := rand.NewChaCha8([32]byte{}), make([]byte, 64<<10)
	for id := range 100 {
		kind, body := "text", ""
		if id%10 == 9 {
			_, _ = random.Read(photo)
			kind, body = "photo", hex.EncodeToString(photo)
		}
		rows += fmt.Sprintf("; %d,%s,x%s", id, kind, body)
	}
	plantest.Enter(t, plantest.Files{"in/0.parquet": rows})
	const job = "shuffle_rows: 1, partition_by: [kind], "
	plantest.Cases{
		{job + "n: 20", "kind=text 90 20, kind=photo 10 10"},
		{job + "max_rows_per_file: 40", "kind=text 90 3, kind=photo 10 1"},
		{job + "where: id > 8 and id < 12", "kind=photo 1 1, kind=text 2 1"},
		{job + "target_file_size: 64KiB", "kind=text 90 1, kind=photo 10 10"},
		{job + "target_file_size: 64KiB, file_name: '{value}'", "kind=text 90 1, kind=photo 10 1"},
		{job + "max_rows_per_file: 40, file_name: 'data-{file}'", "user: file_name: it gives 3 files..."},
	}.CheckSurveys(t, func(_ *testing.T, s *survey.Survey) (any, error) {
		return strings.Join(lists.Of(s.Partitioning.Rule.Directories, func(d model.ShuffledDirectory) string {
			return fmt.Sprintf("%s %d %d", d.Path, d.Rows, d.Files)
		}), ", "), nil
	})
}

func TestShuffledRowsAreNumberedWithTheCountsOfExecutors(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"shuffle_rows: 1", "[[0] [50]] 100"},
		{"shuffle_rows: 1, where: id < 20", "[[0] [7]] 17"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		firstFile := func(context.Context) map[sample.RowGroup]int64 { return map[sample.RowGroup]int64{{}: 7} }
		r, err := partitioning.Decide(t.Context(), vfs.OS, &s.Job, schemas.ForFiles, s.Schema, firstFile)
		return fmt.Sprint(r.FirstRows, r.Rule.Rows), err
	})
}

func TestOnlyLongKeysAreMeasured(t *testing.T) {
	enter(t)
	plantest.Cases{
		{"sort_within: [id]", "0"},
		{"sort_within: [short]", "0"},
		{"sort_within: [long]", "200"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		return s.Partitioning.KeyBytes / 100 * 100, nil
	})
}

func TestAFusedSortKeepsItsPartsIfAFrequentKeyFitsIntoMemory(t *testing.T) {
	var rows strings.Builder
	for i := range 3500 { // long keys make parts of few rows
		fmt.Fprintf(&rows, "; %04d%02000d", max(i, 2800), 0)
	}
	file := "k string" + rows.String()
	plantest.Enter(t, plantest.Files{"in/0.parquet": file, "in/1.parquet": file})
	plantest.Cases{
		{"range_by: [k], sort_within: [k]", "[true false false]"},
	}.CheckSurveys(t, func(t *testing.T, s *survey.Survey) (any, error) {
		hasParts := func(execution model.Execution, memory int64) bool {
			r := s.Partitioning
			r.AttemptMemory, r.OneShuffle = memory, execution == model.ExecutionStaged
			p, err := r.ForExecution(&s.Job, s.Schema, execution)
			plantest.Must(t, err)
			return p.Parts > 0
		}
		return fmt.Sprint([]bool{hasParts(model.ExecutionFused, 1<<30), hasParts(model.ExecutionFused, 64<<20),
			hasParts(model.ExecutionStaged, 1<<30)}), nil
	})
}
