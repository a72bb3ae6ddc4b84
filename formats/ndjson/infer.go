package ndjson

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
)

// Infer finds the columns and types of files from a sample: the fields of all objects, in the order of their first
// occurrence. Lines that are not objects are left to the policy for bad records.
func Infer(ctx context.Context, files []record.Source, o Options, l textinfer.Limits) (textinfer.Result, error) {
	set, err := o.check()
	if err != nil {
		return textinfer.Result{}, model.Failf(model.ReasonUser, "ndjson: %w", err)
	}
	picked, l := l.Share(files)
	samples := make([]*inference, len(picked))
	err = parallel.Each(ctx, runtime.GOMAXPROCS(0), len(picked), func(i int) error {
		in := &inference{options: o, limits: l, table: textinfer.Table{Limit: set.limits.Columns}}
		in.threads = threadsOfEach(len(picked))
		if err := in.sample(ctx, picked[i]); err != nil {
			return record.InputFailure(picked[i].Name, err)
		}
		samples[i] = in
		return nil
	})
	if err != nil {
		return textinfer.Result{}, err
	}
	if err := decideFrames(ctx, picked, samples); err != nil {
		return textinfer.Result{}, err
	}
	if err := agree(ctx, picked, samples); err != nil {
		return textinfer.Result{}, err
	}
	forms, err := formsOf(l.Feed.Known, o, picked, samples)
	if err != nil {
		return textinfer.Result{}, err
	}
	out, err := merge(picked, samples, set, len(picked) == len(files))
	out.Forms = forms
	if l.DialectOnly {
		err = nil
	}
	return out, err
}

// merge makes one schema of the samples of all files.
func merge(files []record.Source, samples []*inference, set *settings, all bool) (textinfer.Result, error) {
	table := textinfer.Table{Limit: set.limits.Columns}
	sum := textinfer.Result{Files: len(files), Whole: all}
	named := map[string]int{}
	for i, in := range samples {
		if err := table.Merge(&in.table); err != nil {
			return sum, record.InputFailure(files[i].Name, err)
		}
		sum.Records = sum.Records + in.records
		sum.Bytes = sum.Bytes + in.bytes
		sum.Whole = sum.Whole && in.whole
		sum.AddDialect(files[i].Name, in.dialect)
		if w := in.words(); w != "" {
			named[w]++
			if named[w] == 1 {
				sum.Found = append(sum.Found, files[i].Name+": "+w)
			}
		}
	}
	for i, text := range sum.Found {
		if name, w, _ := strings.Cut(text, ": "); named[w] > 1 {
			sum.Found[i] = fmt.Sprintf("%d files such as %s: %s", named[w], name, w)
		}
	}
	out := table.Result()
	sum.Schema, sum.Patterns = out.Schema, out.Patterns
	sum.Notes, sum.Mixed = out.Notes, out.Mixed
	sum.Found = append(sum.Found, textinfer.Spellings(sum.Schema)...)
	sum.BlankFields = out.BlankFields
	if sum.Schema.NumFields() == 0 {
		return sum, errNoColumns(files, samples, sum.Whole && sum.Records == 0)
	}
	if n := leaves(sum.Schema.Fields()); n > set.limits.Columns {
		return sum, model.Failf(model.ReasonInput,
			"the objects of %s have %d different fields in all, more than the limit of %d; give a schema with --schema, with map<string,...> where names are data",
			files[0].Name, n, set.limits.Columns)
	}
	return sum, nil
}

// errNoColumns is the error of a sample without any column. empty states that the files have no records.
func errNoColumns(files []record.Source, samples []*inference, empty bool) error {
	for i, in := range samples {
		if long := (*textfile.TooLong)(nil); errors.As(in.mistake, &long) {
			return model.Failf(model.ReasonInput, "%s: line %d: %w", files[i].Name, in.line, long)
		}
		if in.mistake != nil {
			return model.Failf(model.ReasonInput, "%s: no object with a field was found; line %d %w", files[i].Name, in.line,
				in.mistake)
		}
	}
	for i, in := range samples {
		if in.likelyEncodings != nil {
			return model.Failf(model.ReasonInput,
				"%s: it is neither UTF-8 nor UTF-16; name its encoding with --encoding, such as %s", files[i].Name,
				strings.Join(in.likelyEncodings, ", "))
		}
		if in.firstBytes != nil {
			return model.Failf(model.ReasonInput,
				"%s: no object with a field was found; it begins with %q, where JSON objects are expected", files[i].Name,
				in.firstBytes)
		}
	}
	cause := model.ErrNoRows
	if !empty {
		cause = errors.New("their objects are empty")
	}
	return model.Failf(model.ReasonInput,
		"no object with a field was found in the sample of %d files: %w; check the export, or name the columns with --schema",
		len(files), cause)
}

// leaves counts the columns that hold values, nested ones too.
func leaves(fields []arrow.Field) (n int) {
	for _, f := range fields {
		if nested, ok := f.Type.(arrow.NestedType); ok {
			n += leaves(nested.Fields())
		} else {
			n++
		}
	}
	return n
}

// inference is the sample of a file.
type inference struct {
	scanner
	set              *settings
	options          Options
	limits           textinfer.Limits
	table            textinfer.Table
	rowsOfOtherFiles string // the field that has the rows, if other files show it
	frameIsRow       bool   // see decideFrames
	earlier          patterns
	threads          int // for sampleBatches
	sampleBatches

	form
	records int64
	bytes   int64
	whole   bool

	firstBytes      []byte   // the beginning of the first record
	likelyEncodings []string // its encodings, if it is not Unicode
	mistake         error    // the first syntax error, or a record that is too long
	line            int64    // of the mistake
}

