package plan

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// TestTextIsCutIntoRangesWithTheTypesOfASample plans a file that is larger than a split.
func TestTextIsCutIntoRangesWithTheTypesOfASample(t *testing.T) {
	dir := t.TempDir()
	text := strings.Builder{}
	text.WriteString("id,code,day\n")
	for i := range 20_000 {
		fmt.Fprintf(&text, "%d,%03d,2024-02-%02d\n", i, i%900, 1+i%3)
	}
	if err := os.WriteFile(filepath.Join(dir, "a.csv"), []byte(text.String()), 0o666); err != nil {
		t.Fatal(err)
	}
	s, err := look(t, model.JobSpec{Input: []string{dir}, Out: filepath.Join(t.TempDir(), "out"),
		PartitionBy: []string{"day"}, SplitSize: 64 << 10, OpenCost: 1 << 10})
	if err != nil {
		t.Fatal(err)
	}
	e, err := explain(t, s, model.ExecutionStaged, false)
	if err != nil {
		t.Fatal(err)
	}
	var columns []string
	for _, c := range e.Columns {
		columns = append(columns, c.Name+" "+c.Type)
	}
	if got := strings.Join(columns, ", "); got != "id bigint, code string, day date" {
		t.Errorf("columns are %s", got)
	}
	if e.Values[0].Distinct != 3 || e.RowsIn.Kind != layout.Estimate ||
		e.RowsIn.Value < 15_000 || e.RowsIn.Value > 25_000 {
		t.Errorf("%d days, rows %+v", e.Values[0].Distinct, e.RowsIn)
	}
	size, ranges := int64(0), 0
	for _, g := range s.Files()[0].RowGroups {
		size, ranges = size+g.Bytes, ranges+1
	}
	if int(size) != text.Len() || ranges < 4 || e.Splits.Value < 4 {
		t.Errorf("%d bytes in %d ranges and %d splits of a file of %d", size, ranges, e.Splits.Value, text.Len())
	}
}

// TestSpacesAroundNames plans jobs for files with a space after each delimiter.
func TestSpacesAroundNames(t *testing.T) {
	in := filepath.Join(t.TempDir(), "a.csv")
	out := t.TempDir()
	columns := filepath.Join(t.TempDir(), "s.sql")
	write(t, in, "id, name\n1, a\n")
	write(t, filepath.Join(out, "a.csv"), "id, name\n1, a\n")
	write(t, columns, "id int, ` name` string")
	for _, c := range []struct {
		spec model.JobSpec
		want string
	}{
		{model.JobSpec{}, "name"},
		{model.JobSpec{TextOptions: model.TextOptions{CSVTrim: "none"}}, " name"},
		{model.JobSpec{By: []string{" name"}, N: 2}, " name"}, // as in job files of earlier versions
		{model.JobSpec{Where: "` name` = ' a'"}, " name"},
		{model.JobSpec{Schema: columns}, " name"},
		{model.JobSpec{Mode: model.ModeAppend, Format: model.FormatCSV, Out: out}, " name"},
	} {
		c.spec.Input = []string{in}
		c.spec.NoShuffle = len(c.spec.By) == 0
		if c.spec.Out == "" {
			c.spec.Out = filepath.Join(t.TempDir(), "out")
		}
		s, err := look(t, c.spec)
		if err != nil {
			t.Error(err)
			continue
		}
		if got := s.Schema.Columns.Root().Field(1).Name(); got != c.want {
			t.Errorf("%+v: the column is %q, want %q", c.spec, got, c.want)
		}
	}
}

func TestTypesOfTooManyColumnsAreRefused(t *testing.T) {
	in := filepath.Join(t.TempDir(), "a.ndjson")
	if err := os.WriteFile(in, []byte(`{"id":1}`), 0o666); err != nil {
		t.Fatal(err)
	}
	spec := model.JobSpec{Input: []string{in}, Out: filepath.Join(t.TempDir(), "out"), NoShuffle: true}
	for i := range 20_000 {
		spec.Types = append(spec.Types, fmt.Sprintf("c%d=int", i))
	}
	if _, err := look(t, spec); err == nil || !strings.Contains(err.Error(), "more than the limit") {
		t.Errorf("the error is %v, want one with the limit of columns", err)
	}
}

// Pieces that are planned by the size of the text alone would be too small for row groups if it compresses well.
func TestPiecesOfAConversionFollowASample(t *testing.T) {
	testpart.Only(t, "gate")
	random := rand.New(rand.NewPCG(1, 2))
	var few, noise strings.Builder
	for range 12_000 {
		fmt.Fprintf(&few, "%s%d\n", strings.Repeat("a text in many rows ", 6), random.IntN(5))
		for range 8 {
			fmt.Fprintf(&noise, "x%016x", random.Uint64())
		}
		noise.WriteByte('\n')
	}
	for _, c := range []struct {
		name, rows, where string
		files             int
		growth            int64
	}{
		{name: "few texts", rows: few.String(), files: 60, growth: 4},
		{name: "noise", rows: noise.String(), files: 60, growth: 1},
		{name: "one piece", rows: few.String(), files: 2, growth: 1},
		{name: "a filter", rows: few.String(), where: "note = 'x'", files: 60, growth: 1},
	} {
		in := t.TempDir()
		first := filepath.Join(in, "0.csv")
		write(t, first, "note\n"+c.rows)
		for i := 1; i < c.files; i++ {
			if err := os.Link(first, filepath.Join(in, fmt.Sprint(i, ".csv"))); err != nil {
				t.Fatal(err)
			}
		}
		s, err := look(t, model.JobSpec{Input: []string{in}, Out: in + "-out", N: 1, Where: c.where,
			TextOptions: model.TextOptions{CSVHeader: true}})
		if err != nil {
			t.Fatal(err)
		}
		j, err := s.Tasks("j", "u", 1, model.ExecutionFused)
		if err != nil {
			t.Fatal(err)
		}
		want := c.growth * j.Conf.PieceRows
		if got := s.MeasurePieces(t.Context(), j, 2).Conf.PieceRows; got != want {
			t.Errorf("%s: pieces of %d rows instead of %d, planned were %d", c.name, got, want, j.Conf.PieceRows)
		}
	}
}
