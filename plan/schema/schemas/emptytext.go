package schemas

import (
	"slices"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// nullIfEmpty returns model.Partitioning.NullIfEmpty: the columns for which this job or an earlier one has asked for
// it, and those of CSV files, because many programs quote every cell.
func (s *Schema) nullIfEmpty(job *compiled.Job, p *model.Partitioning) (columns []string) {
	if len(p.PartitionBy) == 0 {
		return nil
	}
	known := slices.Concat(p.NullIfEmpty, s.Dataset.NullIfEmpty(), lists.Of(job.CSVCells, job.Renames().Of))
	for i, name := range p.PartitionBy {
		if len(p.Fields) > 0 && !p.Fields[i].EmptyIsNull { // Iceberg keeps the two apart
			continue
		}
		if slices.Contains(known, name) || s.HasCSVCells(name) {
			columns = append(columns, name)
		}
	}
	return columns
}

// HasCSVCells reports whether an empty text in a column of the input is a cell of a CSV file, and no directory.
func (s *Schema) HasCSVCells(column string) bool {
	in := s.Input
	if in == nil || in.Records == nil || in.Records.Format != model.FormatCSV || !in.InFiles(column) {
		return false
	}
	inPaths := len(in.Files) > 0 && slices.Contains(hive.Names(in.Files[0].RelPath), column)
	return !inPaths || !slices.Contains(hive.EmptyTextColumns(in.RelPaths()), column)
}
