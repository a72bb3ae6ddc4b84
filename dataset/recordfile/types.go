package recordfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// typesOf adds to the error of a value that does not fit its column what helps: the type with which the job begins
// again, or the options that give the column of the existing output another type.
func (r *Reader) typesOf(err error) error {
	var bad *record.BadRecord
	if !errors.As(err, &bad) {
		return err
	}
	column, known := columnOf(r.lane.Arrow, bad.Column)
	if advice := r.unitAdvice(column, bad); known && advice != "" {
		return model.Failf(model.ReasonInput, "%w; a number needs a unit: %s; or use --on-bad-record skip or null",
			bad, advice)
	}
	if r.output == "" || bad.Unknown || (known && slices.Contains(r.newColumns, column.Name)) {
		return r.needsType(err, bad)
	}
	var wider string
	if known && !bad.Damaged {
		wider = r.widerColumn(column, bad)
	}
	advice := "choose another --out"
	switch {
	case r.toTable != nil && known && hasNanoseconds(column, bad):
		return model.Failf(model.ReasonInput, "%w; %s", bad, unify.NanosecondsAdvice(r.toTable, true))
	case r.toTable != nil && wider != "":
		advice = "convert the column with `sluice query`"
		if promotes(column, wider) {
			advice = unify.TableAdvice
		}
	case !known || bad.Damaged || (r.widen == "" && !r.wider):
	case wider != "" && slices.Contains(r.fixed, column.Name):
		advice = "use --widen --type " + layout.Quote(wider)
	case wider != "":
		advice = cmp.Or(r.widen, advice)
	default:
		if text := textAt(column.Type, bad.Column[len(column.Name):]); !arrow.TypeEqual(text, column.Type) {
			advice = "make the values text with --widen --type " + layout.Quote(column.Name+"="+sqltype.Name(text))
		}
	}
	if r.wider {
		advice = strings.Replace(advice, "--widen --type", "--type", 1)
	}
	if known && bad.Code {
		advice += ", or convert them with --type " + layout.Quote(column.Name+"="+sqltype.Name(column.Type))
	}
	f := model.Failf(model.ReasonInput,
		"%w; the types are those of the files in %s: correct the record, or use --on-bad-record rescue, skip or null, or %s",
		bad, r.output, advice)
	if r.wider {
		f.Type = wider
	}
	return f
}

// unitAdvice returns the option that reads a number in a column of times whose type the user has set; "" for other
// values.
func (r *Reader) unitAdvice(column arrow.Field, bad *record.BadRecord) string {
	if _, err := textvalue.ParseFloat64([]byte(bad.Text)); err != nil || !slices.Contains(r.fixed, column.Name) {
		return ""
	}
	option := column.Name + "=" + sqltype.Name(column.Type)
	path := elementIndex.ReplaceAllString(bad.Column, ".element")
	t, isTime := declared.NewAsked(model.TextOptions{Types: []string{option}}, nil).Time(path)
	if !isTime || (r.unit != nil && r.unit(path) > 0) {
		return ""
	}
	return declared.UnitAdvice(option, declared.TimeOf(t.Leaf.SchemaNode()))
}

// elementIndex matches the position in a list in the path of a value.
var elementIndex = regexp.MustCompile(`\[\d+\]`)

// hasNanoseconds reports whether a value is a time with more digits than its top-level column stores.
func hasNanoseconds(column arrow.Field, bad *record.BadRecord) bool {
	stamp, ok := column.Type.(*arrow.TimestampType)
	form := formOf(bad)
	return ok && stamp.Unit == arrow.Microsecond && (form == textvalue.FormLocalNano || form == textvalue.FormUTCNano)
}

// promotes reports whether both Iceberg and Delta can give a column the type in a result of widerColumn.
func promotes(column arrow.Field, wider string) bool {
	if decimal, ok := column.Type.(*arrow.Decimal128Type); ok {
		return strings.HasSuffix(wider, fmt.Sprintf(",%d)", decimal.Scale))
	}
	return wider == column.Name+"=bigint"
}

