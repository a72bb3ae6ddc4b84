package survey

import (
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/settings"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/model"
)

// Table describes the table to which a job commits its files.
type Table struct {
	// Snapshot is the state on which the commit is based, with the schema that the table has afterwards.
	Snapshot *table.Snapshot
	// Fields are those in the new files.
	Fields []table.Field
	// RewrittenFields are those in the files that replace files with lost rows. As in a compaction, they include the
	// columns of row ids.
	RewrittenFields []table.Field
	// Added are the columns that the job adds to the table; all if it creates the table.
	Added []string
	// Defined states that the job creates the table, or adds columns or nested fields to it.
	Defined bool
	// Sorted reports that the job sorts by the order of the table. Orders has the direction of each sort column.
	Sorted bool
	Orders []model.SortOrder
	// Properties are set by the commit. They store the forms of text for later jobs.
	Properties map[string]string
	// Files is what the job follows of the table's settings for row groups and Bloom filters.
	Files settings.Files

	// Opened is the table that the plan has read, or nil. The commit uses it, and so reads less again.
	Opened table.Table
	// Rewritten are the files of a compaction. Partitions has the partition for each directory of its new files, and
	// Later counts the files that it leaves to the next job.
	Rewritten  []*table.File
	Partitions map[string]table.Partition
	Later      int64
}

// minTargetBytes is the least file size that jobs accept.
const minTargetBytes = 64 << 10

// configure makes the tasks of a job write the files of the table.
func (t *Table) configure(conf *model.JobConf) error {
	writing, err := tableschema.Writing(t.Fields)
	if err != nil {
		return err
	}
	if conf.ToTable != nil {
		writing.Defaults, writing.Omitted = conf.ToTable.Defaults, conf.ToTable.Omitted
		writing.Lengths, writing.Derived = conf.ToTable.Lengths, conf.ToTable.Derived
		writing.HasDeletes = conf.ToTable.HasDeletes
	}
	writing.PlainNames = t.Snapshot.PlainNames
	conf.ToTable = writing
	if t.Orders != nil {
		conf.SortOrders = t.Orders
	}
	t.configureFiles(conf)
	return nil
}