// words describe the dialect.
func (in *inference) words() string {
	var w []string
	switch {
	case in.encodingGuessed:
		w = append(w, fmt.Sprintf("read as %s because of its letters (--encoding names another encoding)",
			in.dialect.Encoding))
	case in.dialect.Encoding != "" && in.options.Encoding == "":
		w = append(w, "encoding "+strings.ToUpper(in.dialect.Encoding))
	}
	switch {
	case in.dialect.JSON == model.JSONTables:
		w = append(w, "the rows are those of a table that phpMyAdmin has exported (--json-rows none reads the array around them)")
	case in.dialect.Rows != "" && in.options.Rows == "":
		of := "its object"
		if in.pages {
			of = "each object"
		}
		w = append(w, fmt.Sprintf(
			"the rows are the list %q of %s, whose other fields are left out (--json-rows none reads the object as one row)",
			in.dialect.Rows, of))
	case in.dialect.Rows != "":
	case in.frameIsRow:
		w = append(w, `its only object is one row (if it is a whole DataFrame of pandas, write it with to_json(orient="records", lines=True))`)
	case in.rows != "" && !in.pages:
		w = append(w, fmt.Sprintf("its only object is one row (--json-rows %s reads the objects of the list %q as rows)",
			quote.Word(in.rows), in.rows))
	case in.dialect.JSON == model.JSONArray && in.noBrackets:
		w = append(w, "objects with commas between them")
	case in.dialect.JSON == model.JSONArray:
		w = append(w, "an array of objects")
	case in.dialect.JSON == model.JSONValues:
		w = append(w, "objects that are not one in each line")
	}
	return strings.Join(w, ", ")
}

// file adds the beginning of a file to the sample.
func (in *inference) file(ctx context.Context, src record.Source) (err error) {
	if src, err = src.WithHead(min(sniffBytes, in.limits.Bytes+minRead)); err != nil {
		return err
	}
	if in.form, err = sniff(src, in.options); err != nil {
		return err
	}
	if in.rowsOfOtherFiles != "" {
		in.dialect.JSON, in.dialect.Rows = model.JSONArray, in.rowsOfOtherFiles
	}
	if in.mayBeFrame() {
		return nil
	}
	o := in.options.With(&in.dialect)
	o.OnBad = model.BadRecordSkip // a bad record is left to the policy
	o.Limits.ReadBytes = int(min(int64(o.Limits.WithDefaults().ReadBytes), max(minRead, in.limits.ReadBytes(src))))
	if in.set, err = o.check(); err != nil {
		return err
	}
	in.maxNesting = in.set.limits.Depth
	in.nan = true
	if in.limits.DialectOnly {
		return nil
	}
	s, err := open(ctx, src, src.Whole(), in.set)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(cmp.Or(in.mergeBatches(0), err), s.Close()) }()
	left := int64(0) // bytes of records that are too long
	for n := int64(0); ; n++ {
		ok, err := s.next()
		if err != nil {
			return err
		}
		if !ok {
			in.whole = true
			return nil
		}
		if n == in.limits.Records || s.Offset-left >= in.limits.Bytes {
			return nil
		}
		if err := s.lacksRows(); err != nil {
			if err := in.recordMistake(err, s); err != nil {
				return err
			}
			continue
		}
		text := bytes.TrimSpace(s.Raw)
		if in.firstBytes == nil {
			in.firstBytes = bytes.Clone(text[:min(len(text), 40)])
			in.likelyEncodings = charset.Find(text, true).Likely
		}
		in.records++
		in.bytes += int64(len(s.Raw))
		if s.Long {
			if skips(in.options.OnBad) {
				left += s.Behind() - s.Offset
			}
			if err := in.recordMistake(&textfile.TooLong{Limit: in.set.limits.RecordBytes}, s); err != nil {
				return err
			}
			continue
		}
		if err := in.addLater(text, s); err != nil {
			return err
		}
	}
}

// minRead is the smallest read of a sample.
const minRead = 64 << 10

// add adds the objects of a record before the first invalid one, because the reader makes rows of them.
func (in *inference) add(text []byte, s *source) error {
	in.b, in.i = text, 0
	if !utf8.Valid(text) {
		return nil
	}
	valid := 0
	for more := true; more; more = in.peek() == '{' {
		if mistake := in.skipRow(); mistake != nil {
			if err := in.recordMistake(mistake, s); err != nil {
				return err
			}
			break
		}
		valid = in.i
	}
	in.b, in.i = text[:valid], 0
	for in.peek() == '{' {
		err := in.object(func(name []byte) error {
			if len(in.options.Renames) > 0 {
				name = []byte(in.options.Renames.Of(string(name)))
			}
			c, err := in.table.Field(name)
			if err != nil {
				return err
			}
			return in.value(c)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// recordMistake records the first mistake, which is the error if the sample has no column.
func (in *inference) recordMistake(mistake error, s *source) (err error) {
	if in.mistake == nil && s != nil {
		in.mistake = mistake
		in.line, err = s.LineNumber()
	}
	return err
}

func (in *inference) value(c *textinfer.Column) error {
	k, err := in.next()
	if err != nil {
		return err
	}
	switch k {
	case isNull:
		return in.word("null")
	case isBool:
		c.AddBool()
		_, err = in.literal()
	case isNumber:
		var b []byte
		if b, err = in.number(); err == nil {
			c.AddNumber(b)
		}
	case isString:
		var b []byte
		if b, err = in.string(); err == nil {
			c.AddString(b, &in.set.formats)
			in.earlier.add(b)
		}
	case isObject:
		c.Object()
		return in.object(func(name []byte) error { return in.value(c.Field(name)) })
	case isList:
		elem := c.List()
		_, err = in.list(func(int) error { return in.value(elem) })
	}
	return err
}
