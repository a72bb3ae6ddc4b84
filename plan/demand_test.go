package plan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

// The demand of a task covers its decoded rows four times, and has room only for the partition values that a sample
// suggests.
func TestDemandOfATask(t *testing.T) {
	const rows, width = 20_000, 200
	in := textFiles(t, 1, rows, func(_, row int) string { return fmt.Sprint(strings.Repeat("a", width), row) })
	j := jobOf(t, in, model.JobSpec{N: 4}, model.ExecutionStaged)
	if need, ok := j.Demand.Of(j.InputBytes); !ok || need-j.Demand.Fixed < 4*rows*width || need > 64<<20 {
		t.Errorf("%+v for %d bytes: want four times the %d bytes of text, and at most 64 MiB", j.Demand, j.InputBytes,
			rows*width)
	}
	in = textFiles(t, 1, rows, func(_, row int) string { return fmt.Sprint(row % 3) })
	j = jobOf(t, in, model.JobSpec{PartitionBy: []string{"type"}}, model.ExecutionStaged)
	if d := j.Demand; d.Partitions == 0 || d.Partitions > 1<<20 {
		t.Errorf("%+v: want less than 1 MiB for three partitions", d)
	}
}
