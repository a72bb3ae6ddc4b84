package layout

import "github.com/sluice-engine/sluice/model"

const (
	// usualBands is the number of bands of a large job, unless the cluster has threads for more. It is no lower on a
	// small cluster, because that can grow after the job is planned.
	usualBands = model.DefaultBuckets
	// fewBands is how far that number falls for a table with so many columns that its chunks would be small.
	fewBands = usualBands / 4
	// largestBand limits the scratch space of the task that separates a band, and the work that its failure loses.
	largestBand = 10 << 30
	// smallPiece is the size below which a disk takes longer to find a piece than to read it.
	smallPiece = 128 << 10
	// leastBanding is the mean number of partitions in a band from which separating them is worth its time.
	leastBanding = 2
)

// Bands returns about how many bands a job should have, or 0 if every partition should have its own pages. fitting is
// the number of partitions for which an attempt has memory.
func (s Sharing) Bands(fitting int64) int {
	tooMany := s.Values > fitting
	smallPieces := s.Values >= leastBanding*usualBands && s.Bytes/(s.Segments*s.Values) < smallPiece
	if !tooMany && !smallPieces && !s.hasSmallChunks() {
		return 0
	}
	all := s.unfiltered()
	most := max(min(usualBands, all.withLargeChunks()), fewBands, all.Bytes/largestBand)
	n := max(min(all.inMemory(), most), min(all.forThreads(), all.Values/leastBanding))
	n = min(n, fitting)
	if !tooMany && n*leastBanding > all.Values {
		return 0
	}
	return int(n)
}

// A spread has one bucket for every valuesPerBucket values that may have pages of their own, and at least leastSpread.
const (
	valuesPerBucket = 8
	leastSpread     = 16
)

// WithSpread returns the partitioning of a shuffle whose reduce tasks write files. If it has numbers and directories,
// it gets the buckets that the directories alone would have. Each bucket can have shared pages in a map task, so a job
// with a low limit of values gets only as many as the threads of its reduce tasks need.
func WithSpread(p model.Partitioning, buckets, threads int) model.Partitioning {
	if !p.Numbered() || len(p.PartitionBy) == 0 || p.Parts > 0 {
		return p
	}
	p.Spread = buckets
	if p.MaxValues > 0 {
		p.Spread = min(buckets, max(p.MaxValues/valuesPerBucket, waves*threads, leastSpread))
	}
	return p
}

// WithBands returns a partitioning with about n bands.
func WithBands(p model.Partitioning, n int) model.Partitioning {
	switch {
	case !p.Numbered():
		p.Buckets = n
	case p.Spread > 0:
		p.Spread = n
	}
	p.Band = (p.NumBuckets() + n - 1) / n
	if parts := max(p.Parts, 1); p.Band > parts {
		p.Band = (p.Band + parts - 1) / parts * parts
	}
	return p
}

// OutsideBands returns the partitions that keep their own pages next to n bands, ascending: those that would be most of
// their band. sizes has the estimated bytes of partitions by model.Partitioning.OwnText.
func (s Sharing) OutsideBands(sizes map[string]int64, n int) [][]byte {
	return largest(sizes, s.Bytes/int64(max(n, manyBuckets)))
}

// inBands returns the sizes of bands. They include the partitions that have their own pages.
func (p *ReduceInput) inBands() (sums []model.BucketSize) {
	for _, b := range p.Buckets {
		first := p.bandOf(b.Bucket)
		if n := len(sums); n == 0 || sums[n-1].Bucket != first {
			sums = append(sums, model.BucketSize{Bucket: first})
		}
		sums[len(sums)-1].Rows += b.Rows
		sums[len(sums)-1].Bytes += b.Bytes
	}
	return sums
}

func (p *ReduceInput) bandOf(bucket uint32) uint32 {
	return model.BandOf(bucket, max(p.Band, 1), p.Parts)
}