// widerColumn returns the value of the option type with which a column stores a value that does not fit, without
// becoming text; "" if there is none.
func (r *Reader) widerColumn(column arrow.Field, bad *record.BadRecord) string {
	if column.Name != bad.Column {
		return r.lateType(bad, widerLeaf)
	}
	if t := r.widerType(bad); t != "" {
		return column.Name + "=" + t
	}
	return ""
}

// needsType adds the type that a column needs to the error of a value which does not fit the type of the sample.
func (r *Reader) needsType(err error, bad *record.BadRecord) error {
	if !r.inferred || bad.Column == "" {
		return err
	}
	needed := r.neededType(bad)
	if needed == "" {
		return err
	}
	f := model.Failf(model.ReasonInput,
		"%w; it is not like the values of the sample: use --type '%s', or correct the record, or use --on-bad-record skip or null", bad, needed)
	if column, _ := model.CutType(needed); slices.Contains(r.fixed, column) {
		f = model.Failf(model.ReasonInput, "%w; correct the record, or use --on-bad-record skip or null, or --type '%s'",
			bad, needed)
	}
	f.Type = needed // the job does not begin again if the user has set the type
	return f
}

// neededType returns the value of the option type with which a value fits; "" if there is none.
func (r *Reader) neededType(bad *record.BadRecord) string {
	column, known := columnOf(r.lane.Arrow, bad.Column)
	switch {
	case bad.Unknown:
		return r.lateType(bad, sameLeaf)
	case !known || column.Type.ID() == arrow.STRING: // the text itself is damaged
		return ""
	case column.Name != bad.Column:
		text := textAt(column.Type, bad.Column[len(column.Name):])
		if wider := r.lateType(bad, widerLeaf); wider != "" || arrow.TypeEqual(text, column.Type) {
			return wider
		}
		return column.Name + "=" + sqltype.Name(text)
	}
	form := formOf(bad)
	number := form == textvalue.FormInt || form == textvalue.FormFloat || form == textvalue.FormRounded ||
		form == textvalue.FormNaN
	switch {
	case column.Type.ID() == arrow.INT64 && number:
		return column.Name + "=double"
	case column.Type.ID() == arrow.DATE32 && form == textvalue.FormLocal:
		return column.Name + "=timestamp_ntz"
	}
	return column.Name + "=string"
}

// widerType returns a type for both the values of a column and the one that does not fit; "" if there is none.
func (r *Reader) widerType(bad *record.BadRecord) string {
	fields, _ := r.lane.Arrow.FieldsByName(bad.Column)
	if len(fields) != 1 {
		return ""
	}
	form := formOf(bad)
	number := form == textvalue.FormInt || form == textvalue.FormLong || form == textvalue.FormFloat
	switch dt := fields[0].Type.(type) {
	case *arrow.Decimal128Type:
		whole, fraction, _ := strings.Cut(strings.TrimLeft(bad.Text, "+-0"), ".")
		scale := max(dt.Scale, int32(len(strings.TrimRight(fraction, "0"))))
		precision := max(dt.Precision-dt.Scale, int32(len(whole))) + scale
		if !number || strings.ContainsAny(bad.Text, "eE") || precision > maxPrecision {
			return ""
		}
		return fmt.Sprintf("decimal(%d,%d)", precision, scale)
	case *arrow.Date32Type:
		if form == textvalue.FormLocal {
			return "timestamp_ntz"
		}
	default:
		switch {
		case !arrow.IsInteger(dt.ID()) || !number:
		case form == textvalue.FormInt && dt.ID() != arrow.INT64:
			return "bigint"
		default:
			return "double"
		}
	}
	return ""
}

// maxPrecision is the largest number of digits in a decimal.
const maxPrecision = 38

// formOf returns the form that inference finds for a value which does not fit.
func formOf(bad *record.BadRecord) textvalue.Form {
	if bad.Code {
		return textvalue.FormText
	}
	return textvalue.Classify([]byte(bad.Text), nil)
}
