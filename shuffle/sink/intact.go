package sink

// intactShare is the part of the target size from which a row group of the input stays one. The mapper expects at
// least a fifth, from a sample.
const intactShare = 6

// staysIntact reports whether a piece, which may be nil, is a copied row group that is not joined with others although
// it is below the target size. To join it, its codes would be decoded and encoded again.
func (w *Writer) staysIntact(p *Piece) bool {
	c := &w.cfg.Conf
	return p != nil && p.Chunks[0].Intact && !c.StatesGroupSize() && p.Size() >= c.RowGroupBytes/intactShare
}

// endsBeforeIntact reports whether the open row group ends so that such a piece is written unchanged. It can be small,
// as the last one of an input file is, but the row groups of the file are not on average. That must also hold if a
// tiny one follows, or a compaction would choose the file again.
func (a *assembler) endsBeforeIntact(p *Piece) bool {
	groups := int64(len(a.file.footer.groups)) + 3
	return a.w.staysIntact(p) && a.fileBytes()+p.Size() >= groups*(a.w.cfg.Conf.RowGroupBytes/intactShare)
}
