//sluice:part uneven

package tables

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/loopback"
)

var (
	numDatasets = flag.Int("datasets", 104, "the number of datasets of TestUnevenData")
	numCopies   = flag.Int("copies", 20, "the number of its further jobs that copy column chunks")
	unevenArgs  = flag.String("uneven", "", "further arguments for python/tests/uneven, such as --threads 32")
)

// TestUnevenData runs python/tests/uneven with all judges, and compares the sizes of the outputs with pyarrow's.
func TestUnevenData(t *testing.T) {
	root, err := filepath.Abs(filepath.Join("..", ".."))
	must(t, err)
	venv := filepath.Join(root, "python", ".venv")
	if _, err := os.Stat(filepath.Join(venv, ".spark")); err != nil {
		t.Skip("needs PySpark: make python/.venv/.spark")
	}
	k := newKit(t)
	k.startCatalog(t.TempDir())
	trino := k.startTrino(k.trinoCatalogs("http://" + loopback.Address(t))) // no table is in a bucket
	python := filepath.Join(venv, "bin", "python")
	k.env = append(k.env, "SLUICE_BINARY="+k.sluice, "PYSPARK_PYTHON="+python,
		fmt.Sprintf("PYTHONPATH=%[1]s/python/src:%[1]s/python/tests:%[1]s/test/tables/kit", root))
	args := []string{"-m", "uneven", "--trino", trino, "--seed", fmt.Sprint(*firstSeed),
		"--datasets", fmt.Sprint(*numDatasets), "--copies", fmt.Sprint(*numCopies)}
	run(t, k.env, python, append(args, strings.Fields(*unevenArgs)...)...)
}

// TestUnevenMemory checks the memory limit on photos, repeated texts, long lists and decimals.
func TestUnevenMemory(t *testing.T) {
	root, err := filepath.Abs(filepath.Join("..", ".."))
	must(t, err)
	python := filepath.Join(root, "python", ".venv", "bin", "python")
	if _, err := os.Stat(python); err != nil {
		t.Skip("needs Python: make python/.venv/.spark")
	}
	work := t.TempDir()
	env := []string{"PATH=" + os.Getenv("PATH"), "HOME=" + work, "TMPDIR=" + work, "SLUICE_BINARY=" + sluicePath(t),
		fmt.Sprintf("PYTHONPATH=%[1]s/python/src:%[1]s/python/tests", root)}
	run(t, env, python, "-m", "uneven.memory")
}
