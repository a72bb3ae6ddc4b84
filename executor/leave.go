package executor

import (
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
)

// Limits of an executor that leaves.
const (
	// leaveCheck is the interval at which it checks whether Run has to return and which attempts will not end in time.
	leaveCheck = 100 * time.Millisecond
	// leaveWithoutSession is how long it waits for a session while it still holds map outputs. Without a coordinator no
	// other executor copies them.
	leaveWithoutSession = 3 * time.Second
	// An attempt may continue if its estimated remaining time is at most half of the time that is left, or a quarter
	// for a map attempt, because its output must be copied afterwards.
	leaveShare    = 2
	leaveShareMap = 4
)

// leaving is the state of an executor that leaves.
type leaving struct {
	until        time.Time // the deadline, after which Run returns in any case
	disconnected time.Time // when the last session ended; zero while there is one
}

// Leave makes the executor leave the cluster. It accepts no more attempts, stops those that will not end in time, and
// serves its map outputs while other executors copy the ones that are still needed. Run returns when the coordinator
// needs nothing from this executor any more, when there is no coordinator (at once if the executor holds nothing, else
// after leaveWithoutSession), and after patience at the latest. Leave itself returns at once. It must be called only
// once.
func (e *Executor) Leave(patience time.Duration) {
	now := time.Now()
	e.mu.Lock()
	e.leave = &leaving{until: now.Add(patience)}
	e.mu.Unlock()
	e.c.Log.Info("leaving", "patience", patience)
	e.enqueue(message.Leaving{})
	e.attempts.Go(func() {
		check := time.NewTicker(leaveCheck)
		defer check.Stop()
		for !e.mustEnd(time.Now()) {
			e.giveBack(time.Now())
			select {
			case <-e.left:
				return
			case <-check.C:
			}
		}
		if e.needed() {
			e.c.Log.Warn("leaving before all attempts and map outputs were handed over: the coordinator runs tasks again where needed")
		}
		e.endRun()
	})
}

// mayLeave handles the coordinator's message that it needs nothing from this executor any more.
func (e *Executor) mayLeave() {
	e.mu.Lock()
	asked := e.leave != nil
	e.mu.Unlock()
	if asked {
		e.endRun()
	}
}

// needed reports whether the executor has attempts, map outputs or reports of a running job.
func (e *Executor) needed() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.holds()
}

// holds does the work of needed. The caller holds mu.
func (e *Executor) holds() bool { return len(e.running)+len(e.outputs)+len(e.reports) > 0 }

// mustEnd reports whether Run has to return now.
func (e *Executor) mustEnd(now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	l := e.leave
	switch {
	case e.connected:
		l.disconnected = time.Time{}
	case l.disconnected.IsZero():
		l.disconnected = now
	}
	if !now.Before(l.until) {
		return true
	}
	return !l.disconnected.IsZero() && (!e.holds() || now.Sub(l.disconnected) >= leaveWithoutSession)
}

// giveBack stops the attempts that will not end in time.
func (e *Executor) giveBack(now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, a := range e.running {
		if !a.givenBack && !a.ends(now, e.leave.until) {
			a.givenBack = true
			a.cancel()
		}
	}
}

// ends estimates from an attempt's progress whether it will end in time.
func (a *attempt) ends(now, until time.Time) bool {
	done, all := a.progress.Rows, a.rows
	if done <= 0 || all <= 0 {
		return false
	}
	takes := now.Sub(a.began).Seconds() * float64(max(0, all-done)) / float64(done)
	share := float64(leaveShare)
	if a.kind == model.TaskMap {
		share = leaveShareMap
	}
	return takes*share <= until.Sub(now).Seconds()
}
