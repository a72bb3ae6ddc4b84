package query

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// division returns the result of the analysis.
func (a *analysis) division() (*Division, error) {
	tables := a.findTables()
	d := &Division{Query: a.sql, Ordered: a.unchanged.ordered, Result: a.unchanged.result, Note: a.note,
		Named: a.unchanged.named, Spelled: a.unchanged.spelled, KeepsRows: a.unchanged.bound.onlyProjects(),
		bound: a.unchanged.bound}
	d.Origins = originsOf(a.unchanged.bound, len(d.Result), false)
	d.Sources = originsOf(a.unchanged.bound, len(d.Result), true)
	d.traceCopies()
	if slices.ContainsFunc(slices.Concat(tables.reads, tables.unread), func(r *read) bool { return a.isFed(r.table.Name) }) {
		d.NotByRow, d.Conditions = a.notByRow(), a.conditionsOf(a.unchanged.bound)
	}
	if a.oneTaskReason != "" {
		return a.undivided(d, tables, a.oneTaskReason)
	}
	direct, steps, reason, err := a.firstDivisions(tables)
	if err != nil {
		return nil, err
	}
	switch {
	case direct != nil:
		d.Tables = tables.uses(direct)
		d.Task = a.task.sql
		d.TaskResult = a.task.result
		if !a.final.empty() {
			d.Last = a.final.statement(a.unchanged.result, "result")
		}
		// Another shuffle is worth it only if the first one is cheaper, or not necessary.
		if direct.key != nil && steps != nil && steps.choice.cost < direct.cost {
			d.Partial = steps.shuffled()
		}
	case steps != nil:
		d.Tables = steps.tables.uses(steps.choice)
		d.Task = steps.first.sql
		d.TaskResult = steps.first.result
		d.Last = steps.lastStatement()
		d.Partial = steps.shuffled()
	default:
		return a.undivided(d, tables, reason.reason)
	}
	d.Why = why(d, direct == nil)
	if a.routes && len(a.options.By) == 0 {
		// A key that suits all parts of a query can be as coarse as a year, while its subqueries have finer ones.
		return d, a.setStages(d, (*stager).innerStages)
	}
	return d, nil
}

// firstDivisions returns the divisions with the least means. A Router makes DuckDB read and write all rows once more,
// which is still cheaper than large tables in every task.
func (a *analysis) firstDivisions(tables tableReads) (direct *choice, two *twoSteps, reason *obstacle, err error) {
	limits := []int64{a.options.MaxWhole}
	if limit := a.fallbackMaxWhole(tables); limit > a.options.MaxWhole {
		limits = append(limits, limit)
	}
	for _, a.options.MaxWhole = range limits {
		for _, a.routes = range slices.Compact([]bool{false, !a.unchanged.collated}) {
			if direct, two, reason, err = a.divisions(tables); err != nil || direct != nil || two != nil {
				return direct, two, reason, err
			}
		}
	}
	return nil, nil, reason, nil
}

// fallbackMaxWhole returns the limit for the tables that every task reads if the query cannot be divided otherwise. If
// they were more than a quarter of all tables, the tasks would gain little.
func (a *analysis) fallbackMaxWhole(tables tableReads) int64 {
	var sum int64
	for _, r := range tables.reads {
		if !r.table.Result {
			sum += r.table.Bytes
		}
	}
	return min(a.options.FallbackMaxWhole, sum/4)
}

// divisions returns the ways to divide the query: in one step, and as an aggregation in two steps. Both are nil if
// there is none, because of reason.
func (a *analysis) divisions(tables tableReads) (direct *choice, two *twoSteps, reason *obstacle, err error) {
	direct, err = a.chooser(tables, a.task.plan).choose()
	reason, ok := errors.AsType[*obstacle](err)
	if err != nil && !ok {
		return nil, nil, nil, err
	}
	two, err = a.inTwoSteps(tables, nil)
	return direct, two, reason, err
}

func (a *analysis) chooser(tables tableReads, plan *operator) *chooser {
	return &chooser{tableReads: tables, plan: plan, options: &a.options, collated: a.unchanged.collated,
		routes: a.routes, confirm: a.confirm, sameHash: a.dialect.sameHash(), canRepeat: canShadowTables(a.tree.query)}
}

// confirm implements chooser.confirm.
func (a *analysis) confirm(f *formula) (ok bool, err error) {
	if f.column >= 0 {
		return true, nil
	}
	key := f.table + " " + f.form
	ok, known := a.confirmed[key]
	if !known {
		ok, err = a.binder.bindsTo(f)
		a.confirmed[key] = ok
	}
	return ok, err
}

// why returns the decisions of a division as sentences. merged states that the last task merges partial results.
func why(d *Division, merged bool) []string {
	var list []string
	for _, u := range d.Tables {
		switch {
		case u.Empty:
			list = append(list, u.Name+" is not read: no row of it changes the result")
		case u.Whole:
			list = append(list, "every task reads all rows of "+u.Name+", because it is smaller than others, or named with --whole")
		case len(u.By) == 0:
			list = append(list, u.Name+" has no key: the query does not compare its rows with each other")
		default:
			list = append(list, u.Name+" is divided by "+strings.Join(u.By, ", ")+": the query compares rows by it")
		}
		if u.Key != nil && u.Key.witnessed {
			list = append(list, "every task also gets a few rows of "+u.Name+": IN needs to know whether it has a null")
		}
		if u.Filter != "" {
			list = append(list, "only rows of "+u.Name+" with "+u.Filter+" are needed")
		}
	}
	switch {
	case merged:
		list = append(list, "each task aggregates its rows, and one last task merges the results")
	case d.Last != "":
		list = append(list, "one last task orders the result")
	}
	return list
}

// undivided describes a query that one task runs on all rows.
func (a *analysis) undivided(d *Division, tables tableReads, reason string) (*Division, error) {
	if len(a.options.By) > 0 {
		return nil, fmt.Errorf("the query cannot be divided by %s: %s", strings.Join(a.options.By, ", "), reason)
	}
	d.One = reason
	d.Tables = tables.uses(nil)
	groupStages := func(s *stager) ([]Stage, error) { return s.groupStages(tables) }
	return d, a.setStages(d, groupStages, (*stager).innerStages, (*stager).rowStages, (*stager).stagesOfIn)
}

// setStages gives a division the stages of the first search that finds some.
func (a *analysis) setStages(d *Division, searches ...func(*stager) ([]Stage, error)) (err error) {
	if d.Stages, err = a.stages(searches); errors.As(err, new(*duckdb.Error)) {
		return nil // the query can run without them
	}
	return err
}
