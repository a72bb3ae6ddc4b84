package glue

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	api "github.com/aws/aws-sdk-go-v2/service/glue"
	"github.com/aws/aws-sdk-go-v2/service/glue/types"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Planned returns the table of a job whose output is at a location, or the one that the job is going to create. The
// error is a conflict if the files of the job no longer fit it.
func Planned(ctx context.Context, r *layout.Registration, location string) (*Table, error) {
	c, err := reopen(r.GlueTable)
	if err != nil {
		return nil, err
	}
	t, err := c.read(ctx, r.GlueTable)
	if errors.Is(err, table.ErrNoTable) && r.Creates {
		return c.newTable(r, location)
	}
	if err != nil {
		return nil, err
	}
	fits := t.IsAt(location) && t.CheckOutput() == nil && slices.EqualFunc(t.Keys(), r.Keys, isSame)
	if missing, agree := t.lacks(r.Columns); !fits || !agree || (len(missing) > 0 && !r.Adds) {
		f := model.Failf(model.ReasonConflict, "another program has changed table %s in Glue while the job ran: nothing "+
			"was published; run the job again", t)
		f.Stale = true
		return nil, f
	}
	return t, nil
}

// IsAt reports whether the table is a directory of files at a location.
func (t *Table) IsAt(location string) bool {
	return t.Format == model.TableHive && t.Location == locationOf(location)
}

func isSame(a, b layout.GlueColumn) bool { return a.Name == b.Name && SameType(a.Type, b.Type) }

// lacks returns those of some columns that the table lacks, and reports whether the others have its types.
func (t *Table) lacks(columns []layout.GlueColumn) (missing []layout.GlueColumn, agree bool) {
	own := map[string]string{}
	for _, c := range t.Columns() {
		own[c.Name] = c.Type
	}
	for _, c := range columns {
		if own[c.Name] == "" {
			missing = append(missing, c)
		} else if !SameType(own[c.Name], c.Type) {
			return nil, false
		}
	}
	return missing, true
}

// Define creates the table of a job, or adds its new columns. It may be repeated. The errors are those of Planned.
func Define(ctx context.Context, r *layout.Registration, location string) error {
	for try := 1; ; try++ {
		t, err := Planned(ctx, r, location)
		if err != nil {
			return err
		}
		missing, _ := t.lacks(r.Columns)
		switch {
		case t.Missing:
			_, err = t.catalog.client.CreateTable(ctx, &api.CreateTableInput{CatalogId: orNil(t.Account),
				DatabaseName: &t.Database, TableInput: t.inputWith(nil)})
		case len(missing) > 0:
			_, err = t.catalog.client.UpdateTable(ctx, &api.UpdateTableInput{CatalogId: orNil(t.Account),
				DatabaseName: &t.Database, TableInput: t.inputWith(missing), VersionId: t.stored.VersionId,
				SkipArchive: new(true)}) // a table can have only so many versions
		}
		// Both also follow a call of ours whose answer was lost.
		if code := codeOf(err); (code != alreadyExists && code != overtaken) || try == maxTries {
			return failure("change the table "+t.String(), err)
		}
		if err := clock.Sleep(ctx, pause(try)); err != nil {
			return err
		}
	}
}

// inputWith returns the table with further columns. An update replaces all fields, so this repeats the others.
func (t *Table) inputWith(columns []layout.GlueColumn) *types.TableInput {
	s := &t.stored
	d := *s.StorageDescriptor
	d.Columns = slices.Concat(d.Columns, storedColumns(columns))
	return &types.TableInput{Name: &t.Table, Description: s.Description, Owner: s.Owner, Retention: s.Retention,
		LastAccessTime: s.LastAccessTime, LastAnalyzedTime: s.LastAnalyzedTime, TableType: s.TableType,
		Parameters: s.Parameters, PartitionKeys: s.PartitionKeys, StorageDescriptor: &d}
}

// CheckAdding refuses new columns that a reader of the table would not see.
func (t *Table) CheckAdding() error {
	if t.parameter("spark.sql.sources.schema")+t.parameter("spark.sql.sources.schema.numparts") == "" {
		return nil
	}
	return model.Failf(model.ReasonUser, "Spark keeps the columns of table %s in its properties, too, so Sluice cannot "+
		"add one: use ALTER TABLE in Spark first", t)
}

