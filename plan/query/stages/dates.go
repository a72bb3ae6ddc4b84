package stages

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/query"
)

// DuckDB compares text by its characters, so 02/01/2026 comes before 2025-01-01. If a sample of a column shows such
// dates, the queries get a key for its comparisons, and still return its text.

// orderedText is a leaf of text that the queries put in order.
type orderedText struct {
	source
	// withDate states that they compare it with a constant date, and withOthers with other values than its own.
	withDate, withOthers bool
	// names are the lower-case names under which they can refer to it.
	names []string
}

// dateConstant matches the beginning of a text that a query can mean as a date or a year.
var dateConstant = lazy.Regexp(`^\s*(19|20)\d\d($|[-/.]\d|\d\d(\d\d)?$)`)

// orderedTexts returns the leaves whose order can be that of dates.
func (j *Queries) orderedTexts() (all []orderedText) {
	isDate := func(text string) bool { return dateConstant().MatchString(text) || hasOtherForm([]byte(text)) }
	for _, s := range j.steps {
		for _, c := range s.division.Comparisons {
			withDate := slices.ContainsFunc(c.Texts, isDate)
			from, _ := j.sourcesOf(j.inInputs(s, query.Copy{From: c.Of}).From)
			for _, leaf := range from {
				if !declared.IsText(leaf.node) || (c.Texts != nil && !withDate) {
					continue
				}
				i := slices.IndexFunc(all, func(t orderedText) bool { return t.source == leaf })
				if i < 0 {
					i, all = len(all), append(all, orderedText{source: leaf, names: j.namesOf(leaf)})
				}
				all[i].withDate, all[i].withOthers = all[i].withDate || withDate, all[i].withOthers || !c.Sorts
			}
		}
	}
	// A user who sorts by a column of a *, or who has asked for text, may want any fixed order.
	return lists.Filter(all, func(t orderedText) bool {
		isNamed := func(s *step) bool { return s.division.Named[t.names[0]] }
		return t.withDate || (slices.ContainsFunc(j.steps, isNamed) && !j.isGivenType(t.source))
	})
}

// namesOf returns orderedText.names. The first one is the name in the input.
func (j *Queries) namesOf(leaf source) []string {
	names := []string{strings.ToLower(leaf.node.Name())}
	for _, s := range j.steps {
		for i, c := range s.division.Result {
			if from, _ := j.sourcesOf(j.copyOf(s, i).From); slices.Contains(from, leaf) {
				names = append(names, strings.ToLower(c.Name))
			}
		}
	}
	return names
}

// ordersDirectoriesByCharacters reports whether the queries compare the names of the directories of some files with a
// date, although these are dates in another form.
func (j *Queries) ordersDirectoriesByCharacters(input string, files []parquet.Found) bool {
	return slices.ContainsFunc(j.orderedTexts(), func(t orderedText) bool {
		return t.withDate && t.table == input && slices.ContainsFunc(files, func(f parquet.Found) bool {
			text, _, _ := hive.Value(f.RelPath, t.node.Name())
			return hasOtherForm([]byte(text))
		})
	})
}

const (
	// maxDates limits the different dates that are taken from a column.
	maxDates = 4096
	// textProbe is the number of values after which a column counts as ordinary text, if most of them are no dates in
	// other forms than that of ISO 8601.
	textProbe = 1000
)

// otherDates returns the sorted texts in a sample of a leaf that are dates in other forms than that of ISO 8601. A few
// dates among other texts count only if the leaf is compared with a date.
func (j *Queries) otherDates(ctx context.Context, t orderedText) ([]string, error) {
	found, values, dates := map[string]bool{}, 0, 0
	err := j.eachValue(ctx, t.source, func(value []byte) bool {
		mayBeVersion := len(value) <= len("10.11.12") && !slices.Contains(value, '/')
		if hasOtherForm(value) && (t.withDate || !mayBeVersion) {
			found[strings.TrimSpace(string(value))] = true
			dates++
		}
		if len(value) > 0 {
			values++
		}
		return len(found) < maxDates && (t.withDate || values < textProbe || 2*dates >= values)
	})
	if !t.withDate && 2*dates < values {
		return nil, err
	}
	return slices.Sorted(maps.Keys(found)), err
}

