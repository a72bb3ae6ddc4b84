package work

import (
	"context"
	"errors"
	"path"
	"strings"
	"sync/atomic"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/dataset/publish/readlist"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/newfiles"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
)

// openTable opens the table that a planned job writes.
func (w *Work) openTable(ctx context.Context, s *survey.Survey) (*locate.Opened, error) {
	fsys := readfs.New(ctx, w.FS, w.Stores)
	if t, ok := s.Table.Opened.(*locate.Opened); ok {
		t.Use(fsys)
		return t, nil
	}
	return locate.Open(fsys, &s.Spec, locate.Output(&s.Spec, s.Spec.Out))
}

// claimTable is claimFor for a job whose output is a table. Other writers may continue.
func (w *Work) claimTable(ctx context.Context, id model.JobID, s *survey.Survey, j layout.Job) (layout.Job, error) {
	snapshot := s.Table.Snapshot
	if s.Spec.Verify == model.VerifyContent && len(j.Conf.Partitioning.Dropped()) > 0 {
		return layout.Job{}, model.Failf(model.ReasonUser, "verify: the files of %s lack its partition columns, so their "+
			"content cannot be compared with the input: use --verify rows, and `sluice verify` afterwards", s.Spec.Out)
	}
	t, err := w.openTable(ctx, s)
	if err != nil {
		return layout.Job{}, err
	}
	p := &tablejob.Plan{
		Job: id, Table: t.Ref, DataDir: snapshot.DataDir,
		Change: table.Change{ID: j.Conf.UUID, Mode: plan.CommitMode(s.Spec.Mode), Base: snapshot.Base,
			Removed: s.Table.Removed, Properties: s.Table.Properties},
		Fields: s.Table.Fields, Partitions: s.Table.Partitions, Spec: *source.SpecOf(snapshot, snapshot.Spec),
		Sorted: s.Table.Sorted, Later: s.Table.Later,
	}
	if s.Spec.AppendsOnce() {
		p.Change.Key = s.Spec.KeyHash()
	}
	p.Change.DropsKeys = s.Spec.Mode == model.ModeOverwrite && !rewritesItself(&s.Spec)
	var list *readlist.File
	if s.Landing != nil {
		list, j.List = newfiles.NextList(s, id, j.Conf.UUID)
		p.Change.List, p.Change.ListBase = j.List.Version, j.List.Base
		p.Change.StartsList = j.List.Starts()
	}
	claim, prepared, err := tablejob.Prepare(ctx, t, tablejob.Home(snapshot), p)
	if err != nil {
		return layout.Job{}, err
	}
	if list != nil {
		if j.List.Draft, err = w.lists().WriteDraft(ctx, j.List.Dir, list); err != nil {
			return layout.Job{}, errors.Join(err, claim.Abandon(""))
		}
	}
	w.keep(id, claim)
	j.Conf.Out = snapshot.DataDir
	j.Conf.StagingDir = prepared.StagingDir
	j.Conf.ShareToken = prepared.ShareToken
	j.Conf.ToTable.Record = prepared.Record // the last stage of a query shares the value
	return j, nil
}

// rewritesItself reports whether the only input of a job is the current state of its output.
func rewritesItself(spec *model.JobSpec) bool {
	return len(spec.Input) == 1 && len(spec.Stages) == 0 && spec.AsOf == "" &&
		strings.TrimSuffix(spec.Input[0], "/") == strings.TrimSuffix(spec.Out, "/")
}

// withoutCommit completes the plan of a compaction that has no files to merge in a table. It may still have snapshots
// to expire.
func (w *Work) withoutCommit(ctx context.Context, s *survey.Survey, j layout.Job) (layout.Job, error) {
	t, err := w.openTable(ctx, s)
	if err != nil {
		return layout.Job{}, err
	}
	j.Table = &model.TableReceipt{Format: t.Format, Name: t.Name, Before: s.Table.Snapshot.Base.Snapshot}
	notes, err := tablejob.Expire(ctx, t, &s.Spec, j.Table)
	j.Notes = append(j.Notes, notes...)
	return j, errors.Join(err, t.Close())
}

// tableClaim returns the claim of a job whose output is a table, or nil.
func (w *Work) tableClaim(job model.JobID) *tablejob.Claim {
	w.mu.Lock()
	defer w.mu.Unlock()
	c, _ := w.claims[job].(*tablejob.Claim)
	return c
}

// releaseTable lets gc end a job in a table after a step has failed that the coordinator does not repeat for long. The
// next step claims the job again.
func (w *Work) releaseTable(step commit.Step, job model.JobID) error {
	c := w.tableClaim(job)
	ends := step == commit.Undo || step == commit.Finish || step == commit.Cleanup
	if c == nil || !ends {
		return nil
	}
	w.mu.Lock()
	delete(w.claims, job)
	w.mu.Unlock()
	return c.Release()
}

// checkTableFiles reads the new files of a table again, and compares them with the input.
func (w *Work) checkTableFiles(ctx context.Context, files []model.StagedFile,
	a commit.StepArgs) (res commit.StepResult, err error) {
	fsys := readfs.New(ctx, w.FS, w.Stores)
	defer func() { err = errors.Join(err, fsys.Close()) }()
	found := lists.Of(files, func(f model.StagedFile) parquet.Found {
		res.Bytes += f.Bytes
		return parquet.Found{Path: strings.TrimSuffix(a.Conf.Out, "/") + "/" + f.Final, RelPath: path.Base(f.Final),
			Size: f.Bytes}
	})
	if err := readfs.Examine(ctx, fsys, found); err != nil {
		return res, err
	}
	fsys.Prefetch(listing.Paths(found))
	var rows atomic.Int64
	err = parallel.Each(ctx, footers.FilesAtOnce, len(files), func(i int) error {
		if !storage.IsURL(found[i].Path) {
			info, err := fsys.Stat(found[i].Path)
			if err != nil {
				return err
			}
			found[i].ModTime = info.ModTime().UnixNano()
		}
		n, err := verify.CountRows(ctx, fsys, found[i].Path, &a.Conf)
		if err != nil {
			return model.Failf(model.ReasonVerification, "reading a new file again: %w", err)
		}
		if n != files[i].Rows {
			return model.Failf(model.ReasonVerification, "%s has %d rows, and its task reports %d: nothing was published",
				found[i].Path, n, files[i].Rows)
		}
		rows.Add(n)
		return nil
	})
	if err != nil {
		return res, err
	}
	res.Files, res.Rows = int64(len(files)), rows.Load()
	a.Conf.InputSchema = a.Conf.ToTable.FileSchema // the same leaves, with their names in the files
	a.Conf.Hidden = nil
	return newPublisher(fsys, w.Threads).Compare(ctx, res, found, a)
}
