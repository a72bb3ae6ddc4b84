// Package widen fits the columns of a job to the dataset to which it adds files, and gives columns of the dataset other
// types where the job may: the types of their first values, those that the user has given, and with --widen wider ones.
//
// Fit stands between the two functions of package schemas. It reads the footers of the dataset (package footers) and
// the values that may not fit (package sample). The files that have an old type become a part of the input, and the
// publication replaces them.
package widen

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// widening is the state of Fit.
type widening struct {
	schemas.Options // Dataset gets the new types
	fs              vfs.FS
	own             *schemas.Columns
	datasetFooters  *footers.DatasetFooters
	old             *footers.Input         // the result of datasetFooters; nil until a column needs it
	oldTypes        map[string]schema.Node // of the columns that get another type
	named           map[string]bool        // the columns in which a union gets the names of its branches
	recoded         Recoded
}

// Recoded describes the columns of a dataset whose categories change, so that all files with them are written again.
type Recoded struct {
	Columns []string
	// Changes has a text for each reason.
	Changes []string
}

// Fit returns the columns with which a job adds its rows to o.Dataset, whose footers are datasetFooters.
func Fit(ctx context.Context, fsys vfs.FS, o schemas.Options, datasetFooters *footers.DatasetFooters,
	own *schemas.Columns, recoded Recoded) (*schemas.Fit, error) {
	w := &widening{Options: o, fs: fsys, own: own, datasetFooters: datasetFooters, oldTypes: map[string]schema.Node{},
		recoded: recoded}
	fitted, notes, err := w.fit(ctx)
	if other, ok := errors.AsType[*contract.OtherType](err); ok {
		return nil, w.AdviseType(err, other.Column, own.ToAdd.Schema)
	}
	if err != nil {
		return nil, err
	}
	fit := &schemas.Fit{Schema: fitted, Input: own.Input, Notes: notes}
	movesOrRecodes := len(w.Dataset.MovedColumns())+len(recoded.Columns) > 0
	if movesOrRecodes && !o.OneOfMany {
		if w.old, err = datasetFooters.Read(ctx); err != nil {
			return nil, err
		}
	}
	hasOldFiles := (movesOrRecodes || len(w.oldTypes) > 0) && w.old != nil && len(w.old.Files) > 0
	if hasOldFiles && !o.OneOfMany && existing.CannotRewrite(o.Job, w.Dataset) == "" {
		if fit.Input, fit.Rewritten, err = w.addOldFiles(fitted); err != nil {
			return nil, err
		}
		if len(fit.Input.Files) == len(own.Input.Files)+len(w.old.Files) {
			if _, fit.Notes, err = existing.Rewritten(w.Dataset).Fit(own.ToAdd, o.Job.Partitioning(), w.Contract()); err != nil {
				return nil, err
			}
		}
	}
	if w.Job != o.Job {
		fit.Job = w.Job
	}
	fit.Dataset = w.Dataset
	return fit, nil
}

// fit does the same as DataSet.Fit, and changes the types of the dataset as far as the job may.
func (w *widening) fit(ctx context.Context) (*schema.Schema, model.Notes, error) {
	if w.Dataset.IsLent() {
		return w.fitNeighbours(ctx)
	}
	if err := w.nameBranches(ctx); err != nil {
		return nil, nil, err
	}
	if err := w.applyGivenTypes(ctx); err != nil {
		return nil, nil, err
	}
	if w.Purpose == schemas.ForResult {
		if err := w.applyResultTypes(ctx); err != nil {
			return nil, nil, err
		}
	}
	if w.Purpose == schemas.ForResult || existing.CannotRewrite(w.Job, w.Dataset) != "" {
		return w.Dataset.Fit(w.own.ToAdd, w.Job.Partitioning(), w.Contract())
	}
	for {
		fitted, notes, misfits, err := w.tryFit(ctx)
		if err != nil {
			return nil, nil, err
		}
		for _, column := range slices.Sorted(maps.Keys(misfits)) {
			if err := w.widen(ctx, column, misfits[column]); err != nil {
				return nil, nil, err
			}
		}
		if len(misfits) == 0 {
			return fitted, notes, nil
		}
	}
}

// tryFit is DataSet.Fit with a failure for each column that has a value which does not fit.
func (w *widening) tryFit(ctx context.Context) (_ *schema.Schema, _ model.Notes, misfits map[string]error, _ error) {
	fitted, notes, err := w.Dataset.Fit(w.own.ToAdd, w.Job.Partitioning(), w.Contract())
	if other, ok := errors.AsType[*contract.OtherType](err); ok {
		return nil, nil, map[string]error{other.Column: err}, nil
	}
	if err == nil {
		misfits, err = w.findMisfits(ctx, fitted)
	}
	return fitted, notes, misfits, err
}

// applyGivenTypes applies the option type to the columns of the dataset, or refuses it.
func (w *widening) applyGivenTypes(ctx context.Context) error {
	for _, option := range w.Job.GivenTypes() {
		name := option.Column
		old, at := w.Dataset.Column(name), w.own.ToAdd.Schema.Root().FieldIndexByName(name)
		if old == nil || at < 0 || w.Dataset.Text() || slices.Contains(w.Job.Partitioning().Dropped(), name) {
			continue
		}
		given, err := existing.Given(old, w.own.ToAdd.Schema.Root().Field(at))
		if err != nil {
			return err
		}
		changes, converts := changedLeaves(old, given, nil)
		if !changes {
			continue
		}
		if existing.CannotRewrite(w.Job, w.Dataset) == "" {
			valueless, err := w.datasetFooters.Valueless(ctx, w.Dataset, w.own.ToAdd.Schema)
			if err != nil {
				return err
			}
			changes, converts = changedLeaves(old, given, valueless)
		}
		mayConvert := converts && w.Job.Widen && w.Dataset.Format == model.FormatParquet
		if changes && !mayConvert {
			return w.refuseType(option, old, converts)
		}
		if err := w.retype(ctx, old, given); err != nil {
			return err
		}
	}
	return nil
}

