package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// rowBytes is the size of a row. It is large, so that a few rows are enough for several reduce tasks.
const rowBytes = 1 << 20

// row is a row of the input. hash determines its partition.
type row struct {
	id   int
	hash uint32
}

// simJob is a job, its input, its output and the client that waits for it.
type simJob struct {
	number     int
	id         model.JobID // "" until the client has received it
	key        string
	spec       model.JobSpec
	splits     [][]row
	buckets    int
	paths      int // number of values of the partition column; 0 if partitions have only numbers
	dir        *directory
	asked      int        // number of submissions so far
	badSplit   int        // index of a split that cannot be read; -1 for none
	goneSplit  int        // index of a split whose bytes all executors are refused; -1 for none
	largeSplit int        // index of a split that needs more memory; -1 for none
	stages     []simStage // of a job with programs; see stages.go
	badStage   int        // whose program may fail; -1 for none
	badProgram bool       // whether it does
	fused      bool
	demand     layout.Demand
	role       role // in a crowded run
	bad        bool // a fault of the job itself has happened, so it may fail in an isolated run
	// publishErrors counts the simulated failures of publish steps.
	publishErrors int
	outages       outages
	kills         func(model.TaskID) bool // which tasks kill their executors; nil for none
	hungFile      bool                    // see drawHungFile

	misjudged int64 // the error of the estimate of its map outputs, in percent
	expands   bool  // the second half of its splits writes twenty times their size
	sorts     bool  // its reduce tasks collect each partition
	begun     bool  // an attempt has started

	changes   bool // see change.go
	numStored int  // the last splits are stored files

	rereads    bool // see passes.go
	pastStages int  // those of the passes that have ended

	planNeeds planNeeds
	planState planState
}

const numBuckets = 16

// blankJob returns a job with a number of splits that has no partitioner yet.
func (w *World) blankJob(number, splits int) *simJob {
	j := &simJob{number: number, key: fmt.Sprint("key-", number), buckets: numBuckets, badSplit: -1, largeSplit: -1,
		badStage: -1, goneSplit: -1}
	j.dir = newDirectory(w.rng.between(0, 3))
	for range splits {
		j.splits = append(j.splits, w.newRows(len(j.splits)))
	}
	j.spec = model.JobSpec{Name: "job", Key: j.key, Input: []string{"/in"}, Out: fmt.Sprint("/out/", number),
		Mode: model.ModeOverwrite}
	j.demand = layout.Demand{PerByte: int64(w.rng.intn(30))}
	return j
}

func (w *World) newJob(number int) {
	j := w.blankJob(number, w.rng.between(1, 9))
	switch w.rng.intn(7) {
	case 5, 6:
		w.newGraph(j)
	case 0:
		j.spec.NoShuffle = true
		j.fused = w.rng.chance(200)
	case 1, 2:
		j.spec.PartitionBy = []string{"type"}
		j.paths = w.rng.between(1, 6)
	default:
		j.spec.By, j.spec.N = []string{"x"}, numBuckets
		if len(j.splits)%3 == 0 { // each directory has two numbers
			j.spec.PartitionBy, j.spec.N = []string{"type"}, 2
			j.paths = len(j.splits)
		}
	}
	if w.rng.chance(300) {
		j.spec.Replicas = []int{1, 2, 2, 2}[w.rng.intn(4)]
	}
	if w.rng.chance(200) {
		j.spec.MaxThreads = w.rng.between(1, 4)
	}
	if w.rng.chance(300) {
		j.spec.Pool = "small"
	}
	if w.rng.chance(150) {
		j.largeSplit = w.rng.intn(len(j.splits))
	}
	w.drawKillers(j)
	w.drawHungFile(j)
	w.removeFile(j)
	w.drawChange(j)
	w.addJob(j, w.drawPlan(j))
}

// addJob adds a job that is submitted at a time.
func (w *World) addJob(j *simJob, at time.Duration) {
	w.jobs = append(w.jobs, j)
	w.result.Jobs++
	w.drawPasses(j)
	w.after(at, func() { w.submit(j) })
}

// submit submits the job to the leader, and repeats this until the client has received an answer.
func (w *World) submit(j *simJob) {
	if j.id != "" {
		return
	}
	w.ask(j)
	w.after(w.rng.span(time.Second, 4*time.Second), func() { w.submit(j) })
}

