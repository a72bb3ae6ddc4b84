package sink

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// writtenColumns returns the columns of the files for those of the pieces: the cells of a copied column take the place
// of its values. sources has the leaf of the pieces for each leaf of the files; it is nil if they are the same.
func writtenColumns(pieces *schema.Schema, copied []model.CopiedColumn) (_ *schema.Schema, sources []int, err error) {
	if len(copied) == 0 {
		return pieces, nil, nil
	}
	files, sources, err := parquet.Project(pieces, lists.Of(copied, model.CopiedColumn.Cells))
	if err != nil {
		return nil, nil, err
	}
	for _, c := range copied {
		cells := parquet.LeafIndex(pieces, c.Cells())
		leaves := files.NumColumns()
		if files, err = unify.Replace(files, c.Name, pieces.Column(cells).SchemaNode()); err != nil {
			return nil, nil, err
		}
		at := parquet.LeafIndex(files, c.Name)
		sources = slices.Replace(sources, at, at+1+leaves-files.NumColumns(), cells) // a nested column has several leaves
	}
	return files, sources, nil
}

// written returns a piece with the leaves of the files.
func (r *records) written(p Piece) Piece {
	if r.sources == nil {
		return p
	}
	all := p.Chunks
	p.Piece = new(*p.Piece)
	p.Chunks = nil
	for _, leaf := range r.sources {
		p.Chunks = append(p.Chunks, all[leaf])
	}
	return p
}
