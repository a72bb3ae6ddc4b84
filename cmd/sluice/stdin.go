package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/formats/spool"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
)

// stdinInput is the INPUT that stands for standard input.
const stdinInput = "-"

// arrival describes where the rows of a job come from that reads standard input or the output of a command.
//
// Neither the end of a stream nor its end mark proves that the program which writes it succeeded. So there are two ways
// to confirm the rows: the exit code of the command, and a second channel, on which a program reports their number.
type arrival struct {
	command string // --input-command
	confirm int    // --confirm-fd: file descriptor of the second channel, 0 = none
}

// bindCommand defines --input-command.
func (r *arrival) bindCommand(c *cobra.Command) {
	c.Flags().StringVar(&r.command, "input-command", "",
		"run the shell `COMMAND` and read its output instead of INPUT; if the command fails, nothing is written")
	section(c.Flags(), sectionInput, "input-command")
}

// bindConfirm defines --confirm-fd, for programs that start this one.
//
// The program writes Arrow streams of one schema to standard input, then an end mark in place of a stream, and then the
// line "rows N" with the number of all rows to the descriptor. It keeps both open until the job has ended: the job is
// cancelled when the descriptor is closed earlier. Processes that the program forks may keep standard input open, so
// its end is not waited for.
func (r *arrival) bindConfirm(c *cobra.Command) {
	c.Flags().IntVar(&r.confirm, "confirm-fd", 0,
		"file descriptor `N` on which the number of rows is confirmed that arrive on standard input")
	if err := c.Flags().MarkHidden("confirm-fd"); err != nil {
		panic(err) // the flag is not defined: a mistake in this package
	}
}

// inputs returns the INPUT of a command line.
func (r *arrival) inputs(args []string) ([]string, error) {
	switch {
	case r.command == "" && len(args) == 0:
		return nil, usagef("INPUT is missing: give the files, directories or globs to read")
	case r.command == "":
		return args, nil
	case len(args) > 0:
		return nil, usagef("--input-command writes the rows, and %q was given as INPUT, too: leave one of them out", args[0])
	}
	return []string{stdinInput}, nil
}

// readsStdin reports whether standard input has the rows of the job, or the keys of a delete.
func (j *job) readsStdin() bool {
	return slices.Contains(j.Input, stdinInput) || j.Matching == stdinInput
}

// applies reports whether the rows of a job arrive while it runs.
func (r *arrival) applies(j *job) (bool, error) {
	if !j.readsStdin() {
		if r.confirm != 0 {
			return false, usagef("--confirm-fd is for rows from standard input: the input must be -")
		}
		return false, nil
	}
	switch {
	case j.Deletes() && slices.Contains(j.Input, stdinInput):
		return true, usagef("a delete changes a dataset in place, and - is standard input: name the dataset")
	case len(j.Input) > 1:
		return true, usagef("INPUT: - is standard input, and cannot be combined with files")
	case j.Base != "":
		return true, usagef("--base: rows from standard input have no directories")
	}
	return true, nil
}

// arrived names the origin of rows in messages.
type arrived struct {
	name  string
	files *regexp.Regexp // of the rows in scratch
	keys  bool           // the rows are the keys of a delete, and not its input
}

// runArriving runs a job whose rows arrive. An interrupted job can be resumed unless a program confirms its rows: that
// program has ended, or runs the job again.
func (a *app) runArriving(ctx context.Context, o embedded.Options, j job, from arrival, p ui.Progress,
	watch func(model.JobStatus)) (st model.JobStatus, err error) {
	spec := j.JobSpec
	o.NoResume = o.NoResume || spec.Deletes() // the keys must not stay in scratch after an interruption
	s, err := embedded.NewSpool(ctx, o.TempDirs, &spec, nil)
	if err != nil {
		return st, err
	}
	rows := newArrived(s.Path, &spec)
	got, c, err := a.receive(ctx, s.Dir, rows, from, &spec, &o, p)
	if c != nil {
		ctx = c.lost
		defer c.close()
	}
	if err == nil {
		setArrivedFormat(&spec, got)
		st, err = embedded.Run(ctx, o, spec, s.Watch(watch))
	}
	if err == nil && c != nil && st.State == model.JobSucceeded {
		err = c.reason(ctx, c.skipRows())
	}
	a.unconfirmed(&st)
	err = s.Done(err)
	return st, rows.rename(&st, err)
}

// unconfirmed sets the reason of a job that was cancelled because the program that writes the rows has ended.
func (a *app) unconfirmed(st *model.JobStatus) {
	if st.State == model.JobCancelled && !a.interrupted() { // only the end of the other program does that
		st.Failure = errUnconfirmed
	}
}

