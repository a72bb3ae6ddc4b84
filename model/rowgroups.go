package model

// RowGroupBytes is the size of row groups in files of that many leaves.
func (s *JobSpec) RowGroupBytes(leaves int) int64 {
	if s.RowGroupSize != 0 {
		return int64(s.RowGroupSize)
	}
	return int64(min(max(RowGroupBytesPerLeaf*Size(leaves), DefaultRowGroupSize), MaxDefaultRowGroupSize))
}

// validateRowGroups checks RowGroupSize and RowGroupRows.
func (s *JobSpec) validateRowGroups(bad func(field, format string, a ...any)) {
	if s.RowGroupSize != 0 && s.RowGroupSize < 64<<10 {
		bad("row_group_size", "%s is too small: want at least 64KiB, or a number of rows with --row-group-rows",
			s.RowGroupSize)
	}
	switch {
	case s.RowGroupRows == 0:
	case s.RowGroupRows < 0 || s.RowGroupRows > MaxRowGroupRows:
		bad("row_group_rows", "%d: want 1 to %d", s.RowGroupRows, MaxRowGroupRows)
	case s.RowGroupSize != 0:
		bad("row_group_rows", "row groups have either a number of rows or a size: remove it or --row-group-size")
	case !s.WritesParquet():
		bad("row_group_rows", "%s files have no row groups: use --max-rows-per-file", s.Format)
	}
}

// GroupRows returns the limit that the job or its table sets for the rows of a row group; 0 if there is none.
func (c *JobConf) GroupRows() int64 {
	if c.Spec.RowGroupRows > 0 || c.ToTable == nil {
		return c.Spec.RowGroupRows
	}
	return c.ToTable.GroupRows
}

// StatesGroupSize reports whether the job or its table specifies the size of row groups.
func (c *JobConf) StatesGroupSize() bool {
	return c.Spec.RowGroupSize != 0 || (c.ToTable != nil && c.ToTable.StatedGroupBytes)
}

// CutForRows adapts the pieces of a job with RowGroupRows to that number, given the estimated encoded size of a row.
// RowGroupBytes then ends no row group, and only determines how many of them are in memory at a time.
func (c *JobConf) CutForRows(rowBytes float64) {
	rows := c.Spec.RowGroupRows
	c.RowGroupBytes = max(c.RowGroupBytes, int64(float64(rows+1)*rowBytes))
	c.Verbatim = false // a copied row group has another number of rows
	c.PieceRows = c.RowsOfPiece(rowBytes)
	if c.PieceRows > rows {
		c.PieceRows -= c.PieceRows % rows
	}
}
