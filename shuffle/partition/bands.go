package partition

import (
	"encoding/binary"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// In a job with bands, every piece has PathLeaf as its last leaf. It contains the label of each row, from which a
// reduce task learns the row's partition: the distance of its bucket from the first one of the band as a varint, then
// its path. Distances repeat in every band, so a chunk stores them as short codes. Labels are part of the durable
// format.

func appendLabel(b []byte, distance uint32, path string) []byte {
	return append(binary.AppendUvarint(b, uint64(distance)), path...)
}

// ReadLabel returns the two parts of a label. ok is false if it is no label of a band of this width.
func ReadLabel(label []byte, width int) (distance uint32, path []byte, ok bool) {
	d, n := binary.Uvarint(label)
	if n <= 0 || d >= uint64(width) {
		return 0, nil, false
	}
	return uint32(d), label[n:], true
}

// bands puts rows into the bands of a partitioning. Whether a row is in a band depends only on its partition.
type bands struct {
	rule model.Partitioning
	own  map[string]bool // by model.Partitioning.OwnText
	ids  map[model.PartitionKey]uint32

	// Without paths, all batches have the same labels, and byNumber has the place of each partition that has occurred.
	distances *vector.Dictionary
	byNumber  []place
	// With paths, each batch has its own labels, and byPair has the places by partition number and path number.
	byPair map[uint64]place
}

// place is where the rows of a partition go.
type place struct {
	id    uint32 // + 1
	label uint32 // entry of the dictionary; 0 for a partition with pages of its own
}

func newBands(p model.Partitioning) *bands {
	b := &bands{rule: p, own: map[string]bool{}, ids: map[model.PartitionKey]uint32{}, byPair: map[uint64]place{}}
	for _, text := range p.Own {
		b.own[string(text)] = true
	}
	if len(p.PartitionBy) == 0 {
		b.byNumber = make([]place, p.NumBuckets())
		b.distances = &vector.Dictionary{N: p.Band, ID: vector.NewID()}
		for distance := range uint32(p.Band) {
			b.distances.Values.Append(appendLabel(nil, distance, ""))
		}
	}
	return b
}

// pieceOf returns the id and the key of the pieces that get the rows of a partition.
func (a *Assigner) pieceOf(k model.PartitionKey) (uint32, model.PartitionKey) {
	b := a.bands
	if len(b.own) == 0 || !b.own[b.rule.OwnText(k)] {
		k = model.PartitionKey{Bucket: model.BandOf(k.Bucket, b.rule.Band, b.rule.Parts), Path: model.BandPath}
	}
	id, ok := b.ids[k]
	if !ok {
		id = a.newKey(k)
		b.ids[k] = id
	}
	return id, k
}

// beginLabels returns the codes of the vector that Paths returns for this batch.
func (a *Assigner) beginLabels(d *vector.Dictionary, rows int) []uint32 {
	codes := make([]uint32, rows)
	a.shared.vec = &vector.Vector{Leaf: PathLeaf, Rows: rows, Values: vector.Values{Codes: codes, Dict: d}}
	return codes
}

// bandNumbers replaces partition numbers by ids.
func (a *Assigner) bandNumbers(ids []uint32) {
	labels := a.beginLabels(a.bands.distances, len(ids))
	for i, number := range ids {
		to := &a.bands.byNumber[number]
		if to.id == 0 {
			id, piece := a.pieceOf(model.PartitionKey{Bucket: number})
			*to = place{id: id + 1, label: number - piece.Bucket}
		}
		ids[i], labels[i] = to.id-1, to.label
	}
}

// bandPaths replaces path numbers by ids. numbers are the partition numbers, or nil if the paths determine them.
func (a *Assigner) bandPaths(numbers, ids []uint32) {
	d := &vector.Dictionary{N: 1}
	d.Values.Append(nil)
	labels := a.beginLabels(d, len(ids))
	clear(a.bands.byPair)
	var label []byte
	for i, path := range ids {
		pair := uint64(path)
		if numbers != nil {
			pair |= uint64(numbers[i]) << 32
		}
		to, ok := a.bands.byPair[pair]
		if !ok {
			k := model.PartitionKey{Path: a.textOf(path)}
			if numbers == nil {
				k.Bucket = BucketOf(k.Path, a.buckets)
			} else {
				k.Bucket = a.ring.Bucket(numbers[i], k.Path)
			}
			id, piece := a.pieceOf(k)
			to.id = id + 1
			if piece.Shared() {
				label = appendLabel(label[:0], k.Bucket-piece.Bucket, k.Path)
				to.label = uint32(d.N)
				d.Values.Append(label)
				d.N++
			}
			a.bands.byPair[pair] = to
		}
		ids[i], labels[i] = to.id-1, to.label
	}
}
