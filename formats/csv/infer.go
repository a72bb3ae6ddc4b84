package csv

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/foreign"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
)

// Infer finds the dialect of each file, and the columns and types of all files, from a sample. Files with a header can
// have their columns in different orders. Different columns are an error, unless the option MissingNull has them joined
// by name. Files without a header have columns _c0, _c1 and so on.
func Infer(ctx context.Context, files []record.Source, o Options, l textinfer.Limits) (textinfer.Result, error) {
	if _, err := o.check(); err != nil {
		return textinfer.Result{}, model.Failf(model.ReasonUser, "csv: %w", err)
	}
	picked, l := l.Share(files)
	samples := make([]*sample, len(picked))
	err := parallel.Each(ctx, runtime.GOMAXPROCS(0), len(picked), func(i int) error {
		s := &sample{options: o, limits: l}
		if err := s.read(ctx, picked[i]); err != nil {
			return record.InputFailure(picked[i].Name, err)
		}
		samples[i] = s
		return nil
	})
	if err != nil {
		return textinfer.Result{}, err
	}
	if err := agree(ctx, picked, samples); err != nil {
		return textinfer.Result{}, err
	}
	return join(picked, samples, o, len(picked) == len(files), l.DialectOnly)
}

// sample is the result of reading the beginning of a file.
type sample struct {
	options Options
	limits  textinfer.Limits

	delimiterOfName string // the delimiter that the name of the file states
	otherDelimiter  string // the delimiter of a file that lacks the one of the options
	layout          layout
	found           charset.Found
	dialect         model.Dialect
	names           []string        // nil for a file without text
	firstFields     []field         // the fields of the header
	evidence        []fieldEvidence // each of these fields, compared with the values below it
	role            firstRole       // the role of the first record
	dataExample     string          // the first field of that record that looks like data
	columns         []textinfer.Texts
	nonASCII        []byte // the records with letters beyond ASCII, as far as their encoding can be found from them
	hasBackslashN   bool   // \N stands for null
	spareColumns    []int  // columns whose form converts no value of the sample; see textinfer.Resolved

	series    series // the numbers of the first record
	ambiguity error  // the refusal of an ambiguous file, unless other files decide

	records, bytes int64
	whole          bool
}

// read reads the sample.
func (s *sample) read(ctx context.Context, src record.Source) error {
	if s.options.Delimiter == "" {
		s.delimiterOfName = DelimiterOf(src.Name)
	}
	src, err := src.WithHead(min(sniffBytes, s.limits.Bytes+headerBytes))
	if err != nil {
		return err
	}
	if err := s.sniff(src); err != nil {
		return err
	}
	if err := s.collect(ctx, src); err != nil {
		return err
	}
	if !s.recode() {
		return s.decideHeader()
	}
	s.names = nil
	s.firstFields = nil
	s.columns = nil
	s.hasBackslashN = false
	s.records = 0
	s.bytes = 0
	s.whole = false
	if err := s.collect(ctx, src); err != nil {
		return err
	}
	return s.decideHeader()
}

// recode finds the encoding of a file whose first letters beyond ASCII come after the text from which sniff found
// UTF-8.
func (s *sample) recode() bool {
	if s.options.Encoding != "" || s.dialect.Encoding != "" || utf8.Valid(s.nonASCII) {
		return false
	}
	found := charset.Find(s.nonASCII, true)
	if !found.Guess {
		return false // the file is UTF-8 with some damaged records
	}
	s.found, s.dialect.Encoding = found, found.Name
	return true
}

// collect reads the header and the records.
func (s *sample) collect(ctx context.Context, src record.Source) (err error) {
	if s.options.Null == nil && s.dialect.Null == nil {
		s.dialect.Null = s.limits.Feed.Known.Given.CSVNull
	}
	o := s.options.With(&s.dialect)
	if o.Delimiter == "" {
		o.Delimiter = s.delimiterOfName
	}
	o.Limits.ReadBytes = int(min(int64(o.Limits.WithDefaults().ReadBytes), max(headerBytes, s.limits.ReadBytes(src))))
	set, err := o.check()
	if err != nil {
		return err
	}
	set.OnBad = model.BadRecordSkip // a bad record is left to the policy
	sc, err := scan(ctx, src, src.Whole(), set)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sc.Close()) }()
	if !set.NoHeader {
		if s.names, err = sc.header(); err != nil || s.names == nil {
			return err // an empty file has no columns
		}
		s.columns = s.newColumns()
		if !set.namesInComment {
			s.firstFields, _ = set.split(append([]byte(nil), sc.rec...), nil, new([]byte))
			s.begin()
		}
	}
	return s.rows(sc, set)
}

