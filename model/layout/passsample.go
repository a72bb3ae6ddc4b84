package layout

import (
	"cmp"
	"slices"
	"sort"

	"github.com/sluice-engine/sluice/model"
)

const (
	// allSamples is the size of the sample of a job. The rows of a sixteenth then have a standard error of 6 %.
	allSamples = 4096
	// leastSamples is the size of the sample of one task in a job with very many.
	leastSamples = 2
	// missedShare is the divisor of the bytes of a pass above which a bucket that the sample has missed is added to it.
	missedShare = 64
)

// samplesOfTask returns model.Pass.Samples for a number of map tasks.
func samplesOfTask(tasks int) int { return max(allSamples/max(tasks, 1), leastSamples) }

// Sampled is the position of a row that stands for a number of rows.
type Sampled struct {
	At   model.Position `json:"at"`
	Rows float64        `json:"rows"`
	// RowBytes is the size of these rows in the map outputs of a pass that was given up; 0 if it is not known.
	RowBytes float64 `json:"row_bytes,omitempty"`
}

// Sample describes all rows of a job. It is in ascending order. Its methods return changed copies, except Sort.
type Sample []Sampled

// Sort puts a sample into order.
func (s Sample) Sort() {
	slices.SortStableFunc(s, func(a, b Sampled) int { return a.At.Compare(&b.At) })
}

// before returns the number of samples before a position.
func (s Sample) before(at *model.Position) int {
	return sort.Search(len(s), func(i int) bool { return s[i].At.Compare(at) >= 0 })
}

// from returns the sample without the rows before a position.
func (s Sample) from(at *model.Position) Sample { return s[s.before(at):] }

// of returns the samples of a pass.
func (s Sample) of(p *model.Pass) Sample { return s[:s.before(&p.To)].from(&p.From) }

func (s Sample) rows() (n float64) {
	for i := range s {
		n += s[i].Rows
	}
	return n
}

// bandOf returns the first of the buckets that map tasks count together with one.
func bandOf(bucket uint32, p *model.Partitioning) uint32 {
	return model.BandOf(bucket, max(p.Band, 1), p.Parts)
}

// Measured returns the sample with the sizes of the rows of a pass. buckets are the sums of some share of its map
// tasks, in ascending order. A few large rows can have most of the bytes and no sample, so their bucket gets one.
func (s Sample) Measured(rule *model.Partitioning, p *model.Pass, buckets []model.BucketSize, share float64) Sample {
	var bands []model.BucketSize
	var all int64
	for _, b := range buckets {
		if band := bandOf(b.Bucket, rule); len(bands) == 0 || bands[len(bands)-1].Bucket != band {
			bands = append(bands, model.BucketSize{Bucket: band})
		}
		bands[len(bands)-1].Rows += b.Rows
		bands[len(bands)-1].Bytes += b.Bytes
		all += b.Bytes
	}
	s = slices.Clone(s)
	var missed Sample
	rest := s.of(p)
	for _, b := range bands {
		start := model.Position{Bucket: b.Bucket}
		rest = rest.from(&start)
		rowBytes := float64(b.Bytes) / float64(max(b.Rows, 1))
		n := 0
		for ; n < len(rest) && bandOf(rest[n].At.Bucket, rule) == b.Bucket; n++ {
			rest[n].RowBytes = rowBytes
		}
		if n == 0 && b.Bytes > all/missedShare && start.Compare(&p.From) >= 0 {
			missed = append(missed, Sampled{At: start, Rows: float64(b.Rows) / share, RowBytes: rowBytes})
		}
	}
	s = append(s, missed...)
	s.Sort()
	return s
}

// MeasuredBytes returns the size of those rows of a pass whose size is known.
func (s Sample) MeasuredBytes(p *model.Pass) (n float64) {
	for _, x := range s.of(p) {
		n += x.Rows * x.RowBytes
	}
	return n
}

// Unmeasured returns the sample without the sizes of its rows.
func (s Sample) Unmeasured() Sample {
	s = slices.Clone(s)
	for i := range s {
		s[i].RowBytes = 0
	}
	return s
}

// Refined returns the sample with what a pass has drawn in place of the samples of its range. Rows keep the size of
// their bucket.
func (s Sample) Refined(rule *model.Partitioning, p *model.Pass, drawn Sample) Sample {
	from, to := s.before(&p.From), s.before(&p.SampleTo)
	sizes := map[uint32]float64{}
	for _, old := range s[from:to] {
		band := bandOf(old.At.Bucket, rule)
		sizes[band] = cmp.Or(old.RowBytes, sizes[band])
	}
	s = slices.Concat(s[:from], drawn, s[to:])
	for i := range drawn {
		s[from+i].RowBytes = sizes[bandOf(drawn[i].At.Bucket, rule)]
	}
	return s
}
