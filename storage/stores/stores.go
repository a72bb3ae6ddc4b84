// Package stores opens the buckets in a job's URLs. Each bucket is opened once in a process, so that all parts of the
// process share its limits and are counted together.
package stores

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/azurestore"
	"github.com/sluice-engine/sluice/storage/connections"
	"github.com/sluice-engine/sluice/storage/gcsstore"
	"github.com/sluice-engine/sluice/storage/grant"
	"github.com/sluice-engine/sluice/storage/openfiles"
	"github.com/sluice-engine/sluice/storage/s3store"
	"github.com/sluice-engine/sluice/storage/webstore"
)

// Options are the options for opening buckets.
type Options struct {
	Config storage.Config
	S3     s3store.Options
	// Memory is the common budget of all buckets for prefetched data. If it is nil, each bucket has a budget of
	// Config.AheadBytes.
	Memory storage.Memory
	// Backend, if set, is the store of all buckets. Simulations set it.
	Backend storage.Backend
}

// Set has the open buckets of a process. It may be used concurrently.
type Set struct {
	opt Options
	web webstore.Hosts

	onThrottled atomic.Pointer[func(int64)]
	answered    sync.Map // of *atomic.Bool, by the name of a store

	mu      sync.Mutex // guards the following fields; not held while a bucket is opened or a source is called
	buckets map[string]*entry
	sources []grant.Source
}

type entry struct {
	ready  chan struct{} // closed when the other fields are set
	bucket *storage.Bucket
	close  func() error
	err    error
}

// processPool is shared by all sets, because descriptors and the line belong to the process. For example, keep has a
// set for each table that it examines.
var processPool = sync.OnceValue(func() *connections.Pool { return connections.NewPool(max(openfiles.Share(), 2)) })

// New returns an empty set. The connections of all sets take as many descriptors as the files that the process reads.
func New(opt Options) *Set {
	opt.Config = opt.Config.WithConnections(openfiles.Share())
	if opt.Backend == nil { // a simulation has several processes in one
		opt.Config.Connections = processPool()
	}
	opt.S3.MaxConnections = opt.Config.MaxInFlight
	s := &Set{opt: opt, buckets: map[string]*entry{}}
	s.opt.Config.OnThrottled = func() {
		if count := s.onThrottled.Load(); count != nil {
			(*count)(1)
		}
	}
	return s
}

// CountThrottled makes the set pass the answers 503 and 429 of all its buckets to a counter from now on.
func (s *Set) CountThrottled(count func(n int64)) { s.onThrottled.Store(&count) }

// Accept makes the set use the grants of a source from now on.
func (s *Set) Accept(source grant.Source) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sources = lists.AppendNew(s.sources, source)
}

// grantFor returns the grant that applies to a URL, or nil.
func (s *Set) grantFor(u storage.URL) (best *grant.Grant) {
	s.mu.Lock()
	sources := s.sources
	s.mu.Unlock()
	for _, source := range sources {
		if g := source.Grant(u); g != nil && (best == nil || len(g.Root) > len(best.Root)) {
			best = g
		}
	}
	return best
}

