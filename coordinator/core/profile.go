package core

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/scheduler"
)

// A profile shows why a job is slow. No decision depends on it. It consists of sums and short lists that each entry
// updates, so neither its size nor the cost of a status depends on the number of tasks. It is durable, so it includes
// the work under earlier leaders.

// profile is the profile of a job as a whole. It is kept when the job has ended.
type profile struct {
	Plan    *model.PlanFigures      `json:"plan,omitempty"`
	Slowest []model.TaskStatus      `json:"slowest,omitempty"`
	Largest []model.PartitionStatus `json:"largest,omitempty"`
	Failed  *model.TaskStatus       `json:"failed,omitempty"`
	Lost    []model.ExecutorID      `json:"lost,omitempty"`
}

// stageProfile is the profile of a stage. Its sums contain each finished attempt, also if its result is lost.
type stageProfile struct {
	Started      time.Time        `json:"started,omitzero"`
	Finished     time.Time        `json:"finished,omitzero"` // when all tasks were done for the first time
	Attempts     int              `json:"attempts,omitempty"`
	MostRunning  int              `json:"most_running,omitempty"`
	Spills       int              `json:"spills,omitempty"`
	SpilledBytes int64            `json:"spilled_bytes,omitempty"`
	Work         model.WorkTime   `json:"work,omitzero"`
	Seconds      *model.Quantiles `json:"seconds,omitempty"` // set when the tasks have ended
}

// show copies the figures into the status of a stage.
func (p *stageProfile) show(s *model.StageStatus) {
	s.Started, s.Finished = p.Started, p.Finished
	s.Attempts, s.TaskSeconds = p.Attempts, p.Seconds
	s.MostRunning = p.MostRunning
	s.Spills, s.SpilledBytes = p.Spills, p.SpilledBytes
	if work := p.Work; work.Total() > 0 {
		s.WorkSeconds = &work
	}
}

// attemptStats is what the report of an attempt adds to a profile.
type attemptStats struct {
	rows, bytes  int64
	spills       int
	spilledBytes int64
	work         model.WorkTime
}

// maxWorkSeconds is above the time of any attempt.
const maxWorkSeconds = 1e9

// validWorkTime returns the times of a report, or none if they are not numbers that can be added and stored as JSON.
func validWorkTime(w model.WorkTime) model.WorkTime {
	least := min(w.Reading, w.Shuffling, w.Writing, w.Waiting, w.Computing)
	if math.IsNaN(least) || least < 0 || w.Total() > maxWorkSeconds {
		return model.WorkTime{}
	}
	return w
}

// noteAttemptStats adds the first report of an attempt to the profile. It must be called before the scheduler ends the
// attempt.
func (c *Core) noteAttemptStats(j *job, id model.AttemptID, e attemptStats, now time.Time) {
	p := &j.Stages[id.Task.Stage].Profile
	p.Spills += e.spills
	p.SpilledBytes += e.spilledBytes
	p.Work.Add(e.work)
	if a, runs := c.sched.Timed(id); runs { // else its executor was lost, and the time of its end is not known
		t := taskStatus(a, now)
		t.Rows, t.Bytes = e.rows, e.bytes
		t.Spills = e.spills
		j.Profile.Slowest = withTask(j.Profile.Slowest, t)
	}
}

// maxLostInProfile limits profile.Lost.
const maxLostInProfile = 20

// noteLoss calls lose, and adds an executor to the profile of each job whose tasks that has changed.
func (c *Core) noteLoss(id model.ExecutorID, lose func() error) error {
	countsOf := func(j *job) (all []scheduler.Counts) {
		for n := 0; j.live() && n < len(j.Stages); n++ {
			all = append(all, c.sched.Counts(j.stageID(n)))
		}
		return all
	}
	before := lists.Of(c.active, countsOf)
	err := lose()
	for i, j := range c.active {
		if len(j.Profile.Lost) < maxLostInProfile && !slices.Equal(before[i], countsOf(j)) {
			j.Profile.Lost = lists.AppendNew(slices.Clip(j.Profile.Lost), id)
		}
	}
	return err
}

// noteFinished records the time at which the last task of a stage is done.
func (c *Core) noteFinished(j *job, n int, now time.Time) {
	if p, k := &j.Stages[n].Profile, c.sched.Counts(j.stageID(n)); p.Finished.IsZero() && k.Done == k.Tasks {
		p.Finished = now
	}
}

func taskStatus(a scheduler.Timed, now time.Time) model.TaskStatus {
	return model.TaskStatus{Stage: a.Attempt.Task.Stage, Task: a.Attempt.Task.Index, Executor: a.Executor,
		Attempts: a.Attempts, Seconds: now.Sub(a.Started).Seconds()}
}

// slower orders tasks by their duration, the longest first.
func slower(a, b model.TaskStatus) int {
	return cmp.Or(cmp.Compare(b.Seconds, a.Seconds), cmp.Compare(a.Stage, b.Stage), cmp.Compare(a.Task, b.Task),
		cmp.Compare(a.Executor, b.Executor))
}

