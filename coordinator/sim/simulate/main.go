// Command simulate runs seeds of the simulated cluster (package sim) and prints the number of jobs and faults.
package main

import (
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/coordinator/sim"
	"github.com/sluice-engine/sluice/storage/memstore"
)

func main() {
	var (
		seeds   = flag.Int("seeds", 1000, "number of seeds to run")
		from    = flag.Uint64("from", 1, "the first seed")
		trace   = flag.Bool("trace", false, "run only the first seed and print its trace")
		workers = flag.Int("workers", runtime.GOMAXPROCS(0), "number of seeds to run at the same time")
	)
	flag.Parse()
	if *trace {
		out := bufio.NewWriterSize(os.Stdout, 1<<20)
		r := sim.Run(*from, sim.Options{Trace: out, LetPanic: true, BehindProxy: memstore.BehindProxy})
		err := out.Flush()
		if r.Violation != nil || err != nil {
			fmt.Fprintln(os.Stderr, r.Violation, err)
			os.Exit(1)
		}
		return
	}
	if !run(os.Stdout, *from, *seeds, *workers) {
		os.Exit(1)
	}
}

// run runs seeds in parallel and prints a summary. It starts no more seeds after one has failed.
func run(out io.Writer, from uint64, seeds, workers int) bool {
	began := time.Now()
	var next atomic.Uint64
	var stop atomic.Bool
	next.Store(from)
	results := make(chan sim.Result)
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for !stop.Load() {
				seed := next.Add(1) - 1
				if seed >= from+uint64(seeds) {
					return
				}
				results <- sim.Run(seed, sim.Options{BehindProxy: memstore.BehindProxy})
			}
		})
	}
	go func() { wg.Wait(); close(results) }()
	var sum sim.Result
	var failed []sim.Result
	done := 0
	for r := range results {
		done++
		sum.Events += r.Events
		sum.Time += r.Time
		sum.Jobs += r.Jobs
		sum.Succeeded += r.Succeeded
		for f, n := range r.Faults {
			sum.Faults[f] += n
		}
		if r.Violation != nil {
			failed = append(failed, r)
			stop.Store(true)
		}
	}
	var w bytes.Buffer
	fmt.Fprintf(&w, "%d seeds from %d: %d jobs, %d succeeded; %d events in %v of simulated time, %v of real time\n", done,
		from, sum.Jobs, sum.Succeeded,
		sum.Events, sum.Time.Round(time.Second), time.Since(began).Round(100*time.Millisecond))
	for _, f := range sim.Faults() {
		fmt.Fprintf(&w, "  %8d %s\n", sum.Faults[f], f)
	}
	for _, r := range failed {
		fmt.Fprintf(&w, "SEED %d FAILED: %v\n  to print the trace: go run ./coordinator/sim/simulate -trace -from %d\n",
			r.Seed, r.Violation, r.Seed)
	}
	if _, err := w.WriteTo(out); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return false
	}
	return len(failed) == 0
}
