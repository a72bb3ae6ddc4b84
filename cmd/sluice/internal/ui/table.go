package ui

import (
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

// grid is a table whose cells are escaped, so that a row is one line.
type grid struct{ table.Writer }

// AppendRow adds a row.
func (g grid) AppendRow(cells []any) { g.Writer.AppendRow(escapedValues(cells)) }

// Render returns the lines of the table.
func (g grid) Render() escaped { return escaped(g.Writer.Render()) }

// columns returns a table without borders, like those of kubectl. A name that begins with '>' marks a column of
// numbers, which is aligned to the right.
func columns(header ...string) grid {
	t := table.NewWriter()
	t.SetStyle(table.Style{
		Name:   "sluice",
		Box:    table.BoxStyle{PaddingRight: "  "},
		Format: table.FormatOptions{Header: text.FormatUpper},
	})
	t.SuppressTrailingSpaces()
	row := make(table.Row, len(header))
	configs := make([]table.ColumnConfig, len(header))
	named := false
	for i, h := range header {
		name, number := strings.CutPrefix(h, ">")
		row[i], configs[i] = name, table.ColumnConfig{Number: i + 1}
		if number {
			configs[i].Align, configs[i].AlignHeader = text.AlignRight, text.AlignRight
		}
		named = named || name != ""
	}
	if named {
		t.AppendHeader(row)
	}
	t.SetColumnConfigs(configs)
	return grid{t}
}

// block writes a rendered table without spaces at the ends of its lines.
func block(w io.Writer, t grid) error {
	var b strings.Builder
	for _, line := range strings.Split(string(t.Render()), "\n") {
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
}
