package embedded

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/gen"
)

// TestNamesThatAreNotUTF8 replaces files with names in another encoding, in a directory with such a name.
func TestNamesThatAreNotUTF8(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "entrep\xf4t")
	if err := os.Mkdir(dir, 0o777); errors.Is(err, syscall.EILSEQ) {
		t.Skip("the file system accepts only names in UTF-8, as APFS does")
	}
	in, out := filepath.Join(dir, "in"), filepath.Join(dir, "out")
	if _, err := gen.Events(context.Background(),
		gen.Options{Dir: in, Rows: 100, Files: 1, Types: 2, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	spec := model.JobSpec{Input: []string{in}, Out: out, PartitionBy: []string{"type"}}
	for _, mode := range []model.Mode{model.ModeError, model.ModeOverwritePartitions, model.ModeOverwrite} {
		files := dataFiles(t, out)
		for _, f := range files {
			if err := os.Rename(f, filepath.Join(filepath.Dir(f), "donn\xe9es.parquet")); err != nil {
				t.Fatal(err)
			}
		}
		spec.Mode = mode
		st, err := Run(context.Background(), options(t), spec, nil)
		if err != nil || st.State != model.JobSucceeded {
			t.Fatalf("%s: got %v, %+v; want a job that succeeded", mode, err, st.Failure)
		}
		if now := dataFiles(t, out); len(now) != 2 || strings.Contains(strings.Join(now, " "), "donn") {
			t.Errorf("%s: the output has %q", mode, now)
		}
	}
}
