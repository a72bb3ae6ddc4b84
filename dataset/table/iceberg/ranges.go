package iceberg

import (
	"slices"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
)

// A manifest list has the range of the partitions in each manifest (specification, "Manifest Lists"). A delete applies
// only to files of its own partition, unless its spec has no fields, and then its manifest has no range. So a job that
// needs only some partitions can skip the same ranges for data files and for deletes.

// rangeOf returns the partitions of a manifest. ok is false if the list does not state them.
func rangeOf(m ice.ManifestFile, specs map[int]*spec) (r table.PartitionRange, ok bool) {
	s, summaries := specs[int(m.PartitionSpecID())], m.Partitions()
	if s == nil || s.global || len(summaries) != len(s.Fields) {
		return r, false
	}
	r.Spec = s.ID
	for i, summary := range summaries {
		t := s.Fields[i].Type
		values := table.ValueRange{HasNull: summary.ContainsNull}
		// The bounds leave out NaN. Missing bounds should mean that all values are null, but some writers also omit "".
		if t.Kind != table.Float && t.Kind != table.Double && summary.LowerBound != nil && summary.UpperBound != nil {
			values.Lower = encode(decodeBound(*summary.LowerBound, t), t)
			values.Upper = encode(decodeBound(*summary.UpperBound, t), t)
		}
		r.Fields = append(r.Fields, values)
	}
	return r, true
}

// inRanges returns the manifests whose partitions a test accepts, or are not known. A nil test accepts all.
func inRanges(manifests []ice.ManifestFile, specs map[int]*spec,
	accepts func(table.PartitionRange) bool) (in, out []ice.ManifestFile) {
	for _, m := range manifests {
		if r, known := rangeOf(m, specs); known && accepts != nil && !accepts(r) {
			out = append(out, m)
		} else {
			in = append(in, m)
		}
	}
	return in, out
}

// mayContain reports whether a range can contain the partition of a file.
func mayContain(r table.PartitionRange, specs map[int]*spec, e *entry) bool {
	if r.Spec != e.spec {
		return false
	}
	for i, values := range r.Fields {
		t := specs[r.Spec].Fields[i].Type
		below, hasLower := compare(e.values[i], decodeBound(values.Lower, t))
		above, hasUpper := compare(e.values[i], decodeBound(values.Upper, t))
		if (hasLower && below < 0) || (hasUpper && above > 0) {
			return false
		}
	}
	return true
}

// concerned divides the manifests into those that a commit must read, and the others. A compaction of selected
// partitions reads only their manifests, unless deletes for all partitions exist: these may lose their last data file.
func (c *committer) concerned(manifests []ice.ManifestFile, specs map[int]*spec,
	added []*entry) (in, out []ice.ManifestFile) {
	examples := map[string]*entry{} // a new file of each partition
	for _, e := range added {
		examples[e.partition] = e
	}
	isGlobalDelete := func(m ice.ManifestFile) bool {
		s := specs[int(m.PartitionSpecID())]
		return m.ManifestContent() == ice.ManifestContentDeletes && (s == nil || s.global)
	}
	lacksExample := func(r table.Removed) bool { return examples[r.Partition] == nil }
	if !c.state.Selective || len(added) == 0 || slices.ContainsFunc(manifests, isGlobalDelete) ||
		slices.ContainsFunc(c.change.Removed, lacksExample) {
		return manifests, nil
	}
	return inRanges(manifests, specs, func(r table.PartitionRange) bool {
		for _, e := range examples {
			if mayContain(r, specs, e) {
				return true
			}
		}
		return false
	})
}
