package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
)

// Decide proposes what should happen next. It depends on the state only, not on the last event, so a proposal that was
// lost in a crash is repeated. The caller accepts the proposals and calls Decide again until there are none.
//
// Attempts are proposed only if there is no other proposal, because the facts that follow from others can change their
// placement.
func (s *Scheduler) Decide(now time.Time) []Action {
	out := s.revokes
	s.revokes = nil
	s.wake = time.Time{}
	busy := false
	for _, j := range s.jobs {
		if j.parked {
			continue
		}
		if j.doomed != nil {
			out = append(out, *j.doomed)
			busy = true
			continue
		}
		if fail, ok := s.verdict(now, j); ok {
			out = append(out, fail)
			busy = true
			continue
		}
		if lost := j.orphans(); len(lost) > 0 {
			out = append(out, LoseOutputs{Job: j.id, Attempts: lost})
			busy = true
			continue
		}
		if n := len(j.stages); n > 0 && j.stages[n-1].missing == 0 && !j.stages[n-1].told && !j.lacksFiles() {
			j.stages[n-1].told = true
			out = append(out, StageDone{Stage: j.stages[n-1].id})
			busy = true
		}
		for _, st := range j.stages {
			st.release(now)
		}
	}
	if busy {
		return out
	}
	s.admit(now)
	if releases := s.makeRoom(now); len(releases) > 0 {
		return append(out, releases...)
	}
	return s.place(now, s.copyOutputs(now, out))
}

// lacksFiles reports whether a started stage has unfinished tasks that write files. After FilesLost, two such stages
// can end in any order.
func (j *job) lacksFiles() bool {
	return slices.ContainsFunc(j.stages, func(st *stage) bool { return st.kind != model.TaskMap && st.missing > 0 })
}

// Quiet discards the pending Revoke actions.
func (s *Scheduler) Quiet() { s.revokes = nil }

// place proposes attempts. share.go determines the order of jobs. Within a job earlier stages come first, so that lost
// outputs are written again before anything else, and within a stage larger tasks. Second attempts for stragglers start
// only if no other attempt can. reserve.go describes how a task gets an executor if none has room for it.
func (s *Scheduler) place(now time.Time, out []Action) []Action {
	r := s.fillRoom(now)
	r.findSpreads()
	if l, ok := s.placeUrgent(now, r); ok {
		return append(out, l)
	}
	if r.empty() {
		return out
	}
	before := len(out)
	s.applyClaims(now, r)
	out = s.takeTurns(out, r, func(t *turn) (Launch, bool) { return s.nextLaunch(now, r, t) })
	s.wakeForEndedClaims(now, r)
	if len(out) > before || r.empty() || s.cfg.NoSpeculation {
		return out
	}
	return s.takeTurns(out, r, func(t *turn) (Launch, bool) { return s.nextSpare(now, r, t) })
}

// maxPassedOver is the number of tasks of a stage that one round skips because they wait for a thread near their data
// or for more resources. The rest of the stage is left for a later round, which keeps a round short with thousands of
// such tasks.
const maxPassedOver = 128

// nextLaunch returns the job's next attempt; ok is false when it can start none now.
func (s *Scheduler) nextLaunch(now time.Time, r *room, t *turn) (l Launch, ok bool) {
	for ; t.stage < len(t.j.stages); t.stage, t.at, t.passed = t.stage+1, 0, 0 {
		st := t.j.stages[t.stage]
		if t.at >= len(st.pending) || !t.wanted[t.stage] || !st.ready() || st.onHold || st.deferred() {
			continue
		}
		for t.at < len(st.pending) && t.passed < maxPassedOver && !r.empty() {
			i := st.pending[t.at]
			t.at++
			if st.tasks[i].suspect() {
				continue // placeUrgent starts it
			}
			p, why := s.choose(now, r, t, st, i)
			switch why {
			case placed:
				return r.take(st, i, r.widen(t, st, &st.tasks[i], p, st.pending[t.at:])), true
			case atLimit:
				return Launch{}, false
			case noRoom:
				r.reserve(now, t, st, &st.tasks[i])
			case noScratch:
				t.j.shortage.waits = true
				// Other jobs may use the threads meanwhile, unless their tasks could keep the oldest job waiting for ever.
				if t.j == s.admission.oldest && t.threads == 0 {
					r.reserve(now, t, st, &st.tasks[i])
				}
			}
			t.passed++
		}
	}
	return Launch{}, false
}

