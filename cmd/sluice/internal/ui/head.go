package ui

import (
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/mattn/go-runewidth"

	"github.com/sluice-engine/sluice/formats/sqltype"
)

// Head is the beginning of a dataset.
type Head struct {
	Schema  *arrow.Schema
	Batches []arrow.RecordBatch
	// Files counts the files from which the columns come, and Listed those of the dataset.
	Files, Listed int
	Width         int // of the terminal, in characters
}

// Print prints all columns with their types, and then the rows of the columns that fit.
func (h *Head) Print(w io.Writer) error {
	types := columns("column", "type")
	nameWidth := len("column")
	for _, f := range h.Schema.Fields() {
		nameWidth = max(nameWidth, runewidth.StringWidth(visible(f.Name, "")))
	}
	for _, f := range h.Schema.Fields() {
		lines := wrapType(typeWithZone(f.Type), max(h.Width-nameWidth-len(gap), leastTypeWidth))
		types.AppendRow([]any{f.Name, lines[0]})
		for _, line := range lines[1:] {
			types.AppendRow([]any{"", line})
		}
	}
	p := &printer{w: w, err: block(w, types)}
	p.line("")
	if p.err != nil {
		return p.err
	}
	rows := Rows{W: w, Width: h.Width, Schema: h.Schema, Others: "name others with --select"}
	if err := rows.WriteAll(h.Batches); err != nil {
		return err
	}
	p.err = rows.Close()
	if h.Files < h.Listed {
		p.line("\nfrom the first %s of %s files", Count(int64(h.Files)), Count(int64(h.Listed)))
	}
	return p.err
}

// leastTypeWidth is the space that a type gets next to the longest names.
const leastTypeWidth = 30

// wrapType divides a nested type into lines of a width, between its fields. Later lines are indented.
func wrapType(name string, width int) []string {
	lines, from := []string{""}, 0
	for i := range len(name) {
		endsField := name[i] == ',' && i+1 < len(name) && (name[i+1] < '0' || name[i+1] > '9') // not decimal(9,2)
		if !endsField && name[i] != '<' && i+1 < len(name) {
			continue
		}
		if part := name[from : i+1]; from > 0 && runewidth.StringWidth(lines[len(lines)-1]+part) > width {
			lines = append(lines, gap+part)
		} else {
			lines[len(lines)-1] += part
		}
		from = i + 1
	}
	return lines
}

// typeWithZone returns the name of a type, as --type reads it, and a time zone other than UTC.
func typeWithZone(dt arrow.DataType) string {
	if t, ok := dt.(*arrow.TimestampType); ok && t.TimeZone != "" && t.TimeZone != "UTC" {
		return sqltype.Name(dt) + " (" + t.TimeZone + ")"
	}
	return sqltype.Name(dt)
}
