package stages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/query"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// DuckDB has fewer types than Parquet and Arrow: it returns numbers for durations, and text for categories. A column of
// the result that has only values of the inputs gets their type back. The result is then fitted to the output like a
// file of these types, and tasks convert what DuckDB writes.

// source is a column of an input, or a part of one.
type source struct {
	table string
	node  schema.Node
}

func (s source) String() string { return "column " + declared.Path(s.node) + " of " + s.table }

// copyOf returns where the values of a column of a step come from, in terms of the inputs.
func (j *Queries) copyOf(s *step, column int) query.Copy {
	if s.division.Copies == nil {
		return query.Copy{Computed: true}
	}
	return j.inInputs(s, s.division.Copies[column])
}

// inInputs replaces the columns of earlier steps in a copy that a step makes.
func (j *Queries) inInputs(s *step, own query.Copy) query.Copy {
	all := query.Copy{Computed: own.Computed, Nulls: own.Nulls}
	for _, o := range own.From {
		if j.inputs[o.Table] != nil {
			all.From = append(all.From, o)
			continue
		}
		from := query.Copy{Computed: true}
		for _, earlier := range j.steps[:slices.Index(j.steps, s)] {
			isSource := func(c query.Column) bool { return strings.EqualFold(c.Name, o.Path[0]) }
			if i := slices.IndexFunc(earlier.division.Result, isSource); earlier.Name == o.Table && i >= 0 {
				from = j.copyOf(earlier, i)
			}
		}
		all.Computed, all.Nulls = all.Computed || from.Computed, all.Nulls || from.Nulls
		for _, f := range from.From {
			all.From = append(all.From, query.Origin{Table: f.Table, Path: slices.Concat(f.Path, o.Path[1:])})
		}
	}
	return all
}

// sourcesOf returns the nodes of some origins. all is false if one is missing, such as the element of a text.
func (j *Queries) sourcesOf(origins query.Origins) (found []source, all bool) {
	all = true
	for _, o := range origins {
		var n schema.Node = j.inputs[o.Table].Schema.Columns.Root()
		for i := 0; i < len(o.Path) && n != nil; i++ {
			n = partOf(n, o.Path[i])
		}
		if all = all && n != nil; n != nil {
			found = lists.AppendNew(found, source{o.Table, n})
		}
	}
	return found, all
}

// partOf returns a field of a structure, or the element of a list; nil if there is none.
func partOf(n schema.Node, name string) schema.Node {
	if g, ok := n.(*schema.GroupNode); ok && declared.IsStruct(n) {
		if i := parquet.FieldIndex(g, name); i >= 0 {
			return g.Field(i)
		}
	} else if parts := declared.Parts(n); len(parts) == 1 {
		return parts[0]
	}
	return nil
}

// statements returns the decoded metadata of an input.
func (j *Queries) statements(table string) *filemeta.Statements {
	if j.stated[table] == nil {
		j.stated[table] = filemeta.StatementsOf(j.inputs[table].Schema.KeyValue)
	}
	return j.stated[table]
}

// resultTypes are the types that the columns of a result get in place of DuckDB's.
type resultTypes struct {
	written *schema.Schema // by DuckDB
	// columns and described are the schema and the metadata with these types.
	columns   *schema.Schema
	described metadata.KeyValueMetadata
	leaves    map[schema.Node]schema.Node
	stated    map[string]filemeta.Stated
	systems   map[string]filemeta.System
	// from has the sources of the columns in stated, and nullLists those of these columns that can have nulls.
	from      map[string][]source
	nullLists []string
}

// surveyWithTypes fits the result of the last step to the output, with the types of the columns that it copies.
func (j *Queries) surveyWithTypes(ctx context.Context, last *step) (*survey.Survey, error) {
	all, err := j.takesTypesOfInputs(ctx)
	if err != nil {
		return nil, err
	}
	s, changed, refusal := j.surveyAs(ctx, last, all)
	if refusal == nil || !changed || !isUsers(refusal) {
		return s, refusal
	}
	// A stored type holds, so an output that has plain numbers for a duration continues to get them.
	if s, _, err := j.surveyAs(ctx, last, false); err == nil {
		return s, nil
	}
	return nil, refusal
}

// takesTypesOfInputs reports whether the output gets other types than DuckDB's. A table does so only if it has bytes
// of a fixed length, to which nothing else is converted.
func (j *Queries) takesTypesOfInputs(ctx context.Context) (bool, error) {
	hasFixed := func(sc *schema.Schema) bool {
		return sc != nil && slices.ContainsFunc(parquet.Leaves(sc), func(c *schema.Column) bool {
			return c.PhysicalType() == arrowparquet.Types.FixedLenByteArray && c.LogicalType().IsNone()
		})
	}
	if j.output.Kind != output.Table {
		return true, nil
	}
	if !slices.ContainsFunc(j.Inputs(), func(in *survey.Survey) bool { return hasFixed(in.Schema.Columns) }) {
		return false, nil
	}
	stored, err := j.output.StoredColumns(ctx, j.config.FS, &j.job)
	return hasFixed(stored), err
}

