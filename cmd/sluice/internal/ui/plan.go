package ui

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Plan prints the figures of the plan of a job with the given mode.
func Plan(w io.Writer, e layout.Explanation, m model.Mode) error {
	p := &printer{w: w}
	searchesOutput := e.Changes != nil && inPlace(m)
	if searchesOutput {
		p.line("%s (mode %s)", e.Out, m)
	} else {
		p.line("%s -> %s", strings.Join(e.Input, " "), e.Out)
	}
	if _, inCatalog := model.TableName(e.Out); inCatalog && e.Location != "" {
		p.line("the table is in %s", e.Location)
	}
	switch {
	case e.Nothing != "" && e.Changes != nil:
		p.line("no row would change: %s", e.Nothing)
	case e.Nothing != "":
		p.line("nothing to read: %s", e.Nothing)
	case !searchesOutput:
		p.estimates(e)
	}
	p.plannedChanges(e.Changes, e.Removed, m)
	if e.Nothing == "" {
		p.details(e)
	}
	if len(e.Compactions) > 0 {
		p.line("")
		p.compactions(e.Compactions, "-o json")
	}
	p.notes(e.NoteDetails)
	for _, warning := range e.Warnings {
		p.notes(model.Notes{warning.Code.Warning(warning.Text)})
		if warning.Better != "" {
			p.line("better:  %s", warning.Better)
		}
	}
	return p.err
}

// estimates prints the tasks and files for the rows of the input.
func (p *printer) estimates(e layout.Explanation) {
	levels := ""
	if e.TwoLevels {
		levels = " in two levels"
	}
	p.line("%s, %s execution%s, codec %s", e.Partitioning, e.Execution, levels, e.Codec)
	t := columns("", ">", "", "")
	figure := func(name string, f layout.Figure, show func(int64) string, note string) {
		t.AppendRow([]any{name, show(f.Value), kind(f.Kind), note})
	}
	figure("files in", e.FilesIn, Count, "")
	figure("rows in", e.RowsIn, Count, "")
	figure("bytes in", e.BytesIn, Size, "")
	note := ""
	if e.Splits.Value > 0 {
		note = "the largest reads " + Size(e.LargestSplit.Value)
	}
	figure("map tasks", e.Splits, Count, note)
	for _, v := range e.Values {
		k := layout.Exact
		if !v.Exact {
			k = layout.Estimate
		}
		figure("values of "+v.Column, layout.Figure{Value: v.Distinct, Kind: k}, Count, "")
	}
	figure("partitions", e.Partitions, Count, "")
	figure("shuffled bytes", e.ShuffleBytes, Size, "")
	if s := e.Scratch; s.Peak.Value > 0 {
		note = ""
		if s.ReduceTask > 0 {
			note = "a reduce task takes up to " + Size(s.ReduceTask)
		}
		figure("scratch space", s.Peak, Size, note)
	}
	if passes := e.Passes; passes != nil {
		figure("passes", passes.Count, Count,
			"read "+Size(passes.BytesRead.Value)+" in all, with "+Size(passes.Room)+" of scratch space")
	}
	figure("write tasks", e.WriteTasks, Count, "")
	figure("files out", e.FilesOut, Count, Size(e.FileBytes.Value)+" each on average")
	figure("bytes out", e.BytesOut, Size, "")
	p.table(t.Render())
}

// details prints the requests of a plan, and the directories and columns that it has found.
func (p *printer) details(e layout.Explanation) {
	if e.Store.Requests() > 0 {
		p.line("planning sent %s", requests(e.Store))
	}
	directories(p, e.Directories)
	if len(e.Columns) > 0 {
		p.line("\ncolumns, from %s:", e.SchemaFrom)
		c := columns("", "", "")
		for _, col := range e.Columns {
			c.AppendRow([]any{col.Name, col.Type, col.Note})
		}
		p.table(c.Render())
	}
}

func kind(k layout.Kind) string {
	if k == layout.UpperBound {
		return "at most"
	}
	return string(k)
}

// maxDirectories limits the printed directories. The JSON document has all of them.
const maxDirectories = 20

// directories prints the largest directories.
func directories(p *printer, all []layout.Directory) {
	if len(all) == 0 {
		return
	}
	largest := slices.Clone(all)
	slices.SortStableFunc(largest, func(a, b layout.Directory) int { return cmp.Compare(b.Rows, a.Rows) })
	t := columns("", ">", ">", ">")
	t.AppendRow([]any{"directory", "rows", "files", "bytes"})
	for _, d := range largest[:min(len(largest), maxDirectories)] {
		t.AppendRow([]any{cmp.Or(d.Path, "."), Count(d.Rows), Count(d.Files), Size(d.Bytes)})
	}
	p.table(t.Render())
	if n := len(all) - maxDirectories; n > 0 {
		p.line("and %s smaller directories: -o json lists all of them", Count(int64(n)))
	}
}
