package embedded

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/formats/csv"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/series"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan/output/replace"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// singleFile is the output of a job with SingleFile. An ordinary job writes a Result, whose file is then moved or
// copied to its place. So the directory of the file gets no claim and no marker.
type singleFile struct {
	// spec has the format and the compression of the file. Its Out is absolute, and no link.
	spec  model.JobSpec
	old   replace.File
	notes model.Notes
	// memory is the limit of the process that writes the file.
	memory int64
	// neighbours is what the last plan of the job has left to compare, or nil.
	neighbours atomic.Pointer[layout.Neighbours]
}

// newSingleFile returns the output of a job, or an error if the job could not write it. It changes nothing.
func newSingleFile(ctx context.Context, spec model.JobSpec) (*singleFile, error) {
	spec.Normalize()
	if err := spec.Validate(); err != nil {
		return nil, model.AsFailure(err, model.ReasonUser)
	}
	file, err := storage.Absolute(spec.Out)
	if err != nil {
		return nil, model.AsFailure(err, model.ReasonUser)
	}
	file = withoutLinks(file) // else a new file would replace the link
	if err := applyName(&spec, file); err != nil {
		return nil, err
	}
	if err := spec.Validate(); err != nil { // with the format of the name
		return nil, model.AsFailure(err, model.ReasonUser)
	}
	given := spec.Out
	spec.Out = file
	f := &singleFile{spec: spec}
	if spec.Format == model.FormatCSV {
		f.spec.CSVOutDelimiter = cmp.Or(spec.CSVOutDelimiter, csv.DelimiterOf(file))
	}
	if problem := codecMismatch(&spec, given); problem != "" {
		return nil, model.Failf(model.ReasonUser, "%s", problem)
	}
	if err := f.checkPlace(ctx); err != nil {
		return nil, err
	}
	_, err = work.Reading(ctx, vfs.OS, work.CollectMemory, func(fsys vfs.FS) error { return f.examine(ctx, fsys) })
	return f, err
}

