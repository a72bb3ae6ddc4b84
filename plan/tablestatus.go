package plan

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/publish/readlist"
	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/landing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// listedTable is a table with its read list.
type listedTable struct {
	snapshot *table.Snapshot
	dir      string
	list     *readlist.List // nil if the table has none
}

// readListed reads the table and its list. It fails if a job would refuse the list.
func (o tableOutput) readListed(ctx context.Context, fsys vfs.FS, spec *model.JobSpec,
	options table.ReadOptions) (*listedTable, error) {
	s, err := o.Snapshot(ctx, fsys, spec, options)
	if err != nil {
		return nil, err
	}
	l := &listedTable{snapshot: s, dir: landing.TableDir(s, spec.ReadList)}
	l.list, err = landing.LoadOfTable(ctx, fsys, spec.Out, l.dir, s)
	return l, err
}

func (o tableOutput) statusOfInput(ctx context.Context, fsys vfs.FS,
	spec *model.JobSpec) (*landing.InputStatus, error) {
	l, err := o.readListed(ctx, fsys, spec, table.ReadOptions{NoFiles: true})
	if err != nil {
		return nil, err
	}
	return landing.DescribeInput(ctx, fsys, spec.Out, l.list, spec.Input[0])
}

// status describes the table and its list. The rows are known only if the table has no deletes.
func (o tableOutput) status(ctx context.Context, fsys vfs.FS, spec *model.JobSpec) (*status.Output, error) {
	l, err := o.readListed(ctx, fsys, spec, table.ReadOptions{})
	if err != nil {
		return nil, err
	}
	s := landing.Describe(spec.Out, l.dir, l.list)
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
	return s, nil
}
