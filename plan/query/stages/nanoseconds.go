package stages

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/query"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
)

// withNanoseconds returns the job that reads INT96 in nanoseconds where the result gets such values. DuckDB would drop
// these digits. The finer unit ends in the year 2262, and Spark writes no such digits, so a sample decides.
func (j *Queries) withNanoseconds(ctx context.Context) (*Queries, error) {
	last, r := j.steps[len(j.steps)-1], j.config.reading
	var passed query.Origins
	for i := range last.division.Result {
		passed = append(passed, j.originsOrNamesakes(last, i)...)
	}
	from, _ := j.sourcesOf(passed)
	fine := map[schema.Node]bool{}
	var columns []source
	for _, s := range from {
		for _, leaf := range unify.Leaves(s.node) {
			switch loses, err := j.losesNanoseconds(ctx, source{s.table, leaf}); {
			case err != nil:
				return nil, err
			case !loses:
			case declared.TimeOf(leaf).From == declared.Midnight:
				return nil, model.Failf(model.ReasonUser, "%s has times of day in UTC with nanoseconds, of which DuckDB reads "+
					"only the microseconds: leave the column out of the result, or read it as text with --type %s",
					source{s.table, leaf}, shell.Join(declared.OptionFor(leaf, "string")))
			default:
				fine[leaf], columns = true, lists.AppendNew(columns, source{s.table, declared.Top(leaf)})
			}
		}
	}
	for _, c := range columns {
		option := declared.Option(c.node, func(leaf schema.Node) string {
			if fine[leaf] {
				return "timestamp(9)"
			}
			return ""
		})
		r = r.withType(c.table, coltype.ParseAll([]string{option}, coltype.Stored)[0], false)
		j.refined = append(j.refined, c.node.Name())
	}
	if len(columns) == 0 {
		return j, nil
	}
	return j.again(ctx, r)
}

// losesNanoseconds reports whether DuckDB reads a leaf in microseconds, although a sample has finer values.
func (j *Queries) losesNanoseconds(ctx context.Context, leaf source) (loses bool, err error) {
	own, isLeaf := leaf.node.(*schema.PrimitiveNode)
	clock, isClock := leaf.node.LogicalType().(schema.TimeLogicalType)
	isFineClock := isClock && clock.IsAdjustedToUTC() && clock.TimeUnit() == schema.TimeUnitNanos
	if !isLeaf || (own.PhysicalType() != arrowparquet.Types.Int96 && !isFineClock) {
		return false, nil
	}
	err = j.eachValue(ctx, leaf, func(value []byte) bool { // both begin with the nanoseconds of the day
		loses = binary.LittleEndian.Uint64(value)%uint64(time.Microsecond) != 0
		return !loses
	})
	return loses, err
}

// noteNanoseconds adds a note if new columns of the result have nanoseconds because some rows of an input have them.
// A query cannot change the type of a column that its output has already.
func (j *Queries) noteNanoseconds() {
	result, last := j.Result.Schema, j.steps[len(j.steps)-1]
	if j.Result.Job.Format != model.FormatParquet || j.Result.Table != nil {
		return
	}
	var columns []schema.Node
	for i, c := range last.division.Result {
		at := parquet.FieldIndex(result.Columns.Root(), c.Name)
		if at < 0 || declared.InMicroseconds(result.Columns.Root().Field(at)) == "" ||
			(result.Dataset != nil && result.Dataset.Knows(c.Name)) {
			continue
		}
		for _, from := range j.sources(last, i) {
			in := j.inputs[from.Table].Schema
			k := parquet.FieldIndex(in.Columns.Root(), from.Path[0])
			if k >= 0 && slices.Contains(slices.Concat(in.Refined, j.refined), in.Columns.Root().Field(k).Name()) {
				columns = lists.AppendNew(columns, in.Columns.Root().Field(k))
			}
		}
	}
	if len(columns) > 0 {
		j.note(schemas.NanosecondsNote(columns))
	}
}
