package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	numSlowest       = 10
	maxDetailLines   = 15
	maxDetailColumns = 300
)

// details describes the slowest tests, the skips and the failures.
func details(results []result) string {
	var b strings.Builder
	slowest := slices.DeleteFunc(slices.Clone(results), func(r result) bool {
		return r.place == "" || strings.Contains(r.name, "/") // steps, and subtests, whose time their test includes
	})
	slices.SortStableFunc(slowest, func(a, b result) int { return cmp.Compare(b.seconds, a.seconds) })
	for i, r := range slowest[:min(len(slowest), numSlowest)] {
		if i == 0 {
			b.WriteString("\n== the slowest tests\n")
		}
		fmt.Fprintf(&b, "%6.0f s  %s\n", r.seconds, r)
	}
	for _, group := range []struct {
		outcome outcome
		label   string
	}{{skipped, "SKIPPED"}, {failed, "FAILED"}} {
		for _, r := range results {
			if r.outcome != group.outcome {
				continue
			}
			fmt.Fprintf(&b, "%s %s\n", group.label, r)
			lines := slices.Collect(strings.Lines(r.detail))
			for _, line := range lines[:min(len(lines), maxDetailLines)] {
				fmt.Fprintf(&b, "    %.*s\n", maxDetailColumns, strings.TrimSpace(line))
			}
		}
	}
	return b.String()
}

func count(results []result, o outcome) (n int) {
	for _, r := range results {
		if r.outcome == o {
			n++
		}
	}
	return n
}

// lastLine returns the line with which a part ends.
func lastLine(name, commit string, results []result, took time.Duration) string {
	return fmt.Sprintf("%s at %s: %d passed, %d failed, %d skipped, %.1f minutes", name, commit, count(results, passed),
		count(results, failed), count(results, skipped), took.Minutes())
}
