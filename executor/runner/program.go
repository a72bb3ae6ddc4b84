package runner

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// A task with a program has three steps. The rows that it reads become tables, which are local files. The program
// writes its result to other files. An operator reads these as if they were a split; those of a query while DuckDB
// writes further ones. All files of the first two steps are in a directory of their own below that of the attempt.

// program runs the task's program, and then the operator that writes the result.
func (r *attempt) program(ctx context.Context) (model.AttemptResult, error) {
	dir := filepath.Join(r.dir(), "program")
	res, err := r.compute(ctx, dir)
	if err != nil {
		return model.AttemptResult{}, errors.Join(withoutResultFiles(err, dir), r.FS.RemoveAll(r.dir()))
	}
	return res, nil
}

// withoutResultFiles rewords the refusal of a row of a query's result, whose scratch file below dir means nothing to
// users.
func withoutResultFiles(err error, dir string) error {
	files := layout.StagedResult{Dir: filepath.Join(dir, "result")}
	f := model.AsFailure(err, model.ReasonIO)
	if f.Reason != model.ReasonUser || !strings.Contains(f.Message, files.Dir) {
		return err
	}
	f.Message = files.Reword(f.Message)
	return f
}

func (r *attempt) compute(ctx context.Context, dir string) (model.AttemptResult, error) {
	if err := r.FS.MkdirAll(dir); err != nil {
		return model.AttemptResult{}, err
	}
	// The operators that make the tables write no output files, so all of their time is that of one activity.
	unmetered := *r
	unmetered.meter = nil
	if r.Spec.Split != nil {
		r.meter.Enter(resources.Reading)
	}
	in, err := unmetered.tables(ctx, dir)
	if err != nil {
		return model.AttemptResult{}, err
	}
	r.meter.Enter(resources.Computing)
	if r.Program.Command != "" {
		chunks, err := r.command(ctx, dir, in)
		if err != nil {
			return model.AttemptResult{}, err
		}
		return r.write(ctx, dir, in, chunks, nil)
	}
	res, err := r.query(ctx, dir, in)
	if err != nil {
		return model.AttemptResult{}, err
	}
	return r.write(ctx, dir, in, nil, res)
}

// write passes the result of the program, complete files or a result that is still written, to the operator of the
// task. A reduce task has no pieces of partitions any more, so it writes its files as a direct task does.
func (r *attempt) write(ctx context.Context, dir string, in *tableSet, chunks []model.SplitChunk,
	res *result) (model.AttemptResult, error) {
	r.meter.Enter(resources.Shuffling)
	next := *r
	next.Program = nil
	next.Source = nil
	next.Sources = nil
	next.computed = true
	// The directory is removed before the output is complete, because an error then still removes staged files.
	next.drained = func() error { return r.FS.RemoveAll(dir) }
	next.Spec.Range = nil
	next.Spec.Split = &model.Split{Chunks: chunks}
	for _, c := range chunks {
		next.Spec.Split.Rows += c.Rows
		next.Spec.Split.Bytes += c.Bytes
	}
	next.Conf.Reading = model.Reading{Derived: r.Conf.Recomputed} // the rest is about the files of the split
	next.Conf.ArrowSchema = r.Program.ArrowSchema
	if to := r.Conf.ToTable; to != nil {
		next.Conf.Derived = to.Derived
	}
	if r.Program.Command != "" {
		next.Conf.InputFormat = model.FormatArrow
		columns, err := r.resultColumns()
		if err != nil {
			return model.AttemptResult{}, err
		}
		if next.Conf.RecordSchema, err = pq.EncodeSchema(columns, nil); err != nil {
			return model.AttemptResult{}, err
		}
	}
	if res != nil {
		next.Spec.Split.Chunks = make([]model.SplitChunk, 1) // a split without files writes the schema
		if !r.canHalve() {
			next.MemoryBytes /= resultShare
		} else if r.Spec.Kind != model.TaskMap && r.Conf.Partitioning.Kind == model.PartitionNone {
			next.Spec.Split.SliceRows = res.rows // DuckDB has ended, so the files can get equal sizes
		}
		next.Source = func(_ context.Context, conf *model.JobConf) (input.Source, error) {
			res.conf = conf
			return res, nil
		}
		if r.copiesResult() {
			next.Conf.Verbatim = true
			next.Conf.RowGroupBytes = min(next.Conf.RowGroupBytes, res.groupBytes)
		}
	}
	// The progress of the attempt is the rows that it has read, and they are in the tables now.
	if r.Spec.Kind == model.TaskMap {
		out, err := next.mapSplit(ctx, func(int64, int64) {})
		if err != nil {
			return model.AttemptResult{}, err
		}
		out.InRows = in.rows
		out.InBytes = in.bytes
		out.Filtered, out.Deleted = in.left.Filtered, in.left.Deleted
		out.BadFiles = in.left.BadFiles
		out.BadRecords = in.left.BadRecords
		out.WholeRows = in.whole
		return model.AttemptResult{Map: &out}, nil
	}
	next.Progress = func(p model.Progress) { r.progress(in.rows, in.bytes, p.Files) }
	out, err := next.fuse(ctx)
	if err != nil {
		return model.AttemptResult{}, err
	}
	out.InRows = in.rows
	out.InBytes = in.bytes
	out.Filtered, out.Deleted = in.left.Filtered, in.left.Deleted
	out.BadFiles = in.left.BadFiles
	out.BadRecords = in.left.BadRecords
	out.WholeRows = in.whole
	return model.AttemptResult{Write: &out}, nil
}

