package existing

import (
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// Feed has the columns of the files that earlier jobs have given to a query. What a query computes depends on the types
// of its input, so the columns that it has read keep theirs, as those of a dataset do. The others may change. A Feed
// does not change.
type Feed struct {
	name    string
	columns *schema.Schema
	units   metadata.KeyValueMetadata // of the durations, periods and the like among columns
	read    []string
	renamed []string
	widen   bool
	// anyColumns states that no file has shown columns so far, so that no file can have the wrong ones.
	anyColumns bool
	untyped    map[string]bool // by LeafPath
	dataset    *DataSet
}

// OfFeed returns the columns that a read list has for an input, with the types that a job gives them.
func OfFeed(input string, q readlist.Query, job *compiled.Job) (f *Feed, err error) {
	f = &Feed{name: "the feed " + input, read: q.Read, renamed: q.Renamed, widen: job.Widen,
		untyped: lists.Set(q.Untyped), anyColumns: len(q.Columns) == 0 || job.Schema != ""}
	if f.anyColumns {
		f.columns, err = contract.SchemaOf(nil)
	} else {
		f.columns, f.units, err = parquet.DecodeSchema(q.Columns)
	}
	if err != nil {
		return nil, err
	}
	return f.WithTypes(job.GivenTypes().Where(func(o coltype.Option) bool { return f.Names().Has(o.Column) }))
}

// LeafPath returns the name of a leaf in readlist.Query.Untyped.
func LeafPath(leaf *schema.Column) string { return strings.ToLower(description.Path(leaf)) }

// Names returns the columns that the files have had.
func (f *Feed) Names() contract.Header { return parquet.ColumnNames(f.columns) }

// KnownNames returns those of Names that cannot be the new name of another one.
func (f *Feed) KnownNames() contract.Header { return lists.Without(f.Names(), f.renamed) }

// Typed reports for each LeafPath whether a file or an option has shown a type. f may be nil.
func (f *Feed) Typed() map[string]bool {
	typed := map[string]bool{}
	if f != nil {
		for _, leaf := range parquet.Leaves(f.columns) {
			typed[LeafPath(leaf)] = !f.untyped[LeafPath(leaf)]
		}
	}
	return typed
}

// Dataset returns the leaves with a type as a dataset without files: those that were read as its columns, and the
// others as unstored ones. It returns nil if there are no columns, or if f is nil.
func (f *Feed) Dataset() *DataSet {
	if f == nil {
		return nil
	}
	return f.dataset
}

// WithTypes returns the columns with those of some values of the option type, which replace or follow them.
func (f *Feed) WithTypes(options coltype.List) (*Feed, error) {
	next := *f
	next.untyped = maps.Clone(f.untyped)
	for _, option := range options {
		given, err := declared.Column(option)
		if err != nil {
			return nil, err
		}
		for _, leaf := range parquet.Leaves(given) {
			delete(next.untyped, LeafPath(leaf))
		}
		if next.columns, err = withColumn(next.columns, given.Root().Field(0)); err != nil {
			return nil, err
		}
	}
	return &next, next.setDataset()
}

// withColumn returns a schema in which a column has the given types.
func withColumn(sc *schema.Schema, given schema.Node) (*schema.Schema, error) {
	i := parquet.FieldIndex(sc.Root(), given.Name())
	if i < 0 {
		n, err := unify.Copy(given, given.RepetitionType())
		if err != nil {
			return nil, err
		}
		return unify.Add(sc, schema.FieldList{n})
	}
	old := sc.Root().Field(i)
	n, err := Given(old, given)
	if err != nil {
		return nil, err
	}
	return unify.Replace(sc, old.Name(), n)
}

// leaves returns the leaves of a schema whose LeafPath is in a set.
func leaves(sc *schema.Schema, paths map[string]bool) Valueless {
	set := Valueless{}
	for _, leaf := range parquet.Leaves(sc) {
		set[leaf.SchemaNode()] = paths[LeafPath(leaf)]
	}
	return set
}

func (f *Feed) setDataset() (err error) {
	if f.columns.NumColumns() == 0 {
		return nil
	}
	untyped := leaves(f.columns, f.untyped)
	var read, others schema.FieldList
	for _, column := range unify.Fields(f.columns) {
		switch n, err := withoutLeaves(column, untyped); {
		case err != nil:
			return err
		case n == nil:
		case slices.Contains(f.read, n.Name()):
			read = append(read, n)
		default:
			others = append(others, n)
		}
	}
	d := &description.Description{Format: model.FormatParquet, Forms: model.Forms{Distinct: unify.Distinct(f.columns)}}
	if d.Schema, err = contract.SchemaOf(read); err != nil {
		return err
	}
	d.Empty = make([]bool, d.Schema.NumColumns())
	if d.Unstored, err = contract.SchemaOf(others); err != nil {
		return err
	}
	f.dataset = OfDescription(f.name, d)
	f.dataset.Widen = f.widen
	// A number without a unit holds none: the list may not have recorded it.
	stated := filemeta.StatementsOf(f.units)
	binding := lists.Filter(unify.Fields(d.Schema), func(n schema.Node) bool { return stated.Of(n).Binds() })
	bound, err := unify.Select(d.Schema, lists.Of(binding, schema.Node.Name))
	if err == nil && bound.NumColumns() > 0 {
		f.dataset = f.dataset.With(filemeta.Existing{Name: f.name, Schema: bound, KeyValue: f.units})
	}
	return err
}

// withoutLeaves returns a copy of a column without some leaves; nil if nothing of it remains.
func withoutLeaves(n schema.Node, gone map[schema.Node]bool) (schema.Node, error) {
	if !slices.ContainsFunc(unify.Leaves(n), func(leaf schema.Node) bool { return gone[leaf] }) {
		return unify.Copy(n, n.RepetitionType())
	}
	group, nested := n.(*schema.GroupNode)
	if !nested || group.ConvertedType() == schema.ConvertedTypes.Map { // its keys cannot stay alone
		return nil, nil
	}
	var fields schema.FieldList
	for i := range group.NumFields() {
		field, err := withoutLeaves(group.Field(i), gone)
		if err != nil {
			return nil, err
		}
		if field != nil {
			fields = append(fields, field)
		}
	}
	if len(fields) == 0 {
		return nil, nil
	}
	return schema.NewGroupNodeConverted(n.Name(), n.RepetitionType(), fields, n.ConvertedType(), -1)
}

// Contract returns what the feed has stored, for a batch whose leaves in blank (by LeafPath) show no type. A leaf whose
// type need not hold has a type that suits the batch. partial states that the batch has only some columns of its files.
func (f *Feed) Contract(batch *schema.Schema, blank map[string]bool, partial bool) (contract.Stored, error) {
	s := contract.Stored{Name: f.name, Columns: f.columns, Widens: true, Open: true}
	untyped, shownNone := leaves(f.columns, f.untyped), leaves(batch, blank)
	for _, own := range unify.Fields(batch) {
		i := contract.Index(f.columns, own.Name())
		if i < 0 {
			if f.anyColumns || partial { // otherwise a batch with only new columns belongs to another feed
				var err error
				if s.Columns, err = withColumn(s.Columns, own); err != nil {
					return s, err
				}
			}
			continue
		}
		old := f.columns.Root().Field(i)
		holds, changes := slices.Contains(f.read, old.Name()), false
		n, err := unify.Blend(old, own, func(a, b schema.Node) schema.Node {
			to := a
			switch wide, common := unify.Widest(a, b); {
			case untyped.All(a):
				to = b
			case shownNone.All(b):
			case common && (f.widen || !holds):
				to = wide
			case !holds:
				to = b
			}
			changes = changes || contract.TypeName(to) != contract.TypeName(a)
			return to
		})
		if err != nil && !holds {
			n = own
		} else if err != nil || !changes { // the contract names the difference
			continue
		}
		if s.Columns, err = unify.Replace(s.Columns, old.Name(), n); err != nil {
			return s, err
		}
	}
	return s, nil
}