// outcome is the result for a task in a round.
type outcome uint8

const (
	placed    outcome = iota
	atLimit           // its job has reached a limit
	noRoom            // it needs more than any executor has free
	noScratch         // the executors with room lack the scratch space; see collect.go
	waits             // for a thread near its data
)

// choose selects an executor for a pending task.
func (s *Scheduler) choose(now time.Time, r *room, t *turn, st *stage, i int) (place, outcome) {
	if t.atLimit() || s.lacksQuota(t, st, &st.tasks[i]) {
		return place{}, atLimit
	}
	p := r.pick(t, st, &st.tasks[i], nil, "")
	if p.x == nil && r.lackedScratch {
		return place{}, noScratch
	}
	if p.x == nil {
		return place{}, noRoom
	}
	p, wait := s.nearer(now, r, t, st, &st.tasks[i], p)
	switch {
	case wait:
		return place{}, waits
	case !t.allows(p.memory):
		return place{}, atLimit
	}
	return p, placed
}

// nearer replaces a place by one near the task's input if there is one, or reports that the task should wait for one.
func (s *Scheduler) nearer(now time.Time, r *room, t *turn, st *stage, tk *task, far place) (p place, wait bool) {
	hosts, bytes := st.near(tk)
	if len(hosts) == 0 {
		return far, false
	}
	near := r.pick(t, st, tk, hosts, "")
	if near.x != nil && near.rank <= far.rank && (far.narrow || !near.narrow) {
		return near, false
	}
	if !r.someAt(hosts) {
		return far, false
	}
	if tk.waits.IsZero() {
		tk.waits = now
	}
	saved := time.Duration(float64(bytes) / float64(s.cfg.RemoteRate) * float64(time.Second))
	if until := tk.waits.Add(min(saved, s.cfg.MaxLocalityDelay)); until.After(now) {
		s.wakeAt(until)
		return place{}, true
	}
	return far, false
}

// near returns the hosts that hold most of a task's input, best first, and the bytes on the best of them. It returns no
// hosts if all are equally near. Waiting for a thread there is useful only for as long as reading those bytes from
// another host would take.
func (st *stage) near(t *task) ([]string, int64) {
	if len(st.needs) == 0 {
		return t.hosts, t.weight
	}
	if len(st.needs) != 1 {
		return nil, 0
	}
	up := st.job.stages[st.needs[0]]
	hosts, share := up.preferredHosts()
	return hosts, int64(share * float64(t.weight))
}

// A host is near all readers of a stage if it holds at least this share of the stage's bytes. The share of a single
// task is not known, because sizes are summed up by bucket. A smaller share saves little, and in a large cluster no
// host has a larger one.
const nearShare = 0.2

// preferredHosts returns the hosts that hold a large part of a stage's outputs, the largest part first, and the share
// of the first one.
func (st *stage) preferredHosts() ([]string, float64) {
	if st.byHost == nil {
		st.sumByHost()
	}
	return st.hosts, st.hostShare
}

func (st *stage) sumByHost() {
	st.byHost = map[string]int64{}
	var sum int64
	for i := range st.tasks {
		t := &st.tasks[i]
		if x := t.source(); x != nil {
			st.byHost[x.host] += t.bytes
			sum += t.bytes
		}
	}
	st.hosts, st.hostShare = nil, 0
	for _, h := range sortedKeys(st.byHost) {
		if sum > 0 && float64(st.byHost[h]) >= nearShare*float64(sum) {
			st.hosts = append(st.hosts, h)
		}
	}
	slices.SortStableFunc(st.hosts, func(a, b string) int { return cmp.Compare(st.byHost[b], st.byHost[a]) })
	if len(st.hosts) > 0 {
		st.hostShare = float64(st.byHost[st.hosts[0]]) / float64(sum)
	}
}
