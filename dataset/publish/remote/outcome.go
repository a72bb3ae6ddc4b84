package remote

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// outcome is the decision about a publication. The object under the commit key contains it:
//
//	no object        undecided
//	the id of a job  committed
//	nothing          undone: the job cannot commit any more
//
// A process can be suspended while it sends its commit object, and the request can arrive when another job has taken
// over the output. Therefore a process that undoes a publication first creates the empty object, the marker. It stays
// after the cleanup, and Collect removes it later.
//
// Objects that stay are empty, because Polars refuses a directory with non-empty files of different endings.
type outcome uint8

const (
	undecided outcome = iota
	committed
	undone
)

func (p place) commitBody() []byte { return []byte(p.job + "\n") }

// outcome reads the decision. If another job has finished the publication, the commit object is removed, and an object
// under the key finished shows that.
func (p place) outcome(ctx context.Context) (outcome, error) {
	body, _, err := p.bucket.Get(ctx, p.commit())
	switch {
	case storage.IsKind(err, storage.NotFound):
		finished, err := p.exists(ctx, p.finished())
		if finished {
			return committed, nil
		}
		return undecided, err
	case err != nil:
		return undecided, err
	case string(body) == string(p.commitBody()):
		return committed, nil
	}
	return undone, nil
}

// unknown is the error of a job whose publication was finished or undone by another process, without a trace of which.
func (p place) unknown() error {
	return model.Failf(model.ReasonUnknownOutcome,
		"the outcome of job %s is unknown: while its process did not run, another one ended its publication in %s, "+
			"and nothing shows how: an append with --key can be repeated; otherwise check whether the output contains the rows before you run the job again, with another --key if it has one", p.job, p.url)
}

// commitJob is step 4.
func (p place) commitJob(ctx context.Context) error {
	info, err := p.bucket.PutAbsent(ctx, p.commit(), p.commitBody(), nil)
	if storage.IsKind(err, storage.Exists) {
		return model.Failf(model.ReasonConflict,
			"another job has taken over the output %s, and has undone the publication of job %s: run the job again", p.url,
			p.job)
	}
	if err != nil {
		return err
	}
	// Without a record another process has ended the publication, and the marker may have been removed since.
	recorded, err := p.exists(ctx, p.record())
	if recorded || err != nil {
		return err
	}
	finished, err := p.exists(ctx, p.finished())
	if finished || err != nil {
		return err
	}
	if _, err := p.bucket.DeleteIf(ctx, info); err != nil {
		return err
	}
	return p.unknown()
}

// maxLooks limits how often revoke begins again because the job itself is still working.
const maxLooks = 5

// revoke prevents that an uncommitted job commits. It returns the publish record, which is nil if there is none, and
// whether the job has committed.
func (p place) revoke(ctx context.Context) (r *record, isCommitted bool, err error) {
	for range maxLooks {
		decision, err := p.outcome(ctx)
		if err == nil && decision == undecided {
			_, err = p.bucket.PutAbsent(ctx, p.commit(), nil, nil)
		}
		if storage.IsKind(err, storage.Exists) {
			continue
		}
		if err != nil {
			return nil, false, err
		}
		// The record is read after the decision, because the job can change it until then.
		r, _, err = p.readRecord(ctx)
		return r, decision == committed, err
	}
	return nil, false, model.Failf(model.ReasonIO,
		"the publication of job %s in %s keeps changing: try again when the job has ended", p.job, p.url)
}

// undo is the step that replaces the others if the job is stopped, or if its files have to be written again. It reports
// whether the job has committed; then nothing is undone.
func (p place) undo(ctx context.Context) (isCommitted bool, err error) {
	r, isCommitted, err := p.revoke(ctx)
	if err != nil || isCommitted {
		return isCommitted, err
	}
	if r != nil {
		err = p.withdraw(ctx, r)
	} else {
		// Another job may have finished the publication, and gc may have removed the sign of that.
		isCommitted, err = p.hasFiles(ctx)
	}
	if err != nil || isCommitted {
		return isCommitted, err
	}
	// From now on the job either does not commit, or publishes again from the start.
	return false, p.bucket.DeleteAll(ctx, []string{p.commit()})
}

// Recover finishes or undoes the publication of a dead job, as package commit decides. The process of the job may only
// be suspended, or another one may continue the job, so the outcome stays.
func (p place) Recover(ctx context.Context) error {
	r, isCommitted, err := p.revoke(ctx)
	if err != nil {
		return err
	}
	switch commit.Recover(commit.Facts{Record: r != nil, Commit: isCommitted}) {
	case commit.RecoverFinish:
		_, err = p.finish(ctx, commit.StepArgs{})
	case commit.RecoverUndo:
		err = p.withdraw(ctx, r)
	case commit.RecoverNothing:
		if !isCommitted {
			err = p.abortStaged(ctx)
		}
	}
	if err == nil && isCommitted {
		_, err = p.bucket.PutAbsent(ctx, p.finished(), nil, nil)
		if err == nil {
			err = p.bucket.DeleteAll(ctx, []string{p.commit()})
		}
	}
	if err != nil {
		return err
	}
	return p.removeStaged(ctx, p.probe())
}

// Facts describes the publication without changing it.
func (p place) Facts(ctx context.Context) (commit.Facts, error) {
	r, _, err := p.readRecord(ctx)
	if err != nil {
		return commit.Facts{}, err
	}
	decision, err := p.outcome(ctx)
	return commit.Facts{Record: r != nil, Commit: decision == committed}, err
}
