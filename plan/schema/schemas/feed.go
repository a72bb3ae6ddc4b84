package schemas

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/output/existing"
)

// Result has what the file without rows does not show about the columns of the result of a query.
type Result struct {
	// Untyped are made of columns that have had no value, so that they may have none either.
	Untyped []string
	// Given are made of columns whose types the user has given.
	Given []string
	// MayRewrite states that the stages of the query can write files of the output again.
	MayRewrite bool
	// FromJSON states that all inputs are JSON.
	FromJSON bool
	// Written is the encoded schema of the files that DuckDB writes, with the metadata that give their numbers units; nil
	// if it is that of the file without rows.
	Written []byte
	// Categories are those of the inputs, by the paths of the leaves that copy them.
	Categories map[string][]*category.Stored
	// NullLists are the columns in which a list of a fixed size can be null.
	NullLists []string
}

// ForLaterJobs returns what existing.OfFeed needs of a schema from which queries read some columns.
func (s *Schema) ForLaterJobs(read []string) (q readlist.Query, err error) {
	q = readlist.Query{Read: read, Untyped: s.Untyped}
	kv := filemeta.Units(s.Columns, s.KeyValue)
	if s.Binding {
		kv = filemeta.Schemas(s.KeyValue)
	}
	q.Columns, err = parquet.EncodeSchema(s.Columns, kv)
	return q, err
}

// IsUntyped reports whether a leaf of Columns is one of Untyped.
func (s *Schema) IsUntyped(leaf *schema.Column) bool {
	return slices.Contains(s.Untyped, existing.LeafPath(leaf))
}

// followFeed fits the input of a query to its earlier files, and finds the leaves of an input or a result that have no
// type yet.
func (b *builder) followFeed() error {
	if b.Purpose != ForQuery && b.Purpose != ForResult {
		return nil
	}
	blank, err := b.blankPaths()
	if err != nil {
		return err
	}
	typed := b.Feed.Typed()
	for _, leaf := range parquet.Leaves(b.out.Schema) {
		if path := existing.LeafPath(leaf); !blank[path] {
			typed[path] = true
		}
	}
	if b.Feed.Dataset() != nil {
		if b.out.Schema, err = b.fitFeed(blank); err != nil {
			return err
		}
	}
	paths := lists.Of(parquet.Leaves(b.out.Schema), existing.LeafPath)
	b.out.untyped = lists.Filter(paths, func(path string) bool { return !typed[path] })
	return nil
}

// blankPaths reports for each leaf whether neither the files nor an option determine its type. Other formats than text
// declare it also without a value.
func (b *builder) blankPaths() (map[string]bool, error) {
	valueless, err := b.out.ValuelessLeaves(b.Job)
	if err != nil {
		return nil, err
	}
	blank := map[string]bool{}
	for i, leaf := range parquet.Leaves(b.out.Schema) {
		blank[existing.LeafPath(leaf)] = slices.Contains(b.Result.Untyped, leaf.ColumnPath()[0]) ||
			(valueless[i] && (b.out.Input.IsText() || filemeta.IsNull(leaf.SchemaNode())))
	}
	return blank, nil
}

// fitFeed returns the columns of the earlier files, followed by the new ones.
func (b *builder) fitFeed(blank map[string]bool) (*schema.Schema, error) {
	stored, err := b.Feed.Contract(b.out.Schema, blank, len(b.Job.Select) > 0)
	if err != nil {
		return nil, err
	}
	empty, err := mayBeEmpty(b.out.Input, b.out.Schema)
	if err != nil {
		return nil, err
	}
	for i, leaf := range parquet.Leaves(b.out.Schema) {
		empty[i] = empty[i] || blank[existing.LeafPath(leaf)]
	}
	fitted, err := contract.Fit(stored, unify.Input{Schema: b.out.Schema, Empty: empty},
		contract.Options{Widen: b.Job.Widen})
	return fitted.Schema, err
}
