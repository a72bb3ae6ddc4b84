// Package programs provides the programs that tests run: Sluice itself, and those that `make` cannot install.
package programs

import (
	"os/exec"
	"testing"
)

// Find returns the path of a program in PATH. Without the program the test is skipped.
func Find(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("needs %s in PATH", name)
	}
	return path
}
