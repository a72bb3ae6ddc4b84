package layout

import "github.com/sluice-engine/sluice/model"

// PartitionRows is the number of rows of a partition.
type PartitionRows struct {
	Key  model.PartitionKey
	Rows int64
}

// Directory describes what a job writes into one directory. Rows and partitions are exact; files and bytes are computed
// from the mean size of a row.
type Directory struct {
	Path       string `json:"path"` // below the output; "" is the output itself
	Rows       int64  `json:"rows"`
	Partitions int64  `json:"partitions"`
	Files      int64  `json:"files"`
	Bytes      int64  `json:"bytes"`
}

// directories returns the totals of each directory. The partitions are ordered by path.
func directories(in ExplainInput) []Directory {
	conf := &in.Job.Conf
	perRow := float64(in.OutBytes) / float64(max(in.Job.InputRows, 1))
	var out []Directory
	for _, p := range joined(in, perRow) {
		if n := len(out); n == 0 || out[n-1].Path != p.Key.Path {
			out = append(out, Directory{Path: p.Key.Path})
		}
		d := &out[len(out)-1]
		bytes := int64(float64(p.Rows) * perRow)
		files := NumFiles(bytes, conf.TargetFileBytes)
		if conf.Spec.MaxRowsPerFile > 0 {
			files = max(files, (p.Rows+conf.Spec.MaxRowsPerFile-1)/conf.Spec.MaxRowsPerFile)
		}
		d.Rows = d.Rows + p.Rows
		d.Partitions = d.Partitions + 1
		d.Files = d.Files + files
		d.Bytes = d.Bytes + bytes
	}
	return out
}

// joined returns the partitions that are written: those of the partitioner, combined and divided if the job does so.
func joined(in ExplainInput, perRow float64) []PartitionRows {
	p := in.Job.Conf.Partitioning
	if !p.Coalesce || len(p.PartitionBy) > 0 {
		return in.Partitions
	}
	r := ReduceInput{NumBuckets: p.N, TargetFileBytes: in.Job.Conf.TargetFileBytes, Join: true, Rebalance: p.Rebalance,
		MinBytes: p.MinBytes}
	for _, b := range in.Partitions {
		r.Buckets = append(r.Buckets,
			model.BucketSize{Bucket: b.Key.Bucket, Rows: b.Rows, Bytes: int64(float64(b.Rows) * perRow)})
	}
	var out []PartitionRows
	for _, r := range Reduce(r) {
		out = append(out, PartitionRows{Key: model.PartitionKey{Bucket: r.Lo}, Rows: r.Rows})
	}
	return out
}

// exactly replaces estimates with the figures of the counted partitions.
func (e *Explanation) exactly(in ExplainInput) {
	if in.Partitions == nil {
		return
	}
	e.Directories = directories(in)
	e.Partitions, e.FilesOut = Figure{Kind: Exact}, Figure{Kind: Estimate}
	if p := in.Job.Conf.Partitioning; p.Coalesce && len(p.PartitionBy) == 0 {
		e.Partitions.Kind = Estimate
	}
	for _, d := range e.Directories {
		e.Partitions.Value += d.Partitions
		e.FilesOut.Value += d.Files
	}
	if e.FilesOut.Value == e.Partitions.Value {
		e.FilesOut.Kind = e.Partitions.Kind
	}
}
