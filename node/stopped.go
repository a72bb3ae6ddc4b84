package node

import (
	"path/filepath"
	"time"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// stoppedFile, in the data directory, has the time at which this server last stopped in order.
const stoppedFile = "stopped"

// lastStop returns the time in stoppedFile. Without a valid file it is zero, and at worst a plan counts one death more.
func (s *server) lastStop() time.Time {
	var at time.Time
	b, err := vfs.ReadFile(vfs.OS, filepath.Join(s.o.DataDir, stoppedFile), 1<<10)
	if err != nil || at.UnmarshalText(b) != nil {
		return time.Time{}
	}
	return at
}

// noteStop writes stoppedFile.
func (s *server) noteStop() {
	now := time.Now().UTC().Format(time.RFC3339Nano)
	if err := vfs.ReplaceFile(vfs.OS, filepath.Join(s.o.DataDir, stoppedFile), []byte(now)); err != nil {
		s.o.Logger.Warn("the time of the stop cannot be stored", "error", err)
	}
}
