package stages

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/query"
)

// A query reads durations as numbers, so what it computes depends on their unit. Two units must not meet in one query.
// Nor may they meet in one output, which therefore stores the unit from which each computation has begun.

// unitSeconds has the length of the units that can be converted.
var unitSeconds = map[string]float64{"days": 86400, "seconds": 1, "milliseconds": 1e-3, "microseconds": 1e-6,
	"nanoseconds": 1e-9}

// unitOf returns the name of the unit of a leaf; "" if it has none. The names are durable.
func (j *Queries) unitOf(leaf source) string {
	if !declared.IsNumber(leaf.node) {
		return ""
	}
	declarations := j.inputs[leaf.table].Schema.Declared.AddTo(model.Forms{}, model.Forms{}).Declared
	meaning := j.statements(leaf.table).Of(leaf.node).Meaning()
	if d := declarations[declared.Path(leaf.node)]; d.Unit != "" {
		meaning = declared.UnitOf(d).String()
	}
	for word := range strings.FieldsSeq(meaning) {
		if unitSeconds[word] > 0 || word == "months" {
			return word
		}
	}
	return meaning // such as that of periods
}

// amountsIn returns the numbers with a unit in some parts of the inputs.
func (j *Queries) amountsIn(origins query.Origins) (all []query.Amount) {
	from, _ := j.sourcesOf(origins)
	for _, s := range from {
		for _, leaf := range unify.Leaves(s.node) {
			a := query.Amount{Table: s.table, Path: declared.Path(leaf), Unit: j.unitOf(source{s.table, leaf})}
			if a.Seconds = unitSeconds[a.Unit]; len(unify.Leaves(s.node)) == 1 {
				a.Factor = 1
			}
			if a.Unit != "" {
				all = append(all, a)
			}
		}
	}
	return all
}

// amounts returns what the queries do with numbers that have a unit. The columns are those of the result.
func (j *Queries) amounts() (all query.Amounts) {
	byStep := map[string]map[string][]query.Amount{} // by the name of the column
	for _, s := range j.steps {
		of := func(o query.Origin) []query.Amount {
			if own := j.inInputs(s, query.Copy{From: query.Origins{o}}); !own.Computed {
				return j.amountsIn(own.From)
			}
			return byStep[o.Table][strings.ToLower(o.Path[0])]
		}
		read := slices.Concat(lists.Of(columnsOf(s), of)...)
		own := &query.Amounts{Columns: make([][]query.Amount, len(s.division.Result))}
		if len(read) > 0 && s.Exec == "" { // a command gets the types of Arrow
			// If DuckDB's plan does not show the computations, anything can depend on any unit.
			own.Conditions = read
			own = cmp.Or(s.division.Amounts(of), own)
		}
		byStep[s.Name] = map[string][]query.Amount{}
		for i, c := range s.division.Result {
			byStep[s.Name][strings.ToLower(c.Name)] = own.Columns[i]
		}
		all.Columns, all.Conditions = own.Columns, append(all.Conditions, own.Conditions...)
		if all.Clash == nil {
			all.Clash = own.Clash
		}
	}
	return all
}

// computation is an amount on which the output depends.
type computation struct {
	query.Amount
	column string // of the result; "" for a condition
}

func (c *computation) stored() model.Computation {
	return model.Computation{Column: strings.ToLower(c.column), From: strings.ToLower(c.Path),
		Steps: c.Steps, Unit: c.Unit}
}

// earlierUnit returns the unit with which earlier jobs have made the same computation; "" if none has.
func (c *computation) earlierUnit(earlier []model.Computation) (unit string) {
	own := c.stored()
	for _, e := range earlier {
		switch {
		case e.Column != own.Column || e.Steps != own.Steps:
		case e.From == own.From:
			return e.Unit
		case unit != own.Unit && own.Column != "": // another column can be its source now
			unit = e.Unit
		}
	}
	return unit
}

// computations returns the amounts on which the output depends. A column that has its unit in its type is left out,
// because the output converts its values.
func (j *Queries) computations(all query.Amounts) (list []computation) {
	out, last := j.Result.Schema, j.steps[len(j.steps)-1]
	written := filemeta.StatementsOf(out.KeyValue)
	for i, c := range last.division.Result {
		at := parquet.FieldIndex(out.Columns.Root(), c.Name)
		if j.kept[c.Name] != nil && at >= 0 && !written.Of(out.Columns.Root().Field(at)).IsZero() {
			continue
		}
		for _, a := range all.Columns[i] {
			list = append(list, computation{a, c.Name})
		}
	}
	for _, a := range all.Conditions {
		list = append(list, computation{Amount: a})
	}
	return list
}

