package model

import "encoding/binary"

// A band is a run of neighbouring buckets whose rows share the pieces of a map output. Without bands, a job that grows
// gets more partitions while its map tasks keep their size, so its pieces shrink until they cost more than their rows.

// BandPath is the path of the pieces of a band, whose bucket is the first one of the band. It differs from SharedPath,
// so that a task which writes a single partition does not fetch them. It is part of the durable format.
const BandPath = "\x00\x00"

// BandOf returns the first bucket of the band that contains a bucket. A band has whole partitions, or some parts of
// one: width is Partitioning.Band, which is a multiple of parts if it is larger.
func BandOf(bucket uint32, width, parts int) uint32 {
	if width < parts {
		return bucket - bucket%uint32(parts)%uint32(width)
	}
	return bucket - bucket%uint32(width)
}

// NumBands returns the number of bands; 0 if the partitioning has none.
func (p Partitioning) NumBands() int {
	switch {
	case p.Band == 0:
		return 0
	case p.Band < p.Parts:
		return p.N * ((p.Parts + p.Band - 1) / p.Band)
	}
	return (p.NumBuckets() + p.Band - 1) / p.Band
}

// OwnText returns the text that stands for a partition in Own.
func (p Partitioning) OwnText(k PartitionKey) string {
	if !p.Numbered() {
		return k.Path
	}
	return string(binary.BigEndian.AppendUint32(nil, k.Bucket)) + k.Path
}

// MapsPartitions reports whether the sizes that map tasks report are those of partitions, and not of parts or bands.
func (p Partitioning) MapsPartitions() bool { return p.Parts == 0 && p.Band == 0 }
