package formats

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

func TestRowsOfOtherProgramsAreNotCountedByLines(t *testing.T) {
	for _, c := range []struct {
		format model.Format
		text   string
		want   int64
	}{
		{model.FormatNDJSON, `{"a":1}`, 1},
		{model.FormatNDJSON, "{\"a\":1}\n\n\n{\"a\":2}\n", 2},
		{model.FormatCSV, "a,b\n1,2", 1},
		{model.FormatCSV, "a,b\n\n1,2\n\n", 1},
	} {
		src := record.Source{Name: "a", ReaderAt: strings.NewReader(c.text), Size: int64(len(c.text))}
		if n, err := CountRows(t.Context(), c.format, src, false, Options{}); n != c.want || err != nil {
			t.Errorf("%q has %d rows, want %d (error: %v)", c.text, n, c.want, err)
		}
	}
}
