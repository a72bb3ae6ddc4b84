package sink

import (
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// aim returns the size at which the open file should end, if rest rows of its partition follow. If rest is unknown, the
// file is filled to the target size, and the last file gets the remainder.
func (a *assembler) aim(rest int64) int64 {
	target := a.w.cfg.Conf.TargetFileBytes
	if _, section := model.CutSection(a.key.Path); rest <= 0 && section != "" {
		return layout.LargestFile(target) // the plan has made it for one file, so a remainder would be tiny
	}
	if rest <= 0 {
		return target
	}
	return layout.FileBytes(a.fileBytes()+a.encodedRows(rest), target)
}

// ends reports whether the open file should end at its current size. piece is the size of a piece, and rest the number
// of rows of the partition that follow. A file ends if it is nearer to its aim now than after another piece, or if
// another piece would exceed the largest size of a file. If all remaining rows fit into the file, it does not end.
func (a *assembler) ends(size, piece, rest int64) bool {
	largest := layout.LargestFile(a.w.cfg.Conf.TargetFileBytes)
	switch {
	case rest > 0 && size+a.encodedRows(rest) <= largest:
		return false
	case size+piece/2 >= a.aim(rest):
		return true
	}
	return rest > 0 && size+piece > largest
}

// lacksRoomFor reports whether some rows would make the open file too large, while it is large enough without them.
// ends does not foresee that if a piece has more rows than the one before it.
func (a *assembler) lacksRoomFor(rows int64) bool {
	target := a.w.cfg.Conf.TargetFileBytes
	return a.w.records == nil && layout.FillsFile(a.fileBytes(), target) &&
		a.fileBytes()+a.encodedRows(rows) > layout.LargestFile(target)
}

// takes reports whether all remaining rows of the partition fit into the open file, although it is full.
func (a *assembler) takes(left int64) bool {
	bytes := a.fileBytes() + a.encodedRows(left)
	return left > 0 && len(a.file.footer.groups) < maxRowGroups &&
		layout.NumFiles(bytes, a.w.cfg.Conf.TargetFileBytes) == 1
}

// tooManyRows reports whether a number of rows would exceed the limit of the open file.
func (a *assembler) tooManyRows(more int64) bool {
	limit := a.w.cfg.Conf.Spec.MaxRowsPerFile
	return limit > 0 && a.file.rows+a.groupRows+more > limit
}

// roomInFile returns the rows that the open file lacks to its limit; 0 without a file or a limit.
func (a *assembler) roomInFile() int64 {
	limit := a.w.cfg.Conf.Spec.MaxRowsPerFile
	if limit == 0 || a.file == nil {
		return 0
	}
	return limit - a.file.rows - a.groupRows
}

// fileBytes is the size of the open file including its open row group.
func (a *assembler) fileBytes() int64 { return a.file.pos + a.groupSize }

// encodedRows estimates the encoded size of rows, from the rows of the partition that were encoded.
func (a *assembler) encodedRows(rows int64) int64 {
	return int64(float64(rows) * float64(a.keyBytes+a.fileBytes()) / float64(max(a.keyRows, 1)))
}

// estimate returns the size of the open row group, whose rows are all in its encoders.
func (a *assembler) estimate(rows int64) int64 {
	off := int64(0)
	a.guess, a.closed, a.open = 0, 0, a.open[:0]
	for i := range a.enc.leaves {
		c := &a.enc.leaves[i]
		estimate, mayBe := c.enc.EncodedEstimate(&c.open, a.packed[i])
		a.guess += estimate
		a.closed += c.open.ClosedBytes()
		a.open = append(a.open, estimate-c.open.ClosedBytes())
		off += mayBe
	}
	switch {
	case a.ratio == 0:
		return a.w.planned(rows, a.guess, off)
	case a.ratio < 1:
		return a.closed + a.shrunk()
	}
	return int64(float64(a.guess) * a.ratio)
}

// shrunk applies a ratio below 1 to the estimate of the open pages, as far as they are like those from which it was
// learned. The pages of other leaves may not shrink at all.
func (a *assembler) shrunk() int64 {
	var alike int64
	for i, learned := range a.ratioBytes {
		alike += min(a.open[i], 2*learned)
	}
	return int64(float64(alike)*a.ratio) + a.guess - a.closed - alike
}

// learnRatio compares the estimate of a row group with its size before block.Revise. The next row group may gain
// nothing there, and an estimate that is too low makes a file too large, whereas a high one only adds a row group.
func (a *assembler) learnRatio(size int64) {
	switch {
	case a.guess == 0:
	case size >= a.guess:
		a.ratio = float64(size) / float64(a.guess)
	case size > a.closed:
		a.ratioBytes = append(a.ratioBytes[:0], a.open...)
		a.ratio = float64(size-a.closed) / float64(a.guess-a.closed)
	}
}
