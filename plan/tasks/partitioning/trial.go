package partitioning

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// The size of the input says little about that of the map outputs: they can have another codec, a small piece repeats
// most of a dictionary, and neighbouring rows part. So the plan makes a few pieces, and measures them.

// Limits of the rows that a trial reads.
const (
	triedRows   = 256 << 10
	triedBytes  = 32 << 20 // decoded
	leastGroups = 4
	mostGroups  = 64
	// triedPieces is the number of pieces that are made, if these rows suffice.
	triedPieces = 8
)

// trial encodes rows as a map task does for one partition.
type trial struct {
	encoders  []*block.Encoder
	open      []block.Open
	pieceRows int64
	openRows  int64

	openInput     float64 // the bytes that the open rows have in the input
	input, output float64 // of the finished pieces
}

// ShuffleBytes estimates the size of the map outputs of a job without its filter, for attempts with some memory. It
// returns 0 if the job has none, or if no sample can be read: the job itself reports damaged files.
func ShuffleBytes(ctx context.Context, rows *sample.Reader, j *layout.Job, memory int64) (int64, error) {
	p, in := j.Conf.Partitioning, rows.Schema.Input
	if !isShuffle(rows, j) || p.InPlace() {
		return 0, nil
	}
	out, leaves, err := parquet.Project(rows.Schema.Columns, p.Dropped())
	if err != nil || rows.HasLargeTexts(leaves) {
		return 0, err
	}
	codec, err := page.ParseCodec(j.Conf.Codec)
	if err != nil {
		return 0, err
	}
	expanded := max(in.Expanded.Bytes, in.Bytes, 1)
	cuts := segments(j, in.Bytes, memory)
	if memory > 0 && p.Band == 0 && (j.Conf.SortsRuns() || p.TwoLevels) { // each sorted run ends the pieces
		cuts = max(cuts, expanded/max(resources.Run.Of(memory), 1))
	}
	segmentRows := float64(in.Rows) / float64(cuts)
	segment, err := newValueSampler(rows, p).valuesOfSegment(ctx, j.Splits, segmentRows)
	if err != nil {
		return 0, err
	}
	values := segment.values
	pieces := max(values, 1)
	if p.TwoLevels || p.Band > 0 {
		pieces = min(pieces, int64(cmp.Or(p.NumBands(), p.Buckets)+len(p.Own)))
	}
	t := trial{pieceRows: max(min(int64(segmentRows)/pieces, j.Conf.PieceRows), 1), open: make([]block.Open, len(leaves))}
	for _, leaf := range parquet.Leaves(out) {
		t.encoders = append(t.encoders, block.NewEncoder(leaf, block.Options{Codec: codec,
			Level: j.Conf.Spec.CompressionLevel, Delta: j.Conf.Spec.Delta, SmallBytes: pages.Staged.SmallBytes}))
	}
	read := min(triedRows, float64(in.Rows), triedBytes*float64(in.Rows)/float64(expanded)+1)
	chance := max(triedPieces*float64(t.pieceRows)/read, 1/float64(pieces))
	if t.run(ctx, *rows, leaves, read, chance) != nil || t.input == 0 {
		return 0, context.Cause(ctx)
	}
	bytes := t.output / t.input * float64(in.Bytes)
	if p.Band > 0 { // the code of its label for each row
		bytes += float64(in.Rows) * math.Log2(float64(max(values/pieces, 1))) / 8
	}
	return int64(bytes), nil
}

// run reads about a number of rows, and encodes each with a chance.
func (t *trial) run(ctx context.Context, rows sample.Reader, leaves []int, read, chance float64) error {
	rows.SmallBatches, rows.FirstRows = true, true
	rows.WithDeleted = true
	in := rows.Schema.Input
	needed := int(read * float64(len(rows.RowGroups())) / float64(in.Rows))
	groups := rows.Draw(min(max(needed, leastGroups), mostGroups), 0, 0)
	random := rand.New(rand.NewPCG(1, 1))
	var taken []uint32
	for _, g := range groups {
		rowBytes := float64(in.Files[g.File].RowGroups[g.Index].Bytes) / float64(max(g.Rows, 1))
		left := int(read) / len(groups)
		err := rows.EachBatch(ctx, g.RowGroup, leaves, func(_ int, b *sample.Batch) error {
			taken = taken[:0]
			for row := range uint32(b.Rows) {
				if random.Float64() < chance {
					taken = append(taken, row)
				}
			}
			left -= b.Rows
			if err := t.add(b, taken, rowBytes); err != nil || left > 0 {
				return err
			}
			return sample.ErrEnough
		})
		if err != nil && !errors.Is(err, sample.ErrEnough) {
			return err
		}
	}
	if t.input > 0 { // the rest would be a smaller piece than tasks make
		return nil
	}
	return t.cut()
}

// add encodes some rows of a batch, each of which takes rowBytes in the input.
func (t *trial) add(b *sample.Batch, rows []uint32, rowBytes float64) error {
	for len(rows) > 0 {
		n := min(int64(len(rows)), t.pieceRows-t.openRows)
		for i, enc := range t.encoders {
			err := enc.Encode(nil, func(s block.Session) error {
				from, err := s.Rows(b.Vectors[i])
				if err != nil {
					return err
				}
				return from.Append(&t.open[i], rows[:n])
			})
			if err != nil {
				return err
			}
		}
		rows = rows[n:]
		t.openRows += n
		t.openInput += float64(n) * rowBytes
		if t.openRows < t.pieceRows {
			break
		}
		if err := t.cut(); err != nil {
			return err
		}
	}
	return nil
}

// cut measures the open piece.
func (t *trial) cut() error {
	if t.openRows == 0 {
		return nil
	}
	piece := block.Piece{Rows: t.openRows, Chunks: make([]block.Chunk, len(t.encoders))}
	for i, enc := range t.encoders {
		err := enc.Encode(nil, func(s block.Session) (err error) {
			piece.Chunks[i], err = s.Finish(&t.open[i])
			return err
		})
		if err != nil {
			return err
		}
	}
	parts, _, err := piece.Parts(nil)
	for _, part := range parts {
		t.output += float64(len(part))
	}
	t.input += t.openInput
	t.openRows, t.openInput = 0, 0
	return err
}
