package publish

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Order describes the output that a job needs.
type Order struct {
	Job   model.JobID
	Token string // the content of the share token file
	Out   string // absolute
	Mode  model.Mode
	// FileName determines which other modes a refusal recommends.
	FileName model.FileName
	// Replaces reports that the job replaces data files although its mode is model.ModeAppend.
	Replaces bool
	// Allowed, if set, reports whether the job may write to a directory outside of the output and its parent.
	Allowed func(path string) bool
}

// Prepared is the result of claiming an output.
type Prepared struct {
	Out        string // absolute, symlinks resolved
	StagingDir string
	ShareToken string
	// Old are all files that the output contained, and the summaries of the datasets of which it is a partition.
	Old []layout.OldFile
	// Tables are the tables below an output in a bucket. In a directory, tables are searched for before the claim.
	Tables []tableformat.Table
	// Marked reports that the output has a read list.
	Marked bool
	// Markers are those that the listing of an output in a bucket has shown under the claim; nil if they must be read.
	// Empty reports that this listing has shown no file.
	Markers *Markers
	Empty   bool
	// MayRemove returns an error if this process cannot remove one of some files of Old; nil if that is not known.
	MayRemove func([]layout.OldFile) error
	// Nothing is the reason why there is nothing to do. If it is set, nothing is claimed.
	Nothing string
}

// Prepare claims the output for a job, finishes or undoes the publication of a dead job there, and creates the staging
// directory. In mode model.ModeError an output that contains files is a conflict. If Prepare returns an error, or if
// there is nothing to do, it leaves nothing of the job behind.
func Prepare(ctx context.Context, fsys vfs.FS, o Order) (c *Claim, p Prepared, err error) {
	var created string
	if o.Out, created, err = findOutput(fsys, o.Out); err != nil {
		return nil, p, err
	}
	if err := vfs.MkdirAll(fsys, o.Out); err != nil {
		return nil, p, outputError(o.Out, err)
	}
	l := places{fs: fsys, job: o.Job, out: o.Out}
	defer func() {
		if err != nil || p.Nothing != "" {
			err = errors.Join(err, abandon(l, c, created))
			c = nil
		}
	}()
	// The claim states the path of the side before the side exists, so that every side can be traced to its job.
	heights := sideLevels(o)
	l.side = sideAt(o.Out, o.Job, heights[0])
	if c, err = takeClaim(ctx, l,
		claimBody{Job: o.Job, Host: hostID(), PID: os.Getpid(), Side: l.side, Created: created}); err != nil {
		return nil, p, err
	}
	if p.Old, err = listFiles(fsys, o.Out); err != nil {
		return c, p, err
	}
	isEmpty := len(p.Old) == 0
	isFlat := !slices.ContainsFunc(p.Old, func(f layout.OldFile) bool { return strings.Contains(f.Path, "/") })
	if p, err = listedDirectory(fsys, o, p.Old); err != nil || p.Nothing != "" {
		return c, p, err
	}
	if err = c.makeSide(&l, heights); err != nil {
		return c, p, outputError(o.Out, err)
	}
	// If all files are in one directory, those that are kept can be linked into the new one.
	if isEmpty || o.Mode == model.ModeOverwrite || (isFlat && (o.Mode != model.ModeAppend || o.Replaces)) {
		if err = c.prepareExchange(l); err != nil {
			return c, p, outputError(o.Out, err)
		}
	}
	if err = vfs.ReplaceFile(fsys, filepath.Join(l.stage(), model.ShareTokenFile), []byte(o.Token)); err != nil {
		return c, p, outputError(o.Out, err)
	}
	p.StagingDir = l.stage()
	p.ShareToken = o.Token
	return c, p, nil
}

// Preview returns what Prepare would find, or its refusal. It changes nothing.
func Preview(fsys vfs.FS, o Order) (p Prepared, err error) {
	if o.Out, _, err = findOutput(fsys, o.Out); err != nil {
		return p, err
	}
	old, err := OldFiles(fsys, o.Out)
	if err != nil {
		return p, err
	}
	return listedDirectory(fsys, o, old)
}

// listedDirectory completes Listed with the summaries above a directory, and with the rights of this process.
func listedDirectory(fsys vfs.FS, o Order, old []layout.OldFile) (p Prepared, err error) {
	if p, err = Listed(o, old); err == nil && p.Nothing == "" {
		p.Old, err = withSummaries(fsys, o, old)
	}
	p.MayRemove = func(files []layout.OldFile) error { return MayReplace(o.Out, files) }
	return p, err
}

// findOutput returns an output without links, and the topmost of its directories that does not exist yet.
func findOutput(fsys vfs.FS, out string) (_, absent string, _ error) {
	if resolved, err := filepath.EvalSymlinks(out); err == nil {
		out = resolved
	}
	for dir := out; ; dir = filepath.Dir(dir) {
		switch info, err := fsys.Stat(dir); {
		case missing(err):
			absent = dir
		case err != nil:
			return "", "", outputError(out, err)
		case !info.IsDir():
			return "", "", model.Failf(model.ReasonConflict, "output %s: %s is a file, not a directory: choose another --out",
				out, dir)
		default:
			return out, absent, nil
		}
	}
}

func outputError(out string, err error) error {
	reason := model.ReasonUser
	if errors.Is(err, unix.ENOSPC) {
		reason = model.ReasonDiskFull
	}
	return model.Failf(reason, "output %s cannot be written: %w", out, err)
}

// Abandon undoes Prepare for a job that does not begin.
func (c *Claim) Abandon(stagingDir string) error {
	l := placesOf(c.fs, model.JobConf{Job: c.body.Job, Out: c.out, StagingDir: stagingDir})
	return abandon(l, c, "")
}

// abandon removes what a failed Prepare has created. The claim is removed last.
func abandon(l places, c *Claim, created string) error {
	if c == nil {
		return removeMade(l.fs, l.out, created)
	}
	return errors.Join(l.fs.RemoveAll(l.side), c.End())
}

// removeMade removes the control directory and the directories that were created for an output, if they are empty.
func removeMade(fsys vfs.FS, out, created string) error {
	if err := removeEmptyDirs(fsys, out, filepath.Join(out, controlDir)); err != nil {
		return err
	}
	if created == "" {
		return nil
	}
	return removeEmptyDirs(fsys, filepath.Dir(created), out)
}

// OldFiles returns the files of an output without claiming it; none if it does not exist.
func OldFiles(fsys vfs.FS, out string) ([]layout.OldFile, error) {
	if _, err := fsys.Stat(out); err != nil {
		return nil, notIf(missing, err)
	}
	return listFiles(fsys, out)
}