// ask sends a submission to the leader, if there is one.
func (w *World) ask(j *simJob) {
	j.asked++
	if c := w.cluster.leader; c != nil {
		c.receive(core.Submit{Job: model.JobID(fmt.Sprintf("j%d-%d", j.number, j.asked)), UUID: "u", Request: "r-" + j.key,
			Spec: j.spec})
	}
}

// submitAgain repeats a submission that was answered.
func (w *World) submitAgain() bool {
	j := w.jobs[w.rng.intn(len(w.jobs))]
	if w.cluster.leader == nil || j.id == "" {
		return false
	}
	w.ask(j)
	return true
}

func (w *World) submitted(a core.Submitted) {
	var n, k int
	if _, err := fmt.Sscanf(string(a.Asked), "j%d-%d", &n, &k); err != nil {
		w.fail("submitted %q: %v", a.Asked, err)
	}
	j := w.jobs[n]
	if isRival(a.Asked) {
		w.fail("another job with the key of %s is accepted while that runs", j.id)
	}
	if j.id != "" && j.id != a.Job {
		w.fail("job %s was started again as %s after a repeated submission", j.id, a.Job)
	}
	j.id = a.Job
}

func (w *World) cancelJob() bool {
	c := w.cluster.leader
	j := w.jobs[w.rng.intn(len(w.jobs))]
	if c == nil || j.id == "" {
		return false
	}
	w.check.cancelled[j.id] = true
	c.receive(core.Cancel{Job: j.id})
	return true
}

// jobOf returns the job with an id. Ids contain the number of the job.
func (w *World) jobOf(id model.JobID) *simJob {
	var n, k int
	if _, err := fmt.Sscanf(string(id), "j%d-%d", &n, &k); err != nil || n >= len(w.jobs) {
		w.fail("job %q: %v", id, err)
	}
	return w.jobs[n]
}

// finishPlan ends the plan of a job in a coordinator process.
func (w *World) finishPlan(c *coordinator, id model.JobID) {
	j := w.jobOf(id)
	if w.meetsOutage(j) {
		c.receive(core.PlanFailed{Job: id, Failure: *w.readInOutage()})
		return
	}
	if w.hit(PlanError, 200) {
		j.bad = true
		c.receive(core.PlanFailed{Job: id, Failure: *model.Failf(model.ReasonInput, "a footer cannot be read")})
		return
	}
	if w.hit(BadInput, 300) {
		j.bad = true
		j.badSplit = w.rng.intn(len(j.splits))
		if j.badStage >= 0 {
			j.badSplit = -1
			j.badProgram = true
		}
	}
	if c.deposed { // it cannot claim the output, because the leader has claimed it
		return
	}
	c.take(j)
	p := j.plan(id)
	c.receive(core.Planned{Job: id, Plan: p})
}

func (j *simJob) plan(id model.JobID) layout.Job {
	p := layout.Job{
		Conf: model.JobConf{
			Job: id, UUID: "u", InputSchema: []byte("schema"), Partitioning: j.spec.Partitioning(),
			Writing: model.Writing{Codec: "zstd", TargetFileBytes: 8 * rowBytes, RowGroupBytes: rowBytes},
			Out:     j.spec.Out, StagingDir: j.spec.Out + "/staging",
		},
		InputFiles: int64(len(j.splits)), Demand: j.demand, Rereads: j.rereads && !j.spec.NoShuffle,
	}
	if j.fused {
		p.Conf.Execution = model.ExecutionFused
	}
	if p.Conf.Partitioning.Kind == model.PartitionValue {
		p.Conf.Partitioning.Buckets = numBuckets
	}
	p.Conf.Partitioning = layout.WithSpread(p.Conf.Partitioning, numBuckets, 0)
	if j.sorts {
		p.Conf.SortBy = []string{"x"}
		p.Collected.Value = j.largestPartition(model.ReduceRange{Hi: numBuckets}) * (100 + j.misjudged) / 100
	}
	j.planStages(&p)
	for i, rows := range j.splits {
		n := int64(len(rows))
		p.Splits = append(p.Splits, model.Split{Index: i, Rows: n, Bytes: n * rowBytes,
			Chunks: []model.SplitChunk{{Path: fmt.Sprint("/in/", i), RowGroups: []int{i}, Rows: n, Bytes: n * rowBytes}}})
		if j.expands && i >= len(j.splits)/2 {
			p.Splits[i].Bytes /= 20
		}
		p.InputRows += n
		p.InputBytes += n * rowBytes
	}
	j.planChange(&p)
	if !j.spec.NoShuffle {
		p.Figures = &model.PlanFigures{ShuffleBytes: &layout.Figure{Value: p.InputBytes * (100 + j.misjudged) / 100}}
	}
	for _, name := range j.dir.old {
		p.Replacement.Files = append(p.Replacement.Files, layout.OldFile{Path: name})
	}
	return p
}

