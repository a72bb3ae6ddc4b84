package embedded

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/postpone"
	"github.com/sluice-engine/sluice/storage/unsynced"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// draftTime is how long a new job cannot be resumed after a power failure. To repeat that much work costs less than the
// syncs that would save it.
const draftTime = time.Second

// draft is the state of a new job that saves the syncs which only Resume would need.
type draft struct {
	log   *journal.Draft
	syncs *postpone.Syncs
	// timer hardens the job; nil before the job has an id.
	timer *time.Timer
}

func (e *embedded) journalPath() string { return filepath.Join(e.space.Dirs()[0], journalFile) }

// durability returns the journal of the job, and the file system in which it publishes. Only this process knows what to
// do with a Result, so after a crash neither its journal nor its commit would be of use.
func (e *embedded) durability(isNew bool) (coordinator.Log, vfs.FS, error) {
	if e.o.ToResult {
		return journal.None{}, unsynced.FS{FS: vfs.OS}, nil
	}
	if !isNew || !journal.CanDraft() {
		log, err := journal.Open(e.journalPath())
		return log, vfs.OS, err
	}
	log, err := journal.NewDraft(e.journalPath())
	if err != nil {
		return nil, nil, err
	}
	e.draft.log = log
	e.draft.syncs = postpone.New(vfs.OS, func(name string) bool { return publish.IsProvisional(vfs.OS, name) })
	return log, e.draft.syncs.FS(), nil
}

// markNew lets Resume find a job that was just submitted.
func (e *embedded) markNew(id model.JobID) error {
	if e.draft.log == nil {
		return e.mark(id, e.o.JobFile)
	}
	err := errors.Join(e.o.JobFile.note(unsynced.FS{FS: vfs.OS}, e.space.Dirs()[0]),
		e.space.SetClusterUnsynced(string(id)), e.results.setJob(id))
	e.draft.timer = time.AfterFunc(draftTime, func() { e.harden(id) })
	return err
}

// mark lets Resume find the job, also after a power failure. The name of its directory is not synced before, because
// a short job does not need it.
func (e *embedded) mark(id model.JobID, file *JobFile) error {
	dir := e.space.Dirs()[0]
	return errors.Join(vfs.OS.SyncDir(filepath.Dir(dir)), file.note(vfs.OS, dir), e.space.SetCluster(string(id)),
		e.results.setJob(id))
}

// harden lets a running job be resumed after a power failure. The journal does not wait for the disk of the output, so
// that a timeout can end the job if that disk does not answer.
func (e *embedded) harden(id model.JobID) {
	if e.draft.syncs.End() != nil {
		return // the job has ended, or its next step returns the error
	}
	if err := e.draft.log.Harden(func() error { return e.mark(id, e.o.JobFile) }); err != nil {
		e.o.Logger.Warn("the job cannot be resumed after a power failure", "error", err)
	}
}

// endDraft is called when the coordinator has returned. A job that is suspended must outlast a restart of the machine.
func (e *embedded) endDraft(suspended *Suspended) (err error) {
	if e.draft.log == nil {
		return nil
	}
	if e.draft.timer != nil {
		e.draft.timer.Stop()
	}
	if suspended != nil {
		if err = errors.Join(e.draft.syncs.End(), e.mark(suspended.Job, e.o.JobFile)); err == nil {
			err = journal.Harden(e.journalPath())
		}
	}
	return errors.Join(err, e.draft.syncs.Close())
}
