package pass

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

const (
	// batchRows is the number of rows whose keys are decoded at a time.
	batchRows = 32 << 10
	// maxKeyBytes limits the sort key of a sample, which the journal contains. Rows whose keys begin with the same
	// maxKeyBytes stay in one pass.
	maxKeyBytes = 256
)

// picker finds the rows of a pass in one row group after another.
type picker struct {
	pass     *model.Pass
	from, to bound
	split    int
	locator  *partition.Locator
	// keyer is nil unless positions need their sort keys. sorted has the indices of its leaves in leaves.
	keyer  *order.Keyer
	sorted []int
	// leaves are those of the locator, and then the others of the keyer.
	leaves  []int
	located int
	batches *input.Batches

	// These describe the current batch.
	vecs    []*vector.Vector
	first   int64 // model.Position.Row of its first row
	keys    order.Keys
	hasKeys bool
}

// bound is one end of a pass.
type bound struct {
	*model.Position
	path string
}

// picked is the result for one row group.
type picked struct {
	first     int64  // model.Position.Row of its first row
	threshold uint64 // rows with a lower lot are drawn
	rows      []uint32
	sample    sample
	sampled   int64 // the rows before model.Pass.SampleTo
}

func newPicker(conf *model.JobConf, in *schema.Schema, split int) (p *picker, err error) {
	pass := conf.Pass
	to := &pass.To
	if pass.RefinesSample() {
		to = &pass.SampleTo
	}
	p = &picker{pass: pass, split: split, from: bound{&pass.From, string(pass.From.Path)}, to: bound{to, string(to.Path)}}
	if p.locator, err = partition.NewLocator(conf.Partitioning, in); err != nil {
		return nil, err
	}
	p.leaves = p.locator.Leaves()
	p.located = len(p.leaves)
	if len(conf.SortBy) > 0 && (pass.Samples > 0 || pass.DividesPartition()) {
		if p.keyer, err = order.ForJob(in, conf); err != nil {
			return nil, err
		}
		for _, leaf := range p.keyer.Leaves() {
			if !slices.Contains(p.leaves, leaf) {
				p.leaves = append(p.leaves, leaf)
			}
			p.sorted = append(p.sorted, slices.Index(p.leaves, leaf))
		}
	}
	p.batches = input.NewBatches(p.leaves, batchRows)
	return p, nil
}

// pick completes the result for a row group.
func (p *picker) pick(ctx context.Context, g *input.RowGroup, out *picked) error {
	if g.Rows > math.MaxUint32 {
		return model.Failf(model.ReasonInput, "%s: row group %d has %d rows, too many for a job with several passes: "+
			"write the file with smaller row groups", g.Path, g.Index, g.Rows)
	}
	out.rows = make([]uint32, 0, int(min(p.pass.Share*1.1, 1)*float64(g.Rows)))
	return p.batches.Each(ctx, g, func(at int64, rows int, vecs []*vector.Vector) error {
		buckets, err := p.locator.Locate(g.From(at), vecs[:p.located], rows)
		if err != nil {
			return partition.InRowGroup(err, g.Path, g.Index, at)
		}
		p.vecs = vecs
		p.first, p.hasKeys = out.first+at, false
		p.pickBatch(buckets, uint32(at), out)
		return nil
	})
}

// pickBatch adds the current batch to the result. first is the index of its first row.
func (p *picker) pickBatch(buckets []uint32, first uint32, out *picked) {
	if p.pass.RefinesSample() {
		rows := p.appendWithin(nil, buckets, 0)
		out.sampled += int64(len(rows))
		for _, row := range rows {
			p.draw(int(row), buckets[row], out)
		}
		return
	}
	if !p.pass.IsEmpty() {
		out.rows = p.appendWithin(out.rows, buckets, first)
	}
	for row := 0; out.threshold > 0 && row < len(buckets); row++ {
		p.draw(row, buckets[row], out)
	}
}

// draw adds a row of the batch to the sample if its lot is low enough.
func (p *picker) draw(row int, bucket uint32, out *picked) {
	if lot := lotOf(p.split, p.first+int64(row)); lot < out.threshold {
		out.sample.add(drawn{lot, p.position(row, bucket)})
		out.threshold = cmp.Or(out.sample.full, out.threshold)
	}
}

// appendWithin appends the rows of the batch that are between the bounds. first is the index of its first row.
func (p *picker) appendWithin(rows, buckets []uint32, first uint32) []uint32 {
	from, to := p.from.Bucket, p.to.Bucket
	for row, bucket := range buckets {
		outside := bucket < from || bucket > to
		if outside || (bucket == from && p.isBefore(row, p.from)) || (bucket == to && !p.isBefore(row, p.to)) {
			continue
		}
		rows = append(rows, first+uint32(row))
	}
	return rows
}

// isBefore reports whether a row of the batch is before a bound in its bucket.
func (p *picker) isBefore(row int, b bound) bool {
	if c := strings.Compare(p.locator.Path(row), b.path); c != 0 {
		return c < 0
	}
	if p.keyer != nil {
		if c := p.sortKeys().CompareKey(uint32(row), b.Key); c != 0 {
			return c < 0
		}
	}
	return cmp.Or(cmp.Compare(p.split, b.Split), cmp.Compare(p.first+int64(row), b.Row)) < 0
}

// sortKeys returns those of the batch.
func (p *picker) sortKeys() *order.Keys {
	if !p.hasKeys {
		p.keys.Reset()
		p.keyer.Append(&p.keys, p.sortVectors())
		p.hasKeys = true
	}
	return &p.keys
}

func (p *picker) sortVectors() []*vector.Vector {
	vecs := make([]*vector.Vector, len(p.sorted))
	for i, slot := range p.sorted {
		vecs[i] = p.vecs[slot]
	}
	return vecs
}

// position returns that of a row of the batch or, if its key is long, one shortly before it.
func (p *picker) position(row int, bucket uint32) model.Position {
	at := model.Position{Bucket: bucket, Split: p.split, Row: p.first + int64(row)}
	if path := p.locator.Path(row); path != "" {
		at.Path = []byte(path)
	}
	if p.keyer == nil {
		return at
	}
	var keys order.Keys
	p.keyer.AppendRows(&keys, p.sortVectors(), row, row+1)
	if at.Key = keys.AppendKey(nil, 0); len(at.Key) > maxKeyBytes {
		at = model.Position{Bucket: bucket, Path: at.Path, Key: bytes.Clone(at.Key[:maxKeyBytes])}
	}
	return at
}