// pathsOf returns the number of values of the partition column in the map outputs of a stage.
func (j *simJob) pathsOf(stage int) int {
	if len(j.stages) > 0 {
		return j.stages[stage].paths
	}
	return j.paths
}

// keyOf returns the partition of a row in the map outputs of a stage.
func (j *simJob) keyOf(stage int, r row) model.PartitionKey {
	paths := j.pathsOf(stage)
	if paths == 0 {
		return model.PartitionKey{Bucket: r.hash % numBuckets}
	}
	// One value has more than half of the rows, so that it is a hot value.
	v := r.hash % uint32(2*paths)
	if v >= uint32(paths) {
		v = 0
	}
	path := fmt.Sprint("type=", v)
	if n := uint32(j.spec.N); n > 0 && len(j.stages) == 0 {
		return model.PartitionKey{Bucket: model.Ring(numBuckets).Bucket(r.hash/uint32(2*paths)%n, path), Path: path}
	}
	return model.PartitionKey{Bucket: (v * 7) % numBuckets, Path: path}
}

// mapOutput returns the report of a map attempt that has finished.
func (w *World) mapOutput(id model.AttemptID) model.MapOutput {
	j := w.jobOf(id.Task.Job)
	m := w.made[id]
	stage := id.Task.Stage
	read := int64(len(m.in))
	n := int64(len(m.out))
	crc := id.Task.Index * 100
	if id.Task.Index%4 == 3 { // each attempt of this task writes other bytes
		crc += id.Number
	}
	o := model.MapOutput{
		Attempt: id, InRows: read, InBytes: read * rowBytes, Rows: n, Bytes: n * rowBytes,
		Segments: []model.Segment{{DataPath: "/scratch/" + id.String(), DataBytes: n * rowBytes, IndexBytes: 10,
			IndexCRC: uint32(crc)}},
		Hash: model.ContentHash{Rows: n}, Filtered: j.filteredBy(m),
	}
	var perBucket [numBuckets]int64
	perKey := map[model.PartitionKey]int64{}
	for _, r := range m.out {
		k := j.keyOf(stage, r)
		perBucket[k.Bucket]++
		perKey[k]++
	}
	for b, n := range perBucket {
		if n > 0 {
			o.Buckets = append(o.Buckets, model.BucketSize{Bucket: uint32(b), Rows: n, Bytes: n * rowBytes})
		}
	}
	if j.pathsOf(stage) > 0 {
		for _, k := range slices.SortedFunc(maps.Keys(perKey), model.PartitionKey.Compare) {
			o.Hot = append(o.Hot, model.ValueSize{Key: k, Rows: perKey[k], Bytes: perKey[k] * rowBytes})
		}
	}
	o.Values = int64(len(perKey))
	j.addPass(&o, m)
	return o
}

// writeOutput returns the report of a reduce or direct attempt that staged its rows.
func (w *World) writeOutput(id model.AttemptID, direct bool) model.WriteOutput {
	m := w.made[id]
	n, read := int64(len(m.out)), int64(len(m.in))
	o := model.WriteOutput{Attempt: id, Manifest: model.ManifestRef{Path: manifestOf(id)}, Files: 1, Rows: n,
		Bytes: n * rowBytes, Values: 1}
	if direct || w.jobOf(id.Task.Job).runsProgram(id.Task.Stage) {
		o.InRows, o.Filtered = read, w.jobOf(id.Task.Job).filteredBy(m)
		o.InBytes = read * rowBytes
		o.Hash = model.ContentHash{Rows: n}
	}
	return o
}

func manifestOf(id model.AttemptID) string { return "part-" + id.String() }
