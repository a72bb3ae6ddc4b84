package ndjson

import (
	"io"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textrows"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

// Layout describes the lines of a Writer to package textrows. The error is a *model.Failure.
func Layout(lane *arrowlane.Schema, o Options) (*textrows.Layout, error) {
	if o.OmitNull {
		return nil, model.Failf(model.ReasonInternal, "ndjson: nulls cannot be left out when whole columns are printed")
	}
	w, err := NewWriter(io.Discard, lane.Arrow, o, textfile.None)
	if err != nil {
		return nil, err
	}
	columns := lane.Parts()
	styles := Values{w.set}.members(columns)
	styles[len(styles)-1].After += "\n"
	return textrows.New(columns, styles), nil
}

// escapedTexts describes the strings that JSON writes with an escape.
var escapedTexts = &textrows.Unusual{Bytes: [4]byte{'"', '\\'}, Low: ' ' - 1}

// members returns the styles of the members of an object, with its braces.
func (v Values) members(parts []arrowlane.Part) []textrows.Style {
	styles := make([]textrows.Style, len(parts))
	separator := "{"
	for i := range parts {
		name, _ := appendString([]byte(separator), []byte(parts[i].Field.Name)) // the names were checked with the type
		styles[i] = v.Style(&parts[i])
		styles[i].Before = string(name) + ":"
		separator = ","
	}
	styles[len(styles)-1].After = "}"
	return styles
}

// Style returns the style of a part whose type is supported.
func (v Values) Style(p *arrowlane.Part) textrows.Style {
	s := textrows.Style{Null: "null", Formats: &v.set.formats}
	switch p.Field.Type.(type) {
	case *arrow.StructType:
		s.Parts = v.members(p.Parts)
	case *arrow.MapType:
		key := textrows.Style{Before: ",", NoNull: p.Parts[0].Parts[0].Field.Type.ID() == arrow.NULL,
			Spell: appendString, Plain: true, Quote: `"`, Unusual: escapedTexts, Formats: s.Formats}
		value := v.Style(&p.Parts[0].Parts[1])
		value.Before = ":"
		s.Parts = []textrows.Style{{Parts: []textrows.Style{key, value}}}
	case *arrow.ListType:
		s.Parts = []textrows.Style{v.Style(&p.Parts[0])}
		s.Parts[0].Before = ","
	default:
		s.Plain = true
		switch shapeOf(textvalue.ReadsAs(p.Field.Type)) {
		case word, number:
		case rawJSON:
			s.Spell = appendJSON
		default:
			s.Spell, s.Quote = appendString, `"`
			s.Unusual = escapedTexts
		}
	}
	return s
}
