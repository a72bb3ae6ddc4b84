package parquet

import (
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/internal/thrift"
)

// storedGroup has the fields of RowGroup in parquet.thrift that Sluice uses. arrow-go does not parse row groups,
// because it is slower: a job can have a hundred thousand files.
type storedGroup struct {
	rows    int64
	chunks  []storedChunk
	sorting []SortingColumn
}

// storedChunk is a ColumnChunk with its ColumnMetaData. Its values are unchecked.
type storedChunk struct {
	file      string // path of the file with the data, if that is another file
	encrypted bool
	seen      uint32 // bit i is set if the ColumnMetaData has field i

	physical                         parquet.Type
	codec                            compress.Compression
	values, compressed, uncompressed int64
	data, dictionary                 int64 // offsets of the first data page and of the dictionary page; 0 if there is none
	index, indexBytes                int64 // of the ColumnIndex
	unencoded                        int64 // bytes of all texts without their lengths; 0 if it is not stated

	statistics
	listed  encodingUse // from the list of encodings, which includes those of levels and of the dictionary page
	counted encodingUse // from the counts of data pages by encoding
	counts  bool        // the chunk has such counts
	newer   bool        // the list has an encoding that is newer than those of package page
	// codedPages and otherPages are the sums of these counts.
	codedPages, otherPages int32
}

// statistics has the statistics that are defined for the order of the type, not the deprecated ones.
type statistics struct {
	min, max           []byte // nil: not stored
	minExact, maxExact bool   // the writer reports that the bound is a value of the chunk
	minCut, maxCut     bool   // the writer reports that the bound was shortened
	rejected           bool   // min and max were removed, because they may be wrong
	nulls              int64  // -1: not stored
	nans               int64  // -1: not stored
}

// encodingUse reports which encodings occur: dictionary codes, and others.
type encodingUse struct{ dictionary, others bool }

// allDictionary reports whether the footer guarantees that every data page of the chunk is dictionary-coded. Without
// page statistics only the deprecated name of the encoding (PLAIN_DICTIONARY) is a guarantee: newer writers list PLAIN
// for the dictionary page itself.
func (k *storedChunk) allDictionary() bool {
	u := k.listed
	if k.counts {
		u = k.counted
	}
	return u.dictionary && !u.others
}

// start returns the offset of the first page. Some writers set the offset of a missing dictionary page to 0, and some
// store the offset of the dictionary page in both fields.
func (k *storedChunk) start() int64 {
	if k.dictionary != 0 && k.dictionary < k.data {
		return k.dictionary
	}
	return k.data
}

// requiredOfChunk are the fields of ColumnMetaData that parquet.thrift requires: type, encodings, path, codec, number
// of values, two sizes and an offset.
const requiredOfChunk = 1<<1 | 1<<2 | 1<<3 | 1<<4 | 1<<5 | 1<<6 | 1<<7 | 1<<9

// rowGroups parses a list of RowGroups. It allocates a small multiple of the list's size.
func rowGroups(r *thrift.Reader) []storedGroup {
	n := r.List(thrift.Struct)
	groups := make([]storedGroup, 0, min(n, 1024))
	for i := 0; i < n && r.Err == nil; i++ {
		groups = append(groups, rowGroup(r))
	}
	return groups
}

func rowGroup(r *thrift.Reader) (g storedGroup) {
	for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
		switch {
		case id == 1 && typ == thrift.List:
			n := r.List(thrift.Struct)
			g.chunks = make([]storedChunk, 0, min(n, 1024))
			for i := 0; i < n && r.Err == nil; i++ {
				g.chunks = append(g.chunks, storedChunk{statistics: statistics{nulls: -1, nans: -1}})
				g.chunks[i].read(r)
			}
		case id == 3 && typ == thrift.I64:
			g.rows = r.Number()
		case id == 4 && typ == thrift.List:
			g.sorting = sortingColumns(r)
		default:
			r.Skip(typ)
		}
	}
	g.ownBounds()
	return g
}

// read parses a ColumnChunk.
func (k *storedChunk) read(r *thrift.Reader) {
	for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
		switch {
		case id == 1 && typ == thrift.Binary:
			k.file = string(r.Bytes())
		case id == 3 && typ == thrift.Struct:
			k.metaData(r)
		case id == 6 && typ == thrift.I64:
			k.index = r.Number()
		case id == 7 && typ == thrift.I32:
			k.indexBytes = r.Number()
		case id == 8 && typ == thrift.Struct:
			k.encrypted = true
			r.Skip(thrift.Struct)
		default:
			r.Skip(typ)
		}
	}
}

