package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/planted"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/message"
	"github.com/sluice-engine/sluice/scheduler"
)

// A shuffle that does not fit into the scratch space runs in passes. Pass k has the stages 2k and 2k+1, and a job that
// fits has one pass with all rows. A pass ends when the next one starts, in one of two ways:
//
//   - It is finished. Its staged files wait for the commit of the job.
//   - It is given up, because it has found no space. The next pass has fewer of its rows.
//
// Either way its map outputs are removed. Passes are chosen one at a time, for the space that there is then, from a
// sample of all rows; see passsample.go.
//
// Invariant: the finished passes and the current one cover the positions from the beginning on, without a gap and
// without an overlap. The reasons are in docs/internals/adr/0291-passes.md.

// passes is the durable state of a job whose input can be read again.
type passes struct {
	// Outputs and Collected are the estimates of the plan, for all rows.
	Outputs   layout.Figure `json:"outputs"`
	Collected int64         `json:"collected,omitempty"`
	// List has the passes in the order in which they started. It is never empty.
	List []pass `json:"list"`
	// Sample and Input are set when the pass that has drawn the first sample ends.
	Sample layout.Sample `json:"sample,omitempty"`
	Input  *passInput    `json:"input,omitempty"`
}

// pass is a pass that has started.
type pass struct {
	model.Pass
	Size layout.PassSize `json:"size,omitzero"`
	// RowBytes is the size of a row in a map output, as it was last measured before the pass; 0 if it never was.
	RowBytes float64 `json:"row_bytes,omitempty"`
	// Room is the one for which the pass was chosen.
	Room layout.Room `json:"room,omitzero"`
	// Overflowed is set if the pass was given up, to the room that the job had then.
	Overflowed *layout.Room `json:"overflowed,omitempty"`
}

// PassStarted ends the current pass of a job and starts the next one. It replaces a pass without a started stage.
type PassStarted struct {
	Job      model.JobID     `json:"job"`
	Pass     model.Pass      `json:"pass"`
	Size     layout.PassSize `json:"size,omitzero"`
	RowBytes float64         `json:"row_bytes,omitempty"`
	Room     layout.Room     `json:"room,omitzero"`
	// Overflowed is set if the current pass is given up.
	Overflowed *layout.Room `json:"overflowed,omitempty"`
}

func (e *PassStarted) subject() model.JobID { return e.Job }

// newPasses returns the state of a job that begins; nil if it cannot have passes.
func newPasses(p *JobPlanned) *passes {
	if !p.Rereads {
		return nil
	}
	whole := model.Pass{To: p.Conf.Partitioning.End(), Share: 1}
	return &passes{Outputs: layout.Figure{Value: p.Scratch, Kind: p.ScratchKind}, Collected: p.Collected,
		List: []pass{{Pass: whole}}}
}

func (p *passes) current() *pass { return &p.List[len(p.List)-1] }

// mapStage returns the number of the map stage of the current pass.
func (p *passes) mapStage() int { return 2 * (len(p.List) - 1) }

// inPasses reports whether the tasks of the job get a model.Pass.
func (j *job) inPasses() bool {
	return j.Passes != nil && (len(j.Passes.List) > 1 || j.Passes.current().Samples > 0)
}

// passOf returns the pass of a stage; nil for the rewrite, and for a job that is not inPasses.
func (j *job) passOf(n int) *pass {
	if !j.inPasses() || j.rewrites(n) {
		return nil
	}
	return &j.Passes.List[n/2]
}

// hasLaterPass reports whether rows remain after the current pass.
func (j *job) hasLaterPass() bool {
	return j.Passes != nil && j.Passes.current().To.Compare(new(j.Conf.Partitioning.End())) < 0
}

// isPast reports whether a stage belongs to a pass that has ended.
func (j *job) isPast(n int) bool { return j.Passes != nil && n < j.Passes.mapStage() }

// shapesOfPasses returns the shapes of a number of passes.
func shapesOfPasses(n int) (shapes []scheduler.Shape) {
	for k := range n {
		shapes = append(shapes, scheduler.Shape{Kind: model.TaskMap},
			scheduler.Shape{Kind: model.TaskReduce, Needs: []int{2 * k}})
	}
	return shapes
}

// room returns the scratch space that a job can have.
func (c *Core) room(j *job) layout.Room {
	disks, executors, memory := c.sched.Disks()
	// After a restart, and while all executors are replaced, they probably return with the space that they had.
	unknown := func(x *executor) bool { return x.alive && !x.registered }
	if j.inPasses() && (disks == 0 || slices.ContainsFunc(c.executorList, unknown)) {
		return j.Passes.current().Room
	}
	if limit := int64(j.Spec.MaxMemory); limit > 0 {
		memory = min(cmp.Or(memory, limit), limit)
	}
	return layout.RoomOf(&j.Spec, disks, executors, memory)
}

