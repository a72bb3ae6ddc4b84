package schemas

import (
	"cmp"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// Table is what a table specifies for the rows that a job adds to it, apart from their columns.
type Table struct {
	// PartitionBy names the partition fields, and Fields has the source and the transform of each. KeepColumns states
	// that the files contain the source columns, too.
	PartitionBy []string
	Fields      []model.PartitionField
	KeepColumns bool
	// Defaults are the values of the leaves that new rows lack. Omitted are the columns that new rows lack even if the
	// input has them. Lengths are the limits for texts.
	Defaults []model.LeafDefault
	Omitted  []string
	Lengths  []model.LeafLength
	// Derived are the rules, such as day(ts), by which tasks compute partition columns.
	Derived []string
}

// ToTable returns the fields of model.JobConf.ToTable that determine how the input is read; nil unless the job adds new
// rows to a table.
func (s *Schema) ToTable() *model.TableWriting {
	if s.Table == nil {
		return nil
	}
	return &model.TableWriting{Defaults: s.Table.Defaults, Omitted: s.Table.Omitted,
		Lengths: s.Table.Lengths, Derived: s.Table.Derived, HasDeletes: s.marked}
}

// RulesForRows returns what a table of any kind specifies for the reading of the input; nil for other outputs.
func (s *Schema) RulesForRows() *model.TableWriting {
	return cmp.Or(s.ToTable(), s.Dataset.RowRules(s.Columns))
}

// Partitioning returns the partitioner of a job, with the partitions of the table if the job adds rows to one.
func (s *Schema) Partitioning(job *compiled.Job) model.Partitioning {
	p := job.Partitioning()
	if s.Table != nil && len(s.Table.Fields) > 0 {
		named := *job
		named.PartitionBy, named.WritePartitionColumns = s.Table.PartitionBy, s.Table.KeepColumns
		p = named.Partitioning()
		p.Fields = s.Table.Fields
	}
	p.NullIfEmpty = s.nullIfEmpty(job, &p)
	if job.Replaces == compiled.ReplaceNothing { // a value must not get a second directory
		for i := range s.Directories {
			p.Spelled = append(p.Spelled, s.Directories[i].Spelled...)
		}
	}
	return p
}

// dropMetadata removes the metadata of the input, which the files of a table do not have, except for the mark of the
// calendar. It refuses columns whose numbers would lose their meaning without them.
func (c *completion) dropMetadata() error {
	refuse := func(column, what string) error {
		return model.Failf(model.ReasonUser,
			"column %q has %s, for which a table has no type: convert the column in the input, or %s",
			column, what, c.Purpose.LeaveOut("it"))
	}
	if column, unit := filemeta.NewTarget(c.out.Reading(), c.out.KeyValue).AnyUnit(); unit != "" {
		return refuse(column, unit)
	}
	for _, f := range filemeta.Meanings(c.out.KeyValue) {
		if _, periods := textvalue.IsPeriod(f); periods {
			return refuse(f.Name, "periods of pandas")
		}
	}
	c.out.KeyValue = c.out.Input.Metadata.ForTable()
	c.out.Target = filemeta.NewTarget(c.out.Reading(), nil)
	return nil
}
