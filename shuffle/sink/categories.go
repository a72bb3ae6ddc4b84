package sink

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// category is a leaf whose dictionaries the plan specifies. Pieces have dictionaries of the values that they use, or
// none, so the chunks of a row group are coded again before they are written.
type category struct {
	*model.Category
	leaf int
	// listed makes dictionaries that begin with Values, and own those with the values of the chunk only.
	listed, own *block.Recoder
}

// findCategories returns the categories of the plan that the files have.
func (w *Writer) findCategories() (all []category) {
	conf := &w.cfg.Conf
	o := block.Options{Codec: w.codec, Level: conf.Spec.CompressionLevel, Buffers: w.cfg.Buffers}
	for i := range conf.Categories {
		c := &conf.Categories[i]
		for leaf, column := range w.leaves {
			if slices.Equal(column.ColumnPath(), c.Path) {
				all = append(all, category{Category: c, leaf: leaf, listed: block.NewRecoder(column, o, c.Values),
					own: block.NewRecoder(column, o, nil)})
			}
		}
	}
	return all
}

// recode replaces the chunks of categories.
func (a *assembler) recode(chunks []block.Chunk) error {
	return a.crew.Each(len(a.w.categories), func(i int) error {
		c := &a.w.categories[i]
		old := &chunks[c.leaf]
		if c.accepts(old) {
			return nil
		}
		chunk, err := a.recoded(c, old)
		if err != nil {
			return err
		}
		old.Recycle(a.w.cfg.Buffers)
		*old = chunk
		return nil
	})
}

// maxPlainBytes is the size from which the PLAIN pages of a chunk do not become one dictionary page, if readers accept
// them.
const maxPlainBytes = 8 << 20

// accepts reports whether a chunk is written unchanged.
func (c *category) accepts(chunk *block.Chunk) bool {
	if len(c.Values) > 0 {
		return false
	}
	isPlain := func(p block.Page) bool { return p.Encoding == parquet.Encodings.Plain }
	large := chunk.UncompressedSize() > maxPlainBytes && slices.ContainsFunc(chunk.DataPages(), isPlain)
	return chunk.Nulls == chunk.Levels || (large && c.Limit == 0 && !c.Ordered)
}

// recoded returns a chunk with the dictionary of a category. The plan does not know the values of a query's result, so
// it is an error of the user if they do not fit the dataset.
func (a *assembler) recoded(c *category, old *block.Chunk) (block.Chunk, error) {
	chunk, added, err := c.listed.Recode(old)
	chunk.OwnCategories = c.Pandas && (c.Differs || len(added) > 0)
	if err != nil {
		return chunk, err
	}
	out, column := a.w.cfg.Conf.Out, a.w.leaves[c.leaf].Path()
	if c.Ordered && len(added) > 0 {
		chunk.Recycle(a.w.cfg.Buffers)
		return chunk, model.Failf(model.ReasonUser,
			"column %q has ordered categories in %s, and the value %.100q has no place in their order: write only these categories, or choose another --out",
			column, out, model.Value(added[0]))
	}
	if c.Limit == 0 || int64(len(c.Values)+len(added)) <= c.Limit {
		return chunk, nil
	}
	chunk.Recycle(a.w.cfg.Buffers)
	chunk, added, err = c.own.Recode(old)
	chunk.OwnCategories = c.Pandas
	if err != nil || int64(len(added)) <= c.Limit {
		return chunk, err
	}
	chunk.Recycle(a.w.cfg.Buffers)
	return chunk, model.Failf(model.ReasonUser,
		"column %q has categories in %s whose index holds %d values, and the new rows have more, so that pandas could "+
			"not read the dataset: run `%s`, which makes the index wider, and then this job again",
		column, out, c.Limit, model.Command("sluice compact "+layout.Quote(out)+" --unify"))
}