// changedLeaves reports whether a column gets another type for a leaf that is not in valueless, and whether the values
// of all such leaves can be converted.
func changedLeaves(old, given schema.Node, valueless existing.Valueless) (changes, converts bool) {
	converts = true
	_, err := unify.Blend(old, given, func(a, b schema.Node) schema.Node {
		isJSONForVariant := parquet.IsVariant(a) && contract.TypeName(b) == "json"
		if !valueless.All(a) && !isJSONForVariant && contract.TypeName(a) != contract.TypeName(b) {
			changes = true
			converts = converts && (unify.Converts(a, b) || unify.ConvertsIfAsked(a, b))
		}
		return a
	})
	return changes || err != nil, converts && err == nil
}

// GivenTypeError is the failure of a type in the options that the dataset cannot get, whichever files the job reads.
type GivenTypeError struct{ error }

// NewGivenTypeError marks a failure as one that no single file causes.
func NewGivenTypeError(failure error) error { return &GivenTypeError{failure} }

// Unwrap returns the *model.Failure.
func (e *GivenTypeError) Unwrap() error { return e.error }

func (w *widening) refuseType(option coltype.Option, old schema.Node, converts bool) error {
	advice := "remove the option, or choose another --out"
	if converts && w.Dataset.Format == model.FormatParquet && w.Job.Glue == nil {
		advice = fmt.Sprintf("--widen --type %s converts the old values and writes their files again; or %s",
			quote.Word(option.String()), advice)
	}
	var failure error = model.Failf(model.ReasonUser,
		"type: %s: column %q is %s in the output %s, and readers need one type for all files: %s", option, old.Name(),
		contract.TypeName(old), w.Job.Out, advice)
	if !converts && len(declared.Parts(old)) > 0 { // another field than that of the option may need a type, too
		failure = w.AdviseType(failure, old.Name(), w.own.ToAdd.Schema)
	}
	return &GivenTypeError{failure}
}

// retype gives a column of the dataset another type.
func (w *widening) retype(ctx context.Context, old, with schema.Node) (err error) {
	if w.old, err = w.datasetFooters.Read(ctx); err != nil {
		return err
	}
	w.oldTypes[old.Name()] = old
	w.Dataset, err = w.Dataset.Retyped(old.Name(), with)
	return err
}

// fill gives the leaves of a column that have no value in the dataset the types that they have in the job. refusal is
// the error if there are none.
func (w *widening) fill(ctx context.Context, old schema.Node, refusal error) error {
	at := parquet.FieldIndex(w.own.ToAdd.Schema.Root(), old.Name())
	if at < 0 || !w.Dataset.EmptyLeaves().Any(old) {
		return refusal
	}
	valueless, err := w.datasetFooters.Valueless(ctx, w.Dataset, w.own.ToAdd.Schema)
	if err != nil {
		return err
	}
	filled, err := unify.Blend(old, w.own.ToAdd.Schema.Root().Field(at), func(a, b schema.Node) schema.Node {
		if _, null := b.LogicalType().(schema.NullLogicalType); valueless[a] && !null {
			return b
		}
		return a
	})
	if err != nil {
		return refusal
	}
	if changes, _ := changedLeaves(old, filled, nil); !changes {
		return refusal
	}
	return w.retype(ctx, old, filled)
}

// widen gives a column of the dataset the type that can store its values and those of the job. refusal is the error if
// there is none.
func (w *widening) widen(ctx context.Context, column string, refusal error) (err error) {
	old := w.Dataset.Column(column)
	_, retyped := w.oldTypes[column]
	if retyped || old == nil || w.Job.GivenTypes().Names(column) {
		return refusal
	}
	if !w.Job.Widen {
		return w.fill(ctx, old, refusal)
	}
	if w.old, err = w.datasetFooters.Read(ctx); err != nil {
		return err
	}
	joined, err := unify.Keep(unify.Input{Schema: w.own.ToAdd.Schema}, []string{column})
	if err != nil {
		return err
	}
	others := "this job"
	if joined.Schema.NumColumns() == 0 {
		others = "other files of the dataset"
	}
	for i := range w.old.Kinds {
		k := &w.old.Kinds[i]
		valueless, err := k.RetypableLeaves(w.own.ToAdd.Schema)
		if err != nil {
			return err
		}
		part, err := unify.Keep(unify.Input{Schema: k.Schema, Empty: valueless}, []string{column})
		if err != nil {
			return err
		}
		both, err := unify.Join(part, joined)
		if diff := new(parquet.Mismatch); errors.As(err, &diff) {
			failure := model.Failf(model.ReasonUser,
				"widen: column %q is %s in %s, and %s in %s: no type can store the values of both; %s",
				diff.Column, diff.A, w.old.Files[k.FirstFile].Path, diff.B, others, w.Dataset.Contract().Advice(column, joined.Schema, w.Contract()))
			return w.AdviseType(failure, column, w.own.ToAdd.Schema)
		}
		if err != nil {
			return err
		}
		joined = both.Input
	}
	return w.retype(ctx, old, joined.Schema.Root().Field(0))
}
