package keep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/dataset/glue"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/compact"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	// OptOutProperty is the property with which a table states by the value false that it is not kept.
	OptOutProperty = "sluice.keep"
	// probesAtOnce is the number of tables whose stamps are requested concurrently. The whole examination of a table can
	// take examinationBytes of memory, so fewer of those run at a time.
	probesAtOnce     = 16
	examinationBytes = 256 << 20
	// formatDirectory is the Table.Format of plain files.
	formatDirectory = "directory"
)

// finding is the result of the examination of a table.
type finding struct {
	Table
	// gone is set if the table does not exist, or is a view.
	gone error
	// optedOut reports that its property or an exclusion leaves the table out. It is examined only for the files that it
	// lists.
	optedOut bool
	// exclusions are the texts of those that match the table, or a part of it.
	exclusions []string
	// dir is the directory of plain files or of a Delta table, which can have a name in Glue.
	dir string
	// ref is zero for plain files. places are the directories in which jobs can delete files.
	ref    locate.Ref
	places []string
	// shared has the paths below a directory that contain files of a table.
	shared map[string]bool
	// uuid is that of an Iceberg table.
	uuid string
	// err is why the table could not be examined or compacted, and damage why one of its files cannot be read.
	err, damage error
	// errNote and damageNote are the notes that report the same, if there are any.
	errNote, damageNote model.Note

	job  model.JobSpec
	work compact.Work
	// tidies and expires report that a job is due even if it rewrites no file.
	tidies, expires bool
	// sweeps reports that the round looks for orphans, and lent has the files here that other tables list.
	sweeps bool
	lent   []string
	// unfinished is why the expiry of a job that has succeeded is still due.
	unfinished model.Note

	// The finding holds as long as the table has stamp, until validUntil. stamp is "" for plain files.
	stamp      string
	validUntil time.Time
	// paused reports that the finding is that of the round in which the table has failed.
	paused bool
}

func (f *finding) hasWork() bool {
	return f.err == nil && !f.paused && (f.work.Files > 0 || f.tidies || f.expires)
}

// dueAt records that work has been due since a time.
func (f *finding) dueAt(since time.Time) {
	if !f.Due || since.Before(f.DueSince) {
		f.DueSince = since.UTC()
	}
	f.Due = true
}

// examineAll returns a finding for each name. isComplete states that no other table exists.
func (k *Keeper) examineAll(ctx context.Context, names []string, isComplete bool) ([]*finding, error) {
	if isComplete {
		current := lists.Set(names)
		maps.DeleteFunc(k.memories, func(name string, _ *memory) bool { return !current[name] })
	}
	for _, name := range names {
		if k.memories[name] == nil {
			k.memories[name] = &memory{}
		}
	}
	turns := semaphore.NewWeighted(k.examinationsAtOnce())
	findings := make([]*finding, len(names))
	err := parallel.Each(ctx, probesAtOnce, len(names), func(i int) error {
		m := k.memories[names[i]]
		findings[i] = m.duringPause(clock.Now(ctx))
		if findings[i] != nil {
			return nil
		}
		e := &examination{Keeper: k, memory: m, turns: turns, finding: &finding{Table: Table{Name: names[i]}}}
		e.exclusions = k.targets.excluding(e.Name)
		e.optedOut = len(e.exclusions) > 0
		e.err = e.withFiles(ctx, e.run)
		findings[i] = e.finding
		if errors.Is(e.err, table.ErrNoTable) || errors.Is(e.err, table.ErrView) {
			e.gone = e.err
		}
		if e.gone == nil {
			m.examined(e.finding)
		} else if k.targets.names(names[i]) && k.rounds > 1 && !e.optedOut { // the table of a pattern may be dropped
			e.err, e.gone = model.Failf(model.ReasonUser, "%w", e.gone), nil
		}
		return nil
	})
	return findings, cmp.Or(err, context.Cause(ctx))
}

func (k *Keeper) examinationsAtOnce() int64 { return max(k.c.Memory/(2*examinationBytes), 1) }

// examination finds out what is due in one table.
type examination struct {
	*Keeper
	*finding
	memory *memory
	turns  *semaphore.Weighted
	stores *stores.Set
	fsys   *readfs.FS
}

// withFiles calls do while e.fsys is open.
func (e *examination) withFiles(ctx context.Context, do func(context.Context) error) (err error) {
	defer parallel.Recover(&err)
	e.stores = e.c.OpenStores() // for each table, because its catalog can hand out credentials
	e.fsys = readfs.New(ctx, vfs.OS, e.stores)
	defer func() { err = errors.Join(err, e.fsys.Close(), e.stores.Close()) }()
	return do(ctx)
}