// surveyAs is one try of surveyWithTypes. Without all, only geometries keep their meaning. changed reports that the
// result has other types than DuckDB's.
func (j *Queries) surveyAs(ctx context.Context, last *step, all bool) (_ *survey.Survey, changed bool, err error) {
	last.dropTypes()
	f, err := parquet.Open(vfs.OS, last.schema)
	if err != nil {
		return nil, false, err
	}
	t := &resultTypes{written: f.Schema(), columns: f.Schema(), leaves: map[schema.Node]schema.Node{},
		stated: map[string]filemeta.Stated{}, systems: map[string]filemeta.System{},
		from: map[string][]source{}}
	own := filemeta.StatementsOf(f.KeyValue())
	err = f.Close()
	for i := 0; i < len(last.division.Result) && last.Exec == "" && err == nil; i++ {
		err = errors.Join(j.takeType(t, last, i, all), j.takeSystem(t, last, i, own, all))
	}
	if err != nil {
		return nil, false, err
	}
	j.kept = t.from
	if changed = len(t.leaves)+len(t.stated)+len(t.systems) > 0; changed {
		j.analysed++
		last.plain = last.schema
		last.schema = filepath.Join(j.config.TempDir, fmt.Sprintf("stage-%d.parquet", j.analysed))
		if err := errors.Join(t.write(last.schema, &last.typed), j.takeCategories(ctx, t, &last.typed)); err != nil {
			return nil, false, err
		}
	}
	s, err := j.surveyResult(ctx, last)
	if err == nil && s.Nothing == "" && s.Schema.Dataset != nil {
		err = t.checkLabels(s.Schema)
	}
	if err != nil && strings.Contains(err.Error(), last.schema) {
		err = resultError{err, last.schema}
	}
	return s, changed, err
}

// dropTypes gives the result of a step the types of DuckDB again.
func (s *step) dropTypes() {
	s.schema = cmp.Or(s.plain, s.schema)
	s.plain, s.typed = "", schemas.Result{}
}

// checkLabels refuses bytes that an output would take for other things than they are, such as geometries in another
// system. The contract for columns lets them pass, because a file without rows has no value that could change, and
// tasks get plain bytes for all of them.
func (t *resultTypes) checkLabels(out *schemas.Schema) error {
	stored := map[string]schema.Node{}
	for _, leaf := range parquet.Leaves(out.Columns) {
		stored[declared.Path(leaf.SchemaNode())] = leaf.SchemaNode()
	}
	ours, theirs := filemeta.StatementsOf(t.described), filemeta.StatementsOf(out.KeyValue)
	for _, leaf := range parquet.Leaves(t.columns) {
		own := leaf.SchemaNode()
		old, found := declared.Find(stored, declared.Path(own))
		if !found || leaf.PhysicalType() != arrowparquet.Types.ByteArray || declared.IsText(own) {
			continue
		}
		if isFlat := len(leaf.ColumnPath()) == 1; !unify.IsLabelled(old) && (!isFlat || !unify.IsLabelled(own)) {
			continue
		}
		a, b := parquet.Describe(old), parquet.Describe(own)
		x, isGeometry := theirs.SystemOf(old)
		if y, both := ours.SystemOf(own); isGeometry && both {
			if x.Same(y) {
				continue
			}
			a, b = "geometries in "+x.String(), "geometries in "+y.String()
		} else if a == b {
			continue
		}
		return model.Failf(model.ReasonUser, "column %q has %s in the output %s, but %s in the result, so equal values "+
			"would not mean the same: choose another --out", declared.Path(own), a, out.Dataset.Dir, b)
	}
	return nil
}

// resultError is a refusal that would name the temporary file with the schema of the result.
type resultError struct {
	error
	path string
}

func (e resultError) Error() string { return strings.ReplaceAll(e.error.Error(), e.path, "the result") }
func (e resultError) Unwrap() error { return e.error }

// write writes a file without rows that has the types, and tells r how it differs from the files of DuckDB.
func (t *resultTypes) write(path string, r *schemas.Result) error {
	sc, err := unify.WithLeaves(t.written, t.leaves)
	if err != nil {
		return err
	}
	kv := filemeta.WithStated(sc, filemeta.WithSystems(sc, t.systems), t.stated)
	t.columns, t.described, r.NullLists = sc, kv, t.nullLists
	if r.Written, err = parquet.EncodeSchema(t.written, filemeta.Units(sc, kv)); err != nil {
		return err
	}
	return writeSchema(path, sc, kv)
}

