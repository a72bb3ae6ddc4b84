package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// disturbed runs a command line, and calls before ahead of each of its operations on files. Cancelling ctx has the
// effect of Ctrl-C.
func (s *scene) disturbed(ctx context.Context, t *testing.T, line string, before func(op, name string)) result {
	t.Helper()
	plain := vfs.OS
	defer func() { vfs.OS = plain }()
	vfs.OS = &vfs.FaultFS{FS: plain, FailAt: -1, Before: before}
	return call{env: s.env, ctx: ctx, interrupted: true}.run(t, strings.Fields(line)...)
}

// interruptedJob runs job.yaml until it has written map outputs. The job copies the dataset in to mart. It receives the
// signal while it continues, so it is repeated if it has reached its end first.
func (s *scene) interruptedJob() (r result) {
	s.Helper()
	s.parquet("in/a.parquet", "SELECT i AS id, i % 50 AS shop FROM range(100) t(i)")
	s.write("job.yaml", "input: [in]\nout: mart\npartition_by: [shop]\nexecution: staged\n")
	for range 10 {
		s.check(os.RemoveAll("mart"))
		ctx, interrupt := context.WithCancel(s.Context())
		r = s.disturbed(ctx, s.T, "run -f job.yaml", func(op, name string) {
			if op == "open" && strings.HasSuffix(name, ".index") { // a reduce task begins
				interrupt()
			}
		})
		interrupt()
		if r.code != exitDone {
			break
		}
	}
	return r
}

// hangingPublish runs a command line on disks that stop answering when the job renames a file or directory to one
// whose name has a part. When the command has given up, all further operations fail, as if its process had ended.
func (s *scene) hangingPublish(line, part string) (r result) {
	plain := vfs.OS
	defer func() { vfs.OS = plain }()
	synctest.Test(s.T, func(t *testing.T) { // the job waits for more than a minute
		var hangs atomic.Bool
		ended := make(chan struct{})
		disk := &vfs.FaultFS{FS: plain, FailAt: -1, Before: func(op, name string) {
			if op == "rename" && strings.Contains(name, part) {
				hangs.Store(true)
			}
			if hangs.Load() {
				<-ended
			}
		}}
		vfs.OS = disk
		r = call{env: s.env, ctx: t.Context()}.run(t, strings.Fields(line)...)
		synctest.Wait()
		disk.Crash = true
		close(ended)
		<-time.After(time.Hour)
	})
	return r
}

var jobInMessage = regexp.MustCompile(`\d{8}-\d{6}-[0-9a-f]{8}`)

var _ = addAdvice(
	advice{"an interrupted job", "` continues the job", func(s *scene) {
		s.toldIn(s.interruptedJob()).follow()
		s.wantData("mart", "id BIGINT, shop BIGINT", s.view("in").rows...)
	}},
	advice{"a disk that hangs during the publish", "completes it when the disk answers", func(s *scene) {
		s.parquet("mart/shop=1/a.parquet", "SELECT 1 AS id")
		s.parquet("mart/shop=2/a.parquet", "SELECT 2 AS id")
		s.parquet("in/a.parquet", "FROM (VALUES (3, 1), (4, 2)) t(id, shop)")
		s.toldIn(s.hangingPublish("repartition in --partition-by shop --mode append --out mart", "shop=2")).follow()
		s.wantData("mart", "id INTEGER, shop BIGINT", "1|1", "2|2", "3|1", "4|2")
	}},
	advice{"a job file that has changed", "run the new job with `sluice run`", func(s *scene) {
		id := jobInMessage.FindString(s.interruptedJob().stderr)
		s.write("job.yaml", "input: [in]\nout: mart\npartition_by: [shop]\nselect: [id, shop]\nwhere: id < 2\n")
		s.told("resume " + id).followWith("-f job.yaml")
		s.wantData("mart", "id BIGINT, shop BIGINT", "0|0", "1|1")
	}},
	advice{"a writer that does not stop", "stop it, then run `sluice gc`", func(s *scene) {
		s.parquet("late.parquet", "SELECT 3 AS id")
		s.parquet("mart/a.parquet", "SELECT 1 AS id")
		s.parquet("in/a.parquet", "SELECT 2 AS id")
		late, err := os.ReadFile("late.parquet")
		s.check(err)
		want := []string{"2"}
		addFile := func(op, name string) {
			if op == "remove" && filepath.Base(name) == "new" &&
				os.WriteFile(fmt.Sprintf("%s/late%d.parquet", name, len(want)), late, 0o644) == nil {
				want = append(want, "3")
			}
		}
		var r result
		synctest.Test(s.T, func(t *testing.T) { // the job tries for minutes
			r = s.disturbed(t.Context(), t, "repartition in --mode overwrite"+toNewMart, addFile)
		})
		s.toldIn(r).followWith("mart")
		s.wantData("mart", "id INTEGER", want...)
	}},
)
