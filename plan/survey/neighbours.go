package survey

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/output/neighbours"
)

// readNextToNeighbours is readFooters for an output that may take the columns of its neighbours. Text is read with their
// types, but only its columns show whether they count. So it is read again in the rare case that the nearest one does not
// decide.
func (v *surveyor) readNextToNeighbours(ctx context.Context) (*reading, error) {
	set := v.Output.Neighbours
	if set == nil || !v.Purpose.Writes() || v.around != nil {
		return v.readFooters(ctx)
	}
	if v.Output.Dataset.Own() != nil || !set.Lends() {
		r, err := v.readFooters(ctx)
		if err == nil {
			v.around = set.Choose(ctx, &r.Job, r.in)
		}
		return r, err
	}
	expected := set.Choose(ctx, &v.Job, nil)
	if err := v.borrow(ctx, expected); err != nil {
		return nil, err
	}
	r, failure := v.readFooters(ctx)
	if failure != nil && !errors.Is(failure, errRestart) && v.Output.Dataset != nil {
		v.Output.Dataset, v.Output.Footers = nil, nil
		var err error
		if r, err = v.readFooters(ctx); errors.Is(err, errRestart) {
			return nil, err
		}
	}
	if r == nil {
		return nil, failure
	}
	v.around = set.Choose(ctx, &r.Job, r.in)
	if err := v.borrow(ctx, v.around); err != nil {
		return nil, err
	}
	if v.around.ReadsLike(expected) {
		r.Output = v.Output
		return r, failure
	}
	if r.in.Records == nil && !v.hasTerms() && v.pruning == nil { // these footers do not depend on the stored types
		v.ofParquet = r.in
	}
	return v.readFooters(ctx)
}

// borrow makes the columns of some neighbours those that the rows must fit.
func (v *surveyor) borrow(ctx context.Context, from *neighbours.Choice) (err error) {
	v.Output.Footers = nil
	if v.Output.Dataset, err = from.Stored(ctx); v.Output.Dataset != nil {
		v.Output.Dataset.HasDeletes = v.Job.DeleteWhere != ""
		v.Output.Footers = footers.OfDataset(v.FS, v.Job, v.Output.Dataset)
	}
	return err
}

// WithComparison returns the survey with the notes about the neighbours of its output, if it can have any.
func (s *Survey) WithComparison(ctx context.Context) (*Survey, error) {
	if s.around == nil {
		return s, nil
	}
	found, err := s.around.Check(ctx, s.Rows(), s.purpose)
	next := s.WithNotes(found.Notes...)
	next.Schema = new(*s.Schema)
	next.Schema.Categories = found.Categories
	var blank []string
	if in := s.Schema.Input; in.IsText() && s.Job.Schema == "" {
		blank = lists.Filter(in.Records.Blank, func(name string) bool { return !in.InPaths(name) })
	}
	void := lists.Of(lists.Filter(unify.Fields(s.Schema.Columns), filemeta.IsNull), schema.Node.Name)
	return next.WithBlankColumns(blank, "string").WithBlankColumns(void, "void"), err
}

// WithBlankColumns returns the survey with a note on those of some new columns without a value that it has to store with
// a type which later neighbours may not be able to follow.
func (s *Survey) WithBlankColumns(names []string, typ string) *Survey {
	if s.around == nil || formats.IsText(s.Job.Format) {
		return s
	}
	sc := s.Schema
	names = lists.Filter(names, func(name string) bool {
		at := sc.Columns.Root().FieldIndexByName(name)
		return at >= 0 && contract.TypeName(sc.Columns.Root().Field(at)) == typ &&
			(sc.Dataset == nil || !sc.Dataset.Knows(name)) && !slices.Contains(s.Job.Partitioning().Dropped(), name)
	})
	if len(names) == 0 {
		return s
	}
	return s.WithNotes(model.CodeInferredType.Notef("no value was found for column %s, so it is stored as %s: for "+
		"another type, use an option such as --type %s, or convert these files when a later job asks for it",
		model.NameSome(lists.Of(names, strconv.Quote)), typ, quote.Word(coltype.Text(names[0], "double"))))
}
