package main

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
)

// passOnTermination makes SIGTERM end the steps, too. They stay in the process group of the caller, so that Ctrl-C and
// Ctrl-Z reach them; but make passes a signal that only it gets to its own children alone.
func passOnTermination() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	go func() {
		<-signals
		for _, pid := range descendants(os.Getpid()) {
			_ = syscall.Kill(pid, syscall.SIGTERM) // it may have ended
		}
		os.Exit(128 + int(syscall.SIGTERM))
	}()
}

// descendants returns the processes below one, as far as ps knows them.
func descendants(pid int) []int {
	out, _ := exec.Command("ps", "-A", "-o", "pid=", "-o", "ppid=").Output()
	children := map[int][]int{}
	for line := range strings.Lines(string(out)) {
		var child, parent int
		if _, err := fmt.Sscan(line, &child, &parent); err == nil {
			children[parent] = append(children[parent], child)
		}
	}
	all := children[pid]
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i]]...)
	}
	return all
}
