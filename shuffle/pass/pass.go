// Package pass gives a map task only the rows of one pass; see model.Pass.
//
// It reads the key columns of each row group before the map operator does. So the operator never sees another row, and
// the other columns of a row group without such rows are not decoded.
package pass

import (
	"context"
	"io"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
)

// Source returns those rows of another source that belong to the pass of a configuration.
type Source struct {
	// Source has all rows of the split. It must be set before the first Load.
	input.Source
	// Progress, if set, is called by Load with the rows and bytes that it has read, in whichever pass they are.
	Progress func(rows, bytes int64)

	conf    *model.JobConf
	schema  *schema.Schema
	split   int
	threads int
	pickers parallel.Spares[picker]
	sample  sample
	sampled int64 // model.MapOutput.SampledRows
	next    int64 // model.Position.Row of the next row of Source
	// bytes is the size of the row groups that were read, and unseenBytes that of those without a row of the pass.
	bytes, unseenBytes int64
	elsewhere          int64        // rows of other passes that were read
	skipped            atomic.Int64 // rows of other passes that a footer has ruled out
}

// New returns the source for a split. It reads the keys of up to threads row groups at a time.
func New(conf *model.JobConf, split, threads int) (*Source, error) {
	in, _, err := parquet.JobSchema(conf)
	if err != nil {
		return nil, err
	}
	s := &Source{conf: conf, schema: in, split: split, threads: max(threads, 1), sample: sample{size: conf.Pass.Samples}}
	p, err := s.picker()
	if err != nil {
		return nil, err
	}
	s.pickers.Put(p, 0)
	return s, nil
}

// picker returns one that is not in use.
func (s *Source) picker() (*picker, error) {
	if p := s.pickers.Get(); p != nil {
		return p, nil
	}
	return newPicker(s.conf, s.schema, s.split)
}

// Load implements input.Source.
func (s *Source) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	for {
		groups, end := input.LoadSome(ctx, s.Source, want, s.threads)
		if end != nil && !input.IsEnd(end) {
			return nil, end
		}
		kept, err := s.pick(ctx, groups)
		switch {
		case err != nil:
			return nil, err
		case end != nil:
			return kept, io.EOF
		case len(kept) > 0, len(groups) == 0: // without row groups, Source needs a release
			return kept, nil
		}
	}
}

// pick returns the row groups with the rows of the pass, and releases those that have none.
func (s *Source) pick(ctx context.Context, groups []*input.RowGroup) (kept []*input.RowGroup, err error) {
	results := make([]picked, len(groups))
	for i, g := range groups {
		candidates := g.Rows
		if s.conf.Pass.RefinesSample() { // there may be only a few
			candidates = 0
		}
		results[i] = picked{first: s.next, threshold: s.sample.threshold(candidates), sample: sample{size: s.sample.size}}
		s.next += g.Rows
	}
	err = parallel.Each(ctx, s.threads, len(groups), func(i int) error {
		p, err := s.picker()
		if err != nil {
			return err
		}
		defer s.pickers.Put(p, 0)
		return p.pick(ctx, groups[i], &results[i])
	})
	if err != nil {
		return nil, err
	}
	for i, g := range groups {
		rows := results[i].rows
		s.sample.add(results[i].sample.drawn...)
		s.sampled += results[i].sampled
		s.elsewhere += g.Rows - int64(len(rows))
		s.bytes += g.Bytes
		switch int64(len(rows)) {
		case 0:
			s.unseenBytes += g.Bytes
			if g.Release != nil {
				g.Release()
			}
		case g.Rows:
			kept = append(kept, g)
		default:
			some := g.With(rows)
			some.Picked = rows
			kept = append(kept, some)
		}
	}
	if s.Progress != nil {
		s.Progress(s.next+s.skipped.Load(), s.bytes)
	}
	return kept, nil
}

// AddTo completes the report of the operator.
func (s *Source) AddTo(out *model.MapOutput) {
	out.Elsewhere = s.elsewhere + s.skipped.Load()
	out.InRows += out.Elsewhere
	out.InBytes += s.unseenBytes
	out.Sample, out.SampledRows = s.sample.positions(), s.sampled
}
