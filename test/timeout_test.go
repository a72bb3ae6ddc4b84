//sluice:part chaos

package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

func TestATimeoutEndsAnInputCommand(t *testing.T) {
	t.Parallel()
	out := filepath.Join(t.TempDir(), "out")
	r := sluice(t, "repartition", "--input-command", "echo id; echo 1; exec sleep 600", "-n", "2", "--out", out,
		"--temp-dir", t.TempDir(), "--timeout", "1s")
	r.mustExit(t, 1)
	left, err := os.ReadDir(filepath.Dir(out))
	if !strings.Contains(r.stderr, "exceeded its --timeout of 1s") || err != nil || len(left) > 0 {
		t.Errorf("%s\nleft %v (%v): want the timeout, and no files", r, left, err)
	}
}

// awaitSuccess repeats a job until the one before it has given up its claim.
func awaitSuccess(t *testing.T, job ...string) {
	t.Helper()
	waitFor(t, "the next job", stateDeadline, func() (bool, string) {
		r := sluice(t, job...)
		return r.code == 0, r.stderr
	})
}

// The cleanup of the job gets no answer either. The job ends nevertheless, and does not block its output.
func TestATimeoutEndsAJobWhoseOutputDoesNotAnswer(t *testing.T) {
	t.Parallel()
	dir, proxy := lake(t)
	in := events(t, 600, 2)
	c := startCluster(t, 1)
	proxy.Add(&s3test.Rule{Key: "part-", Action: s3test.Action{Hang: true, Do: func() {
		proxy.Add(&s3test.Rule{Action: s3test.Action{Hang: true}})
	}}})
	job := []string{"repartition", in, "-n", "1", "--out", "s3://lake/out", "--coordinator", c.address}
	r := sluice(t, append(job, "--timeout", "5s")...)
	r.mustExit(t, 1)
	if !strings.Contains(r.stderr, "exceeded its --timeout of 5s") {
		t.Errorf("%s\nwant the timeout", r)
	}
	proxy.Clear()
	awaitSuccess(t, job...)
	sameRows(t, in, filepath.Join(dir, "out"))
}

// A job that cannot remove its named files does not state that the output is unchanged. The next job removes them.
func TestAJobWhoseUndoFailsReleasesItsOutput(t *testing.T) {
	t.Parallel()
	dir, proxy := lake(t)
	in := events(t, 600, 2)
	c := startCluster(t, 1)
	denied := s3test.Action{Status: http.StatusForbidden, Code: "AccessDenied"}
	proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpGet}, Key: "out/part-", Action: denied})
	proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpDelete}, Key: "out/part-", Action: denied})
	job := []string{"repartition", in, "-n", "1", "--out", "s3://lake/out", "--verify", "content", "--coordinator",
		c.address}
	r := sluice(t, job...)
	if !strings.Contains(r.stderr, "could not be removed again") || strings.Contains(r.stderr, "is unchanged") {
		t.Fatalf("%s\nwant a failure that names the files that are left", r)
	}
	proxy.Clear()
	awaitSuccess(t, job...)
	sameRows(t, in, filepath.Join(dir, "out"))
}
