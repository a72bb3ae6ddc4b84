package refill

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/period"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/survey"
)

// Restrict returns the survey of a job that writes only the rows of the empty partitions. If a condition cannot name
// all of them, a note reports that the job must be repeated.
func (k Key) Restrict(s *survey.Survey) (*survey.Survey, error) {
	if !k.selectsRows() || s.Nothing != "" {
		return s, nil
	}
	terms := make([]term, len(s.Spec.PartitionBy))
	for i := range terms {
		var err error
		if terms[i], err = termOfFilter(s, i); err != nil {
			return nil, err
		}
	}
	own := ""
	if s.Spec.Where != "" {
		own = " and (" + s.Spec.Where + ")"
	}
	where, n := condition(k.Empty, terms, filter.MaxText-len(own)-len("()"))
	if n == 0 {
		return nil, model.Failf(model.ReasonUser, "where: the expression leaves no room for that of --refill: shorten it")
	}
	next := s.WithNotes(k.note(n))
	next.Spec.Where = "(" + where + ")" + own
	return next, nil
}

// RestrictQuery returns a job with programs that has one more stage, which selects the rows of the empty partitions.
func (k Key) RestrictQuery(spec model.JobSpec) (_ model.JobSpec, notes []string) {
	if !k.selectsRows() {
		return spec, nil
	}
	terms := make([]term, len(spec.PartitionBy))
	for i, by := range spec.PartitionBy {
		terms[i] = termOfSQL(by)
	}
	where, n := condition(k.Empty, terms, filter.MaxText)
	last := spec.Stages[len(spec.Stages)-1].Name
	spec.Stages = append(slices.Clip(spec.Stages), model.StageSpec{Name: last + "_refill", Input: []string{last},
		SQL: "SELECT * FROM " + quoted(last, `"`) + " WHERE " + where})
	return spec, []string{k.note(n)}
}

// selectsRows is false for an output without partition columns, which gets all rows or none.
func (k Key) selectsRows() bool { return len(k.Empty) > 0 && k.Empty[0] != "." }

// note describes a job that loads the first n empty partitions.
func (k Key) note(n int) string {
	text := "only the rows of the empty partitions of the key are loaded: " + nameSome(k.Empty[:n])
	if more := len(k.Empty) - n; more > 0 {
		text += fmt.Sprintf("; %d more stay empty, because one job cannot select that many: %s", more, Advice)
	}
	return text + k.aboutOthers() + "; a partition for which the input has no rows stays empty: " +
		"the input then differs from that of the first job, and its changed rows need another key and --where"
}

// term compares a partition column with the values in the names of directories.
type term struct {
	operand string
	// isNull selects the rows of the directory for null, which also has those with an empty text.
	isNull string
	// literal returns a value for the condition. ok is false if no row of the job can have it.
	literal func(text string) (_ string, ok bool)
}

// termOfFilter returns the term of package filter for a partition column of a job.
func termOfFilter(s *survey.Survey, i int) (term, error) {
	name := s.Spec.PartitionBy[i]
	column := s.Schema.Columns.Column(pq.LeafIndex(s.Schema.Columns, name))
	leaf, err := spark.NewLeaf(column)
	if err != nil {
		return term{}, err
	}
	t := term{operand: quoted(name, `"`)}
	t.isNull = t.operand + " is null"
	if _, err := leaf.ParseString(nil, ""); err == nil && column.PhysicalType() == parquet.Types.ByteArray {
		t.isNull += " or " + t.operand + " = ''"
	}
	t.literal = func(text string) (string, bool) {
		value, err := hive.Parse(column, text)
		if err != nil {
			return "", false
		}
		printed, err := leaf.AppendString(nil, value)
		return quoted(string(printed), "'"), err == nil
	}
	if periods := s.Partitioning.Rule.Periods; i < len(periods) && periods[i] != "" {
		frequency, _ := period.Parse(periods[i]) // the plan has checked it
		t.literal = func(text string) (string, bool) {
			ordinal, ok := frequency.Ordinal(text)
			return strconv.FormatInt(ordinal, 10), ok
		}
	}
	return t, nil
}

// partFormats are the formats with which DuckDB prints a time as hive.Times does.
var partFormats = map[string]string{"year": "%Y", "month": "%Y-%m-01", "day": "%Y-%m-%d", "hour": "%Y-%m-%d-%H"}

// termOfSQL returns the term of DuckDB for a partition column. DuckDB converts a text to the type of the column.
func termOfSQL(by string) term {
	t := term{operand: quoted(by, `"`), literal: func(text string) (string, bool) { return quoted(text, "'"), true }}
	if part, ok := model.ParseTimePart(by); ok {
		t.operand = fmt.Sprintf("strftime(%s, '%s')", quoted(part.Column, `"`), partFormats[part.Unit])
	}
	t.isNull = fmt.Sprintf("%s is null or cast(%[1]s as varchar) = ''", t.operand)
	return t
}

func quoted(text, quote string) string {
	return quote + strings.ReplaceAll(text, quote, quote+quote) + quote
}

// condition returns the condition that selects the first n partitions, as many as fit into maxBytes. The partitions are
// in order, so that those below one directory share a list of values.
func condition(partitions []string, terms []term, maxBytes int) (_ string, n int) {
	last := terms[len(terms)-1]
	var b strings.Builder
	// Package filter has no constant for false.
	fmt.Fprintf(&b, "(%s is null and %[1]s is not null)", last.operand)
	listOf := "" // the directory whose list ends the text, without its closing brackets
	for ; n < len(partitions); n++ {
		tests, literal, ok := testsOf(partitions[n], terms)
		if !ok {
			continue
		}
		parent := path.Dir(partitions[n])
		more := closing(listOf) + " or (" + strings.Join(tests, " and ")
		switch {
		case literal == "":
			more, parent = more+")", ""
		case parent == listOf:
			more = "," + literal
		}
		if b.Len()+len(more)+len(closing(parent)) > maxBytes {
			break
		}
		b.WriteString(more)
		listOf = parent
	}
	return b.String() + closing(listOf), n
}

// closing returns the brackets that end the list of a directory.
func closing(listOf string) string {
	if listOf == "" {
		return ""
	}
	return "))"
}

// testsOf returns a test for each column of a partition. The last one begins a list with literal, unless that is ""
// for null. ok is false if no row can be in the partition.
func testsOf(partition string, terms []term) (tests []string, literal string, ok bool) {
	for i, dir := range strings.Split(partition, "/") {
		_, text, null, _ := hive.ParseDir(dir)
		t := terms[i]
		if null {
			tests, literal = append(tests, "("+t.isNull+")"), ""
			continue
		}
		literal, ok = t.literal(text)
		if !ok {
			return nil, "", false
		}
		if i < len(terms)-1 {
			tests = append(tests, t.operand+" = "+literal)
		} else {
			tests = append(tests, t.operand+" in ("+literal)
		}
	}
	return tests, literal, true
}
