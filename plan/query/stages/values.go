package stages

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/sample"
)

const (
	// sampledGroups is the number of row groups from which values are taken, and sampledRows the rows of all together.
	sampledGroups = 32
	sampledRows   = 1 << 20
	// ownInputFactor multiplies both for an input that is the output, because a mistake would change stored rows.
	ownInputFactor = 64
)

// eachValue calls do with a sample of the values in a leaf of an input, until it returns false. The sample of a small
// input has all values.
func (j *Queries) eachValue(ctx context.Context, leaf source, do func(value []byte) bool) error {
	in, job := j.inputs[leaf.table], j.inputJob(leaf.table)
	name := declared.Top(leaf.node).Name()
	if declared.IsText(leaf.node) && in.Schema.Input.InPaths(name) { // the survey has no rows of some directories
		for _, path := range in.Schema.Input.RelPaths() {
			if text, null, ok := hive.Value(path, name); ok && !null && !do([]byte(text)) {
				return nil
			}
		}
	}
	job.Select = []string{name}
	in, err := in.WithJob(ctx, job)
	if err != nil {
		return fmt.Errorf("input %s: %w", leaf.table, err)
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
		// What becomes of a bad file or record is decided when a task meets it.
		if err != nil && !errors.Is(err, sample.ErrEnough) && !isUsers(err) &&
			model.AsFailure(err, model.ReasonIO).Reason != model.ReasonInput {
			return fmt.Errorf("input %s: %w", leaf.table, err)
		}
	}
	return nil
}
