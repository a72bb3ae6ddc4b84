package pages

import (
	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
)

// CopyRules returns the rules for the pages of Gathering.AppendCopied; nil if there can be none.
func (l *Leaf) CopyRules() *page.CopyRules { return l.enc.CopyRules() }

// AppendAll appends all rows of v to one partition.
func (g Gathering) AppendAll(id uint32, v *vector.Vector) error {
	r, err := g.s.Rows(v)
	if err != nil {
		return err
	}
	return g.appendRows(r, &g.l.parts[id], r.All())
}

// AppendCopied adds a page to a partition, which then owns its bytes. If the result is false, the caller must append
// the values instead. A page with a cut in it is not accepted: pieces end at the same rows with and without copied
// pages, also on executors of other versions.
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