func (e *examination) run(ctx context.Context) error {
	if name, inCatalog := strings.CutPrefix(e.Name, model.TablePrefix); inCatalog {
		return e.inCatalog(ctx, name)
	}
	e.dir = e.Name
	if info, err := vfs.OS.Stat(e.Name); err == nil && !info.IsDir() {
		e.gone = fmt.Errorf("%s is a file: give its directory", e.Name)
		return nil
	}
	job, err := compiled.From(e.jobFor(e.Name, ""))
	if err != nil {
		return err
	}
	out, err := output.Existing(ctx, e.fsys, job)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		e.gone = e.noDirectory()
		return nil
	case err != nil:
		return err
	case out.Kind == output.Table:
		return e.table(ctx, out.Ref)
	case e.optedOut:
		return nil
	}
	return e.directory(ctx)
}

// inCatalog is run for the table with a name.
func (e *examination) inCatalog(ctx context.Context, name string) error {
	job, err := compiled.Located(ctx, e.fsys, e.jobFor(e.Name, model.TableIceberg))
	if err == nil && job.Glue != nil {
		err = job.Glue.CheckOutput()
	}
	switch _, isIceberg := job.InCatalog(job.Out); {
	case errors.Is(err, glue.ErrUnsupported): // a database of Glue has tables of all kinds
		e.gone = err
		return nil
	case err != nil:
		return err
	case isIceberg:
		return e.table(ctx, locate.Ref{Format: model.TableIceberg, Name: name})
	}
	if e.dir = job.Out; job.Glue == nil {
		return e.table(ctx, locate.DeltaAt(e.dir))
	}
	e.optedOut = e.optedOut || strings.EqualFold(strings.TrimSpace(job.Glue.Statement.Properties[OptOutProperty]), "false")
	if e.optedOut {
		return nil
	}
	e.Location = e.dir
	return e.directory(ctx)
}

func (e *examination) noDirectory() error {
	if e.o.Job.Catalog != "" && !storage.IsURL(e.Name) {
		return fmt.Errorf("the directory %s does not exist; a table of the catalog is written as table:db.events", e.Name)
	}
	return fmt.Errorf("the directory %s does not exist, or has no files", e.Name)
}

// sweep returns the rules by which dead jobs are ended.
func (e *examination) sweep() publish.Sweep {
	return publish.Sweep{Job: coordinator.NewJobID(time.Now()), OlderThan: e.o.OlderThan, Compactions: true,
		Notes: func(n model.Note) { e.NoteDetails = append(e.NoteDetails, n) }}
}

// noteEnded records the result of a sweep. Its failure does not stop the compaction, whose commit does not depend on
// it.
func (e *examination) noteEnded(left []publish.Leftover, err error) {
	if err != nil {
		e.NoteDetails = append(e.NoteDetails, model.CodeDeadJob.Note("a dead job was not ended: "+table.FirstLine(err)))
	}
	for _, l := range left {
		if l.Fate != publish.FateAlive && l.Fate != publish.FateKept {
			e.NoteDetails = append(e.NoteDetails, model.CodeDeadJob.Notef(
				"job %s had died, and is ended now (%s)", l.Job, l.Fate))
		}
	}
	if len(left) > 0 || err != nil { // its end need not change the table, so the next round looks again
		e.stamp = ""
	}
}

func (e *examination) directory(ctx context.Context) error {
	e.Format, e.job = formatDirectory, e.jobFor(e.Name, "")
	e.places = slices.Compact([]string{e.dir, table.RealPath(e.dir)})
	if err := e.turns.Acquire(ctx, 1); err != nil {
		return err
	}
	defer e.turns.Release(1)
	markers, err := readfs.Markers(ctx, e.fsys, e.dir)
	if err != nil {
		return err
	}
	// A publication that was interrupted shows old and new files. Any job would end it first, but none may be due.
	if markers.Claimed && !e.o.DryRun {
		e.noteEnded(work.Collect(ctx, vfs.OS, e.dir, "", e.sweep()))
		if err := e.fsys.Close(); err != nil { // it has listings from before
			return err
		}
		e.fsys = readfs.New(ctx, vfs.OS, e.stores)
	}
	return e.selectInDirectory(ctx)
}

func (e *examination) selectInDirectory(ctx context.Context) error {
	if all, err := e.excludeParts(ctx); all || err != nil {
		return err
	}
	if err := e.selectFiles(ctx); err != nil {
		return err
	}
	if _, err := vfs.OS.Stat(e.Name); e.Files == 0 && err != nil && e.dir == e.Name {
		e.gone = e.noDirectory()
	}
	return nil
}

