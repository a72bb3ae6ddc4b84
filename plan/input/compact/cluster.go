package compact

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/clustering"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// withClustering returns a job that clusters by some columns. A single column means a sort.
func withClustering(job compiled.Job, columns []string) compiled.Job {
	job.ClusterBy = lists.Of(columns, strings.TrimSpace)
	if len(columns) == 1 {
		job.SortWithin = slices.Concat(job.ClusterBy, lists.Without(job.SortWithin, job.ClusterBy))
	}
	return job
}

func goalOf(job *compiled.Job) clustering.Goal {
	return clustering.Goal{Columns: job.ClusterBy, TargetBytes: int64(job.TargetFileSize)}
}

// MarkClustered returns the UUID for the files of a job. If it is a compaction that clusters, the next one finds that
// in the UUID.
func MarkClustered(job *compiled.Job, uuid string) string {
	if !job.InPlace() || len(job.ClusterBy) == 0 {
		return uuid
	}
	return goalOf(job).Mark(uuid)
}

// ClusterError is why an output cannot be clustered by the columns of a job.
type ClusterError struct{ error }

func (e ClusterError) Unwrap() error { return e.error }

func cannotCluster(cause error) error {
	return model.Failf(model.ReasonUser, "cluster_by: %w; name columns that are stored in the files, and no partition "+
		"columns", ClusterError{cause})
}

// boundsOf returns the bounds of the clustering columns in a file. A column that it lacks has only nulls.
func boundsOf(f *parquet.File, columns []string) []clustering.Bounds {
	return lists.Of(columns, func(name string) clustering.Bounds {
		s, err := spanOf(f, name)
		return clustering.Bounds{Known: err != nil || s.column != "", Lo: s.lo, Hi: s.hi}
	})
}

// checkClustering refuses a directory that cannot be clustered, also if no file is due.
func (s *Selection) checkClustering(job *compiled.Job) (err error) {
	if len(job.ClusterBy) == 0 {
		return nil
	}
	if s.buckets != model.PartitionDirectory {
		cause := fmt.Errorf("the names of the files in %s show buckets, whose rows must stay apart", job.Out)
		return model.Failf(model.ReasonUser, "cluster_by: %w: remove the option", ClusterError{cause})
	}
	for _, f := range s.readable() {
		if _, err = order.NewKeyer(f.schema, job.ClusterBy); err == nil {
			return nil
		}
		err = cannotCluster(err)
	}
	return err
}

// clusterGroup is decideGroup for a job that clusters. Its rows keep no order, so the rules of tables apply.
func (s *Selection) clusterGroup(group []int, job *compiled.Job) (parts []layout.Compaction) {
	byDir := map[string][]int{}
	for _, i := range group {
		dir := path.Dir(s.files[i].found.RelPath)
		byDir[dir] = append(byDir[dir], i)
	}
	goal := goalOf(job)
	_, scheduled := job.QuietTime()
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		own, due := byDir[dir], s.due[dir]
		slices.SortStableFunc(own, func(a, b int) int {
			return cmp.Compare(s.files[a].layout.ModTime, s.files[b].layout.ModTime)
		})
		files := lists.Of(own, func(i int) layout.File { return s.files[i].layout })
		var c layout.Compaction
		switch {
		case due.busy:
			c = layout.CompactBusyPartition(dir, files, 0, goal.TargetBytes)
		case scheduled:
			c = layout.CompactQuietPartition(dir, files, goal.TargetBytes)
		default:
			c = layout.CompactPartition(dir, files, goal.TargetBytes)
		}
		candidates := lists.Of(own, func(i int) clustering.File {
			f := &s.files[i]
			return clustering.File{File: f.layout, Rows: f.record.rows, Layer: goal.LayerOf(f.found.RelPath), Bounds: f.bounds}
		})
		if due.settled.IsZero() {
			c = clustering.Choose(c, candidates, goal.TargetBytes)
		} else {
			exclude(&c, "it has recent files")
			isRecent := func(at int) bool { return s.files[own[at]].found.ModTime > due.settled.UnixNano() }
			c = clustering.ChooseSettled(c, candidates, isRecent, goal.TargetBytes)
		}
		c.Chosen, c.Since = lists.Of(c.Chosen, func(at int) int { return own[at] }), due.since
		parts = append(parts, c)
	}
	return parts
}
