// Package runner runs one attempt of a map, reduce or direct task in the calling goroutine. It is the part of an
// executor between the assignment of an attempt and the report of its end. It does not use the coordinator, so tests
// can call it.
package runner

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/input/placed"
	"github.com/sluice-engine/sluice/shuffle/pass"
	"github.com/sluice-engine/sluice/shuffle/read"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/write"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// maxTokenBytes is above the length of any token.
const maxTokenBytes = 4 << 10

// Env is what an attempt needs from its process.
type Env struct {
	FS vfs.FS
	// ScratchDir is the directory for map outputs. Each attempt has its own directory in it, named after the attempt.
	// After a map attempt, that directory belongs to the caller.
	ScratchDir string
	// MemoryBytes is the attempt's share of the memory budget.
	MemoryBytes int64
	// MemoryLimit is shared by the queries of all attempts; nil means that their memory is not watched.
	MemoryLimit *MemoryLimit
	// Buffers provide the memory of pages for all attempts of the process; nil means the heap.
	Buffers *memory.Buffers
	// Executor and Host name this process in error messages.
	Executor model.ExecutorID
	Host     string
	// Fetch describes how a reduce attempt reads map outputs.
	Fetch fetch.Options
	// Progress, if set, is called by one goroutine at a time. It must not block.
	Progress func(model.Progress)
	// Source, if set, returns the rows of a map attempt in place of the files of its split.
	Source func(context.Context, *model.JobConf) (input.Source, error)
	// DuckDB runs the SQL of programs; nil if it is not installed.
	DuckDB *duckdb.Program
	// ScratchFree returns how many bytes may still be written to ScratchDir; nil means as many as the disk has.
	ScratchFree func() int64
	// AllowExec permits programs that are commands.
	AllowExec bool
	// Confine limits the files of commands; see command.Config.
	Confine func(dir string, start func() error) error
	// Log receives the stack of a recovered panic; nil means slog's default.
	Log *slog.Logger
}

// Run runs the attempt. The error is always a *model.Failure, whose reason determines how the scheduler continues: a
// panic is ReasonInternal, a full disk ReasonDiskFull, and every error after ctx was cancelled ReasonKilled. After an
// error, no file of the attempt is left.
func Run(ctx context.Context, env Env, a model.Assignment) (model.AttemptResult, error) {
	if env.Log == nil {
		env.Log = slog.Default()
	}
	r := attempt{Env: env, Assignment: a, meter: resources.NewMeter(a.Threads)}
	if s := a.Spec.Split; s != nil && len(s.Chunks) > 0 && s.Chunks[0].KeepsName {
		r.Conf.Spec.FileName = model.KeptName
		r.Conf.TargetFileBytes, r.Conf.Spec.MaxRowsPerFile = model.NamedFileBytes, 0
	}
	res, err := r.run(ctx)
	if err == nil && res.Map != nil {
		err = r.sampleKeys(ctx, res.Map)
	}
	if err == nil {
		if res.Map != nil {
			res.Map.Work = r.meter.Work()
		} else {
			res.Write.Work = r.meter.Work()
		}
		return res, nil
	}
	if p, ok := errors.AsType[*parallel.PanicError](err); ok {
		env.Log.Error("attempt panicked", "attempt", a.Attempt.String(), "panic", p.Value, "stack", string(p.Stack))
	}
	return model.AttemptResult{}, classify(ctx, a.Attempt, env.ScratchDir, err)
}

// attempt is one assignment and its environment.
type attempt struct {
	Env
	model.Assignment
	meter *resources.Meter
	// computed states that the rows are the result of a program, which can be another one in each attempt.
	computed bool
	// drained, if set, is called when all rows of the split have been read.
	drained func() error
	// pass leaves out the rows of other passes; nil unless a map task has a model.Pass.
	pass *pass.Source
}

// drainedSource calls a function after its source is closed.
type drainedSource struct {
	input.Source
	then func() error
}

func (s drainedSource) Close() error { return errors.Join(s.Source.Close(), s.then()) }

// meteredSource counts the time in which the operator waits for rows as an activity.
type meteredSource struct {
	input.Source
	meter    *resources.Meter
	activity resources.Activity
}

func (s meteredSource) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	defer s.meter.Enter(s.meter.Enter(s.activity))
	return s.Source.Load(ctx, want)
}

