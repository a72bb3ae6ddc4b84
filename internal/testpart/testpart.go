// Package testpart keeps slow unit tests out of a plain `go test`.
//
// Such a test begins with the names of its parts:
//
//	func TestResumeAfterAKill(t *testing.T) {
//		testpart.Only(t, "faults", "race")
//
// The program in test/parts finds these calls, and selects the tests of a part with -run.
package testpart

import (
	"flag"
	"testing"
)

// Only skips the test unless the flag -run has selected it. So you can run it by its name, and `-run .` runs all tests
// of a package.
func Only(tb testing.TB, part string, _ ...string) {
	tb.Helper()
	if flag.Lookup("test.run").Value.String() != "" || flag.Lookup("test.fuzz").Value.String() != "" {
		return
	}
	command := "make release-check PART=" + part
	if part == "gate" {
		command = "make gate"
	}
	tb.Skipf("belongs to the part %s: add -run %s to run this test, or run the whole part with `%s`", part, tb.Name(),
		command)
}
