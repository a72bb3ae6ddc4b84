package partitioning

import (
	"context"
	"path"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/shuffle/resources"
)

// Levels returns the partitioning of a job whose splits are known: with a shuffle in two levels if its pieces would be
// small. The choice depends on the input and the splits, and on the memory of attempts only if they spill. values is
// the estimated number of partitions with pages in a map task; 0 if no sample was needed.
func (r *Result) Levels(ctx context.Context, rows *sample.Reader,
	j *layout.Job) (_ model.Partitioning, values int64, err error) {
	p := j.Conf.Partitioning
	byValue := p.Kind == model.PartitionValue
	mayShare := byValue || (r.OneShuffle && p.NumBuckets() > 1 && !p.RowGroups && !p.Rebalance)
	fitting := r.fitting(rows.Schema)
	userDecides := p.FindsDirectories() && !rows.Job.PlansSharing() && int64(p.N) <= fitting
	if !isShuffle(rows, j) || p.InPlace() || !mayShare || userDecides {
		return p, 0, nil
	}
	bytes, err := rows.Schema.OutBytes(rows.Job)
	if err != nil {
		return p, 0, err
	}
	s := layout.Sharing{Bytes: bytes, Columns: rows.Schema.Columns.NumColumns(), Values: int64(p.NumUsedBuckets()),
		Segments: segments(j, bytes, r.AttemptMemory), TargetFileBytes: j.Conf.TargetFileBytes, Threads: r.Threads}
	if !p.FindsDirectories() && (s.Bands(fitting) == 0 || joinsMany(p, s)) {
		return p, 0, nil // a sample could only show that a task has fewer partitions
	}
	v := newValueSampler(rows, p)
	segment, err := v.valuesOfSegment(ctx, j.Splits, float64(v.in.Rows)/float64(s.Segments))
	if err != nil {
		return p, 0, err
	}
	values = segment.values
	s.Values, s.Bytes = values, int64(float64(bytes)*segment.selected)
	s.AllValues, s.AllBytes = segment.allValues, bytes
	if byValue && s.Buckets() > 0 {
		p, err = v.withSharedValues(ctx, &j.Conf, s, bytes)
		return p, values, err
	}
	if !p.FindsDirectories() && int64(p.NumUsedBuckets()) > fitting && p.Kind != model.PartitionRange {
		s.Values = int64(p.NumUsedBuckets()) // the memory must suffice, whatever the sample has missed
	}
	if n := s.Bands(fitting); r.OneShuffle && n > 0 && (byValue || p.Spread > 0 || n <= p.NumBuckets()) {
		p, err = v.withBands(ctx, s, bytes, n)
	}
	switch {
	case p.Band > 0:
		values = int64(p.NumBands() + len(p.Own))
	case !byValue:
		values = 0
	}
	return p, values, err
}

// isShuffle reports whether a job has map outputs with rows that the plan can read.
func isShuffle(rows *sample.Reader, j *layout.Job) bool {
	p := &j.Conf.Partitioning
	hasPartitions := p.Numbered() || p.InPlace() || (p.Kind == model.PartitionValue && len(p.PartitionBy) > 0)
	return j.Conf.Execution != model.ExecutionFused && hasPartitions && rows.Schema.Input.Rows > 0 && len(j.Splits) > 0
}

// segments estimates the number of map outputs and their spills, for attempts with some memory; 0 is unknown.
func segments(j *layout.Job, bytes, memory int64) int64 {
	if memory == 0 {
		return int64(len(j.Splits))
	}
	return max(int64(len(j.Splits)), bytes/max(resources.Pages.Of(memory), 1))
}

// joinsMany reports whether most partitions are combined with their neighbours. Such a job has no bands: only the
// coordinator can combine partitions across them, and for that it needs the size of each one.
func joinsMany(p model.Partitioning, s layout.Sharing) bool {
	return p.Joins() && s.Bytes/int64(p.N) <= s.TargetFileBytes/2
}

// withSharedValues returns the partitioning in which small values are separated in memory. bytes is the size of all
// rows before the filter.
func (v *valueSampler) withSharedValues(ctx context.Context, conf *model.JobConf, s layout.Sharing,
	bytes int64) (p model.Partitioning, err error) {
	p = v.rule
	var sizes map[string]int64
	if s.MayHaveLargeValues() {
		if sizes, err = v.valueSizes(ctx, bytes); err != nil {
			return p, err
		}
	}
	own, sliced := s.Own(sizes)
	p.TwoLevels, p.OwnSlices = true, sliced && conf.Slices()
	p.Own = own
	p.Buckets, p.MaxValues = s.Buckets(), 1
	return p, nil
}

// withBands returns the partitioning with about n bands. Parts have equal sizes, so none of them is outside the bands.
func (v *valueSampler) withBands(ctx context.Context, s layout.Sharing, bytes int64,
	n int) (model.Partitioning, error) {
	p := layout.WithBands(v.rule, n)
	if !v.isEven() && p.Parts == 0 && s.MayHaveLargeValues() {
		sizes, err := newValueSampler(v.rows, p).valueSizes(ctx, bytes) // bands can change the buckets
		if err != nil {
			return p, err
		}
		p.Own = s.OutsideBands(sizes, n)
		s.Bytes -= lists.Sum(p.Own, func(text []byte) int64 { return sizes[string(text)] })
	}
	if joinsMany(v.rule, s) {
		return v.rule, nil
	}
	return p, nil
}

// directorySizes returns the bytes of each input directory.
func (v *valueSampler) directorySizes() map[string]int64 {
	sizes := map[string]int64{}
	for i := range v.in.Files {
		f := &v.in.Files[i]
		dir := path.Dir(f.RelPath)
		sizes[dir] += lists.Sum(f.RowGroups, func(g layout.RowGroup) int64 { return g.Bytes })
	}
	return sizes
}
