package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// query starts the SQL of the program on the tables and returns its result, whose files are below dir. A query that
// cannot be halved continues while the result is read.
func (r *attempt) query(ctx context.Context, dir string, in *tableSet) (*result, error) {
	if r.DuckDB == nil {
		return nil, model.Failf(model.ReasonUser, "executor %s on host %s runs no queries: %w", r.Executor, r.Host,
			duckdb.ErrMissing)
	}
	q := r.newRunning(dir, in)
	if err := r.FS.MkdirAll(q.limits.Writable); err != nil {
		return nil, err
	}
	r.Buffers.Shrink(0)
	r.releaseHeap()
	out := filepath.Join(q.limits.Writable, "files")
	run := func(ctx context.Context) ([]resultFile, error) { return q.copyTo(ctx, out, allRows) }
	if r.canHalve() {
		run = func(ctx context.Context) ([]resultFile, error) { return q.inHalves(ctx, out) }
	}
	res, err := r.startResult(ctx, out, run, q.explain)
	if res == nil && q.ranOut && !r.canHalve() && !r.Program.Tentative && q.economize() { // with a result it still runs
		if err := r.FS.RemoveAll(out); err != nil {
			return nil, err
		}
		return r.startResult(ctx, out, run, q.explain)
	}
	return res, err
}

// running is a query on the tables of a task.
type running struct {
	*attempt
	dir    string
	in     *tableSet
	limits duckdb.Limits
	// ranOut states that the last run has had too little memory, and exceeded that DuckDB has not noticed it.
	ranOut, exceeded bool
	oneKey           bool // its rows have had one route
}

func (r *attempt) newRunning(dir string, in *tableSet) *running {
	q := &running{attempt: r, dir: dir, in: in, limits: duckdb.Limits{
		Threads: r.Threads, Memory: r.queryMemory(), TempDir: filepath.Join(dir, "duckdb"),
		Writable: filepath.Join(dir, "result"), Now: r.Program.Now, TimeZone: r.Program.TimeZone,
	}}
	for _, t := range in.tables {
		q.limits.Allowed = append(q.limits.Allowed, t.files...)
		for _, p := range t.parts {
			q.limits.Allowed = append(q.limits.Allowed, p.path)
		}
	}
	return q
}

// economize makes the next runs slower and smaller: each thread has buffers of its own, and with a lower limit DuckDB
// spills what it can. It returns false if it has done so already.
func (q *running) economize() bool {
	if q.limits.Settings != nil {
		return false
	}
	q.limits.Threads = 1
	q.limits.Settings = []string{"SET enable_external_file_cache=false"}
	if q.exceeded {
		q.limits.Memory = max(q.limits.Memory/2, minQueryBytes)
	}
	return true
}

// run runs a statement in a new process, and returns its rows.
func (q *running) run(ctx context.Context, setup []string, last string) ([]byte, error) {
	l := q.limits
	if q.ScratchFree != nil {
		l.TempBytes = max(q.ScratchFree(), 1)
	}
	var end func()
	l.Exceeds, end = q.MemoryLimit.watch(q.residentBytes())
	defer end()
	rows, err := q.DuckDB.Run(ctx, l, setup, last)
	q.ranOut, q.exceeded = lacksMemory(err), errors.Is(err, duckdb.ErrResident)
	if left := q.FS.RemoveAll(l.TempDir); left != nil {
		return nil, errors.Join(err, left)
	}
	return rows, err
}

// copyTo runs the query on some rows, and writes its result to a directory, which DuckDB creates.
func (q *running) copyTo(ctx context.Context, out string, of routes) ([]resultFile, error) {
	views := lists.Of(q.in.tables, func(t table) string { return t.view(of) })
	rows := "FROM " + duckdb.Query(q.Program.SQL)
	if q.copiesResult() {
		// DuckDB writes a column as required if it knows that the result has no nulls there. Pages of such a column cannot be
		// copied to a file in which it is nullable. This table has no rows, but its statistics still count a row of nulls.
		const none = "__sluice_none"
		views = append(views, fmt.Sprintf("CREATE TABLE %s AS %s LIMIT 0", none, rows), "INSERT INTO "+none+" DEFAULT VALUES",
			"DELETE FROM "+none)
		rows += " UNION ALL FROM " + none
	}
	stats, err := q.run(ctx, views, fmt.Sprintf("COPY (%s) TO %s (FORMAT parquet, %s, FILE_SIZE_BYTES %d, RETURN_STATS)",
		rows, duckdb.Literal(out), q.encoding(), resultFileBytes))
	if err != nil {
		return nil, err
	}
	var files []resultFile
	if err := json.Unmarshal(stats, &files); err != nil {
		return nil, model.Failf(model.ReasonInternal, "%s: DuckDB did not report the files of its result: %w", q.label(), err)
	}
	return files, nil
}

// Sizes of the row groups in a result that is copied, in rows. DuckDB collects one with each thread, so a large one
// needs memory.
const (
	smallGroup      = 122880 // DuckDB's default
	largeGroup      = 4 * smallGroup
	largeGroupBytes = 512 << 20 // of memory for each thread
	// repeats is how often a value must occur in a row group, on average, for a dictionary. DuckDB's default is 5, which
	// takes more time to find out than it saves in space.
	repeats = 16
)

