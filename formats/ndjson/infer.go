package ndjson

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/packed"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
)

// Infer finds the columns and types of files from a sample: the fields of all objects, in the order of their first
// occurrence. Lines that are not objects are left to the policy for bad records.
func Infer(ctx context.Context, files []record.Source, o Options, l textinfer.Limits) (textinfer.Result, error) {
	if _, err := o.check(); err != nil {
		return textinfer.Result{}, model.Failf(model.ReasonUser, "ndjson: %w", err)
	}
	picked, l := l.Share(files)
	s := &sampler{options: o, limits: l, threads: threadsOfEach(len(picked))}
	samples := &textinfer.Samples[findings]{Files: picked, Limits: l, Read: s.read, Room: keptBytes}
	m := s.newMerger(len(picked) == len(files))
	err := samples.Each(ctx, m.add)
	var nested map[string]bool
	if err == nil && m.hasFrames {
		nested, err = s.nestedColumns(ctx, samples)
	}
	if pages := m.pages; err == nil && (m.hasFrames || pages.areMixed()) {
		samples.Revise = func(ctx context.Context, src record.Source, f *findings) (*findings, error) {
			f, err := s.decideFrame(ctx, src, f, nested)
			if err != nil {
				return nil, err
			}
			return s.agree(ctx, src, f, &pages)
		}
		m = s.newMerger(len(picked) == len(files))
		err = samples.Each(ctx, m.add)
	}
	if err != nil {
		return textinfer.Result{}, err
	}
	return m.result()
}

// keptBytes limits the samples that are kept for a second pass, which only pages of results and DataFrames need.
const keptBytes = 4 << 20

// Sample returns the sample of a file for textinfer.Others.
func Sample(ctx context.Context, src record.Source, o Options, l textinfer.Limits) ([]byte, error) {
	f, err := (&sampler{options: o, limits: l}).read(ctx, src)
	if err != nil {
		return nil, err
	}
	return packed.Pack(f)
}

// sampler takes the samples of a job's files.
type sampler struct {
	options Options
	limits  textinfer.Limits
	threads int // for each file
}

func (s *sampler) maxColumns() int { return s.options.Limits.WithDefaults().Columns }

// read takes the sample of a file, regardless of the other files.
func (s *sampler) read(ctx context.Context, src record.Source) (*findings, error) {
	return s.readAs(ctx, src, &inference{threads: s.threads})
}

// readAs takes the sample of a file. in has what the other files have shown.
func (s *sampler) readAs(ctx context.Context, src record.Source, in *inference) (*findings, error) {
	in.options, in.limits = s.options, s.limits
	in.table.Limit = s.maxColumns()
	err := in.sample(ctx, src)
	f := in.findings // a copy, which does not refer to the buffers
	if !f.table.Empty() {
		f.mistake, f.firstBytes = nil, nil
	}
	return &f, err
}

// inference takes the sample of a file.
type inference struct {
	scanner
	set              *settings
	options          Options
	limits           textinfer.Limits
	rowsOfOtherFiles string // the field that has the rows, if other files show it
	earlier          patterns
	threads          int // for sampleBatches
	sampleBatches
	findings
}

// findings are what the sample of a file shows.
type findings struct {
	form
	table   textinfer.Table
	records int64
	bytes   int64
	whole   bool
	// mayBeFrame states that the other files decide whether this one is a DataFrame. Until then the table is empty.
	// frameIsRow states that it is none.
	mayBeFrame, frameIsRow bool

	// The other fields explain why a table is empty.
	firstBytes []byte // the beginning of the first record
	mistake    error  // the first syntax error, or a record that is too long
	line       int64  // of the mistake
}

// words describe the dialect.
func (f *findings) words(o *Options) string {
	var w []string
	if f.dialect.Encoding != "" && o.Encoding == "" {
		w = append(w, "encoding "+strings.ToUpper(f.dialect.Encoding))
	}
	switch {
	case f.dialect.JSON == model.JSONTables:
		w = append(w, "the rows are those of a table that phpMyAdmin has exported (--json-rows none reads the array around them)")
	case f.dialect.Rows != "" && o.Rows == "":
		of := "its object"
		if f.pages {
			of = "each object"
		}
		w = append(w, fmt.Sprintf(
			"the rows are the list %q of %s, whose other fields are left out (--json-rows none reads the object as one row)",
			f.dialect.Rows, of))
	case f.dialect.Rows != "":
	case f.frameIsRow:
		w = append(w, `its only object is one row (if it is a whole DataFrame of pandas, write it with to_json(orient="records", lines=True))`)
	case f.rows != "" && !f.pages:
		w = append(w, fmt.Sprintf("the file holds a single object, which becomes one row (use --json-rows %s to get a "+
			"row for each object in its list %q)",
			quote.Word(f.rows), f.rows))
	case f.dialect.JSON == model.JSONArray && f.noBrackets:
		w = append(w, "objects with commas between them")
	case f.dialect.JSON == model.JSONArray:
		w = append(w, "an array of objects")
	case f.dialect.JSON == model.JSONValues:
		w = append(w, "each JSON object is one row, even if it shares a line or spans several")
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
	in.mayBeFrame = in.frame != "" && !in.frameIsRow && in.rowsOfOtherFiles == "" && !in.limits.DialectOnly
	if in.mayBeFrame {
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
	var tally charset.Tally
	if err := in.addRecords(s, &tally); err != nil || in.namedEncoding {
		return err
	}
	return tally.Check(src.Charset)
}

// addRecords adds the records of the sample.
func (in *inference) addRecords(s *source, tally *charset.Tally) error {
	left := int64(0) // bytes of records that are too long
	for n := int64(0); ; n++ {
		ok, err := s.next()
		if err != nil {
			return err
		}
		if !ok {
			in.whole = true
			return in.recordTruncation(s)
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
		if err := s.AddTo(tally, text); err != nil {
			return err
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
		if s == nil {
			return nil
		}
		return in.recordMistake(&syntaxError{undecodable: s.Undecodable()}, s)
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

// recordTruncation keeps a file that ends before its first row from passing for one without rows.
func (in *inference) recordTruncation(s *source) error {
	if s.objects == nil || in.records > 0 {
		return nil
	}
	if err := s.objects.complete(); err != nil {
		return in.recordMistake(fmt.Errorf("ends the file, and %w", err), s)
	}
	return nil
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
