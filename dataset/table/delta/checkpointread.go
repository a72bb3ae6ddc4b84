package delta

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	leaves "github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// The columns of a checkpoint with the actions that describe the table, and with those for its files.
var (
	tableColumns = []string{"protocol", "metaData", "txn", "domainMetadata", "sidecar"}
	fileColumns  = []string{"add", "remove"}
)

// checkpointBatchRows is the number of actions that are decoded at once. Statistics take some KiB for each.
const checkpointBatchRows = 1024

// decodeCheckpoint calls visit for each row of a Parquet file that has an action in one of the columns.
func decodeCheckpoint(ctx context.Context, f *parquet.File, columns []string, visit func(*action) error) (err error) {
	all := parquet.ColumnNames(f.Schema())
	others := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(columns, name) })
	if len(others) == len(all) {
		return nil
	}
	sc, wanted, err := parquet.Project(f.Schema(), others)
	if err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	lane, err := arrowlane.New(sc)
	if err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	readers := make([]parquet.LeafReader, len(wanted))
	defer func() {
		for i := range readers {
			err = errors.Join(err, readers[i].Close())
		}
	}()
	for group := range f.NumRowGroups() {
		for i, leaf := range wanted {
			if err := readers[i].Open(f, group, leaf); err != nil {
				return err
			}
		}
		for left := f.RowGroup(group).Rows; left > 0; left -= checkpointBatchRows {
			if err := context.Cause(ctx); err != nil {
				return err
			}
			if err := decodeBatch(lane, readers, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

func decodeBatch(lane *arrowlane.Schema, readers []parquet.LeafReader, visit func(*action) error) (err error) {
	vectors := make([]*leaves.Vector, len(readers))
	for i := range readers {
		if vectors[i], err = readers[i].Next(checkpointBatchRows); err != nil {
			return err
		}
	}
	batch, err := lane.Assemble(vectors, memory.DefaultAllocator)
	if err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	defer batch.Release()
	for row := range int(batch.NumRows()) {
		for i, column := range batch.Columns() {
			if column.IsNull(row) {
				continue
			}
			var problem error
			a := cell{column, row, &problem}.action(batch.ColumnName(i))
			flaw, err := a.check(problem)
			if err != nil {
				return fmt.Errorf("%w: %w", errDamaged, err)
			}
			if flaw != nil {
				a.flaw = fmt.Errorf("%w: %w", errDamaged, flaw)
			}
			if err := visit(a); err != nil {
				return err
			}
		}
	}
	return nil
}

// cell is a value in a checkpoint. A field that the file lacks is null. Its methods return a zero value for null, and
// also for a value of another type, which they record in problem.
type cell struct {
	column  arrow.Array // nil for a missing field
	row     int
	problem *error
}

func (c cell) null() bool { return c.column == nil || c.column.IsNull(c.row) }

func (c cell) unexpected(expected string) {
	if !c.null() {
		*c.problem = fmt.Errorf("a field has the type %s instead of %s", c.column.DataType(), expected)
	}
}

func (c cell) field(name string) cell {
	s, ok := c.column.(*array.Struct)
	if !ok || c.null() {
		c.unexpected("a struct")
		return cell{problem: c.problem}
	}
	if i, ok := typeOf[*arrow.StructType](s).FieldIdx(name); ok {
		return cell{s.Field(i), c.row, c.problem}
	}
	return cell{problem: c.problem}
}

func (c cell) optionalText() *string {
	if c.null() {
		return nil
	}
	switch column := c.column.(type) {
	case array.StringLike:
		return new(strings.Clone(column.Value(c.row)))
	case *array.Binary:
		return new(string(column.Value(c.row)))
	}
	c.unexpected("a string")
	return nil
}

func (c cell) optionalNumber() *int64 {
	if c.null() {
		return nil
	}
	switch column := c.column.(type) {
	case *array.Int64:
		return new(column.Value(c.row))
	case *array.Int32:
		return new(int64(column.Value(c.row)))
	}
	c.unexpected("an integer")
	return nil
}

func (c cell) optionalFlag() *bool {
	if column, ok := c.column.(*array.Boolean); ok && !c.null() {
		return new(column.Value(c.row))
	}
	c.unexpected("a boolean")
	return nil
}

func (c cell) text() string  { return orZero(c.optionalText()) }
func (c cell) number() int64 { return orZero(c.optionalNumber()) }

func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// elements returns the elements of a list, or the entries of a map. It returns nil only for null.
func (c cell) elements() []cell {
	column, ok := c.column.(array.ListLike)
	if !ok || c.null() {
		c.unexpected("a list or a map")
		return nil
	}
	from, to := column.ValueOffsets(c.row)
	out := make([]cell, to-from)
	for i := range out {
		out[i] = cell{column.ListValues(), int(from) + i, c.problem}
	}
	return out
}

func (c cell) list() []string {
	if c.null() {
		return nil
	}
	out := []string{}
	for _, e := range c.elements() {
		out = append(out, e.text())
	}
	return out
}

func (c cell) texts() texts {
	if c.null() {
		return nil
	}
	out := texts{}
	for _, e := range c.elements() {
		entry, ok := e.column.(*array.Struct)
		if !ok || entry.NumField() != 2 {
			c.unexpected("a map")
			return nil
		}
		out[cell{entry.Field(0), e.row, c.problem}.text()] = cell{entry.Field(1), e.row, c.problem}.optionalText()
	}
	return out
}

// action returns the action in a column of tableColumns or fileColumns.
func (c cell) action(column string) *action {
	f := c.field
	switch column {
	case "protocol":
		return &action{Protocol: &protocol{
			Reader: int(f("minReaderVersion").number()), Writer: int(f("minWriterVersion").number()),
			ReaderFeatures: f("readerFeatures").list(), WriterFeatures: f("writerFeatures").list()}}
	case "metaData":
		return &action{Metadata: &metadata{ID: f("id").text(), Name: f("name").optionalText(),
			Description: f("description").optionalText(),
			Format:      format{f("format").field("provider").text(), f("format").field("options").texts()},
			Schema:      f("schemaString").text(), PartitionColumns: f("partitionColumns").list(),
			Configuration: f("configuration").texts(), Created: f("createdTime").optionalNumber()}}
	case "txn":
		return &action{Txn: &txn{f("appId").text(), f("version").number(), f("lastUpdated").optionalNumber()}}
	case "domainMetadata":
		return &action{Domain: &domain{f("domain").text(), f("configuration").text(),
			orZero(f("removed").optionalFlag())}}
	case "sidecar":
		return &action{Sidecar: &sidecar{f("path").text()}}
	case "remove":
		return &action{Remove: &remove{logicalFile: c.logicalFile(), Deleted: f("deletionTimestamp").optionalNumber(),
			Extended: f("extendedFileMetadata").optionalFlag()}}
	}
	return &action{Add: &add{c.logicalFile(), f("modificationTime").number(), c.stats(),
		f("clusteringProvider").optionalText()}}
}

func (c cell) logicalFile() logicalFile {
	f := c.field
	file := logicalFile{Path: f("path").text(), Partition: f("partitionValues").texts(), Size: f("size").optionalNumber(),
		DataChange: f("dataChange").optionalFlag(), Tags: f("tags").texts(), BaseRowID: f("baseRowId").optionalNumber(),
		CommitVersion: f("defaultRowCommitVersion").optionalNumber()}
	if v := f("deletionVector"); !v.null() {
		file.Vector = &vector{v.field("storageType").text(), v.field("pathOrInlineDv").text(),
			v.field("offset").optionalNumber(), v.field("sizeInBytes").number(), v.field("cardinality").number()}
	}
	return file
}

// stats returns the statistics of an add as JSON, also if the checkpoint has them only as a struct.
func (c cell) stats() string {
	parsed := c.field("stats_parsed")
	if text := c.field("stats").text(); text != "" || parsed.null() {
		return text
	}
	text, err := json.Marshal(parsed.statistic())
	if err != nil {
		*c.problem = err
	}
	return string(text)
}

// statistic returns a value of stats_parsed in the form of the JSON statistics, or nil if they have none for it.
func (c cell) statistic() any {
	if c.null() {
		return nil
	}
	switch column := c.column.(type) {
	case *array.Struct:
		out := statsTree{}
		for i, f := range typeOf[*arrow.StructType](column).Fields() {
			out.set(f.Name, cell{column.Field(i), c.row, c.problem}.statistic())
		}
		return out
	case *array.Int8:
		return column.Value(c.row)
	case *array.Int16:
		return column.Value(c.row)
	case *array.Int32, *array.Int64:
		return c.number()
	case *array.Boolean:
		return column.Value(c.row)
	case array.StringLike:
		return column.Value(c.row)
	case *array.Float32:
		return finite(float64(column.Value(c.row)))
	case *array.Float64:
		return finite(column.Value(c.row))
	case *array.Decimal128:
		return json.Number(decimal.Text(column.Value(c.row).BigInt(), int(typeOf[*arrow.Decimal128Type](column).Scale)))
	case *array.Date32:
		return dateStatistic(int64(column.Value(c.row)))
	case *array.Timestamp:
		of := typeOf[*arrow.TimestampType](column)
		return timeStatistic(column.Value(c.row).ToTime(of.Unit).UnixMicro(), of.TimeZone != "", 3)
	}
	return nil
}

func typeOf[T arrow.DataType](column arrow.Array) T {
	return column.DataType().(T) //nolint:errcheck // each kind of array has one kind of type
}
