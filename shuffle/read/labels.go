package read

import (
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/partition"
)

// labels finds the partitions of the rows that were collected from a band.
type labels struct {
	dec     page.Decoder
	batches block.Batches

	keys []model.PartitionKey // by id
	// Both have id + 1. Labels without a path need no hash table.
	byDistance []uint32
	byText     map[string]uint32

	ids           []uint32 // of each row
	order, starts []uint32
}

// labelRows is the number of labels that are decoded at a time. They stay in the processor's cache.
const labelRows = 8 << 10

var errLabel = errors.New("a row belongs to no partition of its band")

func newLabels(width int) *labels {
	return &labels{byDistance: make([]uint32, width), byText: map[string]uint32{}}
}

// add reads the labels of a piece of the band that begins with the bucket first.
func (l *labels) add(first uint32, p *block.Piece) error {
	chunk := &p.Chunks[len(p.Chunks)-1]
	return block.DecodeBatches(&l.dec, partition.PathLeaf, chunk, &l.batches, labelRows, func(v *vector.Vector) error {
		for row := range v.Rows {
			label := v.Values.At(row)
			distance, path, ok := partition.ReadLabel(label, len(l.byDistance))
			if !ok {
				return errLabel
			}
			id := l.byDistance[distance]
			if len(path) > 0 {
				id = l.byText[string(label)]
			}
			if id == 0 {
				l.keys = append(l.keys, model.PartitionKey{Bucket: first + distance, Path: string(path)})
				id = uint32(len(l.keys))
				if len(path) > 0 {
					l.byText[string(label)] = id
				} else {
					l.byDistance[distance] = id
				}
			}
			l.ids = append(l.ids, id-1)
		}
		return nil
	})
}

// take returns the partitions in their order, each with its rows, and begins again. The rows are valid until the next
// call.
func (l *labels) take() (keys []model.PartitionKey, rows [][]uint32) {
	l.order, l.starts = partition.Group(l.ids, len(l.keys), l.order, l.starts)
	keys = slices.SortedFunc(slices.Values(l.keys), model.PartitionKey.Compare)
	rows = make([][]uint32, len(keys))
	for id, key := range l.keys {
		at, _ := slices.BinarySearchFunc(keys, key, model.PartitionKey.Compare)
		rows[at] = l.order[l.starts[id]:l.starts[id+1]]
	}
	l.keys, l.ids = l.keys[:0], l.ids[:0]
	clear(l.byDistance)
	clear(l.byText)
	return keys, rows
}
