package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// TestALateValueWidensItsColumn reads a file in which the last records need other types than the sample has.
func TestALateValueWidensItsColumn(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	dir := t.TempDir()
	var b strings.Builder
	b.WriteString("id,qty,day\n")
	for i := range 400_000 {
		fmt.Fprintf(&b, "%d,5,2024-05-01\n", i)
	}
	b.WriteString("x,2.5,2024-05-01 10:00:00\n")
	in := filepath.Join(dir, "in.csv")
	if err := os.WriteFile(in, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	st, err := Run(context.Background(), options(t),
		model.JobSpec{Input: []string{in}, Out: filepath.Join(dir, "out"), N: 1}, nil)
	if err != nil || st.State != model.JobSucceeded || st.Receipt.RowsOut != 400_001 {
		t.Fatalf("got %+v, %v; want a success with 400,001 rows", st, err)
	}
	notes := strings.Join(st.Receipt.Notes, "\n")
	for _, want := range []string{`"id" is read as string`, `"qty" is read as double`, `"day" is read as timestamp_ntz`} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %s:\n%s", want, notes)
		}
	}
	st, err = Run(context.Background(), options(t),
		model.JobSpec{Input: []string{in}, Out: filepath.Join(dir, "skipped"), N: 1, OnBadRecord: model.BadRecordSkip}, nil)
	if err != nil || st.State != model.JobSucceeded || st.Receipt.RowsOut != 400_000 ||
		st.Receipt.BadRecords.Skipped != 1 {
		t.Fatalf("got %+v, %v; want a success with 400,000 rows and one skipped record", st, err)
	}
}

// TestAJobThatBeganAgainIsResumed interrupts a job after a late value, when a task has read the column with its new
// type.
func TestAJobThatBeganAgainIsResumed(t *testing.T) {
	dir := t.TempDir()
	text := "id\n" + strings.Repeat("1234567\n", 800_000) + "x\n"
	if err := os.WriteFile(filepath.Join(dir, "in.csv"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	o := options(t)
	o.Execution = model.ExecutionStaged
	o.Slots = 1
	for range 5 {
		spec := model.JobSpec{Input: []string{dir}, Out: filepath.Join(t.TempDir(), "out"), N: 1, SplitSize: 256 << 10}
		ctx, interrupt := context.WithCancel(context.Background())
		defer interrupt()
		st, err := Run(ctx, o, spec, func(s model.JobStatus) {
			if len(s.Spec.Types) > 0 && hasFinished(s) {
				interrupt()
			}
		})
		var s *Suspended
		if errors.As(err, &s) {
			st, err = Resume(context.Background(), o, s.Job, nil)
		}
		if err != nil || st.State != model.JobSucceeded || st.Receipt.RowsOut != 800_001 {
			t.Fatalf("got %+v, %v; want a success with 800,001 rows", st, err)
		}
		if s != nil {
			return
		}
	}
	t.Fatal("no job was interrupted")
}