// resultColumns returns the columns that the program must return. Unless the plan states them, they are those of the
// output, without the columns that the operator computes from times (model.TimePart).
func (r *attempt) resultColumns() (*schema.Schema, error) {
	if len(r.Program.Result) > 0 {
		columns, _, err := pq.DecodeSchema(r.Program.Result)
		return columns, err
	}
	conf := &r.Conf
	all, _, err := pq.DecodeSchema(conf.InputSchema)
	if err != nil {
		return nil, err
	}
	var computed []string
	for _, name := range conf.Partitioning.PartitionBy {
		part, ok := model.ParseTimePart(name)
		root := all.Root()
		column, from := root.FieldIndexByName(name), root.FieldIndexByName(part.Column)
		if !ok || column < 0 || from < 0 {
			continue
		}
		if made, ok := unify.TimePartField(name, root.Field(from)); ok && pq.CompareNodes(made, root.Field(column)) == nil {
			computed = append(computed, name)
		}
	}
	if len(computed) == 0 {
		return all, nil
	}
	columns, _, err := pq.Project(all, computed)
	return columns, err
}

// sameColumns compares the names and types of columns. DuckDB writes a column as required if it knows that the task has
// no nulls, so a result may have required columns where the plan has nullable ones.
func sameColumns(want, got *schema.Schema) error {
	w, g := want.Root(), got.Root()
	for i := range max(w.NumFields(), g.NumFields()) {
		if i >= w.NumFields() || i >= g.NumFields() || w.Field(i).Name() != g.Field(i).Name() {
			return fmt.Errorf("it has the columns %s, expected are %s", model.NameSome(pq.ColumnNames(got)),
				model.NameSome(pq.ColumnNames(want)))
		}
		b, err := unify.Copy(g.Field(i), w.Field(i).RepetitionType())
		if err != nil {
			return err
		}
		if w.Field(i).RepetitionType() == parquet.Repetitions.Required &&
			g.Field(i).RepetitionType() != parquet.Repetitions.Required {
			return fmt.Errorf("column %s may have nulls, expected are none", w.Field(i).Name())
		}
		if m := pq.CompareNodes(w.Field(i), b); m != nil {
			return fmt.Errorf("column %s has type %s, expected is %s", m.Column, m.B, m.A)
		}
	}
	return nil
}

// label names the task in messages about its program.
func (r *attempt) label() string {
	s := fmt.Sprintf("stage %d, task %d", r.Spec.Task.Stage, r.Spec.Task.Index)
	if rg := r.Spec.Range; rg != nil {
		s += fmt.Sprintf(" (partitions %d to %d)", rg.Lo, max(rg.Hi, 1)-1)
	}
	return s
}

// failed returns a failure of the program. Another attempt would have the same one.
func (r *attempt) failed(format string, a ...any) error {
	return model.Failf(model.ReasonProgram, "%s: "+format, append([]any{r.label()}, a...)...)
}
