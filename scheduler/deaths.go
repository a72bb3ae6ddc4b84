package scheduler

import (
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
)

// A task that needs more memory than a container has reports no failure: its executor dies. A task that was running at
// two deaths is a suspect, and runs alone (alone.go). Each further death is a strike, and two strikes fail its job.
//
// A wave is the death of more than half of the executors within a minute. Spot machines die in waves, so a wave gives
// no strike. But a task that kills one executor after another makes a wave, too, and so do several such tasks at once.
// A wave therefore removes a strike only if it has a witness: a death that the suspects do not explain.
//
// If suspects ran on all executors, no wave could have a witness. So a suspect that has been in a wave is on trial
// until it has a result: the tasks on trial get at most half of the executors, and the other tasks of their stages
// wait. Each wave then contains an executor that ran none of them.
//
// The only executor of a cluster has no witness at all. Its deaths fail a job only after maxStrikes.
const (
	aloneDeaths = 2
	failStrikes = 2
	maxStrikes  = 6
	waveTime    = time.Minute
	// strikePause is the time after a strike in which the suspects of the job do not start. Executors that have died at
	// the same moment are lost within a lease, and a suspect that is assigned to one would get a second strike.
	strikePause = 10 * time.Second
	// maxDeaths limits the stored deaths.
	maxDeaths = 4096
)

// Death is the unannounced end of an incarnation. It is a part of a snapshot.
type Death struct {
	On    model.Incarnation `json:"on"`
	At    time.Time         `json:"at"`
	Among int               `json:"among"`          // see ExecutorLost
	Jobs  []model.JobID     `json:"jobs,omitempty"` // of its running attempts
	// Trial states that a task on trial ran there, and Explained that one of Jobs has a suspect.
	Trial     bool `json:"trial,omitempty"`
	Explained bool `json:"explained,omitempty"`
}

// TaskDeaths are the deaths at which a task was running. It is a part of a snapshot.
type TaskDeaths struct {
	Count int       `json:"n,omitempty"`
	Last  time.Time `json:"last,omitzero"`
	// OnTrial states that the task is on trial, and Tried that it was when its last attempt started.
	OnTrial bool     `json:"on_trial,omitempty"`
	Tried   bool     `json:"tried,omitempty"`
	Strikes []Strike `json:"strikes,omitempty"`
}

// Strike is a death at which a suspect ran alone.
type Strike struct {
	Attempt int       `json:"attempt"`
	At      time.Time `json:"at"`
	Trial   bool      `json:"trial,omitempty"` // the attempt started on trial
	Only    bool      `json:"only,omitempty"`  // the cluster had no other executor
}

func (d TaskDeaths) clone() TaskDeaths {
	d.Strikes = slices.Clone(d.Strikes)
	return d
}

// clear ends the trial of a task that has a result: it can finish. It still runs alone if its output is lost.
func (d *TaskDeaths) clear() { *d = TaskDeaths{Count: d.Count, Last: d.Last} }

// guilty reports whether the strikes are enough to fail the job.
func (d *TaskDeaths) guilty() bool {
	if planted.Is(planted.DeathsNeverFail) {
		return false
	}
	return lists.Count(d.Strikes, func(k Strike) bool { return !k.Only }) >= failStrikes || len(d.Strikes) >= maxStrikes
}

// suspect reports whether the task runs alone.
func (t *task) suspect() bool { return t.deaths.Count >= aloneDeaths }

// died records a death. It is called before the attempts of the executor end.
func (s *Scheduler) died(now time.Time, x *executor, among int) {
	d := Death{On: x.on, At: now, Among: among}
	for _, r := range x.running {
		d.Jobs = append(d.Jobs, r.st.job.id)
		d.Trial = d.Trial || r.st.tasks[r.task].deaths.Tried
		r.noteDeath(d, len(x.running) == 1 || planted.Is(planted.NeighbourBlamed))
	}
	slices.Sort(d.Jobs) // the order of x.running is not durable
	d.Jobs = slices.Compact(d.Jobs)
	s.deaths = slices.DeleteFunc(s.deaths, func(o Death) bool { return now.Sub(o.At) > waveTime })
	s.deaths = append(s.deaths[max(0, len(s.deaths)+1-maxDeaths):], d)
	wave := s.wave()
	for _, j := range s.jobs {
		if !slices.ContainsFunc(j.stages, func(st *stage) bool { return len(st.suspects) > 0 }) {
			continue
		}
		for i := range s.deaths {
			o := &s.deaths[i]
			o.Explained = o.Explained || slices.Contains(o.Jobs, j.id)
		}
	}
	if len(wave) > 0 && !planted.Is(planted.WaveFailsJobs) {
		s.excuseWave(wave)
	}
}

// noteDeath counts a death for the task of a running attempt. The first death is no failure in the counts of the stage
// until there is a second one, because machines fail without the fault of any task.
func (r ref) noteDeath(d Death, alone bool) {
	st, t := r.st, &r.st.tasks[r.task]
	if t.suspect() && alone {
		t.deaths.Strikes = append(t.deaths.Strikes,
			Strike{Attempt: r.number, At: d.At, Trial: t.deaths.Tried, Only: d.Among == 1})
	}
	t.deaths.Count++
	t.deaths.Last = d.At
	switch {
	case t.deaths.Count == aloneDeaths:
		st.failed += aloneDeaths
		at, _ := slices.BinarySearchFunc(st.suspects, r.task, st.before)
		st.suspects = slices.Insert(st.suspects, at, r.task)
	case t.suspect():
		st.failed++
	}
}

