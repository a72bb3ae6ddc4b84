package web

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// clusterView is the content of the screen of the cluster.
type clusterView struct {
	self          string // the address of the coordinator that serves the page
	coordinators  []model.CoordinatorStatus
	present, left []model.ExecutorStatus
	answered      bool // the leader has listed the executors
	problems      []string
	now           time.Time
}

// executorLost is the state of an executor that has left the cluster.
const executorLost = "lost"

// scratchFull is the used part of a scratch disk from which it is a problem.
const scratchFull = 0.9

func (s *server) cluster(_ http.ResponseWriter, r *http.Request) *screen {
	if s.Cluster == nil {
		return problem(http.StatusNotFound, "This page has no cluster",
			"sluice ui shows a history. The port of --http on a coordinator shows its cluster.")
	}
	v := &clusterView{self: s.Addr}
	var err error
	if v.coordinators, err = s.Cluster.Coordinators(r.Context()); err != nil {
		v.problems = append(v.problems, clusterError(err))
	}
	executors, err := s.Cluster.Executors(r.Context())
	v.answered = err == nil
	if err != nil {
		v.problems = append(v.problems, clusterError(err))
	}
	for _, e := range executors {
		if e.State == executorLost {
			v.left = append(v.left, e)
		} else {
			v.present = append(v.present, e)
		}
	}
	slices.SortStableFunc(v.left, func(a, b model.ExecutorStatus) int { return b.LastHeard.Compare(a.LastHeard) })
	v.now = s.Now()
	v.examine()
	return &screen{title: "Cluster", section: "/cluster", body: clusterScreen(v), refresh: often}
}

// examine adds the problems of coordinators and executors.
func (v *clusterView) examine() {
	versions := map[string]bool{}
	for _, c := range v.coordinators {
		if c.State == model.CoordinatorLost {
			v.problems = append(v.problems, fmt.Sprintf("Coordinator %s cannot be reached: start it again.", c.Addr))
		} else if c.Version != "" {
			versions[c.Version] = true
		}
	}
	if len(versions) > 1 {
		v.problems = append(v.problems, "The coordinators have different versions: finish the upgrade. New jobs wait "+
			"while a coordinator is older than the leader.")
	}
	if v.answered && len(v.present) == 0 {
		v.problems = append(v.problems, "There is no executor. Jobs wait until one starts, at most for --executor-timeout.")
	}
	before := len(v.problems)
	for _, e := range v.present {
		switch used, known := scratchUsed(e); {
		case known && used >= scratchFull, e.State == "disk full":
			v.problems = append(v.problems, fmt.Sprintf("Executor %s has only %s of scratch space left: add executors, or "+
				"give it a larger disk or --temp-limit.", e.Executor, units.Size(e.ScratchFree)))
		case e.Why != "" && e.State == model.ExecutorAlive:
			v.problems = append(v.problems, sentence(e.Why))
		case e.Why != "":
			v.problems = append(v.problems, sentence(fmt.Sprintf("Executor %s is %s: %s", e.Executor, e.State, e.Why)))
		case e.State != model.ExecutorAlive && e.State != "leaving":
			v.problems = append(v.problems, fmt.Sprintf("Executor %s is %s: its log has the reason.", e.Executor, e.State))
		}
	}
	if rest := len(v.problems) - before - shown; rest > 0 {
		v.problems = append(v.problems[:before+shown], "The table has "+units.Counted(rest, "more executor")+" with a problem.")
	}
}

// scratchUsed returns the part of an executor's scratch space that tasks cannot use any more.
func scratchUsed(e model.ExecutorStatus) (used float64, known bool) {
	return 1 - ratio(e.ScratchFree, e.ScratchSize), e.ScratchSize > 0
}

// keyFigures returns the sums over the executors.
func (v *clusterView) keyFigures() []figure {
	var threads, running int
	var memory, free int64
	for _, e := range v.present {
		threads += e.Threads
		running += e.Running
		memory += e.Memory
		free += cmp.Or(e.ScratchShare, e.ScratchFree)
	}
	return []figure{
		{name: "Executors", value: units.Count(len(v.present))}, {name: "Threads", value: units.Count(threads)},
		{name: "Running tasks", value: units.Count(running)}, {name: "Memory for tasks", value: units.Size(memory)},
		{name: "Free scratch", value: units.Size(free)},
	}
}

// leader returns the address of the leading coordinator, or "".
func (v *clusterView) leader() string {
	for _, c := range v.coordinators {
		if c.State == model.CoordinatorLeader {
			return c.Addr
		}
	}
	return ""
}

func ago(now, t time.Time) string {
	if t.IsZero() {
		return none
	}
	return units.Seconds(max(now.Sub(t), 0)) + " ago"
}

// tone returns the class with the colour of the state of a job, an executor or a coordinator.
func tone(state string) string {
	switch state {
	case string(model.JobSucceeded), model.ExecutorAlive, model.CoordinatorLeader:
		return "good"
	case string(model.JobFailed), executorLost:
		return "bad"
	case string(model.JobPlanning), string(model.JobRunning), string(model.JobPublishing):
		return "busy"
	case string(model.JobCancelled), model.CoordinatorFollower:
		return "plain"
	}
	return "warn"
}
