package overview

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// describeParquet returns what the footer of a file states about its row groups and columns.
func describeParquet(fsys vfs.FS, path string) (_ *status.SingleFile, err error) {
	f, err := parquet.Open(fsys, path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	s := &status.SingleFile{CreatedBy: f.CreatedBy()}
	for i := range f.NumRowGroups() {
		g := f.RowGroup(i)
		s.RowGroups = append(s.RowGroups, status.FileRowGroup{Rows: g.Rows, Bytes: g.Bytes})
	}
	for i, leaf := range parquet.Leaves(f.Schema()) {
		var chunks []parquet.LeafInfo
		for g := range f.NumRowGroups() {
			chunks = append(chunks, f.RowGroup(g).Leaves[i])
		}
		s.Columns = append(s.Columns, sumChunks(leaf, chunks))
	}
	return s, nil
}

// sumChunks joins the figures of a leaf in all row groups. A figure that one of them lacks is unknown for the file.
func sumChunks(leaf *schema.Column, chunks []parquet.LeafInfo) status.FileColumn {
	c := status.FileColumn{Path: leaf.Path()}
	order, width := page.OrderOf(leaf), vector.Width(leaf)
	isBound := func(b []byte) bool { return b != nil && (width == 0 || len(b) == width) && !order.IsNaN(b) }
	var codecs []string
	var lo, hi []byte
	hasBounds, hasNulls := order.Known(), true
	for _, k := range chunks {
		c.Bytes += k.Compressed
		c.UncompressedBytes += k.Uncompressed
		c.Nulls += k.NullCount
		hasNulls = hasNulls && k.NullCount >= 0
		codecs = append(codecs, strings.ToLower(k.Codec.String()))
		if k.NumValues == 0 || k.NullCount == k.NumValues {
			continue
		}
		hasBounds = hasBounds && isBound(k.Min) && isBound(k.Max)
		if hasBounds && (lo == nil || order.Compare(k.Min, lo) < 0) {
			lo = k.Min
		}
		if hasBounds && (hi == nil || order.Compare(k.Max, hi) > 0) {
			hi = k.Max
		}
	}
	slices.Sort(codecs)
	c.Codec = cmp.Or(strings.Join(slices.Compact(codecs), ", "), "none")
	if !hasNulls {
		c.Nulls = -1
	}
	if hasBounds && lo != nil {
		c.Min, c.Max = boundText(leaf, lo), boundText(leaf, hi)
	}
	return c
}

// boundText returns nil for a type that has no text.
func boundText(leaf *schema.Column, value []byte) *string {
	l, err := spark.NewLeaf(leaf)
	if err != nil {
		return nil
	}
	text, err := l.AppendString(nil, value)
	if err != nil {
		return nil
	}
	return new(strings.ToValidUTF8(string(text), "\uFFFD"))
}
