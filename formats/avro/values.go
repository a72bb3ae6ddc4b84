package avro

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
)

const (
	// maxScannedBlockBytes limits a decompressed block of Scan. Writers end a block at about 64 KiB.
	maxScannedBlockBytes = 256 << 20
	// maxValueDepth limits the nesting of the values of a recursive schema.
	maxValueDepth = 64
)

// Value is one value in its binary encoding, which is decoded on demand. The value of a union is that of its branch.
// The zero Value is null.
type Value struct {
	typ  *Type
	data []byte
}

// Scan calls visit for each record of a file in memory, and returns the first error. It is for metadata, whose records
// are no rows of a job. A Value and its bytes are valid only during the call.
func Scan(file []byte, visit func(Value) error) error {
	if !bytes.HasPrefix(file, []byte(Magic)) {
		return errors.New("it is not an Avro file")
	}
	c := cursor{buf: file, pos: len(Magic)}
	meta, sync := c.metadata(), c.take(syncBytes)
	if c.err != nil {
		return fmt.Errorf("its Avro header is damaged: %w", c.err)
	}
	s := scanner{codec: meta["avro.codec"]}
	if s.codec == "" {
		s.codec = codecNull
	}
	if err := checkCodec(s.codec); err != nil {
		return err
	}
	var err error
	if s.root, err = recentTypes.parse(meta["avro.schema"]); err != nil {
		return fmt.Errorf("its Avro schema is not valid: %w", err)
	}
	for c.pos < len(file) {
		at := c.pos
		records, block := c.long(), c.take(c.long())
		if !bytes.Equal(c.take(syncBytes), sync) {
			return fmt.Errorf("the Avro block at byte %d is truncated or damaged", at)
		}
		if err := s.block(block, records, visit); err != nil {
			return err
		}
	}
	return nil
}

// scanner decodes the blocks of one file, and reuses its memory for each.
type scanner struct {
	root     *Type
	codec    string
	inflater inflater
	data     []byte
}

func (s *scanner) block(block []byte, records int64, visit func(Value) error) error {
	data, err := s.decompress(block)
	if err != nil {
		return fmt.Errorf("an Avro block cannot be decompressed: %w", err)
	}
	if uint64(records) > uint64(len(data)) {
		return fmt.Errorf("an Avro block states %d records in %d bytes", records, len(data))
	}
	c := cursor{buf: data}
	for range records {
		v := c.value(s.root, 0)
		if c.err != nil {
			return fmt.Errorf("an Avro record is damaged: %w", c.err)
		}
		if err := visit(v); err != nil {
			return err
		}
	}
	if c.pos < len(data) {
		return fmt.Errorf("an Avro block has %d bytes after its last record", len(data)-c.pos)
	}
	return nil
}

func (s *scanner) decompress(block []byte) (_ []byte, err error) {
	switch {
	case s.codec == codecNull || len(block) == 0:
		return block, nil
	case s.codec == codecSnappy:
		s.data, err = unsnappy(s.data, block, maxScannedBlockBytes)
		if d := (damage{}); errors.As(err, &d) {
			err = d.error // without the advice for the inputs of a job
		}
		return s.data, err
	}
	r, err := s.inflater.open(s.codec, bytes.NewReader(block))
	if err != nil {
		return nil, err
	}
	out := bytes.NewBuffer(s.data[:0])
	if _, err := out.ReadFrom(io.LimitReader(r, maxScannedBlockBytes+1)); err != nil {
		return nil, err
	}
	s.data = out.Bytes()
	if len(s.data) > maxScannedBlockBytes {
		return nil, fmt.Errorf("it has more than %d bytes", maxScannedBlockBytes)
	}
	return s.data, nil
}

// value reads past a value, and returns it. It checks all sizes and branches, so the methods of Value cannot fail.
func (c *cursor) value(t *Type, depth int) Value {
	if t.kind == ofUnion {
		i := c.long()
		if uint64(i) >= uint64(len(t.branches)) {
			c.fail(fmt.Errorf("a union has no branch %d", i))
			return Value{}
		}
		t = t.branches[i]
	}
	start := c.pos
	switch {
	case t.empty:
	case t.kind == ofInteger || t.kind == ofEnum:
		c.long()
	case t.kind == ofBytes:
		return Value{t, c.take(c.long())}
	case t.kind == ofRecord || t.kind == ofArray || t.kind == ofMap:
		c.nested(t, depth+1)
	default:
		c.take(t.size)
	}
	return Value{t, c.buf[start:c.pos]}
}

func (c *cursor) nested(t *Type, depth int) {
	if depth > maxValueDepth {
		c.fail(fmt.Errorf("a value is nested more than %d levels deep", maxValueDepth))
	}
	if t.kind == ofRecord {
		for i := 0; i < len(t.Fields) && c.err == nil; i++ {
			c.value(t.Fields[i].Type, depth)
		}
		return
	}
	for n := c.count(); n > 0; n = c.count() {
		if n > uint64(len(c.buf)-c.pos) {
			c.fail(errShort)
		}
		for ; n > 0 && c.err == nil; n-- {
			if t.kind == ofMap {
				c.take(c.long())
			}
			c.value(t.items, depth)
		}
	}
}

func (v Value) is(k typeKind) bool { return v.typ != nil && v.typ.kind == k }

// Type returns the type of a value that is not null.
func (v Value) Type() *Type { return v.typ }

// IsNull reports whether the value is null.
func (v Value) IsNull() bool { return v.typ == nil || v.is(ofNull) }

// Int returns an int or a long, whatever its logical type is. ok is false for other types.
func (v Value) Int() (n int64, ok bool) {
	if !v.is(ofInteger) {
		return 0, false
	}
	n, _ = binary.Varint(v.data)
	return n, true
}

// Bool returns a boolean. ok is false for other types.
func (v Value) Bool() (b, ok bool) { return v.is(ofBoolean) && v.data[0] != 0, v.is(ofBoolean) }

// Float returns a float or a double. ok is false for other types.
func (v Value) Float() (f float64, ok bool) {
	switch {
	case !v.is(ofFloat):
		return 0, false
	case len(v.data) == 4:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(v.data))), true
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(v.data)), true
}

// Bytes returns the content of a string, of bytes or of a fixed type. ok is false for other types.
func (v Value) Bytes() (b []byte, ok bool) {
	if !v.is(ofBytes) && !v.is(ofFixed) {
		return nil, false
	}
	return v.data[:len(v.data):len(v.data)], true
}

// AppendFields appends the values of the fields of a record, in the order of Type.Fields. Other types have none.
func (v Value) AppendFields(to []Value) []Value {
	if v.typ == nil {
		return to
	}
	c := cursor{buf: v.data}
	for _, f := range v.typ.Fields {
		to = append(to, c.value(f.Type, 0))
	}
	return to
}

// Items returns the items of an array. Other types have none.
func (v Value) Items() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		if !v.is(ofArray) {
			return
		}
		c := cursor{buf: v.data}
		for n := c.count(); n > 0; n = c.count() {
			for range n {
				if !yield(c.value(v.typ.items, 0)) {
					return
				}
			}
		}
	}
}