// withTask adds an attempt to a list of the slowest tasks, in place. A task is listed once, with its longest attempt.
// The slowest task of each stage stays in the list, unless there are more stages than places.
func withTask(slowest []model.TaskStatus, t model.TaskStatus) []model.TaskStatus {
	same := func(o model.TaskStatus) bool { return o.Stage == t.Stage && o.Task == t.Task }
	if i := slices.IndexFunc(slowest, same); i >= 0 {
		t.Attempts = max(t.Attempts, slowest[i].Attempts)
		if slower(slowest[i], t) <= 0 {
			slowest[i].Attempts = t.Attempts
			return slowest
		}
		slowest = slices.Delete(slowest, i, i+1)
	}
	slowest = lists.InsertFirst(slowest, t, model.MaxSlowestTasks+1, slower)
	if len(slowest) <= model.MaxSlowestTasks {
		return slowest
	}
	for i, last := range slices.Backward(slowest) {
		if slices.ContainsFunc(slowest[:i], func(o model.TaskStatus) bool { return o.Stage == last.Stage }) {
			return slices.Delete(slowest, i, i+1)
		}
	}
	return slowest[:model.MaxSlowestTasks]
}

// slowestWithRunning returns a copy of the slowest tasks of a job that includes the running attempts.
func (c *Core) slowestWithRunning(j *job) []model.TaskStatus {
	slowest := slices.Clone(j.Profile.Slowest)
	for a := range c.sched.RunningOf(j.ID) {
		t := taskStatus(a, c.now)
		t.Running = true
		p := j.progress[a.Attempt]
		t.Rows, t.Bytes = p.Rows, p.Bytes
		slowest = withTask(slowest, t)
	}
	return slowest
}

// showProfile adds the profile to the status of a job. The status shares no list that the core changes later.
func (c *Core) showProfile(j *job, s *model.JobStatus) {
	s.Plan, s.Largest = j.Profile.Plan, j.Profile.Largest
	s.Failed, s.LostExecutors = j.Profile.Failed, j.Profile.Lost
	if j.live() {
		s.Slowest = c.slowestWithRunning(j)
	} else {
		s.Slowest = slices.Clone(j.Profile.Slowest)
	}
}

// showKey sets the columns by which the input of a stage was partitioned, in a job with programs. Of several inputs it
// takes the one with the most rows.
func (j *job) showKey(s *model.StageStatus) {
	if needs := j.shapes[s.Stage].Needs; len(needs) > 0 {
		largest := slices.MaxFunc(needs, func(a, b int) int { return cmp.Compare(j.Stages[a].Rows, j.Stages[b].Rows) })
		s.Key = j.partitioningOf(largest).By
		if len(s.Key) > 0 {
			s.KeyOf = j.Planned[largest].Name
		}
	}
}

// notePartitions records the largest partitions that a stage has made so far. A stage without a program that reads a
// shuffle has the partitions of that shuffle, and makes none.
func (j *job) notePartitions(n int) {
	st := j.Stages[n]
	p := j.partitioningOf(n)
	if len(p.PartitionBy) == 0 && !p.InPlace() && (!p.Numbered() || p.N < 2) {
		return // all rows have one partition
	}
	var values []model.ValueSize
	var rows int64
	switch {
	case j.inPasses():
		j.Profile.Largest = j.largestOfPasses()
		return
	case st.Kind == model.TaskMap && j.rowsCanVary(n) && !j.hasUnplannedReader(n):
		return // its partitions were recorded before dropSizes removed the sizes
	case st.Kind == model.TaskMap:
		values, rows = j.sizesOf(n).Largest(p, model.MaxLargestPartitions)
	case st.Kind == model.TaskDirect || j.runsProgram(n):
		var written layout.Sizes
		for i := range st.Tasks {
			if w := st.Tasks[i].Write; w != nil {
				written.Add(nil, w.Hot)
				rows += w.Rows
			}
		}
		values = written.LargestHot(model.MaxLargestPartitions)
	}
	largest := slices.DeleteFunc(slices.Clone(j.Profile.Largest),
		func(o model.PartitionStatus) bool { return o.Stage == n })
	for _, v := range values {
		v.Key.Path = model.ReadablePath(v.Key.Path)
		largest = append(largest, partitionStatus(n, &p, v, rows))
	}
	slices.SortStableFunc(largest, func(a, b model.PartitionStatus) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Stage, b.Stage))
	})
	j.Profile.Largest = slices.Clone(largest[:min(len(largest), model.MaxLargestPartitions)])
}

// largestOfPasses returns the largest partitions of all passes so far, as the receipt counts them. A single stage can
// have only a part of a partition.
func (j *job) largestOfPasses() []model.PartitionStatus {
	var r model.Receipt
	j.countStages(&r)
	read, _, filtered, _ := j.rows()
	return lists.Of(r.HotKeys, func(v model.ValueSize) model.PartitionStatus {
		return partitionStatus(0, &j.Conf.Partitioning, v, max(read-filtered, r.RowsOut))
	})
}

// partitionStatus describes a partition of a stage with some rows. Its path is that for people.
func partitionStatus(stage int, p *model.Partitioning, v model.ValueSize, rows int64) model.PartitionStatus {
	return model.PartitionStatus{Stage: stage, Value: partitionText(p, v.Key), Rows: v.Rows, Bytes: v.Bytes,
		Share: float64(v.Rows) / float64(max(rows, 1))}
}

// maxPartitionText limits the value of a partition in a profile.
const maxPartitionText = 200

// partitionText returns the value of a model.PartitionStatus.
func partitionText(p *model.Partitioning, k model.PartitionKey) string {
	path := truncate(k.Path, maxPartitionText)
	switch number := strconv.FormatUint(uint64(k.Bucket), 10); {
	case !p.Numbered():
		return cmp.Or(path, ".")
	case path == "":
		return number
	default:
		return path + ", " + number
	}
}
