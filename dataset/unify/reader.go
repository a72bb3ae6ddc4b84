package unify

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/formats/declared"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/model/layout"
)

func (m *Mapping) reader(leaf int, rows int64, old Reader) *leafReader {
	r, ok := old.(*leafReader)
	if !ok {
		r = new(leafReader)
	}
	r.leaf = &m.leaves[leaf]
	r.rowsLeft = rows
	r.madeOf = 0
	if r.steps != nil {
		r.steps.dict = nil
	}
	r.row = -1
	r.dataset, r.hasDeletes = m.Dataset, m.hasDeletes
	r.maxLength, r.limited = m.maxLengths[leaf]
	return r
}

// Place is where rows in memory come from, for error messages.
type Place struct {
	Name string // of the file or the stream
	Row  int64  // number of the first row in it, from 0; -1 if it is not known
}

// Read returns a reader of a leaf of the wanted schema for rows in memory. open returns a reader of one of the leaves
// that the rows have. old is the same as in ReadLeaf.
func (m *Mapping) Read(leaf int, rows int64, at Place, old Reader, open func(source int, old Reader) Reader) Reader {
	if m.leaves == nil || m.leaves[leaf].plain() {
		return open(m.Source(leaf), old)
	}
	r := m.reader(leaf, rows, old)
	r.setPlace(at)
	if r.leaf.source >= 0 {
		r.from = open(r.leaf.source, nil)
	}
	return r
}

// plain reports whether the leaf equals a leaf of the file.
func (l *leaf) plain() bool {
	return !l.missing && l.source >= 0 && l.defs == nil && l.convert == nil && l.fits == nil && !l.nulls &&
		l.inherited == nil && len(l.refused) == 0 && !l.limited
}

// leafReader creates the values of a leaf of the wanted schema.
type leafReader struct {
	leaf     *leaf
	name     string  // of the file or stream
	dataset  Dataset // see Mapping.Dataset
	from     Reader  // of the source
	file     Reader  // the same reader as from, if the source is a leaf of a file
	rowsLeft int64
	row      int64 // number of the next row in the file; -1 if it is not known
	// position is that of the next row in the file, or of a deleted row before it. It is used for leaf.inherited.
	position int64
	deleted  Deleted
	numbers  []byte
	// maxLength is the most characters of a value, if limited is set.
	maxLength int
	limited   bool
	// hasDeletes is that of the mapping.
	hasDeletes bool

	out        vector.Vector
	def, rep   []uint8
	present    []uint8 // definition levels of the source; see withoutNullWords
	values     vector.Values
	codes      []uint32
	dictionary vector.Dictionary // of converted entries
	madeOf     uint64            // ID of the file's dictionary with the original entries
	steps      *stepCodes        // nil until a part of a time is read
}

// setPlace names the rows in messages. A result is in scratch files, whose names and rows mean nothing to users.
func (r *leafReader) setPlace(at Place) {
	if r.dataset.Computed {
		at = Place{Name: "the result of the query", Row: -1}
	}
	r.name, r.row = at.Name, at.Row
}

func (r *leafReader) Next(maxRows int) (*vector.Vector, error) {
	first := r.row
	v, err := r.next(maxRows)
	if err == nil && r.limited {
		err = r.checkLengths(v, first)
	}
	if err == nil && r.leaf.inherited != nil {
		r.inherit(v)
	}
	return v, err
}

// inherit replaces the nulls of the next rows by the values that follow from their positions.
func (r *leafReader) inherit(v *vector.Vector) {
	r.numbers = r.numbers[:0]
	for i := range v.Rows {
		for r.deleted.Has(r.position) {
			r.position++
		}
		if stored, ok := v.Value(i); ok {
			r.numbers = append(r.numbers, stored...)
		} else {
			n := r.leaf.inherited.first + r.leaf.inherited.step*r.position
			r.numbers = binary.LittleEndian.AppendUint64(r.numbers, uint64(n))
		}
		r.position++
	}
	v.Values = vector.Values{Width: 8, Data: r.numbers}
	r.def = repeat(r.def, uint8(v.Leaf.MaxDefinitionLevel()), len(v.Def))
	v.Def = r.def
}

