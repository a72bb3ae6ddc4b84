package write

import (
	"cmp"
	"context"
	"slices"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// In a compaction without a sort, and in a job with one partition, the rows of a row group stay together and in their
// order. So the stored bytes of a page can become a page of the output; see page.Copier. All values are still decoded.
//
// A page can have rows of several batches, but not of several runs: between two runs all leaves must have the same
// rows. The ends of runs depend on the memory of an attempt, and the output must not. So a row group is divided into
// sections by its size alone. A run has whole sections, and a page is copied only if it is within one.

// copiesPages reports whether a job keeps the rows of each row group together and in order.
func copiesPages(c *model.JobConf) bool {
	p := &c.Partitioning
	oneNumber := p.Kind == model.PartitionNone || (p.Kind == model.PartitionRoundRobin && p.N == 1)
	copiesGroups := c.Verbatim && (p.Kind == model.PartitionNone || p.RowGroups) && !c.RecordInput() // see maybePure
	onePartition := oneNumber && len(p.PartitionBy)+len(p.Fields) == 0 && !copiesGroups
	return (p.InPlace() || onePartition) && len(c.SortBy)+len(p.Curves) == 0 && !c.RecordOutput()
}

// enableCopying sets the rules of the leaves whose pages can be copied.
func (m *mapper) enableCopying() {
	c := &m.Conf
	copiesMore := c.Partitioning.InPlace() && c.CopiedBytes > 0 // a compaction that leaves the sizes to Sluice
	m.copying, m.movesCuts = true, copiesMore && m.rules.AnyCut && c.Spec.MaxRowsPerFile == 0
	for _, l := range m.leaves {
		l.ExpectSole(block.Sole{
			Rows:   min(m.Conf.PieceRows, cmp.Or(m.Rows, m.Conf.PieceRows)),
			Memory: resources.Dictionaries.Of(m.WholeBytes) / int64(len(m.leaves)),
		})
		isCategory := slices.ContainsFunc(m.Conf.Categories, func(c model.Category) bool {
			return slices.Equal(l.Column().ColumnPath(), c.Path)
		})
		if !isCategory && !m.Conf.RecordInput() { // the sink gives categories a dictionary, and records have no pages
			l.copyRules = l.CopyRules()
		}
		if l.copyRules != nil && copiesMore {
			l.copyRules.LargeBytes = m.maxPageBytes()
		}
	}
}

// sectionEnd returns the row after the section that has a row. Rows are asked for in their order.
func (m *mapper) sectionEnd(g *rowGroup, row int64) int64 {
	if row == g.sectionEnd {
		g.sectionEnd += g.rowsWithin(row, int64(m.RunRows), func(rows int64, s valueSize) bool {
			return s.all.Expanded <= m.undividedLimit(rows)
		})
	}
	return g.sectionEnd
}

// inSection reports whether the rows after a batch continue its section.
func (b *batch) inSection() bool { return b.first+int64(b.rows) < b.sectionEnd }

// groupWhole makes the rows of a batch one group, which needs no order.
func (b *batch) groupWhole() {
	b.Groups = append(b.Groups[:0], pages.Group{ID: b.ids[0], End: uint32(b.rows)})
}

// copier returns the copier for the pages of a leaf that begin in a batch; nil if the leaf has no rules.
func (m *mapper) copier(l *leaf, b *batch) *page.Copier {
	if l.copyRules == nil {
		return nil
	}
	return &page.Copier{CopyRules: l.copyRules, From: b.first, To: b.sectionEnd}
}

// gatherCopying appends one batch after another: the copied pages that its partition accepts, and the values of the
// other rows.
func (u *leafUnit) gatherCopying(ctx context.Context, g pages.Gathering) error {
	var view vector.Vector
	var copied []page.Copied // of the decoded batches, until they are appended
	next := int64(0)         // the first row of the row group that was not appended; it can be in a later batch
	return u.each(ctx, func(b *batch) error { return u.appendPure(g, b) }, func(b *batch, d *decoded) error {
		copied = append(copied, d.copied...)
		v, to := d.vec, b.Groups[0]
		if b.first == 0 {
			next = 0
			if u.movesCuts && to.Done == 0 {
				if err := g.KeepTogether(to.ID, b.group.Rows); err != nil {
					return err
				}
			}
		}
		next = max(next, b.first+int64(to.Done))
		appendUpTo := func(row int64) error {
			if row <= next {
				return nil
			}
			part := v
			if row-next < int64(b.rows) {
				part = &view
				v.Slice(part, int(next-b.first), int(row-b.first))
			}
			next = row
			return g.AppendAll(to.ID, part)
		}
		end := b.first + int64(b.rows)
		for ; len(copied) > 0 && copied[0].First < end; copied = copied[1:] {
			p := &copied[0]
			err := appendUpTo(p.First)
			added := false
			if err == nil && next == p.First { // otherwise an earlier attempt has written some of its rows
				added, err = g.AppendCopied(to.ID, p)
			}
			switch {
			case err != nil:
				return err
			case added:
				next += int64(p.Rows)
			default:
				u.Buffers.Put(p.Bytes)
			}
		}
		return appendUpTo(end)
	})
}
