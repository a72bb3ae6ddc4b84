package node

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/monitor"
	"github.com/sluice-engine/sluice/proto/transport"
)

// listenHTTP opens the port of --http, or returns nil if there is none.
func listenHTTP(addr string, p transport.Protection) (net.Listener, error) {
	if addr == "" {
		return nil, nil
	}
	lis, err := transport.ListenHTTP(addr, p)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "%w", err)
	}
	return lis, nil
}

// closeListener closes a listener unless it is nil or closed.
func closeListener(lis net.Listener) error {
	if lis == nil {
		return nil
	}
	if err := lis.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// serveHTTP answers the requests for the state of a process until ctx is cancelled. Without a listener it only waits.
// page may be nil.
func serveHTTP(ctx context.Context, lis net.Listener, p transport.Protection, ready func() bool, m monitor.Metrics,
	page http.Handler, log *slog.Logger) error {
	if lis == nil {
		<-ctx.Done()
		return nil
	}
	log.Info("serving health checks and metrics", "http", lis.Addr().String())
	if page != nil {
		log.Info("serving the page", "url", urlOf(lis, p.TLS != nil))
	}
	return monitor.Serve(ctx, lis, monitor.Config{Ready: ready, Access: accessOf(p), Metrics: m, Page: page, Log: log})
}

func accessOf(p transport.Protection) transport.Access {
	return transport.Access{Tokens: p.Tokens, TLS: p.TLS != nil, Refused: p.Refused}
}

// serverOptions returns the options of the gRPC server of a process.
func serverOptions(p transport.Protection, log *slog.Logger) transport.ServerOptions {
	return transport.ServerOptions{Tokens: p.Tokens, TLS: p.TLS, Log: log, Refused: p.Refused}
}

// watched is the state of a coordinator for its metrics.
func (s *server) watched() monitor.Cluster {
	return monitor.Cluster{
		Leads:     func() bool { return s.front.Term() > 0 },
		Known:     func() bool { return s.leader() != "" },
		Jobs:      s.front.Jobs,
		Executors: s.front.Executors,
		Successes: s.front.Successes,
		Wanted:    s.front.WantedExecutors,
	}
}
