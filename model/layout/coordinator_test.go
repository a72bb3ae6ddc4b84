package layout

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestThePlanWarnsOfASmallCoordinator(t *testing.T) {
	for _, c := range []struct {
		tasks, memory int64
		want          string
	}{
		{tasks: 22_200, memory: 1 << 30}, // 10 TB
		{tasks: 222_000, memory: 1 << 30, want: "--memory-limit 4GiB"},
		{tasks: 222_000, memory: 4 << 30},
		{tasks: 222_000},
	} {
		e := Explanation{FilesIn: Figure{Value: 1e6}, Splits: Figure{Value: c.tasks}, WriteTasks: Figure{Value: 10_000},
			ShuffleBytes: Figure{Value: 1e13}}
		e.WarnOfState([]model.CoordinatorStatus{{}, {Memory: c.memory}})
		if warns := len(e.Warnings) > 0; warns != (c.want != "") || (warns && !strings.Contains(e.Warnings[0].Text, c.want)) {
			t.Errorf("%+v: got %+v", c, e.Warnings)
		}
	}
}
