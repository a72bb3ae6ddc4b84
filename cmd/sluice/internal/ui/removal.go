package ui

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// shownRemoved is the number of the partitions that a removal names. The JSON document has more.
const shownRemoved = 3

// countedFigure is counted for a number that need not be exact.
func countedFigure(f model.Figure, noun string) string {
	return map[layout.Kind]string{layout.Estimate: "about ", layout.UpperBound: "at most "}[f.Kind] +
		counted(f.Value, noun)
}

func hasPartitions(r *model.Removal) bool { return !slices.Equal(r.Names, []string{"."}) }

// removedPartitions describes the partitions that lose files.
func removedPartitions(r *model.Removal) string {
	text := countedFigure(r.Partitions, "partition")
	if names := slices.Clip(r.Names[:min(len(r.Names), shownRemoved)]); len(names) > 0 {
		if r.Partitions.Value > int64(len(names)) {
			names = append(names, "...")
		}
		text += " (" + strings.Join(names, ", ") + ")"
	}
	return text
}

// removal describes what a job removes.
func removal(r *model.Removal) string {
	text := countedFigure(r.Files, "file")
	if hasPartitions(r) {
		text += " of " + removedPartitions(r)
	}
	switch {
	case r.Uncounted == r.Files.Value:
		return text + ", whose rows are not counted"
	case r.Rewritten > 0 && r.Rows.Value == 0 && r.Uncounted == 0:
		return text + ", whose rows are all written again"
	}
	text = countedFigure(r.Rows, "row") + " in " + text
	if r.Rewritten > 0 {
		text += "; written again: " + counted(r.Rewritten, "other row")
	}
	if r.Uncounted > 0 {
		text += "; not counted: the rows of " + counted(r.Uncounted, "file")
	}
	return text
}

// removes prints the line of a plan about a removal, which may be nil.
func (p *printer) removes(r *model.Removal) {
	if r != nil {
		p.line("\nthe job removes %s", removal(r))
	}
}

// removed prints the line of a receipt about a removal, which may be nil.
func (p *printer) removed(r *model.Removal) {
	if r != nil {
		p.pair("removed", "%s", removal(r))
	}
}
