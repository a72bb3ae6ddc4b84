package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/scheduler"
)

// One failed link does not show whether its reader or its holder is at fault. The links of all readers of a job do:
//
//	a reader reaches no holder, or it is slow              the reader is set aside, and its attempts run elsewhere
//	one reader waits for a holder that serves others       the same
//	other readers wait for a holder, or it is slow         the holder is set aside, and all its outputs are replaced
//	two executors wait only for each other                 one of them is set aside; see onelink.go
//	no healthy executor can take over                      the job fails after NoExecutorGrace without a byte
//
// A replaced output is lost in the journal, but its files stay, and running attempts keep its location until the new
// output exists.

const (
	// judgePause limits how often all links of a job are read.
	judgePause = 900 * time.Millisecond
	// An executor is set aside for troublePause, twice as long each further time, and at most for maxTroublePause. Only
	// new attempts show whether it is repaired, so the pause must end. Each vain try delays a job, so the pause grows.
	troublePause    = time.Minute
	maxTroublePause = 16 * time.Minute
	// Until a task finishes, an executor is set aside at most maxRemedies times, and readers are moved at most as often
	// while no executor reaches another one. So the number of remedies is finite, and a job without a working link fails.
	maxRemedies = 2
)

// trouble records why an executor is set aside. It is kept for the next incarnation, unless the address changes.
type trouble struct {
	kind  scheduler.Trouble
	why   string
	job   model.JobID // the job whose readers reported the evidence
	until time.Time
	times int // how often the executor was set aside without a long time in between
}

// diagnosis is one evaluation of the links of a job.
type diagnosis struct {
	*Core
	j        *job
	held     map[model.Incarnation][]model.AttemptID // the outputs that are needed, by holder
	complete bool                                    // no needed output has to be made again
	silent   []*link                                 // silent links to holders of needed outputs
	reached  map[*executor]bool                      // holders with a link that works
	cutOff   map[*executor]bool                      // readers that seem to reach no holder, or are slow
	// byReader and byHolder count the links that are silent or abandoned. An abandoned link is no longer reported, but
	// still shows that its two ends did not reach each other.
	byReader, byHolder map[*executor]int
}

// judge evaluates the reports of a job's readers. It sets aside executors that are at fault, or fails the job.
func (c *Core) judge(j *job) {
	f := &j.fetches
	if len(f.links) == 0 || c.now.Sub(f.judged) < judgePause {
		return
	}
	f.judged = c.now
	c.closeWindow(f)
	c.showWaits(j)
	if !slices.ContainsFunc(f.links, (*link).waits) {
		// Readers that sort or write need no bytes, so this time must not count toward the failure of the job.
		f.lastProgress = c.now
	}
	if len(f.waits) == 0 { // no link is silent or slow, so no rule can apply
		return
	}
	t := c.newDiagnosis(j)
	switch {
	case t.replaceHolders(), t.moveReaders():
		// Holders come first, because readers would wait for a bad holder on any other executor, too. A round applies
		// one kind of remedy: it changes the links, and the next round uses the new reports. The remedy gets the whole
		// grace period to take effect.
		f.lastProgress = c.now
	case c.now.Sub(f.lastProgress) >= c.cfg.NoExecutorGrace && slices.ContainsFunc(f.links, t.cannotRecover):
		// No remedy is left. The job still waits for the grace period, because a network can recover by itself.
		c.stop(j, model.JobFailed, c.unreachable(j))
	}
}

// newDiagnosis collects the evidence of a job's links.
func (c *Core) newDiagnosis(j *job) *diagnosis {
	t := &diagnosis{Core: c, j: j, reached: map[*executor]bool{}, cutOff: map[*executor]bool{},
		byReader: map[*executor]int{}, byHolder: map[*executor]int{}}
	t.held, t.complete = c.sched.NeededOutputs(j.ID)
	reaches := map[*executor]bool{}
	for _, l := range j.fetches.links {
		// A wait for a holder whose outputs are being made again is explained already, and is no new evidence.
		waits := l.silent() && len(t.held[l.on]) > 0
		if waits {
			t.silent = append(t.silent, l)
		}
		if l.abandoned || (waits && !l.busy) { // the answer "busy" shows that the network works
			t.byReader[l.reader]++
			t.byHolder[l.holder]++
		}
		if l.works() {
			reaches[l.reader], t.reached[l.holder] = true, true
		}
	}
	t.findCutOff(reaches)
	return t
}

