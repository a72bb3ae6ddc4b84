package ndjson

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// merger makes one schema of the samples of all files, and keeps none of them.
type merger struct {
	*sampler
	table     textinfer.Table
	names     *record.Spellings
	files     []string
	sum       textinfer.Result
	firstFile string
	named     map[string]int // the number of files by the words for their dialect

	pages     pageLists
	hasFrames bool // some file may be a DataFrame

	// The errors wait for the result, because later files can change how these files are read.
	errForms, errColumns error
	// errMistake and errText explain why there is no column.
	errMistake, errText error
}

// newMerger returns a merger without files. all states that it will get all files of the input.
func (s *sampler) newMerger(all bool) *merger {
	return &merger{sampler: s, table: textinfer.Table{Limit: s.maxColumns()}, named: map[string]int{},
		names: record.NewSpellings(s.limits.Feed.Names), sum: textinfer.Result{Whole: all, Forms: s.earlierForms()}}
}

// add adds the sample of the next file.
func (m *merger) add(file string, f *findings) error {
	m.firstFile = cmp.Or(m.firstFile, file)
	m.pages.add(file, f)
	m.hasFrames = m.hasFrames || f.mayBeFrame
	if err := m.addForms(&m.sum.Forms, f); err != nil && m.errForms == nil {
		m.errForms = record.InputFailure(file, err)
	}
	m.files = append(m.files, file)
	f.table.AddNames(m.names)
	if err := m.table.Merge(&f.table); err != nil && m.errColumns == nil {
		m.errColumns = record.InputFailure(file, err)
	}
	if m.table.Empty() {
		m.errMistake = cmp.Or(m.errMistake, f.errMistake(file))
		m.errText = cmp.Or(m.errText, f.errText(file))
	}
	m.sum.Files++
	m.sum.Records += f.records
	m.sum.Bytes += f.bytes
	m.sum.Whole = m.sum.Whole && f.whole
	m.sum.AddDialect(file, f.dialect)
	if w := f.words(&m.options); w != "" {
		m.named[w]++
		if m.named[w] == 1 {
			m.sum.Found = append(m.sum.Found, file+": "+w)
		}
	}
	return nil
}

// result is called once, after the last file.
func (m *merger) result() (textinfer.Result, error) {
	if err := cmp.Or(m.errForms, m.errColumns); err != nil {
		return textinfer.Result{}, err
	}
	sum := m.sum
	for i, text := range sum.Found {
		if name, w, _ := strings.Cut(text, ": "); m.named[w] > 1 {
			sum.Found[i] = fmt.Sprintf("%d files such as %s: %s", m.named[w], name, w)
		}
	}
	if m.names.Differ() {
		m.table.Respell(m.names)
		sum.Respelled = m.names.Notes(!m.options.ToJSON) // such a job copies nested values as they are
		m.matchAnyCase(&sum)
	}
	out := m.table.Result()
	sum.Schema, sum.Patterns = out.Schema, out.Patterns
	sum.Notes, sum.Mixed = out.Notes, out.Mixed
	sum.Offsets = out.Offsets
	sum.Found = append(sum.Found, textinfer.Spellings(sum.Schema)...)
	sum.BlankFields = out.BlankFields
	if m.table.Empty() && !m.limits.DialectOnly {
		return sum, cmp.Or(m.errMistake, m.errText, m.errEmpty())
	}
	if n := leaves(sum.Schema.Fields()); n > m.table.Limit {
		return sum, model.Failf(model.ReasonInput,
			"the objects of %s have %d different fields in all, more than the limit of %d; give a schema with --schema, with map<string,...> where names are data",
			m.firstFile, n, m.table.Limit)
	}
	return sum, nil
}

// matchAnyCase lets the readers of all files find a field under each of its spellings.
func (m *merger) matchAnyCase(sum *textinfer.Result) {
	dialects, numbers := slices.Concat([]model.Dialect{{}}, sum.Dialects), sum.Dialect
	sum.Dialects, sum.Dialect = nil, nil
	for _, file := range m.files {
		d := dialects[numbers[file]]
		d.AnyCase = true
		sum.AddDialect(file, d)
	}
}

// errMistake describes the first mistake in a file without columns; nil if it has none.
func (f *findings) errMistake(file string) error {
	if long := (*textfile.TooLong)(nil); errors.As(f.mistake, &long) {
		return model.Failf(model.ReasonInput, "%s: line %d: %w", file, f.line, long)
	}
	if f.mistake != nil {
		return model.Failf(model.ReasonInput, "%s: no object with a field was found; line %d %w", file, f.line, f.mistake)
	}
	return nil
}

// errText describes the text of a file without columns; nil if it has none.
func (f *findings) errText(file string) error {
	if f.firstBytes != nil {
		return model.Failf(model.ReasonInput,
			"%s: no object with a field was found; the file begins with %q, but each row must be a JSON object",
			file, model.Value(f.firstBytes))
	}
	return nil
}

// errEmpty is the error of files that have neither columns nor other text.
func (m *merger) errEmpty() error {
	cause := model.ErrNoRows
	if !m.sum.Whole || m.sum.Records > 0 {
		cause = errors.New("their objects are empty")
	}
	return model.Failf(model.ReasonInput,
		"no object with a field was found in the sample of %d files: %w; check the export, or name the columns with --schema",
		m.sum.Files, cause)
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
