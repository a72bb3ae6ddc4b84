package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/inputerr"
	"github.com/sluice-engine/sluice/internal/thrift"
)

// Limits for numbers in a footer.
const (
	// MaxFooterBytes is the longest footer that is read.
	MaxFooterBytes = 256 << 20
	// maxSchemaDepth limits the nesting of a schema: arrow-go walks it by recursion, and a stack overflow cannot be
	// recovered.
	maxSchemaDepth = 1024
	// maxFixedWidth limits the width of FIXED_LEN_BYTE_ARRAY.
	maxFixedWidth = 1 << 20
)

const (
	magic          = "PAR1"
	magicEncrypted = "PARE"
	tailBytes      = 8 // footer length and magic
)

var (
	errNotParquet = errors.New("not a Parquet file")
	errEncrypted  = errors.New("encrypted Parquet is not supported")
	errTruncated  = errors.New("truncated or corrupt Parquet file")
)

// footerLength checks the last eight bytes of a file of the given size and returns the length of the footer.
func footerLength(tail []byte, size int64) (int64, error) {
	switch string(tail[4:]) {
	case magic:
	case magicEncrypted:
		return 0, errEncrypted
	default:
		return 0, fmt.Errorf("%w: it does not end with %s; it may be of another format, truncated or still being written",
			errNotParquet, magic)
	}
	n := uint64(binary.LittleEndian.Uint32(tail))
	if n > MaxFooterBytes {
		return 0, fmt.Errorf("%w: a footer of %d bytes is above the limit of %d", errTruncated, n, MaxFooterBytes)
	}
	if n+tailBytes+uint64(len(magic)) > uint64(size) {
		return 0, fmt.Errorf("%w: a footer of %d bytes does not fit in a file of %d", errTruncated, n, size)
	}
	return int64(n), nil
}

// maxTail limits the first read at the end of a file. It contains the whole footer of an ordinary file, and all of a
// small file.
const maxTail = 64 << 10

// longestFooter is the length of the longest footer that this process has read, plus an eighth. The next file is likely
// to have the same writer.
var longestFooter atomic.Int64

// tailSize returns how many bytes to read first at the end of a file of the given size.
func tailSize(size int64) int64 {
	if known := longestFooter.Load(); known > 0 && size > maxTail {
		return min(known, maxTail)
	}
	return min(size, maxTail)
}

// RemoteTail returns how many bytes are fetched first from the end of an object of the given size. maxTail would be
// much of a small object, whose rows the reader of the footer may not need.
func RemoteTail(size int64) int64 {
	const least, share = 8 << 10, 16
	return min(max(size/share, least), maxTail, size)
}

// rememberFooter updates longestFooter after a footer of n bytes.
func rememberFooter(n int64) {
	n += n/8 + tailBytes
	for {
		known := longestFooter.Load()
		if n <= known || longestFooter.CompareAndSwap(known, n) {
			return
		}
	}
}

// footer is FileMetaData of parquet.thrift.
type footer struct {
	*head
	rows   int64 // as the writer reports; some leave it at 0
	groups []storedGroup
}

// head is the part of a footer that arrow-go parses: everything except the row groups. Most files of one writer have
// the same head.
type head struct {
	schema     *schema.Schema
	keyValue   metadata.KeyValueMetadata
	simplified []string // see File.Simplified
	createdBy  string
	sorting    []SortingColumn // the value of SortingKey, which keyValue lacks
	quirks     page.Quirks
	rules      []boundsRule // of each leaf
	ordered    bool         // the footer has ColumnOrders, without which bounds have no meaning
	padded     bool         // column chunks may be longer than their metadata states (PARQUET-816)
}

// truthfulArrow is the first version of Arrow that marks compressed pages of version 2 as compressed (ARROW-17100).
var truthfulArrow = metadata.NewAppVersionExplicit("parquet-cpp", 2, 0, 0)

