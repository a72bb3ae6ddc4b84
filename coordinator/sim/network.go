package sim

import (
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// node is a node of the network. Each executor is a node; all coordinators together are one.
type node int

const coordinators node = -1

// link is one direction between two nodes.
type link struct{ from, to node }

// reachable reports whether messages can be delivered in this direction now.
func (w *World) reachable(from, to node) bool { return w.blocked[link{from, to}] == 0 }

// latency returns the time until the next message arrives.
func (w *World) latency() time.Duration {
	if w.hit(SlowNetwork, 30) {
		return w.rng.span(50*time.Millisecond, 2*time.Second)
	}
	return w.rng.span(100*time.Microsecond, 10*time.Millisecond)
}

// lane is one direction of a stream. Messages arrive in order or not at all.
type lane struct {
	w     *World
	link  link
	items []item
	last  time.Duration
	cut   bool // no more messages are delivered
}

type item struct {
	at time.Duration
	do func()
}

func (l *lane) send(do func()) {
	if l.cut {
		return
	}
	l.last = max(l.last, l.w.now+l.w.latency())
	l.items = append(l.items, item{l.last, do})
	l.w.after(l.last-l.w.now, l.deliver)
}

// deliver delivers the messages that are due. During a network partition it waits, as TCP does.
func (l *lane) deliver() {
	for len(l.items) > 0 && l.items[0].at <= l.w.now && !l.cut {
		if !l.w.reachable(l.link.from, l.link.to) {
			l.w.after(100*time.Millisecond, l.deliver)
			return
		}
		first := l.items[0]
		l.items = l.items[1:]
		first.do()
	}
}

// stream is a session between an executor process and a coordinator process.
type stream struct {
	w    *World
	id   uint64 // session id in the coordinator
	x    *executor
	proc int // process of the executor
	c    *coordinator
	up   lane
	down lane
	on   model.Incarnation // zero until the coordinator has registered the executor
	// endedX and endedC report whether the executor and the coordinator know that the stream has ended.
	endedX, endedC bool
	left           bool // the executor has ended it after a shutdown
}

func (w *World) openStream(x *executor, c *coordinator) *stream {
	w.cluster.nextSession++
	s := &stream{w: w, id: w.cluster.nextSession, x: x, proc: x.proc, c: c}
	s.up = lane{w: w, link: link{x.node, coordinators}}
	s.down = lane{w: w, link: link{coordinators, x.node}}
	c.sessions[s.id] = s
	return s
}

// sendUp sends a message to the coordinator.
func (s *stream) sendUp(m message.ToCoordinator) {
	if s.endedX {
		return
	}
	s.maybeLose(&s.up)
	s.up.send(func() {
		if s.endedC || !s.c.alive {
			return
		}
		s.w.check.heard(s, m)
		s.c.receive(core.Received{Session: s.id, Message: m})
	})
}

// sendDown sends a message to the executor.
func (s *stream) sendDown(m message.ToExecutor) {
	if s.endedC {
		return
	}
	s.maybeLose(&s.down)
	s.down.send(func() {
		if s.x.proc == s.proc && !s.endedX {
			s.x.act(func() { s.x.handle(s, m) })
		}
	})
}

// maybeLose sometimes loses the next message and all later ones. The stream then breaks.
func (s *stream) maybeLose(l *lane) {
	if !l.cut && s.w.hit(LostMessage, 4) {
		l.cut = true
		s.w.after(s.w.rng.span(0, 500*time.Millisecond), s.disconnect)
	}
}

// disconnect breaks a stream. No more messages arrive, and each end notices it after some time.
func (s *stream) disconnect() {
	s.up.cut, s.down.cut = true, true
	s.noticeAtExecutor(s.w.hit(HalfOpenStream, 100))
	if !s.w.hit(HalfOpenStream, 100) {
		s.w.after(s.w.rng.span(0, 200*time.Millisecond), s.endAtCoordinator)
	}
}

// noticeAtExecutor makes the executor notice that the stream is broken: soon, or late, as by a keepalive timeout.
func (s *stream) noticeAtExecutor(late bool) {
	delay := s.w.rng.span(0, 200*time.Millisecond)
	if late {
		delay = s.w.rng.span(5*time.Second, 20*time.Second)
	}
	s.w.after(delay, func() {
		if s.x.proc == s.proc && !s.endedX {
			s.x.act(func() { s.x.sessionEnded(s) })
		}
	})
}

func (s *stream) endAtCoordinator() {
	if s.endedC {
		return
	}
	s.endedC = true
	delete(s.c.sessions, s.id)
	if s.c.alive && s.on.Executor != "" {
		s.c.receive(core.StreamBroken{Incarnation: s.on, Session: s.id})
	}
}

// Faults of the network that happen at random times.

func (w *World) breakStream() bool {
	var open []*stream
	for _, x := range w.executors {
		if x.stream != nil && !x.stream.up.cut {
			open = append(open, x.stream)
		}
	}
	if len(open) == 0 {
		return false
	}
	open[w.rng.intn(len(open))].disconnect()
	return true
}

// block blocks one direction between two nodes for some time.
func (w *World) block(l link, d time.Duration) {
	w.blocked[l]++
	w.after(d, func() {
		if w.blocked[l] > 0 {
			w.blocked[l]--
		}
	})
}

// partition divides the nodes into two groups that cannot reach each other, for a time that can be longer than a lease.
func (w *World) partition() bool {
	places := []node{coordinators}
	for _, x := range w.executors {
		places = append(places, x.node)
	}
	side := make([]bool, len(places))
	for i := range side {
		side[i] = w.rng.chance(500)
	}
	d := w.rng.span(200*time.Millisecond, 30*time.Second)
	cut := false
	for i, a := range places {
		for k, b := range places {
			if side[i] != side[k] {
				w.block(link{a, b}, d)
				cut = true
			}
		}
	}
	if cut && w.tracing() {
		w.tracef("network partition %v of nodes %v for %v", side, places, d)
	}
	return cut
}

func (w *World) oneWayPartition() bool {
	x := w.executors[w.rng.intn(len(w.executors))]
	other := coordinators
	if w.rng.chance(400) {
		other = w.executors[w.rng.intn(len(w.executors))].node
	}
	if other == x.node {
		return false
	}
	l := link{x.node, other}
	if w.rng.chance(500) {
		l = link{other, x.node}
	}
	d := w.rng.span(200*time.Millisecond, 20*time.Second)
	w.tracef("no message from node %d to %d for %v", l.from, l.to, d)
	w.block(l, d)
	return true
}
