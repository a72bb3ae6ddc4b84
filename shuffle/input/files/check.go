package files

import (
	"cmp"
	"context"
	"errors"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
)

// check reads the chunk of an Avro file, and returns a description of the file if it is damaged. The position of f does
// not change. Text has bad records instead.
func (f *recordsFile) check() (*model.BadFile, error) {
	all := *f
	err := errors.Join(all.readAll(), all.closeReader())
	if failure := new(model.Failure); errors.As(err, &failure) && failure.Reason == model.ReasonInput {
		return badFile(f.chunk.Path, 0, err), nil
	}
	return nil, err
}

// readAll decodes all rows, and converts the values that may not fit their column.
func (f *recordsFile) readAll() error {
	for {
		g, err := f.Next(context.Background())
		if g != nil {
			err = cmp.Or(f.convert(g), err)
			g.Release()
		}
		if input.IsEnd(err) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (f *recordsFile) convert(g *input.RowGroup) error {
	for leaf := range f.opener.schema.NumColumns() {
		if !f.mapping.Checks(leaf) {
			continue
		}
		r, err := g.Leaves.ReadLeaf(leaf, nil)
		if err == nil {
			_, err = r.Next(int(g.Rows))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
