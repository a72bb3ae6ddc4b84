package journal

import (
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// Term is a period in which this server is the leader, and the interface to the log: only the leader appends. Append
// and Replay must not be called concurrently.
type Term struct {
	r      *Replicated
	number uint64
	taken  bool // guarded by r.mu; Lead has returned the term
	lost   chan struct{}
}

// Number returns the number of the term. Later terms, on any server, have greater numbers.
func (t *Term) Number() uint64 { return t.number }

// Append makes entries durable on a majority of the servers, in order. After an error some of them may be durable.
// ErrNotLeading means that the term has ended. After any other error this server's copy is not readable or writable.
func (t *Term) Append(entries ...[]byte) error {
	commands, err := encodeCommands(entries)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	futures := make([]raft.ApplyFuture, 0, len(commands))
	for _, c := range commands {
		select {
		case <-t.lost:
			return ErrNotLeading
		default:
		}
		futures = append(futures, t.r.raft.Apply(c, 0))
	}
	var errs []error
	for _, f := range futures {
		err := f.Error()
		if err == nil {
			err, _ = f.Response().(error)
		}
		switch {
		case err == nil:
		case termEnded(err):
			errs = append(errs, ErrNotLeading)
		default:
			errs = append(errs, fmt.Errorf("journal %s: %w", t.r.c.Dir, err))
		}
	}
	if len(errs) == 0 {
		return nil
	}
	return errs[0] // the following errors are consequences of the first one
}

// Replay passes the result of Machine.Snapshot to restore. It must be called before the first Append.
func (t *Term) Replay(restore func(snapshot io.WriterTo) error, _ func(index uint64, entry []byte) error) error {
	state, err := t.r.fsm.state()
	if err != nil {
		return err
	}
	if err := restore(state); err != nil {
		return fmt.Errorf("journal %s: %w", t.r.c.Dir, err)
	}
	return nil
}

// Lost returns a channel that is closed when the term has ended.
func (t *Term) Lost() <-chan struct{} { return t.lost }

// Verify confirms with the other servers that this server is still the leader. It is for actions that are not allowed
// for a leader that was suspended and replaced.
func (t *Term) Verify() error {
	select {
	case <-t.lost:
		return ErrNotLeading
	default:
	}
	err := t.r.raft.VerifyLeader().Error()
	if termEnded(err) {
		return ErrNotLeading
	}
	return err
}

// Close does nothing: the journal remains open after a term.
func (t *Term) Close() error { return nil }

// memberTimeout limits how long a change of the members may take to start.
const memberTimeout = 10 * time.Second

// AddServer adds a member, or changes the address of a member.
func (t *Term) AddServer(s Server) error {
	err := t.r.raft.AddVoter(raft.ServerID(s.ID), raft.ServerAddress(s.Addr), 0, memberTimeout).Error()
	if err != nil {
		return fmt.Errorf("adding server %s at %s to the cluster: %w", s.ID, s.Addr, err)
	}
	return nil
}

// RemoveServer removes a member.
func (t *Term) RemoveServer(id string) error {
	if err := t.r.raft.RemoveServer(raft.ServerID(id), 0, memberTimeout).Error(); err != nil {
		return fmt.Errorf("removing server %s from the cluster: %w", id, err)
	}
	return nil
}