func (e *examination) table(ctx context.Context, ref locate.Ref) (err error) {
	e.Format, e.job = string(ref.Format), e.jobFor(e.Name, ref.Format)
	e.ref = ref
	if e.o.DryRun && !e.job.AssumeSafeWriters && ref.Format == model.TableDelta && strings.HasPrefix(e.dir, "s3://") {
		e.job.AssumeSafeWriters = true
		e.NoteDetails = append(e.NoteDetails,
			model.CodeNotCompacted.Note("a Delta table in S3 is changed only with --assume-safe-writers"))
	}
	t, err := locate.Open(e.fsys, &e.job, ref)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.Close()) }()
	// The stamp precedes all other reads, so a commit during the examination makes the next round examine again.
	now := clock.Now(ctx)
	if e.stamp, err = t.Stamp(ctx, e.job.ExpiresBefore(now)); err != nil {
		return err
	}
	if known := e.memory.withStamp(e.stamp, now); known != nil {
		*e.finding = *known
		return nil
	}
	e.validUntil = now.Add(maxValidity)
	if err := e.turns.Acquire(ctx, 1); err != nil {
		return err
	}
	defer e.turns.Release(1)
	// The commits of Delta are counted by a listing of the whole log.
	s, err := t.Read(ctx, table.ReadOptions{NoFiles: true, NoList: true,
		History: e.o.DryRun || ref.Format == model.TableIceberg})
	if err != nil {
		return err
	}
	if ref.Format == model.TableIceberg {
		e.uuid = s.Base.Table
	}
	e.Location, e.places = s.Location, table.NewPlaces(s.Location, s.DataDir).Dirs
	e.optedOut = e.optedOut || strings.EqualFold(strings.TrimSpace(s.Properties[OptOutProperty]), "false")
	if e.optedOut {
		return nil
	}
	if err := e.refuseExcludedPart(); err != nil {
		return err
	}
	if e.o.Job.RemoveOrphans != "" && ref.Format == model.TableIceberg {
		// The search for orphans comes after the jobs, which must not commit to a table that it would refuse as a copy.
		if _, err := t.Read(ctx, table.ReadOptions{NoFiles: true, NoList: true, DeletesFiles: true}); err != nil {
			return err
		}
	}
	e.Snapshots = int64(len(s.Versions))
	if !e.o.DryRun {
		e.noteEnded(work.CollectAt(ctx, e.fsys, tablejob.Home(s), ref, e.job.Catalog, e.sweep()))
	}
	if err := e.selectFiles(ctx); err != nil {
		return err
	}
	return e.foreseeExpiry(ctx, t)
}

// selectFiles makes the selection that the job would make.
func (e *examination) selectFiles(ctx context.Context) error {
	job, err := compiled.Located(ctx, e.fsys, e.job)
	if err != nil {
		return err
	}
	selection, err := compact.Select(ctx, e.fsys, job)
	if cause, ok := errors.AsType[compact.ClusterError](err); ok && len(e.job.ClusterBy) > 0 {
		// One option serves all targets of a round, whose columns differ.
		e.NoteDetails = append(e.NoteDetails, model.CodeRowOrder.Warningf("it is kept without --cluster-by: %v", cause))
		e.job.ClusterBy = nil
		return e.selectFiles(ctx)
	}
	if err != nil {
		return err
	}
	h := selection.Health(&job)
	e.Files, e.Bytes = h.Files, h.Bytes
	e.SmallFiles, e.DeleteFiles = h.SmallFiles, h.DeleteFiles
	e.finding.work, e.tidies = h.Work, h.Untidy
	e.damage, e.damageNote = h.Damage, h.DamageNote
	if h.Work.Files > 0 {
		e.dueAt(h.Work.Since)
	} else if h.Untidy {
		e.dueAt(clock.Now(ctx))
	}
	if !h.Next.IsZero() && h.Next.Before(e.validUntil) {
		e.validUntil = h.Next
	}
	if e.o.DryRun {
		e.Work = Work{FilesRewritten: h.Work.Files, BytesRewritten: h.Work.Bytes, FilesSaved: h.Work.Files - h.Work.After}
	}
	if h.Refusal == nil {
		e.NoteDetails = append(e.NoteDetails, h.Notes...)
	}
	return h.Refusal
}

func (e *examination) foreseeExpiry(ctx context.Context, t *locate.Opened) error {
	o, expires := tablejob.ExpireOptions(ctx, t, &e.job)
	if !expires {
		return nil
	}
	o.DryRun, o.OnlyDue = true, !e.o.DryRun
	expiry, err := t.Expire(ctx, o)
	if err != nil {
		return err
	}
	e.expires, e.NoteDetails = expiry.Due, append(e.NoteDetails, expiry.Notes...)
	if !expiry.Due {
		return nil
	}
	now := clock.Now(ctx)
	if since := expiry.Oldest.Add(now.Sub(o.Before)); !expiry.Oldest.IsZero() && since.Before(now) {
		e.dueAt(since)
	} else {
		e.dueAt(now)
	}
	if e.o.DryRun {
		e.Work.add(Work{SnapshotsExpired: expiry.Snapshots, ExpiredFiles: expiry.Files, ExpiredBytes: expiry.Bytes})
		e.ExpiredPaths = expiry.Locations
		if len(expiry.References) > 0 {
			e.NoteDetails = append(e.NoteDetails, compact.WouldExpire(expiry)[0])
		}
	}
	return nil
}
