package journal

import "io"

// None is the journal of a coordinator that nobody restarts.
type None struct{}

// Append forgets the entries.
func (None) Append(...[]byte) error { return nil }

// Replay does nothing.
func (None) Replay(func(io.WriterTo) error, func(uint64, []byte) error) error { return nil }

// Lost returns nil: there are no other servers.
func (None) Lost() <-chan struct{} { return nil }

// Verify always succeeds.
func (None) Verify() error { return nil }

// Close does nothing.
func (None) Close() error { return nil }