// copiesResult reports whether the row groups of the result become those of the output or of the shuffle, without
// decoding them.
func (r *attempt) copiesResult() bool {
	c := &r.Conf
	p := &c.Partitioning
	unpartitioned := r.Spec.Kind != model.TaskMap && p.Kind == model.PartitionNone
	return c.Verbatim && (unpartitioned || p.RowGroups) &&
		len(c.SortBy) == 0 && !c.RecordOutput() &&
		c.Spec.MaxRowsPerFile == 0 && len(c.Spec.BloomFilter) == 0 && !c.ToTable.ShapesGroups()
}

// encoding returns the options of COPY for the codec and the size of row groups.
func (r *attempt) encoding() string {
	if !r.copiesResult() {
		return fmt.Sprintf("COMPRESSION snappy, DICTIONARY_SIZE_LIMIT %d, WRITE_BLOOM_FILTER false", smallGroup/repeats)
	}
	rows := smallGroup
	if r.MemoryBytes/int64(max(r.Threads, 1)) >= largeGroupBytes {
		rows = largeGroup
	}
	codec := map[string]string{"none": "uncompressed", "lz4": "lz4_raw"}[r.Conf.Codec]
	options := fmt.Sprintf("COMPRESSION %s, ROW_GROUP_SIZE %d, DICTIONARY_SIZE_LIMIT %d, WRITE_BLOOM_FILTER false",
		cmp.Or(codec, r.Conf.Codec), rows, rows/repeats)
	if level := r.Conf.Spec.CompressionLevel; level != 0 && r.Conf.Codec == "zstd" {
		options += fmt.Sprintf(", COMPRESSION_LEVEL %d", level)
	}
	return options
}

// scanOptions are the options of read_parquet. Most writers leave NaN out of the bounds of a row group, and DuckDB
// would skip a condition that all values between the bounds meet.
const scanOptions = "hive_partitioning=false, can_have_nan=true"

// stored returns the query for the rows in the files of the table.
func (t *table) stored() string {
	names := strings.Join(lists.Of(t.columns, duckdb.Name), ", ")
	var scans []string
	if len(t.files) > 0 {
		scans = append(scans, fmt.Sprintf("SELECT %s FROM read_parquet(%s, %s)", names, duckdb.List(t.files), scanOptions))
	}
	for _, p := range t.parts { // DuckDB skips the other row groups
		scans = append(scans, fmt.Sprintf(
			"SELECT %s FROM read_parquet(%s, %s, file_row_number=true) WHERE file_row_number BETWEEN %d AND %d",
			names, duckdb.Literal(p.path), scanOptions, p.from, p.to-1))
	}
	return strings.Join(scans, " UNION ALL ")
}

// view returns the statement that makes some rows of the table visible to a query.
func (t *table) view(of routes) string {
	rows := fmt.Sprintf("SELECT %s FROM (%s)%s", cmp.Or(t.choose, "*"), t.stored(), of.where(t))
	return "CREATE VIEW " + duckdb.Name(t.name) + " AS FROM " + duckdb.Query(rows)
}

// lacksScratch reports whether DuckDB has failed because it could not spill.
func lacksScratch(err error) bool {
	e, ok := errors.AsType[*duckdb.Error](err)
	return ok && (strings.Contains(e.Message, "No space left on device") ||
		strings.Contains(e.Message, "max_temp_directory_size"))
}

// lacksMemory reports whether DuckDB has failed for memory, by its own account, by ours or by that of the system.
func lacksMemory(err error) bool {
	e, ok := errors.AsType[*duckdb.Error](err)
	return (ok && e.Kind == "Out of Memory" && !lacksScratch(err)) || errors.Is(err, duckdb.ErrResident) || killed(err)
}

// explain returns the failure for an error of a run.
func (q *running) explain(err error) error {
	e, isDuckDB := errors.AsType[*duckdb.Error](err)
	switch {
	case errors.As(err, new(*model.Failure)):
		return err
	case lacksScratch(err):
		return model.Failf(model.ReasonDiskFull, "%s: the query needs more space in --temp-dir: %w", q.label(), err)
	case lacksMemory(err) && q.Program.Tentative:
		return model.Outgrown(err)
	case killed(err):
		return model.Failf(model.ReasonOutOfMemory,
			"%s: the system has ended DuckDB, probably because the machine has no free memory: %w", q.label(), err)
	case lacksMemory(err):
		return q.failed("the query needs more than %s of memory%s: %s (%w)", model.Size(q.residentBytes()>>20<<20),
			q.whyWhole(), memoryAdvice(q.Program.SQL), err)
	case isDuckDB:
		if path := removedFile(e, q.limits.Allowed); path != "" {
			return q.failed("%s was removed after the job was planned: run the job again", path)
		}
		failure := q.failed("the query failed: %s", model.Phrase{Text: e.At(q.Program.SQL), Values: model.ValuesOf(e)})
		return markUnreached(failure, err, q.limits.Allowed, q.dir)
	}
	return model.Failf(model.ReasonIO, "%s: %w", q.label(), err)
}

// whyWhole returns why the rows of a query that has run out of memory are not divided further.
func (q *running) whyWhole() string {
	switch {
	case q.oneKey:
		return " for the rows of one key, which must stay together"
	case q.Program.Undivided != "":
		return " in one task, because " + q.Program.Undivided
	}
	return ""
}

// killed reports whether a signal has ended the process that no attempt sends before its own end.
func killed(err error) bool {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return false
	}
	status, ok := exit.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGKILL
}
