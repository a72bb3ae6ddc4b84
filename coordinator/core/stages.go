package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/scheduler"
)

// A job without programs has the stages that follow from its configuration: map and reduce tasks, or direct tasks. A
// job with programs has a list of stages from its plan, each with a configuration of its own. Functions in this file
// hide the difference from the rest of the core. A job that changes stored rows has a further stage; see rewrite.go.

// maxStages limits the stages of a job.
const maxStages = 256

// plannedShapes returns the stages of a job. No other function decides which stages a job has; the rest of the core
// follows their dependencies.
func (j *job) plannedShapes() []scheduler.Shape {
	c := j.Conf
	shapes := shapesOfConf(c)
	if len(j.Planned) > 0 {
		shapes = shapesOfStages(j.Planned)
	} else if j.inPasses() {
		shapes = shapesOfPasses(len(j.Passes.List))
	}
	if n := j.Change.numSplits(); n > 0 {
		if n == j.Splits.len() { // the job has no new rows
			shapes = nil
		}
		shapes = append(shapes, scheduler.Shape{Kind: model.TaskDirect, Rewrites: true})
	}
	return shapes
}

// shapesOfConf returns the shapes of a job without programs.
func shapesOfConf(c model.JobConf) []scheduler.Shape {
	if c.Partitioning.Kind == model.PartitionNone || c.Execution == model.ExecutionFused {
		return []scheduler.Shape{{Kind: model.TaskDirect}}
	}
	return []scheduler.Shape{{Kind: model.TaskMap}, {Kind: model.TaskReduce, Needs: []int{0}}}
}

// shapesOfStages returns the shapes of a list of stages. All stages except the last one write a shuffle.
func shapesOfStages(stages []model.Stage) []scheduler.Shape {
	shapes := make([]scheduler.Shape, len(stages))
	for i, s := range stages {
		sh := scheduler.Shape{Kind: model.TaskMap, Needs: s.Needs}
		if i == len(stages)-1 {
			sh.Kind = model.TaskDirect
			if len(s.Needs) > 0 {
				sh.Kind = model.TaskReduce
			}
		}
		if p := s.Program; p != nil {
			sh.Program.SQL, sh.Program.Commands = p.SQL != "", p.Command != ""
		}
		shapes[i] = sh
	}
	return shapes
}

// confOf returns the configuration of a stage's tasks.
func (j *job) confOf(n int) model.JobConf {
	if j.rewrites(n) {
		return j.placed(j.Change.Conf)
	}
	if len(j.Planned) == 0 {
		return j.Conf
	}
	c := j.Planned[n].Conf
	c.Job = j.Conf.Job
	c.UUID = j.Conf.UUID
	c.Out = j.Conf.Out
	c.StagingDir = j.Conf.StagingDir
	c.ShareToken = j.Conf.ShareToken
	c.OutEncryption, c.KeptKeys = j.Conf.OutEncryption, j.Conf.KeptKeys
	c.SetSpec(j.options())
	return c
}

// partitioningOf returns how the tasks of a stage partition their rows.
func (j *job) partitioningOf(n int) model.Partitioning {
	if j.rewrites(n) {
		return j.Change.Conf.Partitioning
	}
	if len(j.Planned) == 0 {
		return j.Conf.Partitioning
	}
	return j.Planned[n].Conf.Partitioning
}

// runsProgram reports whether a stage has a program.
func (j *job) runsProgram(n int) bool { return j.shapes[n].Program.Any() }

// rowsCanVary reports whether the rows of a stage can change after they were committed: it runs a program, or depends
// on a stage that does.
func (j *job) rowsCanVary(n int) bool {
	return j.runsProgram(n) || slices.ContainsFunc(j.shapes[n].Needs, j.rowsCanVary)
}

// splitsOf returns the range of the job's splits that a stage reads. A stage with a program that has no split has one
// task without a split; see splitOf.
func (j *job) splitsOf(n int) (from, to int) {
	all := j.Splits.len()
	if j.rewrites(n) {
		return all - j.Change.numSplits(), all
	}
	if len(j.Planned) == 0 {
		return 0, all - j.Change.numSplits()
	}
	for _, s := range j.Planned[:n] {
		from += s.Splits
	}
	return from, from + j.Planned[n].Splits
}