func (r *leafReader) next(maxRows int) (*vector.Vector, error) {
	if r.leaf.source < 0 {
		if r.rowsLeft == 0 {
			return nil, io.EOF
		}
		n := int(min(int64(maxRows), r.rowsLeft))
		r.rowsLeft -= int64(n)
		r.same(n)
		return &r.out, nil
	}
	v, err := r.from.Next(maxRows)
	if err != nil {
		return nil, err
	}
	if r.leaf.isNull != nil {
		v = r.withoutNullWords(v)
	}
	r.out = vector.Vector{Leaf: r.leaf.column, Rows: v.Rows}
	if err := r.checkRequired(v); err != nil {
		return nil, err
	}
	if err := r.check(v); err != nil {
		return nil, err
	}
	if r.row >= 0 {
		r.row += int64(v.Rows)
	}
	if r.leaf.missing {
		r.missing(v)
		r.out.Index()
		return &r.out, nil
	}
	r.out.Rep = v.Rep
	r.out.Def = v.Def
	r.out.Values = v.Values
	r.out.SetStarts(v.Starts())
	if r.leaf.defs != nil {
		r.levels(v)
	}
	switch {
	case r.leaf.nulls:
		r.fill(nil, v.NumLevels())
	case r.leaf.convert != nil && !r.codeSteps(v):
		r.convert(v)
	}
	return &r.out, nil
}

// holder is a reader that can release memory in the middle of a row group; see parquet.LeafReader.
type holder interface {
	ReleaseBuffers()
	ReleaseAll()
	HeldBytes() int64
}

// holderOf returns the memory of a reader, which may be nil.
func holderOf(r Reader) holder {
	if h, ok := r.(holder); ok {
		return h
	}
	return new(pq.LeafReader)
}

// ReleaseBuffers, ReleaseAll and HeldBytes do the same as those of parquet.LeafReader.
func (r *leafReader) ReleaseBuffers() { holderOf(r.file).ReleaseBuffers() }

func (r *leafReader) ReleaseAll() {
	holderOf(r.file).ReleaseAll()
	r.numbers = nil
	r.out = vector.Vector{}
	r.values = vector.Values{}
	r.dictionary = vector.Dictionary{}
	r.def, r.present = nil, nil
	r.rep = nil
	r.codes, r.steps = nil, nil
	r.madeOf = 0
}

func (r *leafReader) HeldBytes() int64 {
	return holderOf(r.file).HeldBytes() + int64(cap(r.numbers)) + r.steps.heldBytes() +
		int64(cap(r.def)+cap(r.rep)+4*cap(r.codes)+cap(r.values.Data)+4*cap(r.values.Pos)+cap(r.dictionary.Values.Data))
}

// checkRequired returns an error for null where the wanted schema requires a value.
func (r *leafReader) checkRequired(v *vector.Vector) error {
	for _, level := range r.leaf.refused {
		slot := slices.Index(v.Def, level)
		if slot < 0 || (r.hasDeletes && level == 0 &&
			declared.Top(v.Leaf.SchemaNode()).RepetitionType() == parquet.Repetitions.Optional) {
			continue
		}
		row := slot
		if len(v.Rep) > 0 {
			row = vector.CountPresent(v.Rep[:slot+1], 0) - 1
		}
		where := ""
		if r.row >= 0 {
			where = fmt.Sprintf(" in row %d", r.row+int64(row)+1)
		}
		return model.Failf(model.ReasonInput,
			"%s: column %q has null%s, but the table requires a value: correct the row, or make the column optional",
			r.name, r.leaf.column.Path(), where)
	}
	return nil
}

// check returns an error if a value cannot be converted. It ignores slots without a value, and entries of dictionaries
// that no slot uses.
func (r *leafReader) check(v *vector.Vector) error {
	if r.leaf.fits == nil && !r.leaf.nulls {
		return nil
	}
	row := int64(-1)
	for i := range v.NumLevels() {
		if len(v.Rep) == 0 || v.Rep[i] == 0 {
			row++
		}
		if !v.Present(i) || r.leaf.accepts(v.Values.At(i)) {
			continue
		}
		if r.row < 0 {
			row = -1
		} else {
			row += r.row
		}
		if err := r.leaf.refuse(r.name, v.Values.At(i), row); err != nil {
			return err
		}
		if r.leaf.unfit != "" {
			return model.Failf(model.ReasonInput, "%s: column %q %s", r.name, r.leaf.column.Path(), r.leaf.unfit)
		}
		if r.dataset.Rewritten {
			return CannotWiden(r.name, v.Leaf, r.leaf.column, v.Values.At(i), row)
		}
		if r.dataset.Dir != "" {
			return r.doesNotFit(v.Leaf, v.Values.At(i), row)
		}
		advice := adviseOneType(v.Leaf, r.leaf.column, "convert the column in that file") // a query has no --select
		return CannotHoldWith(advice, r.name, v.Leaf, r.leaf.column, v.Values.At(i), row)
	}
	return nil
}

