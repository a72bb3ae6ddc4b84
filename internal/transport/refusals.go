package transport

import (
	"log/slog"
	"maps"
	"net"
	"sync"
	"time"
)

// refusals logs the callers that a server refuses.
type refusals struct {
	log *slog.Logger

	mu       sync.Mutex // guards reported
	reported map[refusal]time.Time
}

type refusal struct{ host, why, user string }

// A refusal is logged once in refusedAgain. Beyond maxRefused refusals in that time none is logged.
const (
	refusedAgain = time.Minute
	maxRefused   = 100
)

func newRefusals(log *slog.Logger) *refusals {
	return &refusals{log: log, reported: map[refusal]time.Time{}}
}

// report logs that a caller was refused. user is its name, "" if it is unknown.
func (r *refusals) report(caller net.Addr, why, user string) { r.reportOf(caller.String(), why, user) }

// reportOf is report for the caller at host:port.
func (r *refusals) reportOf(addr, why, user string) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return
	}
	now := time.Now()
	this := refusal{host: host, why: why, user: user}
	r.mu.Lock()
	maps.DeleteFunc(r.reported, func(_ refusal, at time.Time) bool { return now.Sub(at) >= refusedAgain })
	_, known := r.reported[this]
	fresh := !known && len(r.reported) < maxRefused
	if fresh {
		r.reported[this] = now
	}
	r.mu.Unlock()
	if fresh {
		log := r.log
		if user != "" {
			log = log.With("user", user)
		}
		log.Warn(why, "host", host)
	}
}
