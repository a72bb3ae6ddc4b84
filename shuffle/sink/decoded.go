package sink

import (
	"context"
	"slices"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
)

// PrintsDecoded reports whether a partition may get its rows through a Printer. Its blocks end at other rows than those
// of pieces, so this is limited to files whose bytes cannot show that: they are not compressed, and end only with their
// partition. An upload needs the size of a piece to choose that of its parts.
func (w *Writer) PrintsDecoded() bool {
	c := &w.cfg
	_, uploads := c.FS.(Stager)
	isPlainText := w.records != nil && w.records.text != nil && w.records.text.codec == textfile.None
	isSingle := c.Conf.TargetFileBytes >= int64(model.SingleFileSize) && c.Conf.Spec.MaxRowsPerFile == 0
	return isPlainText && isSingle && !uploads
}

// Printer writes rows that were never put into pages. It needs no cleanup after an error.
type Printer struct {
	s      printing
	places []int // for each leaf of the writer its index in the file, or -1
}

// Printer returns a printer for the next rows of the partition, which must get no piece before Printer.Flush. The
// writer must have PrintsDecoded.
func (p *Partition) Printer() *Printer {
	a := &p.asm
	r := a.w.records
	places := make([]int, len(a.w.leaves))
	for leaf := range places {
		places[leaf] = leaf
		if r.sources != nil {
			places[leaf] = slices.Index(r.sources, leaf)
		}
	}
	width := min(blocksPerThread*a.w.cfg.Threads, int(r.text.memoryBytes/blockMemory))
	return &Printer{places: places, s: printing{
		text: r.text, a: a, window: &window{leaves: make([]windowLeaf, len(r.leaves))}, batch: r.text.layout.NewBatch(),
		rows: firstBatchRows, width: max(width, 1),
	}}
}

// Decode returns a leaf of a batch as an indexed vector. uses is the number of values that refer to its dictionary, in
// this batch and later ones. It is called once for each leaf, by several goroutines at the same time.
type Decode func(leaf int) (v *vector.Vector, uses int64, err error)

// Load decodes the next batch, and meanwhile writes the rest of the previous one. The vectors must stay valid until
// Print returns.
func (p *Printer) Load(ctx context.Context, decode Decode) error {
	s := &p.s
	defer s.a.leave()
	return s.a.crew.Units(ctx, 1+len(p.places), func(i int) error {
		if i == 0 {
			return s.writePrinted(0)
		}
		v, uses, err := decode(i - 1)
		if place := p.places[i-1]; err == nil && place >= 0 {
			s.window.leaves[place].current = v
			s.batch.Set(place, v, uses)
		}
		return err
	})
}

// Print prints the loaded batch, which has a number of rows. The end of its text may remain to be written.
func (p *Printer) Print(rows int) error {
	defer p.s.a.leave()
	return p.s.printRows(rows)
}

// Flush writes the rest of the text.
func (p *Printer) Flush() error {
	defer p.s.a.leave()
	return p.s.writePrinted(0)
}
