package recordfile

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
)

// schemasAtOnce limits the Arrow files whose schemas are read at a time. An object takes several requests.
const schemasAtOnce = 32

// Infer finds the schema of files: that of text from a sample, and that of Arrow files by a join of their schemas.
func Infer(ctx context.Context, f model.Format, files []record.Source, o formats.Options,
	l textinfer.Limits) (textinfer.Result, error) {
	if f != model.FormatArrow {
		return formats.Infer(ctx, f, files, o, l)
	}
	if len(files) == 0 {
		return textinfer.Result{}, model.Failf(model.ReasonInput, "there is no file to take a schema from")
	}
	all := arrowSchemas{options: o, place: map[string][]int{}}
	own := make([]textinfer.Result, schemasAtOnce)
	for first := 0; first < len(files); first += schemasAtOnce {
		some := files[first:min(first+schemasAtOnce, len(files))]
		err := parallel.Each(ctx, schemasAtOnce, len(some), func(i int) (err error) {
			own[i], err = formats.Infer(ctx, f, some[i:i+1], o, l)
			return err
		})
		if err != nil {
			return textinfer.Result{}, err
		}
		if first == 0 {
			all.meta = own[0].Schema.Metadata()
		}
		for i, src := range some {
			if err := all.add(ctx, src, own[i].Schema); err != nil {
				return own[i], err
			}
		}
	}
	return all.result(len(files))
}

// arrowColumn is a column of Arrow files while their schemas are joined.
type arrowColumn struct {
	arrow.Field
	from  string // the first file that has it
	files int
	// ordered states that some file has an ordered dictionary.
	ordered bool
	// wider states that the files differ in the width of numbers, and that no option has asked for their join.
	wider bool
	// mixedUnits states that the files differ in their number of timestamps in nanoseconds.
	mixedUnits bool
	// unread are the files so far, as long as none is known to have a value.
	unread []placeInFile
	valued bool
}

// placeInFile is a column of a file.
type placeInFile struct {
	src   record.Source
	field int
}

// arrowSchemas joins the schemas of Arrow files.
type arrowSchemas struct {
	options formats.Options
	columns []arrowColumn
	place   map[string][]int // of the columns with a name, in their order
	meta    arrow.Metadata
	out     textinfer.Result // with the headers
}

// add joins the columns of a file with those of the files before.
func (s *arrowSchemas) add(ctx context.Context, src record.Source, sc *arrow.Schema) error {
	s.meta = commonMetadata(s.meta, sc.Metadata())
	sc = record.Respelled(sc, lists.Of(s.columns, func(c arrowColumn) string { return c.Name }))
	s.out.AddHeader(src.Name, arrowlane.UniqueNames(sc.Fields()))
	seen := map[string]int{}
	for i, f := range sc.Fields() {
		nth := seen[f.Name]
		seen[f.Name]++
		if nth == len(s.place[f.Name]) {
			s.place[f.Name] = append(s.place[f.Name], len(s.columns))
			s.columns = append(s.columns, arrowColumn{Field: f, from: src.Name})
		}
		at := s.place[f.Name][nth]
		c := &s.columns[at]
		if !s.options.JoinByName && at != i && c.files > 0 {
			return model.Failf(model.ReasonInput,
				"%s: its columns have another order than those of %s; join them by name with --merge-schema", src.Name,
				s.columns[0].from)
		}
		if err := s.join(ctx, c, f, placeInFile{src, i}); err != nil {
			return err
		}
	}
	return nil
}

// join adds a column of a file. Only equal metadata are kept. The metadata that define an extension type must be equal.
func (s *arrowSchemas) join(ctx context.Context, c *arrowColumn, f arrow.Field, at placeInFile) (err error) {
	dt := joinLayouts(c.Type, f.Type)
	if dt == nil {
		if dt, err = s.commonType(ctx, c, f.Type, at); err != nil {
			return err
		}
	}
	if key := otherExtension(c.Field, f); key != "" {
		own, _ := f.Metadata.GetValue(key)
		other, _ := c.Metadata.GetValue(key)
		return model.Failf(model.ReasonInput,
			"%s: column %q has %s %q, but %q in %s: its values have another meaning; process the files separately",
			at.src.Name, f.Name, key, own, other, c.from)
	}
	c.mixedUnits = c.mixedUnits || numNanoseconds(c.Type) != numNanoseconds(f.Type)
	c.Type = dt
	c.Nullable = c.Nullable || f.Nullable
	c.Metadata = commonMetadata(c.Metadata, f.Metadata)
	c.ordered = c.ordered || isOrdered(f.Type)
	c.files++
	if !c.valued {
		c.unread = append(c.unread, at)
	}
	return nil
}