// doesNotFit returns the error for a value of rows that are added to a dataset.
func (r *leafReader) doesNotFit(from *schema.Column, value []byte, row int64) error {
	to := r.leaf.column
	advice := model.Phrase{Text: cmp.Or(adviseTruncation(from, to), "correct the value") + ", or " + r.dataset.Widen,
		Command: r.dataset.Command}
	switch asText := "--type " + layout.Quote(coltype.Text(to.Path(), "string")); {
	case r.dataset.Lent && r.dataset.Widen != "" && r.dataset.Computed:
		advice.Text = "cast it in the query, or " + r.dataset.Widen
	case r.dataset.Lent && r.dataset.Widen != "": // the advice is complete
	case r.dataset.Computed && r.dataset.Table != nil && Promotes(to, from):
		advice.Text = "cast it in the query, or " + TableAdvice
	case r.dataset.Computed && r.dataset.Table == nil && r.dataset.Widen != "" &&
		!slices.Contains(r.dataset.PartitionBy, to.Path()) && IsWider(from.SchemaNode(), to.SchemaNode()):
		advice.Text = "cast it in the query, or " + r.dataset.Widen
	case r.dataset.Computed && r.dataset.Table == nil && r.dataset.Widen != "" &&
		!slices.Contains(r.dataset.PartitionBy, to.Path()) && declared.IsText(from.SchemaNode()) && textHoldsBoth(from, to):
		advice.Text = "make the column text with --widen " + asText + ", or choose another --out"
	case r.dataset.Computed: // --type does not apply to a result
		advice = r.dataset.orRetype("cast it in the query, or choose another --out", from, to)
	case declared.IsTime(to.SchemaNode()) && declared.IsNumber(from.SchemaNode()) && printer(from) != nil:
		advice.Text = declared.StoredUnitAdvice(from.SchemaNode(), to.SchemaNode(), string(printer(from)(nil, value)))
	case len(to.ColumnPath()) > 1 && pq.IsVariant(to.SchemaNode().Parent()) && declared.IsText(from.SchemaNode()):
		advice.Text = JSONAdvice(from.SchemaNode())
	case wouldParse(from, to, value):
		advice = model.Phrase{Text: ParseAdvice(from.SchemaNode(), to.SchemaNode())}
	case r.dataset.Table != nil:
		advice = r.dataset.tableAdvice(from, to)
	case slices.Contains(r.dataset.PartitionBy, to.Path()):
		advice.Text = "convert the column in the input, or make it text with " + asText + ", or choose another --out"
	case r.dataset.Widen == "":
		advice.Text = cmp.Or(adviseTruncation(from, to), "convert the column in the input") + ", or choose another --out"
	case len(to.ColumnPath()) == 1 && !r.leaf.nulls && !IsWider(from.SchemaNode(), to.SchemaNode()):
		advice.Text = "correct the value, or make the column text with --widen " + asText
	}
	return model.Failf(model.ReasonInput, "%s: column %q has %s, which does not fit %s, the type of the column in %s: %s",
		r.name, to.Path(), describeValue(from, value, row), pq.Describe(to.SchemaNode()), r.dataset.Dir, advice)
}

// CannotWiden returns the error for a value of a dataset that the wider type of its column cannot store.
func CannotWiden(file string, from, to *schema.Column, value []byte, row int64) error {
	advice := "convert the column in the input"
	if textHoldsBoth(from, to) {
		advice = "make it text with --type " + layout.Quote(coltype.Text(to.Path(), "string"))
	}
	return model.Failf(model.ReasonInput, "widen: %s: column %q has %s, which %s, the type for the old and the new rows, "+
		"cannot hold exactly: %s, or choose another --out",
		file, to.Path(), describeValue(from, value, row), pq.Describe(to.SchemaNode()), advice)
}

// describeValue returns a value and the number of its row, from 0; -1 if that is not known.
func describeValue(c *schema.Column, value []byte, row int64) model.Phrase {
	text := model.Phrase{Text: "a value"}
	if l, err := spark.NewLeaf(c); err == nil {
		if b, err := l.AppendString(nil, value); err == nil {
			text = model.Phrasef("the value %.100q", model.Value(b))
		}
	}
	if row < 0 {
		return text
	}
	return model.Phrasef("%s in row %d", text, row+1)
}

// CannotHold returns the error for a value that the column's type in the job cannot store. row is the number of the row
// in the file, from 0; -1 if it is not known.
func CannotHold(file string, from, to *schema.Column, value []byte, row int64) error {
	return CannotHoldWith(adviseOneType(from, to, "leave the column out with --select"), file, from, to, value, row)
}

// adviseOneType returns the advice for a column whose values do not fit one type. otherwise is what helps without --type.
func adviseOneType(from, to *schema.Column, otherwise string) string {
	switch truncation := adviseTruncation(from, to); {
	case truncation != "":
		return truncation
	case len(to.ColumnPath()) > 1: // only a whole column can become text
		return otherwise
	}
	return "keep all values as text with --type " + quote.Word(coltype.Text(to.Name(), "string")) + ", or " + otherwise
}

