package recordfile

import (
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// Arrived is a record batch that did not come from a file. The threads of a job convert different columns at the same
// time: a flat column is converted by its reader, and a nested one when one of its leaves is read for the first time.
type Arrived struct {
	Batch
	rec    arrow.RecordBatch
	lane   *arrowlane.Schema
	fields []int // by leaf
	once   []sync.Once
	errs   []error // by field
	sizes  []int64 // by leaf
}

// NewArrived retains a batch until Release. at is the place of its first row. old is nil, or a released batch of the
// same schema: its memory is reused.
func NewArrived(rec arrow.RecordBatch, lane *arrowlane.Schema, m *unify.Mapping, at unify.Place,
	old *Arrived) *Arrived {
	rec.Retain()
	a := &Arrived{rec: rec, lane: lane, Batch: Batch{Rows: rec.NumRows(), at: at, mapping: m}}
	if old != nil {
		a.leaves, a.fields = old.leaves, old.fields
	} else {
		a.leaves = Vectors(lane)
		for i := range a.leaves {
			a.fields = append(a.fields, lane.Field(i))
		}
	}
	a.once = make([]sync.Once, len(rec.Columns()))
	a.errs = make([]error, len(rec.Columns()))
	a.sizes = make([]int64, len(a.leaves))
	for i, f := range a.fields {
		a.sizes[i] = dataBytes(rec.Column(f).Data())
	}
	for _, c := range rec.Columns() {
		a.Bytes += dataBytes(c.Data())
	}
	return a
}

// dataBytes is the size of the buffers of an array.
func dataBytes(d arrow.ArrayData) (n int64) {
	for _, b := range d.Buffers() {
		if b != nil {
			n += int64(b.Len())
		}
	}
	for _, c := range d.Children() {
		n += dataBytes(c)
	}
	return n
}

// LeafBytes estimates the memory of a leaf of the wanted schema.
func (a *Arrived) LeafBytes(leaf int) int64 {
	if source := a.mapping.Source(leaf); source >= 0 {
		return a.sizes[source]
	}
	return 0
}

// Memory is about the size of the batch and of its columns if all are converted at once, as nested ones are.
func (a *Arrived) Memory() int64 { return 2*a.Bytes + a.Bytes/2 }

// arrivedReader reads a leaf of the wanted schema from one of its two other readers.
type arrivedReader struct {
	wanted unify.Reader
	flat   arrowlane.FlatReader
	nested vectorReader
}

func (r *arrivedReader) Next(maxRows int) (_ *vector.Vector, err error) {
	defer parallel.Recover(&err)
	return r.wanted.Next(maxRows)
}

// ReadLeaf is Batch.ReadLeaf. An error of a conversion, which the reader can also return, is a *model.Failure that
// names the column.
func (a *Arrived) ReadLeaf(leaf int, old unify.Reader) (_ unify.Reader, err error) {
	r, ok := old.(*arrivedReader)
	if !ok {
		r = new(arrivedReader)
	}
	r.wanted = a.mapping.Read(leaf, a.Rows, a.at, r.wanted, func(source int, _ unify.Reader) unify.Reader {
		field := a.fields[source]
		if a.lane.IsFlat(field) {
			r.flat.Begin(a.lane, a.rec, field)
			return &r.flat
		}
		err = a.convert(field)
		r.nested.all, r.nested.at = a.leaves[source], 0
		return &r.nested
	})
	return r, err
}

func (a *Arrived) convert(field int) error {
	a.once[field].Do(func() {
		var own []*vector.Vector
		for i, f := range a.fields {
			if f == field {
				a.leaves[i].Reset()
				own = append(own, a.leaves[i])
			}
		}
		a.errs[field] = func() (err error) {
			defer parallel.Recover(&err)
			return a.lane.ShredField(a.rec, field, a.leaves)
		}()
		for _, v := range own {
			v.Rows = int(a.Rows)
			v.Index()
		}
	})
	return a.errs[field]
}

// Release ends the use of the batch.
func (a *Arrived) Release() {
	a.rec.Release()
	a.rec = nil
}
