package embedded

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// slowDisk lets each sync take one tick of the clock of testing/synctest, in which nothing else takes time. So the
// number of ticks with a sync is the number of syncs in a row.
type slowDisk struct {
	vfs.FS
	t    *testing.T
	tick time.Duration // 0 in a test that does not count

	mu       sync.Mutex // guards the following fields
	ticks    map[time.Time]bool
	unsynced map[uint64]string // the files that were created, by inode
}

// withSlowDisk replaces vfs.OS, so that the test also sees the syncs of code that takes no file system.
func withSlowDisk(t *testing.T, test func(*testing.T, *slowDisk)) {
	if !journal.CanDraft() {
		t.Skip("the boot of this system is unknown")
	}
	later := time.Now().Round(0).Add(time.Hour) // the files of the test are no sign of another writer
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(later))
		d := &slowDisk{FS: vfs.OS, t: t, ticks: map[time.Time]bool{}, unsynced: map[uint64]string{}}
		vfs.OS = d
		defer func() { vfs.OS = d.FS }()
		test(t, d)
	})
}

func (d *slowDisk) wait() {
	d.mu.Lock()
	d.ticks[time.Now()] = true
	d.mu.Unlock()
	<-time.After(d.tick)
}

func (d *slowDisk) SyncDir(name string) error {
	d.wait()
	return d.FS.SyncDir(name)
}

func (d *slowDisk) OpenBarrier(string) (vfs.Barrier, error) { return nil, errors.ErrUnsupported }

func (d *slowDisk) Open(name string) (vfs.File, error) {
	f, err := d.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return slowFile{f, d}, nil
}

func (d *slowDisk) CreateNew(name string) (vfs.File, error) {
	if filepath.Base(name) == "commit" && !strings.Contains(name, "/result-") {
		d.requireSynced(filepath.Dir(filepath.Dir(name)), "the commit")
	}
	f, err := d.FS.CreateNew(name)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unsynced[inode(info)] = name
	return slowFile{f, d}, nil
}

func inode(info fs.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

// requireSynced fails the test if a file below a directory has content that was not synced.
func (d *slowDisk) requireSynced(dir, when string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	err := filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() && info.Size() > 0 && d.unsynced[inode(info)] != "" {
			d.t.Errorf("%s is not synced before %s", name, when)
		}
		return err
	})
	if err != nil {
		d.t.Error(err)
	}
}

type slowFile struct {
	vfs.File
	d *slowDisk
}

func (f slowFile) Sync() error {
	f.d.wait()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	f.d.mu.Lock()
	defer f.d.mu.Unlock()
	delete(f.d.unsynced, inode(info))
	return nil
}

// shortJobs has files with a few rows in three shops, and a directory for outputs.
type shortJobs struct {
	*testing.T
	rows, changes, lake string
}

