package partition

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// temporary marks the number of a name, tuple or path that is valid for one batch only, because the limit of stored
// ones is reached.
const temporary = 1 << 31

// maxLimit is the largest number of names that can be stored.
const maxLimit = temporary / 2

// PathLeaf is the additional last leaf of the pieces of shared partitions: the path of each row's partition.
var PathLeaf = schema.NewSchema(schema.MustGroup(schema.NewGroupNode("shared", parquet.Repetitions.Required,
	schema.FieldList{
		schema.MustPrimitive(schema.NewPrimitiveNode("path", parquet.Repetitions.Required, parquet.Types.ByteArray, -1, -1)),
	}, -1))).Column(0)

// shared has the shared partitions, which contain rows of many values, and the paths of such rows in a batch.
type shared struct {
	ids    map[uint32]uint32 // by bucket or group
	own    int               // see Assigner.Group
	groups int

	rows    int
	vec     *vector.Vector    // of the batch; nil if no row is in a shared partition
	entries map[uint64]uint32 // entry of vec's dictionary by path number and, with groups, partition number
	buckets []uint32          // by entry: its group, its bucket, or that of number 0 if numbers share it
}

// Group limits the partitions of their own to own, also those without a path, and puts the rows of all other partitions
// into a number of groups, which are shared partitions. Their number does not depend on that of the buckets, so that a
// map task can have any number of partitions. Paths then returns the text of a key for each row; see GroupedKey.
//
// Only a task that writes files by itself can use groups: in a map output, a shared partition contains one bucket.
func (a *Assigner) Group(own, groups int) { a.shared.own, a.shared.groups = max(own, 1), groups }

// GroupedKey returns the key of a partition from its text in Paths: the number in big-endian order, then the path.
func GroupedKey(text string) (model.PartitionKey, error) {
	if len(text) < 4 {
		return model.PartitionKey{}, model.Failf(model.ReasonCorruption, "the text %q of a partition key is too short",
			model.Value(text))
	}
	return model.PartitionKey{Bucket: binary.BigEndian.Uint32([]byte(text)), Path: text[4:]}, nil
}

func groupedText(k model.PartitionKey) string {
	return string(append(binary.BigEndian.AppendUint32(nil, k.Bucket), k.Path...))
}

func (s *shared) begin(rows int) {
	s.rows = rows
	s.vec = nil
	clear(s.entries)
}

// noPath is the path number of rows without a path.
const noPath = math.MaxUint32

// textOf returns the path of a number, which may be a temporary one.
func (a *Assigner) textOf(path uint32) string {
	switch {
	case path == noPath:
		return ""
	case path < temporary:
		return a.path(path)
	}
	return a.join(len(a.dirs)-1, path)
}

// entry returns the index of a path in the batch's dictionary. number is the partition number, if the path does not
// determine it.
func (a *Assigner) entry(path uint32, number *uint32) uint32 {
	s := &a.shared
	if s.vec == nil {
		if s.ids == nil {
			s.ids, s.entries = map[uint32]uint32{}, map[uint64]uint32{}
		}
		d := &vector.Dictionary{}
		d.Values.Append(nil) // for rows in partitions of their own
		d.N = 1
		s.vec = &vector.Vector{Leaf: PathLeaf, Rows: s.rows, Values: vector.Values{Codes: make([]uint32, s.rows), Dict: d}}
		s.buckets = append(s.buckets[:0], 0)
	}
	entry := uint64(path)
	if number != nil && s.groups > 0 {
		entry |= uint64(*number) << 32
	}
	e, ok := s.entries[entry]
	if !ok {
		text := a.textOf(path)
		var bucket uint32
		switch {
		case number == nil:
			bucket = BucketOf(text, max(a.buckets, 1))
		case s.groups > 0:
			bucket = a.ring.Bucket(*number, text)
		default:
			bucket = a.ring.Bucket(0, text)
		}
		if s.groups > 0 {
			text = groupedText(model.PartitionKey{Bucket: bucket, Path: text})
			bucket = BucketOf(text, s.groups)
		}
		d := s.vec.Values.Dict
		e = uint32(d.N)
		d.Values.Append([]byte(text))
		d.N++
		s.buckets = append(s.buckets, bucket)
		s.entries[entry] = e
	}
	return e
}

// share assigns a row to the shared partition of its bucket or group, and returns the id of that partition. number is
// the partition number, if the path does not determine it.
func (a *Assigner) share(row int, path uint32, number *uint32) uint32 {
	e := a.entry(path, number)
	a.shared.vec.Values.Codes[row] = e
	bucket := a.shared.buckets[e]
	if number != nil && a.shared.groups == 0 {
		bucket = a.ring.After(bucket, *number)
	}
	return a.sharedID(bucket)
}

// sharedID returns the id of the shared partition of a bucket or group.
func (a *Assigner) sharedID(bucket uint32) uint32 {
	id, ok := a.shared.ids[bucket]
	if !ok {
		id = a.newKey(model.PartitionKey{Bucket: bucket, Path: model.SharedPath})
		a.shared.ids[bucket] = id
	}
	return id
}

// Paths returns a vector of PathLeaf for the last batch: the path of every row in a shared partition, and "" for the
// other rows. It is nil if there are no shared partitions in the batch. It belongs to the caller. With bands it has
// the labels of the rows.
func (a *Assigner) Paths() *vector.Vector { return a.shared.vec }