// advancePasses starts a pass if the stage that would start next, n, begins one. It returns an error if the pass has
// not seen the rows of the earlier ones.
func (c *Core) advancePasses(j *job, n int) *model.Failure {
	p := j.Passes
	switch {
	case p == nil || j.isFused():
	case n == 0 && !j.inPasses():
		// A job that may fit tries it, and so does one for which passes may not help: more executors can join.
		count := c.room(j).Passes(p.Outputs.Value, p.Collected)
		if count > 1 && count <= layout.MaxReads && p.Outputs.Kind != layout.UpperBound {
			c.startPass(j, j.firstPass(count))
		}
	case n == p.mapStage()+1 && j.inPasses():
		return j.checkPass()
	case n == p.mapStage()+2 && j.hasLaterPass():
		c.startPass(j, c.nextPass(j, nil))
	}
	return nil
}

func (j *job) isFused() bool { return j.Conf.Execution == model.ExecutionFused }

// firstPass returns the pass that draws the sample; see layout.FirstPass.
func (j *job) firstPass(count int64) *PassStarted {
	first := layout.FirstPass(j.Conf.Partitioning, count, j.mapTasksOfPass())
	all := j.Passes.Outputs.Value
	rowBytes := j.measuredRowBytes(false)
	if rowBytes > 0 {
		all = int64(rowBytes * float64(j.rowsOfInput()))
	}
	outputs := int64(first.Share * float64(all))
	return &PassStarted{Job: j.ID, Pass: first, RowBytes: rowBytes,
		Size: layout.PassSize{Outputs: outputs, Collected: min(j.Passes.Collected, outputs), Later: all - outputs}}
}

func (j *job) mapTasksOfPass() int {
	from, to := j.splitsOf(0)
	return to - from
}

// passInput returns what decides the pass after the current one; ok is false if there is no sample yet. overflowed is
// nil if the current pass is finished.
func (c *Core) passInput(j *job, overflowed *layout.Room) (in layout.PassInput, ok bool) {
	p := j.Passes
	list := slices.Clone(p.List)
	last := &list[len(list)-1]
	last.Overflowed = overflowed
	planned := float64(p.Outputs.Value) / float64(max(j.rowsOfInput(), 1))
	in = layout.PassInput{Conf: &j.Conf, From: last.To, Continues: last.Cuts, Room: c.room(j),
		RowBytes: cmp.Or(j.measuredRowBytes(overflowed != nil), planned)}
	if overflowed != nil || last.IsEmpty() {
		in.From, in.Continues = last.From, last.Continues
	}
	if in.Sample, ok = j.sampleAfterPass(overflowed != nil); !ok {
		return in, false
	}
	for i := range list {
		if o := &list[i]; o.Overflowed != nil && in.From.Compare(&o.To) < 0 { // later rows may be smaller
			in.Overflowed(&o.Pass, *o.Overflowed)
		}
	}
	passesLeft, written := j.spentBy(list)
	in.PassesLeft, in.Unwritten = passesLeft, max(p.Outputs.Value-written, 0)
	return in, true
}

// spentBy returns how many passes can follow some within layout.MaxReads, and the bytes of the map outputs of those
// that are finished. The job must have its sample. A pass that skips row groups counts only in part.
func (j *job) spentBy(list []pass) (passesLeft, written int64) {
	input := j.Passes.Input
	if input == nil {
		input = j.inputOfPass(j.Passes.mapStage())
	}
	reads, each := 0.0, 1.0
	for k := range list {
		if list[k].Overflowed != nil || list[k].IsEmpty() {
			reads++
			continue
		}
		s := j.Stages[2*k].sums(false)
		each = float64(s.bytes+1) / float64(input.Bytes+1)
		reads += each
		written += s.shuffleBytes
	}
	return max(int64((layout.MaxReads-reads)/each), 1), written
}

// nextPass returns the pass after the current one. overflowed is nil if that is finished.
func (c *Core) nextPass(j *job, overflowed *layout.Room) *PassStarted {
	last := *j.Passes.current()
	last.Overflowed = overflowed
	next := j.firstPass(0)
	if in, sampled := c.passInput(j, overflowed); sampled {
		next.Pass, next.Size = in.NextPass()
		if planted.Is(planted.PassLost) && last.Number == 1 && next.Pass.To.Compare(new(j.Conf.Partitioning.End())) < 0 {
			in.From, in.Continues = next.Pass.To, next.Pass.Cuts
			next.Pass, next.Size = in.NextPass()
		}
		if finer, ok := in.Refining(&next.Pass, next.Size, j.mapTasksOfPass()); ok && !j.hasRefined(&finer) {
			next.Pass, next.Size = finer, layout.PassSize{Later: next.Size.Outputs + next.Size.Later}
		}
	}
	next.Overflowed, next.RowBytes = overflowed, j.measuredRowBytes(overflowed != nil)
	j.numberPass(&next.Pass, &last)
	return next
}

