package launch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

const (
	// pause is the time without an arrival after which executors are admitted. The tasks of one srun start within it.
	pause = 400 * time.Millisecond
	// longPause applies while a launcher has not started an executor. It may be a slow login, or wait in a queue.
	longPause = 3 * time.Second
	// arrivalTime limits how long others wait for an executor that has started. One that finds no way refuses earlier.
	arrivalTime = dialTimeout + 5*time.Second
	// lingerTime is how long launchers may outlive their last executor before the cluster counts as ended.
	lingerTime = 5 * time.Second
	// maxLines limits the last lines of a launcher, and maxNamed the launchers in a message.
	maxLines, maxNamed = 4, 3
)

// stage is how far an executor has come. It only grows.
type stage int

const (
	started stage = iota
	waiting       // for its admission
	admitted
	gone
)

// member is an executor.
type member struct {
	hello

	stage stage
	since time.Time // when it has reached the stage
	// via is the address at which it has reached the command, and isLocal states that it has this address itself.
	via     string
	isLocal bool
	admit   chan admission // capacity 1
}

// source is what is known of a launcher.
type source struct {
	name   string
	lines  []string // the last ones that it has printed
	status string   // how it has ended; "" while it runs
	told   bool     // the user knows that it has ended
}

// roster is the state of launchers and executors. It has no clock and no lock.
type roster struct {
	sources  []source
	members  map[model.ExecutorID]*member
	changed  time.Time // when an executor last arrived or left
	refusals []string  // that the user does not know yet
}

// reach records that an executor has reached a stage, and returns it.
func (r *roster) reach(now time.Time, id model.ExecutorID, launcher int, s stage) *member {
	m := r.members[id]
	if m == nil {
		m = &member{hello: hello{ID: id, Launcher: launcher}, stage: -1, admit: make(chan admission, 1)}
		r.members[id] = m
	}
	if s > m.stage {
		m.stage, m.since = s, now
		r.changed = now
	}
	return m
}

// printed records a line of a launcher. It returns the line of an executor's log, or "".
func (r *roster) printed(now time.Time, launcher int, line string) (log string) {
	_, said, _ := strings.Cut(line, mark+" ")
	event, said, _ := strings.Cut(said, " ")
	id, text, _ := strings.Cut(said, " ")
	switch event {
	case eventStarts:
		r.reach(now, model.ExecutorID(id), launcher, started)
	case eventRefuses:
		r.reach(now, model.ExecutorID(id), launcher, gone)
		r.refusals = append(r.refusals, text)
	case eventLogs:
		return id + ": " + text
	default:
		s := &r.sources[launcher]
		s.lines = append(s.lines[max(len(s.lines)+1-maxLines, 0):], line)
	}
	return ""
}

// at returns the executors in some stages.
func (r *roster) at(stages ...stage) []*member {
	all := slices.Collect(maps.Values(r.members))
	return lists.Filter(all, func(m *member) bool { return slices.Contains(stages, m.stage) })
}

// queued returns the launchers that run and have not started an executor.
func (r *roster) queued() (queued []source) {
	used := map[int]bool{}
	for _, m := range r.members {
		used[m.Launcher] = true
	}
	for i, s := range r.sources {
		if s.status == "" && !used[i] {
			queued = append(queued, s)
		}
	}
	return queued
}

// expects reports whether an executor has started, and may still arrive.
func (r *roster) expects(now time.Time) bool {
	return slices.ContainsFunc(r.at(started), func(m *member) bool {
		return r.sources[m.Launcher].status == "" && now.Sub(m.since) < arrivalTime
	})
}

// admit admits the waiting executors if arrivals have paused. Only then is it known how many share a machine.
func (r *roster) admit(now time.Time) {
	quiet := now.Sub(r.changed)
	if len(r.at(waiting)) == 0 || quiet < pause || r.expects(now) || (quiet < longPause && len(r.queued()) > 0) {
		return
	}
	sharers, outside := map[string]int{}, ""
	for _, m := range r.at(waiting, admitted) {
		for _, key := range m.Pools {
			sharers[key]++
		}
		if !m.isLocal {
			outside = max(outside, m.via)
		}
	}
	for _, m := range r.at(waiting) {
		a := admission{Sharers: map[string]int{}}
		for _, key := range m.Pools {
			a.Sharers[key] = sharers[key]
		}
		if m.isLocal { // every address of its machine works for it, but not for the others
			a.Listen = outside
		}
		m.stage, m.since = admitted, now
		m.admit <- a
	}
}

// exhausted returns why no executor runs and none will come, or "".
func (r *roster) exhausted(now time.Time) string {
	running := slices.ContainsFunc(r.sources, func(s source) bool { return s.status == "" })
	mayCome := len(r.queued()) > 0 || r.expects(now) || (running && now.Sub(r.changed) < lingerTime)
	if mayCome || len(r.at(waiting, admitted)) > 0 {
		return ""
	}
	return "--launch: no executor is running, and no launcher will start one\n" + describe(r.sources, source.String, "\n")
}

// waitsFor returns what the job waits for before it has executors, or "".
func (r *roster) waitsFor(now time.Time) string {
	if queued := r.queued(); len(queued) > 0 {
		return describe(queued, func(s source) string {
			text := s.name + " has not started one yet"
			if len(s.lines) > 0 { // the state of a queue, or only the greeting of a login
				text += "; its last line is: " + s.lines[len(s.lines)-1]
			}
			return text
		}, "; ")
	}
	if r.expects(now) && now.Sub(r.changed) >= time.Second {
		return "some have started, and try to reach this machine"
	}
	return ""
}

func describe(sources []source, text func(source) string, separator string) string {
	texts := lists.Of(sources[:min(len(sources), maxNamed)], text)
	if more := len(sources) - maxNamed; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, separator)
}

// String returns the state of a launcher and its last lines.
func (s source) String() string {
	state := fmt.Sprintf("%s has ended (%s)", s.name, s.status)
	if s.status == "" {
		state = s.name + " still runs, but its executors have ended or are cut off"
	}
	return strings.Join(append([]string{state}, s.lines...), "\n")
}
