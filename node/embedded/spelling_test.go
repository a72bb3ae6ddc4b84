package embedded

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

// TestTextKeepsItsSpelling copies a CSV file, and sorts it by a column, whose values are then compared as numbers.
func TestTextKeepsItsSpelling(t *testing.T) {
	const text = "id,price,ok\n7,1.50,TRUE\n8,.5,False\n"
	dir := t.TempDir()
	in := filepath.Join(dir, "in.csv")
	if err := os.WriteFile(in, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, spec := range map[string]model.JobSpec{
		text:                                     {},
		"id,price,ok\n8,.5,False\n7,1.50,TRUE\n": {SortWithin: []string{"price"}},
		"\ufeffid,price,ok\n7,1.50,TRUE\n8,.5,False\n": {TextOptions: model.TextOptions{CSVBOM: true}},
	} {
		spec.Input = []string{in}
		spec.Out = filepath.Join(dir, "out")
		spec.N = 1
		spec.Format = model.FormatCSV
		spec.Mode = model.ModeOverwrite
		st, err := Run(context.Background(), options(t), spec, nil)
		if err != nil || st.State != model.JobSucceeded {
			t.Fatalf("got %+v, %v; want a job that succeeded", st, err)
		}
		files, err := filepath.Glob(filepath.Join(spec.Out, "*.csv"))
		if err != nil || len(files) != 1 {
			t.Fatalf("got %v, %v; want one file", files, err)
		}
		if got, err := os.ReadFile(files[0]); err != nil || string(got) != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
