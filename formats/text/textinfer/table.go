package textinfer

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
)

// Table collects the columns of a dataset, in the order of their first occurrence.
type Table struct {
	columns fields
	// Limit is the largest number of columns; 0 is no limit.
	Limit int
}

// Column returns a column by its name, a new one if it was not there.
func (t *Table) Column(name string) (*Column, error) {
	if _, ok := t.columns.byName[name]; !ok && t.Limit > 0 && len(t.columns.names) == t.Limit {
		return nil, fmt.Errorf("it has more columns than the limit of %d", t.Limit)
	}
	return t.columns.get(name, 0), nil
}

// Field is Column for the name of a field, which is copied only if it is new.
func (t *Table) Field(name []byte) (*Column, error) {
	if c, ok := t.columns.byName[string(name)]; ok {
		return c, nil
	}
	return t.Column(string(name))
}

// Empty reports whether the table has no column.
func (t *Table) Empty() bool { return len(t.columns.names) == 0 }

// DependsOnDivision reports whether merged tables can have another order of fields than one table of all their records.
// The values of a map are merged key by key, and not in the order of the records.
func (t *Table) DependsOnDivision() bool { return (&Column{fields: t.columns}).hasStructInMap(false) }

// Merge adds what another table has seen.
func (t *Table) Merge(o *Table) error {
	for _, n := range o.columns.names {
		c, err := t.Column(n)
		if err != nil {
			return err
		}
		c.Merge(o.columns.byName[n])
	}
	return nil
}

// Note states why a column is text, or what its type does not keep.
type Note struct {
	Column string
	Text   string
	// Rounded states that the column has another type than text, whose numbers have fewer digits than the file.
	Rounded bool
	// Tell states that the receipt has the note, too, because the user may expect another type.
	Tell bool
}

// Blank returns the columns of which the sample has no value.
func (r *Result) Blank() []string {
	var names []string
	for _, n := range r.Notes {
		if n.Text == noValue {
			names = append(names, n.Column)
		}
	}
	return names
}

// Undecided returns the columns that a job reads and that can have values after the sample, although neither the sample
// nor the feed has a type for them.
func (r *Result) Undecided(f *Feed) []string {
	if r.Whole {
		return nil
	}
	return slices.DeleteFunc(r.Blank(), func(name string) bool {
		unread := f.Read != nil && !slices.Contains(f.Read, name)
		return unread || f.Given[name] != 0 || f.Stored[name] != 0 || slices.Contains(f.Late, name)
	})
}

func (n Note) String() string { return fmt.Sprintf("%s: %s", n.Column, n.Text) }

// Result is an inferred schema with the size of its sample.
type Result struct {
	Schema *arrow.Schema
	// Files, Records and Bytes (decompressed) are those of the sample.
	Files   int
	Records int64
	Bytes   int64
	// Whole states that the sample has all records, so that every value fits.
	Whole bool
	Notes []Note
	// BlankFields are the fields of objects of which the sample has no value, with their paths, such as items.price. The
	// elements of a list have the path of the list.
	BlankFields []string
	// Mixed has a note for each column of JSON in which values of several kinds become text. Its Text is a sentence.
	Mixed []Note
	// Offsets are the columns whose times have other zones than UTC.
	Offsets []Offsets
	// Dialects are the different ways in which the files are written, if that is not the default. Dialect is the number of
	// a file's, from 1, by the name of the file.
	Dialects []model.Dialect
	Dialect  map[string]int
	dialects map[string]int // the same numbers, by the text of the dialect
	// Converted are the columns of which some file has values that are not in the standard form.
	Converted map[string]bool
	// Spelled has an entry for each column of CSV files.
	Spelled map[string]Spelled
	// Headers has the columns of each Arrow file, and of each CSV file with a header and a row, by the name of the file.
	Headers map[string][]string
	headers map[string][]string // the different ones, which the files share
	// NewHeader has the CSV files of the sample whose header no earlier file has. It is only set with DialectOnly.
	NewHeader map[string]bool
	// Stated is like Found for what the files only confirm, because an option states it.
	Stated []string
	// Values are the parts of Found and Stated that come from the data.
	Values model.Values
	// Quoting is how the CSV files of the sample use their quotes and escapes.
	Quoting Quoting
	// LackedDelimiter describes a CSV file that plainly has another delimiter than the options state; "" if none has.
	LackedDelimiter string
	// Shorter describes the CSV files without a header that lack the last columns; "" if there are none.
	Shorter string
	// OpenEscapes states that a CSV file has a backslash that other parts of its export could show to be an escape.
	OpenEscapes bool
	// Ordered are the columns that have an ordered dictionary in some Arrow file.
	Ordered []string
	// Wider are the columns of Arrow files whose numbers differ in width, as values of the option type.
	Wider []string
	// MixedUnits are the columns of Arrow files in which only some files have nanoseconds.
	MixedUnits []string
	// Patterns describes how the values fit the patterns of dates and timestamps.
	Patterns PatternUse
	// Found describes the dialects in words.
	Found []string
	// Respelled has a sentence for each name that differs from that of another file only in case.
	Respelled []string
	// Forms are those of Limits.Feed and of these files.
	Forms model.Forms
}

