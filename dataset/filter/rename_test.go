package filter_test

import (
	"testing"

	"github.com/sluice-engine/sluice/dataset/filter"
)

func TestRenameChangesOnlyColumns(t *testing.T) {
	got := filter.Rename("ts_day > 'ts_day' and (`ts_day` is null or a.ts_day = 1) and type='x'",
		map[string]string{"ts_day": `day("ts")`, "type": "type"})
	want := `"day(""ts"")" > 'ts_day' and ("day(""ts"")" is null or a.ts_day = 1) and type='x'`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
