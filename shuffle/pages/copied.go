package pages

import (
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// CopyRules returns the rules for the pages of Gathering.AppendCopied; nil if there can be none.
func (l *Leaf) CopyRules() *page.CopyRules { return l.enc.CopyRules() }

// ExpectSole describes the chunks that AppendAll fills, as long as all rows belong to the first partition.
func (l *Leaf) ExpectSole(s block.Sole) { l.sole = s }

// cachedRows is how many codes are translated at a time, so that the result is still in the processor's cache when it
// is appended. The first batch of a piece stays whole: if it ends the dictionary, none of its rows get codes.
const cachedRows = 8 << 10

// AppendAll appends all rows of v to one partition. The encoder gets the rows of each piece separately, so that the
// piece can begin a new dictionary.
func (g Gathering) AppendAll(id uint32, v *vector.Vector) error {
	l, p := g.l, &g.l.parts[id]
	if id > 0 || l.wait.Rows() > 0 {
		l.sole = block.Sole{}
	}
	var view vector.Vector
	for from := 0; from < v.Rows; {
		part, rows := v, int(min(int64(v.Rows-from), l.pieceRows-p.over-p.open.Rows()))
		if v.Values.Dict != nil && p.open.Rows() > 0 && (v.Values.Width > 0 || !l.enc.Plain()) {
			rows = min(rows, cachedRows)
		}
		if rows < v.Rows {
			part = &view
			v.Slice(part, from, from+rows)
		}
		r, err := g.s.SoleRows(part, l.sole)
		if err != nil {
			return err
		}
		if err := g.appendRows(r, p, r.All()); err != nil {
			return err
		}
		from += rows
	}
	return nil
}

// shiftShare is the part of a piece by which KeepTogether moves a cut at most.
const shiftShare = 4

// KeepTogether announces the rows of an input row group. A cut among them moves to their nearer end, if that is near,
// so that their pages can be copied. All leaves must get the same calls, and the store must permit any cut.
func (g Gathering) KeepTogether(id uint32, rows int64) error {
	l, p := g.l, &g.l.parts[id]
	before := l.pieceRows - p.over - p.open.Rows()
	after := rows - before
	switch {
	case after <= 0 || min(before, after) > l.pieceRows/shiftShare:
	case after <= before:
		p.over -= after
	case p.open.Rows() > 0:
		p.over += before
		return l.cut(g.s.Hand, p)
	}
	return nil
}

// AppendCopied adds a page to a partition, which then owns its bytes. If the result is false, the caller must append
// the values instead. A page with a cut in it is not accepted: pieces end at the same rows with and without copied
// pages.
func (g Gathering) AppendCopied(id uint32, copied *page.Copied) (bool, error) {
	p := &g.l.parts[id]
	room := g.l.pieceRows - p.over - p.open.Rows()
	if int64(copied.Rows) > room {
		return false, nil
	}
	added, err := g.s.AppendCopied(&p.open, copied)
	if added && int64(copied.Rows) == room {
		err = g.l.cut(g.s.Hand, p)
	}
	return added, err
}
