//sluice:part faults

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
)

// TestManyReadersRunOnce is a small version of `make bench-pieces ARGS=thousands`. All reduce tasks start together, and
// most of them wait in their executor for open files. The executors get a tenth of the time, as on a busy machine.
//
// With smaller files, the plan puts the same partitions into bands. Then a few tasks read all map outputs, which are
// more than they may open at a time.
func TestManyReadersRunOnce(t *testing.T) {
	t.Parallel()
	t.Run("without bands", func(t *testing.T) { readersRunOnce(t, "256KiB", false) })
	t.Run("with bands", func(t *testing.T) { readersRunOnce(t, "64KiB", true) })
}

func readersRunOnce(t *testing.T, fileSize string, inBands bool) {
	const maps, reduces = 400, 240
	in := events(t, 80_000, maps)
	c := startCluster(t, 0)
	limited := filepath.Join(c.dir, "limited")
	script := fmt.Sprintf("#!/bin/sh\nulimit -n 128 && exec '%s' \"$@\"\n", program)
	if err := os.WriteFile(limited, []byte(script), 0o777); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		c.addExecutorOf(limited, "--threads", fmt.Sprint(reduces/3), "--memory-limit", "8GiB", "--remote-blocks")
	}
	c.waitForExecutors(3)
	j := newJob(t)
	args := []string{in, "--out", j.out, "--coordinator", c.address, "--by", "event_id", "--no-fsync", "-o", "json",
		"--initial-partition-num", fmt.Sprint(reduces), "--split-size", "64KiB", "--target-file-size", fileSize}
	var plan struct {
		Bands int `json:"bands"`
	}
	planned := start(t, commandDeadline, append([]string{"plan"}, args...)...).wait()
	planned.mustExit(t, 0)
	planned.decode(t, &plan)
	if (plan.Bands > 0) != inBands {
		t.Fatalf("the plan has %d bands with files of %s", plan.Bands, fileSize)
	}
	job := start(t, commandDeadline, append([]string{"repartition"}, args...)...)
	waitFor(t, "the reduce tasks", stateDeadline, func() (bool, string) {
		s, _ := c.theJob()
		return s.stage("reduce").Tasks > 0, fmt.Sprintf("%+v", s) // those of bands can end between two looks
	})
	for until := time.Now().Add(15 * time.Second); job.running() && time.Now().Before(until); {
		for _, e := range c.executors {
			e.signal(syscall.SIGSTOP)
		}
		<-time.After(450 * time.Millisecond)
		for _, e := range c.executors {
			e.signal(syscall.SIGCONT)
		}
		<-time.After(50 * time.Millisecond)
	}
	r := job.wait()
	r.mustExit(t, 0)
	var got struct {
		Maps    int `json:"map_tasks"`
		Reduces int `json:"write_tasks"`
		Retries int `json:"retries"`
	}
	r.decode(t, &got)
	tasks := cmp.Or(plan.Bands, reduces)
	if got.Maps != maps || got.Reduces != tasks || got.Retries != 0 {
		t.Errorf("got %+v, want %d map tasks, %d reduce tasks, and no second attempt", got, maps, tasks)
	}
	sameRows(t, in, j.out)
}

// TestOutputDoesNotDependOnFreeThreads runs jobs on an empty executor, and again while a command of another job keeps
// three of its four threads.
func TestOutputDoesNotDependOnFreeThreads(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	in := events(t, 40_000, 4)
	c := startCluster(t, 0)
	c.addExecutorOf(program, "--threads", "4", "--memory-limit", "1GiB", "--allow-exec")
	c.waitForExecutors(1)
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
	jobs := [][]string{
		{"--partition-by", "type"},
		{"--range-by", "device_id", "--sort-within", "device_id", "-n", "3"},
		{"--no-shuffle"},
	}
	var alone [][]string
	for _, flags := range jobs {
		alone = append(alone, written(flags))
	}
	long := start(t, commandDeadline, "query", "--exec", "sleep 600", "--columns", "id bigint", "--input", "events="+in,
		"--out", newJob(t).out, "--max-threads", "3", "--coordinator", c.address)
	waitFor(t, "the long task", startDeadline, func() (bool, string) {
		return c.executorStatus()[0].Running > 0, long.stderr.String()
	})
	for i, flags := range jobs {
		if files := written(flags); len(files) == 0 || !slices.Equal(files, alone[i]) {
			t.Errorf("%v: the %d files with one thread are not the %d files with four", flags, len(files), len(alone[i]))
		}
	}
	if c.executorStatus()[0].Running == 0 {
		t.Error("the long task has ended: want jobs that run next to it")
	}
}
