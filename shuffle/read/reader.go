package read

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/shuffle/merge"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// reader passes pieces from the stream to the sink, in the order of their keys.
//
// The values of a shared partition are separated, and reach the sink in order with the values that have partitions of
// their own. In a sorted job the pieces of a value are merged.
type reader struct {
	*Config
	w       *sink.Writer
	stream  fetch.Stream
	head    *fetched // the next piece of the stream
	leaves  []*schema.Column
	sharing []*schema.Column // leaves of shared pieces

	shared    *held // of the current bucket
	separator *merge.Merger
	band      *band // nil unless the job has bands
	value     *held // of the current value, in a sorted job
	sorter    *merge.Merger
	keys      keyReader // for a slice of a sorted partition
	bucket    *bucket   // the current bucket, if rows are put into order when all have arrived
	files     int       // number of scratch files
	counters  counters

	left int64 // rows left of a partition that is read alone; 0 if unknown
}

// fetched is a piece with its key.
type fetched struct {
	key model.PartitionKey
	sink.Piece
}

func newReader(c *Config, w *sink.Writer, stream fetch.Stream, out *schema.Schema) (*reader, error) {
	r := &reader{Config: c, w: w, stream: stream, leaves: parquet.Leaves(out)}
	switch {
	case c.Range.Joined:
		r.left = c.Range.Rows
	case c.Range.Only != nil:
		r.left = stream.Rows()
	}
	r.sharing = append(r.leaves[:len(r.leaves):len(r.leaves)], partition.PathLeaf)
	keyer, err := order.ForJob(out, &c.Conf)
	if err != nil {
		return nil, err
	}
	behind, err := keyer.Behind(partition.PathLeaf, len(r.leaves))
	if err != nil {
		return nil, err
	}
	codec, err := page.ParseCodec(c.Conf.Codec)
	if err != nil {
		return nil, err
	}
	conf := merge.Config{
		Leaves: r.leaves, Keyer: keyer,
		Block:         block.Options{Codec: codec, Level: c.Conf.Spec.CompressionLevel, Buffers: c.Buffers},
		PieceRows:     c.Conf.PieceRows,
		KeyBytes:      c.Conf.KeyBytes,
		Threads:       c.Threads,
		MaxPieceBytes: resources.MaxPieceBytes(&c.Conf, r.limit(resources.Whole)),
		MemoryBytes:   r.limit(resources.Merges), FS: c.FS, Dir: c.Dir, Attempt: c.Attempt,
		NextFile: r.nextFile,
	}
	r.shared = r.newHeld(r.sharing)
	if c.Conf.Partitioning.Parts > 0 {
		if r.bucket, err = newBucket(r, out, conf); err != nil {
			return nil, err
		}
	}
	if c.Conf.Partitioning.Band > 0 {
		if r.band, err = newBand(r, out, conf.Block); err != nil {
			return nil, err
		}
	}
	if c.Conf.SortsRuns() {
		r.sorter = merge.New(conf)
		r.keys = keyReader{leaves: r.leaves, keyer: keyer}
		r.value = r.newHeld(r.leaves)
	}
	conf.Leaves = r.sharing
	conf.Keyer = behind
	conf.Split = true
	if c.Conf.Partitioning.TwoLevels { // the sink encodes all rows again
		conf.Block.Codec = page.None
		conf.MaxPieceBytes = 0 // the output must not depend on the memory
		if c.Conf.PieceBytes() >= c.Conf.RowGroupBytes {
			conf.PieceRows = max(conf.PieceRows/model.PiecesPerUnit, 1)
		}
	}
	r.separator = merge.New(conf)
	return r, nil
}

// defaultMemory is divided if there is no memory limit.
const defaultMemory = 1 << 30

// limit returns a share of the memory.
func (r *reader) limit(s resources.Share) int64 { return s.Of(cmp.Or(r.MemoryBytes, defaultMemory)) }

// copy passes every piece of the range to the sink.
func (r *reader) copy(ctx context.Context, crew *parallel.Crew) error {
	for {
		p, err := r.peek(ctx)
		if err != nil {
			return err
		}
		if r.shared.any() && (p == nil || p.key != r.shared.key) {
			if err := r.separate(ctx, crew); err != nil {
				return err
			}
			continue // pieces of the bucket may have been read in the meantime
		}
		if r.band != nil && r.band.any() && (p == nil || p.key != r.band.key) {
			if err := r.band.flush(ctx, crew); err != nil {
				return err
			}
			continue
		}
		if p == nil {
			return r.flush(ctx, crew)
		}
		r.head = nil
		switch {
		case !p.key.Shared():
			err = r.give(ctx, crew, p)
		case r.band != nil:
			err = r.band.add(crew, p)
		case r.Range.Only != nil && r.Conf.Partitioning.OwnSlices: // the value has no rows in shared pages
			p.Release()
		default:
			r.left = 0 // the number of these rows that belong to the value is unknown
			err = r.shared.add(p)
		}
		if err != nil {
			return err
		}
	}
}

