package stages

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/filter"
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

// DuckDB compares text by its characters, so 02/01/2026 comes before 2025-01-01, and 17:00 before 9:05. If a sample of
// a column shows such times, the queries get a key for its comparisons, and still return its text. Otherwise the tasks
// check that the other rows have none.

// orderedText is a leaf of text that the queries put in order.
type orderedText struct {
	source
	// withDate states that they compare it with a constant date, and withOthers with other values than its own.
	withDate, withOthers bool
	// clocks are the constant times of day with which they compare it.
	clocks []string
	// names are the lower-case names under which they can refer to it.
	names []string
}

// dateConstant matches the beginning of a text that a query can mean as a date or a year.
var dateConstant = lazy.Regexp(`^\s*(19|20)\d\d($|[-/.]\d|\d\d(\d\d)?$)`)

// orderedTexts returns the leaves whose order can be that of times.
func (j *Queries) orderedTexts() (all []orderedText) {
	isDate := func(text string) bool { return dateConstant().MatchString(text) || filter.IsOtherDate([]byte(text)) }
	isClock := func(text string) bool { return filter.IsClock([]byte(text)) }
	for _, s := range j.steps {
		for _, c := range s.division.Comparisons {
			withDate, clocks := slices.ContainsFunc(c.Texts, isDate), lists.Filter(c.Texts, isClock)
			from, _ := j.sourcesOf(j.inInputs(s, query.Copy{From: c.Of}).From)
			for _, leaf := range from {
				if !declared.IsText(leaf.node) || (c.Texts != nil && !withDate && len(clocks) == 0) {
					continue
				}
				i := slices.IndexFunc(all, func(t orderedText) bool { return t.source == leaf })
				if i < 0 {
					i, all = len(all), append(all, orderedText{source: leaf, names: j.namesOf(leaf)})
				}
				all[i].withDate, all[i].withOthers = all[i].withDate || withDate, all[i].withOthers || !c.Sorts
				all[i].clocks = append(all[i].clocks, clocks...)
			}
		}
	}
	// A user who sorts by a column of a *, or who has asked for text, may want any fixed order.
	return lists.Filter(all, func(t orderedText) bool {
		isNamed := func(s *step) bool { return s.division.Named[t.names[0]] }
		return t.withDate || len(t.clocks) > 0 || (slices.ContainsFunc(j.steps, isNamed) && !j.isGivenType(t.source))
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
// time, although these are times in another form.
func (j *Queries) ordersDirectoriesByCharacters(input string, files []parquet.Found) bool {
	return slices.ContainsFunc(j.orderedTexts(), func(t orderedText) bool {
		if t.table != input || (!t.withDate && len(t.clocks) == 0) {
			return false
		}
		s := t.newSample()
		for _, f := range files {
			text, _, _ := hive.Value(f.RelPath, t.node.Name())
			s.add([]byte(text))
		}
		return len(s.dates) > 0 || s.otherClock() != ""
	})
}

// withTimesInText returns the job in which the queries compare the times that are text as times.
func (j *Queries) withTimesInText(ctx context.Context) (*Queries, error) {
	var columns []datedText
	for _, t := range j.orderedTexts() {
		s, err := j.sampleTimes(ctx, t)
		if err != nil {
			return nil, err
		}
		c, err := j.keyFor(t, s)
		switch {
		case err != nil:
			return nil, err
		case c.example != "":
			columns = append(columns, c)
		case !s.complete && !s.isProse():
			j.addCheck(t.source, s.check(t))
		}
	}
	if len(columns) == 0 {
		return j, nil
	}
	return j.comparingTimes(ctx, columns)
}

// datedText is a leaf with dates in some formats of strptime, or with times of day if there are none.
type datedText struct {
	orderedText
	example string
	formats []string
}

// keyFor returns how a leaf is to be compared. The result has no example if its characters will do.
func (j *Queries) keyFor(t orderedText, s *timeSample) (none datedText, _ error) {
	if !s.HasTimes() {
		return none, nil
	}
	if len(s.dates) == 0 {
		return datedText{orderedText: t, example: s.otherClock()}, nil
	}
	given, err := textinfer.NewTimeReader(j.job.DateFormat, j.job.TimestampFormat)
	if err != nil {
		return none, model.AsFailure(err, model.ReasonUser)
	}
	dates := slices.Sorted(maps.Keys(s.dates))
	readings := readDates(dates, given, j.job.DateFormat+j.job.TimestampFormat != "")
	isAmiss := func(r dateReading) bool { return !slices.IsSortedFunc(r.times, textvalue.Time.Compare) }
	isSorted := len(readings) > 0 && !t.withOthers && !s.forms[filter.DayForm] && !slices.ContainsFunc(readings, isAmiss)
	yearFirst := textinfer.IsYear([]byte(dates[0][:len("2026")]))
	switch {
	case len(readings) == 0 && !t.withDate && yearFirst:
	case isSorted && (s.complete || yearFirst || len(readings) > 1): // otherwise the next month would fail the check
	case len(readings) == 1:
		return datedText{t, dates[0], readings[0].formats}, nil
	default:
		return none, refusalOfOpenDates(t, dates[0])
	}
	return none, nil
}

// comparingTimes returns the job whose queries have the key for some leaves.
func (j *Queries) comparingTimes(ctx context.Context, columns []datedText) (_ *Queries, err error) {
	var formats []string
	names, hasClocks := map[string]bool{}, false
	for _, c := range columns {
		formats, hasClocks = append(formats, lists.Without(c.formats, formats)...), hasClocks || len(c.formats) == 0
		maps.Copy(names, lists.Set(c.names))
		if mixesOrders(formats) { // one key cannot read both
			return nil, c.refusal()
		}
	}
	r := j.config.reading
	if r.stages, err = j.orderedBy(ctx, r.stagesOf(&j.job), names, timeKey(formats, hasClocks)); err != nil {
		return nil, err
	}
	j.ordersDates = len(formats) > 0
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

// orderedBy changes some stages as query.Rewriter.OrderBy does, and returns them.
func (j *Queries) orderedBy(ctx context.Context, stages []model.StageSpec, names map[string]bool,
	key string) ([]model.StageSpec, error) {
	rewriter, err := query.NewRewriter(ctx, j.config.DuckDB, j.config.TempDir)
	if err != nil {
		return nil, err
	}
	defer rewriter.Close()
	for i := range stages {
		if s := &stages[i]; s.Exec == "" {
			if s.SQL, err = rewriter.OrderBy(s.SQL, names, key); err != nil {
				return nil, err
			}
		}
	}
	return stages, nil
}

// The branches of timeKey, in which @ is the text.
const (
	dateKey = `WHEN try_strptime(trim(@), FORMATS) IS NOT NULL ` +
		`THEN strftime(try_strptime(trim(@), FORMATS), '%Y-%m-%d %H:%M:%S.%f') ` +
		`WHEN regexp_matches(@, '^\d{4}-\d\d-\d\d') AND try_cast(@ AS TIMESTAMP) IS NOT NULL ` +
		`THEN strftime(try_cast(@ AS TIMESTAMP), '%Y-%m-%d %H:%M:%S.%f') ` +
		`WHEN regexp_matches(trim(@), OTHERS) ` +
		`THEN error('the date ' || @ || ' has another form than the others: read them with strptime') `
	// The first branch spares most times of day the regular expressions.
	clockKey = `WHEN @ LIKE '__:__:__' OR @ LIKE '_:__:__' THEN lpad(@, 8, '0') ` +
		`WHEN regexp_matches(@, '^\d\d?:\d\d($|\D)') THEN lpad(` +
		`CASE WHEN regexp_matches(@, '(?i)^(0?\d|1[0-2]):.*[ap]m$') ` +
		`THEN (split_part(@, ':', 1)::INT % 12 + CASE WHEN @ ILIKE '%pm' THEN 12 ELSE 0 END)::VARCHAR ` +
		`ELSE split_part(@, ':', 1) END, 2, '0') || ` +
		`regexp_replace(regexp_replace(@, '(?i)^\d+|\s*[ap]m$', '', 'g'), '^:\d\d$', '\0:00') `
)

// timeKey returns the expression whose characters have the order of the dates in some formats and in ISO 8601, and
// perhaps that of times of day. Other texts keep their characters, as with the option where. A date in a form that the
// sample has not shown fails the job.
func timeKey(formats []string, hasClocks bool) string {
	key := "CASE "
	if hasClocks {
		key += clockKey
	}
	if len(formats) > 0 {
		key += dateKey
	}
	others := duckdb.Literal(`^\d+[/.-]\w+[/.-]\d+|` + textinfer.OtherDatePattern())
	return strings.NewReplacer("@", query.Value, "FORMATS", duckdb.List(formats), "OTHERS", others).
		Replace(key + "ELSE @ || '' END")
}

func (c *datedText) refusal() error {
	what, read := "times of day", nameInSQL(c.node)+"::TIME"
	if len(c.formats) > 0 {
		what, read = "dates", "strptime("+nameInSQL(c.node)+", "+duckdb.Literal(c.formats[0])+")"
	} else if strings.HasSuffix(strings.ToUpper(c.example), "M") {
		read = "strptime(" + nameInSQL(c.node) + ", ['%I:%M %p', '%I:%M:%S %p'])"
	}
	return model.Failf(model.ReasonUser, "%s has %s as text, such as %q, and the query compares their characters: "+
		"write %s where it compares or sorts them", c.source, what, model.Value(c.example), read)
}

func refusalOfOpenDates(t orderedText, example string) error {
	advice := "state their form with " + textinfer.PatternAdvice(example)
	if _, err := (textinfer.TimeReader{}).Read([]byte(example)); err == nil {
		advice = "read them with strptime(" + nameInSQL(t.node) + ", FORMAT)"
	}
	return model.Failf(model.ReasonUser, "%s has texts such as %q, which do not show what date they are, so the query "+
		"cannot compare or sort them: %s", t.source, model.Value(brief.Value([]byte(example))), advice)
}