func (r *attempt) run(ctx context.Context) (res model.AttemptResult, err error) {
	defer parallel.Recover(&err)
	if err := r.checkShare(); err != nil {
		return model.AttemptResult{}, err
	}
	if r.Program != nil {
		return r.program(ctx)
	}
	if len(r.Conf.Joined) > 0 {
		if err := joinColumns(&r.Conf); err != nil {
			return model.AttemptResult{}, err
		}
	}
	switch spec := &r.Spec; {
	case spec.Kind == model.TaskMap && spec.Split != nil:
		out, err := r.mapSplit(ctx, func(rows, bytes int64) { r.progress(rows, bytes, 0) })
		return model.AttemptResult{Map: &out}, err
	case spec.Kind == model.TaskReduce && spec.Range != nil:
		out, err := r.reduce(ctx)
		return model.AttemptResult{Write: &out}, err
	case spec.Kind == model.TaskDirect && spec.Split != nil && r.Conf.Partitioning.Kind == model.PartitionFile:
		out, err := r.rewrite(ctx)
		return model.AttemptResult{Write: &out}, err
	case spec.Kind == model.TaskDirect && spec.Split != nil && r.Conf.Execution == model.ExecutionFused:
		out, err := r.fuse(ctx)
		return model.AttemptResult{Write: &out}, err
	case spec.Kind == model.TaskDirect && spec.Split != nil:
		out, err := r.direct(ctx)
		return model.AttemptResult{Write: &out}, err
	}
	return model.AttemptResult{},
		model.Failf(model.ReasonInternal, "task %s: a %q task without its split or range", r.Spec.Task, r.Spec.Kind)
}

// checkShare verifies that the coordinator will see the files that this process stages.
func (r *attempt) checkShare() error {
	if r.Conf.ShareToken == "" {
		return nil
	}
	token, err := vfs.ReadFile(r.FS, filepath.Join(r.Conf.StagingDir, model.ShareTokenFile), maxTokenBytes)
	if err == nil && bytes.Equal(token, []byte(r.Conf.ShareToken)) {
		return nil
	}
	if errors.As(err, new(*model.Failure)) && errors.Is(err, fs.ErrPermission) {
		return err // --allow has changed since the plan
	}
	if err == nil {
		err = errors.New("the token file has other content")
	}
	if model.UnreachedBy(err, nil) == "" {
		err = model.UnreachedRefused.Mark(err)
	}
	return model.Failf(model.ReasonUser,
		"executor %s on host %s does not see the output directory %s of the coordinator: mount this directory, and the staging directory %s, at the same paths (%w)",
		r.Executor, r.Host, r.Conf.Out, filepath.Dir(filepath.Dir(r.Conf.StagingDir)), err)
}

// dir returns the scratch directory of the attempt.
func (r *attempt) dir() string { return filepath.Join(r.ScratchDir, r.Attempt.String()) }

// resources returns what the attempt may use, with the given scratch directory.
func (r *attempt) resources(dir string) resources.Resources {
	return resources.Resources{FS: r.FS, Dir: dir, Threads: r.Threads, MemoryBytes: r.MemoryBytes, Buffers: r.Buffers,
		WholeBytes: r.WholeMemory, Uncached: r.uncached(), Meter: r.meter}
}

// uncached reports whether the split has more bytes than half of the machine's memory; see Resources.Uncached.
func (r *attempt) uncached() bool {
	if r.Spec.Split == nil {
		return false
	}
	machine, err := memory.Find()
	return err == nil && machine.Bytes > 0 && r.Spec.Split.Bytes > machine.Bytes/2
}

// mapping returns the configuration of the map operator, which reads the files of the split.
func (r *attempt) mapping(ctx context.Context, progress func(rows, bytes int64)) (write.Config, error) {
	var source input.Source
	var err error
	rows := r.Spec.Split.Rows
	loading := resources.Reading
	var limited *input.Limited
	if limit := r.Conf.Spec.Limit; limit > 0 {
		if limited, err = input.NewLimited(&r.Conf); err != nil {
			return write.Config{}, err
		}
		rows = min(rows, limit)
	}
	if r.Source != nil {
		rows = 0
		loading = resources.Waiting
		if r.computed {
			loading = resources.Computing
		}
		source, err = r.Source(ctx, &r.Conf)
	} else {
		source, err = r.openSplit()
	}
	if err != nil {
		return write.Config{}, err
	}
	if limited != nil {
		limited.Source, limited.Drains = source, r.Source != nil
		source = limited
	}
	source = meteredSource{source, r.meter, loading}
	if r.drained != nil {
		source = drainedSource{source, r.drained}
	}
	return write.Config{
		Conf: r.Conf, Source: source, Rows: rows, Varies: r.computed, Attempt: r.Attempt, Resources: r.resources(r.dir()),
		Progress: progress, TrustsPages: r.computed,
		// The program that the rows come from often holds all of them in memory, so that little is left for the job.
		SmallGroups: r.Source != nil && r.Conf.Spec.RowGroupSize == 0 && r.Conf.Spec.RowGroupRows == 0,
	}, nil
}

