package block

import (
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// Defaults of Options. A page of DefaultPageBytes with its levels is one block of zstd, which the encoder compresses
// without a history. With snappy, larger pages are hardly smaller, and they take more memory.
const (
	DefaultPageBytes       = 120 << 10
	DefaultSmallBytes      = 4 << 10
	DefaultDictionaryBytes = 8 << 20
)

// maxPageRows ends a page even if its values are small, so that readers can skip pages.
const maxPageRows = 64 << 10

// Options describe how the pages of a leaf are made. The zero value does not compress, and uses the defaults for the
// rest.
type Options struct {
	Codec page.Codec
	Level int // of the codec; 0 is its default
	// PageBytes is the size of values and levels, before encoding, at which a PLAIN page is closed; 0 means
	// DefaultPageBytes. Every open chunk may hold this much.
	PageBytes int
	// LargeBytes replaces PageBytes if it is larger, and if a sample shows that the leaf gains by it.
	LargeBytes int
	// SmallBytes is the size below which a whole chunk becomes one uncompressed PLAIN page; 0 means never. Compressing
	// a few rows is not worth the fixed cost of the codec if a reduce task encodes them again. It is set for map
	// outputs, whose pages also get their long bounds; see Chunk.TrimHeaders.
	SmallBytes int
	// DictionaryBytes limits the dictionary that all chunks share; 0 means DefaultDictionaryBytes, a negative number
	// disables dictionaries.
	DictionaryBytes int
	// Delta writes 32- and 64-bit integers without a dictionary in DELTA_BINARY_PACKED. Readers before parquet-mr 1.8
	// and Impala 4 do not support it.
	Delta bool
	// NoStatistics leaves out bounds and sketches, for pages that become no part of a Parquet file.
	NoStatistics bool
	// Buffers provide the memory of open and closed pages; nil means the heap.
	Buffers *memory.Buffers
}

// Encoder makes column chunks of one leaf for any number of partitions at the same time. It has what their Open chunks
// share: the dictionary, and the decisions about dictionary and compression. One goroutine at a time uses it. The
// chunks depend only on the rows and their order.
//
// As long as the leaf has few different values, all open chunks hold codes of one dictionary. After that they hold
// values in PLAIN form: gathering then only copies, and each page is encoded and compressed as soon as it is full.
type Encoder struct {
	leaf           *schema.Column
	o              Options
	width          int // of a value, 0 for byte arrays
	maxDef, maxRep uint8
	bitLevels      bool // definition levels are 0 and 1, and the leaf is not in a list: one bit each
	order          page.Order
	boolean        bool

	dict      *dictionary     // nil if there was none yet
	plain     bool            // permanent: no further values are added to the dictionary
	seen      int64           // values that were looked up in the dictionary
	verdict   verdict         // about compression of PLAIN pages
	coded     verdict         // about compression of dictionaries and codes
	numCoded  int             // open chunks that hold codes
	trial     trial           // for copied pages
	rules     *page.CopyRules // of copied pages
	repeats   bool            // the values are known to repeat, so only its size limits the dictionary
	repeated  int64           // values that were found in the dictionary before it was given up
	postpones bool            // see Postpone

	uncompressed bool // see SetUncompressed
	onlyRecodes  bool // see OnlyRecode

	tuning                 tuning
	sole                   soleState
	usualBytes, largeBytes int // o.PageBytes is one of them

	// raw and stored are the total sizes of the closed PLAIN pages, before encoding and in the file.
	raw, stored int64

	from, all  int64 // see Expect
	tight      bool
	before, at int64 // first row of the batch and the row after it, counted as all is

	batch   batch
	batches uint32            // counts the calls that replace batch, see Rows
	own     vector.Dictionary // for collected rows
	s       *workspace        // nil if the encoder needs none; see free

	crew    *parallel.Crew // nil if no other goroutine helps
	pending []*later
}

// verdict is the decision whether compression is worth its time.
type verdict uint8

const (
	untried verdict = iota
	compress
	store
)

// Open is a column chunk that rows are appended to. There is one for every partition and leaf, so it is small. The zero
// value is empty.
type Open struct {
	pages []Page    // closed ones
	rows  int64     // of the chunk
	size  int64     // bytes of closed pages
	away  int64     // of these, bytes in a file; see Evict
	long  *extremes // of the loose pages

	codec     page.Codec // of the closed pages
	settled   bool       // codec is decided, although there may be no pages
	postponed bool       // the pages are compressed by Revise
	coded     bool       // vals holds codes
	codeWidth uint8      // bytes of a code
	begun     uint32     // Encoder.before at the beginning of the open page, in units of begunRows

	// The open page. Levels have one byte each. With Encoder.bitLevels, definition levels have one bit each, and there
	// are none before the first null.
	pageRows  int
	levels    int
	numValues int
	def, rep  []byte
	vals      []byte // in PLAIN form, except that a boolean is a byte; or codes
}

// NewEncoder returns an encoder for a leaf of the output schema, nested at most vector.MaxLevel deep.
func NewEncoder(leaf *schema.Column, o Options) *Encoder {
	if o.DictionaryBytes == 0 {
		o.DictionaryBytes = DefaultDictionaryBytes
	}
	e := &Encoder{
		leaf: leaf, o: o, width: vector.Width(leaf),
		maxDef: uint8(leaf.MaxDefinitionLevel()), maxRep: uint8(leaf.MaxRepetitionLevel()),
		boolean: leaf.PhysicalType() == parquet.Types.Boolean,
	}
	if !o.NoStatistics { // values without an order have no bounds
		e.order = page.OrderOf(leaf)
	}
	e.bitLevels = e.maxDef == 1 && e.maxRep == 0
	e.SetPageBytes(o.PageBytes, o.LargeBytes)
	e.reset()
	return e
}

// Expect announces that the next batches begin at row from of all rows. The encoder then reserves memory: an open page
// gets the size that it will have if it continues to grow at the same rate, and the page after a full one gets all of
// its memory at once. Without Expect, the memory of a page doubles when it is full. If tight is set, memory is short:
// then only pages that were already open reserve it in advance.
func (e *Encoder) Expect(from, all int64, tight bool) {
	e.from = from
	e.before = from
	e.at = from
	e.all = all
	e.tight = tight
}

// SetUncompressed ends or resumes the compression of the chunks that have no page yet. It is for pages that stay in
// memory until they are decoded again, so they get no sketches either.
func (e *Encoder) SetUncompressed(on bool) { e.uncompressed = on }

// OnlyRecode decides whether the encoder gives up its dictionary at the first batch that has none. A search for
// repeated values takes longer than to copy and print them once.
func (e *Encoder) OnlyRecode(on bool) { e.onlyRecodes = on }

// Leaf returns the leaf that the encoder was made for.
func (e *Encoder) Leaf() *schema.Column { return e.leaf }

// Buffers returns the memory of the pages.
func (e *Encoder) Buffers() *memory.Buffers { return e.o.Buffers }

// reset discards the dictionary and every decision. No open chunk may hold rows.
func (e *Encoder) reset() {
	if e.dict != nil {
		e.dict.reset()
	}
	e.plain = e.boolean || e.o.DictionaryBytes < 0
	e.seen = 0
	e.raw = 0
	e.stored = 0
	e.verdict = untried
	e.coded = untried
	e.trial = trial{}
	e.tuning = tuning{}
	e.sole = soleState{}
	e.sizePages()
	e.batch.mapped = 0
}

// GiveUp ends the search for repeated values until Reset. Use it if another encoder has found that the values are too
// different; see Chunk.Varied.
func (e *Encoder) GiveUp() { e.plain = true }

// Rows is the number of rows in the chunk.
func (o *Open) Rows() int64 { return o.rows }

// Pages is the number of closed pages.
func (o *Open) Pages() int { return len(o.pages) }

// Bytes is the memory of an open chunk: closed pages, and the buffers of the open page.
func (o *Open) Bytes() int64 {
	return o.size - o.away + int64(cap(o.vals)+cap(o.def)+cap(o.rep)) + o.BoundBytes()
}

// BoundBytes is the memory of the long bounds of the closed pages. It is not released by Evict.
func (o *Open) BoundBytes() int64 { return int64(o.long.bytes()) }

// ClosedBytes is the size of the closed pages.
func (o *Open) ClosedBytes() int64 { return o.size }

// Away is the number of bytes of closed pages that Evict has moved to a file.
func (o *Open) Away() int64 { return o.away }

// Evict calls move, which moves the bytes of closed pages to a file and returns their number; see Page.Away. It must
// not be called in a session.
func (o *Open) Evict(move func(pages []Page) (int64, error)) error {
	n, err := move(o.pages)
	o.away += n
	return err
}

// closeFrom closes the open page if it holds values in PLAIN form that take, with their levels, at least a number of
// bytes. Codes stay open: they would get a dictionary too early.
func (e *Encoder) closeFrom(o *Open, bytes int) error {
	if o.coded || o.pageRows == 0 || len(o.vals)+len(o.def)+len(o.rep) < bytes {
		return nil
	}
	return e.closePlain(o)
}

// DictionaryBytes is the memory of the dictionary.
func (e *Encoder) DictionaryBytes() int64 {
	if e.dict == nil {
		return 0
	}
	return e.dict.memory()
}

// DropDictionary releases the dictionary if it is not needed any more: no further value is added to it, and neither
// open chunks nor waiting, the collected rows of this encoder, hold codes.
func (e *Encoder) DropDictionary(waiting *Collected) {
	if e.plain && e.numCoded == 0 && waiting.Rows() == 0 {
		e.dict = nil
	}
}

// uncoded records that an open chunk holds no codes any more.
func (e *Encoder) uncoded(o *Open) {
	if o.coded {
		o.coded = false
		e.numCoded--
	}
}

// EncodedEstimate estimates the size of the chunk if it were finished now. The size of closed pages is known. The open
// page is estimated with the compression ratio of the closed ones. Before the first page is closed, packed is used: the
// ratio of the chunk before this one. If packed is 0, half the size is assumed, and off is the possible error.
func (e *Encoder) EncodedEstimate(o *Open, packed float64) (size, off int64) {
	open := int64(len(o.vals) + len(o.def) + len(o.rep))
	switch {
	case o.coded:
		plain := int64(o.numValues) * e.dict.bytes() / int64(max(e.dict.n, 1))
		coded := int64(o.numValues)*int64(e.dict.codeBits())/8 + min(e.dict.bytes(), plain)
		return o.size + min(plain, coded) + int64(len(o.def)+len(o.rep))/2, 0
	case e.o.Codec == page.None && e.raw == 0, e.verdict == store:
		return o.size + open, 0
	case e.raw == 0 && packed > 0:
		return o.size + int64(float64(open)*packed), 0
	case e.raw == 0:
		return o.size + open/2, open / 2
	}
	return o.size + int64(float64(open)*float64(e.stored)/float64(e.raw)), 0
}

// appendVerbatim closes the open page and adds the data pages of a chunk without decoding them. Their bytes are shared
// with c.
func (e *Encoder) appendVerbatim(o *Open, c *Chunk) error {
	if !e.takesVerbatim(o, c) {
		return fmt.Errorf("column %s: only pages without codes in %s can be appended verbatim", e.leaf.Path(), e.o.Codec)
	}
	o.codec, o.settled = c.Codec, true // also for the open page: a chunk has one codec
	if err := e.closeOpen(o); err != nil {
		return err
	}
	e.plain = true // no codes may follow these pages
	added := c.Borrow()
	if added.Loose {
		added.Min, added.Max = nil, nil
	}
	if err := completeBounds(e.leaf, &added); err != nil {
		return err
	}
	if added.Min != nil {
		o.long = o.long.with(e.order, added.Min, added.Max)
	}
	o.pages = append(o.pages, added.Pages...)
	o.rows += c.Rows
	o.size += c.CompressedSize()
	return nil
}

// takesVerbatim reports whether appendVerbatim accepts the pages of a chunk.
func (e *Encoder) takesVerbatim(o *Open, c *Chunk) bool {
	codec := c.Codec
	switch {
	case len(o.pages) > 0:
		codec = o.codec
	case o.rows > 0: // the codec of the open page is decided when it is closed
		codec = e.plainCodec()
	}
	if codec != c.Codec || c.HasDictionary() || o.coded {
		return false
	}
	for i := range c.Pages {
		if c.Pages[i].Encoding == parquet.Encodings.RLEDict {
			return false
		}
	}
	return true
}

// close makes pages of the open rows, without ending the chunk. Pages that other goroutines make are complete after
// join.
func (e *Encoder) close(o *Open) error {
	switch {
	case o.rows == 0:
		return nil
	case e.small(o):
		return e.closeSmall(o)
	}
	return e.closeOpen(o)
}

// finish closes the chunk and leaves o empty. A chunk without rows has no pages.
func (e *Encoder) finish(o *Open) (Chunk, error) {
	if o.rows == 0 {
		return Chunk{Codec: e.o.Codec}, nil
	}
	if err := e.close(o); err != nil {
		return Chunk{}, err
	}
	if slices.ContainsFunc(e.pending, func(l *later) bool { return l.o == o }) {
		if err := e.join(); err != nil {
			return Chunk{}, err
		}
	}
	c := Chunk{Codec: o.codec, Pages: o.pages, Rows: o.rows, Varied: e.plain && !e.boolean && e.o.DictionaryBytes > 0}
	c.Min, c.Max = boundsOf(e.order, c.Pages, o.long)
	if o.postponed {
		c.postponed = float32(e.trial.ratio)
	}
	for i := range c.Pages {
		if p := &c.Pages[i]; !p.Dictionary {
			c.Levels += int64(p.Levels)
			c.Nulls += int64(p.Nulls)
		}
	}
	*o = Open{}
	return c, nil
}

// discard returns the memory of an open chunk and leaves it empty.
func (e *Encoder) discard(o *Open) {
	c := Chunk{Pages: o.pages}
	c.Recycle(e.o.Buffers)
	e.releaseOpen(o)
	*o = Open{}
}

// releaseOpen returns the buffers of the open page.
func (e *Encoder) releaseOpen(o *Open) {
	e.o.Buffers.Put(o.vals)
	e.o.Buffers.Put(o.def)
	e.o.Buffers.Put(o.rep)
	o.vals = nil
	o.def = nil
	o.rep = nil
	e.uncoded(o)
	o.pageRows = 0
	o.levels = 0
	o.numValues = 0
}

// closeOpen makes pages of the open rows, if there are any.
func (e *Encoder) closeOpen(o *Open) error {
	if o.coded {
		if err := e.closeCodes(o); err != nil {
			return err
		}
	}
	if o.pageRows > 0 {
		if err := e.closePlain(o); err != nil {
			return err
		}
	}
	e.releaseOpen(o)
	return nil
}

// small reports whether the chunk is smaller than SmallBytes in PLAIN form.
func (e *Encoder) small(o *Open) bool {
	if len(o.pages) > 0 || e.o.SmallBytes == 0 {
		return false
	}
	return e.isBelow(o, e.o.SmallBytes-o.levels*int(min(e.maxDef, 1)+min(e.maxRep, 1)))
}

// isBelow reports whether the open values of a chunk take less than a number of bytes in PLAIN form.
func (e *Encoder) isBelow(o *Open, bytes int) bool {
	switch {
	case !o.coded:
		return len(o.vals) < bytes
	case e.width == 0 && o.numValues*(4+e.dict.longest) < bytes:
		return true
	}
	return e.dict.plainSize(o, bytes) < bytes
}

// closeSmall makes one uncompressed page.
func (e *Encoder) closeSmall(o *Open) error {
	if o.coded {
		if err := e.uncode(o); err != nil {
			return err
		}
	}
	o.codec = page.None
	if err := e.sealPlain(o, page.None); err != nil {
		return err
	}
	e.releaseOpen(o)
	return nil
}

// compresses reports whether new chunks can get a codec.
func (e *Encoder) compresses() bool { return e.o.Codec != page.None && !e.uncompressed }

// plainCodec is the codec of the next PLAIN page of a chunk that has none.
func (e *Encoder) plainCodec() page.Codec {
	if e.verdict == store || e.uncompressed {
		return page.None
	}
	return e.o.Codec
}

// closePlain makes a page of the open rows, which must be in PLAIN form.
func (e *Encoder) closePlain(o *Open) error {
	if len(o.pages) == 0 && !o.settled {
		o.codec = e.plainCodec()
	}
	return e.sealPlain(o, o.codec)
}
