package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The event data has enough tasks that a fault can occur between them, and is small enough that a run takes seconds.
const (
	rows  = 300_000
	files = 60
)

// job is the event job on a cluster. A client of its own submits it and waits for its end.
type job struct {
	c      *cluster
	out    string
	client *process
	began  time.Time
}

type jobStatus struct {
	ID     string        `json:"id"`
	State  string        `json:"state"`
	Detail string        `json:"detail"`
	Stages []stageStatus `json:"stages"`
	Spec   struct {
		Out string `json:"out"`
	} `json:"spec"`
	Failure *struct {
		Reason  string `json:"reason"`
		Message string `json:"message"`
	} `json:"failure"`
}

type stageStatus struct {
	Tasks  int `json:"tasks"`
	Done   int `json:"done"`
	Failed int `json:"failed_attempts"`
	Lost   int `json:"lost_outputs"`

	MostRunning int `json:"most_running"`
}

func (s jobStatus) ended() bool {
	return s.State == "succeeded" || s.State == "failed" || s.State == "cancelled"
}

// stage returns the status of a stage, or an empty one before the stage exists.
func (s jobStatus) stage(n int) stageStatus {
	if n < len(s.Stages) {
		return s.Stages[n]
	}
	return stageStatus{}
}

// submit submits the job, with further lines of the job file if any are given. They replace those with the same key.
func (c *cluster) submit(in, out string, lines ...string) *job {
	c.t.Helper()
	file := filepath.Join(c.t.TempDir(), "job.yaml")
	usual := []string{"partition_by: [type]", "split_size: 1MiB", "open_cost: 64KiB", "target_file_size: 1MiB"}
	usual = slices.DeleteFunc(usual, func(line string) bool {
		key, _, _ := strings.Cut(line, " ")
		return slices.ContainsFunc(lines, func(given string) bool { return strings.HasPrefix(given, key) })
	})
	text := fmt.Sprintf("input: [%s]\nout: %s\n%s\n", in, out, strings.Join(append(usual, lines...), "\n"))
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		c.t.Fatal(err)
	}
	p := c.launch("submit", c.client, "submit", "-f", file, "--coordinator", c.addresses(), "--wait")
	return &job{c: c, out: out, client: p, began: time.Now()}
}

// status requests the state of the job; ok is false while no coordinator answers.
func (j *job) status() (s jobStatus, ok bool) {
	var all []jobStatus
	if err := j.c.ask(&all, "get", "jobs"); err != nil {
		return s, false
	}
	// The newest job comes first. A second job for the same output is refused, so the oldest one is meant.
	for _, found := range slices.Backward(all) {
		if found.Spec.Out == j.out {
			return found, true
		}
	}
	return s, false
}

// until waits until the state of the job fulfils the condition. If the job ends earlier, it was too fast for the fault.
func (j *job) until(what string, likes func(jobStatus) bool) (s jobStatus) {
	j.c.t.Helper()
	waitFor(j.c.t, "a job "+what, stateDeadline, func() (bool, string) {
		found, ok := j.status()
		if ok && found.ended() && !likes(found) {
			j.c.t.Fatalf("the job ended (%s) before it was %s: %+v", found.State, what, found)
		}
		s = found
		return ok && likes(found), fmt.Sprintf("%+v", found)
	})
	return s
}

// end waits for the client that waits for the job, and returns the last state of the job.
func (j *job) end() jobStatus {
	j.c.t.Helper()
	select {
	case <-j.client.ended:
	case <-time.After(jobDeadline):
		s, _ := j.status()
		j.c.t.Fatalf("the job did not end within %v: %+v", jobDeadline, s)
	}
	var s jobStatus
	waitFor(j.c.t, "the state of the job that has ended", stateDeadline, func() (bool, string) {
		found, ok := j.status()
		s = found
		return ok && found.ended(), fmt.Sprintf("%+v", found)
	})
	return s
}
