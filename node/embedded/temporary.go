package embedded

import (
	"io"
	"path/filepath"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/storage/unsynced"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// durability returns the journal of the job, and the file system in which it publishes. Only this process knows what to
// do with a Result, so after a crash neither its journal nor its commit would be of use.
func (e *embedded) durability() (coordinator.Log, vfs.FS, error) {
	if e.o.ToResult {
		return noJournal{}, unsynced.FS{FS: vfs.OS}, nil
	}
	log, err := journal.Open(filepath.Join(e.space.Dirs()[0], journalFile))
	if err != nil {
		return nil, nil, err
	}
	return log, vfs.OS, nil
}

// noJournal forgets all entries.
type noJournal struct{}

func (noJournal) Append(...[]byte) error { return nil }

func (noJournal) Replay(func(io.WriterTo) error, func(uint64, []byte) error) error { return nil }

func (noJournal) Lost() <-chan struct{} { return nil }

func (noJournal) Verify() error { return nil }

func (noJournal) Close() error { return nil }