// findCutOff finds the readers whose waits are no evidence against a holder. reaches contains the readers with a link
// that works.
func (t *diagnosis) findCutOff(reaches map[*executor]bool) {
	waitsFor := map[*executor]int{}   // by reader: the number of holders for which it waits
	confirmed := map[*executor]bool{} // readers that wait for a holder which another reader does not reach either
	for _, l := range t.silent {
		r := l.reader
		if l.busy {
			continue
		}
		waitsFor[r]++
		confirmed[r] = confirmed[r] || t.byHolder[l.holder] > 1
		switch {
		case t.faultyEnd(l) == l.holder:
			// The other end of its only silent link is set aside, which is enough.
			t.cutOff[r] = false
		case reaches[r]:
			// A link can seem to work only because the reader has paused it. Several holders that fail for this reader
			// alone are less probable than one fault of the reader.
			t.cutOff[r] = waitsFor[r] > 1 && !confirmed[r]
		default:
			// The reader has received nothing from another executor. That is its own fault if it has tried several
			// holders, or if its only holder serves the others.
			t.cutOff[r] = t.byReader[r] > 1 || t.failsInOtherJob(l) || (t.reached[l.holder] && !confirmed[r])
		}
	}
	// A slow reader waits for every holder, however fast the holder is.
	for x := range t.j.fetches.window.readers {
		t.cutOff[x] = true
	}
}

// failsInOtherJob reports whether the reader of a link gets nothing from another holder for another job. Otherwise each
// job would blame its own holder, until only the reader is left.
func (t *diagnosis) failsInOtherJob(l *link) bool {
	return slices.ContainsFunc(t.active, func(o *job) bool {
		return o != t.j && o.live() && slices.ContainsFunc(o.fetches.links, func(other *link) bool {
			return other.reader == l.reader && other.holder != l.holder && (other.abandoned || (other.silent() && !other.busy))
		})
	})
}

// cannotRecover reports whether a link has failed, and no output that is being made again will end its wait. A
// map task can take longer than the grace period, and its job must not fail meanwhile.
func (t *diagnosis) cannotRecover(l *link) bool {
	return t.failed(l) && !t.reconnects(l) && (t.complete || len(t.held[l.on]) > 0)
}

// reconnects reports whether the holder of a silent link has recently ended a silence toward another reader. After a
// break the readers connect again at different times, and the last one is not at fault.
func (t *diagnosis) reconnects(l *link) bool {
	return l.holder.silenceEnded.After(l.since) && t.now.Sub(l.holder.silenceEnded) < failedAfter
}

// failed reports whether a link has been silent for so long that the coordinator acts. A busy holder has failed only if
// it has served no reader for as long as a job may wait: it is overloaded, and replacing its outputs would add load.
func (c *Core) failed(l *link) bool {
	if !l.busy {
		return l.quietFor(failedAfter)
	}
	limit := max(2*failedAfter, c.cfg.NoExecutorGrace)
	return l.quietFor(limit) && c.now.Sub(l.holder.served) >= limit
}

// faultyHolder is a holder that is at fault, with the evidence.
type faultyHolder struct {
	holder *executor
	why    string
}

// replaceHolders replaces the outputs of the holders that are at fault, and reports whether there was one.
func (t *diagnosis) replaceHolders() bool {
	var faulty []faultyHolder
	alive, aside := 0, 0
	for _, x := range t.executorList {
		if !x.alive {
			continue
		}
		alive++
		if why, bad := t.holderAtFault(x); bad {
			faulty = append(faulty, faultyHolder{x, why})
		} else if x.trouble.kind == scheduler.CannotServe {
			aside++
		}
	}
	if len(faulty)+aside > max(2, alive/2) {
		// So many holders fail together only if the network does. Their outputs are intact, and new ones would not be
		// reached either. Two are permitted in any case, so that a small cluster survives a second bad machine.
		return false
	}
	replaced := false
	for _, a := range faulty {
		better := func(x *executor) bool {
			return !slices.ContainsFunc(faulty, func(a faultyHolder) bool { return a.holder == x }) && t.canServe(x, a.holder)
		}
		// Without a better executor the same outputs would be made on a bad one again, and the job would not end.
		if t.j.fetches.timesSetAside[a.holder.id] < maxRemedies && slices.ContainsFunc(t.executorList, better) {
			t.replace(a.holder, a.why)
			replaced = true
		}
	}
	return replaced
}

