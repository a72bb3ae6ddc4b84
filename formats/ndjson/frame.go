package ndjson

import (
	"context"
	"fmt"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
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

// decideFrames samples the files whose only object resembles a DataFrame, or refuses them. The object is a row if
// the dataset or another file has one of its fields as a nested column. It is also one if the file is a line of JSON
// lines, because pandas ends only records with a line feed.
func decideFrames(ctx context.Context, files []record.Source, samples []*inference) error {
	if !slices.ContainsFunc(samples, (*inference).mayBeFrame) {
		return nil
	}
	nested := lists.Set(samples[0].options.KnownNested)
	for i, in := range samples {
		if in.mayBeFrame() && in.oneLine && namesLines(files[i].Name) {
			maps.Copy(nested, lists.Set(in.frameFields))
			continue
		}
		for _, f := range in.table.Result().Schema.Fields() {
			if _, is := f.Type.(arrow.NestedType); is {
				nested[f.Name] = true
			}
		}
	}
	return parallel.Each(ctx, runtime.GOMAXPROCS(0), len(files), func(i int) error {
		in := samples[i]
		if !in.mayBeFrame() {
			return nil
		}
		err := errFrame(in.frame)
		if slices.ContainsFunc(in.frameFields, func(name string) bool { return nested[name] }) {
			samples[i] = &inference{options: in.options, limits: in.limits, table: textinfer.Table{Limit: in.table.Limit},
				frameIsRow: true}
			err = samples[i].sample(ctx, files[i])
		}
		if err != nil {
			return record.InputFailure(files[i].Name, err)
		}
		return nil
	})
}

// mayBeFrame reports whether decideFrames has to decide what the file is. Its sample is empty until then.
func (in *inference) mayBeFrame() bool {
	return in.frame != "" && !in.frameIsRow && in.rowsOfOtherFiles == "" && !in.limits.DialectOnly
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
