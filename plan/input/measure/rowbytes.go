package measure

import (
	"context"
	"io"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/write"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// column encodes the values of a leaf.
type column struct {
	enc  *block.Encoder
	open block.Open
}

func (c *column) add(vecs []*vector.Vector) error {
	return c.enc.Encode(nil, func(s block.Session) error {
		rows, err := s.Rows(vecs[0])
		if err != nil {
			return err
		}
		return rows.AppendAll(&c.open)
	})
}

// size returns the bytes that the values take in a file.
func (c *column) size(leaf *schema.Column, o block.Options) (int64, error) {
	var chunk block.Chunk
	err := c.enc.Encode(nil, func(s block.Session) (err error) {
		chunk, err = s.Finish(&c.open)
		return err
	})
	if err == nil {
		err = block.Revise(leaf, o, &chunk)
	}
	return chunk.CompressedSize(), err
}

func rowBytes(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (float64, error) {
	return RowBytesOn(ctx, 1, fsys, conf, item)
}

// RowBytesOn returns the answer of RowBytes, for which it divides the columns among some threads.
func RowBytesOn(ctx context.Context, threads int, fsys vfs.FS, conf *model.JobConf,
	item *model.Split) (float64, error) {
	sc, _, err := parquet.JobSchema(conf)
	if err != nil {
		return 0, err
	}
	o := block.Options{Level: conf.Spec.CompressionLevel, Delta: conf.Spec.Delta}
	if o.Codec, err = page.ParseCodec(conf.Codec); err != nil {
		return 0, err
	}
	leaves := parquet.Leaves(sc)
	columns := lists.Of(leaves, func(leaf *schema.Column) *column { return &column{enc: block.NewEncoder(leaf, o)} })
	var rows int64
	var total atomic.Int64
	err = eachGroup(ctx, fsys, conf, item.Chunks, func(g *input.RowGroup) error {
		n := min(g.Rows, item.Rows-rows)
		add := func(leaf int) error { return eachBatch(g, []int{leaf}, n, columns[leaf].add) }
		if write.KeepsSize(conf, g, len(leaves), o.Codec) {
			total.Add(int64(float64(g.Bytes) * float64(n) / float64(g.Rows)))
		} else if err := parallel.Each(ctx, threads, len(columns), add); err != nil {
			return err
		}
		rows += n
		if rows == item.Rows {
			return io.EOF
		}
		return nil
	})
	if err != nil || rows == 0 {
		return 0, err
	}
	err = parallel.Each(ctx, threads, len(columns), func(leaf int) error {
		size, err := columns[leaf].size(leaves[leaf], o)
		total.Add(size)
		return err
	})
	return float64(total.Load()) / float64(rows), err
}
