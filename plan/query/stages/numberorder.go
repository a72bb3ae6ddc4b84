package stages

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/query"
)

// As text, 9.50 would exceed 100.10. If a query orders numbers that its output stores as text, and cannot return their
// cells, as with max(price) or GROUP BY zip, it reads text and gets the numbers as the key of its comparisons.

// ordersNumbers reports whether a query compares the numbers of a column by their order.
func (j *Queries) ordersNumbers(c textColumn) bool {
	in := j.inputs[c.input].Schema.Input
	if !in.IsText() || in.InPaths(c.option.Column) {
		return false
	}
	typ := in.Records.TypeOf(c.option.Column)
	return typ != nil && (arrow.IsInteger(typ.ID()) || arrow.IsFloating(typ.ID()) || arrow.IsDecimal(typ.ID())) &&
		j.ordersColumn(c)
}

func (j *Queries) ordersColumn(c textColumn) bool {
	return slices.ContainsFunc(j.steps, func(s *step) bool {
		return slices.ContainsFunc(j.inInputs(s, query.Copy{From: s.division.Compared}).From, isIn(c.input, c.option.Column))
	})
}

// orderingAsNumbers returns the job that reads the stored ones of some columns as text, and orders their numbers by a
// key. It returns nil if the queries or the output do not accept that.
func (j *Queries) orderingAsNumbers(ctx context.Context, all []textColumn) (_ *Queries, err error) {
	ordered := lists.Filter(all, func(c textColumn) bool { return c.stored && j.ordersNumbers(c) })
	r := j.config.reading
	r.stages = r.stagesOf(&j.job)
	for _, c := range ordered {
		sc := j.inputs[c.input].Schema
		spelled := sc.Input.Records.Sample.Spelled[c.option.Column]
		if spelled.Mixed || spelled.Form.Decimal == "," { // DuckDB would not read 1.500 as 1500
			return nil, nil
		}
		typ := "DECIMAL(38, 9)" // it has all digits of integers, and the fraction of a constant that they are compared with
		if arrow.IsFloating(sc.Input.Records.TypeOf(c.option.Column).ID()) {
			typ = "DOUBLE"
		}
		root := sc.Columns.Root()
		names := lists.Set(j.namesOf(source{c.input, root.Field(parquet.FieldIndex(root, c.option.Column))}))
		if r.stages, err = j.orderedBy(ctx, r.stages, names, "CAST("+query.Value+" AS "+typ+")"); err != nil {
			return nil, err
		}
	}
	retyped := lists.Filter(all, func(c textColumn) bool { return c.stored || !j.needsValues(c) })
	next, err := j.tryText(ctx, r, retyped, nil)
	if next == nil || slices.ContainsFunc(ordered, next.ordersColumn) {
		return nil, err
	}
	return next, nil
}