// parseFooter checks the Thrift structure of a footer and parses it. known caches the heads; it may be nil.
func parseFooter(b []byte, known *heads) (*footer, error) {
	f, common, types, err := scanFooter(b)
	switch {
	case errors.Is(err, errEncrypted):
		return nil, err
	case err != nil:
		return nil, fmt.Errorf("corrupt footer: %w", err)
	}
	key := common
	for _, t := range types { // common lacks them
		key = fmt.Append(key, t)
	}
	f.head = known.get(key)
	if f.head == nil {
		if f.head, err = parseHead(common, types); err != nil {
			return nil, err
		}
		known.put(key, f.head)
	}
	return f, nil
}

func parseHead(b []byte, types []annotation) (_ *head, err error) {
	defer inputerr.RecoverInto(&err, "corrupt footer")
	md, err := metadata.NewFileMetaData(b, nil)
	if err != nil {
		return nil, fmt.Errorf("corrupt footer: %w", err)
	}
	if err := checkSchema(md.Schema); err != nil {
		return nil, err
	}
	sc, err := annotate(md.Schema, types)
	if err != nil {
		return nil, fmt.Errorf("corrupt footer: %w", err)
	}
	writer := md.WriterVersion()
	keyValue, sorting := cutSorting(md.KeyValueMetadata(), md.GetCreatedBy())
	return &head{
		schema: sc, keyValue: keyValue, sorting: sorting, simplified: simplified(sc, types), createdBy: md.GetCreatedBy(),
		quirks:  page.Quirks{LowBitsFirst: writer.App == "impala", DeniedCodec: writer.LessThan(truthfulArrow)},
		rules:   boundsRules(sc, md.GetCreatedBy()),
		ordered: len(md.ColumnOrders) > 0,
		padded:  writer.LessThan(metadata.Parquet816FixedVersion),
	}, nil
}

// heads caches the heads that were parsed last, by their bytes. A nil cache is always empty.
type heads struct {
	mu    sync.Mutex
	known map[string]*head
	bytes int
}

// maxHeads limits the bytes of heads in the cache: enough for the files of many writers.
const maxHeads = 4 << 20

// allHeads is the cache for the files that this process opens.
var allHeads heads

func (h *heads) get(b []byte) *head {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.known[string(b)]
}

func (h *heads) put(b []byte, found *head) {
	if h == nil || len(b) > maxHeads/4 {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.known == nil || h.bytes+len(b) > maxHeads {
		h.known, h.bytes = map[string]*head{}, 0
	}
	h.known[string(b)] = found
	h.bytes += len(b)
}

// span is a part of a footer's bytes, and the byte that replaces it.
type span struct {
	from, to int
	instead  byte
	gone     bool // the part is removed without a replacement
}

// replace returns a copy of b in which the given parts, in ascending order, are replaced.
func replace(b []byte, parts []span) []byte {
	size := len(b)
	for _, p := range parts {
		size -= p.to - p.from - 1
	}
	out := make([]byte, 0, size)
	at := 0
	for _, p := range parts {
		out = append(out, b[at:p.from]...)
		if !p.gone {
			out = append(out, p.instead)
		}
		at = p.to
	}
	return append(out, b[at:]...)
}

// Fields of FileMetaData and SchemaElement in parquet.thrift.
const (
	footerSchema       = 2
	footerRows         = 3
	footerGroups       = 4
	footerKeyValue     = 5
	footerColumnOrders = 7
	footerEncryption   = 8

	elementType        = 1
	elementTypeLength  = 2
	elementRepetition  = 3
	elementName        = 4
	elementNumChildren = 5
	elementConverted   = 6
	elementLogical     = 10
)

// scanFooter checks a serialized FileMetaData. If it returns no error, all lengths in the footer are within its bytes,
// and its schema is one tree of limited depth whose groups have as many children as they claim. The memory that
// arrow-go allocates for it is then a small multiple of len(b).
//
// It parses the row groups itself, and returns the rest as a footer without rows for arrow-go. That footer lacks the
// logical types on which arrow-go fails; they are in types.
func scanFooter(b []byte) (f *footer, common []byte, types []annotation, err error) {
	r := &thrift.Reader{B: b}
	f = &footer{}
	var parts []span
	seen := false
	for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
		from := r.Pos
		switch {
		case id == footerSchema && typ == thrift.List:
			seen = true
			var misleading []span
			if misleading, types, err = scanSchema(r); err != nil {
				return nil, nil, nil, err
			}
			parts = append(parts, misleading...)
		case id == footerRows && typ == thrift.I64:
			f.rows = r.Number()
			parts = append(parts, span{from: from, to: r.Pos, instead: 0})
		case id == footerGroups && typ == thrift.List:
			f.groups = rowGroups(r)
			parts = append(parts, span{from: from, to: r.Pos, instead: thrift.Struct}) // an empty list
		case id == footerEncryption && typ == thrift.Struct && seen:
			return nil, nil, nil, errEncrypted
		case (id == footerKeyValue || id == footerColumnOrders) && typ == thrift.List: // arrow-go reads them as structures
			for n := r.List(thrift.Struct); n > 0 && r.Err == nil; n-- {
				r.Skip(thrift.Struct)
			}
		default:
			r.Skip(typ)
		}
	}
	switch {
	case r.Err != nil:
		return nil, nil, nil, r.Err
	case !seen:
		return nil, nil, nil, errors.New("it has no schema")
	}
	return f, replace(b[:r.Pos], parts), types, nil
}

