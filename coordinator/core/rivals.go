package core

import (
	"fmt"
	"maps"
	"time"

	"github.com/sluice-engine/sluice/model/message"
)

// A rival is a process that registers with the id of an executor whose session is open. Either the executor was
// restarted and the end of its stream has not arrived, or two processes have one id. The rival is refused and tries
// again, while the executor is asked for a heartbeat. If none arrives, the executor is lost and the rival takes its
// place. If heartbeats continue, the rival gets an error that ends it.

// rivalProof is how long after the first registration of a rival a heartbeat must arrive. Earlier ones can be from a
// process that has died since.
const rivalProof = 2 * time.Second

// refuseRival answers the registration of a rival, and reports whether it is one.
func (c *Core) refuseRival(x *executor, session uint64, e message.Register) bool {
	open := x.alive && x.session != 0 && x.session != session
	// Two processes cannot listen on one address of a host.
	samePlace := e.Addr == x.addr && e.HostID == x.hostID
	if !open || samePlace || e.Previous == x.number {
		return false
	}
	maps.DeleteFunc(x.rivals, func(_ string, at time.Time) bool { return c.now.Sub(at) > c.cfg.Lease+2*rivalProof })
	rival := e.HostID + " " + e.Addr
	since, known := x.rivals[rival]
	answer := message.Refused{Why: fmt.Sprintf("executor %s is still registered at %s: waiting until it has ended", x.id,
		x.addr)}
	switch {
	case x.leaving: // it ends soon, as when a pod is replaced
	case !known:
		if x.rivals == nil {
			x.rivals = map[string]time.Time{}
		}
		x.rivals[rival] = c.now
		Suspected{Executor: x.id}.handle(c)
	case x.lastHeard.Sub(since) >= rivalProof:
		answer = message.Refused{Duplicate: true, Why: fmt.Sprintf(
			"another executor with the id %s runs at %s: give each executor its own --id, or stop the other one", x.id, x.addr)}
	}
	c.emit(Send{Session: session, Message: answer})
	return true
}
