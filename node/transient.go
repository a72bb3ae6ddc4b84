package node

import (
	"context"
	"errors"
	"net"
	"sync"

	"google.golang.org/grpc"

	"github.com/sluice-engine/sluice/coordinator"
	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/transport"
)

// Transient is a coordinator that ends with the command that has started it. It stores nothing, and has neither an
// election nor gossip, so it answers at once.
type Transient struct {
	*coordinator.Coordinator

	// Close stops it. It must be called once.
	Close func() error
}

// StartTransient starts such a coordinator on a listener, which it closes. Of the options it uses Protection, DuckDB
// and Logger.
func StartTransient(lis net.Listener, o CoordinatorOptions) (_ *Transient, err error) {
	s := &server{o: o}
	s.o.Memory, s.memory = settleMemory(0)
	if s.guard, err = o.guard(); err != nil {
		return nil, errors.Join(err, lis.Close())
	}
	files := s.newWork()
	stopTraces := s.sendTraces()
	// As in one process, the size of a job has no limit: no other user's jobs would suffer.
	co, err := coordinator.New(coordinator.Config{Log: journal.None{}, Work: files, Logger: o.Logger, Ended: s.ended,
		LacksKey: files.LacksKey, Guard: s.guard})
	if err != nil {
		stopTraces()
		return nil, errors.Join(err, files.Stores.Close(), lis.Close())
	}
	front := coordinator.NewFront(coordinator.FrontConfig{
		Discovery: func() transport.Discovery {
			return transport.Discovery{Version: version.Version, Number: model.CurrentVersion}
		},
		Leader:       func() string { return "" },
		Coordinators: func() []model.CoordinatorStatus { return nil },
		Lines: func(context.Context, model.JobID, bool, func([]model.LogLine) error) error {
			return errors.ErrUnsupported // they come from the journal
		},
	})
	front.Lead(co, 1)
	srv := transport.NewServer(serverOptions(o.Protection, o.Logger))
	transport.RegisterSessions(srv, front)
	transport.RegisterJobs(srv, front)

	ctx, stop := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	var runErr, serveErr error
	wg.Go(func() { runErr = unlessStopped(ctx, co.Run(ctx)) })
	wg.Go(func() {
		if err := srv.Serve(lis); !errors.Is(err, grpc.ErrServerStopped) {
			serveErr = err
		}
	})
	return &Transient{Coordinator: co, Close: func() error {
		stop()
		srv.Stop()
		wg.Wait()
		stopTraces()
		return errors.Join(runErr, serveErr, files.Stores.Close())
	}}, nil
}