// takeType gives a column of the result the type of its sources, if it has only their values and they have one type.
func (j *Queries) takeType(t *resultTypes, last *step, column int, all bool) error {
	own, c := t.written.Root().Field(column), j.copyOf(last, column)
	from, found := j.sourcesOf(c.From)
	stated := lists.Of(from, func(s source) filemeta.Stated { return j.statements(s.table).Of(s.node) })
	if err := refuseMeanings(own.Name(), from, stated); err != nil {
		return err
	}
	isText := func(s source) bool { return j.inputs[s.table].Schema.Input.IsText() }
	if c.Computed || !found || len(from) == 0 || slices.ContainsFunc(from, isText) {
		return nil
	}
	first := stated[0]
	if formats.IsText(j.job.Format) { // it has no types, but prints periods as such
		_, isPeriod := textvalue.IsPeriod(first.Field)
		if !isPeriod {
			return nil
		}
	}
	if all {
		t.takeLeaves(own, from)
	}
	differs := slices.ContainsFunc(stated, func(s filemeta.Stated) bool { return !s.Same(first) })
	if first.IsZero() || differs || j.output.Kind == output.Table || (!all && !first.IsGeometry()) ||
		(first.HasCategories() && slices.ContainsFunc(from, j.isGivenType)) {
		return nil
	}
	t.stated[own.Name()], t.from[own.Name()] = first, from
	if c.Nulls || slices.ContainsFunc(from, func(s source) bool {
		return slices.Contains(j.inputs[s.table].Schema.NullLists, declared.Top(s.node).Name())
	}) {
		t.nullLists = append(t.nullLists, own.Name())
	}
	return nil
}

func (j *Queries) isGivenType(s source) bool {
	return j.job.GivenTypes().Names(declared.Top(s.node).Name())
}

// refuseMeanings refuses a column of the result in which equal values would be different things.
func refuseMeanings(column string, from []source, stated []filemeta.Stated) error {
	meanings := lists.Of(stated, filemeta.Stated.Meaning)
	a := slices.IndexFunc(meanings, func(m string) bool { return m != "" })
	b := slices.IndexFunc(meanings, func(m string) bool { return m != "" && m != meanings[a] })
	if b < 0 {
		return nil
	}
	return model.Failf(model.ReasonUser, "column %s of the result gets %s from %s, and %s from %s, so equal "+
		"values would not mean the same: convert one of them in the query, or return them in separate columns",
		column, meanings[a], from[a], meanings[b], from[b])
}

// takeLeaves gives each leaf of a column the Parquet type that it has in all sources. Spark's INT96 is obsolete, so
// such values become ordinary timestamps.
func (t *resultTypes) takeLeaves(own schema.Node, from []source) {
	leaves := unify.Leaves(own)
	theirs := lists.Of(from, func(s source) []schema.Node { return unify.Leaves(s.node) })
	if slices.ContainsFunc(theirs, func(l []schema.Node) bool { return len(l) != len(leaves) }) {
		return
	}
	for i, leaf := range leaves {
		like := theirs[0][i]
		name := parquet.Describe(like)
		agree := !slices.ContainsFunc(theirs, func(l []schema.Node) bool { return parquet.Describe(l[i]) != name })
		if agree && name != parquet.Describe(leaf) && name != arrowparquet.Types.Int96.String() &&
			unify.Restores(leaf, like) {
			t.leaves[leaf] = like
		}
	}
}

// keptSources returns the sources whose metadata give the result a type, and for each whether the output keeps that.
func (j *Queries) keptSources() map[source]bool {
	kept := map[source]bool{}
	written := filemeta.StatementsOf(j.Result.Schema.KeyValue)
	root := j.Result.Schema.Columns.Root()
	for name, from := range j.kept {
		i := parquet.FieldIndex(root, name)
		for _, s := range from {
			kept[s] = kept[s] || (i >= 0 && !written.Of(root.Field(i)).IsZero())
		}
	}
	return kept
}

// returnsPlain reports whether the result can have values of a column of an input without its type, unless the user
// has asked for that.
func (j *Queries) returnsPlain(c *inputColumn) bool {
	last := j.steps[len(j.steps)-1]
	isColumn := func(o query.Origin) bool { return o.Table == c.table && o.Path[0] == c.name }
	return !j.job.GivenTypes().Names(c.name) && slices.ContainsFunc(lists.Indexes(len(last.division.Result)),
		func(i int) bool { return slices.ContainsFunc(j.copyOf(last, i).From, isColumn) })
}

// boundByOutput reports whether the output has a type from the metadata of an input that later files must have, too.
func (j *Queries) boundByOutput(table string) bool {
	for _, from := range j.kept {
		for _, s := range from {
			if s.table == table && j.statements(table).Of(s.node).Binds() {
				return true
			}
		}
	}
	return false
}
