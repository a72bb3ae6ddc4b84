//sluice:part e2e

package e2e

import (
	"testing"
)

// TestJobsWithFewOpenFiles runs jobs in one process that read more files at a time than the process may open.
func TestJobsWithFewOpenFiles(t *testing.T) {
	t.Parallel()
	in := events(t, 3000, 300)
	for name, flags := range map[string][]string{
		"map outputs": {"--execution", "staged", "--split-size", "64KiB"},
		"input files": {"--execution", "staged", "--split-size", "1GiB", "--threads", "2", "--slots", "2"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			limited := []string{"-c", `ulimit -n 100 && exec "$0" "$@"`, program}
			args := j.arguments(in, append(flags, "--by", "type", "-n", "4", "--no-fsync")...)
			startProgram(t, "sh", commandDeadline, append(limited, args...)...).wait().mustExit(t, 0)
			sameRows(t, in, j.out)
		})
	}
}