// numberPass lets the names of a pass's files continue those of the current pass, last.
func (j *job) numberPass(next *model.Pass, last *pass) {
	var ranges []model.ReduceRange
	if n := j.Passes.mapStage() + 1; n < j.fixedStages() {
		ranges = j.Stages[n].Ranges
	}
	next.Number, next.FirstPart = last.Number, last.FirstPart
	next.FirstTask = last.FirstTask + len(ranges)
	if last.Overflowed != nil || len(ranges) == 0 {
		return
	}
	next.Number++
	next.FirstPart += len(ranges)
	if p := &j.Conf.Partitioning; next.Continues && p.Joins() && !p.Rebalance { // the partition keeps its number
		next.FirstPart -= ranges[len(ranges)-1].Slice + 1
	}
}

// startPass ends the current pass, and has its map outputs removed.
func (c *Core) startPass(j *job, e *PassStarted) {
	files := c.sched.MapFiles(j.ID)
	e.Room = c.room(j)
	c.append(Entry{PassStarted: e})
	for _, f := range files {
		if x := c.executors[f.On.Executor]; x != nil && x.alive {
			c.send(x.incarnation(), message.Revoke{Attempt: f.Attempt, Remove: true})
		}
	}
	for _, x := range c.executorList {
		if x.alive && len(files) > 0 { // the answer has the free space, which a full executor must report first
			c.send(x.incarnation(), message.Ping{})
		}
	}
}

func (e *PassStarted) apply(c *Core, j *job, now time.Time) error {
	p := j.Passes
	if p == nil || j.isFused() || j.fixedStages() > p.mapStage()+2 {
		return fmt.Errorf("job %s cannot have another pass", j.ID)
	}
	if j.fixedStages() > p.mapStage() {
		if err := c.endPass(j, e.Overflowed, now); err != nil {
			return err
		}
		p.List = append(p.List, pass{})
	}
	*p.current() = pass{Pass: e.Pass, Size: e.Size, RowBytes: e.RowBytes, Room: e.Room}
	j.shapes = j.plannedShapes()
	started := scheduler.PassStarted{Job: j.ID, Shapes: j.shapes, Scratch: e.Size.Outputs, Collected: e.Size.Collected,
		Later: e.Size.Later}
	if limit := int64(j.Spec.MaxScratch); limit > 0 {
		started.Later = min(started.Later, max(limit-e.Size.Outputs, 0))
	}
	return c.sched.Apply(now, started)
}

// endPass keeps what the receipt and the publication need of the current pass, and drops the rest.
func (c *Core) endPass(j *job, overflowed *layout.Room, now time.Time) error {
	p, n := j.Passes, j.Passes.mapStage()
	p.current().Overflowed = overflowed
	if sample, ok := j.sampleAfterPass(overflowed != nil); ok {
		p.Sample = sample
		if p.Input == nil {
			p.Input = j.inputOfPass(n)
		}
	}
	if j.fixedStages() == n+1 { // the next pass begins at an even number
		j.Stages = append(j.Stages[:n+1], &stage{Kind: model.TaskReduce, Fixed: true})
		if err := c.sched.Apply(now, scheduler.StageStarted{Stage: j.stageID(n + 1)}); err != nil {
			return err
		}
	}
	for k, st := range j.Stages[n:] {
		c.countStage(j, n+k)
		if overflowed != nil {
			j.Stages[n+k] = &stage{Kind: st.Kind, Fixed: true, Ended: &model.MapOutput{Store: st.sums(false).store}}
			j.notePartitions(n + k)
		} else if st.Kind == model.TaskMap {
			s := st.sums(false)
			st.Ended = &model.MapOutput{InBytes: s.bytes, Rows: s.out, Bytes: s.shuffleBytes, EmptyText: s.emptyText,
				Spills: s.spills, Hash: s.hash, Store: s.store}
			st.Tasks, st.Scratch = nil, 0
			st.sources, st.sourceLog = nil, nil
			st.allSources = nil
		}
	}
	j.requests.unrecorded.Add(j.requestsOfAttempts())
	j.progress, j.failedTask = nil, nil
	j.fullDisks, j.SizePart = fullDisks{}, sizeParts{}
	j.lastFailed = ""
	return nil
}