// splitOf returns the split of a task.
func (j *job) splitOf(id model.TaskID) *model.Split {
	from, to := j.splitsOf(id.Stage)
	if from == to {
		return &model.Split{}
	}
	s := j.Splits.item(from + id.Index)
	if from == 0 && !j.rewrites(id.Stage) {
		return s
	}
	own := *s
	own.Index = id.Index
	return &own
}

// splitTasks describes the splits of a stage's tasks.
func (j *job) splitTasks(n int) []outline {
	from, to := j.splitsOf(n)
	if from == to && j.runsProgram(n) {
		return []outline{{}} // the program still runs: an aggregate over no rows has one row
	}
	j.outlines = extendOutlines(j.outlines, &j.Splits, to)
	return j.outlines[from:to]
}

// arrangeSplits prepares the splits of a plan with stages: all have different numbers, and a stage with one fused task
// has one split.
func arrangeSplits(p layout.Job) (layout.Job, error) {
	if err := checkChange(&p); err != nil || len(p.Stages) == 0 {
		return p, err
	}
	if err := checkStages(p); err != nil {
		return p, err
	}
	p.Stages = slices.Clone(p.Stages)
	var splits []model.Split
	rest := p.Splits
	for i := range p.Stages {
		s := &p.Stages[i]
		own := layout.Fuse(s.Conf, rest[:s.Splits:s.Splits])
		rest = rest[s.Splits:]
		s.Splits = len(own)
		splits = append(splits, own...)
	}
	for i := range splits {
		splits[i].Index = i
	}
	p.Splits = splits
	return p, nil
}

// checkStages refuses a plan that the core cannot run.
func checkStages(p layout.Job) error {
	bad := func(i int, format string, a ...any) error {
		return model.Failf(model.ReasonInternal, "stage %q of the plan %s", p.Stages[i].Name, fmt.Sprintf(format, a...))
	}
	if len(p.Stages) > maxStages {
		return model.Failf(model.ReasonUser, "the job has %d stages: the limit is %d", len(p.Stages), maxStages)
	}
	read := make([]bool, len(p.Stages))
	read[len(read)-1] = true // it writes the files, and no other stage reads it
	splits, bytes := 0, 0
	for i, s := range p.Stages {
		splits += s.Splits
		bytes += stageBytes(s)
		for k, n := range s.Needs {
			descends := k > 0 && n <= s.Needs[k-1]
			if n < 0 || n >= i || descends {
				return bad(i, "reads the stages %v: want numbers of earlier stages, ascending", s.Needs)
			}
			read[n] = true
			a, b := p.Stages[s.Needs[0]].Conf.Partitioning, p.Stages[n].Conf.Partitioning
			if a.Kind != b.Kind || a.NumBuckets() != b.NumBuckets() {
				return bad(i, "reads stages with different partitions: %s and %s", a, b)
			}
		}
		readsBoth := s.Splits > 0 && len(s.Needs) > 0
		if s.Splits < 0 || readsBoth {
			return bad(i, "reads %d splits and the stages %v: want one of them", s.Splits, s.Needs)
		}
	}
	if i := slices.Index(read, false); i >= 0 {
		return bad(i, "is not read by any other")
	}
	if splits != len(p.Splits) {
		return model.Failf(model.ReasonInternal, "the stages of the plan have %d splits, the plan has %d", splits,
			len(p.Splits))
	}
	if bytes > maxSchemaBytes {
		return model.Failf(model.ReasonUser,
			"the schemas, queries and small tables of the job take %s, and a job may have %s of them: name fewer files or columns",
			model.Size(bytes), model.Size(maxSchemaBytes))
	}
	return nil
}

