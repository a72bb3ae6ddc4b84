package transport

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/keepalive"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/proto/certs"
)

// receiveBuffers are the buffers of all connections that this process opens. Every fetched byte passes through them.
var receiveBuffers memory.Pool

// DialOptions are the options of connections to a server.
type DialOptions struct {
	// Tokens contains the token that is sent with every RPC. If it is nil, servers on loopback without TLS get the
	// private token of this user, and others get none.
	Tokens *Tokens
	// TLS has the CA and the certificate of this process. If it is nil, connections are not encrypted.
	TLS *certs.Store
	// Peers are names of which the server's certificate must have one; nil is that of a coordinator.
	Peers []string
	// ByHost is for clients, whose addresses can be those of a proxy. The server is told the host of its address, by
	// which a proxy selects its certificate and its route, and a certificate for that host is accepted, too.
	ByHost bool
	// Sent counts the calls that had a connection, and so may have reached a server. It may be nil.
	Sent *atomic.Int64
	// Locate returns the current IP addresses and ports (host:port) of the processes that gossip knows under an
	// address, the newest first. They are tried before the addresses that the name resolves to, because DNS may be out
	// of date. Locate may be nil.
	Locate func(addr string) []string
	// MaxMessageBytes limits a received message; 0 is 64 MiB.
	MaxMessageBytes int
	// Rotate is the index, modulo the number of addresses, of the address that is tried first.
	Rotate int

	received    *atomic.Int64 // counts the bytes that arrive; may be nil
	windowBytes int           // of each stream; 0 is streamWindowBytes
}

// Dial creates a connection to HOST:PORT, or to the first server that answers if addr is a list with commas or a name
// with several IP addresses. Dial returns at once. The first RPC waits for the connection, or fails with
// ErrUnavailable. The caller closes the connection.
func Dial(addr string, o DialOptions) (*grpc.ClientConn, error) {
	if o.MaxMessageBytes == 0 {
		o.MaxMessageBytes = DefaultMaxMessageBytes
	}
	creds := insecure.NewCredentials()
	first := new(tlsFirst)
	if o.TLS != nil {
		names := o.Peers
		if len(names) == 0 {
			names = []string{certs.Coordinator}
		}
		creds = tlsCredentials{certs: o.TLS, names: names, byHost: o.ByHost, first: first}
	}
	if o.received != nil {
		creds = countingCredentials{creds, o.received}
	}
	window := cmp.Or(o.windowBytes, streamWindowBytes)
	buffer := min(window/4, socketBufferBytes) // small windows are for processes with many connections
	opts := []grpc.DialOption{
		grpc.WithTransportCredentials(creds),
		grpc.WithResolvers(allResolver{target: addr, rotate: o.Rotate, resolve: o.endpoints}),
		grpc.WithNoProxy(),
		grpc.WithDisableServiceConfig(),
		grpc.WithIdleTimeout(idleTimeout),
		grpc.WithReadBufferSize(buffer),
		grpc.WithWriteBufferSize(buffer),
		experimental.WithBufferPool(&receiveBuffers),
		grpc.WithInitialWindowSize(int32(window)),
		grpc.WithInitialConnWindowSize(connWindowBytes),
		grpc.WithDefaultCallOptions(
			grpc.MaxCallRecvMsgSize(o.MaxMessageBytes),
			grpc.MaxCallSendMsgSize(o.MaxMessageBytes),
		),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time: keepaliveTime, Timeout: keepaliveTimeout, PermitWithoutStream: false,
		}),
		// A restarted server answers again within a second or two. gRPC's default of 120 s is longer than a lease.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2,
				MaxDelay: 2 * time.Second},
			MinConnectTimeout: 5 * time.Second,
		}),
	}
	if o.TLS != nil {
		opts = append(opts, grpc.WithUnaryInterceptor(first.unary), grpc.WithStreamInterceptor(first.stream))
	}
	if o.Tokens != nil || o.TLS == nil {
		token := tokenCredentials{o.Tokens}
		opts = append(opts, grpc.WithPerRPCCredentials(token), grpc.WithChainUnaryInterceptor(token.unary),
			grpc.WithChainStreamInterceptor(token.stream))
	}
	if o.Sent != nil {
		opts = append(opts, grpc.WithStatsHandler(callCounter{o.Sent}))
	}
	// The path of this target is the authority for addresses without a name of their own.
	return grpc.NewClient("sluice:///sluice", opts...)
}

// poolKey identifies a connection. gRPC gives all streams of a connection the same window.
type poolKey struct {
	addr        string
	windowBytes int
}

// Pool keeps one connection for each address and window. Reduce tasks use it to fetch blocks, because they call every
// executor many times. It may be used concurrently.
type Pool struct {
	o  DialOptions
	mu sync.Mutex // guards the maps; never held during I/O
	// conns is nil after Close.
	conns    map[poolKey]*grpc.ClientConn
	received map[string]*atomic.Int64
}

// NewPool creates an empty pool. The caller closes it after its last RPC has ended.
func NewPool(o DialOptions) *Pool {
	return &Pool{o: o, conns: map[poolKey]*grpc.ClientConn{}, received: map[string]*atomic.Int64{}}
}

// Dial returns the connection to addr, which the pool owns.
func (p *Pool) Dial(ctx context.Context, addr string) (grpc.ClientConnInterface, error) {
	return p.DialWindow(ctx, addr, streamWindowBytes)
}

// DialWindow is Dial with a flow-control window for each stream. It can be used as fetch.Options.Dial.
func (p *Pool) DialWindow(_ context.Context, addr string, windowBytes int) (grpc.ClientConnInterface, error) {
	key := poolKey{addr: addr, windowBytes: windowBytes}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		return nil, errors.New("the connection pool is closed")
	}
	if c, ok := p.conns[key]; ok {
		return c, nil
	}
	o := p.o
	o.received, o.windowBytes = p.counter(addr), windowBytes
	c, err := Dial(addr, o)
	if err != nil {
		return nil, err
	}
	p.conns[key] = c
	return c, nil
}

// Received returns the counter of the bytes that arrive on all connections to addr, without those of TLS itself. It can
// be used as fetch.Options.Received.
func (p *Pool) Received(addr string) *atomic.Int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.counter(addr)
}

// counter does the work of Received. The caller holds mu.
func (p *Pool) counter(addr string) *atomic.Int64 {
	if p.received[addr] == nil {
		p.received[addr] = new(atomic.Int64)
	}
	return p.received[addr]
}

// Forget closes a connection that Dial returned. RPCs in progress fail. It does nothing if the connection was closed
// before.
func (p *Pool) Forget(conn grpc.ClientConnInterface) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, c := range p.conns {
		if c == conn {
			delete(p.conns, key)
			_ = c.Close() // the only error is that it is closed
		}
	}
}

// Close closes all connections. RPCs in progress fail.
func (p *Pool) Close() error {
	p.mu.Lock()
	conns := p.conns
	p.conns = nil
	p.mu.Unlock()
	var errs []error
	for _, c := range conns {
		errs = append(errs, c.Close())
	}
	return errors.Join(errs...)
}
