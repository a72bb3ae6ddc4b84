// Package fetch brings the pieces of a range of partitions from all map outputs to a reduce task, in one order: by
// partition key, then map output, segment and piece. Map outputs on the same host are read from their files, others are
// requested over gRPC. Both ways verify every byte and return the same pieces.
//
// A fetch continues at its position after a broken connection, and at every other location of an output that the
// coordinator sends; see Tracker.
package fetch

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Item is one piece.
type Item struct {
	Key     model.PartitionKey
	Source  int // index into the sources given to Open
	Segment int // of the map output
	Seq     int // index of the piece in its partition and segment
	Rows    int64
	// Data is the whole piece, after its checksum was verified. The caller owns it, and returns it to Options.Buffers.
	Data     []byte
	Checksum uint32 // store.Checksum of Data
}

// Stream returns the pieces of a range. One goroutine uses it.
type Stream interface {
	// Next returns the next piece. It returns io.EOF only after every source has stated its totals and all of it was
	// received. If a map output cannot be read, the error is a *model.Failure of ReasonFetchFailed that names its
	// holder and attempt. Later calls return the same error, unless it was that of ctx.
	Next(ctx context.Context) (Item, error)
	// Rows is the number of rows of a partition that is read alone, or of its slice, without the rows in the shared
	// partition of its bucket. It is 0 for other ranges.
	Rows() int64
	// Counters may be called at any time, also after Close.
	Counters() model.FetchCounters
	// Close releases everything and returns when no goroutine runs any more, except those that wait for a disk that does
	// not answer. It may be called again.
	Close() error
}

// Defaults of Options.
const (
	DefaultMaxBytesInFlight = 64 << 20
	DefaultMaxPieceBytes    = 1 << 30
	DefaultRetryFor         = 15 * time.Second
	DefaultMaxSilence       = time.Minute
)

var defaultBackoff = []time.Duration{50 * time.Millisecond, 200 * time.Millisecond, 800 * time.Millisecond}

// Options describe how to fetch.
type Options struct {
	// FS reads local map outputs. Required.
	FS vfs.FS
	// HostID identifies the host of this process. A source with the same HostID is read from its files, if they can be
	// opened and have the index that the source names.
	HostID string
	// Dial returns the connection to a block server; the stream does not close it. Required if a source is not local.
	// Each call on the connection has a flow-control window of windowBytes.
	Dial func(ctx context.Context, addr string, windowBytes int) (grpc.ClientConnInterface, error)
	// Forget closes a connection to an address that belongs to another executor now, so that the next Dial resolves the
	// address again. nil means that addresses do not change.
	Forget func(conn grpc.ClientConnInterface)
	// Received returns the counter of the bytes that arrive on the connection to an address. If it is nil, only whole
	// messages are progress, and a slow network can be taken for a silent one.
	Received func(addr string) *atomic.Int64
	// Tracker is that of the executor; nil means that there is no coordinator.
	Tracker *Tracker
	// MaxBytesInFlight limits the windows of all holders, and the pieces that are in memory before Next returns them; 0 is
	// 64 MiB. The next piece may exceed it, and a holder takes at least 80 KiB. If it is too small, a fetch waits for the
	// network between two pieces.
	MaxBytesInFlight int64
	// MaxPieceBytes is the largest size of a piece that is accepted; 0 is 1 GiB.
	MaxPieceBytes int64
	// PieceRows is the number of rows between the cuts that every attempt of a map task makes; slices begin at these
	// cuts. 0 means that there are none: then each map output is in one slice.
	PieceRows int64
	// Buffers provide the memory of pieces; nil means the heap.
	Buffers *memory.Buffers
	// Remote requests over gRPC also what could be read from files.
	Remote bool
	// Backoff has the pauses between tries; the last one repeats. nil is 50, 200 and 800 ms.
	Backoff []time.Duration
	// RetryFor is how long a broken connection is tried again without a new piece; 0 is 15 s. MaxSilence is how long a
	// holder may send no new byte; 0 is a minute. If they are too short, intact outputs are made again. They do not apply
	// while the coordinator follows, because it compares the reports of all readers and ends the wait.
	RetryFor   time.Duration
	MaxSilence time.Duration
}

// Open starts to fetch a range from the sources. Goroutines run until Close, or until ctx is cancelled.
func Open(ctx context.Context, o Options, rg model.ReduceRange, sources []model.MapSource) (Stream, error) {
	if o.MaxBytesInFlight <= 0 {
		o.MaxBytesInFlight = DefaultMaxBytesInFlight
	}
	if o.MaxPieceBytes <= 0 {
		o.MaxPieceBytes = DefaultMaxPieceBytes
	}
	if len(o.Backoff) == 0 {
		o.Backoff = defaultBackoff
	}
	o.RetryFor = cmp.Or(o.RetryFor, DefaultRetryFor)
	o.MaxSilence = cmp.Or(o.MaxSilence, DefaultMaxSilence)
	o.Tracker = cmp.Or(o.Tracker, new(Tracker))
	s := newStream(ctx, o, rg, sources)
	err := s.choose()
	if err == nil {
		err = s.begin(false)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

var errNoDial = errors.New("fetch: a source is on another host and Options.Dial is not set")