// scanSchema checks the list of SchemaElements, which is a tree in depth-first order.
func scanSchema(r *thrift.Reader) (misleading []span, types []annotation, err error) {
	n := r.List(thrift.Struct)
	if r.Err != nil {
		return nil, nil, r.Err
	}
	if n == 0 {
		return nil, nil, errors.New("its schema is empty")
	}
	open := make([]int64, 0, 8) // for each group that contains the next node: the children that are still to come
	for i := range n {
		e := scanElement(r)
		if r.Err != nil {
			return nil, nil, r.Err
		}
		if err := e.check(i == 0); err != nil {
			return nil, nil, fmt.Errorf("column %q %w", e.name, err)
		}
		switch {
		case i > 0 && len(open) == 0:
			return nil, nil, errors.New("its schema has nodes outside the root")
		case len(open) >= maxSchemaDepth:
			return nil, nil, fmt.Errorf("its schema is nested more than %d deep", maxSchemaDepth)
		case e.children > int64(n-i-1):
			return nil, nil, fmt.Errorf("a group in its schema claims %d children, more than there are nodes", e.children)
		}
		if e.misleading() {
			misleading = append(misleading, e.logicalAt)
		}
		if a, ok := e.annotation(r.B); ok {
			a.element = i
			types = append(types, a)
		}
		if i > 0 {
			open[len(open)-1]--
		}
		open = append(open, e.children)
		for len(open) > 0 && open[len(open)-1] == 0 {
			open = open[:len(open)-1]
		}
	}
	if len(open) > 0 {
		return nil, nil, errors.New("its schema ends before its groups have all their children")
	}
	return misleading, types, nil
}

// element has the checked fields of a SchemaElement; missing types are -1.
type element struct {
	physical, converted         int64
	width, repetition, children int64
	name                        []byte
	logical                     int16 // the member of the union LogicalType that is set, 0 for none
	logicalAt                   span  // position of the union if no field follows it
	logicalValue                int   // position of the union's value
	last                        int16 // the last field
}

func scanElement(r *thrift.Reader) element {
	e := element{physical: -1, converted: -1}
	for last := int16(0); ; {
		at := r.Pos
		id, typ := r.Field(last)
		switch {
		case typ == thrift.Stop:
			return e
		case id == elementType && typ == thrift.I32:
			e.physical = r.Number()
		case id == elementTypeLength && typ == thrift.I32:
			e.width = r.Number()
		case id == elementRepetition && typ == thrift.I32:
			e.repetition = r.Number()
		case id == elementName && typ == thrift.Binary:
			e.name = r.Bytes()
		case id == elementNumChildren && typ == thrift.I32:
			e.children = r.Number()
		case id == elementConverted && typ == thrift.I32:
			e.converted = r.Number()
		case id == elementLogical && typ == thrift.Struct:
			inside := thrift.Reader{B: r.B, Pos: r.Pos}
			e.logical, _ = inside.Field(0)
			e.logicalValue = r.Pos
			r.Skip(thrift.Struct)
			if r.Pos < len(r.B) && r.B[r.Pos] == thrift.Stop {
				e.logicalAt = span{from: at, to: r.Pos, gone: true}
			}
		default:
			r.Skip(typ)
		}
		last, e.last = id, id
	}
}

