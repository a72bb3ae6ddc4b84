//sluice:part faults

package chaos

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/storage/s3test"
)

// runner runs the schedule of a zone.
type runner interface {
	// kill ends a process with SIGKILL and starts it again.
	kill(rnd *rand.Rand)
	// stop ends the schedule as a user does, and returns the lines that describe its runs.
	stop() string
}

var (
	numKills  = flag.Int("kills", 5, "the number of kills in each setting of TestLandingZoneSurvivesKills")
	leastTime = flag.Duration("time", 12*time.Second, "the least time for which it adds files")
)

// TestLandingZoneSurvivesKills adds files to a landing zone and reads the mart, while a schedule runs and its processes
// are killed.
func TestLandingZoneSurvivesKills(t *testing.T) {
	kills, length := *numKills, *leastTime
	seed := *firstSeed
	server := s3test.Start(t)
	s3test.Env(t, server.URL)
	// The settings wait most of the time, so they run side by side, whatever -parallel permits.
	var wg sync.WaitGroup
	for i, name := range []string{"one process", "cluster", "bucket"} {
		wg.Go(func() {
			t.Run(name, func(t *testing.T) {
				z := newZone(t, program)
				if name == "bucket" {
					z = newZoneInBucket(t, program, server)
				}
				z.addFile()
				var r runner
				if name == "cluster" {
					r = startOnCluster(t, z)
				} else {
					r = startAlone(t, z)
				}
				playZone(t, z, r, rand.New(rand.NewPCG(seed, uint64(i))), kills, length)
			})
		})
	}
	wg.Wait()
}

func playZone(t *testing.T, z *zone, r runner, rnd *rand.Rand, kills int, length time.Duration) {
	scratch := t.TempDir()
	waitFor(t, "the first rows in the mart", stateDeadline, func() (bool, string) {
		err := z.read(scratch)
		return err == nil, fmt.Sprint(err)
	})
	z.missed = 0
	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	wg.Go(func() { repeat(ctx, writeEvery, z.addFile) })
	wg.Go(func() {
		repeat(ctx, 700*time.Millisecond, func() {
			err := z.read(scratch)
			if err != nil && !strings.Contains(err.Error(), "no such file") && !strings.Contains(err.Error(), "NoSuchKey") {
				t.Logf("a reading has failed, and not for a file that a compaction removed: %v", err)
			}
		})
	})
	began := time.Now()
	during := 0
	for i := range kills {
		share := length / time.Duration(kills)
		<-time.After(time.Until(began.Add(time.Duration(i)*share + time.Duration(rnd.Int64N(int64(share))))))
		// Most of the time no job runs. So four of five kills wait for a step of one, and follow within half a second,
		// mostly much sooner. A kill after a commit lets the schedule make progress on a slow machine.
		if signs := [][]string{claimSigns, recordSigns, listSigns, commitSigns, nil}[i%5]; signs != nil {
			if !z.await(signs) {
				t.Fatalf("kill %d: no file %q has appeared within %v", i+1, signs, stateDeadline)
			}
			<-time.After(time.Duration(rnd.Int64N(int64(time.Millisecond << rnd.IntN(10)))))
		}
		if len(z.find(claimSigns)) > 0 {
			during++
		}
		r.kill(rnd)
	}
	<-time.After(time.Until(began.Add(length)))
	stop()
	wg.Wait()
	took := time.Since(began)
	files := int(z.files.Load())
	waitFor(t, "all rows in the mart", jobDeadline, func() (bool, string) {
		err := z.read(scratch)
		complete := err == nil && len(z.seen) == files
		return t.Failed() || complete, fmt.Sprintf("%d of %d files; %v", len(z.seen), files, err)
	})
	waitFor(t, "a compaction of each partition", jobDeadline, func() (bool, string) {
		many, err := judge.Text(t.Context(), fmt.Sprintf(`SELECT count(*) - count(DISTINCT parse_dirpath(file))
			FROM glob('%s/mart/type=*/*/*.parquet')`, z.dir))
		return t.Failed() || many == "0", fmt.Sprintf("%s files too many; %v", many, err)
	})
	log := r.stop()
	checkMart(t, z, files)
	failures := map[string]int{}
	for line := range strings.Lines(log) {
		if _, why, failed := strings.Cut(line, " failed"); failed {
			failures[strings.TrimSpace(why)]++
		}
	}
	t.Logf("%v: %d files, %d rows; %d kills, %d of them while a job had the mart; %d readings, and %d that failed; failed runs: %q",
		took.Round(time.Second), files, files*rowsPerFile, kills, during, z.readings, z.missed,
		slices.Sorted(maps.Keys(failures)))
}