// openSplit returns the rows of the split that belong to the attempt.
func (r *attempt) openSplit() (_ input.Source, err error) {
	c := files.Config{FS: r.FS, Conf: &r.Conf, Split: *r.Spec.Split, Threads: r.Threads, MemoryBytes: r.MemoryBytes,
		Uncached: r.uncached(), InTask: true, Computed: r.computed}
	if r.Conf.Pass == nil {
		return r.openFiles(c)
	}
	if r.pass, err = pass.New(&r.Conf, r.Spec.Task.Index, r.Threads); err != nil {
		return nil, err
	}
	c.Look, r.pass.Progress = r.pass.Look(r.Spec.Split), func(rows, bytes int64) { r.progress(rows, bytes, 0) }
	r.pass.Source, err = r.openFiles(c)
	return r.pass, err
}

// openFiles returns all rows of the split.
func (r *attempt) openFiles(c files.Config) (input.Source, error) {
	rows, err := files.New(c)
	if err != nil || !r.Conf.Partitioning.ShufflesDirectories() {
		return rows, err
	}
	return placed.New(rows, &r.Conf, r.Spec.Split, r.Threads)
}

// namingInput returns the file after which the files of the task are named, whose split has no other file.
func (r *attempt) namingInput() string {
	if !r.Conf.Spec.FileName.NamesAfterInput() || r.Spec.Split == nil || len(r.Spec.Split.Chunks) == 0 {
		return ""
	}
	return r.Spec.Split.Chunks[0].Path
}

// mapSplit writes the map output of the split. If it fails, it removes the scratch directory.
func (r *attempt) mapSplit(ctx context.Context, progress func(rows, bytes int64)) (model.MapOutput, error) {
	c, err := r.mapping(ctx, progress)
	if err != nil {
		return model.MapOutput{}, err
	}
	if r.pass != nil { // the operator sees only some of the rows
		c.Progress = nil
	}
	out, err := write.Run(ctx, c)
	if err != nil {
		return model.MapOutput{}, errors.Join(err, r.FS.RemoveAll(r.dir()))
	}
	if r.pass != nil {
		r.pass.AddTo(&out)
	}
	return out, nil
}

// sampleKeys adds the sample by which the coordinator divides sorted partitions. If it fails, it removes the output.
func (r *attempt) sampleKeys(ctx context.Context, out *model.MapOutput) error {
	if !r.Conf.SlicesAll || !r.Conf.SortsRuns() {
		return nil
	}
	err := parallel.Call(func() (err error) {
		out.Keys, err = read.SampleKeys(ctx, r.FS, &r.Conf, out)
		return err
	})
	if err != nil {
		return errors.Join(err, r.FS.RemoveAll(r.dir()))
	}
	return nil
}

// reduce stages the files of the task's range of partitions.
func (r *attempt) reduce(ctx context.Context) (model.WriteOutput, error) {
	return read.Run(ctx, read.Config{
		Conf: r.Conf, Attempt: r.Attempt, Range: *r.Spec.Range, Sources: r.Sources, Resources: r.resources(r.dir()),
		Fetch:      r.Fetch,
		KeepSchema: r.keepsSchema(), Progress: r.progress,
	})
}

