package sink

import (
	"cmp"
	"context"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textrows"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// The rows of a text file are printed and compressed in blocks. Where a block ends depends only on the rows, so the
// files are the same with any number of threads.
const (
	// blockBytes is the estimated text of a block. Smaller blocks compress worse.
	blockBytes = 1 << 20
	// blockMemory covers a block while it is printed, with its cells and its compressed form, and the block of the
	// previous round that is written meanwhile.
	blockMemory = 4 * blockBytes
	// turnMemory is the most that a piece waits for: its window and one block.
	turnMemory = 2*windowBytes + blockMemory
	// blocksPerThread is the most blocks of a round. With fewer, threads wait longer for the last block.
	blocksPerThread = 4
	// defaultTextBytes is the default of Config.TextBytes.
	defaultTextBytes = 64 << 20
)

// text has what the partitions of a writer share for CSV and NDJSON.
type text struct {
	layout *textrows.Layout
	codec  textfile.Compression
	// Invariant: a piece holds a part of memory for its window and its blocks as long as it is being printed. A piece that
	// needs more than memoryBytes holds all of it.
	memory      *semaphore.Weighted
	memoryBytes int64
	// spare limits the part of memory for pieces that are printed in advance, so that those before them never wait for it.
	spare    *semaphore.Weighted
	printers sync.Pool // *textrows.Printer
	batches  sync.Pool // *textrows.Batch
	blocks   sync.Pool // *textBlock
}

// newText returns nil for a format that is not text.
func newText(c *Config, r *records) (*text, error) {
	if !formats.IsText(r.format) {
		return nil, nil
	}
	layout, codec, err := formats.TextLayout(r.format, r.lane, r.options)
	if err != nil {
		return nil, err
	}
	t := &text{layout: layout, codec: codec, memoryBytes: cmp.Or(c.TextBytes, defaultTextBytes)}
	t.memory = semaphore.NewWeighted(t.memoryBytes)
	t.spare = semaphore.NewWeighted(max(t.memoryBytes-turnMemory, 0))
	t.printers.New = func() any { return layout.NewPrinter() }
	t.batches.New = func() any { return layout.NewBatch() }
	t.blocks.New = func() any { return new(textBlock) }
	return t, nil
}

// textBlock is the text of the rows from to to-1 of a window.
type textBlock struct {
	textfile.Block
	from, to int
	declined bool // the rows must be written one by one
	// compressing is nil if the thread that has printed the block has compressed it too.
	compressing *parallel.Task
}

// blockWriter is the record.Writer of a text file.
type blockWriter interface {
	WriteBlock(*textfile.Block) error
}

// printing writes one piece. In each round, threads print some blocks while one of them writes those of earlier rounds.
// A window has few blocks, so their compression continues during later rounds.
type printing struct {
	*text
	a       *assembler
	window  *window
	batch   *textrows.Batch
	width   int          // the most blocks of a round
	rows    int          // of the last block
	passed  int64        // rows of the piece before the window
	printed []*textBlock // wait to be written
	ahead   *advance     // gets the blocks if it is not the turn of the piece
}

// appendText writes the rows of a piece.
func (a *assembler) appendText(p Piece) error {
	if p.ahead != nil && p.ahead.blocks != nil {
		return (&printing{text: a.w.records.text, a: a, printed: p.ahead.blocks}).writePrinted(0)
	}
	s := a.newPrinting(p)
	defer s.memory.Release(s.reserve(p))
	defer s.close()
	return s.printPiece()
}

func (a *assembler) newPrinting(p Piece) *printing {
	r := a.w.records
	batch := r.text.batches.Get().(*textrows.Batch) //nolint:errcheck // the pool holds nothing else
	return &printing{text: r.text, a: a, window: r.openWindow(a, p), batch: batch, rows: firstBatchRows}
}

func (s *printing) printPiece() error {
	p := s.window.piece
	for s.passed < p.Rows {
		err := s.a.crew.Each(1+len(p.Chunks), func(i int) error {
			if i == 0 {
				return s.writePrinted(s.width)
			}
			v, err := s.window.next(i - 1)
			if err == nil {
				s.batch.Set(i-1, v, p.Chunks[i-1].Levels)
			}
			return err
		})
		if err == nil {
			err = s.printWindow()
		}
		if err != nil {
			return err
		}
	}
	return s.writePrinted(0)
}

// close waits for the blocks that an error has left, so that no task outlives its piece.
func (s *printing) close() {
	for _, b := range s.printed {
		_ = b.compressing.Wait()
	}
	s.batches.Put(s.batch)
	s.a.w.records.closeWindow(s.window)
}

// reserve waits for the memory of the window and one block, and takes that of further blocks if it is free. It returns
// the bytes that it has taken.
func (s *printing) reserve(p Piece) int64 {
	// The text of numbers is up to four times as long as their decoded form.
	held := min(s.window.memory()+min(blockMemory, 4*s.window.pieceBytes), s.memoryBytes)
	if !s.memory.TryAcquire(held) {
		s.a.leave() // a piece that has memory may be waiting for this place
		// Acquire fails only if its context ends.
		s.a.crew.Lend(func() { _ = s.memory.Acquire(context.Background(), held) })
	}
	wanted := min(int64(blocksPerThread*s.a.w.cfg.Threads), 4*s.window.pieceBytes/blockBytes, p.Rows)
	for s.width = 1; int64(s.width) < wanted && s.memory.TryAcquire(blockMemory); s.width++ {
		held += blockMemory
	}
	return held
}

// printWindow prints the rows of the window. The blocks of its last round may remain to be written.
func (s *printing) printWindow() error {
	rows, err := s.window.numRows(s.passed)
	if err != nil {
		return err
	}
	return s.printRows(rows)
}

func (s *printing) printRows(rows int) (err error) {
	for from := 0; from < rows && err == nil; {
		var round []*textBlock
		// A thread without help writes each block while it is in the processor's cache.
		for from < rows && len(round) < s.width && (len(round) == 0 || s.a.crew.Idle()) {
			b := s.blocks.Get().(*textBlock) //nolint:errcheck // the pool holds nothing else
			b.from, b.to = from, s.blockEnd(from, rows)
			round, from = append(round, b), b.to
		}
		err = s.printRound(round)
	}
	s.passed += int64(rows)
	return err
}

func (s *printing) printRound(round []*textBlock) error {
	err := s.a.crew.Each(1+len(round), func(i int) error {
		if i == 0 {
			return s.writePrinted(s.width - len(round))
		}
		return s.print(round[i-1])
	})
	s.printed = append(s.printed, round...)
	if err != nil {
		return err
	}
	for _, b := range round {
		if b.declined { // it needs the window, which may be replaced in the next round
			return s.writePrinted(0)
		}
	}
	return nil
}

// wantedBytes is the estimated text of a full block.
func (s *printing) wantedBytes() int64 {
	want := s.a.w.cfg.Conf.TargetFileBytes / batchesPerFile
	if s.codec != textfile.None {
		want *= 4 // about the ratio of a codec
	}
	return max(min(want, blockBytes), 1)
}

// blockEnd returns the end of the block that begins at a row of the window, which has some rows.
func (s *printing) blockEnd(from, rows int) int {
	conf, want := &s.a.w.cfg.Conf, s.wantedBytes()
	most := int64(rows - from)
	if limit := conf.Spec.MaxRowsPerFile; limit > 0 {
		most = min(most, limit-(s.passed+int64(from))%limit)
	}
	n := min(int64(s.rows), most)
	size := s.batch.Bytes(from, from+int(n))
	if size < want/2 && n < most {
		n = min(n*want/size, most)
		size = s.batch.Bytes(from, from+int(n))
	}
	for size > want+want/2 && n > 1 {
		n = max(n*want/size, 1)
		size = s.batch.Bytes(from, from+int(n))
	}
	s.rows = int(max(n*want/size, 1))
	return from + int(n)
}

func (s *printing) print(b *textBlock) error {
	p := s.printers.Get().(*textrows.Printer) //nolint:errcheck // the pool holds nothing else
	defer s.printers.Put(p)
	// A buffer that grows to the size of a full block takes five times as much fresh memory.
	if isFull := 2*(b.to-b.from) > s.rows; isFull && b.Text == nil {
		b.Text = make([]byte, 0, s.wantedBytes()*3/2)
	}
	text, ok := p.Append(b.Text[:0], s.batch, b.from, b.to)
	b.Text, b.Rows = text, int64(b.to-b.from)
	b.declined = !ok
	if b.declined {
		return nil
	}
	compress := func() error { return b.Compress(s.codec) }
	if s.codec != textfile.None {
		b.compressing = s.a.crew.Offer(compress)
	}
	if b.compressing != nil {
		return nil
	}
	return compress()
}

// writePrinted writes the first blocks that are complete, and waits for further ones until at most a number are left.
func (s *printing) writePrinted(left int) error {
	for len(s.printed) > left || (len(s.printed) > 0 && s.printed[0].compressing.Ended()) {
		b := s.printed[0]
		if err := b.compressing.Wait(); err != nil {
			return err
		}
		s.printed, b.compressing = s.printed[1:], nil
		if err := s.write(b); err != nil {
			return err
		}
	}
	return nil
}

func (s *printing) write(b *textBlock) error {
	if s.ahead != nil {
		return s.keep(b)
	}
	defer s.blocks.Put(b)
	return s.a.writeBatch(b.Rows, func(o *outFile) error {
		if b.declined {
			return o.writeRecords(s.a.w.records, s.window.slice(b.from, b.to))
		}
		return o.records.(blockWriter).WriteBlock(&b.Block) //nolint:errcheck // every writer of text is one
	})
}
