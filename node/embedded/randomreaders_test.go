package embedded

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/internal/pythontest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
)

// startReaders starts testdata/readers.py, and returns a function that fails a test if a request finds problems.
func startReaders(t *testing.T) func(*rapid.T, map[string]any) {
	c := exec.Command(pythontest.Program(t, "pandas", "polars", "pyarrow", "fastparquet"), "testdata/readers.py")
	c.Stderr = os.Stderr
	c.Env = append(os.Environ(), "TMPDIR="+t.TempDir()) // it makes hard links to the files of the test
	in, err := c.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		if err := c.Wait(); err != nil {
			t.Error(err)
		}
	})
	answers := json.NewDecoder(out)
	return func(t *rapid.T, request map[string]any) {
		var problems []string
		check(t, json.NewEncoder(in).Encode(request))
		check(t, answers.Decode(&problems))
		if len(problems) > 0 {
			t.Fatal(strings.Join(problems, "\n"))
		}
	}
}

// TestReadersFindWhatTheyFound runs jobs of all kinds on random tables that also have categories of pandas. pandas with
// both engines, and Polars, must find the types and values of the input in the output, and the order of its categories.
func TestReadersFindWhatTheyFound(t *testing.T) {
	testpart.Only(t, "python")
	top := t.TempDir()
	ask := startReaders(t)
	run := 0
	rapid.Check(t, func(t *rapid.T) {
		run++
		dir := filepath.Join(top, fmt.Sprint(run))
		defer func() { check(t, os.RemoveAll(dir)) }()
		in := filepath.Join(dir, "in")
		check(t, os.MkdirAll(in, 0o777))
		spec, columns := drawJob(t), drawTable(t)
		seed := rapid.Uint32().Draw(t, "seed")
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		var files []string
		rows := 0
		for i := range rapid.IntRange(2, 4).Draw(t, "files") {
			n := rapid.SampledFrom([]int{1, 30, 400}).Draw(t, "rows")
			files = append(files, filepath.Join(in, fmt.Sprint(i, ".parquet")))
			check(t, os.WriteFile(files[i], writeRandom(t, files[i], columns, rows, n, false, r, multiset{}), 0o666))
			rows += n
		}
		ask(t, map[string]any{"do": "prepare", "files": files, "seed": seed})

		inputs := [][]string{{in}}
		spec.Format, spec.Out = model.FormatParquet, filepath.Join(dir, "out")
		if spec.Mode == model.ModeCompact {
			spec.Out = in
		} else if rapid.Bool().Draw(t, "appends") {
			spec.Mode, spec.NoFsync = model.ModeAppend, false
			inputs = [][]string{files[:1], files[1:]}
		}
		o := Options{TempDirs: []string{filepath.Join(dir, "temp")}, Memory: 512 << 20, Threads: 2, Logger: nodetest.Quiet()}
		o.Execution = rapid.SampledFrom([]model.Execution{model.ExecutionFused, model.ExecutionStaged}).Draw(t, "execution")
		var notes []string
		for _, spec.Input = range inputs {
			st, err := Run(t.Context(), o, spec, nil)
			if err != nil || st.State != model.JobSucceeded {
				t.Fatalf("got %v, %s, %+v; want a job that succeeded", err, st.State, st.Failure)
			}
			notes = append(notes, st.Receipt.Notes...)
		}
		ask(t, map[string]any{"do": "compare", "out": spec.Out, "notes": notes})
	})
}