// PatternUse describes how the values of a sample fit the patterns of dates and timestamps.
type PatternUse struct {
	// Partly has a note for each column that is text because only some of its values are times.
	Partly []Note
}

func (u *PatternUse) add(name string, c *Column) {
	if dt, why := c.Type(); c.seen&anyTime != 0 && dt.ID() == arrow.STRING {
		u.Partly = append(u.Partly, Note{Column: name, Text: why})
	}
}

// AddDialect adds the dialect of a file.
func (r *Result) AddDialect(file string, d model.Dialect) {
	if reflect.DeepEqual(d, model.Dialect{}) {
		return
	}
	if len(r.Dialects) == 0 {
		r.dialects = map[string]int{}
	}
	key := fmt.Sprintf("%#v", d) // each of thousands of files can have other forms of its columns
	if r.dialects[key] == 0 {
		r.Dialects = append(r.Dialects, d)
		r.dialects[key] = len(r.Dialects)
	}
	if r.Dialect == nil {
		r.Dialect = map[string]int{}
	}
	r.Dialect[file] = r.dialects[key]
}

// AddHeader adds a file to Headers.
func (r *Result) AddHeader(file string, names []string) {
	if r.Headers == nil {
		r.Headers, r.headers = map[string][]string{}, map[string][]string{}
	}
	key := strings.Join(names, "\x00")
	if r.headers[key] == nil {
		r.headers[key] = names
	}
	r.Headers[file] = r.headers[key]
}

// Told returns the notes for the receipt, as sentences. Columns that were given another type need none.
func (r *Result) Told() (notes []string) {
	var reasons []string
	texts := map[string][]string{} // the columns that are text, by the reason
	for _, n := range r.Notes {
		f, _ := r.Schema.FieldsByName(n.Column)
		switch {
		case !n.Tell || len(f) != 1:
		case n.Rounded && (f[0].Type.ID() == arrow.FLOAT64 || arrow.IsNested(f[0].Type.ID())):
			notes = append(notes, fmt.Sprintf("column %q: %s", n.Column, n.Text))
		case !n.Rounded && f[0].Type.ID() == arrow.STRING:
			if texts[n.Text] == nil {
				reasons = append(reasons, n.Text)
			}
			texts[n.Text] = append(texts[n.Text], n.Column)
		}
	}
	for _, why := range reasons {
		if columns := texts[why]; len(columns) > maxEqualNotes {
			notes = append(notes, fmt.Sprintf("%d columns (%s) are text, each for this reason: %s", len(columns),
				model.NameSome(columns), why))
			continue
		}
		for _, column := range texts[why] {
			notes = append(notes, fmt.Sprintf("column %q is text: %s", column, why))
		}
	}
	return notes
}

// maxEqualNotes is the number of columns with the same reason that get a note each.
const maxEqualNotes = 3

// Spellings returns a note for each column whose name differs from that of another one in case only.
func Spellings(sc *arrow.Schema) (notes []string) {
	seen := map[string]string{}
	for _, f := range sc.Fields() {
		key := strings.ToLower(f.Name)
		if other, twice := seen[key]; twice {
			notes = append(notes, fmt.Sprintf(
				"%q and %q are two columns, which many readers cannot distinguish; a file has both, so if they are one, give it one name there",
				other, f.Name))
		}
		seen[key] = f.Name
	}
	return notes
}