// withDates returns the job in which the queries compare the dates that are text as dates.
func (j *Queries) withDates(ctx context.Context) (*Queries, error) {
	given, err := textinfer.NewTimeReader(j.job.DateFormat, j.job.TimestampFormat)
	if err != nil {
		return nil, model.AsFailure(err, model.ReasonUser)
	}
	var columns []datedText
	for _, t := range j.orderedTexts() {
		dates, err := j.otherDates(ctx, t)
		if err != nil {
			return nil, err
		}
		readings := readDates(dates, given, j.job.DateFormat+j.job.TimestampFormat != "")
		isAmiss := func(r dateReading) bool { return !slices.IsSortedFunc(r.times, textvalue.Time.Compare) }
		switch {
		case len(dates) == 0:
		case len(readings) == 0 && !t.withDate && textinfer.IsYear([]byte(dates[0][:len("2026")])):
		case len(readings) > 0 && !t.withOthers && !slices.ContainsFunc(readings, isAmiss):
		case len(readings) == 1:
			columns = append(columns, datedText{t, dates[0], readings[0].formats})
		default:
			return nil, refusalOfOpenDates(t, dates[0])
		}
	}
	if len(columns) == 0 {
		return j, nil
	}
	return j.comparingDates(ctx, columns)
}

// datedText is a leaf with dates in some formats of strptime.
type datedText struct {
	orderedText
	example string
	formats []string
}

// comparingDates returns the job whose queries have the key for some leaves.
func (j *Queries) comparingDates(ctx context.Context, columns []datedText) (*Queries, error) {
	var formats []string
	names := map[string]bool{}
	for _, c := range columns {
		formats = append(formats, lists.Without(c.formats, formats)...)
		maps.Copy(names, lists.Set(c.names))
		if mixesOrders(formats) { // one key cannot read both
			return nil, c.refusal()
		}
	}
	rewriter, err := query.NewRewriter(ctx, j.config.DuckDB, j.config.TempDir)
	if err != nil {
		return nil, err
	}
	defer rewriter.Close()
	r := j.config.reading
	r.stages = r.stagesOf(&j.job)
	for i := range r.stages {
		if s := &r.stages[i]; s.Exec == "" {
			if s.SQL, err = rewriter.OrderBy(s.SQL, names, dateKey(formats)); err != nil {
				return nil, err
			}
		}
	}
	j.ordersDates = true
	next, err := j.again(ctx, r)
	if (err != nil && isUsers(err)) || (err == nil && !next.returnsSameNames(j)) {
		return nil, columns[0].refusal()
	}
	if err != nil {
		return nil, err
	}
	for _, left := range next.orderedTexts() {
		if i := slices.IndexFunc(columns, func(c datedText) bool { return c.String() == left.String() }); i >= 0 {
			return nil, columns[i].refusal()
		}
	}
	return next, nil
}

// dateKey returns the expression whose characters have the order of the dates in some formats, and in ISO 8601. Other
// texts keep their characters, as with the option where. A date in a form that the sample has not shown fails the job.
func dateKey(formats []string) string {
	const key = `CASE WHEN try_strptime(trim(@), FORMATS) IS NOT NULL ` +
		`THEN strftime(try_strptime(trim(@), FORMATS), '%Y-%m-%d %H:%M:%S.%f') ` +
		`WHEN regexp_matches(@, '^\d{4}-\d\d-\d\d') AND try_cast(@ AS TIMESTAMP) IS NOT NULL ` +
		`THEN strftime(try_cast(@ AS TIMESTAMP), '%Y-%m-%d %H:%M:%S.%f') ` +
		`WHEN regexp_matches(@, '^\s*\d+[/.-]\w+[/.-]\d+') ` +
		`THEN error('the date ' || @ || ' has another form than the others: read them with strptime') ` +
		`ELSE @ || '' END`
	return strings.NewReplacer("@", query.Value, "FORMATS", duckdb.List(formats)).Replace(key)
}

func (c *datedText) refusal() error {
	return model.Failf(model.ReasonUser, "%s has dates as text, such as %q, and the query compares their characters: "+
		"write strptime(%s, %s) where it compares or sorts them", c.source, model.Value(c.example), nameInSQL(c.node),
		duckdb.Literal(c.formats[0]))
}

func refusalOfOpenDates(t orderedText, example string) error {
	advice := "state their form with " + textinfer.PatternAdvice(example)
	if _, err := (textinfer.TimeReader{}).Read([]byte(example)); err == nil {
		advice = "read them with strptime(" + nameInSQL(t.node) + ", FORMAT)"
	}
	return model.Failf(model.ReasonUser, "%s has texts such as %q, which do not show what date they are, so the query "+
		"cannot compare or sort them: %s", t.source, model.Value(brief.Value([]byte(example))), advice)
}
