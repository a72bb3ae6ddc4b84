package plan

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

func TestWidenKeepsAColumnThatOnlyTheConditionUses(t *testing.T) {
	spec := model.JobSpec{NoShuffle: true, Widen: true, Select: []string{"n"}, Where: "type = 'x'"}
	_, err := addTo(t, "a.parquet", "a.csv", "type,n\nx,1.5\n", spec)
	if want := `column "type" is in the input and in the dataset`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestFieldsNextToTheRowsOfJSONAreNotOverwrittenUnasked(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "a.json"), `{"count":2,"data":[{"id":1},{"id":2}]}`)
	spec := model.JobSpec{Input: []string{dir}, Out: dir, Mode: model.ModeOverwrite, NoShuffle: true}
	if _, err := look(t, spec); err == nil || !strings.Contains(err.Error(), "--json-rows data") {
		t.Errorf("got %v, want a refusal that names --json-rows data", err)
	}
	spec.JSONRows = "data"
	if _, err := look(t, spec); err != nil {
		t.Errorf("with --json-rows: %v, want a plan", err)
	}
}

func TestManyColumnsNameTheMemoryThatIsEnough(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	if testing.Short() {
		t.Skip("14,000 columns take long with the race detector")
	}
	in := filepath.Join(t.TempDir(), "a.parquet")
	twoColumns(t, in, arrow.PrimitiveTypes.Int64, []string{"x"})
	wide := filepath.Join(t.TempDir(), "wide.csv")
	var header []string
	for i := range 14_000 {
		header = append(header, fmt.Sprint("c", i))
	}
	write(t, wide, strings.Join(header, ",")+"\n"+strings.Repeat("1,", len(header)-1)+"1\n")
	for input, want := range map[string]bool{in: false, wide: true} {
		s, err := look(t, model.JobSpec{Input: []string{input}, Out: filepath.Join(t.TempDir(), "out"), N: 1})
		if err == nil {
			s, err = s.WithMemoryLimit(t.Context(), 128<<20, 1)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(strings.Join(s.Notes.Lines(), "\n"), "--memory-limit 384MiB is enough"); got != want {
			t.Errorf("%s: the notes are %q, want one with a limit: %t", input, s.Notes, want)
		}
	}
}
