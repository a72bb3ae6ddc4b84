//sluice:part e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
)

// TestOutputDoesNotDependOnTheExecutors compares the files that one executor writes with those of eight. Their names
// contain the job and the task, so only directories and contents are compared.
func TestOutputDoesNotDependOnTheExecutors(t *testing.T) {
	t.Parallel()
	in := events(t, 100_000, 20)
	jobs := [][]string{
		{"--partition-by", "type"},
		{"--by", "device_id", "-n", "5"},
		{"--range-by", "device_id", "--sort-within", "device_id", "-n", "3"},
		{"--shuffle-rows", "7", "-n", "3"},
		{"--shuffle-rows", "7", "--partition-by", "platform"},
	}
	c := startCluster(t, 1)
	written := func(flags []string) (files []string) {
		j := newJob(t)
		mustSluice(t, append([]string{"repartition", in, "--out", j.out, "--coordinator", c.address}, flags...)...)
		for name, sum := range contents(t, j.out) {
			if filepath.Ext(name) == ".parquet" {
				files = append(files, fmt.Sprintf("%s %x", filepath.Dir(name), sum))
			}
		}
		slices.Sort(files)
		return files
	}
	var alone [][]string
	for _, flags := range jobs {
		alone = append(alone, written(flags))
	}
	for range 7 {
		c.addExecutor()
	}
	c.waitForExecutors(8)
	for i, flags := range jobs {
		if files := written(flags); len(files) < 3 || !slices.Equal(files, alone[i]) {
			t.Errorf("%v: the %d files of eight executors are not the %d files of one", flags, len(files), len(alone[i]))
		}
	}
}