// rows adds the records.
func (s *sample) rows(sc *scanner, set *settings) error {
	var fields []field
	var scratch []byte
	var k block
	retry := int64(0) // offset from which the next block is tried
	for n := int64(0); ; n++ {
		if s.records >= comparedRecords && sc.Behind() >= retry && set.hasBlocks() {
			added := s.addBlock(&k, sc, s.limits.Records-n)
			n += added
			if added == 0 || k.Length < len(k.Text)/2 {
				retry = sc.Behind() + int64(len(k.Text))
			}
		}
		ok, err := sc.next()
		if err != nil {
			return err
		}
		if !ok {
			s.whole = true
			return nil
		}
		if n == s.limits.Records || sc.Offset >= s.limits.Bytes {
			return nil
		}
		if len(s.names) != 1 && set.blank(sc.rec) {
			continue
		}
		var problem string
		fields, problem = set.split(sc.rec, fields[:0], &scratch)
		if s.names == nil {
			s.names = s.placeNames(len(fields))
			s.columns = s.newColumns()
		}
		s.records++
		s.bytes += int64(len(sc.Raw))
		if len(s.nonASCII) < sniffBytes && !charset.ASCII(sc.rec) {
			s.nonASCII = append(append(s.nonASCII, sc.rec...), '\n')
		}
		if problem != "" || sc.unclosed || sc.Long || len(fields) < len(s.columns) {
			continue
		}
		for i := range s.columns {
			f := &fields[i]
			if i < len(s.evidence) && s.records <= comparedRecords {
				s.evidence[i].compare(f.text, &s.series)
			}
			s.addValue(i, f, set)
		}
	}
}

// sniff finds the encoding and the layout.
func (s *sample) sniff(src record.Source) error {
	codec, err := textfile.Detect(src)
	if err != nil {
		return err
	}
	text, err := textfile.Open(src, src.Whole(), codec, s.options.Limits.WithDefaults())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, text.Close()) }()
	b := make([]byte, sniffBytes)
	n, err := io.ReadFull(text, b)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	b = b[:n]
	if foreign.IsHTML(b) { // it may be compressed, or begin with a long comment
		return foreign.ErrHTML
	}
	whole := n < sniffBytes
	o := &s.options
	encoding := o.Encoding
	if encoding == "" {
		if s.found, err = charset.FindDeclared(src.Charset, b, whole, text); err != nil {
			return err
		}
		if s.found.Name == "" {
			others := ""
			if more := s.found.Likely[1:]; len(more) > 0 {
				others = "; other likely encodings are " + strings.Join(more, ", ")
			}
			return model.Failf(model.ReasonInput,
				"it is neither UTF-8 nor UTF-16; --encoding %s reads it if that is its encoding%s",
				s.found.Likely[0], others)
		}
		encoding = s.found.Name
	}
	cs, err := charset.New(encoding)
	if err != nil {
		return err
	}
	if encoding != charset.UTF8 {
		s.dialect.Encoding = encoding
	}
	return s.arrange(strings.TrimPrefix(string(cs.Decode(b)), "\ufeff"), whole)
}

