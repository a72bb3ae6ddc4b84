package sink

// A store needs the size of a file's parts before it gets the first one, and that size should suit the whole file.
// These estimates serve nothing else, so they change no byte of the output.

// Expect states about how many further rows the partition will get. Piece.Left replaces the number.
func (p *Partition) Expect(rows int64) { p.asm.expectedRows = p.asm.keyRows + rows }

// expect updates the estimates before a piece with rows is appended.
func (a *assembler) expect(p Piece) {
	if p.Left > 0 {
		a.expectedRows = a.keyRows + p.Left
	}
	switch {
	case a.keyRows == 0:
		a.rowBytes = float64(p.Size()) / float64(p.Rows)
	case a.file == nil:
		a.rowBytes = float64(a.keyBytes) / float64(a.keyRows)
	default:
		a.rowBytes = float64(a.keyBytes+a.fileBytes()) / float64(a.keyRows)
	}
	if a.file != nil {
		a.file.expected.Store(a.expectedBytes())
	}
}

// expectedBytes estimates the final size of the open file.
func (a *assembler) expectedBytes() int64 {
	conf := &a.w.cfg.Conf
	if a.expectedRows <= a.keyRows && a.count > 0 { // nothing is known, but the partition has filled a file before
		return conf.TargetFileBytes
	}
	rows := a.file.rows + a.groupRows + max(a.expectedRows-a.keyRows, 0)
	if limit := conf.Spec.MaxRowsPerFile; limit > 0 {
		rows = min(rows, limit)
	}
	return min(int64(float64(rows)*a.rowBytes), conf.TargetFileBytes)
}
