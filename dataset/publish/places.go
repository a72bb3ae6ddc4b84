// Package publish makes the staged files of a job visible in a local or shared directory: all of them or none. It
// contains the claim on an output, the five steps of a publication, and the recovery after a crash.
//
// # Where files are stored
//
// An output contains only empty files of Sluice, in its directory _sluice/. Files with content would have other
// extensions than the data, and Polars refuses such a directory.
//
//	out/_sluice/claim-<n>            the right to write to the output
//	out/_sluice/claim-<n>.<owner>    the file name states the job that owns the claim, and the place of its side
//
// An output with a read list, keys, a description or changed rows also has their markers; see markers.go.
//
// Everything else is in the side of the job, a directory named _sluice-<job>.tmp. The side is outside of the data set
// that the output belongs to, above all directories such as day=2024-05-01, so that readers of the whole data set do
// not find it. If that directory cannot be used, the side is next to the output, or else in the output's _sluice/.
//
//	side/stage/                      staged files and manifests, all ending in .tmp
//	side/record                      the publish record (step 1)
//	side/commit                      the commit object (step 4)
//	side/exchange                    the output is replaced as a whole directory
//	side/links                       the files that stay, and are linked into the new output
//	side/new/                        the new output until the exchange, the old one after it
//	side/new/_sluice/new-<job>       marks the new output; after the exchange it is in out/_sluice
//
// The publisher builds the new output in the side and exchanges the two directories in one step (renameat2 with
// RENAME_EXCHANGE). If some files of the output are kept, or if the directories cannot be exchanged, files get their
// names in the output one by one. A reader that only lists files can then find old and new files together; Settled
// prevents this for Sluice.
//
// # The code in the order of a publication
//
//	lease.go                         which of several jobs may write to an output; also for buckets and rows
//	prepare.go, claim.go, side.go    before the job: the claim, the side, and whether directories can be exchanged
//	steps.go                         the publisher and its steps: record.go, check.go, commit.go, finish.go
//	parts.go, links.go, foreign.go   the exchange of single directories, unless another program writes there
//	replacement.go, watch.go         which old files go, and which changes by other programs are conflicts
//	rewritten.go, otherkeys.go       what differs for a delete, and for a job that compares keys
//	heirs.go                         the access of files that replace others
//	provisional.go                   which syncs a short job can postpone
//	undo.go                          removes the files of a job that failed or was cancelled
//	recover.go, gc.go                finish or undo the publication of a dead job
//	earlier.go                       ends a publication in the layout of the first release
//	view.go                          what a reader finds while a publication is in progress
package publish

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/filenames"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// controlDir is the directory of an output that belongs to Sluice.
const controlDir = "_sluice"

// successFile marks a complete output, as Hadoop's committers do. It is empty.
const successFile = "_SUCCESS"

// maxControlFile limits the size of control files that are read: records, manifests and claims.
const maxControlFile = 1 << 30

// places contains the paths of one job's publication.
type places struct {
	fs   vfs.FS
	job  model.JobID
	out  string // the output directory
	side string // the job's own directory
	// newDir is the directory that is exchanged with the output; "" for side/new.
	newDir string
}

// placesOf derives the places from the configuration that all tasks have.
func placesOf(fsys vfs.FS, conf model.JobConf) places {
	if e, ok := earlierOf(fsys, conf); ok {
		return e.places
	}
	return places{fs: fsys, job: conf.Job, out: conf.Out, side: filepath.Dir(conf.StagingDir)}
}

func (l places) control() string     { return filepath.Join(l.out, controlDir) }
func (l places) nextControl() string { return filepath.Join(l.next(), controlDir) }
func (l places) stage() string       { return filepath.Join(l.side, "stage") }
func (l places) record() string      { return filepath.Join(l.side, "record") }
func (l places) commit() string      { return filepath.Join(l.side, "commit") }

// next is the directory that is exchanged with the output.
func (l places) next() string { return cmp.Or(l.newDir, filepath.Join(l.side, "new")) }

// exchangeSign exists while the whole output is to be replaced by an exchange of directories.
func (l places) exchangeSign() string { return filepath.Join(l.side, "exchange") }

// newMark is the name of the file that marks the new one of two exchanged directories. It is in the control directory.
func (l places) newMark() string { return "new-" + string(l.job) }

// exchanges reports whether the output is replaced as a whole directory.
func (l places) exchanges() (bool, error) { return exists(l.fs, l.exchangeSign()) }

// publishInPlace makes exchanges return false from now on. It may be called only before the exchange.
func (l places) publishInPlace() error {
	if err := l.fs.Remove(l.exchangeSign()); err != nil {
		return err
	}
	return l.fs.SyncDir(l.side)
}

// target is the directory in which files get their final names before the commit point.
func (l places) target() (string, error) {
	whole, err := l.exchanges()
	if whole {
		return l.next(), err
	}
	return l.out, err
}

// sideName returns the name of a job's side. It contains no '=', so that no reader treats it as a partition.
func sideName(job model.JobID) string { return controlDir + "-" + string(job) + SideSuffix }

// isSide reports whether a directory is the side of some job.
func isSide(name string) bool {
	return strings.HasPrefix(name, controlDir+"-") && strings.HasSuffix(name, SideSuffix)
}

// SideSuffix ends the names of all directories of Sluice next to an output.
const SideSuffix = ".tmp"

// RowsPrefix begins the names of directories with the rows of a program, which package rows makes.
const RowsPrefix = controlDir + "-rows-"

// SpoolName is the name of the directory in scratch that has the rows of a program for a job in the same process.
const SpoolName = "rows"

// IsRows reports whether a directory contains the rows of a program for a job.
func IsRows(name string) bool {
	return strings.HasPrefix(name, RowsPrefix) && strings.HasSuffix(name, SideSuffix)
}

// listFiles lists all files below an output in lexical order, except the files of Sluice, deleted files that are still
// open, and the directories of the operating system in the root of a disk.
func listFiles(fsys vfs.FS, root string) ([]layout.OldFile, error) {
	var files []layout.OldFile
	var walk func(rel string) error
	walk = func(rel string) error {
		entries, err := fsys.ReadDir(filepath.Join(root, rel))
		if err != nil {
			return err
		}
		for _, e := range entries {
			reserved := rel == "" && (e.Name() == controlDir || e.Name() == successFile || isSystemDir(e))
			if reserved || isDeleted(e) {
				continue
			}
			name := filepath.Join(rel, e.Name())
			if e.IsDir() {
				if err := walk(name); err != nil {
					return err
				}
				continue
			}
			info, err := fsys.Lstat(filepath.Join(root, name))
			if errors.Is(err, fs.ErrNotExist) {
				continue // removed since it was listed
			}
			if err != nil {
				return err
			}
			files = append(files, layout.OldFile{Path: name, Size: info.Size(), ModTime: info.ModTime().UnixNano(),
				IsLink: info.Mode()&fs.ModeSymlink != 0})
		}
		return nil
	}
	if err := walk(""); err != nil {
		return nil, fmt.Errorf("listing the output %s: %w", root, err)
	}
	return files, nil
}

// isSystemDir reports whether a directory belongs to the operating system, such as lost+found: it must stay where it
// is.
func isSystemDir(e fs.DirEntry) bool { return e.IsDir() && filenames.IsSystemDir(e.Name()) }

// exists reports whether a name exists.
func exists(fsys vfs.FS, name string) (bool, error) {
	_, err := fsys.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
