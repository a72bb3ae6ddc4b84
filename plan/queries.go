package plan

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/newfiles"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/plan/output/refill"
	"github.com/sluice-engine/sluice/plan/query/stages"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// bindQueries surveys the inputs and the result of a job with queries. DuckDB binds them to files without rows in dir.
func (r *Request) bindQueries(ctx context.Context, fsys vfs.FS, dir string, job compiled.Job,
	key refill.Key) (*stages.Queries, error) {
	return r.bindQueriesTo(ctx, fsys, dir, job, key, nil)
}

// bindQueriesTo is bindQueries with stages.Config.Later.
func (r *Request) bindQueriesTo(ctx context.Context, fsys vfs.FS, dir string, job compiled.Job, key refill.Key,
	later *newfiles.Later) (*stages.Queries, error) {
	taskSize, err := testTaskSize()
	if err != nil {
		return nil, err
	}
	db, err := r.DuckDB()
	if err != nil {
		return nil, err
	}
	var notes model.Notes
	if !job.StagesResult() { // otherwise the job that writes the result selects its rows
		job, notes = key.RestrictQuery(job)
	}
	threads := r.Threads
	if r.Cluster {
		threads = r.ClusterThreads
	}
	// A job that continues a staged result is not repeated if a single task runs out of memory.
	alwaysStaged := (r.Memory > 0 && r.Execution == model.ExecutionStaged) || later != nil
	q, err := stages.Look(ctx, stages.Config{
		FS: fsys, DuckDB: db, TempDir: dir, Threads: max(threads, r.Slots), Memory: r.Memory, SlotMemory: r.SlotMemory,
		Divide: alwaysStaged || taskSize > 0 || job.Outgrown, TaskBytes: int64(taskSize),
		Now: time.Now().UTC(), Later: later,
	}, job)
	if errors.Is(err, stages.ErrOtherList) {
		return nil, errOutdated
	}
	if err != nil || q.Result.Nothing != "" {
		return q, err
	}
	if err := guard.ZoneOfQueries(ctx, fsys, q.Result, q.Inputs()); err != nil {
		return nil, err
	}
	q.Notes = append(q.Notes, notes...)
	q.Result = r.withRowGroups(q.Result)
	return q, nil
}

// withRowGroups returns the survey of a result with the row groups for which the tasks have the memory.
func (r *Request) withRowGroups(result *survey.Survey) *survey.Survey {
	if r.Memory > 0 {
		return result.WithGroupsForProcess(r.Memory)
	}
	return result.WithGroupsForAttempts(r.SlotMemory)
}

// taskSizeEnv is the variable with which tests divide queries on small data.
const taskSizeEnv = "SLUICE_TEST_TASK_SIZE"

// testTaskSize returns the size of the tasks of queries that a test has set, or 0.
func testTaskSize() (model.Size, error) {
	text := os.Getenv(taskSizeEnv)
	if text == "" {
		return 0, nil
	}
	size, err := model.ParseSize(text)
	if err != nil {
		return 0, model.Failf(model.ReasonUser, "%s=%s: %w", taskSizeEnv, text, err)
	}
	return size, nil
}