func withoutLinks(path string) string {
	if storage.IsURL(path) {
		return path
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return path
}

func (f *singleFile) replaces() bool { return f.spec.Mode == model.ModeOverwrite }

// isRenamed reports whether the file of the result only needs another name, if its file system allows that.
func (f *singleFile) isRenamed() bool { return !f.isConverted() && !storage.IsURL(f.spec.Out) }

// isConverted reports whether the file of the result has another format than the output.
func (f *singleFile) isConverted() bool { return f.spec.Format == model.FormatJSONArray }

// checkPlace refuses a file in a table, and a name that is taken.
func (f *singleFile) checkPlace(ctx context.Context) error {
	file := f.spec.Out
	var err error
	around := model.JobSpec{Out: filepath.Dir(file)}
	if storage.IsURL(file) {
		around.Out = file[:strings.LastIndexByte(file, '/')]
		_, err = withObject(ctx, file, func(b *storage.Bucket, key string) error {
			return checkObject(ctx, b, key, f.replaces())
		})
		if strings.HasSuffix(around.Out, ":/") { // the URL has no key
			return err
		}
	} else {
		err = checkFile(vfs.OS, file, f.replaces())
	}
	return errors.Join(work.CheckPlainOutput(ctx, vfs.OS, &around), err)
}

// runToFile is Run for a job with SingleFile.
func runToFile(ctx context.Context, o Options, spec model.JobSpec,
	watch func(model.JobStatus)) (st model.JobStatus, err error) {
	for range model.MaxReplans + 1 {
		if st, err = tryToFile(ctx, o, spec, watch); err != nil || !isOvertaken(st) {
			break
		}
	}
	if watch != nil && st.State.Terminal() {
		watch(st)
	}
	return st, err
}

// tryToFile runs such a job once. watch does not get its end.
func tryToFile(ctx context.Context, o Options, spec model.JobSpec,
	watch func(model.JobStatus)) (st model.JobStatus, err error) {
	f, err := newSingleFile(ctx, spec)
	if err != nil {
		return st, err
	}
	f.memory = o.Memory
	job := f.spec
	result, err := NewResult(o.TempDirs, &job)
	if err != nil {
		return st, err
	}
	// A file that will be moved goes to the disk while it is written. Otherwise its sync would wait for all of it.
	job.NoFsync = !f.isRenamed() || !canMove(vfs.OS, filepath.Dir(job.Out), filepath.Dir(f.spec.Out))
	files := o.Files
	o.ToResult, o.Files = true, nil
	o.oldFile, o.file = f.old, f.amongNeighbours()
	st, err = Run(ctx, o, job, func(now model.JobStatus) {
		if watch != nil && !now.State.Terminal() { // the job has not succeeded before the file is in its place
			watch(f.status(now))
		}
	})
	st = f.status(st)
	if err == nil && st.State == model.JobSucceeded {
		f.finish(ctx, result, &st)
	}
	if files != nil && st.State == model.JobSucceeded {
		r := st.Receipt
		files([]model.FileReceipt{{Path: filepath.Base(f.spec.Out), Rows: r.RowsOut, Bytes: r.BytesOut}})
	}
	return st, result.Close(err)
}

// status returns a state of the job as the user has given it.
func (f *singleFile) status(st model.JobStatus) model.JobStatus {
	st.Spec = f.spec
	if st.Receipt != nil {
		r := *st.Receipt
		r.Out, r.Mode = f.spec.Out, f.spec.Mode
		r.Partitioning, r.HotKeys = "", nil
		r.NoFsync = false
		if f.isConverted() {
			r.Codec = strings.Replace(f.spec.Compression, "keep", "none", 1)
		}
		st.Receipt = &r
	}
	return st
}

// finish writes the file of a job that has succeeded, and fails the job if that is not possible.
func (f *singleFile) finish(ctx context.Context, result *Result, st *model.JobStatus) {
	r := st.Receipt
	var removed *model.Removal
	var warnings model.Notes
	path, err := result.File()
	if err == nil {
		outcome := replace.Outcome{New: removal.Size{Rows: r.RowsOut, Bytes: r.BytesOut}, Filtered: r.Filtered,
			Changes: r.Changes}
		_, err = work.Reading(ctx, vfs.OS, work.CollectMemory, func(fsys vfs.FS) (err error) {
			removed, warnings, err = f.old.Removal(ctx, fsys, outcome)
			return err
		})
	}
	if err == nil {
		err = f.writeIfAgreed(ctx, path, r)
	}
	if err == nil {
		if r.Removed = removed; removed != nil {
			r.FilesGone = 1
		}
		r.SetNotes(slices.Concat(f.notes, r.AllNotes(), warnings))
		return
	}
	st.State, st.Failure = model.JobFailed, model.AsFailure(err, model.ReasonIO)
	if ctx.Err() != nil {
		st.State, st.Failure = model.JobCancelled, model.Failf(model.ReasonKilled, "interrupted")
	}
	r.State, r.Failure = st.State, st.Failure
}

// leastUploadMemory is the memory limit that the upload of a result assumes at least. The job has ended by then, so the
// parts can have more than their usual share of a small limit.
const leastUploadMemory = 512 << 20

// write moves, copies or converts the file of a result to its place, and records its size and the requests in the
// receipt.
func (f *singleFile) write(ctx context.Context, from string, r *model.Receipt) error {
	if f.isRenamed() && ctx.Err() == nil {
		if moved, err := moveFile(vfs.OS, from, f.spec.Out, f.replaces()); moved {
			return err
		}
	}
	write := func(w io.Writer) error {
		counted := &countingWriter{ctx: ctx, w: w}
		err := CopyResult(counted, from, &f.spec)
		r.BytesOut = counted.bytes
		return err
	}
	if !storage.IsURL(f.spec.Out) {
		return writeFile(vfs.OS, f.spec.Out, f.replaces(), write)
	}
	use, err := withObject(ctx, f.spec.Out, func(b *storage.Bucket, key string) error {
		ctx, err := protection.OfSingleFile(ctx, b, f.spec.Out, f.replaces())
		if err != nil {
			return err
		}
		return b.WriteObject(ctx, key, r.BytesOut, f.replaces(), process.NewPartBuffers(max(f.memory, leastUploadMemory)),
			write)
	})
	r.Store.Add(use)
	return err
}

// countingWriter counts bytes, and fails when its context ends.
type countingWriter struct {
	ctx   context.Context
	w     io.Writer
	bytes int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := c.w.Write(p)
	c.bytes += int64(n)
	return n, err
}

// OneFile is the partitioning that the plan of a single file shows.
const OneFile = "one file"

// Explain returns the plan of what Run does with a job without queries.
func Explain(ctx context.Context, d work.DryRun, spec model.JobSpec) (e layout.Explanation, err error) {
	if spec.Mode == model.ModeCompact && !spec.ChangesRows() {
		return series.Explain(ctx, d, spec)
	}
	if !spec.SingleFile {
		return d.Explain(ctx, spec)
	}
	f, err := newSingleFile(ctx, spec)
	if err != nil {
		return e, err
	}
	d.OldFile, d.File = f.old, f.amongNeighbours()
	e, err = d.Explain(ctx, f.planned())
	e.Out, e.Partitioning = spec.Out, OneFile
	e.AddNotes(f.notes...)
	return e, err
}

// ExplainQueries is Explain for a job with queries.
func ExplainQueries(ctx context.Context, d work.DryRun, spec model.JobSpec) (q layout.Queries, err error) {
	if !spec.SingleFile {
		return d.Queries(ctx, spec)
	}
	f, err := newSingleFile(ctx, spec)
	if err != nil {
		return q, err
	}
	d.OldFile, d.File = f.old, f.amongNeighbours()
	q, err = d.Queries(ctx, f.planned())
	q.Out, q.Partitioning = spec.Out, OneFile
	q.AddNotes(f.notes...)
	return q, err
}

// planned returns a job that is only planned, whose output does not exist.
func (f *singleFile) planned() model.JobSpec {
	spec := f.spec
	writeOneFile(&spec, resultDir(filepath.Join(os.TempDir(), "sluice-"+scratch.RandomName()), &spec))
	return spec
}