// separate passes the values of the shared partition to the sink.
func (r *reader) separate(ctx context.Context, crew *parallel.Crew) error {
	key := r.shared.key
	pieces := r.shared.pieces()
	err := r.separator.Merge(ctx, crew, pieces, func(path string, p *block.Piece, release func()) error {
		key.Path = path
		if !r.Range.Contains(key) {
			release()
			return nil
		}
		return r.giveInOrder(ctx, crew, &fetched{key: key, Piece: sink.Piece{Piece: p, From: r.Attempt, Release: release}})
	})
	return errors.Join(err, r.shared.clear())
}

// giveInOrder is give for a piece that was separated from others. First it passes on the pieces of the stream that
// belong before it.
func (r *reader) giveInOrder(ctx context.Context, crew *parallel.Crew, p *fetched) error {
	for {
		own, err := r.peek(ctx)
		if err == nil && (own == nil || own.key.Compare(p.key) > 0) {
			return r.give(ctx, crew, p)
		}
		if err == nil {
			r.head = nil
			err = r.give(ctx, crew, own)
		}
		if err != nil {
			p.Release()
			return err
		}
	}
}

// give passes on a piece of a value, and owns it.
func (r *reader) give(ctx context.Context, crew *parallel.Crew, p *fetched) error {
	if r.bucket != nil {
		return r.bucket.add(ctx, crew, p)
	}
	if r.value == nil {
		p.Left = cmp.Or(p.Left, r.left)
		r.left = max(r.left-p.Rows, 0)
		return r.w.Append(p.key, p.Piece)
	}
	if r.value.any() && p.key != r.value.key {
		if err := r.flush(ctx, crew); err != nil {
			p.Release()
			return err
		}
	}
	if keys := r.Range.KeysOf(p.From.Task); r.Range.ByKeys() && !keys.Encloses(p.Span.Min, p.Span.Max) {
		return r.addTrimmed(crew, p, keys)
	}
	return r.value.add(p)
}

// flush passes the pieces of the current bucket, or of the current value of a sorted job, to the sink.
func (r *reader) flush(ctx context.Context, crew *parallel.Crew) error {
	if r.bucket != nil {
		return r.bucket.flush(ctx, crew)
	}
	if r.value == nil || !r.value.any() {
		return nil
	}
	key, pieces := r.value.key, r.value.pieces()
	left := merge.Rows(pieces)
	err := r.sorter.Merge(ctx, crew, pieces, func(_ string, p *block.Piece, release func()) error {
		left -= p.Rows
		return r.w.Append(key, sink.Piece{Piece: p, From: r.Attempt, Release: release, Left: left + p.Rows})
	})
	return errors.Join(err, r.value.clear())
}

// peek returns the next piece of the stream, or nil at its end.
func (r *reader) peek(ctx context.Context) (*fetched, error) {
	if r.head != nil {
		return r.head, nil
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	before := r.Meter.Enter(resources.Waiting)
	item, err := r.stream.Next(ctx)
	r.Meter.Enter(before)
	if errors.Is(err, io.EOF) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	p := &fetched{key: item.Key}
	if r.Range.Joined {
		p.key.Bucket = r.Range.Lo
	}
	p.From = r.Sources[item.Source].Attempt
	leaves := r.leaves
	if p.key.Shared() || r.band != nil {
		leaves = r.sharing
	}
	p.Piece.Piece, err = block.DecodeVerified(leaves, item.Data, item.Checksum)
	switch {
	case err != nil:
	case p.Rows != item.Rows:
		err = errRows
	case p.key.Path == model.BandPath:
	case p.Span == nil && (r.value != nil || p.key.Shared()):
		err = errNoKeys
	case r.band != nil: // a partition with pages of its own needs no labels
		p.Chunks = p.Chunks[:len(r.leaves)]
	}
	if err != nil {
		r.Buffers.Put(item.Data)
		return nil, model.Failf(model.ReasonCorruption, "map output %s: partition %s, piece %d of segment %d: %w",
			p.From, item.Key, item.Seq, item.Segment, err)
	}
	if sink.KeepsPages(&r.Conf) {
		p.MarkRevised()
	}
	p.Release = func() {
		r.Buffers.Put(item.Data)
		item.Data = nil // the piece has another owner now; after a panic it could be released again
	}
	r.head = p
	return p, nil
}

var (
	errRows   = errors.New("the number of rows differs from the index")
	errNoKeys = errors.New("the piece has no sort keys")
)

// close releases the pieces that wait, and removes the scratch directory if there may be one.
func (r *reader) close() error {
	err := r.shared.clear()
	if r.value != nil {
		err = errors.Join(err, r.value.clear())
	}
	if r.bucket != nil {
		err = errors.Join(err, r.bucket.clear())
	}
	if r.band != nil {
		err = errors.Join(err, r.band.clear())
	}
	if r.head != nil {
		r.head.Release()
		r.head = nil
	}
	if r.files == 0 {
		return err
	}
	return errors.Join(err, r.FS.RemoveAll(r.Dir))
}
