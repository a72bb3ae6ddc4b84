package scratch

import (
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestANewDirectoryIsNotTakenForADeadOne(t *testing.T) {
	temp := t.TempDir()
	for i := range 200 {
		name := strconv.Itoa(i)
		var made atomic.Bool
		var sweeper sync.WaitGroup
		sweeper.Go(func() {
			for !made.Load() {
				if dead, _, _ := takeDead(filepath.Join(temp, name)); dead != nil {
					t.Errorf("%s was taken while its owner lives", dead.dir)
					return
				}
			}
		})
		r, err := makeRun(vfs.OS, temp, name)
		made.Store(true)
		sweeper.Wait()
		if err == nil {
			err = r.remove(vfs.OS)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
