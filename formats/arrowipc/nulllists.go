package arrowipc

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
)

// NullLists returns the top-level columns of a file, and whether a list of a fixed size is null in each of them. It
// reads the metadata of all record batches, but not their values.
func NullLists(ctx context.Context, src record.Source, o Options) (columns []arrow.Field, null []bool, err error) {
	l, err := o.check()
	if err != nil {
		return nil, nil, err
	}
	n := &nullLists{}
	isFile, err := detect(src)
	switch {
	case err != nil:
	case isFile:
		err = n.file(ctx, src, l)
	default:
		err = n.stream(ctx, newStream(src, l, memory.DefaultAllocator))
	}
	if err != nil {
		return nil, nil, record.InputFailure(src.Name, err)
	}
	return n.fields, n.null, nil
}

type nullLists struct {
	fields []arrow.Field
	null   []bool
}

func (n *nullLists) begin(m message, l record.Limits) error {
	sc, err := readSchema(m, l)
	if err == nil {
		n.fields, n.null = sc.Fields(), make([]bool, sc.NumFields())
	}
	return err
}

func (n *nullLists) file(ctx context.Context, src record.Source, l record.Limits) error {
	foot, err := readFooter(src)
	if err != nil {
		return err
	}
	if err := n.begin(foot.schema, l); err != nil {
		return err
	}
	for _, b := range foot.batches {
		if b.meta > maxMetadata {
			return fmt.Errorf("a message has %d bytes of metadata, more than the limit of %d", b.meta, maxMetadata)
		}
		framed := make([]byte, b.meta)
		if err := errors.Join(ctx.Err(), src.ReadFull(framed, b.offset)); err != nil {
			return err
		}
		meta, err := unframe(framed)
		if err != nil {
			return err
		}
		m, err := readMessage(meta)
		if err != nil {
			return err
		}
		if err := n.batch(m); err != nil {
			return err
		}
	}
	return nil
}

func (n *nullLists) stream(ctx context.Context, s *stream) error {
	m, err := s.metadata()
	if err != nil {
		return err
	}
	if err := n.begin(m, s.l); err != nil {
		return err
	}
	for ctx.Err() == nil {
		m, err := s.metadata()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if _, err := s.r.Discard(int(m.body)); err != nil {
			return asTruncated(err)
		}
		s.left -= m.body
		if err := n.batch(m); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// batch reads the numbers of nulls of a record batch.
func (n *nullLists) batch(m message) error {
	if m.kind != kindBatch {
		return nil
	}
	w, _, err := newWalk(m.header)
	if err != nil {
		return err
	}
	for i, f := range n.fields {
		null, err := w.nullList(f.Type, false)
		if err != nil {
			return withLocation(fmt.Sprintf("column %q", f.Name), err)
		}
		n.null[i] = n.null[i] || null
	}
	return nil
}

// nullList reports whether a list of a fixed size is null in a part of a type. within reports that a value above it is
// null.
func (w *walk) nullList(dt arrow.DataType, within bool) (found bool, err error) {
	if e, ok := dt.(arrow.ExtensionType); ok {
		dt = e.StorageType()
	}
	_, nulls, err := w.next()
	if err != nil {
		return false, err
	}
	null := within || nulls > 0
	switch dt.(type) {
	case *arrow.FixedSizeListType:
		found = null
	case arrow.ListLikeType:
		null = false // a null list has no values
	}
	for _, child := range childTypes(dt) {
		below, err := w.nullList(child, null)
		if err != nil {
			return false, err
		}
		found = found || below
	}
	return found, nil
}
