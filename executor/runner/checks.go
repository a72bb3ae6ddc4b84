package runner

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/brief"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// The plan of a query knows only a sample of the values. A task verifies its conclusions before DuckDB reads a table,
// and not in the query, where a check would keep DuckDB from skipping row groups.

// checkedRows is the number of rows that a check reads at a time.
const checkedRows = 4096

// checkValues fails if the values of a table contradict the plan.
func (r *attempt) checkValues(ctx context.Context, t *table, checks []model.ValueCheck) error {
	if len(checks) == 0 || r.Program.Command != "" {
		return nil
	}
	whole := func(path string) part { return part{path, 0, math.MaxInt64} }
	parts := slices.Concat(lists.Of(t.files, whole), t.parts)
	for i := range checks {
		check := r.checkTimesInText
		if len(checks[i].Forms) == 0 {
			check = r.checkMicroseconds
		}
		if err := check(ctx, parts, &checks[i]); err != nil {
			return err
		}
	}
	return nil
}

func (r *attempt) checkMicroseconds(ctx context.Context, parts []part, c *model.ValueCheck) error {
	found, err := r.mayHave(ctx, parts, c, spark.HasNanoseconds)
	if err != nil || !found {
		return err
	}
	return r.eachValue(ctx, parts, c, func(value []byte) error {
		if !spark.HasNanoseconds(value) {
			return nil
		}
		f := model.Failf(model.ReasonUser, "%s has nanoseconds outside the sample, and DuckDB reads only microseconds: %s",
			c.Subject, c.Advice)
		f.Type = c.Type
		return f
	})
}

func (r *attempt) checkTimesInText(ctx context.Context, parts []part, c *model.ValueCheck) error {
	expected := lists.Set(c.Forms)
	isUnexpected := func(form string) bool { return form != "" && !expected[form] }
	found, err := r.mayHave(ctx, parts, c, func(text []byte) bool { return isUnexpected(filter.TimeForm(text)) })
	if err != nil || !found {
		return err
	}
	count, example := filter.TimeCount{WithDate: c.WithDate, WithClock: c.WithClock}, ""
	err = r.eachValue(ctx, parts, c, func(text []byte) error {
		if isUnexpected(count.Add(text)) && example == "" {
			example = brief.Value(text)
		}
		return nil
	})
	if err != nil || example == "" || !count.HasTimes() {
		return err
	}
	return model.Failf(model.ReasonUser, "%s has the time %q outside the sample, and the query would compare its "+
		"characters: %s", c.Subject, model.Value(example), c.Advice)
}

// mayHave reports whether a value of a leaf, or an entry of its dictionaries, passes a test. It is much faster than a
// look at each row.
func (r *attempt) mayHave(ctx context.Context, parts []part, c *model.ValueCheck,
	test func(value []byte) bool) (bool, error) {
	var found atomic.Bool
	threads := max(r.Threads, 1)
	err := parallel.Each(ctx, threads, len(parts), func(i int) error {
		return r.eachChunk(ctx, parts[i], c, max(threads/len(parts), 1), func(leaf *parquet.LeafReader) error {
			var tested uint64 // the ID of a dictionary
			return eachVector(leaf, func(v *vector.Vector) error {
				d := v.Values.Dict
				switch {
				case found.Load():
					return io.EOF
				case d == nil:
					for slot := range v.NumLevels() {
						if v.Present(slot) && test(v.Values.At(slot)) {
							found.Store(true)
						}
					}
				case d.ID != tested:
					tested = d.ID
					for entry := range d.N {
						if test(d.Values.At(entry)) {
							found.Store(true)
						}
					}
				}
				return nil
			})
		})
	})
	return found.Load(), err
}

// eachValue calls do with one value of a leaf after the other.
func (r *attempt) eachValue(ctx context.Context, parts []part, c *model.ValueCheck, do func(value []byte) error) error {
	values := func(v *vector.Vector) (err error) {
		for slot := 0; slot < v.NumLevels() && err == nil; slot++ {
			if v.Present(slot) {
				err = do(v.Values.At(slot))
			}
		}
		return err
	}
	for _, p := range parts {
		err := r.eachChunk(ctx, p, c, 1, func(leaf *parquet.LeafReader) error { return eachVector(leaf, values) })
		if err != nil {
			return err
		}
	}
	return nil
}

// eachChunk calls do on some threads with the column chunks of a part that a check must read.
func (r *attempt) eachChunk(ctx context.Context, p part, c *model.ValueCheck, threads int,
	do func(*parquet.LeafReader) error) (err error) {
	f, err := parquet.Open(r.FS, p.path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	leaf := slices.IndexFunc(parquet.Leaves(f.Schema()), func(column *schema.Column) bool {
		return declared.Path(column.SchemaNode()) == c.Leaf
	})
	if leaf < 0 || (len(c.Forms) == 0 && isOfSpark(f)) {
		return nil
	}
	var groups []int
	for g, row := 0, int64(0); g < f.NumRowGroups(); g++ {
		if row >= p.from && row < p.to {
			groups = append(groups, g)
		}
		row += f.RowGroup(g).Rows
	}
	return parallel.Each(ctx, threads, len(groups), func(i int) error {
		reader, err := f.ReadLeaf(groups[i], leaf)
		if err == nil {
			err = do(reader)
		}
		return errors.Join(err, reader.Close())
	})
}

// isOfSpark reports whether Spark has written a file. It has no nanoseconds.
func isOfSpark(f *parquet.File) bool {
	return strings.HasPrefix(f.CreatedBy(), "parquet-mr") && f.KeyValue().FindValue(spark.SchemaKey) != nil
}

// eachVector calls do with the batches of a column chunk, until it returns an error or io.EOF.
func eachVector(leaf *parquet.LeafReader, do func(*vector.Vector) error) error {
	for {
		v, err := leaf.Next(checkedRows)
		if err == nil {
			err = do(v)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}
