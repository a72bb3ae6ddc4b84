// Command sluice is the program of Sluice: it runs jobs in its own process, runs the coordinators and executors of a
// cluster, and is the client of a cluster.
//
// Each command reads flags, environment and job file, calls the packages that do the work, and prints their results.
package main

import (
	"os"
	"runtime"

	_ "github.com/sluice-engine/sluice/internal/collector/early"
)

func main() {
	limitProcessors = func(threads int) {
		if n := numProcessors(threads, cpus, runtime.NumCPU()); n != runtime.GOMAXPROCS(0) {
			runtime.GOMAXPROCS(n)
		}
	}
	a := newApp(os.Stdin, os.Stdout, os.Stderr, os.Getenv)
	os.Exit(a.run(os.Args[1:]))
}
