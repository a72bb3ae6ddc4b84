package compact

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/clustering"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// read sets the snapshot, with the bounds of the clustering columns. Those of a Delta table are the default of the job.
func (t *tableSelection) read(ctx context.Context, selector table.Selector) (err error) {
	o := table.ReadOptions{Mode: t.job.Operation(), StatsOf: t.job.ClusterBy, DeletesFiles: t.job.DeletesFiles()}
	if len(o.StatsOf) == 0 { // a selector drops the bounds
		o.Select = selector
	}
	t.snapshot, err = t.opened.Read(ctx, o)
	if err != nil || len(t.job.ClusterBy) > 0 || len(t.snapshot.ClusterBy) == 0 {
		return err
	}
	var columns []string
	for _, id := range t.snapshot.ClusterBy {
		_, path := table.Find(t.snapshot.Fields, id)
		if len(path) > 1 {
			t.notes = append(t.notes, model.CodeRowOrder.Notef("files are merged but not clustered, because the table's "+
				"clustering column %s is nested", strings.Join(path, ".")))
			return nil
		}
		columns = append(columns, path[0])
	}
	t.job = withClustering(t.job, columns)
	return t.read(ctx, selector)
}

// findBounds gives each file the bounds of the clustering columns. They come from the metadata, as those of a query do.
func (t *tableSelection) findBounds() error {
	for _, name := range t.job.ClusterBy {
		sc, err := tableschema.Job(t.output.Fields)
		if err != nil {
			return err
		}
		keyer, err := order.NewKeyer(sc, []string{name})
		if err != nil {
			return cannotCluster(err)
		}
		field := table.Leaves(t.output.Fields)[keyer.Leaves()[0]]
		for i := range t.files {
			f := &t.files[i]
			f.bounds = append(f.bounds, boundsIn(f.entry, field, keyer))
		}
	}
	return nil
}

func boundsIn(f *table.File, field *table.Field, keyer *order.Keyer) clustering.Bounds {
	i := slices.IndexFunc(f.Stats, func(s table.Stats) bool { return s.ID == field.ID })
	if i < 0 {
		return clustering.Bounds{}
	}
	s := &f.Stats[i]
	lo, errLo := tableschema.Plain(field.Type, s.Lower)
	hi, errHi := tableschema.Plain(field.Type, s.Upper)
	if lo == nil || hi == nil || errors.Join(errLo, errHi) != nil {
		return clustering.Bounds{Known: s.Nulls > 0 && s.Nulls == f.Rows}
	}
	if field.Type.Kind == table.String { // Delta's reader adds this byte, since the text may be cut
		hi = bytes.TrimSuffix(hi, []byte{0xff})
	}
	return clustering.Bounds{Known: true, Lo: keyer.Bound(lo), Hi: keyer.Bound(hi)}
}

// cluster extends the decision about the usable files of a partition, if the job clusters.
func (t *tableSelection) cluster(c layout.Compaction, usable []int, sized []layout.File) layout.Compaction {
	if len(t.job.ClusterBy) == 0 {
		return c
	}
	return clustering.Choose(c, t.forClustering(usable, sized), int64(t.job.TargetFileSize))
}

// clusterSettled is cluster for a partition that would otherwise wait for a pause, which a stream never makes.
func (t *tableSelection) clusterSettled(c layout.Compaction, usable []int, sized []layout.File) layout.Compaction {
	if len(t.job.ClusterBy) == 0 {
		return c
	}
	quiet, _ := t.job.QuietTime()
	settledAt := lists.Of(usable, func(i int) time.Time { return t.addedAt(&t.files[i]).Add(quiet) })
	isRecent := func(at int) bool { return settledAt[at].After(t.now) }
	files := t.forClustering(usable, sized)
	for at := range files {
		if files[at].Layer == "" && isRecent(at) {
			t.expectAt(settledAt[at])
		}
	}
	c = clustering.ChooseSettled(c, files, isRecent, int64(t.job.TargetFileSize))
	for _, at := range c.Chosen {
		if files[at].Layer == "" && settledAt[at].Before(c.Since) {
			c.Since = settledAt[at]
		}
	}
	return c
}

func (t *tableSelection) forClustering(usable []int, sized []layout.File) []clustering.File {
	goal := goalOf(&t.job)
	lacksRows := slices.ContainsFunc(usable, func(i int) bool { return t.files[i].entry.Rows < 0 })
	files := make([]clustering.File, len(usable))
	for at, i := range usable {
		f := &t.files[i]
		files[at] = clustering.File{File: sized[at], Rows: f.entry.Rows, Layer: goal.LayerOf(f.entry.Location),
			Bounds: f.bounds}
		if lacksRows { // only their ratios matter
			files[at].Rows = f.entry.Bytes
		}
	}
	return files
}