// numNanoseconds counts the timestamps in nanoseconds at any depth of a type.
func numNanoseconds(dt arrow.DataType) (n int) {
	if stamp, ok := dt.(*arrow.TimestampType); ok && stamp.Unit == arrow.Nanosecond {
		return 1
	}
	if nested, ok := dt.(arrow.NestedType); ok {
		for _, f := range nested.Fields() {
			n += numNanoseconds(f.Type)
		}
	}
	return n
}

// commonType returns the type of a column that has another type in a further file.
func (s *arrowSchemas) commonType(ctx context.Context, c *arrowColumn, own arrow.DataType,
	at placeInFile) (dt arrow.DataType, err error) {
	dt = joinTypes(c.Type, own)
	typed := slices.Contains(s.options.Typed, c.Name)
	if typed && !arrow.IsNested(c.Type.ID()) && !arrow.IsNested(own.ID()) {
		// The reader gives the values of each file the type of the option, or refuses them. It makes no number of a time.
		if dt == nil && textinfer.KindOf(own).IsTime() {
			return own, nil
		}
		if dt == nil {
			return c.Type, nil
		}
		return dt, nil
	}
	if dt != nil && !s.options.JoinByName && !typed {
		if wider, ok := widerNumbers(dt, c.Type, own); ok {
			c.wider = c.wider || wider
			return dt, nil
		}
	}
	if dt, err = s.withoutBlanks(ctx, c, own, at, dt); err != nil {
		return nil, err
	}
	advice := "use --merge-schema to combine them"
	switch {
	case dt == nil && arrow.IsNested(own.ID()):
		advice = "no type can store the values of both: convert one of the files"
	case dt == nil:
		advice = "no type can store the values of both: convert one of the files, or make it text with --type " +
			quote.Word(coltype.Text(c.Name, "string"))
	case s.options.JoinByName || typed:
		return dt, nil
	}
	return nil, model.Failf(model.ReasonInput, "%s: column %q is %s, but %s in %s; %s", at.src.Name, c.Name, own, c.Type,
		c.from, advice)
}

// withoutBlanks returns the type of the other side if the files so far or the further one have only nulls in a flat
// column, and otherwise joined. It reads files only as far as that can change the result.
func (s *arrowSchemas) withoutBlanks(ctx context.Context, c *arrowColumn, own arrow.DataType, at placeInFile,
	joined arrow.DataType) (_ arrow.DataType, err error) {
	if !arrow.TypeEqual(joined, c.Type) && !arrow.IsNested(own.ID()) {
		if valued, err := s.hasValue(ctx, at); err != nil || !valued {
			return c.Type, err
		}
	}
	if arrow.TypeEqual(joined, own) || arrow.IsNested(c.Type.ID()) {
		return joined, nil
	}
	for ; len(c.unread) > 0 && !c.valued; c.unread = c.unread[1:] {
		if c.valued, err = s.hasValue(ctx, c.unread[0]); err != nil {
			return nil, err
		}
	}
	if !c.valued {
		return own, nil
	}
	return joined, nil
}

// hasValue reads a column of a file up to its first value.
func (s *arrowSchemas) hasValue(ctx context.Context, at placeInFile) (found bool, err error) {
	r, err := formats.Open(ctx, model.FormatArrow, at.src, at.src.Whole(), nil, s.options, memory.DefaultAllocator)
	if err != nil {
		return false, err
	}
	for !found && r.Next() {
		values := r.RecordBatch().Column(at.field)
		found = values.NullN() < values.Len()
	}
	return found, errors.Join(r.Err(), r.Close())
}

// result returns the schema of a number of files. They must have the same columns, or be joined by name.
func (s *arrowSchemas) result(files int) (textinfer.Result, error) {
	out := textinfer.Result{Files: files, Whole: true, Headers: s.out.Headers}
	fields := make([]arrow.Field, len(s.columns))
	for i, c := range s.columns {
		fields[i] = c.Field
		fields[i].Nullable = c.Nullable || s.options.JoinByName
		if c.ordered {
			out.Ordered = append(out.Ordered, c.Name)
		}
		if c.mixedUnits {
			out.MixedUnits = append(out.MixedUnits, c.Name)
		}
		if c.wider {
			out.Wider = append(out.Wider, coltype.Text(c.Name, sqltype.Name(c.Type)))
		}
		switch {
		case c.files == files:
		case !s.options.JoinByName:
			return out, model.Failf(model.ReasonInput,
				"%s: its schema has a column %q, which other files lack; join them by name with --merge-schema, or give a schema with --schema",
				c.from, c.Name)
		case arrow.IsUnion(c.Type.ID()):
			return out, model.Failf(model.ReasonInput,
				"%s: column %q is a union, which has no null for the rows of files without the column; leave them out of the input",
				c.from, c.Name)
		}
	}
	out.Schema = arrow.NewSchema(fields, &s.meta)
	return out, nil
}
