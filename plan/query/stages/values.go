package stages

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/plan/query"
)

const (
	// sampledGroups is the number of row groups from which values are taken, and sampledRows the rows of all together.
	sampledGroups = 32
	sampledRows   = 1 << 20
	// ownInputFactor multiplies both for an input that is the output, because a mistake would change stored rows.
	ownInputFactor = 64
)

// eachValue calls do with a sample of the values in a leaf of an input, until it returns false. all reports that it has
// got every value, as it does in a small input.
func (j *Queries) eachValue(ctx context.Context, leaf source, do func(value []byte) bool) (all bool, _ error) {
	in, job := j.inputs[leaf.table], j.inputJob(leaf.table)
	name := declared.Top(leaf.node).Name()
	if declared.IsText(leaf.node) && in.Schema.Input.InPaths(name) { // the survey has no rows of some directories
		for _, path := range in.Schema.Input.RelPaths() {
			if text, null, ok := hive.Value(path, name); ok && !null && !do([]byte(text)) {
				return false, nil
			}
		}
		if !in.Schema.Input.InFiles(name) {
			return true, nil
		}
	}
	job.Select = []string{name}
	in, err := in.WithJob(ctx, job)
	if err != nil {
		return false, fmt.Errorf("input %s: %w", leaf.table, err)
	}
	rows, factor := in.Rows(), 1
	rows.FirstRows, rows.SmallBatches = true, true
	if slices.Contains(j.job.OwnInputs, leaf.table) {
		factor = ownInputFactor
	}
	index := slices.IndexFunc(parquet.Leaves(in.Schema.Columns), func(c *schema.Column) bool {
		return declared.Path(c.SchemaNode()) == declared.Path(leaf.node)
	})
	groups, more := sample.Spread(rows.RowGroups(), sampledGroups*factor), true
	all = len(groups) == len(rows.RowGroups())
	for i := 0; i < len(groups) && more; i++ {
		err := rows.EachBatch(ctx, groups[i], []int{index}, func(_ int, b *sample.Batch) error {
			v := b.Vectors[0]
			for slot := 0; slot < v.NumLevels() && more; slot++ {
				more = !v.Present(slot) || do(v.Values.At(slot))
			}
			if !more || int(b.FirstRow)+b.Rows >= sampledRows*factor/len(groups) {
				return sample.ErrEnough
			}
			return nil
		})
		all = all && err == nil
		// What becomes of a bad file or record is decided when a task meets it.
		if err != nil && !errors.Is(err, sample.ErrEnough) && !isUsers(err) &&
			model.AsFailure(err, model.ReasonIO).Reason != model.ReasonInput {
			return false, fmt.Errorf("input %s: %w", leaf.table, err)
		}
	}
	return all, nil
}

// addCheck makes the tasks verify for all values of a leaf what its sample has shown.
func (j *Queries) addCheck(leaf source, c model.ValueCheck) {
	c.Leaf, c.Subject = declared.Path(leaf.node), leaf.String()
	j.checks = with(j.checks, leaf.table, append(slices.Clip(j.checks[leaf.table]), c))
}

// filterOf returns the condition for the rows of an input that are shuffled. It compares characters, so it must also
// keep the texts for which a check would fail.
func (j *Queries) filterOf(u *query.Use) string {
	where := u.Filter
	for _, c := range j.checks[u.Name] {
		name := duckdb.Name(c.Leaf)
		if (!c.WithDate && !c.WithClock) || !slices.Contains(u.Columns, c.Leaf) || !strings.Contains(u.Filter, name) {
			continue
		}
		pattern := strings.ReplaceAll(c.Forms[0], "0", "_")
		if c.Forms[0] == filter.DayForm {
			pattern += "%"
		}
		where = "(" + where + ") OR " + name + " NOT LIKE " + duckdb.Literal(pattern)
	}
	return where
}
