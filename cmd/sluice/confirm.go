package main

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/formats/arrowipc"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/spool"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/node/work"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/schema/widen"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/stream"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// confirmed is the second channel of a program that writes rows to standard input (arrival.bindConfirm).
type confirmed struct {
	second *os.File
	said   chan string // the line with the number of rows; closed without one when the program ends
	lost   context.Context
	cancel context.CancelFunc
	ended  chan struct{}
	in     pipe
	broken chan os.Signal
	unread *arrowipc.Pipe // the rows, until an attempt takes them from the pipe
	procs  int            // GOMAXPROCS before addReceiver has raised it; otherwise 0
}

// maxConfirmation is above the length of any confirmation.
const maxConfirmation = 64

// listen reads the second channel until its end, which cancels the context of the job.
func listen(ctx context.Context, fd int) (*confirmed, error) {
	if err := unix.SetNonblock(fd, true); err != nil { // otherwise a read could not be interrupted
		return nil, usagef("--confirm-fd %d: %w", fd, err)
	}
	c := &confirmed{second: os.NewFile(uintptr(fd), "--confirm-fd"), said: make(chan string, 1),
		ended: make(chan struct{})}
	c.lost, c.cancel = context.WithCancel(ctx)
	// The program also reads the output of this process. After its end SIGPIPE would end this process before the job has
	// cleaned up; once it is received, writing to a closed pipe is only an error.
	c.broken = make(chan os.Signal, 1)
	signal.Notify(c.broken, unix.SIGPIPE)
	go func() {
		defer close(c.ended)
		defer c.cancel()
		defer close(c.said)
		r := bufio.NewReader(io.LimitReader(c.second, maxConfirmation))
		line, err := r.ReadString('\n')
		if err != nil {
			return
		}
		c.said <- strings.TrimSpace(line)
		_, _ = r.ReadByte() // nothing follows: this is the end of the program, or of the job
	}()
	return c, nil
}

// check compares the number of rows that arrived with the confirmed number.
func (c *confirmed) check(rows int64) error {
	var said string
	select {
	case said = <-c.said:
	case <-c.lost.Done(): // the program has ended, or the job is cancelled
	}
	if said == "" {
		return errUnconfirmed
	}
	if n, err := strconv.ParseInt(strings.TrimPrefix(said, "rows "), 10, 64); err != nil || n != rows {
		return model.Failf(model.ReasonInput, "%d rows arrived, but %q was confirmed: nothing is published", rows, said)
	}
	return nil
}

var errUnconfirmed = model.Failf(model.ReasonInput,
	"the program that writes the rows ended before the job: nothing is published")

// close ends the listening and the reading.
func (c *confirmed) close() {
	signal.Stop(c.broken)
	_ = c.second.SetReadDeadline(time.Unix(1, 0))
	<-c.ended
	_ = c.second.Close()
	if c.in.close != nil {
		c.in.close()
	}
	if c.procs > 0 {
		runtime.GOMAXPROCS(c.procs)
	}
}

// addReceiver lets one goroutine more run than the job has threads. While all processors of the Go runtime are busy, it
// looks for input only every 10 ms. The pipe holds 1 MiB, so the program and the job would mostly take turns.
func (c *confirmed) addReceiver(threads int) {
	if runtime.GOMAXPROCS(0) == threads {
		c.procs = runtime.GOMAXPROCS(threads + 1)
	}
}

// programMemory is the largest default of --memory-limit for a job whose rows a program confirms. The program usually
// has all rows in memory, and the default for other jobs is a part of the machine's memory that may not be free. With
// more memory such a job is not faster.
const programMemory model.Size = 640 << 20

