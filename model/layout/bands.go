package layout

import "github.com/sluice-engine/sluice/model"

const (
	// usualBands is the number of bands of a large job. It gives a thousand slots a reduce task each, and does not
	// depend on the executors, because a cluster may have none yet when the job is planned.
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
// the number of partitions for which an attempt has memory, and slots that of the tasks that can run at a time.
func (s Sharing) Bands(fitting int64, slots int) int {
	tooMany := s.Values > fitting
	smallPieces := s.Values >= leastBanding*usualBands && s.Bytes/(s.Segments*s.Values) < smallPiece
	if !tooMany && !smallPieces && !s.hasSmallChunks() {
		return 0
	}
	most := max(min(usualBands, s.withLargeChunks()), fewBands, int64(slots), s.Bytes/largestBand)
	n := min(s.inMemory(), most, fitting)
	if !tooMany && n*leastBanding > s.Values {
		return 0
	}
	return int(n)
}

// WithBands returns a partitioning with about n bands.
func WithBands(p model.Partitioning, n int) model.Partitioning {
	if !p.Numbered() {
		p.Buckets = n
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