// Bucket returns the bucket of a URL. It searches for credentials at the first call for a bucket. Objects with a grant
// have a Bucket of their own, so the result is valid only for the URL and the objects below it. A failure is of
// ReasonUser and is not cached.
func (s *Set) Bucket(ctx context.Context, u storage.URL) (*storage.Bucket, error) {
	name := u.Scheme + "://" + u.Bucket
	if weburl.Is(name) && weburl.Of(u.String()) != "" {
		name = u.String() // each file is a store
	}
	g := s.grantFor(u)
	if g != nil {
		name += " " + g.Name
	}
	s.mu.Lock()
	e := s.buckets[name]
	if e == nil {
		e = &entry{ready: make(chan struct{})}
		s.buckets[name] = e
		s.mu.Unlock()
		s.open(ctx, u, g, e)
		if e.err != nil {
			s.mu.Lock()
			delete(s.buckets, name)
			s.mu.Unlock()
		}
		close(e.ready)
		return e.bucket, e.err
	}
	s.mu.Unlock()
	select {
	case <-e.ready:
		return e.bucket, e.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (s *Set) open(ctx context.Context, u storage.URL, g *grant.Grant, e *entry) {
	var backend storage.Backend
	var caveat string
	if g != nil {
		caveat = g.Caveat
	}
	e.close = func() error { return nil }
	switch {
	case s.opt.Backend != nil:
		backend = s.opt.Backend
	case weburl.Is(u.String()):
		var store *webstore.Store
		store, e.err = s.web.Open(ctx, u, s.opt.Config)
		if e.err == nil {
			backend, e.close = store, store.Close
		}
	case u.Scheme == storage.S3:
		backend, e.err = s3store.Open(ctx, u.Bucket, withGrant(s.opt.S3, g))
	case u.Scheme == storage.GCS && g != nil && g.Keys != nil:
		store := gcsstore.OpenGranted(u.Bucket, s.opt.Config.MaxInFlight, g)
		backend, e.close = store, store.Close
	case u.Scheme == storage.GCS:
		var store *gcsstore.Store
		store, e.err = gcsstore.Open(u.Bucket, s.opt.Config.MaxInFlight)
		if e.err == nil {
			backend, e.close = store, store.Close
		}
	default:
		var store *azurestore.Store
		store, e.err = azurestore.Open(u.Bucket, s.opt.Config.MaxInFlight, g)
		if e.err == nil {
			backend, e.close = store, store.Close
		}
	}
	if e.err == nil {
		e.bucket, e.err = storage.New(u.Scheme, u.Bucket, backend, s.opt.Config, s.opt.Memory)
		if e.err == nil {
			e.bucket.SetCaveat(caveat)
			e.bucket.ShareAnswers(s.answersOf(u, g))
			if file, ok := backend.(*webstore.Store); ok {
				file.Limit(e.bucket)
			}
		}
		return
	}
	if caveat != "" && ctx.Err() == nil {
		e.err = model.Failf(model.ReasonUser, "%w; %s", e.err, caveat)
	}
	if model.UnreachedBy(e.err, nil) == "" { // the credentials or settings of this process are missing or wrong
		e.err = model.UnreachedRefused.Mark(e.err)
	}
}

// answersOf returns whether the store of a URL has answered. All buckets of S3 at one endpoint are in one store.
func (s *Set) answersOf(u storage.URL, g *grant.Grant) *atomic.Bool {
	store := u.Scheme + "://" + u.Bucket
	if u.Scheme == storage.S3 {
		store = withGrant(s.opt.S3, g).Endpoint
	}
	known, _ := s.answered.LoadOrStore(store, new(atomic.Bool))
	answered, _ := known.(*atomic.Bool)
	return answered
}

// withGrant returns options with the settings of a grant, which may be nil.
func withGrant(opt s3store.Options, g *grant.Grant) s3store.Options {
	if g != nil {
		opt.Endpoint = cmp.Or(g.Endpoint, opt.Endpoint)
		opt.Region = cmp.Or(g.Region, opt.Region)
		opt.PathStyle = cmp.Or(g.PathStyle, opt.PathStyle)
		opt.Keys, opt.Refused = g.Keys, g.Refused
		opt.Identity = cmp.Or(g.Identity, opt.Identity)
	}
	return opt
}

// Output returns the bucket of a URL that a job writes to.
func (s *Set) Output(ctx context.Context, u storage.URL) (*storage.Bucket, error) {
	return s.Bucket(ctx, u)
}

// Counts returns the requests to all buckets.
func (s *Set) Counts() storage.Counts {
	var all storage.Counts
	for _, e := range s.opened() {
		all = all.Add(e.bucket.Counts())
	}
	return all
}

// opened returns the buckets that were opened successfully.
func (s *Set) opened() []*entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []*entry
	for _, e := range s.buckets {
		select {
		case <-e.ready:
			out = append(out, e)
		default:
		}
	}
	return out
}

// Close releases all buckets. Their files must be closed before.
func (s *Set) Close() error {
	return errors.Join(lists.Of(s.opened(), func(e *entry) error { return e.close() })...)
}