// holderAtFault reports whether the evidence shows that a holder is at fault, and describes the evidence.
func (t *diagnosis) holderAtFault(x *executor) (why string, bad bool) {
	if len(t.held[x.incarnation()]) == 0 { // there is nothing to replace, and no reader will need this holder
		return "", false
	}
	var silentLinks []*link
	for _, l := range t.silent {
		// A link that is attributed to its reader would set aside two executors for one fault.
		if l.holder == x && !t.cutOff[l.reader] && t.faultyEnd(l) != l.reader {
			silentLinks = append(silentLinks, l)
		}
	}
	if i := slices.IndexFunc(silentLinks, t.failed); i >= 0 {
		first := silentLinks[i]
		several := slices.ContainsFunc(t.j.fetches.links, func(l *link) bool {
			return l.holder == x && l.reader != first.reader && (l.abandoned || slices.Contains(silentLinks, l))
		})
		// Two readers confirm each other. A single one is believed only while no other reader contradicts it, because
		// moving a reader costs less than making all outputs of a holder again.
		return waitOf(silentLinks).String(), several || !t.servesOthers(first) || t.faultyEnd(first) == x
	}
	// A silent holder does not count as slow: the rules above apply to it, because they also consider the reader.
	h := t.j.fetches.window.holders[x]
	believed := slices.ContainsFunc(h.waiters, func(reader *executor) bool { return !t.cutOff[reader] })
	if believed && h.slow >= slowWindows && t.now.Sub(x.served) < failedAfter/2 {
		return slowWait(x, h).String(), true
	}
	return "", false
}

// servesOthers reports whether the holder of a silent link has sent bytes to another reader meanwhile. Bytes from
// the first seconds do not count: they can have been under way when the holder failed.
func (t *diagnosis) servesOthers(l *link) bool { return l.holder.served.Sub(l.since) > silentAfter }

// canServe reports whether an executor can make the outputs of a bad holder again, and readers would probably get them.
func (t *diagnosis) canServe(x, bad *executor) bool {
	// It must be able to run the map tasks and to store their outputs, and must not be a known bad holder.
	if !x.alive || x.scratch.Low || x.trouble.kind == scheduler.CannotServe ||
		!t.sched.CanTakeOver(x.incarnation(), t.j.ID) {
		return false
	}
	return !slices.ContainsFunc(t.silent, func(l *link) bool {
		// A wait for x counts against it, unless x serves others and the reader is the probable cause.
		excused := t.reached[x] && (l.reader == bad || t.cutOff[l.reader])
		return l.holder == x && !l.busy && !excused
	})
}

// replace sets a holder aside. Readers change to the copies of its outputs; the outputs without a copy are made again.
func (t *diagnosis) replace(x *executor, why string) {
	on := x.incarnation()
	t.setAside(x, t.j, scheduler.CannotServe, why)
	// The tasks that run again can need outputs of earlier stages on the same holder. If each stage took a remedy of its
	// own, a job with many stages would exceed maxRemedies.
	for range t.j.Stages {
		held, _ := t.sched.NeededOutputs(t.j.ID)
		if len(held[on]) == 0 {
			break
		}
		t.giveUp(held[on], on, why)
	}
	// Its map attempts are stopped, because they would add outputs. Its other attempts continue.
	t.stopAttemptsOn(x, t.j, why, func(s scheduler.Shape) bool { return s.Kind == model.TaskMap })
	// The slowest holder has set the pace of all links, so the measurements do not describe the others.
	t.j.fetches.discardSamples()
	// The waits for this holder end, but remain evidence: they explain the other silent links of their readers.
	for _, l := range t.j.fetches.links {
		l.abandoned = l.abandoned || (l.holder == x && l.silent())
	}
}