// direct maps the split and then reduces its own map output, which is removed at the end.
func (r *attempt) direct(ctx context.Context) (model.WriteOutput, error) {
	var rows, bytes int64
	out, err := r.mapSplit(ctx, func(n, b int64) {
		rows, bytes = n, b
		r.progress(rows, bytes, 0)
	})
	if err != nil {
		return model.WriteOutput{}, err
	}
	const here = "here" // the only source is on the disk of this process; the network is not used
	res, err := read.Run(ctx, read.Config{
		Conf: r.Conf, Attempt: r.Attempt, Resources: r.resources(filepath.Join(r.dir(), "merge")),
		Fetch: fetch.Options{FS: r.FS, HostID: here}, KeepSchema: r.keepsSchema(), Input: r.namingInput(),
		Range:    model.ReduceRange{Hi: uint32(r.Conf.Partitioning.NumBuckets()), Rows: out.Rows, Bytes: out.Bytes},
		Sources:  []model.MapSource{{Attempt: r.Attempt, HostID: here, Segments: out.Segments}},
		Progress: func(_, _, files int64) { r.progress(rows, bytes, files) },
		Drained:  func() error { return r.FS.RemoveAll(r.dir()) },
	})
	if err != nil {
		return model.WriteOutput{}, errors.Join(ownOutput(err), r.FS.RemoveAll(r.dir()))
	}
	res.InRows = out.InRows
	res.InBytes = out.InBytes
	res.Hash = out.Hash
	res.EmptyText = out.EmptyText
	res.Filtered, res.Deleted = out.Filtered, out.Deleted
	res.BadFiles = out.BadFiles
	res.BadRecords = out.BadRecords
	res.Corrected = out.Corrected
	res.Spills += out.Spills
	res.SpilledBytes += out.SpilledBytes
	return res, nil
}

// fuse maps the split and writes output files without a map output.
func (r *attempt) fuse(ctx context.Context) (model.WriteOutput, error) {
	var now struct {
		sync.Mutex // reading and writing report in different goroutines
		model.Progress
		written int64 // rows
	}
	report := func(set func(p *model.Progress)) {
		now.Lock()
		defer now.Unlock()
		set(&now.Progress)
		rows := now.Rows
		if r.Conf.Partitioning.Parts > 0 { // half of the work follows when all rows are read
			rows = (rows + now.written) / 2
		}
		r.progress(rows, now.Bytes, now.Files)
	}
	c, err := r.mapping(ctx, func(rows, bytes int64) { report(func(p *model.Progress) { p.Rows, p.Bytes = rows, bytes }) })
	if err != nil {
		return model.WriteOutput{}, err
	}
	c.KeepSchema = r.keepsSchema()
	c.SliceRows = r.Spec.Split.SliceRows
	if c.SliceRows > 0 && r.Conf.Partitioning.Numbered() { // its slices have the same {task}
		slice := model.ReduceRange{Slice: r.Spec.Split.Slice, Slices: model.MaxSlices}
		c.Conf.Spec.FileName = r.Conf.FileNameOf(r.Spec.Task.Index, &slice)
	}
	// On a cluster an earlier attempt may still run, and remove the files that this one would take over.
	c.Varies = c.Varies || r.Conf.Grouped
	c.Written = func(rows, _, files int64) { report(func(p *model.Progress) { now.written, p.Files = rows, files }) }
	c.Input = r.namingInput()
	out, err := write.Fuse(ctx, c)
	if err != nil {
		return model.WriteOutput{}, errors.Join(err, r.FS.RemoveAll(r.dir()))
	}
	if r.Spec.Split.Slice > 0 {
		out.Values = 0 // the first slice counts the partition
	}
	return out, nil
}

// keepsSchema reports whether the task writes a file even if it has no rows. As in Spark, the first task does. If
// columns became directories, the file stands for the whole output, and no other task may have rows.
func (r *attempt) keepsSchema() bool {
	if r.namingInput() != "" { // an input also gets its file if a condition leaves none of its rows
		return len(r.Conf.Partitioning.PartitionBy) == 0
	}
	hasRows := r.Spec.Range != nil && r.Spec.Range.Rows > 0
	if r.Spec.Task.Index > 0 || hasRows || !r.Conf.KeepsSchema(&r.Conf.Partitioning) {
		return false
	}
	alone := !r.Conf.Spec.NoShuffle || r.Spec.Split == nil || len(r.Spec.Split.Chunks) == 0
	return len(r.Conf.Partitioning.PartitionBy) == 0 || alone
}

// ownOutput changes the type of a failed fetch in a direct task: no map output of another task is lost, so only this
// task must run again.
func ownOutput(err error) error {
	var f *model.Failure
	if !errors.As(err, &f) || f.Reason != model.ReasonFetchFailed {
		return err
	}
	return model.Failf(model.ReasonIO, "reading the map output of the same attempt: %w", err)
}

// progress reports the progress of this attempt.
func (r *attempt) progress(rows, bytes, files int64) {
	if r.Progress != nil {
		r.Progress(model.Progress{Attempt: r.Attempt, Rows: rows, Bytes: bytes, Files: files})
	}
}
