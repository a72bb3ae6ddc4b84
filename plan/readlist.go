package plan

import (
	"context"
	"errors"

	"github.com/sluice-engine/sluice/dataset/publish/readlist"
	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/landing"
	"github.com/sluice-engine/sluice/plan/listing"
	"github.com/sluice-engine/sluice/plan/newfiles"
	"github.com/sluice-engine/sluice/plan/totable"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Pending reports whether a job that reads only new files has work; see newfiles.Pending.
func Pending(ctx context.Context, fsys vfs.FS, spec model.JobSpec) (_ bool, err error) {
	if !spec.NamesOutTable() {
		pending, err := newfiles.Pending(ctx, fsys, spec, nil)
		if !errors.Is(err, tableformat.ErrDelta) {
			return pending, err
		}
	}
	if spec, err = listing.Absolute(spec); err != nil {
		return false, err
	}
	ref, toTable, err := outputTable(ctx, fsys, &spec)
	if err != nil || !toTable { // the plan refuses an input that is a table
		return err == nil, err
	}
	t, err := locate.Open(fsys, &spec, ref)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, t.Close()) }()
	base, _, err := readOutput(ctx, t, &spec)
	if err != nil {
		return false, err
	}
	return newfiles.Pending(ctx, fsys, spec, &totable.Output{Format: ref.Format, Name: ref.Name, Table: t, Base: base})
}

// listedTable is a table with its read list.
type listedTable struct {
	snapshot *table.Snapshot
	dir      string
	list     *readlist.List // nil if the table has none
}

// readListedTable reads the output of a job; nil if it is no table. It fails if a job would refuse the list.
func readListedTable(ctx context.Context, fsys vfs.FS, spec *model.JobSpec,
	o table.ReadOptions) (_ *listedTable, err error) {
	ref, ok, err := locate.Find(ctx, fsys, spec, spec.Out)
	if !ok || err != nil {
		return nil, err
	}
	t, err := locate.Open(fsys, spec, ref)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, t.Close()) }()
	s, err := t.Read(ctx, o)
	if err != nil {
		return nil, err
	}
	l := &listedTable{snapshot: s, dir: landing.TableDir(s, spec.ReadList)}
	l.list, err = landing.LoadOfTable(ctx, fsys, spec.Out, l.dir, s)
	return l, err
}

// status describes the table and its list. The rows are known only if the table has no deletes.
func (l *listedTable) status(out string) *status.Output {
	s := landing.Describe(out, l.dir, l.list)
	s.Compact = nil
	partitions, counted := map[string]bool{}, true
	for _, f := range l.snapshot.Files {
		partitions[f.Partition.Key] = true
		s.Files++
		s.Bytes += f.Bytes
		s.Rows += f.Rows
		counted = counted && f.Rows >= 0 && len(f.Deletes) == 0
	}
	s.Partitions = int64(len(partitions))
	if !counted {
		s.Rows = -1
	}
	return s
}
