package tablejob

import (
	"errors"
	"os"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// interrupted calls a function before each read and each removal.
type interrupted struct {
	vfs.FS
	before func()
}

func (i interrupted) Open(name string) (vfs.File, error) {
	i.before()
	return i.FS.Open(name)
}

func (i interrupted) Remove(name string) error {
	i.before()
	return i.FS.Remove(name)
}

// beginning returns the record of a job that has not yet given its first heartbeat its name.
func beginning(t *testing.T) record {
	t.Helper()
	r := record{store: &table.Store{FS: vfs.OS}, dir: controlDir(t.TempDir()), name: recordPrefix + "job_tag"}
	temporary := r.dir + "/" + table.TempPrefix + r.name + aliveSuffix + ".1.tmp"
	if err := errors.Join(os.Mkdir(r.dir, 0o777), os.WriteFile(temporary, nil, 0o666)); err != nil {
		t.Fatal(err)
	}
	return r
}

func sweep(t *testing.T, fsys vfs.FS, r record) {
	t.Helper()
	open := func(locate.Ref) (*locate.Opened, error) { return nil, errors.New("the job was taken for dead") }
	if _, err := Collect(t.Context(), &table.Store{FS: fsys}, r.table(), open, publish.Sweep{}); err != nil {
		t.Error(err)
	}
}

func TestASweepSparesAJobThatBegins(t *testing.T) {
	for at := 1; ; at++ {
		r, calls := beginning(t), 0
		plan := &Plan{Job: "job", DataDir: r.table(), Change: table.Change{ID: "id"}}
		sweep(t, interrupted{vfs.OS, func() {
			calls++
			if calls != at {
				return
			}
			beat := heartbeat{Process: publish.ThisProcess()}
			err := errors.Join(r.write(t.Context(), aliveSuffix, beat), r.write(t.Context(), planSuffix, plan))
			if err != nil {
				t.Error(err)
			}
		}}, r)
		if calls < at {
			if calls == 0 {
				t.Error("the sweep was never interrupted")
			}
			return
		}
		for _, suffix := range []string{aliveSuffix, planSuffix} {
			if _, err := os.Stat(r.at(suffix)); err != nil {
				t.Errorf("the job began before call %d of the sweep: %v", at, err)
			}
		}
	}
}

func TestASweepRemovesAnUnfinishedHeartbeat(t *testing.T) {
	r := beginning(t)
	sweep(t, vfs.OS, r)
	if left, err := os.ReadDir(r.table()); err != nil || len(left) > 0 {
		t.Errorf("the table has %v (%v), want nothing", left, err)
	}
}
