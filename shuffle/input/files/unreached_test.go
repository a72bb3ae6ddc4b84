package files_test

import (
	"errors"
	"io"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// skippedFiles loads all row groups, and returns the skipped files.
func skippedFiles(t *testing.T, c files.Config) (_ []model.BadFile, err error) {
	s, err := files.New(c)
	if err != nil {
		t.Fatal(err)
	}
	for err == nil {
		var groups []*input.RowGroup
		groups, err = s.Load(t.Context(), input.Want{Rows: 1000, Bytes: 1 << 20})
		for _, g := range groups {
			g.Release()
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return s.LeftOut().BadFiles, errors.Join(err, s.Close())
}

// TestAMissingRightIsNotDamage denies each of the first operations. The coordinator compares executors only if the
// error, or the skipped file, states that the file was not reached.
func TestAMissingRightIsNotDamage(t *testing.T) {
	for name, in := range map[string]string{"parquet": events(t), "ndjson": lines(t) + "/[0-2].ndjson"} {
		c := planned(t, model.JobSpec{Input: []string{in}, OnBadFile: model.BadFileSkip})
		c.Threads = 1
		skipped := 0
		for step := range int64(8) {
			c.FS = &vfs.FaultFS{FS: vfs.OS, FailAt: step, Err: syscall.EACCES}
			bad, err := skippedFiles(t, c)
			skipped += len(bad)
			marked := len(bad) == 1 && bad[0].Unreached
			if !marked && model.UnreachedBy(err, nil) != model.UnreachedRefused {
				t.Errorf("%s, step %d: skipped %+v with the error %v, want a file that was not reached", name, step, bad, err)
			}
		}
		if name == "parquet" && skipped == 0 {
			t.Error("no file was skipped: want a step after the footer")
		}
	}
}
