package ndjson

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
)

// frame detects whether an object is a whole DataFrame, as to_json of pandas writes it without orient="records".
type frame struct {
	fields  []string // the first fields that are objects or lists
	columns int      // number of fields that are objects
	names   string   // the names of the fields in the first of them
	differ  bool     // the others have other fields
	// words states that the name of some field is not a whole number. innerWords states the same for the fields of the
	// inner objects.
	words, innerWords bool
	split             int // the fields columns, index and data of orient="split"
	others            int // other fields that are no objects
}

// object adds a field that is an object, and reads it.
func (f *frame) object(field string, s *scanner) error {
	var names []byte
	err := s.object(func(name []byte) error {
		f.innerWords = f.innerWords || !isWhole(string(name))
		names = append(append(names, name...), ',')
		_, err := s.skip()
		return err
	})
	if f.columns == 0 {
		f.names = string(names)
	}
	if err == nil && string(names) != f.names {
		f.differ = true
	}
	f.words = f.words || !isWhole(field)
	f.columns++
	f.name(field)
	return err
}

// maxFrameFields limits frame.fields: with orient="index" there is a field for each row.
const maxFrameFields = 100

func (f *frame) name(field string) {
	if len(f.fields) < maxFrameFields {
		f.fields = append(f.fields, field)
	}
}

// other adds a field that is no object. first is the first byte in it if it is a list.
func (f *frame) other(field string, value, first byte) {
	switch {
	case (field == "columns" || field == "index") && value == '[' && first != '{' && first != '[', field == "data" &&
		first == '[':
		f.split++
		f.name(field)
	default:
		f.others++
	}
}

// orient returns the value of orient with which pandas writes the object; "" if it does not write such objects.
func (f *frame) orient() string {
	switch one := f.columns == 1; {
	case f.columns == 0 && f.others == 0 && f.split == 3:
		return "split"
	case f.others > 0 || f.split > 0 || f.differ || f.names == "":
	case !f.innerWords && (!one || strings.HasPrefix(f.names, "0,")):
		return "columns"
	case !f.words && !one:
		return "index"
	}
	return ""
}

func isWhole(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

// nestedColumns returns the nested columns of the dataset and of all files. These include the fields of a file that
// resembles a DataFrame but is a line of JSON lines, because pandas ends only records with a line feed.
func (s *sampler) nestedColumns(ctx context.Context, samples *textinfer.Samples[findings]) (map[string]bool, error) {
	nested := lists.Set(s.options.KnownNested)
	return nested, samples.Each(ctx, func(file string, f *findings) error {
		if f.mayBeFrame && f.oneLine && namesLines(file) {
			maps.Copy(nested, lists.Set(f.frameFields))
		}
		for _, field := range f.table.Result().Schema.Fields() {
			if _, is := field.Type.(arrow.NestedType); is {
				nested[field.Name] = true
			}
		}
		return nil
	})
}

// decideFrame samples a file whose only object resembles a DataFrame, or refuses it. The object is a row if one of its
// fields is a nested column. Other files are unchanged.
func (s *sampler) decideFrame(ctx context.Context, src record.Source, f *findings,
	nested map[string]bool) (*findings, error) {
	if !f.mayBeFrame {
		return f, nil
	}
	if !slices.ContainsFunc(f.frameFields, func(name string) bool { return nested[name] }) {
		return nil, errFrame(f.frame)
	}
	return s.readAs(ctx, src, &inference{findings: findings{frameIsRow: true}})
}

// namesLines reports whether the name of a file states that it has JSON lines.
func namesLines(name string) bool {
	ending := strings.ToLower(path.Ext(textfile.TrimEnding(name)))
	return ending == ".ndjson" || ending == ".jsonl" || ending == ".jsonlines"
}

// errFrame refuses a DataFrame that was not written as records.
func errFrame(orient string) error {
	return fmt.Errorf(`it is a whole table, as to_json of pandas writes it with orient=%q: write it with to_json(orient="records", lines=True); `+
		`--json-rows none reads it as one row`, orient)
}