// annotation returns the type of an element for which arrow-go has none.
func (e *element) annotation(b []byte) (a annotation, ok bool) {
	switch {
	case e.logical == 0 && e.children == 0:
		c := schema.ConvertedType(e.converted)
		a.oldTime = c == schema.ConvertedTypes.TimeMillis || c == schema.ConvertedTypes.TimeMicros
		return a, a.oldTime
	case e.logical > logicalLast && e.misleading() && e.converted < 0:
		a.newer = Newer{group: e.children > 0, member: e.logical, value: string(b[e.logicalValue:e.logicalAt.to])}
		return a, true
	case e.logical > logicalLast && e.misleading():
		a.simplified = true
		return a, true
	}
	return a, false
}

// Members of the union LogicalType in parquet.thrift.
const (
	logicalNone    = 9 // reserved
	logicalUnknown = 11
	logicalLast    = 18 // the last one that arrow-go supports
)

// misleading reports whether arrow-go would fail on the logical type: it is newer than arrow-go, or it is UNKNOWN on a
// group, which is how parquet-mr 1.10 marks the entries of maps.
func (e *element) misleading() bool {
	known := e.logical > 0 && e.logical != logicalNone && e.logical <= logicalLast
	unknownGroup := e.logical == logicalUnknown && e.children > 0
	return e.logicalAt.to > 0 && (!known || unknownGroup)
}

// check refuses elements that Parquet cannot store, and those for which arrow-go returns an error without the column's
// name.
func (e *element) check(root bool) error {
	types := &parquet.Types
	switch {
	case e.children < 0:
		return fmt.Errorf("has %d children", e.children)
	case e.repetition < 0 || e.repetition > 2:
		return fmt.Errorf("has an unknown repetition %d", e.repetition)
	case root || e.children > 0:
	case e.physical == -1:
		return errors.New("is a group without fields, which Parquet cannot store")
	case e.physical < 0 || e.physical > int64(types.FixedLenByteArray):
		return fmt.Errorf("has an unknown type %d", e.physical)
	case parquet.Type(e.physical) == types.FixedLenByteArray && (e.width <= 0 || e.width > maxFixedWidth):
		return fmt.Errorf("has fixed-length values of %d bytes; 1 to %d are supported", e.width, maxFixedWidth)
	case e.converted >= 0 && !fits(schema.ConvertedType(e.converted), parquet.Type(e.physical)):
		return fmt.Errorf("is %s, which cannot be stored as %s", schema.ConvertedType(e.converted), parquet.Type(e.physical))
	}
	return nil
}

// fits reports whether values of a converted type can be stored as a physical type.
func fits(c schema.ConvertedType, p parquet.Type) bool {
	types, converted := &parquet.Types, &schema.ConvertedTypes
	switch c {
	case converted.UTF8, converted.Enum, converted.JSON, converted.BSON:
		return p == types.ByteArray
	case converted.Decimal:
		return p == types.Int32 || p == types.Int64 || p == types.ByteArray || p == types.FixedLenByteArray
	case converted.Date, converted.TimeMillis,
		converted.Int8, converted.Int16, converted.Int32, converted.Uint8, converted.Uint16, converted.Uint32:
		return p == types.Int32
	case converted.TimeMicros, converted.TimestampMillis, converted.TimestampMicros, converted.Int64, converted.Uint64:
		return p == types.Int64
	}
	return true // arrow-go checks the other types
}
