package textinfer

import (
	"context"
	"runtime"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/packed"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// Others has other processes take the samples of the files from a first one on, with limits that Share has filled in.
type Others func(l Limits, first int) Answers

// Answers are the packed samples of other processes.
type Answers interface {
	// Take returns the sample of a file, counted from the first one; nil if the caller has to read the file. In both cases
	// the caller calls done afterwards. It is called concurrently, once for each file, and roughly in their order.
	Take(file int) (sample []byte, done func())
	// Stop is called after the last Take.
	Stop()
}

// Samples passes over the samples of any number of files, with the memory for a few of them.
type Samples[S any] struct {
	Files  []record.Source
	Limits Limits
	// Read takes the sample of a file. It is called concurrently.
	Read func(context.Context, record.Source) (*S, error)
	// Revise, if set, returns the sample to use in place of a result of Read. It is called concurrently. It may be set
	// between two passes, but not changed.
	Revise func(context.Context, record.Source, *S) (*S, error)
	// Room is the number of bytes in which packed samples wait for the next pass. The other files are read again.
	Room int

	kept []keptSample // of the first files
}

type keptSample struct {
	packed  []byte // nil for a sample that cannot be packed, because it contains an error
	revised bool
}

// leastAtOnce is the least number of samples that are taken before the first of them is used.
const leastAtOnce = 64

// Each calls visit for each sample, in the order of the files. Later passes do not see what visit changes.
func (s *Samples[S]) Each(ctx context.Context, visit func(file string, sample *S) error) error {
	threads, known := runtime.GOMAXPROCS(0), len(s.kept)
	var others Answers
	if s.Limits.Others != nil && known < len(s.Files) {
		others = s.Limits.Others(s.Limits, known)
		defer others.Stop()
	}
	samples := make([]*S, max(leastAtOnce, 4*threads))
	for from := 0; from < len(s.Files); from += len(samples) {
		files := s.Files[from:min(from+len(samples), len(s.Files))]
		before := len(s.kept)
		if s.Room > 0 && from == before {
			s.kept = append(s.kept, make([]keptSample, len(files))...)
		}
		err := parallel.Each(ctx, threads, len(files), func(i int) (err error) {
			var answer []byte
			if others != nil && from+i >= known {
				var done func()
				answer, done = others.Take(from + i - known)
				defer done()
			}
			if samples[i], err = s.load(ctx, from+i, answer); err != nil {
				return record.InputFailure(files[i].Name, err)
			}
			return nil
		})
		for i := 0; err == nil && i < len(files); i++ {
			err = visit(files[i].Name, samples[i])
		}
		if err != nil {
			return err
		}
		for _, k := range s.kept[before:] {
			s.Room -= cap(k.packed)
		}
	}
	return nil
}

// load returns the sample of a file. answer is that of another process, or nil.
func (s *Samples[S]) load(ctx context.Context, file int, answer []byte) (sample *S, err error) {
	k, keeps := keptSample{packed: answer}, file < len(s.kept)
	if keeps && answer == nil {
		k = s.kept[file]
	}
	sample = packed.Unpack[S](k.packed)
	if sample == nil {
		k = keptSample{}
		if sample, err = s.Read(ctx, s.Files[file]); err != nil {
			return nil, err
		}
	}
	if s.Revise != nil && !k.revised {
		k = keptSample{revised: true}
		if sample, err = s.Revise(ctx, s.Files[file], sample); err != nil {
			return nil, err
		}
	}
	if keeps {
		if k.packed == nil {
			k.packed, _ = packed.Pack(sample) // otherwise the next pass reads the file again
		}
		s.kept[file] = k
	}
	return sample, nil
}