// giveUp ends the use of some outputs on a holder.
func (t *diagnosis) giveUp(outputs []model.AttemptID, on model.Incarnation, why string) {
	var only []model.AttemptID
	for _, id := range outputs {
		if len(t.sched.Holders(id)) > 1 { // a copy is available at once, while a new output takes a task
			t.append(Entry{OutputDropped: &OutputDropped{Attempt: id, On: on, Why: why}})
		} else {
			only = append(only, id)
		}
	}
	t.loseOutputs(only, why)
}

// readerAtFault reports whether a link shows that its reader is at fault.
func (t *diagnosis) readerAtFault(l *link) bool {
	f := &t.j.fetches
	switch {
	case l.waits() && f.window.readers[l.reader].slow >= slowWindows:
		// The same holders are fast for other readers.
		return true
	case !t.failed(l):
		// A short break costs less than attempts that begin again.
		return false
	case len(t.held[l.on]) == 0:
		// The location was replaced. A reader that still waits there when all new outputs exist cannot change to them.
		return t.complete && t.now.Sub(f.lastProgress) >= silentAfter
	}
	if end := t.faultyEnd(l); end != nil {
		return end == l.reader
	}
	// The holder works for others, or the reader fails with several holders. In both cases another reader would succeed.
	return !t.reconnects(l) && (t.cutOff[l.reader] || t.servesOthers(l))
}

// moveReaders sets the readers aside that are at fault, and reports whether there was one.
func (t *diagnosis) moveReaders() bool {
	f := &t.j.fetches
	if len(t.reached) == 0 && f.movesWithoutLink >= maxRemedies {
		// No link has ever worked, as behind a firewall. In a large cluster it would take hours to try each executor.
		return false
	}
	var stuck []*executor
	ofJob := func(id model.AttemptID) bool { return id.Task.Job == t.j.ID }
	for _, l := range f.links {
		// An attempt that was stopped can still be in the next heartbeat, which must not use up another remedy.
		if t.readerAtFault(l) && f.timesSetAside[l.reader.id] < maxRemedies && !slices.Contains(stuck, l.reader) &&
			slices.ContainsFunc(t.sched.Running(l.reader.incarnation()), ofJob) {
			stuck = append(stuck, l.reader)
		}
	}
	better := func(x *executor) bool {
		return x.alive && x.trouble.kind == scheduler.NoTrouble && !t.cutOff[x] && !slices.Contains(stuck, x) &&
			t.sched.CanTakeOver(x.incarnation(), t.j.ID)
	}
	if len(stuck) == 0 || !slices.ContainsFunc(t.executorList, better) {
		// Stopped attempts lose their work, and would only wait again on an executor with the same fault.
		return false
	}
	for _, x := range stuck {
		var links []*link
		for _, l := range f.links {
			if l.reader == x && l.silent() {
				links = append(links, l)
				l.abandoned = true
			}
		}
		why := describeWaits(waitsOf(links))
		if r, slow := f.window.readers[x]; slow {
			why = slowReaderWait(x, r).String()
			f.discardSamples() // its slow requests would make the holders look slow
		}
		// Its outputs are kept and its map attempts continue, because nothing shows that others cannot read from it.
		t.setAside(x, t.j, scheduler.CannotRead, why)
		t.stopAttemptsOn(x, t.j, why, func(s scheduler.Shape) bool { return len(s.Needs) > 0 })
	}
	if len(t.reached) == 0 {
		f.movesWithoutLink++
	}
	return true
}

// setAside keeps new attempts of all jobs away from an executor, because its network and disk affect every job.
func (c *Core) setAside(x *executor, j *job, kind scheduler.Trouble, why string) {
	if c.now.Sub(x.trouble.until) > maxTroublePause { // after so long a time this is another fault
		x.trouble.times = 0
	}
	pause := min(troublePause<<min(x.trouble.times, 8), maxTroublePause)
	// The worse kind is kept: new evidence about its readers does not show that it serves again.
	x.trouble = trouble{kind: max(kind, x.trouble.kind), why: why, job: j.ID, until: c.now.Add(pause),
		times: x.trouble.times + 1}
	c.applyVolatile(scheduler.ExecutorTrouble{On: x.incarnation(), Trouble: x.trouble.kind})
	if j.fetches.timesSetAside == nil {
		j.fetches.timesSetAside = map[model.ExecutorID]int{}
	}
	j.fetches.timesSetAside[x.id]++
}

