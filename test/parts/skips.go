package main

import (
	"slices"
	"strings"
)

// skipsFile lists the reasons for which a test may be skipped.
const skipsFile = "test/parts/skips.txt"

// skips are these reasons. Each is a part of the message of a skip.
type skips []string

func parseSkips(text string) (all skips) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			all = append(all, line)
		}
	}
	return all
}

// inOtherPart reports whether testpart.Only has skipped the test. That is no result: the test has to run in its part.
func inOtherPart(r result) bool {
	return r.outcome == skipped && strings.Contains(r.detail, "belongs to the part ")
}

// judge turns a skip into a failure, unless the list has its reason.
func (s skips) judge(r result) result {
	listed := slices.ContainsFunc(s, func(reason string) bool { return strings.Contains(r.detail, reason) })
	if r.outcome != skipped || listed {
		return r
	}
	r.outcome = failed
	r.detail = "the test was skipped for a reason that " + skipsFile + " does not list:\n" + r.detail
	return r
}