func newShortJobs(t *testing.T) shortJobs {
	dir := t.TempDir()
	j := shortJobs{T: t, rows: filepath.Join(dir, "rows.csv"), changes: filepath.Join(dir, "changes.csv"),
		lake: t.TempDir()}
	err := errors.Join(os.WriteFile(j.rows, []byte("id,shop\n1,a\n2,a\n3,b\n4,b\n5,c\n"), 0o666),
		os.WriteFile(j.changes, []byte("id,shop\n1,a\n6,c\n7,d\n"), 0o666))
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func (j shortJobs) run(o Options, spec model.JobSpec) {
	j.Helper()
	st, err := Run(j.Context(), o, spec, nil)
	if err != nil || st.State != model.JobSucceeded || st.Receipt.FilesOut == 0 {
		j.Fatalf("%v, %s, %v, %+v", err, st.State, st.Failure, st.Receipt)
	}
}

func TestAShortJobWaitsForAtMostTenSyncsInARow(t *testing.T) {
	const most = 10
	for name, first := range map[string]model.JobSpec{
		"flat":        {},
		"partitions":  {PartitionBy: []string{"shop"}},
		"plain names": {PartitionBy: []string{"shop"}, FileName: "data-{file}.parquet"},
	} {
		t.Run(name, func(t *testing.T) {
			withSlowDisk(t, func(t *testing.T, d *slowDisk) {
				d.tick = time.Microsecond
				j := newShortJobs(t)
				out, rows, changes := filepath.Join(j.lake, "mart"), []string{j.rows}, []string{j.changes}
				first.Input = rows
				for _, spec := range []model.JobSpec{
					first,
					{Input: changes, Mode: model.ModeUpsert, UniqueBy: []string{"id"}},
					{Input: changes, Mode: model.ModeAppend, Key: "monday"},
					{Input: rows, Mode: model.ModeAppend, Verify: model.VerifyContent},
					{Input: []string{out}, Mode: model.ModeCompact},
					{Input: []string{out}, Mode: model.ModeDelete, Where: "id = 3"},
					{Input: rows, Mode: model.ModeOverwrite, PartitionBy: []string{"shop"}},
					{Input: changes, Mode: model.ModeOverwritePartitions, PartitionBy: []string{"shop"}},
					{Input: rows, SingleFile: true},
				} {
					if spec.Out = out; spec.SingleFile {
						spec.Out += ".parquet"
					}
					o := options(t)
					o.TempDirs = []string{t.TempDir()} // only the first job in a directory creates and syncs it
					o.JobFile = NewJobFile("job.yaml", nil)
					clear(d.ticks)
					j.run(o, spec)
					d.requireSynced(j.lake, "the end")
					if n := len(d.ticks); n == 0 || n > most {
						t.Errorf("%d syncs in a row, want at most %d: %+v", n, most, spec)
					}
				}
			})
		})
	}
}

func TestALongJobMakesItsSyncs(t *testing.T) {
	withSlowDisk(t, func(t *testing.T, d *slowDisk) {
		j, o := newShortJobs(t), options(t)
		o.JobFile = NewJobFile("job.yaml", nil)
		journals := func() int {
			found, _ := filepath.Glob(filepath.Join(o.TempDirs[0], "*", journalFile))
			return len(found)
		}
		var before, after int
		o.beforeAttempt = func(*model.Assignment) {
			before = journals()
			<-time.After(2 * draftTime)
			after = journals()
			d.requireSynced(j.lake, "the journal")
			for _, note := range []string{"cluster", jobFileNote} {
				found, _ := filepath.Glob(filepath.Join(o.TempDirs[0], "*", note))
				d.requireSynced(strings.Join(found, ""), "the journal")
			}
		}
		j.run(o, model.JobSpec{Input: []string{j.rows}, Out: filepath.Join(j.lake, "mart")})
		if before != 0 || after != 1 {
			t.Errorf("%d durable journals at first and %d later, want 0 and 1", before, after)
		}
	})
}

// killedEarly leaves the files of a job whose process has ended before its second task. It returns the draft.
func (j shortJobs) killedEarly(o Options, d *slowDisk) (id model.JobID, draft string) {
	dirs, copies := []string{j.lake, o.TempDirs[0]}, []string{j.TempDir(), j.TempDir()}
	o.Execution, o.Slots = model.ExecutionStaged, 1
	var once sync.Once
	o.beforeAttempt = func(a *model.Assignment) {
		if a.Spec.Kind == model.TaskReduce {
			once.Do(func() {
				synctest.Wait()
				id = a.Conf.Job
				for i, dir := range dirs {
					if err := os.CopyFS(copies[i], os.DirFS(dir)); err != nil {
						j.Error(err)
					}
				}
			})
		}
	}
	j.run(o, model.JobSpec{Input: []string{j.rows}, Out: filepath.Join(j.lake, "mart"), PartitionBy: []string{"shop"}})
	for i, dir := range dirs {
		if err := errors.Join(os.RemoveAll(dir), os.Rename(copies[i], dir), os.Chmod(dir, 0o700)); err != nil {
			j.Fatal(err)
		}
	}
	clear(d.unsynced)
	err := filepath.Walk(j.lake, func(name string, info fs.FileInfo, err error) error {
		if err == nil {
			d.unsynced[inode(info)] = name
		}
		return err
	})
	drafts, _ := filepath.Glob(filepath.Join(o.TempDirs[0], "*", "*.draft"))
	if err != nil || len(drafts) != 1 {
		j.Fatalf("the drafts are %q: %v", drafts, err)
	}
	return id, drafts[0]
}

func TestAJobThatIsKilledEarlyIsResumed(t *testing.T) {
	withSlowDisk(t, func(t *testing.T, d *slowDisk) {
		j, o := newShortJobs(t), options(t)
		id, _ := j.killedEarly(o, d)
		if spec, err := Resumable(t.Context(), o.TempDirs, id); err != nil || spec.Out != filepath.Join(j.lake, "mart") {
			t.Errorf("a dry run: %+v, %v", spec, err)
		}
		o.beforeAttempt = func(a *model.Assignment) {
			if a.Spec.Kind == model.TaskMap {
				t.Error("the finished task is repeated")
			}
		}
		st, err := Resume(t.Context(), o, id, nil)
		if err != nil || st.State != model.JobSucceeded || st.Receipt.RowsOut != 5 {
			t.Errorf("got %v, %s, %v", err, st.State, st.Failure)
		}
	})
}

// The draft can lack entries then, so that a resumed job could add its rows a second time.
func TestADraftIsNotResumedAfterARestartOfTheMachine(t *testing.T) {
	withSlowDisk(t, func(t *testing.T, d *slowDisk) {
		j, o := newShortJobs(t), options(t)
		id, draft := j.killedEarly(o, d)
		if err := os.Rename(draft, filepath.Join(filepath.Dir(draft), journalFile+".00000000.draft")); err != nil {
			t.Fatal(err)
		}
		if _, err := Resume(t.Context(), o, id, nil); err == nil || err.Error() != noSuchJob(id).Error() {
			t.Errorf("got %v, want %v", err, noSuchJob(id))
		}
		j.run(o, model.JobSpec{Input: []string{j.rows}, Out: filepath.Join(j.lake, "mart")})
	})
}
