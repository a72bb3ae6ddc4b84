package ndjson

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/model"
)

// A JSON file is read like the earlier files of its dataset if it has their field with the rows, or their dates.

// hasList reports whether a text begins with an object that has a list in a field.
func hasList(b []byte, field string) bool {
	s := scanner{b: b, maxNesting: maxDepth, nan: true}
	if field == "" || s.peek() != '{' {
		return false
	}
	return errors.Is(s.object(func(name []byte) error {
		if string(name) == field && s.peek() == '[' {
			return errFound
		}
		_, err := s.skip()
		return err
	}), errFound)
}

// patterns finds the strings that match the patterns which an earlier job was given.
type patterns struct {
	textvalue.Formats
	dates, timestamps bool // a string matches
}

func (p *patterns) add(b []byte) {
	if p.Date != nil && !p.dates {
		_, _, p.dates = p.Date.Match(b)
	}
	if p.Timestamp != nil && !p.timestamps {
		_, _, p.timestamps = p.Timestamp.Match(b)
	}
}

// sample reads the sample of a file, and again if the forms of earlier jobs change how it is read.
func (in *inference) sample(ctx context.Context, src record.Source) error {
	known := &in.limits.Feed.Known
	in.options.KnownRows = known.JSONRows
	given := in.options.DateFormat+in.options.TimestampFormat != ""
	if !given {
		if err := in.earlier.SetPatterns(known.Given.DateFormat, known.Given.TimestampFormat); err != nil {
			return err
		}
	}
	if err := in.fileInBatches(ctx, src); err != nil {
		return err
	}
	again := inference{options: in.options, limits: in.limits}
	again.table.Limit = in.table.Limit
	again.rowsOfOtherFiles, again.frameIsRow = in.rowsOfOtherFiles, in.frameIsRow
	if in.listless && in.dialect.Rows == "" && known.JSONRows != "" { // a page without rows
		again.rowsOfOtherFiles = known.JSONRows
	} else if !in.earlier.dates && !in.earlier.timestamps {
		return nil
	}
	if in.earlier.dates {
		again.options.DateFormat = known.Given.DateFormat
	}
	if in.earlier.timestamps {
		again.options.TimestampFormat = known.Given.TimestampFormat
	}
	*in = again
	err := in.file(ctx, src)
	if !given {
		in.dialect.DateFormat, in.dialect.TimestampFormat = in.options.DateFormat, in.options.TimestampFormat
	}
	return err
}

// earlierForms returns the forms of earlier jobs, as the options change them.
func (s *sampler) earlierForms() model.Forms {
	forms, o := s.limits.Feed.Known, &s.options
	forms.Given = forms.Given.With(model.GivenForms{DateFormat: o.DateFormat, TimestampFormat: o.TimestampFormat})
	if o.Rows != "" {
		forms.OpenRows = ""
	}
	return forms
}

// addForms adds the forms of a file. It refuses a page of results if earlier files that can be such pages were read as
// one row each.
func (s *sampler) addForms(forms *model.Forms, f *findings) error {
	switch {
	case f.dialect.JSON == model.JSONTables:
	case f.dialect.Rows != "":
		forms.JSONRows = f.dialect.Rows
	case f.page && f.rows == s.earlierForms().OpenRows:
		return fmt.Errorf(
			"it is a page of results, so that one job for all files would read the objects of the list %q as rows, but "+
				"each earlier file is one row of the dataset: --json-rows none reads this file in the same way; "+
				"for the objects as rows, write a new dataset from all files", f.rows)
	case f.fits && s.options.Rows == "" && !slices.Contains(s.options.Known, f.rows):
		forms.OpenRows = cmp.Or(f.rows, forms.OpenRows)
	}
	return nil
}
