package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/formats/arrowipc"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
)

// stdoutOut is the --out that stands for standard output.
const stdoutOut = "-"

// shownRows is the number of rows that a terminal gets without --out -.
const shownRows = 40

// rowsOut describes standard output as the place for the rows of a job.
type rowsOut struct {
	screen bool // standard output is a terminal; the job then writes Arrow, which this process converts
	all    bool // the terminal gets all rows
	format model.Format
}

// formatTable is the format of rows on a terminal.
const formatTable model.Format = "table"

// rowsOut returns nil if the result goes to an output. Otherwise it refuses flags that apply to an output, and sets the
// defaults that the job is checked with.
func (q *queryFlags) rowsOut(a *app, c *cobra.Command, coordinator string) (*rowsOut, error) {
	f := c.Flags()
	s := &q.flags.JobSpec
	if stdout := s.Out == "" || s.Out == stdoutOut; !stdout || s.OutTable != "" || s.SingleFile {
		return nil, nil
	}
	to := &rowsOut{screen: a.screen != nil, all: s.Out == stdoutOut}
	const where = "the rows go to standard output"
	for _, name := range []string{"partition-by", "write-partition-columns", "target-file-size", "max-rows-per-file",
		"replace-where", "mode"} {
		if f.Changed(name) {
			return nil, usagef("--%s describes the files of a directory, and %s: name the directory with --out", name, where)
		}
	}
	if s.New || s.FromNow {
		return nil, usagef("--new remembers the files that an output has read, and %s: name the output with --out", where)
	}
	if f.Changed("launch") {
		return nil, usagef("--launch: executors write to a directory that all machines reach, and %s: use --out DIR", where)
	}
	if coordinator != "" {
		return nil, usagef("--coordinator (or SLUICE_COORDINATOR): a cluster writes to a directory that all machines reach, and %s: use --out DIR, and then `sluice query 'from result' --input result=DIR` without a coordinator", where)
	}
	if a.output == outputJSON && !q.flags.DryRun {
		return nil, usagef("-o json prints the receipt, and %s: use --format ndjson for rows as JSON, --receipt FILE for the receipt, or --out DIR", where)
	}
	set := func(name string, value string) error {
		if f.Changed(name) {
			return nil
		}
		return f.Set(name, value)
	}
	return to, errors.Join(to.printed(f.Changed("format"), s, set), f.Set("out", stdoutOut))
}

// printed sets the format of the rows on standard output.
func (to *rowsOut) printed(chosen bool, s *model.JobSpec, set func(name, value string) error) error {
	if !to.screen {
		err := set("format", string(model.FormatCSV))
		to.format = s.Format
		return err
	}
	binary := s.Format == model.FormatParquet || s.Format == model.FormatArrow
	switch compressed := s.Compression != "" && s.Compression != "keep" && s.Compression != "none"; {
	case chosen && binary:
		return usagef("--format %s: a terminal cannot show it: write a file with --out result.%s --single-file, or connect a program, as in `sluice query ... | PROGRAM`", s.Format, s.Format)
	case compressed:
		return usagef("--compression %s: a terminal cannot show it: leave it out, or write a file with --out FILE --single-file", s.Compression)
	case !chosen:
		to.format = formatTable
	default:
		to.format = s.Format
		to.screen = s.Format != model.FormatJSONArray // a part of an array is not JSON
	}
	return nil
}

// runRows runs a job in this process and writes its rows. They are complete: nothing is written if the job fails.
func (a *app) runRows(ctx context.Context, j job, from arrival, to *rowsOut, progress string) error {
	given := j.JobSpec
	if to.screen {
		j.Format, j.Compression = model.FormatArrow, "none"
	}
	result, err := embedded.NewResult(j.TempDir, &j.JobSpec)
	if err != nil {
		return err
	}
	j.toResult = true
	st, _, err := a.runEmbedded(ctx, j, from, progress)
	if err == nil && st.State == model.JobSucceeded {
		var path string
		if path, err = result.File(); err == nil {
			err = a.deliver(ctx, to, path, &given)
		}
	}
	// The status shows the job as the user gave it.
	st.Spec.Mode = given.Mode
	st.Spec.Out = stdoutOut
	st.Spec.N, st.Spec.TargetFileSize = given.N, given.TargetFileSize
	st.Spec.NoFsync = given.NoFsync
	return a.finishRows(st, result.Close(err), j.Receipt)
}

// deliver writes the rows in the file of a result to standard output. given specifies how text is written.
func (a *app) deliver(ctx context.Context, to *rowsOut, path string, given *model.JobSpec) error {
	return a.writeStdout(ctx, func(w io.Writer) error {
		switch {
		case to.screen:
			return a.showRows(w, to, path, given)
		case to.format == model.FormatArrow:
			return streamRows(w, path)
		}
		return embedded.CopyResult(w, path, given)
	})
}

// finishRows writes the receipt of a job whose rows were written, and returns the failure of the job. Only a summary
// goes to stderr.
func (a *app) finishRows(st model.JobStatus, err error, receiptPath string) error {
	if st.Job == "" || !st.State.Terminal() {
		return err
	}
	r := receiptOf(st)
	r.Partitioning = ""
	r.NoFsync = false
	r.Mode = st.Spec.Mode
	r.Out = stdoutOut
	st.Receipt = &r
	a.reportEnd(&st)
	r = *st.Receipt
	errs := []error{stateError(st), err}
	if receiptPath != "" {
		errs = append(errs, a.writeReceipt(receiptPath, r, nil))
	}
	if st.State == model.JobSucceeded && err == nil {
		errs = append(errs, ui.Summary(a.stderr, r))
		a.stderr.Notes(r.AllNotes()...)
	}
	return errors.Join(errs...)
}

// streamRows writes an Arrow file as an Arrow stream, which can be read from a pipe.
func streamRows(w io.Writer, path string) (err error) {
	in, err := embedded.OpenRows(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	out, err := arrowipc.NewWriter(w, in.Schema(), arrowipc.WriterOptions{Stream: true}, memory.DefaultAllocator)
	if err != nil {
		return err
	}
	if _, err = in.Each(math.MaxInt64, out.Write); err != nil {
		return err
	}
	_, err = out.Close()
	return err
}

// showRows writes the rows of an Arrow file for a terminal.
func (a *app) showRows(w io.Writer, to *rowsOut, path string, given *model.JobSpec) (err error) {
	in, err := embedded.OpenRows(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	limit := int64(math.MaxInt64)
	if !to.all {
		limit = shownRows
	}
	var rows int64
	if to.format == formatTable {
		t := ui.Rows{W: w, Width: widthOf(a.screen), Schema: in.Schema(),
			Others: "name others in the query, or use --format ndjson"}
		rows, err = in.Each(limit, t.Write)
		err = errors.Join(err, t.Close())
	} else {
		rows, err = in.Convert(w, given, limit)
	}
	if err == nil && rows > limit {
		_, err = fmt.Fprintf(w, "\nthe first %d of %s rows: --out - prints all\n", limit, ui.Count(rows))
	}
	return err
}
