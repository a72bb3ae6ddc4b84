package write

import (
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// Readers take the categories of a column, and their order, from its dictionary pages. So a chunk that is written again
// gets the entries of the old dictionary, in their order. If its row group loses rows, it gets only the entries that
// the other rows use, unless readers need the whole list.

// keptCategory is a leaf with categories in a plain file that is written again.
type keptCategory struct {
	filemeta.Category
	// whole reports that the list is a part of the type: an order cannot be derived from parts of it, and fastparquet
	// reads all its files with one dictionary.
	whole bool
}

// keptCategories returns the leaves of a file whose dictionaries readers depend on.
func keptCategories(f *parquet.File) map[int]keptCategory {
	// The key names the first writer, also after Sluice has written the file again.
	pandas := f.KeyValue().FindValue("pandas")
	shared := strings.Contains(f.CreatedBy(), "fastparquet") || (pandas != nil && strings.Contains(*pandas, "fastparquet"))
	all := map[int]keptCategory{}
	for _, c := range filemeta.Categories(f.Schema(), f.KeyValue()) {
		if c.NeedsDictionary() {
			all[c.Leaf] = keptCategory{Category: c, whole: c.Ordered || shared}
		}
	}
	return all
}

// maxCategoryBytes is the size from which the PLAIN pages of a chunk do not become one dictionary page, if readers
// accept them.
const maxCategoryBytes = 8 << 20

// withCategories returns a chunk with rows of g as it is written. It takes ownership of c.
func (d *replacer) withCategories(g *rowGroup, leaf int, c block.Chunk) (_ block.Chunk, err error) {
	k, isCategory := d.categories[leaf]
	if !isCategory {
		return c, nil
	}
	_, untouched := g.Leaves.(storedGroup)
	isPlain := func(p block.Page) bool { return p.Encoding == arrowparquet.Encodings.Plain }
	large := c.UncompressedSize() > maxCategoryBytes && slices.ContainsFunc(c.DataPages(), isPlain)
	hasList := k.whole && d.old.File.RowGroup(g.Index).Leaves[leaf].HasDict
	if !hasList && (large || c.Nulls == c.Levels) {
		return c, nil
	}
	entries, _, err := d.old.File.DictionaryEntries(g.Index, leaf, d.chunkLimit())
	if err != nil {
		return c, err
	}
	column, listed := d.out.Column(leaf), len(entries)
	if !k.whole && !untouched {
		used := map[string]bool{}
		if err := block.EachValue(column, &c, func(v []byte) { used[string(v)] = true }); err != nil {
			return c, err
		}
		entries = slices.DeleteFunc(entries, func(v []byte) bool { return !used[string(v)] })
	}
	defer c.Recycle(d.Buffers)
	if err := block.Revise(column, d.encoding, &c); err != nil { // the new pages get the bounds of these
		return block.Chunk{}, err
	}
	coded, added, err := block.NewRecoder(column, d.encoding, entries).Recode(&c)
	differs := len(entries) < listed || len(added) > 0 || !d.old.File.RowGroup(g.Index).Leaves[leaf].AllDict
	coded.Final, coded.OwnCategories = true, k.Pandas && differs
	return coded, err
}
