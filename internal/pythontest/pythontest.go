// Package pythontest finds the Python for tests that compare Sluice with libraries such as pyarrow.
package pythontest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// start is the directory of the package under test. Tests may change the working directory later.
var start, _ = os.Getwd()

// Program returns the Python in python/.venv of this checkout. The test is skipped if that lacks one of the modules.
func Program(tb testing.TB, modules ...string) string {
	tb.Helper()
	const hasModules = "import importlib.util, sys; sys.exit(not all(map(importlib.util.find_spec, sys.argv[1:])))"
	for dir := start; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		python := filepath.Join(dir, "python", ".venv", "bin", "python")
		if exec.CommandContext(tb.Context(), python, append([]string{"-c", hasModules}, modules...)...).Run() == nil {
			return python
		}
	}
	tb.Skipf("needs python/.venv with %s, which `make python/.venv/.spark` installs", strings.Join(modules, ", "))
	return ""
}
