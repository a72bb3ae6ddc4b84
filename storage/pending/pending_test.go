package pending

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestTimeCountsSinceAnyCallHasReturned(t *testing.T) {
	var c Calls
	first, second := c.Begin("reading", "a", 3<<20), c.Begin("reading", "b", 0)
	c.Tick()
	if got, want := c.Tick(), (Wait{"reading a", 2, 3}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	first.End()
	if got, want := c.Tick(), (Wait{"reading b", 1, 0}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	second.End()
	if got := c.Tick(); got != (Wait{}) {
		t.Errorf("got %+v, want no wait", got)
	}
}

// spy examines the calls while the file system runs one.
type spy struct {
	vfs.FS
	look func()
}

func (s spy) Open(name string) (vfs.File, error) {
	s.look()
	f, err := s.FS.Open(name)
	return spyFile{f, s.look}, err
}

type spyFile struct {
	vfs.File
	look func()
}

func (f spyFile) ReadAt(b []byte, offset int64) (int, error) {
	f.look()
	return f.File.ReadAt(b, offset)
}

func TestCallsOutsideScratchAreRecorded(t *testing.T) {
	name := filepath.Join(t.TempDir(), "scratch2")
	if err := os.WriteFile(name, []byte("x"), 0o666); err != nil {
		t.Fatal(err)
	}
	for scratch, want := range map[string]string{
		filepath.Dir(name): ";;", name[:len(name)-1]: "opening " + name + ";reading " + name + ";",
	} {
		var c Calls
		got := ""
		f, err := c.FS(spy{vfs.OS, func() { got += c.Tick().Call + ";" }}, scratch).Open(name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := f.ReadAt(make([]byte, 1), 0); err != nil || got != want || c.Tick() != (Wait{}) {
			t.Errorf("scratch %s: got %q: %v, want %q and no call afterwards", scratch, got, err, want)
		}
	}
}
