package unify

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/declared"
)

// Arrow files and text get the types and the conversions of Parquet files: the functions of this file apply the same
// rule to the Parquet form of Arrow types.

// WidestArrow is Widest for two flat Arrow types; nil if no type stores the values of both. It also returns nil for
// types whose meaning Parquet does not have, such as durations.
func WidestArrow(a, b arrow.DataType) arrow.DataType {
	x, y := leafOfArrow(a), leafOfArrow(b)
	if x == nil || y == nil {
		return nil
	}
	wider, ok := Widest(x.Root().Field(0), y.Root().Field(0))
	if !ok {
		return nil
	}
	sc, err := newSchema(x, schema.FieldList{wider})
	if err != nil {
		return nil
	}
	lane, err := arrowlane.New(sc)
	if err != nil {
		return nil
	}
	return lane.Arrow.Field(0).Type
}

// leafOfArrow returns a schema whose only column has a flat type with its meaning; nil if there is none.
func leafOfArrow(dt arrow.DataType) *schema.Schema {
	switch dt.ID() {
	case arrow.DURATION, arrow.INTERVAL_MONTHS, arrow.INTERVAL_DAY_TIME, arrow.INTERVAL_MONTH_DAY_NANO, arrow.EXTENSION:
		return nil
	}
	sc, err := arrowlane.ToParquet(arrow.NewSchema([]arrow.Field{{Name: "leaf", Type: dt, Nullable: true}}, nil))
	if err != nil || sc.Root().Field(0).Type() != schema.Primitive {
		return nil
	}
	return sc
}

// Convert is an arrowlane.Rule with the conversions of a Mapping. A leaf becomes text only if the user has given that
// type, because Widest never selects it.
func Convert(from, to *schema.Column) (arrowlane.Conversion, bool) {
	if c, ok := conversionOf(from, to); ok {
		return arrowlane.Conversion{Convert: c.convert, Fits: c.fits}, true
	}
	text := printer(from)
	return arrowlane.Conversion{Convert: text}, text != nil && declared.IsText(to.SchemaNode())
}
