package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// query starts the SQL of the program on the tables and returns its result, whose files are below dir. The query
// continues while the result is read.
func (r *attempt) query(ctx context.Context, dir string, in *tableSet) (*result, error) {
	if r.DuckDB == nil {
		return nil, model.Failf(model.ReasonUser, "executor %s on host %s runs no queries: %w", r.Executor, r.Host,
			duckdb.ErrMissing)
	}
	results := filepath.Join(dir, "result")
	if err := r.FS.MkdirAll(results); err != nil {
		return nil, err
	}
	out := filepath.Join(results, "files") // DuckDB creates it
	limits := duckdb.Limits{
		Threads: r.Threads, Memory: r.queryMemory(), TempDir: filepath.Join(dir, "duckdb"), Writable: results,
		Now: r.Program.Now, TimeZone: r.Program.TimeZone,
	}
	if r.ScratchFree != nil {
		limits.TempBytes = max(r.ScratchFree(), 1)
	}
	var views []string
	for _, t := range in.tables {
		limits.Allowed = append(limits.Allowed, t.files...)
		for _, p := range t.parts {
			limits.Allowed = append(limits.Allowed, p.path)
		}
		views = append(views, t.view())
	}
	rows := "FROM " + duckdb.Query(r.Program.SQL)
	if r.copiesResult() {
		// DuckDB writes a column as required if it knows that the result has no nulls there. Pages of such a column cannot be
		// copied to a file in which it is nullable. This table has no rows, but its statistics still count a row of nulls.
		const none = "__sluice_none"
		views = append(views, fmt.Sprintf("CREATE TABLE %s AS %s LIMIT 0", none, rows), "INSERT INTO "+none+" DEFAULT VALUES",
			"DELETE FROM "+none)
		rows += " UNION ALL FROM " + none
	}
	last := fmt.Sprintf("COPY (%s) TO %s (FORMAT parquet, %s, FILE_SIZE_BYTES %d, RETURN_STATS)", rows,
		duckdb.Literal(out), r.encoding(), resultFileBytes)
	r.Buffers.Shrink(0)
	debug.FreeOSMemory() // this process must be small while DuckDB runs
	return r.startResult(ctx, out, func(ctx context.Context) ([]byte, error) {
		rows, err := r.DuckDB.Run(ctx, limits, views, last)
		if err != nil && ctx.Err() == nil {
			err = markUnreached(r.queryError(err), err, limits.Allowed, dir)
		}
		return rows, err
	})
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
// decoding them. Then their rows are not hashed.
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

// view returns the statement that makes the table visible to a query.
func (t *table) view() string {
	names := strings.Join(lists.Of(t.columns, duckdb.Name), ", ")
	var scans []string
	if len(t.files) > 0 {
		scans = append(scans,
			fmt.Sprintf("SELECT %s FROM read_parquet(%s, hive_partitioning=false)", names, duckdb.List(t.files)))
	}
	for _, p := range t.parts { // DuckDB skips the other row groups
		scans = append(scans,
			fmt.Sprintf("SELECT %s FROM read_parquet(%s, hive_partitioning=false, file_row_number=true) WHERE file_row_number BETWEEN %d AND %d",
				names, duckdb.Literal(p.path), p.from, p.to-1))
	}
	rows := fmt.Sprintf("SELECT %s FROM (%s)", cmp.Or(t.choose, "*"), strings.Join(scans, " UNION ALL "))
	return "CREATE VIEW " + duckdb.Name(t.name) + " AS FROM " + duckdb.Query(rows)
}

// The process of DuckDB uses up to 50 MB more than its limit.
const (
	duckdbOwnBytes = 64 << 20
	minQueryBytes  = 64 << 20
)

// The result of a query is written while the query runs, with a part of the attempt's memory.
const resultShare = 4

// queryMemory is DuckDB's memory limit. The attempts of a process have half of its memory limit, and the other half is
// for what a process needs to read and write rows. Writing the result of a query takes less of that, so DuckDB gets a
// part.
func (r *attempt) queryMemory() int64 {
	return max(r.MemoryBytes+r.MemoryBytes/2-r.MemoryBytes/resultShare-duckdbOwnBytes, minQueryBytes)
}

// queryError returns the failure for an error of DuckDB.
func (r *attempt) queryError(err error) error {
	var e *duckdb.Error
	switch {
	case errors.As(err, &e) &&
		(strings.Contains(e.Message, "No space left on device") || strings.Contains(e.Message, "max_temp_directory_size")):
		return model.Failf(model.ReasonDiskFull, "%s: the query needs more space in --temp-dir: %w", r.label(), err)
	case errors.As(err, &e) && e.Kind == "Out of Memory":
		return r.failed("the query needs more than %s of memory: %s (%w)", model.Size(r.queryMemory()),
			memoryAdvice(r.Program.SQL, r.divides()), err)
	case errors.As(err, &e):
		return r.failed("the query failed: %s", e.At(r.Program.SQL))
	case killed(err):
		return model.Failf(model.ReasonOutOfMemory,
			"%s: the system has ended DuckDB, probably because the machine has no free memory: %w", r.label(), err)
	}
	return model.Failf(model.ReasonIO, "%s: %w", r.label(), err)
}

// divides reports whether more tasks would have fewer rows each.
func (r *attempt) divides() bool {
	return r.Spec.Range != nil && len(r.Reads) > 0 && r.Reads[0].Conf.Partitioning.NumBuckets() > 1
}

// keeping finds the aggregates that keep all values of a group in memory. DuckDB does not write their states to disk.
var keeping = regexp.MustCompile(`(?i)\b(median|mad|mode|quantile\w*|percentile_\w+)\b`)

// memoryAdvice returns what helps if a query needs more memory. divided states that several tasks can run it.
func memoryAdvice(sql string, divided bool) string {
	advice := "raise --memory-limit"
	if divided {
		advice += ", or divide the rows among more tasks with -n"
	}
	switch name := strings.ToLower(keeping.FindString(sql)); name {
	case "":
	case "mode":
		advice += "; mode keeps all values of a group in memory, and approx_top_k does not"
	default:
		advice += "; " + name + " keeps all values of a group in memory, and approx_quantile does not"
	}
	return advice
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
