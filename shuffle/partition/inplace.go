package partition

import (
	"path"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/model"
)

// sections divides the rows of a directory along its model.Curve.
type sections struct {
	*ranges
	ids []uint32 // id + 1 by section
}

func (a *Assigner) addCurves(p *model.Partitioning, input *schema.Schema) error {
	a.curves = make(map[string]*sections, len(p.Curves))
	for _, c := range p.Curves {
		r, err := newRanges(model.Partitioning{By: p.By, Grid: c.Grid, Bounds: c.Bounds}, input)
		if err != nil {
			return err
		}
		a.curves[string(c.Path)] = &sections{ranges: r, ids: make([]uint32, len(c.Bounds)+1)}
	}
	return nil
}

// curveOf returns nil if the directory of a batch is not divided.
func (a *Assigner) curveOf(src Source) *sections {
	if len(a.curves) == 0 {
		return nil
	}
	return a.curves[path.Dir(src.RelPath)]
}

// assignInPlace leaves the rows of a batch in the directory of their file, or in the file's bucket there. known are
// their sections, if these were computed before.
func (a *Assigner) assignInPlace(src Source, vecs []*vector.Vector, known, ids []uint32) {
	dir := a.kind.PathOf(src.RelPath)
	if dir == "." {
		dir = "" // the file is not in a directory of its own
	}
	c := a.curveOf(src)
	if c == nil {
		fill(ids, a.idOfPath(dir))
		return
	}
	if known == nil {
		c.numbers(vecs, ids)
	}
	copy(ids, known)
	for i, section := range ids {
		if c.ids[section] == 0 {
			c.ids[section] = a.idOfPath(model.SectionPath(dir, section)) + 1
		}
		ids[i] = c.ids[section] - 1
	}
}

func (a *Assigner) idOfPath(partition string) uint32 {
	id, ok := a.byPath[partition]
	if !ok {
		id = a.newKey(model.PartitionKey{Bucket: BucketOf(partition, a.buckets), Path: partition})
		a.byPath[partition] = id
	}
	return id
}
