package files

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
)

// recordsFile is the ranges of a file of records that a split owns. Its row groups are batches of some ten thousand
// rows.
type recordsFile struct {
	opener  *opener
	chunk   *model.SplitChunk
	file    *recordfile.File
	mapping *unify.Mapping
	rows    *input.Selector

	ranges []model.ByteRange // not read yet
	rd     *recordfile.Reader
	index  int // of the next row group
}

// openRecords opens the file of a chunk and checks that it is the one that was planned.
func (o *opener) openRecords(c *model.SplitChunk) (*recordsFile, error) {
	f, err := recordfile.Open(o.fs, c.Path, o.records.Format)
	if err != nil {
		return nil, err
	}
	if f.Size != c.FileSize || f.ModTime != c.ModTime {
		return nil, errors.Join(changed(c), f.Close())
	}
	own, err := f.Schema(o.records)
	declarations := f.Declared()
	if err == nil && declarations != nil {
		own, declarations, err = o.asked.NameBranches(own, declarations)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	m, err := unify.NewMapping(o.schema, own, c.RelPath, c.FromPath...)
	if err == nil {
		err = m.ToTable(o.schema, o.toTable, c.Path)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	m.Dataset = o.dataset
	m.Apply(o.asked, declarations)
	m.Derive(o.schema, o.derived)
	opened := &recordsFile{opener: o, chunk: c, file: f, mapping: m, rows: o.where.Selector(), ranges: c.Ranges}
	opened.follow()
	return opened, nil
}

// follow has the ranges of a remote file fetched. That begins long before a thread is free to decode them.
func (f *recordsFile) follow() {
	for _, r := range f.ranges {
		f.file.Follow(record.Range(r))
	}
}

// batchText is about how much text one batch is read from.
const batchText = 16 << 20

// inBatches divides chunks of files of records into chunks of one batch each. The operator needs batches in order, and
// only batches of different chunks are decoded at the same time.
func inBatches(chunks []model.SplitChunk) (out []model.SplitChunk) {
	for _, c := range chunks {
		if c.Rewritten { // a Parquet file
			out = append(out, c)
			continue
		}
		bytes, rows := max(c.Bytes, 1), c.Rows // that are left
		numbers := c.Numbers
		for ranges := c.Ranges; len(ranges) > 0; {
			r := ranges[0]
			n := 1
			for ; n < len(ranges) && ranges[n].Offset == r.Offset+r.Length && r.Length+ranges[n].Length <= batchText; n++ {
				r.Length += ranges[n].Length
			}
			ranges = ranges[n:]
			part := c
			part.Ranges = []model.ByteRange{r}
			part.Bytes = r.Length
			if len(numbers) > 0 {
				part.Numbers, numbers = numbers[:1], numbers[n:]
			}
			part.Rows = rows
			if len(ranges) > 0 {
				part.Rows = input.Share(rows, r.Length, bytes)
			}
			bytes, rows = max(bytes-r.Length, 1), rows-part.Rows
			out = append(out, part)
		}
	}
	return out
}

func (f *recordsFile) Next(ctx context.Context) (*input.RowGroup, error) {
	return next(ctx, f.rows, f.next)
}

// next decodes one batch.
func (f *recordsFile) next(ctx context.Context) (*input.RowGroup, error) {
	for {
		if f.rd == nil {
			if len(f.ranges) == 0 {
				return nil, io.EOF
			}
			r := f.ranges[0]
			f.ranges, f.index = f.ranges[1:], int(r.Offset)
			in := f.opener.records
			var err error
			o := in.OptionsOf(f.chunk.Dialect)
			o.Unread = in.Unread(f.mapping)
			if f.rd, err = f.file.Read(ctx, record.Range(r), in.Lane, o, memory.DefaultAllocator); err != nil {
				return nil, err
			}
		}
		spare := f.opener.spare.Get()
		b, err := f.rd.NextBatch(f.mapping, spare)
		if err == nil {
			f.index++ // at most one for each byte, so it stays below the first index of the next range
			return &input.RowGroup{
				Path: f.chunk.Path, RelPath: f.chunk.RelPath, Index: f.index - 1, Rows: b.Rows, Bytes: b.Bytes, Memory: b.Memory(),
				Leaves: batch{b}, Release: func() { f.opener.spare.Put(b, 0) },
			}, nil
		}
		if spare != nil {
			f.opener.spare.Put(spare, 0)
		}
		if !errors.Is(err, io.EOF) {
			return nil, err
		}
		if err := f.endRange(); err != nil {
			return nil, err
		}
	}
}

func (f *recordsFile) endRange() error {
	if f.rd == nil {
		return nil
	}
	f.opener.countRecords(f.rd.Counts())
	err := f.rd.Close()
	f.rd = nil
	return err
}

func (f *recordsFile) MinValue(int) [][]byte { return nil }

func (f *recordsFile) Close() error { return errors.Join(f.endRange(), f.file.Close()) }

// batch is decoded rows.
type batch struct{ *recordfile.Batch }

func (b batch) ReadLeaf(leaf int, old input.LeafReader) (input.LeafReader, error) {
	return b.Batch.ReadLeaf(leaf, old), nil
}

// countRecords adds the counts of a range.
func (o *opener) countRecords(c record.Counts) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.badRecords.Add(recordfile.BadRecords(c))
}