// endTrouble makes an executor that was set aside available again after its pause. The pause is extended while the job
// runs the attempts that replace the executor's work, which would otherwise be placed on the same executor.
func (c *Core) endTrouble(x *executor) {
	if x.trouble.kind == scheduler.NoTrouble || c.now.Before(x.trouble.until) {
		return
	}
	j := c.jobs[x.trouble.job]
	if j != nil && j.live() && j.fetches.timesSetAside[x.id] > 0 && c.sched.WhyIdle(j.ID) == "" {
		return
	}
	x.trouble = trouble{until: c.now, times: x.trouble.times}
	c.applyVolatile(scheduler.ExecutorTrouble{On: x.incarnation()})
}

// stopAttemptsOn stops the attempts of a job on an executor, in the stages that the function of selects.
func (c *Core) stopAttemptsOn(x *executor, j *job, why string, of func(scheduler.Shape) bool) {
	for _, id := range c.sched.Running(x.incarnation()) {
		if id.Task.Job == j.ID && of(j.shapes[id.Task.Stage]) {
			c.stopAttempt(id, fmt.Sprintf("executor %s is set aside: %s", x.id, why))
		}
	}
}

// stopAttempt stops a running attempt. Its task runs again, and no failure is counted, because the task is not the
// cause.
func (c *Core) stopAttempt(id model.AttemptID, why string) {
	a, _ := c.sched.Attempt(id)
	c.append(Entry{AttemptFailed: &AttemptFailure{Attempt: id,
		Failure: model.Failure{Reason: model.ReasonKilled, Message: why}}})
	c.send(a.On, message.Revoke{Attempt: id})
}

// stopBlockingReader stops one reader that waits for map outputs and occupies the threads which their tasks need. It
// reports whether there was such a reader. Only one is stopped, because the threads of one can be enough.
func (c *Core) stopBlockingReader() bool {
	for _, j := range c.active {
		if !j.live() || len(j.fetches.links) == 0 {
			continue
		}
		if id, ok := c.sched.InTheWay(c.now, j.ID, func() map[model.ExecutorID]bool { return c.blockedReaders(j) }); ok {
			c.stopAttempt(id, "it waits for map outputs whose tasks need its threads, and begins again after them")
			return true
		}
	}
	return false
}

// blockedReaders returns the executors whose readers wait for a holder that will probably not serve them. Other
// readers finish and release their threads by themselves.
func (c *Core) blockedReaders(j *job) map[model.ExecutorID]bool {
	readers := map[model.ExecutorID]bool{}
	for _, l := range j.fetches.links {
		if l.waits() && (l.silent() || c.liveExecutor(l.on) == nil || l.holder.trouble.kind == scheduler.CannotServe) {
			readers[l.reader.id] = true
		}
	}
	return readers
}

// noteDiscarded fails a job in which the output of one task is discarded again and again after failed fetches, while no
// reader finishes.
func (c *Core) noteDiscarded(j *job, reader *executor, e *model.FetchFailed) {
	f := &j.fetches
	if f.discarded == nil {
		f.discarded = map[model.TaskID]int{}
		f.firstDiscarded = c.now
	}
	f.discarded[e.Attempt.Task]++
	n := f.discarded[e.Attempt.Task]
	if n < model.MaxTaskFailures || c.now.Sub(f.firstDiscarded) < c.cfg.NoExecutorGrace {
		// A failed fetch does not count as a failure of its task, so only this limit ends the job. It requires a number
		// and a time: one short break can discard an output many times, and one slow task can take the whole time.
		return
	}
	// A holder that has sent wrong bytes was reached, so advice about the network would mislead.
	advice := reachAdvice
	if e.Damaged || reader.id == e.Holder.Executor {
		advice = damageAdvice
	}
	c.stop(j, model.JobFailed, model.Failf(model.ReasonFetchFailed,
		"the output of task %s could not be read %d times, last by %s from executor %s at %s (%s); %s",
		e.Attempt.Task, n, reader.id, e.Holder.Executor, c.executors[e.Holder.Executor].addr, e.Cause, advice))
}