// Result returns the schema of the sample. Every column is nullable.
func (t *Table) Result() Result {
	var r Result
	out := make([]arrow.Field, len(t.columns.names))
	for i, n := range t.columns.names {
		dt, note := t.columns.byName[n].Type()
		out[i] = arrow.Field{Name: n, Type: dt, Nullable: true}
		t.columns.byName[n].addBlank(&r, n)
		r.Patterns.add(n, t.columns.byName[n])
		if mixed := t.columns.byName[n].mixedNote(n); mixed != "" {
			r.Mixed = append(r.Mixed, Note{Column: n, Text: mixed})
		}
		if asText := t.columns.byName[n].offsetsAsText(dt); !arrow.TypeEqual(asText, dt) {
			r.Offsets = append(r.Offsets, Offsets{Column: n, Type: dt, AsText: asText})
		}
		if note != "" {
			r.Notes = append(r.Notes, t.columns.byName[n].textNote(n, note))
		}
		note = t.columns.byName[n].rounded(n)
		if note != "" {
			r.Notes = append(r.Notes, Note{Column: n, Text: note, Tell: true, Rounded: true})
		}
	}
	r.Schema = arrow.NewSchema(out, nil)
	return r
}

// Limits bound a sample. Zero values mean the default.
type Limits struct {
	// Files is the largest number of files that are read, evenly spread over all. Default: all.
	Files int
	// Records and Bytes (decompressed) limit what is read from the beginning of each file. By default the files share
	// SampleBytes.
	Records int64
	Bytes   int64
	// DialectOnly states that the columns are known. Files can then have other columns, or none.
	DialectOnly bool
	// Year is the current one. Dates whose years have two digits are not after the next one. Default: that of the clock.
	Year int
	// Feed is what earlier jobs have read.
	Feed Feed
	// Shared are the escapes with which the parts of CSV exports are read, whatever each of them shows.
	Shared []model.Export
	// Others is nil if this process reads all samples.
	Others Others
}

// The text that is read for a sample: in all, and the least and the most of one file.
const (
	SampleBytes  = 48 << 20
	minFileBytes = 16 << 10
	MaxFileBytes = 4 << 20
)

// lastRecordBytes are fetched beyond the sample of a remote file. Otherwise the end of its last record would take a
// second read of the same size.
const lastRecordBytes = 8 << 10

// HeadBytes returns how much of each of a number of remote files is fetched before their sample is taken. A sample
// reads at least 64 KiB at a time. Larger reads are few, so they need not overlap.
func HeadBytes(files int) int64 {
	const least, most = 64 << 10, 1 << 20
	return min(max(SampleBytes/int64(max(files, 1)), least)+lastRecordBytes, most)
}

// ReadBytes returns the size of the reads for the sample of a file.
func (l Limits) ReadBytes(src record.Source) int64 {
	if src.Local {
		return min(l.Bytes, textfile.CachedBytes)
	}
	return l.Bytes + lastRecordBytes
}

// Share selects the files of a sample and fills in the limits for each.
func (l Limits) Share(all []record.Source) ([]record.Source, Limits) {
	picked := all
	if l.Files > 0 {
		picked, l.Others = l.Pick(all), nil
	}
	if l.Year == 0 {
		l.Year = time.Now().Year()
	}
	if l.Records <= 0 {
		l.Records = math.MaxInt64
	}
	if l.Bytes <= 0 {
		l.Bytes = min(MaxFileBytes, max(minFileBytes, SampleBytes/int64(max(len(picked), 1))))
	}
	return picked, l
}

// Pick returns the files of a sample: the first, the last, and others at equal steps between.
func (l Limits) Pick(all []record.Source) []record.Source {
	if len(all) <= l.Files {
		return all
	}
	if l.Files == 1 {
		return all[:1]
	}
	out := make([]record.Source, l.Files)
	for i := range out {
		out[i] = all[i*(len(all)-1)/(l.Files-1)]
	}
	return out
}
