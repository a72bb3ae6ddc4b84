package clouds

import (
	"os"
	"os/exec"
	"path/filepath"

	"github.com/sluice-engine/sluice/internal/pythontest"
)

// python writes with the data source for Spark and with the Python package.
func python(l *lake) {
	root, err := filepath.Abs("../../python")
	l.must(err)
	// The script inherits the variables of the emulator.
	cmd := exec.Command(pythontest.Program(l, "pyspark"), "testdata/write.py", l.mart)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(root, "src"), "SLUICE_BINARY="+os.Getenv("SLUICE_BIN"))
	p := background(l.T, cmd)
	<-p.ended
	if p.code != 0 {
		l.Fatalf("exit code %d, want 0:\n%s", p.code, &p.output)
	}
	l.wantText(p.output.String(), "[1, 3, 12]")
	l.want("1 3 12")
	if left := l.keys("_sluice-rows-"); len(left) > 0 {
		l.Errorf("%q are left, want no staged rows", left)
	}
}