// CannotHoldWith is CannotHold with other advice.
func CannotHoldWith(advice, file string, from, to *schema.Column, value []byte, row int64) error {
	return model.Failf(model.ReasonInput,
		"%s: column %q has %s, which %s, the type that fits the other files, cannot hold exactly: %s",
		file, to.Path(), describeValue(from, value, row), pq.Describe(to.SchemaNode()), advice).WithCode(model.CodeCannotHold)
}

// same creates n rows with the leaf's constant.
func (r *leafReader) same(n int) {
	c := r.leaf.column
	r.out = vector.Vector{Leaf: c, Rows: n}
	if c.MaxDefinitionLevel() > 0 {
		r.def = repeat(r.def, r.leaf.def, n)
		r.out.Def = r.def
	}
	if c.MaxRepetitionLevel() > 0 {
		r.rep = repeat(r.rep, 0, n)
		r.out.Rep = r.rep
		r.out.Index()
	}
	r.fill(r.leaf.constant, n)
}

// repeat returns buf with n times b.
func repeat(buf []uint8, b uint8, n int) []uint8 {
	buf = slices.Grow(buf[:0], n)[:n]
	for i := range buf {
		buf[i] = b
	}
	return buf
}

// fill sets n values to the same value, or to no value. They are dictionary-encoded, except booleans, which never are.
func (r *leafReader) fill(value []byte, n int) {
	width := vector.Width(r.leaf.column)
	r.values.Reset()
	r.values.Width = width
	if r.leaf.column.PhysicalType() == parquet.Types.Boolean {
		b := uint8(0)
		if len(value) > 0 {
			b = value[0]
		}
		r.values.Data = repeat(r.values.Data, b, n)
		r.out.Values = r.values
		return
	}
	d := &r.dictionary
	d.Values.Reset()
	d.Values.Width = width
	d.N = 0
	d.ID = 0
	d.CellsOf = nil
	if value == nil {
		d.Values.AppendNone()
	} else {
		d.Values.Append(value)
		d.N = 1
	}
	r.madeOf = 0
	r.codes = slices.Grow(r.codes[:0], n)[:n]
	clear(r.codes)
	r.out.Values = vector.Values{Width: width, Codes: r.codes, Dict: d}
}

// missing creates a leaf that the file lacks for the groups that contain it.
func (r *leafReader) missing(v *vector.Vector) {
	r.def, r.rep = r.def[:0], r.rep[:0]
	c := r.leaf.column
	for i := range v.NumLevels() {
		rep, def := uint8(0), uint8(0)
		if len(v.Rep) > 0 {
			rep = v.Rep[i]
		}
		if rep > r.leaf.rep {
			continue
		}
		if len(v.Def) > 0 {
			def = v.Def[i]
		}
		r.def = append(r.def, r.leaf.defs[def])
		r.rep = append(r.rep, rep)
	}
	if c.MaxDefinitionLevel() > 0 {
		r.out.Def = r.def
	}
	if c.MaxRepetitionLevel() > 0 {
		r.out.Rep = r.rep
	}
	r.fill(r.leaf.constant, len(r.def))
}

// levels converts the definition levels.
func (r *leafReader) levels(v *vector.Vector) {
	if r.leaf.column.MaxDefinitionLevel() == 0 {
		r.out.Def = nil
		return
	}
	n := v.NumLevels()
	if len(v.Def) == 0 {
		r.def = repeat(r.def, r.leaf.defs[0], n)
		r.out.Def = r.def
		return
	}
	r.def = slices.Grow(r.def[:0], n)[:n]
	for i, d := range v.Def {
		r.def[i] = r.leaf.defs[d]
	}
	r.out.Def = r.def
}

// convert converts the values. Entries of a dictionary are converted only once.
func (r *leafReader) convert(v *vector.Vector) {
	width := vector.Width(r.leaf.column)
	if from := v.Values.Dict; from != nil {
		if r.madeOf != from.ID || from.ID == 0 {
			r.convertAll(&r.dictionary.Values, &from.Values, width)
			r.dictionary.N = from.N
			r.dictionary.ID = from.ID
			r.dictionary.CellsOf = nil
			r.madeOf = from.ID
		}
		r.out.Values = vector.Values{Width: width, Codes: v.Values.Codes, Dict: &r.dictionary}
		return
	}
	r.convertAll(&r.values, &v.Values, width)
	r.out.Values = r.values
}

// convertAll converts every slot. Slots without a value contain a valid value too, or are empty.
func (r *leafReader) convertAll(dst, src *vector.Values, width int) {
	dst.Reset()
	dst.Width = width
	var buf []byte
	for i := range src.Len() {
		v := src.At(i)
		if width > 0 {
			dst.Data = r.leaf.convert(dst.Data, v)
			continue
		}
		buf = r.leaf.convert(buf[:0], v)
		dst.Append(buf)
	}
}
