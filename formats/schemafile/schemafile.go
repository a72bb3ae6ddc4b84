// Package schemafile reads the schema that a user gives for files that do not carry one.
package schemafile

import (
	"fmt"
	"path"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/model"
)

// Schema is a schema for readers of records. It includes the Parquet schema of the columns where the file
// has one.
type Schema struct {
	Arrow *arrow.Schema
	// Parquet is the schema of the file that was given, node for node; nil for the other forms of
	// schema files. The leaves of both are in one order.
	Parquet *schema.Schema
	// Table has the clauses of a statement; nil for the other forms.
	Table *sqltype.Table
	// InCatalog states that Table is what the input is, and not a description of it that may lack a field.
	InCatalog bool
}

// Read reads a schema file. The ending of its name determines the kind:
//
//	.yaml, .yml      columns: [{name: id, type: bigint, nullable: false}, …]
//	.sql, .ddl       a CREATE TABLE statement, or a list of columns
//	.parquet         the schema of that file
//
// Types are those of package sqltype. The error is a *model.Failure of ReasonUser that names the file,
// or what ReadAt returned.
func Read(src record.Source) (*Schema, error) {
	var (
		out Schema
		err error
	)
	switch ending := strings.ToLower(path.Ext(src.Name)); ending {
	case ".yaml", ".yml":
		out.Arrow, err = fromText(src, ParseYAML)
	case ".sql", ".ddl":
		out.Arrow, err = fromText(src, out.fromStatement)
	case ".parquet":
		err = out.fromParquet(src)
	default:
		err = fmt.Errorf("a schema file ends in .yaml, .sql or .parquet, not in %q", ending)
	}
	if err != nil {
		f := record.InputFailure(src.Name, err)
		if f.Reason == model.ReasonInput {
			return nil, model.AsFailure(model.Failf(model.ReasonUser, "%w", f), model.ReasonUser)
		}
		return nil, f
	}
	return &out, nil
}

func (s *Schema) fromStatement(b []byte) (_ *arrow.Schema, err error) {
	if s.Table, err = sqltype.ParseTable(string(b)); err != nil {
		return nil, err
	}
	if by := s.Table.Properties["partitioned_by"]; by != "" { // as Trino writes it
		s.Table.PartitionBy = append(s.Table.PartitionBy, strings.Split(by, ",")...)
	}
	return arrow.NewSchema(s.Table.Columns, nil), nil
}

func fromText(src record.Source, parse func([]byte) (*arrow.Schema, error)) (*arrow.Schema, error) {
	if src.Size > sqltype.MaxBytes {
		return nil, fmt.Errorf("%d bytes are too many for a schema; the limit is %d", src.Size, sqltype.MaxBytes)
	}
	b := make([]byte, src.Size)
	if err := src.ReadFull(b, 0); err != nil {
		return nil, err
	}
	text, err := charset.Text(b)
	if err != nil {
		return nil, err
	}
	return parse(text)
}