// checkMart lets DuckDB check that the mart has each row once, in its partition, with the columns of its file's path.
func checkMart(t *testing.T, z *zone, files int) {
	got, err := judge.Text(t.Context(), fmt.Sprintf(`
		SELECT concat_ws(' ', count(*), count(DISTINCT id), max(id) + 1, count(*) FILTER (
			source = '%[1]s/landing/' || batch || '/' || id // %[2]d || '.json' AND batch = id // %[2]d // 100
			AND type = 't' || id %% 3 AND ts_day = (ts AT TIME ZONE 'UTC')::DATE))
		FROM read_parquet('%[3]s/mart/type=*/*/*.parquet', hive_partitioning = true)`, z.root, rowsPerFile, z.dir))
	if want := strings.TrimSpace(strings.Repeat(fmt.Sprint(files*rowsPerFile, " "), 4)); got != want {
		t.Errorf("rows, distinct ids, end of the ids, right rows: %s, want %s (%v)", got, want, err)
	}
}

// alone is a schedule in one process, which is started again as by systemd.
type alone struct {
	t    *testing.T
	args []string
	all  []*process
}

func startAlone(t *testing.T, z *zone) *alone {
	a := &alone{t: t, args: append(z.schedule(), "--temp-dir", t.TempDir(), "--threads", "1")}
	t.Cleanup(func() {
		if t.Failed() {
			lines := strings.Split(a.log(), "\n")
			t.Logf("the last lines of the schedule:\n%s", strings.Join(lines[max(len(lines)-60, 0):], "\n"))
		}
	})
	a.start()
	return a
}

func (a *alone) start() { a.all = append(a.all, start(a.t, "the schedule", program, a.args...)) }

func (a *alone) log() (text string) {
	for _, p := range a.all {
		text += p.stdout.String() + p.log.String()
	}
	return text
}

func (a *alone) kill(*rand.Rand) {
	p := a.all[len(a.all)-1]
	if !p.running() {
		a.t.Fatalf("the schedule has ended by itself: %s", p.log.String())
	}
	p.kill()
	a.start()
}

func (a *alone) stop() string {
	p := a.all[len(a.all)-1]
	waitFor(a.t, "a run", stateDeadline, func() (bool, string) { return p.stdout.String() != "", p.log.String() })
	p.signal(syscall.SIGTERM)
	waitFor(a.t, "the end after SIGTERM", stateDeadline, func() (bool, string) { return !p.running(), p.log.String() })
	if code := p.cmd.ProcessState.ExitCode(); code != 0 {
		a.t.Errorf("exit code %d after SIGTERM: %s", code, p.log.String())
	}
	return a.log()
}

// onCluster is a schedule on three coordinators and two executors. It is submitted once.
type onCluster struct {
	*cluster
	id    string
	kills int
}

// scheduleStatus is the part of `get schedules -o json` that the test uses.
type scheduleStatus struct {
	ID       string `json:"id"`
	State    string `json:"state"`
	Schedule struct {
		Jobs int `json:"jobs"`
		Rows int `json:"rows"`
	} `json:"schedule"`
}

func startOnCluster(t *testing.T, z *zone) *onCluster {
	c := &onCluster{cluster: newCluster(t, program, 3, 2)}
	client := start(t, "the client", program, append(z.schedule(), "--coordinator", c.addresses())...)
	c.logs = append(c.logs, client)
	waitFor(t, "a schedule", stateDeadline, func() (bool, string) {
		var all []scheduleStatus
		if err := c.ask(&all, "get", "schedules"); err != nil || len(all) == 0 {
			return false, fmt.Sprint(err, client.log.String())
		}
		c.id = all[0].ID
		return true, ""
	})
	client.kill() // the schedule does not need it
	return c
}

// kill kills the leader, an executor, any coordinator, and all processes, in turn.
func (c *onCluster) kill(rnd *rand.Rand) {
	var victims []*node
	switch c.kills % 4 {
	case 0:
		victims = append(victims, c.leader())
	case 1:
		victims = append(victims, c.executors[rnd.IntN(len(c.executors))])
	case 2:
		victims = append(victims, c.coordinators[rnd.IntN(len(c.coordinators))])
	default:
		victims = slices.Concat(c.coordinators, c.executors)
	}
	c.kills++
	for _, n := range victims {
		if !n.running() {
			c.t.Fatalf("%s has ended by itself", n.name)
		}
		n.signal(syscall.SIGKILL)
	}
	for _, n := range victims {
		<-n.ended
		c.start(n)
	}
}

func (c *onCluster) stop() string {
	var all []scheduleStatus
	if err := c.ask(&struct{}{}, "cancel", c.id); err != nil {
		c.t.Fatal(err)
	}
	waitFor(c.t, "the end of the schedule", stateDeadline, func() (bool, string) {
		err := c.ask(&all, "get", "schedules")
		return err == nil && len(all) == 1 && all[0].State == "cancelled", fmt.Sprintf("%+v, %v", all, err)
	})
	var jobs []struct {
		RunOf string `json:"run_of"`
	}
	if err := c.ask(&jobs, "get", "jobs"); err != nil {
		c.t.Fatal(err)
	}
	// A run that only records a file as read is a job, and the schedule does not count it; the writer makes none.
	if want := min(all[0].Schedule.Jobs, 1000) + 1; len(jobs) != want {
		c.t.Errorf("the cluster lists %d jobs, want %d: the schedule, and its runs that had work", len(jobs), want)
	}
	log, err := call(c.t, program, "logs", c.id, "--coordinator", c.addresses())
	if err != nil {
		c.t.Error(err)
	}
	return log
}
