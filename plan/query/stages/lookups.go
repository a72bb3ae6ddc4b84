package stages

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/query"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/write"
	"github.com/sluice-engine/sluice/storage/unsynced"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// This file gives the DuckDB of the plan the rows of lookup tables.

// lookupMemory is the memory with which a lookup table is copied.
const lookupMemory = 64 << 20

// lookups are the inputs of a step that are small enough for the plan to read them.
type lookups struct {
	queries *Queries
	uses    []query.Use
}

// lookupsOf returns the lookup tables of a step, with all files that it needs of them.
func (j *Queries) lookupsOf(ctx context.Context, s *step) (l lookups, err error) {
	if l.queries, err = newQueries(ctx, j.config, j.job, j.output, nil, j.conditions()); err != nil {
		return l, err
	}
	for _, u := range s.division.Tables {
		if j.inputs[u.Name] == nil || u.Name == j.feed.Input {
			continue
		}
		t, err := l.queries.lookAtInput(ctx, u.Name)
		if err != nil {
			return l, err
		}
		if l.queries.usedBytes(t, u.Columns) <= maxWholeToDivide {
			l.uses = append(l.uses, u)
		}
	}
	return l, nil
}

func (l *lookups) names() []string {
	return lists.Of(l.uses, func(u query.Use) string { return u.Name })
}

// write copies the tables with some names to Parquet files, and returns these with the statements that make views.
func (l *lookups) write(ctx context.Context, names []string) (paths, views []string, err error) {
	for _, u := range l.uses {
		if !slices.Contains(names, u.Name) {
			continue
		}
		own, err := l.copyRows(ctx, &u)
		if err != nil {
			return nil, nil, fmt.Errorf("input %s: %w", u.Name, err)
		}
		rows := fmt.Sprintf("SELECT %s FROM read_parquet(%s, hive_partitioning=false, can_have_nan=true)",
			cmp.Or(u.Select, "*"), duckdb.List(own))
		paths = append(paths, own...)
		views = append(views, "CREATE VIEW "+duckdb.Name(u.Name)+" AS FROM "+duckdb.Query(rows))
	}
	return paths, views, nil
}

// copyRows writes the used columns of a table with the reader of a task, and returns the paths of the files.
func (l *lookups) copyRows(ctx context.Context, u *query.Use) (paths []string, err error) {
	j := l.queries
	job := j.inputJob(u.Name)
	job.Select = u.Columns
	in, err := j.inputs[u.Name].WithJob(ctx, job)
	if err != nil {
		return nil, err
	}
	p, err := in.Tasks("lookup", "lookup", 1, model.ExecutionStaged)
	if err != nil {
		return nil, err
	}
	conf, all := p.Conf, model.Split{}
	conf.Execution = model.ExecutionFused
	if conf.StagingDir, err = os.MkdirTemp(j.config.TempDir, "lookup-"); err != nil {
		return nil, err
	}
	for _, s := range p.Splits {
		all.Chunks = append(all.Chunks, s.Chunks...)
	}
	source, err := files.New(files.Config{FS: j.config.FS, Conf: &conf, Split: all, Threads: 1, MemoryBytes: lookupMemory})
	if err != nil {
		return nil, err
	}
	local := resources.Resources{FS: unsynced.FS{FS: vfs.OS}, Dir: conf.StagingDir + ".spill", MemoryBytes: lookupMemory}
	_, err = write.Fuse(ctx, write.Config{Conf: conf, Source: source, Resources: local, KeepSchema: true})
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(conf.StagingDir)
	for _, e := range entries {
		if !e.IsDir() && !strings.Contains(e.Name(), "manifest") {
			paths = append(paths, filepath.Join(conf.StagingDir, e.Name()))
		}
	}
	return paths, err
}