// arrange finds the layout of a text in UTF-8.
func (s *sample) arrange(text string, whole bool) error {
	o := s.options
	if line, _, _ := strings.Cut(text, "\n"); strings.HasPrefix(line, `{"`) && !o.Header && !o.NoHeader &&
		json.Valid([]byte(line)) {
		return model.Failf(model.ReasonInput, "it contains JSON and not CSV: use --input-format ndjson")
	}
	if o.Delimiter == "" {
		o.Delimiter = s.delimiterOfName
	}
	set, err := o.check()
	if err != nil {
		return err
	}
	o.Delimiter = s.options.Delimiter
	g := given{
		delimiter: o.Delimiter != "", quote: o.Quote != "" || o.Escape != "", comment: o.Comment != "",
		above: o.SkipLines > 0, header: o.Header, noHeader: o.NoHeader, trim: o.Trim != "",
		layout: layout{dialect: set.dialect, above: set.SkipLines, comment: set.comment},
	}
	d := &s.dialect
	drawn := set.drawn
	if !drawn && !g.delimiter && !g.quote && !g.comment && !g.above {
		if drawn, err = isDrawn(text); err != nil {
			return err
		}
	}
	if drawn {
		s.layout.drawn = true
		d.Delimiter = "|"
		d.Quote = NoQuote
		d.Comment = DrawnTable
		d.Trim = trimBoth.String()
		return nil
	}
	var l layout
	if names, rest := findFields(text); names != nil && !g.comment && !g.above && !o.NoHeader && !o.Header {
		l = g.ofFields(names, rest, whole)
	} else {
		l = sniffKnown(text, whole, g, o.Known)
	}
	if g.delimiter {
		s.otherDelimiter = otherDelimiter(text, whole, g)
	}
	s.layout = l
	s.ambiguity = l.ambiguity
	if l.delimiter == l.lineEnd() && o.Delimiter == "" {
		d.Delimiter = NoDelimiter
	} else if l.delimiter != set.delimiter {
		d.Delimiter = string([]byte{l.delimiter})
	}
	if l.quote != set.quote || l.escape != set.escape {
		d.Quote, d.Escape = string([]byte{l.quote}), string([]byte{l.escape})
		if l.quote == 0 {
			d.Quote = NoQuote
		}
		if l.quote == 0 && !l.bareEscapes {
			d.Escape = ""
		}
		if l.brackets {
			d.Quote = model.LogQuotes
		}
	}
	d.Escapes = l.bareEscapes
	if l.endsTwoReturns {
		d.LineEnd = twoReturns
	} else if l.cr {
		d.LineEnd = "\r"
	}
	if l.trim != set.trim {
		d.Trim = l.trim.String()
	}
	if !g.above {
		d.SkipLines = l.above
	}
	if l.namesInComment {
		d.Comment = model.LogFields
	} else if l.comment != 0 && !g.comment {
		d.Comment = string([]byte{l.comment})
	}
	if l.undivided && !o.Header {
		d.NoHeader = true
	}
	if l.log && o.Null == nil {
		d.Null = []string{"-", ""}
	}
	return nil
}

// placeNames returns the names of n columns without a header: _c0, _c1 and so on.
func (s *sample) placeNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = s.options.Renames.Of(fmt.Sprintf("_c%d", i))
	}
	return names
}

// join makes one schema of the samples of all files.
func join(files []record.Source, samples []*sample, o Options, all, dialectOnly bool) (textinfer.Result, error) {
	if err := sameHead(files, samples); err != nil {
		return textinfer.Result{}, err
	}
	reading := newReading(files, samples, o)
	limit := o.Limits.WithDefaults().Columns
	table := textinfer.Table{Limit: limit}
	out := textinfer.Result{Files: len(files), Whole: all, Dialect: make(map[string]int, len(files)),
		Spelled: map[string]textinfer.Spelled{}}
	first := -1 // the file whose columns all others must have
	for i, s := range samples {
		if s.names == nil {
			continue
		}
		if first < 0 {
			first = i
		}
		if dialectOnly {
			o.MissingNull = true
		}
		if err := s.sameColumns(files[first].Name, samples[first].names, o); err != nil {
			return out, record.InputFailure(files[i].Name, err)
		}
		if err := s.resolve(files[i].Name, &table, &out, reading); err != nil {
			return out, record.InputFailure(files[i].Name, err)
		}
		out.Records = out.Records + s.records
		out.Bytes = out.Bytes + s.bytes
		out.Whole = out.Whole && s.whole
		out.LackedDelimiter = cmp.Or(out.LackedDelimiter, s.describeLacked(files[i].Name))
		out.AddDialect(files[i].Name, s.dialect)
	}
	if dialectOnly {
		out.NewHeader = newHeaders(files, samples)
	}
	found := table.Result()
	own := mergeNotes(out.Notes, nil, found.Schema)
	own = append(own, keptWords(samples, found.Schema)...)
	out.Schema, out.Patterns = found.Schema, found.Patterns
	out.Notes = mergeNotes(own, found.Notes, found.Schema)
	out.Found = append(describe(files, samples), textinfer.Spellings(out.Schema)...)
	if out.Schema.NumFields() == 0 && !dialectOnly {
		return out, model.Failf(model.ReasonInput,
			"no column was found in %s: there is no text; check the export, or name the columns with --schema", named(files))
	}
	err := finish(&out, reading, samples)
	return out, err
}

