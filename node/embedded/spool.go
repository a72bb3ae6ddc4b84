package embedded

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"path/filepath"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/formats/spool"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Spool stores arriving rows in the scratch directory and makes them the input of a job. The caller must call Done.
type Spool struct {
	*spool.Dir

	space *scratch.Space
	log   *slog.Logger
}

// NewSpool makes the spool of a job in the first of the temporary directories, and changes the job's spec to read from
// it. The spec and its output are checked first: a job that cannot run loses its rows. log may be nil.
func NewSpool(ctx context.Context, tempDirs []string, spec *model.JobSpec, log *slog.Logger) (s *Spool, err error) {
	log = cmp.Or(log, slog.New(slog.DiscardHandler))
	space, err := tempSpace(tempDirs, WriterScratch, log)
	if err != nil {
		return nil, err
	}
	dir := &spool.Dir{FS: space.FS(), Path: filepath.Join(space.Dirs()[0], publish.SpoolName)}
	s = &Spool{Dir: dir, space: space, log: log}
	readArrived(spec, s.Path)
	spec.Normalize()
	err = cmp.Or(spec.Validate(), checkArrivedNames(spec))
	if err == nil && spec.New {
		err = &model.SpecError{Field: "new", Problem: "rows that arrive have no files that could be remembered: use mode append"}
	}
	if err == nil && spec.SingleFile {
		_, err = newSingleFile(ctx, *spec)
	} else if err == nil {
		err = work.CheckOutput(ctx, vfs.OS, spec)
	}
	if err == nil {
		err = vfs.OS.MkdirAll(s.Path)
	}
	if err != nil {
		return nil, errors.Join(err, space.Close())
	}
	return s, nil
}

// readArrived makes the rows in a directory the input of a job, or the keys of a delete.
func readArrived(spec *model.JobSpec, dir string) {
	if spec.Deletes() {
		spec.Matching = dir
		return
	}
	spec.Input = []string{dir}
	spec.PlainFiles = true // the directory may be located in a table, or next to one
}

// checkArrivedNames refuses to name the output after the temporary files in which rows arrive.
func checkArrivedNames(spec *model.JobSpec) error {
	if !spec.FileName.HasInput() {
		return nil
	}
	return &model.SpecError{Field: "file_name",
		Problem: "rows that arrive have no file that {input} could name: remove it"}
}

// tempSpace opens scratch space in the first of the temporary directories.
func tempSpace(tempDirs []string, kind string, log *slog.Logger) (*scratch.Space, error) {
	temp := process.DefaultTempDir()
	if len(tempDirs) > 0 {
		var err error
		if temp, err = filepath.Abs(tempDirs[0]); err != nil {
			return nil, err
		}
	}
	return scratch.Open(scratch.Config{FS: vfs.OS, Kind: kind, Log: log, Dirs: []scratch.Dir{{Path: temp}}})
}

// Watch returns a function to watch the job with, which calls watch if that is not nil. As soon as the job has an id
// the rows are marked as the job's, so that it can be resumed after this process has died.
func (s *Spool) Watch(watch func(model.JobStatus)) func(model.JobStatus) {
	var job model.JobID // may change: a job that waits for its output begins again
	return func(st model.JobStatus) {
		if st.Job != job {
			job = st.Job
			if err := s.space.SetCluster(string(st.Job)); err != nil {
				s.log.Warn("the received rows cannot be marked as input of the job: it cannot be resumed if it is interrupted",
					"job", st.Job, "error", err)
			}
		}
		if watch != nil {
			watch(st)
		}
	}
}

// Done removes the rows after the job has ended with an error or nil, which it returns. If the job was suspended they
// stay for the process that resumes it.
func (s *Spool) Done(err error) error {
	if suspended := new(Suspended); errors.As(err, &suspended) {
		return errors.Join(err, s.space.Leave(s.space.Dirs()...))
	}
	return errors.Join(err, s.space.Close())
}
