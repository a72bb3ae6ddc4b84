// Package keep keeps tables and directories in shape, by ordinary compactions.
//
// A round finds the tables (targets.go), examines each (examine.go), leaves out what is excluded or belongs to another
// table (exclude.go, shared.go), and runs the jobs that are due (jobs.go).
//
// It changes no table itself, except that it ends dead compactions as gc does, and removes orphan files (orphans.go).
// Nothing is stored: when a table is due follows from the times of its commits and files. What a Keeper remembers only
// saves requests and repeated messages.
//
// It is internal to Sluice. Programs use package client.
package keep

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/series"
	"github.com/sluice-engine/sluice/storage/stores"
)

// DefaultOlderThan is the default of Options.OlderThan.
const DefaultOlderThan = 24 * time.Hour

// Options select what is kept, and how.
type Options struct {
	// Targets are directories or URLs, with plain files or a Delta table, and patterns for the tables in Job.Catalog, such
	// as "table:sales.*". In a pattern * stands for any text, also for further namespaces, and ? for one character.
	Targets []string
	// Exclude leaves out the tables, directories and subdirectories that match such a pattern.
	Exclude []string
	// Job has the options of the compactions, such as Catalog, ExpireSnapshots, CompactAfter and TargetFileSize. An expiry
	// applies only to tables, and includes CleanLog. FileBuckets is "keep" unless it is set.
	Job model.JobSpec
	// MaxBytes and MaxTime limit what a round starts; 0 means no limit. The partition that has waited longest is
	// compacted whatever its size is.
	MaxBytes model.Size
	MaxTime  time.Duration
	// OlderThan is the time after which the files of a dead compaction are removed; 0 means a day, and a negative time at
	// once.
	OlderThan time.Duration
	// DryRun only examines the tables. It needs only the right to read.
	DryRun bool
}

// Config is what a Keeper needs from its process.
type Config struct {
	// Run runs one job, in this process or on a cluster.
	Run series.RunFunc
	// OnCluster states that Run submits its job to a cluster. It is then called for several tables at a time.
	OnCluster bool
	// Memory is the memory limit of the process.
	Memory int64
	// Interval is the time between two rounds, from which the pause after a failure follows; 0 for a single round.
	Interval time.Duration
	// Each, which may be nil, is called with each table as soon as the round has done with it, by one
	// goroutine at a time.
	Each func(*Table)
	// Warn, which may be nil, is called with Round.NoteDetails before the first job of each round.
	Warn func(model.Notes)
	// OpenStores replaces the object stores in tests.
	OpenStores func() *stores.Set
}

// Keeper runs rounds, one after the other.
type Keeper struct {
	o        Options
	c        Config
	targets  targets
	memories map[string]*memory // by the name of a table
	rounds   int
	// turn guards the budget, the findings and the memories while tables are worked on. It is free during Config.Run.
	turn sync.Mutex
}

// New checks the options. A mistake in Options.Job is a *model.SpecError.
func New(o Options, c Config) (*Keeper, error) {
	t, err := parseTargets(o)
	if err != nil {
		return nil, err
	}
	if c.OpenStores == nil {
		c.OpenStores = func() *stores.Set { return process.OpenStores(c.Memory) }
	}
	o.OlderThan = max(cmp.Or(o.OlderThan, DefaultOlderThan), 0)
	k := &Keeper{o: o, c: c, targets: t, memories: map[string]*memory{}}
	example := k.jobFor("/table", model.TableDelta)
	example.RemoveOrphans = o.Job.RemoveOrphans
	return k, cmp.Or(example.Validate(), model.CheckAges(&example))
}

// jobFor returns the compaction of a table; format is "" for plain files.
func (k *Keeper) jobFor(name string, format model.TableFormat) model.JobSpec {
	s := k.o.Job
	s.Input, s.Out = []string{name}, name
	s.Mode = model.ModeCompact
	s.RemoveOrphans = "" // only the round knows what the other tables list
	s.CompactAfter, s.CompactBusy = cmp.Or(s.CompactAfter, model.DefaultCompactAfter), true
	if !strings.HasPrefix(name, model.TablePrefix) {
		s.Catalog = ""
	}
	if format == "" {
		s.ExpireSnapshots = ""
		// A compaction that merges buckets damages their table, and nobody reads the warning of an unattended one.
		s.FileBuckets = cmp.Or(s.FileBuckets, model.FileBucketsKeep)
	} else {
		s.Replans = model.MaxReplans // after a conflict the next round is the next try
	}
	s.CleanLog = s.ExpireSnapshots != "" && format == model.TableDelta
	s.Normalize()
	return s
}

// Round examines all tables, and runs the jobs that are due. What happens to a table is in the result, also a failure.
// The error is the end of ctx, or a mistake that the first round has found before any job: a target that matches
// nothing, or a catalog that refuses the login.
func (k *Keeper) Round(ctx context.Context) (*Round, error) {
	first := k.rounds == 0
	k.rounds++
	r := &Round{Began: clock.Now(ctx).UTC(), DryRun: k.o.DryRun, Tables: []Table{}}
	names, problems, err := k.targets.resolve(ctx, first)
	if err != nil {
		return nil, err
	}
	r.Problems = problems
	findings, err := k.examineAll(ctx, k.targets.withExcludedTables(names), len(problems) == 0)
	if err != nil {
		return nil, err
	}
	if first {
		if err := k.checkFirst(findings); err != nil {
			return nil, err
		}
	}
	k.scheduleSweeps(ctx, findings)
	if r.NoteDetails, err = k.spareSharedFiles(ctx, findings); err != nil {
		return nil, err
	}
	if len(problems) == 0 {
		r.NoteDetails = append(r.NoteDetails, k.targets.unusedExclusions(names, findings)...)
	}
	r.Warnings = r.NoteDetails.Texts()
	if k.c.Warn != nil {
		k.c.Warn(r.NoteDetails)
	}
	findings = slices.DeleteFunc(findings, func(f *finding) bool { return f.gone != nil || f.optedOut })

	// The order is that of the waiting times, so a limit delays every table for a while, and none for ever.
	slices.SortStableFunc(findings, func(a, b *finding) int { return a.DueSince.Compare(b.DueSince) })
	b := &budget{bytes: int64(k.o.MaxBytes), began: r.Began, time: k.o.MaxTime}
	k.workOnAll(ctx, findings, b)
	for _, f := range findings {
		r.Tables = append(r.Tables, f.Table)
	}
	r.end(clock.Now(ctx).UTC())
	return r, context.Cause(ctx)
}

// checkFirst returns the mistake that the examinations of the first round show.
func (k *Keeper) checkFirst(findings []*finding) error {
	for _, f := range findings {
		switch {
		case f.optedOut:
		case f.gone != nil && k.targets.names(f.Name):
			return model.Failf(model.ReasonUser, "%w", f.gone)
		case restcatalog.IsRefusedLogin(f.err):
			return f.err
		}
	}
	return nil
}
