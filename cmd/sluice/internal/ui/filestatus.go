package ui

import (
	"slices"

	"github.com/mattn/go-runewidth"

	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/internal/lists"
)

// boundWidth lets a timestamp with nanoseconds fit.
const boundWidth = 29

// fileStatus prints the status of a single file, which has no partitions and no read list.
func (p *printer) fileStatus(s *status.Output) {
	f := s.File
	p.pair("format", "%s", s.Format)
	if s.Rows >= 0 {
		p.pair("contains", "%s in %s", counted(s.Rows, "row"), Size(s.Bytes))
	} else {
		p.pair("size", "%s", Size(s.Bytes))
	}
	if len(f.RowGroups) > 0 {
		rows := lists.Of(f.RowGroups, func(g status.FileRowGroup) int64 { return g.Rows })
		sizes := lists.Of(f.RowGroups, func(g status.FileRowGroup) int64 { return g.Bytes })
		p.pair("row groups", "%s, with %s rows and %s", Count(int64(len(rows))), between(rows, Count), between(sizes, Size))
	}
	if f.CreatedBy != "" {
		p.pair("written by", "%s", f.CreatedBy)
	}
	if d := s.Description; d != nil {
		t := columns("column", "type")
		for _, c := range d.Columns {
			t.AppendRow([]any{c.Name, c.Type})
			for _, field := range c.Fields {
				t.AppendRow([]any{"  " + field.Name, field.Type})
			}
		}
		p.line("\n%s", t.Render())
	}
	if len(f.Columns) == 0 {
		return
	}
	t := columns("column", "codec", ">size", ">uncompressed", ">nulls", "min", "max")
	for _, c := range f.Columns {
		nulls := "unknown"
		if c.Nulls >= 0 {
			nulls = Count(c.Nulls)
		}
		t.AppendRow([]any{c.Path, c.Codec, Size(c.Bytes), Size(c.UncompressedBytes), nulls, bound(c.Min), bound(c.Max)})
	}
	p.line("\n%s", t.Render())
}

// between returns the range of some numbers, or the only one.
func between(numbers []int64, format func(int64) string) string {
	least, most := format(slices.Min(numbers)), format(slices.Max(numbers))
	if least == most {
		return least
	}
	return least + " to " + most
}

func bound(text *string) string {
	if text == nil {
		return ""
	}
	return runewidth.Truncate(visible(*text, ""), boundWidth, cutMark)
}
