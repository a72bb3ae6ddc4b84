// Package programs provides the programs that tests run: Sluice itself, and those that `make` cannot install.
package programs

import (
	"os"
	"os/exec"
	"testing"
)

// Find returns the path of a program in PATH. Without the program the test is skipped, or fails if SLUICE_TEST_TOOLS is
// set, as it is in CI.
func Find(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	switch {
	case err == nil:
	case os.Getenv("SLUICE_TEST_TOOLS") != "":
		t.Fatalf("SLUICE_TEST_TOOLS is set, and %v", err)
	default:
		t.Skipf("needs %s in PATH", name)
	}
	return path
}
