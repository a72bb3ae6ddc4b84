package inspect

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/packed"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	// MaxAnswerBytes limits the answers of one inspection of a Series. Its further chunks get none.
	MaxAnswerBytes = 16 << 20
	// aheadBytes is about the size of the answers that wait for their caller.
	aheadBytes = 16 << 20
	// leastAhead inspections run while the size of their answers is not known.
	leastAhead = 2
)

// Series is a question about so many chunks that their answers must be used as they arrive. Only executors of the
// coordinator's own build answer it, so a plan does not depend on who has read its files. It never waits for a cluster
// to get executors.
type Series[P any] struct {
	Name string
	// Open prepares an executor for some chunks. Then it calls read for each of them, in order.
	Open func(ctx context.Context, fsys vfs.FS, conf *model.JobConf, chunks []model.SplitChunk, params *P) (read Reader)
}

// Reader returns the answer for a chunk, or nil to leave it to the coordinator. It has the limits of Task.Run.
type Reader func(chunk int) ([]byte, error)

// Request describes the chunks of a Series. Its functions are called concurrently.
type Request[P any] struct {
	Conf      model.JobConf
	NumChunks int
	// Part returns the chunks from from to to-1, and their parameters, which package packed must accept.
	Part func(from, to int) ([]model.SplitChunk, *P)
	// Announce, if set, is called before the caller has to read all chunks of a part itself.
	Announce func(from, to int) (done func())
}

type optionalKey struct{}

// IsOptional reports whether a context is that of a Series, whose chunks the coordinator may as well read itself.
func IsOptional(ctx context.Context) bool { return ctx.Value(optionalKey{}) != nil }

// Start returns the answers to a request, for which the caller must call Stop. Executors work ahead of Take.
func (s Series[P]) Start(ctx context.Context, r Request[P]) *Answers {
	ctx, stop := context.WithCancel(context.WithValue(ctx, optionalKey{}, true))
	a := &Answers{numChunks: r.NumChunks, partChunks: min(r.NumChunks/numInspections+1, maxChunks), stop: stop,
		announce: r.Announce}
	a.ask = func(from, to int) [][]byte {
		chunks, params := r.Part(from, to)
		if b, err := packed.Pack(params); err == nil && len(b) <= maxSchemaBytes {
			if answers := s.task().Ask(ctx, &r.Conf, Item(chunks...), &b); answers != nil && len(*answers) == to-from {
				return *answers
			}
		}
		return nil
	}
	return a
}

func (s Series[P]) task() Task[[]byte, [][]byte] {
	return Task[[]byte, [][]byte]{Name: s.Name, Run: s.run}
}

func (s Series[P]) name() string { return s.Name }

func (s Series[P]) answer(ctx context.Context, fsys vfs.FS, in *model.Inspection, item *model.Split) ([]byte, error) {
	return s.task().answer(ctx, fsys, in, item)
}

func (s Series[P]) run(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split,
	b *[]byte) ([][]byte, error) {
	params := packed.Unpack[P](*b)
	if params == nil {
		return nil, errors.New("the coordinator runs another build of Sluice, whose samples could differ")
	}
	read := s.Open(ctx, fsys, conf, item.Chunks, params)
	answers, room := make([][]byte, len(item.Chunks)), MaxAnswerBytes
	for i := 0; i < len(answers) && room > 0 && ctx.Err() == nil; i++ {
		answer, err := read(i)
		if err != nil && model.UnreachedBy(err, nil) != "" {
			return nil, err
		}
		room -= len(answer)
		if err == nil && room >= 0 {
			answers[i] = answer
		}
	}
	return answers, nil
}

// Answers are those of a Series. A nil value has none.
type Answers struct {
	numChunks, partChunks int
	ask                   func(from, to int) [][]byte
	announce              func(from, to int) (done func())
	stop                  context.CancelFunc
	running               sync.WaitGroup

	mu      sync.Mutex // guards the following fields
	parts   []*part    // that were asked for; nil after their use
	largest int        // the bytes of the largest part so far; 0 until one has ended
}

// part is one inspection.
type part struct {
	ended     chan struct{}
	answers   [][]byte     // nil if the inspection has failed
	left      atomic.Int64 // chunks with which the caller has not finished
	announced sync.Once
	done      func() // ends the announcement
}

// Take waits for the answer for a chunk. If that is nil, the caller reads the chunk itself. In both cases it calls done
// afterwards. Take may be called concurrently, once for each chunk, and roughly in their order.
func (a *Answers) Take(chunk int) (answer []byte, done func()) {
	if a == nil {
		return nil, func() {}
	}
	n := chunk / a.partChunks
	p := a.reach(n)
	<-p.ended
	if p.answers != nil {
		answer = p.answers[chunk%a.partChunks]
	} else if a.announce != nil {
		p.announced.Do(func() { p.done = a.announce(a.span(n)) })
	}
	return answer, func() {
		if p.left.Add(-1) == 0 {
			p.done()
			a.mu.Lock()
			defer a.mu.Unlock()
			a.parts[n] = nil
		}
	}
}

func (a *Answers) span(n int) (from, to int) {
	return n * a.partChunks, min((n+1)*a.partChunks, a.numChunks)
}

// reach returns a part, and asks for those after it. Their number grows with the progress of the caller, so that little
// work is lost if it stops early.
func (a *Answers) reach(n int) *part {
	a.mu.Lock()
	defer a.mu.Unlock()
	ahead := leastAhead
	if a.largest > 0 {
		ahead += min(aheadBytes/a.largest, 2*n, numInspections)
	}
	for len(a.parts) < n+ahead && len(a.parts)*a.partChunks < a.numChunks {
		from, to := a.span(len(a.parts))
		p := &part{ended: make(chan struct{}), done: func() {}}
		p.left.Store(int64(to - from))
		a.parts = append(a.parts, p)
		a.running.Go(func() {
			defer close(p.ended)
			p.answers = a.ask(from, to)
			size := lists.Sum(p.answers, func(answer []byte) int { return len(answer) })
			a.mu.Lock()
			defer a.mu.Unlock()
			a.largest = max(a.largest, size)
		})
	}
	return a.parts[n]
}

// Stop gives up the remaining answers. No call of Take may be in progress.
func (a *Answers) Stop() {
	if a == nil {
		return
	}
	a.stop()
	a.running.Wait()
	for _, p := range a.parts {
		if p != nil {
			p.done()
		}
	}
}
