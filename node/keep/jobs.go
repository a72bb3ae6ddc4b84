package keep

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/series"
)

// noPartition is the model.JobSpec.JobBytes of a job that only expires snapshots.
const noPartition = -1

// budget is what a round may still start.
type budget struct {
	bytes int64 // 0 for no limit
	spent int64
	began time.Time
	time  time.Duration // 0 for no limit
	// served reports that a job has succeeded. Until then the time does not count: a table whose jobs fail slowly has
	// always waited longest, and would keep all others waiting.
	served bool
}

func (b *budget) isOver(now time.Time) bool {
	return b.served && b.time > 0 && now.Sub(b.began) >= b.time
}

// jobBytes returns the limit for the next job, whose first partition has a size.
func (b *budget) jobBytes(first int64) model.Size {
	switch left := b.bytes - b.spent; {
	case b.bytes == 0:
		return 0
	case left > 0 && (first <= left || b.spent == 0):
		return model.Size(left)
	}
	return noPartition
}

// work runs the jobs of a table, as far as the budget permits.
func (k *Keeper) work(ctx context.Context, f *finding, b *budget) {
	if !k.excludeAgain(ctx, f) {
		return
	}
	first := f.work.FirstBytes
	series.Repeat(func() int64 {
		job := f.job
		job.JobBytes = b.jobBytes(first)
		switch {
		case b.isOver(clock.Now(ctx)):
			f.Reason = "the round has reached --max-time"
			return 0
		case job.JobBytes == noPartition && f.work.Files > 0:
			f.Reason = "the round has reached --max-bytes"
			k.onlyExpire(ctx, f)
			return 0
		}
		least := max(min(int64(job.JobBytes), f.work.Bytes), f.work.FirstBytes)
		b.spent += least // for the tables that begin meanwhile
		r, failure := k.runJob(ctx, f, job)
		b.spent -= least
		if failure != nil {
			k.failed(ctx, f, failure)
			return 0
		}
		b.served = true
		// The receipt counts only row groups, and most of a tiny file is its footer.
		b.spent += max(r.BytesIn, least)
		// The size of the next partition is not known here, so under a limit it is left to the next round.
		first = math.MaxInt64
		left := series.FilesLeft(r)
		f.Due = left > 0
		return left
	})
}

// failed records the failure of a job. A conflict is no fault: the table is still due in the next round.
func (k *Keeper) failed(ctx context.Context, f *finding, failure *model.Failure) {
	switch {
	case ctx.Err() != nil:
		f.Reason = "the round was interrupted"
	case failure.Reason == model.ReasonConflict:
		f.Reason = failure.Message
		k.onlyExpire(ctx, f) // a stream may conflict with every compaction
	default:
		f.err = failure
	}
}

// onlyExpire runs a job that rewrites no file, if the expiry of the table is still due.
func (k *Keeper) onlyExpire(ctx context.Context, f *finding) {
	if !f.expires {
		return
	}
	job := f.job
	job.JobBytes = noPartition
	if _, failure := k.runJob(ctx, f, job); failure != nil && failure.Reason != model.ReasonConflict && ctx.Err() == nil {
		f.err = failure
	}
}

// runJob runs a compaction, and adds its receipt to the finding. It returns the receipt or the failure.
func (k *Keeper) runJob(ctx context.Context, f *finding, job model.JobSpec) (*model.Receipt, *model.Failure) {
	if !f.expires {
		job.ExpireSnapshots, job.CleanLog = "", false
	}
	st, err := k.run(ctx, job)
	if st.Job != "" {
		f.Jobs = append(f.Jobs, st.Job)
	}
	if st.State != model.JobSucceeded || st.Receipt == nil {
		if st.Failure != nil {
			return nil, st.Failure
		}
		return nil, model.AsFailure(cmp.Or(err, fmt.Errorf("job %s is %s", st.Job, st.State)), model.ReasonIO)
	}
	r := st.Receipt
	f.expires = false
	done := workOf(r)
	if done.FilesRewritten == f.work.Files { // the sizes of the files, as in a dry run
		done.BytesRewritten = f.work.Bytes
	}
	f.Work.add(done)
	for _, note := range r.AllNotes() {
		// The examination reads only footers. Damage in a page lets the first plan fail, and would do so in each round.
		if note.Code == model.CodePartitionDamaged && st.Spec.OnBadFile != job.OnBadFile {
			f.err, f.errNote = model.Failf(model.ReasonInput, "%s", note.Text), note
		}
		if note.Code == model.CodeExpiryUnfinished {
			f.unfinished = note
		}
		if note.Code != model.CodeFilesLeft {
			f.NoteDetails = append(f.NoteDetails, note)
		}
	}
	if err != nil {
		f.NoteDetails = append(f.NoteDetails, model.CodeCleanupFailed.Notef("after job %s: %v", st.Job, err))
	}
	return r, nil
}

func workOf(r *model.Receipt) (w Work) {
	if r.Nothing == "" {
		w = Work{FilesRewritten: r.FilesGone, BytesRewritten: r.BytesIn, FilesSaved: r.FilesGone - r.FilesOut}
	}
	if t := r.Table; t != nil {
		w.add(Work{SnapshotsExpired: t.Expired, ExpiredFiles: t.ExpiredFiles, ExpiredBytes: t.ExpiredBytes})
	}
	return w
}
