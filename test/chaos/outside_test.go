package chaos

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/loopback"
)

// Scenarios whose fault is outside of the cluster: in the input, the output, the object store, another job or the
// client.

const late = "late.parquet"

var outside = []scenario{
	{name: "every executor gone for good", coordinators: 1, executors: 2, fault: func(r *run) {
		r.whileMapping()
		for _, n := range r.executors {
			r.loseMachine(n)
		}
		r.fired = true
		r.failure = "no executor for"
		r.mayRepeat = -1
	}},
	{name: "input file changed while it is read", coordinators: 1, executors: 2, before: func(t *testing.T, r *run) {
		in := filepath.Join(t.TempDir(), "in")
		copyTree(t, r.in, in)
		r.in = in
	}, fault: func(r *run) {
		files := parquetFiles(r.t, r.in)
		victim := files[r.some(len(files)/2, len(files)-1)] // splits are assigned in order
		r.job.until("being planned", func(s jobStatus) bool { return s.stage(0).Tasks > 0 })
		if err := os.Truncate(victim, 1000); err != nil {
			r.t.Fatal(err)
		}
		// If the file had already been read, the job succeeds.
		if s := r.job.until("at its end", jobStatus.ended); s.State == "failed" {
			r.fired, r.failure = true, filepath.Base(victim)
		}
	}},
	{name: "file arrives in the output", coordinators: 1, executors: 2, lines: []string{"mode: overwrite"},
		before: func(t *testing.T, r *run) {
			copyFile(t, parquetFiles(t, r.in)[0], filepath.Join(r.out, "old.parquet"))
		}, fault: func(r *run) {
			if r.some(0, 1) == 0 {
				r.whileMapping()
			} else {
				r.whileReducing()
			}
			copyFile(r.t, parquetFiles(r.t, r.in)[1], filepath.Join(r.out, late))
			s := r.job.until("at its end", jobStatus.ended)
			if _, err := os.Stat(filepath.Join(r.out, late)); err != nil {
				r.t.Errorf("the file that arrived is lost: %v", err)
			}
			r.fired = true
			if s.State == "failed" {
				r.failure, r.untouched = late, []string{late, "old.parquet"}
			} else if err := os.Remove(filepath.Join(r.out, late)); err != nil { // the other files must be those of the job
				r.t.Error(err)
			}
		}},
	{name: "two jobs write the same output", coordinators: 1, executors: 2, fault: func(r *run) {
		r.whileMapping()
		second := r.submit(r.in, r.out)
		<-second.client.ended
		if code := second.client.cmd.ProcessState.ExitCode(); code != 4 {
			r.t.Errorf("the second job ended with %d, not with 4: %s", code, second.client.log.String())
		}
		r.fired = true
	}},
	{name: "a job beside it interrupted", coordinators: 1, executors: 2, fault: func(r *run) {
		r.job.until("being planned", func(s jobStatus) bool { return s.stage(0).Tasks > 0 })
		out := filepath.Join(r.t.TempDir(), "interrupted")
		p := start(r.t, "repartition", r.program, "repartition", r.in, "--partition-by", "type", "--out", out,
			"--coordinator", r.addresses())
		beside := &job{c: r.cluster, out: out, client: p}
		beside.until("mapping", func(s jobStatus) bool { return s.stage(0).Tasks > 0 })
		p.signal(syscall.SIGINT)
		<-p.ended
		if code := p.cmd.ProcessState.ExitCode(); code != 130 {
			r.t.Errorf("after the interrupt, the client ended with %d: %s", code, p.log.String())
		}
		beside.until("cancelled", func(s jobStatus) bool { return s.State == "cancelled" })
		if left, _ := os.ReadDir(out); len(left) > 0 {
			r.t.Errorf("the interrupted job did not remove %q", names(left))
		}
		nothingLeft(r.t, out)
		r.fired = true
	}},
	{name: "object store gone for a while", coordinators: 1, executors: 2, before: func(t *testing.T, r *run) {
		r.store = startStore(t)
		r.out, r.written = "s3://lake/out", filepath.Join(r.store.data, "lake", "out")
	}, fault: func(r *run) {
		r.whileMapping()
		for range r.some(1, 3) {
			if r.some(0, 1) == 0 { // the server accepts connections but does not answer
				r.store.pause()
				r.idle(r.some(500, 3000))
				r.store.signal(syscall.SIGCONT)
			} else { // the server does not run
				r.store.kill()
				r.idle(r.some(100, 1500))
				r.store.start(r.t)
			}
			r.idle(r.some(0, 1000))
		}
		r.fired = true
	}},
	{name: "object store gone while publishing", coordinators: 1, executors: 2, before: func(t *testing.T, r *run) {
		r.store = startStore(t)
		r.out, r.written = "s3://lake/out", filepath.Join(r.store.data, "lake", "out")
	}, fault: func(r *run) {
		s := r.job.until("publishing", func(s jobStatus) bool { return s.State == "publishing" || s.ended() })
		r.store.kill()
		if r.fired = !s.ended(); r.fired {
			r.idle(r.some(45_000, 55_000)) // longer than four tries of a step, and shorter than --executor-timeout
		}
		r.store.start(r.t)
	}},
}

// idle waits while a fault lasts.
func (r *run) idle(milliseconds int) { <-time.After(time.Duration(milliseconds) * time.Millisecond) }

// store is an S3 server that stores objects in a directory. Its process can be stopped and started again.
type store struct {
	*process
	binary, address, data string
}

// startStore starts a server with a bucket "lake", and passes its address to all processes that are started later.
func startStore(t *testing.T) *store {
	t.Helper()
	binary, err := filepath.Abs(filepath.Join("..", "..", "bin", "versitygw"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(binary); err != nil {
		t.Skipf("needs an S3 server; make tool-versitygw builds it: %v", err)
	}
	s := &store{binary: binary, address: loopback.Address(t), data: t.TempDir()}
	if err := os.Mkdir(filepath.Join(s.data, "lake"), 0o777); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": "sluice", "AWS_SECRET_ACCESS_KEY": "sluice-secret", "AWS_REGION": "us-east-1",
		"AWS_ENDPOINT_URL": "http://" + s.address, "AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
		"AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
	s.start(t)
	return s
}

func (s *store) start(t testing.TB) {
	t.Helper()
	s.process = start(t, "versitygw", s.binary, "--port", s.address, "--access", "sluice", "--secret", "sluice-secret",
		"--region", "us-east-1", "--quiet", "posix", s.data)
}

// parquetFiles returns the data files of a directory, in order.
func parquetFiles(t testing.TB, dir string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, "*.parquet"))
	if err != nil || len(found) < 2 {
		t.Fatalf("%d files in %s, %v", len(found), dir, err)
	}
	return found
}

func copyTree(t testing.TB, from, to string) {
	t.Helper()
	for _, f := range parquetFiles(t, from) {
		copyFile(t, f, filepath.Join(to, filepath.Base(f)))
	}
}

// copyFile copies a file, which appears under its name only when it is complete.
func copyFile(t testing.TB, from, to string) {
	t.Helper()
	b, err := os.ReadFile(from)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(to), 0o777)
	}
	if err == nil {
		err = os.WriteFile(to+".tmp", b, 0o666)
	}
	if err == nil {
		err = os.Rename(to+".tmp", to)
	}
	if err != nil {
		t.Fatal(err)
	}
}
