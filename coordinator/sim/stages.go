package sim

import (
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// Some jobs have a random graph of up to six stages. Most stages run a program, whose rows differ on each attempt, as
// those of a query with ties and a limit do.

const maxSimStages = 6

// idsPerSplit is the distance between the ids of the first rows of two splits.
const idsPerSplit = 1000

// simStage is a stage of a job with programs.
type simStage struct {
	needs   []int
	program bool
	splits  int
	paths   int // number of values of the partition column; 0 if partitions have numbers
}

// made is what an attempt read and computed. It does not depend on the executors that hold the output.
type made struct {
	reads   []model.AttemptID
	in, out []row
	pass    *model.Pass // of a map attempt
}

// newGraph gives the job random stages. Every stage except the last one is read by a later one.
func (w *World) newGraph(j *simJob) {
	n := w.rng.between(1, maxSimStages)
	read := make([]bool, n)
	for i := range n {
		s := simStage{program: w.rng.chance(650)}
		for k := range i {
			needsReader := i == n-1 && !read[k] // the last stage reads all results that no other stage reads
			if needsReader || w.rng.chance(250) {
				s.needs = append(s.needs, k)
				read[k] = true
			}
		}
		if len(s.needs) == 0 {
			s.splits = w.rng.between(1, 4)
		}
		j.stages = append(j.stages, s)
	}
	// Only a stage without a program keeps the partitions, as the files need them.
	if last := j.stages[n-1]; len(last.needs) == 1 && !last.program && w.rng.chance(600) {
		if s := &j.stages[last.needs[0]]; !slices.ContainsFunc(j.stages[:n-1],
			func(o simStage) bool { return slices.Contains(o.needs, last.needs[0]) }) {
			s.paths = w.rng.between(1, 6)
		}
	}
	total := lists.Sum(j.stages, func(s simStage) int { return s.splits })
	j.splits = nil
	for range total {
		j.splits = append(j.splits, w.newRows(len(j.splits)))
	}
	j.spec.Stages = []model.StageSpec{{Name: "result", SQL: "select 1"}}
	if w.rng.chance(200) {
		j.badStage = w.rng.intn(n)
	}
}

func (w *World) newRows(split int) []row {
	var rows []row
	for range w.rng.between(1, 12) {
		rows = append(rows, row{id: split*idsPerSplit + len(rows), hash: uint32(w.rng.next())})
	}
	return rows
}

// needs returns the stages that a stage reads.
func (j *simJob) needs(stage int) []int {
	switch {
	case len(j.stages) > 0:
		return j.stages[stage].needs
	case stage%2 == 0, j.rewrites(stage):
		return nil
	}
	return []int{stage - 1}
}

func (j *simJob) runsProgram(stage int) bool { return len(j.stages) > 0 && j.stages[stage].program }

// planStages adds the stages to a plan.
func (j *simJob) planStages(p *layout.Job) {
	for i, s := range j.stages {
		st := model.Stage{Name: fmt.Sprint("s", i), Needs: s.needs, Splits: s.splits, TaskBytes: 6 * rowBytes,
			Conf: model.JobConf{
				InputSchema:  []byte("schema"),
				Writing:      model.Writing{Codec: "zstd", TargetFileBytes: 8 * rowBytes, RowGroupBytes: rowBytes},
				Partitioning: model.Partitioning{Kind: model.PartitionHash, N: numBuckets, By: []string{"x"}},
			}}
		if s.paths > 0 {
			st.Conf.Partitioning = model.Partitioning{Kind: model.PartitionValue, Buckets: numBuckets,
				PartitionBy: []string{"type"}}
		}
		if s.program {
			st.Program = &model.Program{SQL: "select 1", Reads: make([]model.ProgramTable, max(1, len(s.needs)))}
		}
		p.Stages = append(p.Stages, st)
	}
}

// compute returns the result of an attempt. A program changes the partition of each row, leaves out some rows and adds
// others, differently on each attempt.
func (j *simJob) compute(id model.AttemptID, in []row) []row {
	if !j.runsProgram(id.Task.Stage) {
		return j.masked(in)
	}
	seed := uint64(id.Task.Stage)<<40 | uint64(id.Task.Index)<<20 | uint64(id.Number)
	var out []row
	for _, r := range in {
		g := rng{seed ^ uint64(uint32(r.id))<<24}
		r.hash = uint32(g.next())
		if g.intn(10) > 0 {
			out = append(out, r)
		}
	}
	g := rng{seed}
	for n := range g.intn(3) {
		out = append(out, row{id: 1_000_000*(id.Task.Stage+1) + 10_000*id.Task.Index + 10*id.Number + n,
			hash: uint32(g.next())})
	}
	return out
}

// outputOfStages checks that the files of a job contain the rows of the last results of all tasks, and that each of
// these results was computed from the last results of the stages before it.
func (c *checker) outputOfStages(id model.JobID, r *model.Receipt) {
	sj, j := c.w.jobOf(id), c.job(id)
	outputs := make([][]row, len(j.stages))
	rowsIn := 0
	for n, st := range j.stages {
		var read, want []row
		for _, need := range sj.needs(n) {
			want = append(want, outputs[need]...)
		}
		for i := range st.Tasks {
			task := model.TaskID{Job: id, Stage: n, Index: i}
			m := c.w.made[c.last[task]]
			if m == nil {
				c.fail(1, "job %s succeeded, but task %s has no result", id, task)
				return
			}
			for _, src := range m.reads {
				if now := c.last[src.Task]; now != src && sj.runsProgram(src.Task.Stage) {
					c.fail(1, "job %s published rows of attempt %s, which read attempt %s, but other rows come from attempt %s", id,
						c.last[task], src, now)
				}
			}
			read = append(read, m.in...)
			outputs[n] = append(outputs[n], m.out...)
		}
		if len(sj.needs(n)) == 0 {
			rowsIn += len(read)
		} else if !sameRows(read, want) {
			c.fail(1, "stage %d of job %s read %d rows of %d, or others", n, id, len(read), len(want))
		}
	}
	result := outputs[len(outputs)-1]
	var got []row
	for _, rows := range sj.dir.files {
		for _, r := range rows {
			got = append(got, row{id: r})
		}
	}
	for i := range result {
		result[i].hash = 0
	}
	if !sameRows(got, result) {
		c.fail(1, "job %s wrote %d rows, its last stage returned %d, or others", id, len(got), len(result))
	}
	if r == nil || r.RowsIn != int64(rowsIn) || r.RowsOut != int64(len(got)) {
		c.fail(1, "job %s has the receipt %+v, want %d rows read and %d written", id, r, rowsIn, len(got))
	}
}

// sameRows compares two lists without regard to their order, and sorts them.
func sameRows(a, b []row) bool {
	order := func(a, b row) int {
		return (a.id-b.id)*2 + map[bool]int{true: 1}[a.hash > b.hash] - map[bool]int{true: 1}[a.hash < b.hash]
	}
	slices.SortFunc(a, order)
	slices.SortFunc(b, order)
	return slices.Equal(a, b)
}

// replaced removes the results that depend on an earlier result of a task with a program, when another attempt becomes
// its result.
func (c *checker) replaced(id model.AttemptID) {
	sj, j := c.w.jobOf(id.Task.Job), c.job(id.Task.Job)
	if before, ok := c.last[id.Task]; !ok || before == id || !sj.runsProgram(id.Task.Stage) {
		return
	}
	stale := map[int]bool{id.Task.Stage: true}
	for n := range j.stages {
		if !slices.ContainsFunc(sj.needs(n), func(need int) bool { return stale[need] }) {
			continue
		}
		stale[n] = true
		c.endStage(model.StageID{Job: id.Task.Job, Stage: n})
		for i := range j.stages[n].Tasks {
			task := model.TaskID{Job: id.Task.Job, Stage: n, Index: i}
			delete(c.holders, c.committed[task])
			delete(c.committed, task)
			delete(c.written, task)
			delete(c.last, task)
		}
	}
}

// endStage records the end of all running attempts of a stage.
func (c *checker) endStage(st model.StageID) {
	for _, id := range sortedAttempts(c.attempts) {
		if id.Task.StageID() == st && c.attempts[id].ended == "" {
			c.end(id, "revoked")
		}
	}
}

// endUnwanted records the end of the attempts that no unfinished task needs, after a stage is complete.
func (c *checker) endUnwanted(st model.StageID) {
	sj, j := c.w.jobOf(st.Job), c.job(st.Job)
	if len(sj.stages) == 0 || !c.complete(st) {
		return
	}
	wanted := map[int]bool{}
	for n := len(sj.stages) - 1; n >= 0; n-- {
		if last := n == len(sj.stages)-1; (last || wanted[n]) &&
			(n >= len(j.stages) || !c.complete(model.StageID{Job: st.Job, Stage: n})) {
			for _, need := range sj.needs(n) {
				wanted[need] = true
			}
		}
		if n < len(j.stages) && n < len(sj.stages)-1 && !wanted[n] {
			c.endStage(model.StageID{Job: st.Job, Stage: n})
		}
	}
}

// complete reports whether all tasks of a stage have a result.
func (c *checker) complete(st model.StageID) bool {
	return c.each(st, func(task model.TaskID) bool { _, ok := c.committed[task]; return ok })
}

// each reports whether all tasks of a stage fulfil a condition.
func (c *checker) each(st model.StageID, is func(model.TaskID) bool) bool {
	for i := range c.job(st.Job).stages[st.Stage].Tasks {
		if !is(model.TaskID{Job: st.Job, Stage: st.Stage, Index: i}) {
			return false
		}
	}
	return true
}