// metaData parses a ColumnMetaData.
func (k *storedChunk) metaData(r *thrift.Reader) {
	for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
		if id > 0 && id < 32 {
			k.seen |= 1 << id
		}
		switch {
		case id == 1 && typ == thrift.I32:
			k.physical = parquet.Type(r.Number())
		case id == 2 && typ == thrift.List:
			k.encodingList(r)
		case id == 4 && typ == thrift.I32:
			k.codec = compress.Compression(r.Number())
		case id == 5 && typ == thrift.I64:
			k.values = r.Number()
		case id == 6 && typ == thrift.I64:
			k.uncompressed = r.Number()
		case id == 7 && typ == thrift.I64:
			k.compressed = r.Number()
		case id == 9 && typ == thrift.I64:
			k.data = r.Number()
		case id == 11 && typ == thrift.I64:
			k.dictionary = r.Number()
		case id == 12 && typ == thrift.Struct:
			k.readStatistics(r)
		case id == 13 && typ == thrift.List:
			k.encodingStats(r)
		case id == 16 && typ == thrift.Struct:
			k.sizeStatistics(r)
		default:
			r.Skip(typ)
		}
	}
}

// sizeStatistics parses a SizeStatistics.
func (k *storedChunk) sizeStatistics(r *thrift.Reader) {
	for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
		if id == 1 && typ == thrift.I64 {
			k.unencoded = r.Number()
		} else {
			r.Skip(typ)
		}
	}
}

func (k *storedChunk) encodingList(r *thrift.Reader) {
	for n := r.List(thrift.I32); n > 0 && r.Err == nil; n-- {
		switch e := parquet.Encoding(r.Number()); e {
		case parquet.Encodings.PlainDict:
			k.listed.dictionary = true
		case parquet.Encodings.RLE, parquet.Encodings.BitPacked: // encodings of levels
		default:
			k.listed.others = true
			k.newer = k.newer || isNewer(e)
		}
	}
}

// isNewer reports whether the format has got an encoding after those that package page decodes.
func isNewer(e parquet.Encoding) bool { return e > parquet.Encodings.ByteStreamSplit }

// encodingStats parses the numbers of pages by encoding.
func (k *storedChunk) encodingStats(r *thrift.Reader) {
	n := r.List(thrift.Struct)
	k.counts = n > 0
	for i := 0; i < n && r.Err == nil; i++ {
		var kind, encoding, pages int64
		for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
			switch {
			case id == 1 && typ == thrift.I32:
				kind = r.Number()
			case id == 2 && typ == thrift.I32:
				encoding = r.Number()
			case id == 3 && typ == thrift.I32:
				pages = r.Number()
			default:
				r.Skip(typ)
			}
		}
		if page.Type(kind) == page.Data || page.Type(kind) == page.DataV2 {
			e := parquet.Encoding(encoding)
			coded := e == parquet.Encodings.RLEDict || e == parquet.Encodings.PlainDict
			k.counted.dictionary = k.counted.dictionary || coded
			k.counted.others = k.counted.others || !coded
			if coded {
				k.codedPages += int32(pages)
			} else {
				k.otherPages += int32(pages)
			}
		}
	}
}

func (s *statistics) readStatistics(r *thrift.Reader) {
	for id, typ := r.Field(0); typ != thrift.Stop; id, typ = r.Field(id) {
		switch {
		case id == 3 && typ == thrift.I64:
			s.nulls = r.Number()
		case id == 5 && typ == thrift.Binary:
			s.max = r.Bytes()
		case id == 6 && typ == thrift.Binary:
			s.min = r.Bytes()
		case id == 7 && typ <= thrift.False:
			s.maxExact, s.maxCut = typ == thrift.True, typ == thrift.False
		case id == 8 && typ <= thrift.False:
			s.minExact, s.minCut = typ == thrift.True, typ == thrift.False
		case id == 9 && typ == thrift.I64:
			s.nans = r.Number()
		default:
			r.Skip(typ)
		}
	}
}

// ownBounds copies the bounds of all chunks to one buffer, so that they do not refer to the bytes of the footer.
func (g *storedGroup) ownBounds() {
	size := 0
	for i := range g.chunks {
		size += len(g.chunks[i].min) + len(g.chunks[i].max)
	}
	buf := make([]byte, 0, size)
	own := func(b []byte) []byte {
		if b == nil {
			return nil
		}
		at := len(buf)
		buf = append(buf, b...)
		return buf[at:len(buf):len(buf)]
	}
	for i := range g.chunks {
		k := &g.chunks[i]
		k.min, k.max = own(k.min), own(k.max)
	}
}
