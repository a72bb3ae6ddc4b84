package model

import "strings"

// CopiedColumn is a column of a job from CSV to CSV, or from JSON to JSON, whose cells are written as they were read,
// although the job needs its values, for example to sort by them. Tasks read its field twice: with its type, and as the
// text of one more column. That text travels with the row, and is written in place of the value.
type CopiedColumn struct {
	Name string `json:"name"`
	// Form is how the cells are spelled. Its Field has no meaning.
	Form ColumnForm `json:"form"`
}

// cellsPrefix keeps a column of a file from being mistaken for the cells of another one. Queries have such columns,
// too, so it must be valid in SQL.
const cellsPrefix = "__sluice_cells_of_"

// Cells returns the name of the column with the text. It follows the job's own columns in JobConf.InputSchema and
// JobConf.RecordSchema.
func (c CopiedColumn) Cells() string { return cellsPrefix + c.Name }

// CopiedFrom is the reverse of CopiedColumn.Cells. ok is false for any other name.
func CopiedFrom(cells string) (column string, ok bool) { return strings.CutPrefix(cells, cellsPrefix) }