// wave returns the longest wave that ends with the newest death, or nil. An executor that dies repeatedly counts once.
func (s *Scheduler) wave() (wave []Death) {
	dead := map[model.ExecutorID]bool{}
	for i, d := range slices.Backward(s.deaths) {
		dead[d.On.Executor] = true
		if 2*len(dead) > d.Among {
			wave = s.deaths[i:]
		}
	}
	return wave
}

// excuseWave puts the suspects of a wave on trial, and removes their strikes for which it has a witness.
func (s *Scheduler) excuseWave(wave []Death) {
	began := wave[0].At
	for _, j := range s.jobs {
		for _, st := range j.stages {
			for _, i := range st.suspects {
				t := &st.tasks[i]
				if t.committed >= 0 || t.deaths.Last.Before(began) {
					continue
				}
				t.deaths.OnTrial = true
				t.deaths.Strikes = slices.DeleteFunc(t.deaths.Strikes, func(k Strike) bool {
					return !k.At.Before(began) && slices.ContainsFunc(wave, func(d Death) bool { return d.witnesses(j, t, k) })
				})
			}
		}
	}
}

// witnesses reports whether a death of the same wave shows that a strike need not be the fault of its task.
func (d *Death) witnesses(j *job, t *task, k Strike) bool {
	switch {
	case slices.ContainsFunc(t.attempts, func(a attempt) bool { return a.on.on == d.On && a.state == AttemptLost }):
		return false // the task ran there, too
	case d.On.Executor == t.attempts[k.Attempt].on.on.Executor:
		return false // one machine that dies repeatedly is no comparison
	case !k.Trial:
		return true // the trial that follows decides whether other suspects were the cause
	case d.Trial:
		return false
	case !d.Explained:
		return true
	}
	// The same wave can make suspects of the tasks of another job. Those of earlier deaths may have caused them.
	return !slices.Contains(d.Jobs, j.id) && !d.At.Before(t.attempts[k.Attempt].started)
}

// pause returns until when the suspects of a job do not start. If guilty is set, no task of the job starts, and it
// fails at that time: a wave that begins with the last strike can still remove it.
func (s *Scheduler) pause(j *job) (until time.Time, guilty *ref) {
	for _, st := range j.stages {
		for _, i := range st.suspects {
			d := &st.tasks[i].deaths
			if len(d.Strikes) == 0 {
				continue
			}
			last := d.Strikes[len(d.Strikes)-1]
			if d.guilty() && last.Only {
				return last.At, &ref{st, i, last.Attempt}
			}
			if d.guilty() {
				return last.At.Add(s.cfg.WaveWait), &ref{st, i, last.Attempt}
			}
			if at := last.At.Add(strikePause); !last.Only && at.After(until) {
				until = at
			}
		}
	}
	return until, nil
}

// Suspect describes a task that was running at the deaths of several executors.
type Suspect struct {
	Task     model.TaskID
	Deaths   int
	Alone    int // how many of them are strikes
	Attempts int
	// On is where its last attempt ran, and Memory the bytes that this attempt had; 0 if that is not known.
	On     model.ExecutorID
	Memory int64
	// FailsAt is when its job fails, unless a wave follows; zero if the strikes are not enough.
	FailsAt time.Time
}

// FailSuspect proposes that a job fails because a task kills its executors. It is repeated until JobEnded.
type FailSuspect struct{ Suspect }

func (FailSuspect) action() {}

// verdict returns the proposal for a job with a guilty task whose pause is over.
func (s *Scheduler) verdict(now time.Time, j *job) (FailSuspect, bool) {
	until, guilty := s.pause(j)
	if until.After(now) {
		s.wakeAt(until)
		return FailSuspect{}, false
	}
	if guilty == nil {
		return FailSuspect{}, false
	}
	return FailSuspect{guilty.st.describeSuspect(guilty.task)}, true
}

// WorstSuspect returns the guilty task of a job, or else the suspect without a result that has the most deaths.
func (s *Scheduler) WorstSuspect(id model.JobID) (worst Suspect, ok bool) {
	j := s.byID[id]
	if j == nil {
		return Suspect{}, false
	}
	if until, guilty := s.pause(j); guilty != nil {
		worst = guilty.st.describeSuspect(guilty.task)
		worst.FailsAt = until
		return worst, true
	}
	for _, st := range j.stages {
		for _, i := range st.suspects {
			if t := &st.tasks[i]; t.committed < 0 && t.deaths.Count > worst.Deaths {
				worst = st.describeSuspect(i)
			}
		}
	}
	return worst, worst.Deaths > 0
}

func (st *stage) describeSuspect(i int) Suspect {
	t := &st.tasks[i]
	last := &t.attempts[len(t.attempts)-1]
	return Suspect{Task: st.attemptID(i, 0).Task, Deaths: t.deaths.Count, Alone: len(t.deaths.Strikes),
		Attempts: len(t.attempts), On: last.on.on.Executor, Memory: last.memory}
}