// Register makes partitions of some directories. It may be repeated.
func (t *Table) Register(ctx context.Context, dirs []string) error {
	action := "add partitions to " + t.String()
	var existing []string
	err := inBatches(ctx, action, dirs, maxCreated, func(batch []string) ([]string, error) {
		answer, err := t.catalog.client.BatchCreatePartition(ctx, &api.BatchCreatePartitionInput{
			CatalogId: orNil(t.Account), DatabaseName: &t.Database, TableName: &t.Table,
			PartitionInputList: lists.Of(batch, t.partitionAt)})
		if err != nil {
			return nil, failure(action, err)
		}
		again, excused, err := t.sortErrors(action, batch, answer.Errors, alreadyExists)
		existing = append(existing, excused...)
		return again, err
	})
	if err != nil {
		return err
	}
	found, err := t.Lookup(ctx, existing)
	for _, dir := range existing {
		if p := found[dir]; err == nil && (p == nil || p.Elsewhere) {
			return model.Failf(model.ReasonUser, "another program has registered the partition %s of table %s at another "+
				"location while the job ran: drop that partition, or set its location to %s", model.Value(dir), t,
				model.Value(t.Location+"/"+dir))
		}
	}
	return err
}

func (t *Table) partitionAt(dir string) types.PartitionInput {
	d := *t.stored.StorageDescriptor // Hive needs all of it
	d.Location = new(t.Location + "/" + dir)
	return types.PartitionInput{Values: t.valuesOf(dir), StorageDescriptor: &d}
}

// Retype gives the partitions in some directories the columns of the table. It may be repeated.
func (t *Table) Retype(ctx context.Context, dirs []string) error {
	dirs, err := t.registeredAmong(ctx, dirs)
	if err != nil {
		return err
	}
	action := "update partitions of " + t.String()
	return inBatches(ctx, action, dirs, maxCreated, func(batch []string) ([]string, error) {
		answer, err := t.catalog.client.BatchUpdatePartition(ctx, &api.BatchUpdatePartitionInput{
			CatalogId: orNil(t.Account), DatabaseName: &t.Database, TableName: &t.Table,
			Entries: lists.Of(batch, func(dir string) types.BatchUpdatePartitionRequestEntry {
				return types.BatchUpdatePartitionRequestEntry{PartitionValueList: t.valuesOf(dir),
					PartitionInput: new(t.partitionAt(dir))}
			})})
		if err != nil {
			return nil, failure(action, err)
		}
		errs := lists.Of(answer.Errors, func(e types.BatchUpdatePartitionFailureEntry) types.PartitionError {
			return types.PartitionError{PartitionValues: e.PartitionValueList, ErrorDetail: e.ErrorDetail}
		})
		again, _, err := t.sortErrors(action, batch, errs, notFound)
		return again, err
	})
}

// registeredAmong returns those of some directories that are the locations of their partitions.
func (t *Table) registeredAmong(ctx context.Context, dirs []string) ([]string, error) {
	found, err := t.Lookup(ctx, dirs)
	return lists.Filter(dirs, func(dir string) bool { return found[dir] != nil && !found[dir].Elsewhere }), err
}

// Drop removes the partitions whose locations are some directories. It may be repeated.
func (t *Table) Drop(ctx context.Context, dirs []string) error {
	dirs, err := t.registeredAmong(ctx, dirs)
	if err != nil {
		return err
	}
	action := "drop partitions of " + t.String()
	return inBatches(ctx, action, dirs, maxDropped, func(batch []string) ([]string, error) {
		answer, err := t.catalog.client.BatchDeletePartition(ctx, &api.BatchDeletePartitionInput{
			CatalogId: orNil(t.Account), DatabaseName: &t.Database, TableName: &t.Table,
			PartitionsToDelete: lists.Of(batch, func(dir string) types.PartitionValueList {
				return types.PartitionValueList{Values: t.valuesOf(dir)}
			})})
		if err != nil {
			return nil, failure(action, err)
		}
		again, _, err := t.sortErrors(action, batch, answer.Errors, notFound)
		return again, err
	})
}

// sortErrors returns the directories of a batch that must be sent again, and those whose error has the code excuse.
// Glue reports the errors of single partitions in an answer that has succeeded.
func (t *Table) sortErrors(action string, batch []string, errs []types.PartitionError,
	excuse string) (again, excused []string, _ error) {
	for _, e := range errs {
		i := slices.IndexFunc(batch, func(dir string) bool { return slices.Equal(t.valuesOf(dir), e.PartitionValues) })
		var detail types.ErrorDetail
		if e.ErrorDetail != nil {
			detail = *e.ErrorDetail
		}
		code := aws.ToString(detail.ErrorCode)
		switch _, passes := passing[code]; {
		case i >= 0 && code == excuse:
			excused = append(excused, batch[i])
		case i >= 0 && passes:
			again = append(again, batch[i])
		default:
			return nil, nil, model.Failf(model.ReasonUser, "Glue cannot %s: %s: %s: %s", action,
				model.Value(strings.Join(e.PartitionValues, "/")), code, aws.ToString(detail.ErrorMessage))
		}
	}
	return again, excused, nil
}
