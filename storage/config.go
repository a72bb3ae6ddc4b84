package storage

import (
	"fmt"
	"time"

	"github.com/sluice-engine/sluice/storage/connections"
	"github.com/sluice-engine/sluice/storage/govern"
)

// Config has the limits of a Bucket. Default returns suitable values.
type Config struct {
	// MaxTries is how often a request is sent before it fails. If it is too small, an ordinary overload of the store
	// fails a job; if it is too large, a job notices late that the store is unavailable.
	MaxTries int
	// FewTurns lets a request wait for its turn for as long as others succeed, and not count as hung meanwhile. It is for
	// a server that allows so few requests that most of them lose against the others.
	FewTurns bool
	// OnThrottled, if set, is called for each answer 503 or 429, by any goroutine.
	OnThrottled func()
	// FirstPause is the pause before the second try. The pause doubles with every try, up to MaxPause, and is shortened
	// by a random part of up to one half.
	FirstPause, MaxPause time.Duration
	// RequestTime is the time limit of one try, without the time for its bytes. SlowestRate, in bytes per second,
	// determines the time for the bytes. If the limit is too short, requests to slow stores never succeed. A try
	// that advances gets more time while other requests share the line; see allowance.
	RequestTime time.Duration
	SlowestRate int64
	// SettleTime is the longest time that a store may need to make an object of its parts. If it is too short, the object
	// of a failed job can appear in the output later. If it is too long, a job that did not receive the answer waits
	// longer than necessary.
	SettleTime time.Duration

	// MaxInFlight limits the concurrent requests to the bucket, and thereby its connections. StartInFlight is the initial
	// value of the adaptive limit of each prefix. These limits apply to all kinds of requests, so a caller with many
	// independent ones starts MaxInFlight goroutines, and needs no limit of its own.
	MaxInFlight, StartInFlight int
	// Connections is shared by the buckets of a process. If it is nil, the bucket has a pool of its own.
	Connections *connections.Pool
	// PrefixDepth is the number of path segments of a key that determine its adaptive limit: stores limit request rates
	// per prefix. If it is 0, the bucket has one limit. MaxPrefixes limits the number of adaptive limits; further
	// prefixes share one.
	PrefixDepth, MaxPrefixes int

	// ListParallel is how many pages of one listing are requested concurrently.
	ListParallel int
	// MaxListed limits the number of objects of a listing. Each takes about 200 bytes of memory.
	MaxListed int

	// WholeBytes is the size up to which an object is read with one request, whatever range is needed.
	WholeBytes int64
	// GapBytes is the largest gap between two ranges that are read with one request. The bytes in the gap are discarded.
	GapBytes int64
	// SparseBytes replaces both of these in a process that needs only footers and samples; 0 means that the process
	// also reads the rows. WholeBytes still applies to an object that turns out to be read in many parts.
	SparseBytes int64
	// RangeBytes limits the range of one request. Longer reads are divided, and RangeParallel requests are sent
	// concurrently.
	RangeBytes    int64
	RangeParallel int
	// AheadBytes limits the memory for prefetched data of all open files of the bucket. FileAheadBytes limits it for one
	// file.
	AheadBytes, FileAheadBytes int64

	// UploadParallel is how many large parts of all uploads are sent concurrently. It is below StartInFlight, so that the
	// renewal of a claim does not wait behind parts on a slow line. If it is 1, Write sends them itself.
	UploadParallel int
	// MaxControlBytes limits the size of objects that are read into memory as a whole, such as claims and records.
	MaxControlBytes int64
}

// Default returns a configuration that suits S3.
func Default() Config {
	return Config{
		MaxTries: 8, FirstPause: 100 * time.Millisecond, MaxPause: 10 * time.Second,
		RequestTime: 20 * time.Second, SlowestRate: 128 << 10, SettleTime: 10 * time.Minute,
		MaxInFlight: 256, StartInFlight: 128, PrefixDepth: 2, MaxPrefixes: 256,
		ListParallel: 16, MaxListed: 20_000_000,
		WholeBytes: 1 << 20, GapBytes: 256 << 10, RangeBytes: 8 << 20, RangeParallel: 4,
		AheadBytes: 64 << 20, FileAheadBytes: 32 << 20,
		UploadParallel: 96, MaxControlBytes: 64 << 20,
	}
}

// Validate returns an error that names an invalid field.
func (c Config) Validate() error {
	for _, f := range []struct {
		name     string
		got, min int64
	}{
		{"MaxTries", int64(c.MaxTries), 1},
		{"SlowestRate", c.SlowestRate, 1}, {"RequestTime", int64(c.RequestTime), 1}, {"SettleTime", int64(c.SettleTime), 0},
		{"PrefixDepth", int64(c.PrefixDepth), 0}, {"MaxPrefixes", int64(c.MaxPrefixes), 1},
		{"ListParallel", int64(c.ListParallel), 1}, {"MaxListed", int64(c.MaxListed), 1},
		{"WholeBytes", c.WholeBytes, 0}, {"GapBytes", c.GapBytes, 0}, {"SparseBytes", c.SparseBytes, 0},
		{"RangeBytes", c.RangeBytes, 1}, {"RangeParallel", int64(c.RangeParallel), 1},
		{"AheadBytes", c.AheadBytes, 0}, {"FileAheadBytes", c.FileAheadBytes, 0},
		{"UploadParallel", int64(c.UploadParallel), 1}, {"MaxControlBytes", c.MaxControlBytes, 1},
	} {
		if f.got < f.min {
			return fmt.Errorf("storage: %s is %d but must be at least %d", f.name, f.got, f.min)
		}
	}
	return c.governor().Validate()
}

func (c Config) governor() govern.Config {
	return govern.Config{
		Start: c.StartInFlight, Min: 1, Max: c.MaxInFlight,
		FirstPause: c.FirstPause, MaxPause: c.MaxPause,
	}
}

// transfers returns the bounds of the limit for transfers, which has no effect before the first timeout.
func (c Config) transfers() govern.Config {
	g := c.governor()
	g.Start = g.Max
	g.FollowsUse = true
	return g
}

// WithConnections returns the configuration for buckets that may have a number of connections together. One bucket gets
// at most three quarters, so that a store which does not answer leaves some to the others.
func (c Config) WithConnections(n int) Config {
	n = max(n, 2)
	c.Connections = connections.NewPool(n)
	c.MaxInFlight = min(c.MaxInFlight, n*3/4)
	c.StartInFlight = min(c.StartInFlight, c.MaxInFlight)
	c.UploadParallel = min(c.UploadParallel, max(c.StartInFlight*3/4, 2))
	return c
}

// ForThreads returns the configuration for a process with some threads. The network of a machine grows with its cores,
// but a connection does not get faster.
func (c Config) ForThreads(threads int) Config {
	c.MaxInFlight = max(c.MaxInFlight, 8*threads)
	c.StartInFlight = max(c.StartInFlight, 4*threads)
	c.UploadParallel = max(c.UploadParallel, 3*threads)
	return c
}

// tryTime returns the time limit of the nth try of a request that transfers the given number of bytes. The time to
// complete an upload depends on the store, so each of its tries has twice the limit of the previous one.
func (c Config) tryTime(op Op, n int, bytes int64) time.Duration {
	if op == OpCompleteUpload {
		return max(c.RequestTime, min(c.RequestTime<<min(n-1, 10), c.SettleTime))
	}
	return c.RequestTime + time.Duration(bytes*int64(time.Second)/c.SlowestRate)
}