// runSending stores the rows that arrive next to the output, and runs the job on a cluster, which reads them there. The
// job is submitted after the last row has arrived and the program has confirmed the rows.
func (a *app) runSending(ctx context.Context, j job, from arrival, p ui.Progress,
	run func(context.Context, model.JobSpec, func(model.JobStatus)) (model.JobStatus, error)) (st model.JobStatus,
	err error) {
	if _, err := from.applies(&j); err != nil {
		return st, err
	}
	spec := j.JobSpec
	s, err := embedded.NewHandover(ctx, &spec)
	if err != nil {
		return st, err
	}
	place := cmp.Or(spec.Matching, spec.Input[0])
	rows := newArrived(place, &spec)
	o := embedded.Options{Execution: model.ExecutionStaged} // the rows are read by other processes, and may be read twice
	got, c, err := a.receive(ctx, s.Dir, rows, from, &spec, &o, p)
	if c != nil {
		ctx = c.lost
		defer c.close()
	}
	job := model.JobID("")
	if err == nil {
		setArrivedFormat(&spec, got)
		mark := func(now model.JobStatus) {
			if now.Job != job {
				job = now.Job
				if err := s.Submitted(ctx, job); err != nil {
					a.stderr.Line("sluice: the rows in %s cannot be marked as input of job %s: %v", place, job, err)
				}
			}
		}
		st, err = run(ctx, spec, mark)
	}
	// This process has lost the cluster, and ends. The job may still read the rows, unless they were withdrawn.
	if err != nil && job != "" && !st.State.Terminal() && ctx.Err() == nil {
		return st, fmt.Errorf("%w\nits rows stay in %s: remove them when the job has ended", err, place)
	}
	a.unconfirmed(&st)
	err = s.Done(err)
	return st, rows.rename(&st, err)
}

// newArrived returns the names of rows that are stored in a directory.
func newArrived(dir string, spec *model.JobSpec) *arrived {
	files := regexp.MustCompile(regexp.QuoteMeta(dir) + `(/[0-9]+[a-z.]+)?`)
	return &arrived{name: "standard input", files: files, keys: spec.Deletes()}
}

// setArrivedFormat makes a job read its input in the format in which the rows have arrived. The input of a delete is
// its dataset, and the names of the files with its keys state their format.
func setArrivedFormat(spec *model.JobSpec, got spool.Copied) {
	if !spec.Deletes() {
		spec.InputFormat = got.Format
	}
}

// receive stores the rows that arrive. If a program confirms them, the second result is its second channel, which the
// caller must close after the job, also if there is an error.
func (a *app) receive(ctx context.Context, to *spool.Dir, rows *arrived, from arrival, spec *model.JobSpec,
	o *embedded.Options, p ui.Progress) (got spool.Copied, c *confirmed, err error) {
	ctx, received := withinTimeout(ctx, spec)
	defer func() { err = received(rows.name, err) }()
	switch {
	case from.command != "":
		rows.name = "the output of --input-command"
		got, err = a.fromCommand(ctx, to, spec.InputFormat, from.command, p)
	case from.confirm == 0:
		got, err = a.fromStdin(ctx, to, spec.InputFormat, p)
	default:
		c, err = a.fromProgram(ctx, to, from.confirm, spec, o, p)
		got.Format = model.FormatArrow
	}
	return got, c, err
}

// fromStdin copies standard input.
func (a *app) fromStdin(ctx context.Context, to *spool.Dir, f model.Format, p ui.Progress) (spool.Copied, error) {
	in, err := a.interruptible(ctx)
	if err != nil {
		return spool.Copied{}, err
	}
	defer in.close()
	got, err := to.Copy(ctx, &received{Reader: in, show: p}, f)
	if err == nil {
		err = atEnd(in)
	}
	return got, interruption(ctx, err)
}

// interruption is the cause when an error came from the end of ctx.
func interruption(ctx context.Context, err error) error {
	if cause := ctx.Err(); cause != nil {
		return cause
	}
	return err
}

// atEnd refuses data after the end mark of an Arrow stream, and waits for the end of the program that writes it.
func atEnd(in io.Reader) error {
	switch n, err := io.ReadFull(in, make([]byte, 1)); {
	case n > 0:
		return model.Failf(model.ReasonInput,
			"there is more data after the end mark of the Arrow stream: write all rows to one stream")
	case errors.Is(err, io.EOF):
		return nil
	default:
		return err
	}
}

// pipe is standard input as a reader that can be interrupted. A read from a pipe would otherwise block until its writer
// ends.
type pipe struct {
	io.Reader
	interrupt, close func()
}