// earlierComputations returns those that the output or its neighbours have stored.
func (j *Queries) earlierComputations() []model.Computation {
	if d := j.Result.Schema.Dataset; d != nil {
		return d.Description.Forms.Computations
	}
	return nil
}

// withStoredUnits returns the job that reads durations in the units with which earlier jobs have computed. It refuses
// units that would still meet.
func (j *Queries) withStoredUnits(ctx context.Context) (_ *Queries, err error) {
	r := j.config.reading
	if r.units, err = j.storedUnits(); err != nil {
		return nil, err
	}
	if len(r.units) > 0 {
		if j, err = j.again(ctx, r); err != nil {
			return nil, err
		}
	}
	if _, err := j.checkUnits(); err != nil { // for numbers of Avro that are only copied, it has the better advice
		return nil, err
	}
	all := j.amounts()
	if all.Clash != nil {
		a, b := all.Clash[0], all.Clash[1]
		if a.Seconds < b.Seconds {
			a, b = b, a
		}
		return nil, model.Failf(model.ReasonUser, "the query compares or combines column %s of %s, which has %s, "+
			"with column %s of %s, which has %s: convert one of them in the query%s", a.Path, a.Table, a.Unit, b.Path,
			b.Table, b.Unit, conversion(a, b.Unit))
	}
	for _, c := range j.computations(all) {
		if unit := c.earlierUnit(j.earlierComputations()); unit != "" && unit != c.Unit {
			return nil, model.Failf(model.ReasonUser, "column %s of %s has %s, but the rows in %s were computed from %s in "+
				"the same way: convert the column in the query%s, or choose another --out", c.Path, c.Table, c.Unit,
				j.Result.Schema.Dataset.Dir, unit, conversion(c.Amount, unit))
		}
		j.computed = lists.AppendNew(j.computed, c.stored())
	}
	return j, nil
}

// conversion returns the end of an advice that names the expression which gives an amount another unit, if there is
// one.
func conversion(a query.Amount, unit string) string {
	switch to := unitSeconds[unit]; {
	case a.Seconds == 0 || to == 0:
		return ""
	case a.Seconds > to:
		return fmt.Sprintf(", as with %s * %.0f", a.Path, a.Seconds/to)
	default:
		return fmt.Sprintf(", as with %s // %.0f", a.Path, to/a.Seconds)
	}
}

// storedUnits returns reading.units. A column is converted only if all its computations have had one other unit: a
// user who has changed one may have adapted it to the new unit. The read list has the units of new files.
func (j *Queries) storedUnits() (map[string]*existing.Feed, error) {
	earlier := j.earlierComputations()
	if len(earlier) == 0 {
		return nil, nil
	}
	all, feeds := j.computations(j.amounts()), map[string]*existing.Feed{}
	for name, in := range j.inputs {
		stated := map[string]filemeta.Stated{}
		for _, column := range unify.Fields(in.Schema.Columns) {
			var units []string
			for _, c := range all {
				if c.Table == name && c.Path == column.Name() {
					units = lists.AppendNew(units, c.earlierUnit(earlier))
				}
			}
			if to, ok := j.asDuration(source{name, column}, units); ok && name != j.job.NewInput {
				stated[column.Name()] = to
			}
		}
		if len(stated) == 0 {
			continue
		}
		feed, err := j.feedWith(name, in.Schema.Columns, stated)
		if err != nil {
			return nil, err
		}
		feeds[name] = feed
	}
	return feeds, nil
}

// asDuration returns the type of a column of durations with the only one of some units, if that is not its own.
func (j *Queries) asDuration(column source, units []string) (_ filemeta.Stated, ok bool) {
	if len(units) != 1 {
		return filemeta.Stated{}, false
	}
	own, isDuration := j.statements(column.table).Of(column.node).Field.Type.(*arrow.DurationType)
	for unit, name := range unitNames {
		if isDuration && name == units[0] && unit != own.Unit {
			return filemeta.Stated{Field: arrow.Field{Type: &arrow.DurationType{Unit: unit}}}, true
		}
	}
	return filemeta.Stated{}, false
}

// feedWith returns the columns of an input as those of earlier files that had some other types.
func (j *Queries) feedWith(input string, columns *schema.Schema,
	stated map[string]filemeta.Stated) (*existing.Feed, error) {
	encoded, err := parquet.EncodeSchema(columns, filemeta.WithStated(columns, nil, stated))
	if err != nil {
		return nil, err
	}
	job := j.inputJob(input)
	return existing.OfFeed(input, readlist.Query{Columns: encoded, Read: slices.Sorted(maps.Keys(stated))}, &job)
}
