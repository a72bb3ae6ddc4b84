package write

import (
	"context"
	"math"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// With model.JobConf.CopiedBytes a pure row group stays intact in more jobs: with one partition, with another codec,
// and with some of its columns. Only these columns count for its size, and a trial decides which of them are encoded.
// A compaction tries only those that change their codec: its readers have had the others all along.
//
// The cuts of a map output must be the same in every attempt, but the result of a trial can depend on the processor.
// So there the footer alone decides whether a row group stays intact.

const (
	// A row group with minIntactRows rows, three quarters of DuckDB's, is not small for a reader. It stays intact from
	// 1/smallGroupShare of the default size on.
	minIntactRows = 90_000
	// A compaction also copies a smaller row group whose chunks have minCompactedChunk on average. With smaller ones,
	// DuckDB and Polars scan a file over a quarter slower than with new row groups. It needs 1/compactedShare of the
	// default size, so that the next compaction does not take the file for one with tiny row groups.
	minCompactedChunk = 1 << 20
	compactedShare    = 5
	// minAloneBytes is the size from which a row group that is a whole partition saves enough time to be copied.
	minAloneBytes = 1 << 20
	// minTriedBytes is the size from which a column chunk is worth a trial.
	minTriedBytes = 4 << 10
	// maxEncodedShare is the size of an encoded page, relative to its copy, below which its column is encoded.
	maxEncodedShare = 0.75
)

// intact describes how a row group is copied.
type intact struct {
	bytes   int64  // expected in the output
	encoded []bool // by leaf of the input: its values are encoded; nil for none
	// compresses reports that most chunks change their codec, so that uncompressed ones are not so on purpose.
	compresses bool
}

// chunkKind is what the footer shows about a column chunk. A trial applies to all chunks of its kind.
type chunkKind struct {
	leaf             int
	from, to         page.Codec
	hasDict, allDict bool
	slotSize         int // in steps of half an octave
}

// verdict is the result of a trial.
type verdict struct {
	encodes bool
	growth  float64 // from the size in the input to that in the output
}

// staysIntact is maybePure for a job with CopiedBytes. asIs reports that any job would copy the row group.
func (m *mapper) staysIntact(g *rowGroup, stored storedGroup, asIs bool) (_ bool, err error) {
	conf := &m.Conf
	least, most := m.intactSizes(g)
	g.intact = intact{compresses: !stored.Mostly(m.encoding.Codec)}
	size, largest, converted := m.storedSizes(g, stored)
	if m.rules.AnyCut {
		largest = size // the trial tells more
	}
	if asIs {
		least, most = min(least, conf.RowGroupBytes/smallGroupShare), math.MaxInt64
	} else if size < least || largest > most || 2*converted > size || !m.keepsTogether(stored) {
		return false, nil
	}
	if asIs && g.Alone {
		least = 0
	}
	encoded, err := m.tryLeaves(g, stored)
	if err != nil || !m.rules.AnyCut {
		g.intact.bytes = max(g.intact.bytes, largest)
		return err == nil, err
	}
	// A row group whose values are mostly decoded gains little by staying intact.
	fits := g.intact.bytes >= least && g.intact.bytes <= most
	g.intact.bytes = max(g.intact.bytes, size)
	return fits && 2*encoded <= size, nil
}

// intactSizes returns the sizes between which a row group stays intact.
func (m *mapper) intactSizes(g *rowGroup) (least, most int64) {
	conf := &m.Conf
	least = conf.RowGroupBytes * minStoredThirds / 3
	most = mostIntact(conf)
	if m.rules.AnyCut { // a reduce task would join smaller pieces
		most = min(most, resources.Intact.Of(m.WholeBytes))
		switch {
		case conf.Partitioning.InPlace():
			least = leastCompacted(conf, len(m.outputLeaves))
		case g.Rows >= minIntactRows && !conf.StatesGroupSize():
			least = conf.RowGroupBytes / smallGroupShare
		}
	}
	if g.Alone {
		least = min(least, minAloneBytes)
	}
	return least, most
}

// mostIntact returns the size of the largest row group that stays intact, if there is memory for it.
func mostIntact(c *model.JobConf) int64 {
	return min(c.CopiedBytes, c.RowGroupBytes*maxStoredFactor, c.TargetFileBytes/storedPerFile)
}

// leastCompacted returns the size of the smallest row group that stays intact in a compaction.
func leastCompacted(c *model.JobConf, leaves int) int64 {
	return min(max(int64(leaves)*minCompactedChunk, c.RowGroupBytes/compactedShare), c.RowGroupBytes*minStoredThirds/3)
}

// KeepsSize reports whether a compaction copies all of a row group as it is stored, so that a plan need not encode it
// to know its size.
func KeepsSize(c *model.JobConf, g *input.RowGroup, leaves int, codec page.Codec) bool {
	stored, ok := g.Leaves.(storedGroup)
	if !ok || !c.Partitioning.InPlace() || len(c.SortBy)+len(c.Partitioning.Curves) > 0 || c.Spec.MaxRowsPerFile > 0 {
		return false
	}
	for leaf := range leaves {
		if _, asStored := stored.Chunk(leaf); !asStored {
			return false
		}
	}
	return g.Bytes >= leastCompacted(c, leaves) && g.Bytes <= mostIntact(c) && stored.Mostly(codec)
}

// storedSizes returns the size of the output's leaves in the input, the most that their copies take, and the size of
// those whose values must be converted.
func (m *mapper) storedSizes(g *rowGroup, stored storedGroup) (size, largest, converted int64) {
	for leaf, output := range m.outputs {
		info, asStored := stored.Chunk(leaf)
		if output < 0 || info == nil {
			continue
		}
		size += info.Compressed
		if !asStored {
			converted += info.Compressed
		}
		if to := m.copiedCodec(g, info); to == page.Codec(info.Codec) || to == page.Zstd || to == page.Gzip {
			largest += info.Compressed
		} else {
			largest += max(info.Uncompressed, info.Compressed)
		}
	}
	return size, largest, converted
}

// keepsTogether reports whether the footer suggests that all rows belong to one partition, and may keep their pages.
func (m *mapper) keepsTogether(stored storedGroup) bool {
	conf := &m.Conf
	p := &conf.Partitioning
	if m.encoding.Level != 0 || conf.RecordOutput() || len(conf.SortBy) > 0 || p.Parts > 0 || len(p.Curves) > 0 {
		return false
	}
	for slot, leaf := range m.keys.leaves[:m.keys.assigned] {
		if s := stored.Stats(leaf); s.Nulls != 0 || s.Min == nil || s.Max == nil || !m.assign.Joins(slot, s.Min, s.Max) {
			return false
		}
	}
	return p.Kind != model.PartitionShuffled && (p.Kind != model.PartitionRoundRobin || p.N == 1 || p.RowGroups)
}

// copiedCodec returns the codec of the copy of a chunk.
func (m *mapper) copiedCodec(g *rowGroup, info *parquet.LeafInfo) page.Codec {
	if page.Codec(info.Codec) == page.None && !g.intact.compresses {
		return page.None
	}
	return m.encoding.Codec
}

// tryLeaves finds the leaves of a row group that are encoded, and its size in the output. It returns the size of these
// leaves in the input.
func (m *mapper) tryLeaves(g *rowGroup, stored storedGroup) (encoded int64, err error) {
	kinds := make([]chunkKind, len(m.outputs))
	var untried []chunkKind
	for leaf := range m.outputs {
		kind, needsTrial := m.kindOf(g, stored, leaf)
		if _, known := m.verdicts[kind]; needsTrial && !known {
			untried = append(untried, kind)
		}
		kinds[leaf] = kind
	}
	found := make([]verdict, len(untried))
	err = parallel.Each(context.Background(), m.Threads, len(untried), func(i int) (err error) {
		found[i], err = m.try(stored, untried[i])
		return err
	})
	if err != nil {
		return 0, err
	}
	for i, kind := range untried {
		m.verdicts[kind] = found[i]
	}
	g.intact.encoded = make([]bool, len(m.outputs))
	for leaf, output := range m.outputs {
		info, asStored := stored.Chunk(leaf)
		if output < 0 || info == nil {
			continue
		}
		v, known := m.verdicts[kinds[leaf]]
		if !known {
			v = verdict{encodes: !asStored || m.encoding.UsesDelta(m.in.Column(leaf)), growth: 1}
		}
		g.intact.encoded[leaf] = v.encodes
		g.intact.bytes += int64(v.growth * float64(info.Compressed))
		if v.encodes {
			encoded += info.Compressed
		}
	}
	return encoded, nil
}

// kindOf returns the kind of a leaf's chunk, if it needs a trial. With the same codec it does not, if Sluice has made it
// or the job is a compaction.
func (m *mapper) kindOf(g *rowGroup, stored storedGroup, leaf int) (_ chunkKind, needsTrial bool) {
	none := chunkKind{leaf: -1}
	info, asStored := stored.Chunk(leaf)
	if m.outputs[leaf] < 0 || !asStored || info.Compressed < minTriedBytes || m.encoding.UsesDelta(m.in.Column(leaf)) {
		return none, false
	}
	kind := chunkKind{
		leaf: leaf, from: page.Codec(info.Codec), to: m.copiedCodec(g, info), hasDict: info.HasDict, allDict: info.AllDict,
		slotSize: int(math.Floor(2 * math.Log2(float64(info.Compressed)/float64(max(info.NumValues, 1))))),
	}
	if kind.from == kind.to && (stored.BySluice() || m.Conf.Partitioning.InPlace()) {
		return none, false
	}
	return kind, true
}

// try copies the first page with values of a chunk, and also encodes it.
func (m *mapper) try(stored storedGroup, kind chunkKind) (verdict, error) {
	r := m.readers.get(kind.leaf)
	defer m.readers.put(r)
	column := m.out.Column(m.outputs[kind.leaf])
	adopter := block.NewAdopter(column, block.Options{Codec: kind.to, Buffers: m.Buffers})
	var sizes []int // of the pages in the input
	how := parquet.Copying{Codec: kind.to, MaxPageBytes: m.maxPageBytes(), Sample: true}
	ok, err := stored.Stored(kind.leaf, r.stored(), how, func(p *parquet.StoredPage) error {
		sizes = append(sizes, len(p.Bytes))
		return adopter.Add(p)
	})
	c, _ := adopter.Finish(nil)
	defer c.Recycle(m.Buffers)
	if err != nil || !ok {
		return verdict{encodes: true, growth: 1}, err
	}
	encoded, err := block.EncodedSize(column, block.Options{Codec: m.encoding.Codec, Buffers: m.Buffers}, &c)
	last := len(c.Pages) - 1
	before, copied := float64(sizes[last]), float64(c.Pages[last].Size())
	if c.HasDictionary() { // the page bears its share of it
		codes := int64(c.Pages[0].Levels) // at least
		if info, _ := stored.Chunk(kind.leaf); info.AllDict {
			codes = info.NumValues
		}
		share := min(float64(c.Pages[last].Levels)/float64(codes), 1)
		before += float64(share * float64(sizes[0]))
		copied += float64(share * float64(c.Pages[0].Size()))
	}
	if float64(encoded) < maxEncodedShare*copied {
		return verdict{encodes: true, growth: float64(encoded) / before}, err
	}
	return verdict{growth: copied / before}, err
}

// maxPageBytes limits the pages that are copied after decompressing them. Larger ones are decoded in parts.
func (m *mapper) maxPageBytes() int {
	const least, most = 4 << 20, 16 << 20
	return int(min(max(resources.ExaminedPage.Of(m.WholeBytes), least), most))
}
