package embedded

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"math"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/storage/scratch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestAJobEndsIfItsScratchDiskHangs(t *testing.T) {
	for name, c := range map[string]struct {
		hangs, interrupt, ends time.Duration
		state                  model.JobState
		advice                 string // "" if the job continues
	}{
		"the disk answers again": {time.Minute, time.Hour, time.Minute, model.JobRunning, ""},
		"running":                {time.Hour, time.Hour, 75 * time.Second, model.JobRunning, "another --temp-dir"},
		"publishing":             {time.Hour, time.Hour, 75 * time.Second, model.JobPublishing, "`sluice resume j`"},
		"interrupted":            {time.Hour, 30 * time.Second, 35 * time.Second, model.JobRunning, "another --temp-dir"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, hang := onHangingDisk(t, c.hangs)
				ctx, cancel := context.WithTimeout(t.Context(), c.interrupt)
				defer cancel()
				began, watched := time.Now(), 0
				var stopped atomic.Bool
				st, err := e.supervise(ctx, func(model.JobStatus) { watched++ },
					func(watch func(model.JobStatus)) (model.JobStatus, error) {
						st := model.JobStatus{Job: "j", State: c.state}
						watch(st)
						err := hang()
						stopped.Store(e.alive.Err() != nil)
						watch(st)
						return st, err
					})
				if took := time.Since(began); took != c.ends || st.Job != "j" {
					t.Errorf("job %q ended after %v, want j after %v", st.Job, took, c.ends)
				}
				<-time.After(2 * time.Hour)
				if c.advice == "" {
					if err != nil || stopped.Load() || watched != 2 {
						t.Errorf("got %v, stopped %v, %d states; want a job that continues", err, stopped.Load(), watched)
					}
					return
				}
				if !errors.Is(err, scratch.ErrStalled) || !strings.Contains(err.Error(), c.advice) {
					t.Errorf("got %v, want the disk and %q", err, c.advice)
				}
				if !stopped.Load() || watched != 1 {
					t.Errorf("stopped %v, %d states; want a stopped job, and no state after its end", stopped.Load(), watched)
				}
			})
		})
	}
}

// onHangingDisk returns a process, and a function that looks for a scratch file, which takes the time d.
func onHangingDisk(t *testing.T, d time.Duration) (*embedded, func() error) {
	disk := &vfs.FaultFS{FS: vfs.OS, FailAt: math.MaxInt64, Before: func(_, name string) {
		if filepath.Base(name) == "hangs" {
			<-time.After(d)
		}
	}}
	space, err := scratch.Open(scratch.Config{FS: disk, Kind: "run", Log: slog.New(slog.DiscardHandler),
		Dirs: []scratch.Dir{{Path: t.TempDir()}}})
	if err != nil {
		t.Fatal(err)
	}
	o := Options{Logger: slog.New(slog.DiscardHandler)}
	return &embedded{o: o, space: space, stores: process.OpenStores(MinMemory)}, func() error {
		_, err := space.FS().Open(filepath.Join(space.Dirs()[0], "hangs"))
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
}