// fromProgram receives rows whose number is confirmed. Where the job reads its input once, in one attempt, the operator
// reads them from the pipe. Else they are copied to scratch first. The caller must close the result after the job, also
// if there is an error.
func (a *app) fromProgram(ctx context.Context, to *spool.Dir, fd int, spec *model.JobSpec, o *embedded.Options,
	p ui.Progress) (*confirmed, error) {
	c, err := listen(ctx, fd)
	if err != nil {
		return nil, err
	}
	if c.in, err = a.interruptible(c.lost); err != nil {
		return c, err
	}
	o.NoResume = true
	in := &received{Reader: c.in, show: p}
	rows, err := arrowipc.NewPipe(in, record.Limits{})
	if err != nil {
		return c, c.reason(ctx, err)
	}
	if readOnce(spec, o) && !rows.HasDictionaries() && !a.mayFill(ctx, spec, rows) {
		in.show = nil // the job shows its own progress
		o.Source = c.source(rows, o.Threads)
		c.addReceiver(o.Threads)
		return c, to.Header(rows)
	}
	n, err := to.CopyPipe(c.lost, rows)
	if err == nil {
		err = c.check(n)
	}
	return c, c.reason(ctx, err)
}

// reason returns the cause of an error that came from an interruption.
func (c *confirmed) reason(ctx context.Context, err error) error {
	switch {
	case err == nil || errors.Is(err, errUnconfirmed):
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case c.lost.Err() != nil:
		return errUnconfirmed
	}
	return err
}

// readOnce reports whether a job reads its input once and from the beginning to the end. Ranges and hashes without a
// number of partitions are planned from the rows, and so are wider types; sorting merges fewer runs when it knows the
// files. A search for keys reads the rows before the tasks do.
func readOnce(s *model.JobSpec, o *embedded.Options) bool {
	return o.Execution == model.ExecutionFused && len(s.PartitionBy) > 0 && !s.Widen && len(s.Types) == 0 &&
		!s.ChangesRows() && len(s.By)+len(s.RangeBy)+len(s.ClusterBy)+len(s.SortWithin)+s.N == 0
}

// mayFill reports whether the rows may give a column of the output its first values, and with them another type. That
// is planned from the rows. An error is left to the job.
func (a *app) mayFill(ctx context.Context, spec *model.JobSpec, rows *arrowipc.Pipe) (may bool) {
	job, err := compiled.From(*spec)
	if err != nil || (!job.AddsFiles() && job.ReplaceWhere == "") {
		return false
	}
	_, err = work.Reading(ctx, a.fs, work.CollectMemory, func(fsys vfs.FS) (err error) {
		may, err = widen.MayFill(ctx, fsys, job, rows.Schema())
		return err
	})
	return may && err == nil
}

// source returns the rows to the first attempt. They cannot be read again.
func (c *confirmed) source(rows *arrowipc.Pipe,
	threads int) func(context.Context, *model.JobConf) (input.Source, error) {
	c.unread = rows
	return func(ctx context.Context, conf *model.JobConf) (input.Source, error) {
		if c.unread == nil {
			return nil, model.Failf(model.ReasonInput,
				"the rows from standard input were read by an attempt that failed, and cannot be read again: run the job again")
		}
		if conf.Rewrites { // this source would not read those files
			return nil, model.Failf(model.ReasonConflict, "the output %s has changed while the job was planned: run the job again",
				conf.Out)
		}
		c.unread = nil
		rd, err := rows.Read(ctx, "standard input", memory.DefaultAllocator)
		if err != nil {
			return nil, err
		}
		return stream.New(ctx, stream.Config{Conf: conf, Threads: threads, Name: "standard input", Reader: rd,
			Interrupt: c.in.interrupt, End: c.check})
	}
}

// skipRows reads the rows of a job that had nothing to do. Otherwise the program could not write them.
func (c *confirmed) skipRows() error {
	if c.unread == nil {
		return nil
	}
	n, err := c.unread.Copy(c.lost, func() (io.WriteCloser, error) { return nowhere{}, nil })
	if err != nil {
		return err
	}
	return c.check(n)
}

// nowhere discards what is written.
type nowhere struct{}

func (nowhere) Write(p []byte) (int, error) { return len(p), nil }
func (nowhere) Close() error                { return nil }