// interruptible returns standard input, which the end of ctx interrupts.
func (a *app) interruptible(ctx context.Context) (pipe, error) {
	nothing := func() {}
	f, ok := a.stdin.(*os.File)
	if !ok {
		return pipe{a.stdin, nothing, nothing}, nil
	}
	st, err := f.Stat()
	if err != nil {
		return pipe{}, usagef("INPUT -: standard input is closed: %w", err)
	}
	if st.Mode()&fs.ModeCharDevice != 0 && term.IsTerminal(int(f.Fd())) {
		return pipe{}, usagef(
			"INPUT -: standard input is a terminal: connect a program that writes rows, as in `PROGRAM | sluice repartition - ...`")
	}
	if st.Mode()&fs.ModeNamedPipe == 0 {
		return pipe{f, nothing, nothing}, nil
	}
	again, interrupt, err := interruptiblePipe(f, unix.Stdin, os.O_RDONLY)
	if err != nil {
		return pipe{}, err
	}
	stop := context.AfterFunc(ctx, interrupt)
	return pipe{again, interrupt, func() { stop(); _ = again.Close() }}, nil
}

// commandGrace is how long an interrupted command has to end.
const commandGrace = 5 * time.Second

// fromCommand copies what a shell command writes, and checks its exit code.
func (a *app) fromCommand(ctx context.Context, to *spool.Dir, f model.Format, command string,
	p ui.Progress) (got spool.Copied, err error) {
	c := exec.CommandContext(ctx, "sh", "-c", command)
	// The command has a process group of its own, so that all of its processes get the signal, and get it once.
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return unix.Kill(-c.Process.Pid, unix.SIGTERM) }
	c.WaitDelay = commandGrace
	c.Stderr = a.stderr
	out, err := c.StdoutPipe()
	if err != nil {
		return got, err
	}
	if err := c.Start(); err != nil {
		return got, usagef("--input-command: %w", err)
	}
	got, err = to.Copy(ctx, &received{Reader: out, show: p}, f)
	if err == nil {
		err = atEnd(out)
	}
	if err != nil && ctx.Err() == nil { // the command would wait for a reader
		_ = out.Close()
	}
	if ended := c.Wait(); ended != nil && ctx.Err() == nil && !closedByUs(err, ended) {
		return got, model.Failf(model.ReasonInput, "--input-command failed (%w): nothing is published", ended)
	}
	return got, interruption(ctx, err)
}

// brokenPipe is the exit code of a shell whose last program ended by SIGPIPE.
const brokenPipe = 128 + int(unix.SIGPIPE)

// closedByUs reports whether a command ended because nothing read its output any more; err is the reason for that.
func closedByUs(err, ended error) bool {
	var exit *exec.ExitError
	if err == nil || !errors.As(ended, &exit) {
		return false
	}
	st, ok := exit.Sys().(syscall.WaitStatus)
	killedByPipe := ok && st.Signaled() && st.Signal() == unix.SIGPIPE
	return killedByPipe || exit.ExitCode() == brokenPipe
}

// received shows how much has arrived.
type received struct {
	io.Reader
	show  ui.Progress // may be nil
	bytes int64
	last  time.Time
}

// receivedEvery is how often it does.
const receivedEvery = 200 * time.Millisecond

func (r *received) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.bytes += int64(n)
	if now := time.Now(); r.show != nil && now.Sub(r.last) > receivedEvery {
		r.last = now
		r.show.Update(ui.Snapshot{What: "input", State: "receiving", Detail: ui.Size(r.bytes)})
	}
	return n, err
}

// rename replaces the names of files in scratch, which mean nothing to the user.
func (r *arrived) rename(st *model.JobStatus, err error) error {
	plain := func(s string) string { return r.files.ReplaceAllLiteralString(s, r.name) }
	if r.keys {
		st.Spec.Matching = stdinInput
	} else {
		st.Spec.Input = []string{stdinInput}
	}
	if st.Failure != nil {
		f := *st.Failure
		f.Message, f.Command = plain(f.Message), plain(f.Command)
		st.Failure = &f
	}
	if st.Receipt != nil {
		all := *st.Receipt
		all.Input = st.Spec.Input
		all.Failure = st.Failure
		all.BadRecords.First = lists.Of(all.BadRecords.First, plain)
		all.SetNotes(lists.Of(all.AllNotes(), func(n model.Note) model.Note {
			n.Text, n.Command = plain(n.Text), plain(n.Command)
			return n
		}))
		st.Receipt = &all
	}
	if f := new(model.Failure); errors.As(err, &f) && plain(err.Error()) != err.Error() {
		return &model.Failure{Reason: f.Reason, Message: plain(err.Error()), Command: plain(f.Command),
			Values: model.ValuesOf(err)}
	}
	return err
}
