package sink

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// losingFile reports a lost write in its first sync only, as the kernel does.
type losingFile struct {
	*os.File
	syncs int
}

var errLost = errors.New("a write was lost")

func (f *losingFile) Sync() error {
	f.syncs++
	if f.syncs == 1 {
		return errLost
	}
	return nil
}

func newLosingFile(t *testing.T) *losingFile {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "staged"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return &losingFile{File: f}
}

func TestTheErrorOfAnEarlySyncFailsTheAttempt(t *testing.T) {
	w, err := New(testConfig(t))
	if err != nil {
		t.Fatal(err)
	}
	f, s := newLosingFile(t), &sender{early: &w.early}
	for i := range int64(4) {
		s.send(f, i*earlyBytes/2, (i+1)*earlyBytes/2)
		_ = s.wait()
		if f.syncs != int(i+1)/2 {
			t.Fatalf("%d syncs after %d parts", f.syncs, i+1)
		}
	}
	w.writers <- struct{}{}
	w.keep(f, s, model.StagedFile{Staged: f.Name(), Bytes: 2 * earlyBytes})
	if _, err := w.Close(); !errors.Is(err, errLost) {
		t.Errorf("got %v, want %v", err, errLost)
	}
	if err := w.Abort(); err != nil {
		t.Fatal(err)
	}
}

// A sync would complete the upload.
func TestAnObjectHasNoEarlySync(t *testing.T) {
	f, s := newLosingFile(t), sender{early: new(earlySyncs)}
	s.send(struct{ vfs.File }{f}, 0, earlyBytes)
	if err := s.wait(); err != nil || f.syncs > 0 {
		t.Errorf("%d syncs, %v", f.syncs, err)
	}
}