// stageBytes returns the approximate size of the long fields of a stage. Its assignments contain them, and those of the
// stages that it reads.
func stageBytes(s model.Stage) int {
	n := len(s.Conf.InputSchema) + len(s.Conf.RecordSchema) + len(s.Conf.ArrowSchema)
	for _, c := range s.Conf.Categories {
		for _, v := range c.Values {
			n += len(v) + len(`"",`)
		}
	}
	if s.Program == nil {
		return n
	}
	n += len(s.Program.SQL) + len(s.Program.Command) + len(s.Program.Result)
	for _, r := range s.Program.Reads {
		n += len(r.Schema)
	}
	for _, t := range s.Program.Tables {
		n += len(t.Conf.InputSchema) + len(t.Conf.RecordSchema) + len(t.Conf.ArrowSchema)
		for _, sp := range t.Splits {
			n += splitBytes(sp)
		}
	}
	return n
}

// sizesOf returns the sums of the sizes that the outputs of a stage reported.
func (j *job) sizesOf(n int) *sizes {
	st := j.Stages[n]
	if !j.rowsCanVary(n) {
		return &st.Sizes
	}
	var sum sizes
	for i := range st.Tasks {
		if err := sum.add(st.Tasks[i].Sizes); err != nil {
			panic(fmt.Sprintf("core: sizes of its own making cannot be unpacked: %v", err))
		}
	}
	return &sum
}

// hasUnplannedReader reports whether a stage that reads stage n is not planned yet, so that the sizes of n are needed.
func (j *job) hasUnplannedReader(n int) bool {
	for i := range j.shapes {
		if slices.Contains(j.shapes[i].Needs, n) && (i >= len(j.Stages) || !j.Stages[i].Fixed) {
			return true
		}
	}
	return false
}

// dropSizes removes the sizes of tasks that are not needed after a stage was planned.
func (j *job) dropSizes(started int) {
	for _, n := range j.shapes[started].Needs {
		if j.rowsCanVary(n) && !j.hasUnplannedReader(n) {
			for i := range j.Stages[n].Tasks {
				j.Stages[n].Tasks[i].Sizes = nil
			}
		}
	}
}

// discardResults removes the results of a stage because they depend on rows that were replaced. The scheduler has
// discarded them, too.
func (j *job) discardResults(n int) {
	st := j.Stages[n]
	st.Rows = 0
	st.Bytes = 0
	st.Files = 0
	st.Scratch = 0
	st.Profile.Finished = time.Time{}
	clear(st.Tasks)
	st.sourcesChanged = true
}

// unfinishedPrograms returns what executors need for the stages that have unfinished tasks.
func (c *Core) unfinishedPrograms(j *job) []scheduler.Programs {
	var need []scheduler.Programs
	for n, sh := range j.shapes {
		if slices.Contains(need, sh.Program) {
			continue
		}
		if k := c.sched.Counts(j.stageID(n)); n >= j.fixedStages() || k.Done < k.Tasks {
			need = append(need, sh.Program)
		}
	}
	return need
}

// lacksPrograms returns what a job needs now, and no executor runs.
func (c *Core) lacksPrograms(j *job) (lack scheduler.Programs, ok bool) {
	var needs []scheduler.Programs
	if c.awaitedInspection(j) != nil {
		needs = append(needs, scheduler.Programs{})
	} else if j.live() {
		needs = c.unfinishedPrograms(j)
	}
	for _, need := range needs {
		if !slices.ContainsFunc(c.executorList, func(x *executor) bool { return x.mayRun(need) }) {
			return need, true
		}
	}
	return scheduler.Programs{}, false
}

// mayRun reports whether an executor is alive, has this release and runs what is needed. One that has not registered
// since this process started may run everything.
func (x *executor) mayRun(need scheduler.Programs) bool {
	return x.alive && !x.hasOtherRelease() && (!x.registered || x.programs.Covers(need))
}

// noProgramsText describes what executors need to run the programs.
func noProgramsText(lack scheduler.Programs) string {
	if lack.Commands {
		return "no executor runs commands: start some with --allow-exec"
	}
	return "no executor runs queries: install DuckDB where they run, or name it with --duckdb"
}