// newHeaders returns the first file with each list of names.
func newHeaders(files []record.Source, samples []*sample) map[string]bool {
	first := map[string]bool{}
	seen := map[string]bool{}
	for i, s := range samples {
		if header := strings.Join(s.names, "\x00"); s.names != nil && !seen[header] {
			seen[header], first[files[i].Name] = true, true
		}
	}
	return first
}

// named describes files for a message.
func named(files []record.Source) string {
	switch len(files) {
	case 0:
		return "no file"
	case 1:
		return files[0].Name
	}
	return fmt.Sprintf("%s and %d more files", files[0].Name, len(files)-1)
}

// mergeNotes adds the notes about ambiguous values to those about columns of text, which they replace.
func mergeNotes(own, found []textinfer.Note, sc *arrow.Schema) []textinfer.Note {
	seen := map[string]bool{}
	var out []textinfer.Note
	for _, n := range own {
		fields, _ := sc.FieldsByName(n.Column)
		if !seen[n.Column] && len(fields) == 1 && fields[0].Type.ID() == arrow.STRING {
			seen[n.Column] = true
			n.Tell = true
			out = append(out, n)
		}
	}
	for _, n := range found {
		if !seen[n.Column] {
			out = append(out, n)
		}
	}
	return out
}

// keptWords returns notes about columns of text with a word that means null in other columns of the same file.
func keptWords(samples []*sample, sc *arrow.Schema) (notes []textinfer.Note) {
	noted := map[string]bool{}
	for _, s := range samples {
		null := map[string]bool{}
		nulled := map[int]bool{} // columns whose words are null, because other files have a type for them
		for _, c := range s.dialect.Columns {
			if slices.Contains(s.spareColumns, c.Field) {
				nulled[c.Field] = len(c.Null) > 0
				continue
			}
			for _, w := range c.Null {
				null[w] = true
			}
		}
		for i := range s.columns {
			fields, _ := sc.FieldsByName(s.names[i])
			if len(fields) != 1 || fields[0].Type.ID() != arrow.STRING || noted[s.names[i]] || nulled[i] {
				continue
			}
			for _, w := range s.columns[i].NullWords() {
				if w == `\N` && s.hasBackslashN {
					continue // it is null in all columns
				}
				if null[w] || strings.EqualFold(strings.Trim(w, "()"), "null") {
					noted[s.names[i]] = true
					notes = append(notes,
						textinfer.Note{Column: s.names[i],
							Text: fmt.Sprintf("%q in it is kept as it is; --csv-null '' --csv-null %s reads it as null in all columns", w,
								quote.Always(w))})
					break
				}
			}
		}
	}
	return notes
}

// sameColumns refuses a file whose columns differ from those of the first one, unless they are joined by name.
func (s *sample) sameColumns(file string, want []string, o Options) error {
	if o.MissingNull {
		return nil
	}
	has := make(map[string]bool, len(want))
	for _, n := range want {
		has[n] = true
	}
	same := len(s.names) == len(want)
	for _, n := range s.names {
		same = same && has[n]
	}
	if same {
		return nil
	}
	return fmt.Errorf("its columns are %s, but those of %s are %s; join them by name with --merge-schema, or give a schema with --schema, or leave files out with --exclude",
		quoteAll(s.names), file, quoteAll(want))
}
