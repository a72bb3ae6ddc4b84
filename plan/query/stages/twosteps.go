package stages

import (
	"context"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/query"
)

// A query that groups rows can be computed in two steps: tasks aggregate the rows that they read, and only their
// results are shuffled. That pays if a task has many rows for each group.

// rowsPerGroup is the least number of rows of a group, on average, for which two steps are faster.
const rowsPerGroup = 8

// countGroups estimates whether a query has few groups: by the values of the key columns in its largest table.
func (j *Queries) countGroups(ctx context.Context, s *step) error {
	small := s.bytes <= minTaskBytes && j.config.holds(s.volume) && !j.config.Divide
	if s.division.Partial == nil || small || s.inPlace {
		return nil
	}
	var largest *query.Use
	for i := range s.division.Tables {
		u := &s.division.Tables[i]
		in := j.inputs[u.Name]
		if in == nil || u.Whole {
			continue
		}
		if largest == nil || in.Schema.Input.Rows > j.inputs[largest.Name].Schema.Input.Rows {
			largest = u
		}
	}
	if largest == nil || len(largest.By) == 0 || mustRoute(s.division.Tables) {
		s.fewGroups = largest != nil // a total, or a key that no table has
		return nil
	}
	input := j.inputs[largest.Name]
	isNested := func(key string) bool { return input.Schema.Columns.ColumnIndexByName(key) < 0 }
	if slices.ContainsFunc(largest.By, isNested) {
		return nil // a list or a structure, whose values are not counted
	}
	values, err := input.Rows().Values(ctx, largest.By)
	if err != nil {
		return fmt.Errorf("input %s: %w", largest.Name, err)
	}
	for _, v := range values {
		s.groups = max(s.groups, v.Total(input.Schema.Input.Rows))
	}
	s.fewGroups = s.groups*rowsPerGroup < input.Schema.Input.Rows
	return nil
}

// twoSteps adds the stages of a query in two steps.
func (b *builder) twoSteps(s *step) error {
	p := s.division.Partial
	n := b.queries.buckets(s)
	first := model.Stage{Name: s.Name + " (partial)", Program: b.program(p.Map), TaskBytes: b.queries.config.taskBytes(s)}
	merged := 1
	if len(p.By) > 0 {
		merged = n
	}
	partial, err := b.resultFor(&first, s, s.tables, p.MapResult, &query.Use{By: p.By, As: p.As}, merged)
	if err != nil {
		return err
	}
	partial.Name = "partial"
	if err := b.tables(&first, s, true, n); err != nil {
		return err
	}
	schema := first.Conf.InputSchema
	first.ResultBytes = s.partialBytes()
	from := b.add(first)
	second := model.Stage{Name: s.Name, Needs: []int{from}, Program: b.program(p.Reduce),
		TaskBytes: b.queries.config.taskBytes(s)}
	second.Program.Reads = []model.ProgramTable{{Name: partial.Name, Schema: schema, Select: partial.Select}}
	if merged > 1 {
		second.Program.Reads[0].Route = routeBy(p.By, p.As)
	} else {
		second.Program.Undivided = "it merges the totals of all rows"
	}
	return b.finish(s, second, merged > 1, []query.Table{partial}, p.ReduceResult, p.Last)
}

// splitTable makes the tasks of a stage read a dataset, and run the program on their part of it.
func (b *builder) splitTable(st *model.Stage, u *query.Use) error {
	job := b.queries.inputJob(u.Name)
	job.Select = u.Columns
	input, err := b.queries.inputs[u.Name].WithJob(b.ctx, job)
	if err != nil {
		return fmt.Errorf("input %s: %w", u.Name, err)
	}
	p, err := input.Tasks(b.id, b.uuid, b.slots, model.ExecutionStaged)
	if err != nil {
		return fmt.Errorf("input %s: %w", u.Name, err)
	}
	for i := range p.Splits {
		p.Splits[i].Index = len(b.out.Splits) + i
	}
	b.out.Splits = append(b.out.Splits, p.Splits...)
	st.Splits = len(p.Splits)
	st.Program.Reads = []model.ProgramTable{{Name: u.Name, Schema: p.Conf.InputSchema, Select: u.Select,
		Route: route(u), Checks: b.queries.checks[u.Name]}}
	b.queries.keepKeysExact(&p.Conf, u.Name)
	if in := input.Schema.Input; p.Conf.TypesOf == "" && in.IsText() { // the types of the output do not apply to it
		p.Conf.NewColumns = parquet.ColumnNames(in.Records.Lane.Parquet)
	}
	b.split = &p.Conf
	return nil
}
