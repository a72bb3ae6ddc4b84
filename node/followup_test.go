package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/nodetest"
)

// TestTheCoordinatorContinuesAFailedJob submits jobs that first fail, without a client that submits the next one.
func TestTheCoordinatorContinuesAFailedJob(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	c := startCluster(t, 1, nil)
	dir := t.TempDir()
	var b strings.Builder
	b.WriteString("id,n\n")
	for i := range 700_000 {
		fmt.Fprintf(&b, "%d,5\n", i)
	}
	b.WriteString("1,no number\n")
	text := filepath.Join(dir, "late.csv")
	if err := os.WriteFile(text, []byte(b.String()), 0o666); err != nil {
		t.Fatal(err)
	}
	existing := filepath.Join(dir, "existing")
	for range 2 {
		c.run(t, model.JobSpec{Input: []string{nodetest.Landing(t)}, Out: existing, PartitionBy: []string{"type"},
			Mode: model.ModeAppend})
	}
	files, err := filepath.Glob(filepath.Join(existing, "*", "*.parquet"))
	if err != nil || len(files) < 4 {
		t.Fatalf("got %q, %v; want at least 4 files", files, err)
	}
	page, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	page[len(page)/4] ^= 0xff
	if err := os.WriteFile(files[0], page, 0o666); err != nil {
		t.Fatal(err)
	}
	for _, j := range []struct {
		name, note string
		spec       model.JobSpec
	}{
		{"late value", `"n" is read as string`,
			model.JobSpec{Input: []string{text}, Out: filepath.Join(dir, "out"), NoShuffle: true}},
		{"damaged file", files[0], model.JobSpec{Input: []string{existing}, Out: existing, Mode: model.ModeCompact}},
	} {
		t.Run(j.name, func(t *testing.T) {
			ctx := context.Background()
			before, err := c.jobs.List(ctx)
			if err != nil {
				t.Fatal(err)
			}
			id, err := c.jobs.Submit(ctx, j.spec, "")
			if err != nil {
				t.Fatal(err)
			}
			var last model.JobStatus
			err = c.jobs.Watch(ctx, id, func(s model.JobStatus) error {
				if s.Failure != nil || s.Job != id {
					t.Errorf("a client sees job %s with the failure %+v", s.Job, s.Failure)
				}
				last = s
				return nil
			})
			if err != nil || last.State != model.JobSucceeded || last.Receipt.Job != id ||
				!strings.Contains(fmt.Sprint(last.Receipt.Notes), j.note) {
				t.Errorf("got %v, %+v, %+v; want a success of job %s with the note %q", err, last, last.Receipt, id, j.note)
			}
			if after, err := c.jobs.List(ctx); err != nil || len(after) != len(before)+1 {
				t.Errorf("%d jobs after %d, %v", len(after), len(before), err)
			}
		})
	}
}
