package arrange

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
)

// NewSeparator returns an arranger for Separate. It sorts the rows of a partition if map tasks would have done so.
func NewSeparator(conf model.JobConf, out *schema.Schema, o block.Options) (*Arranger, error) {
	if !conf.SortsRuns() {
		conf.SortBy, conf.SortOrders = nil, nil
	}
	conf.Partitioning = model.Partitioning{}
	a, err := New(&conf, out, o, new(parallel.Spares[block.Collected]))
	if err == nil {
		a.separates = true
	}
	return a, err
}

// Separate returns new pieces for each of some groups of rows, of at most PieceRows. The rows are numbered through all
// pieces, and no group is empty. Leaves after those of the output are left out.
func (a *Arranger) Separate(crew *parallel.Crew, pieces []*block.Piece, groups [][]uint32) ([][]*block.Piece, error) {
	sorts := a.keyer.Columns() > 0
	if sorts {
		if err := a.readKeys(pieces); err != nil {
			return nil, err
		}
	}
	a.rows = a.rows[:0]
	var all []*block.Piece
	byGroup := make([][]*block.Piece, len(groups))
	for g, rows := range groups {
		start := len(a.rows)
		a.rows = append(a.rows, rows...)
		if sorts {
			a.sorter.SortWith(crew, &a.keys, a.rows[start:])
		}
		n := int((int64(len(rows))-1)/a.PieceRows + 1)
		byGroup[g] = a.emptyPieces(start, len(rows), n, sorts)
		all = append(all, byGroup[g]...)
	}
	if err := a.fillAll(crew, pieces, all); err != nil {
		return nil, err
	}
	return byGroup, nil
}
