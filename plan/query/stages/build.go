package stages

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input"
	"github.com/sluice-engine/sluice/plan/query"
	"github.com/sluice-engine/sluice/plan/survey"
)

const (
	// clusterTaskBytes is how many compressed bytes a task with a program reads on a cluster.
	clusterTaskBytes = 128 << 20
	minTaskBytes     = 4 << 20
	// memoryShare is the part of a process's memory that the compressed tables of a task may have at most. Their decoded
	// size can lower it, because DuckDB holds rows decoded.
	memoryShare = 8
	// wholeShare is the same for a query that one task runs.
	wholeShare = 3
	// groupBytes is the memory for a group of an aggregation, with a reserve for the buffers of the readers.
	groupBytes = 1 << 10
	// leastGroupBytes is the memory that DuckDB needs for a small group at least.
	leastGroupBytes = 64
	// bucketsPerTask is the number of buckets from which the range of a task is made after the sizes are known.
	bucketsPerTask = 8
	maxBuckets     = 1024
	// outputParts is how many parts a result without a layout has at most. Small neighbours are combined.
	outputParts = 64
)

// builder makes the stages of one job.
type builder struct {
	queries *Queries
	ctx     context.Context
	id      model.JobID
	uuid    string
	slots   int
	out     layout.Job
	// ofOutput are the splits of the files of the output that the job writes again.
	ofOutput []model.Split
	// writers are the numbers of the stages that write the results of steps, by the step and the reader.
	writers map[*step][]int
	results int            // number of files with the schema of a result
	split   *model.JobConf // how the tasks of the next stage read their splits, if they run a program on them
	// routed are the programs that read the tables of a Router.
	routed map[*model.Program]*query.Router
}

// Plan makes the stages of the job. The caller claims the output, as for a job without queries.
func (j *Queries) Plan(ctx context.Context, id model.JobID, uuid string, slots int) (layout.Job, error) {
	out, err := j.Result.Tasks(id, uuid, slots, model.ExecutionStaged)
	if err != nil {
		return layout.Job{}, err
	}
	ofOutput := out.Splits
	out.Splits = nil
	out.InputFiles = 0
	out.InputRows = 0
	out.InputBytes = 0
	out.Notes = append(out.Notes, lists.Without(j.Notes, out.Notes)...) // new files have those of the output, too
	out.Conf.SetSpec(*j.job.Spec())
	for _, s := range j.inputs {
		out.InputFiles += int64(len(s.Files()))
		out.InputRows += s.Schema.Input.Rows
		out.InputBytes += s.Schema.Input.Bytes
		out.Skipped = append(out.Skipped, s.Skipped...)
	}
	b := &builder{queries: j, ctx: ctx, id: id, uuid: uuid, slots: slots, out: out, ofOutput: ofOutput,
		writers: map[*step][]int{}, routed: map[*model.Program]*query.Router{}}
	if err := b.steps(); err != nil {
		return layout.Job{}, err
	}
	b.out.Demand, b.out.Collected = demandOf(b.out.Stages), taskScratch(&b.out)
	for _, s := range j.steps {
		if s.holdsRows() {
			b.out.Demand.PerByte = max(b.out.Demand.PerByte, int64(2*s.volume.expansion()))
		}
	}
	return b.out, nil
}

// steps adds the stages of all steps.
func (b *builder) steps() error {
	j := b.queries
	chooseRouter := func(s *step) error { return j.chooseRouter(b.ctx, s) }
	for _, pass := range []func(*step) error{chooseRouter, b.step} { // a step writes for the Routers of later ones
		for _, s := range j.steps {
			if err := pass(s); err != nil {
				return fmt.Errorf("%s%w", stagePrefix(j.job, s.StageSpec), err)
			}
		}
	}
	for p, r := range b.routed { // until now, the planner's DuckDB had to find the tables under their own names
		p.SQL = r.Task(p.SQL)
	}
	return nil
}

// The memory of a program cannot be computed from its input, so these amounts are generous. DuckDB spills beyond its
// limit, and an attempt that runs out of memory is repeated with the memory of a whole slot.
const (
	programBytes     = 128 << 20
	programExpansion = 32
)

// demandOf estimates the memory of the tasks of stages. Every task reads the whole tables of its program.
func demandOf(stages []model.Stage) layout.Demand {
	var most int64
	for _, s := range stages {
		if s.Program == nil {
			continue
		}
		most = max(most, lists.Sum(s.Program.Tables, func(t model.WholeTable) int64 { return bytesOf(t.Splits) }))
	}
	return layout.Demand{Fixed: programBytes + programExpansion*most, PerByte: programExpansion}
}

func bytesOf(splits []model.Split) int64 {
	return lists.Sum(splits, func(s model.Split) int64 { return s.Bytes })
}

// add adds a stage and returns its number.
func (b *builder) add(s model.Stage) int {
	s.Conf.Job, s.Conf.UUID = "", ""
	if from := b.split; from != nil { // the task reads the split with these, and its result without them
		s.Conf.Reading = from.Reading
		s.Conf.Text = from.Text
		s.Conf.TypesOf, s.Conf.NewColumns = cmp.Or(s.Conf.TypesOf, from.TypesOf), from.NewColumns
		b.split = nil
	}
	b.out.Stages = append(b.out.Stages, s)
	return len(b.out.Stages) - 1
}

func (b *builder) program(sql string) *model.Program {
	return &model.Program{SQL: sql, AnyOrder: true, Now: b.queries.config.Now, TimeZone: "UTC"}
}

// buckets returns the number of parts into which the tables of a program are divided.
func (j *Queries) buckets(s *step) int {
	if divided, _ := j.divided(s); !divided {
		return 1
	}
	if s.N > 0 {
		return s.N
	}
	tasks := int(s.bytes/j.config.taskBytes(s)) + 1
	return min(max(tasks, j.config.Threads)*bucketsPerTask, maxBuckets)
}

// step adds the stages that compute the result of a program, and write it for its readers or to the output.
func (b *builder) step(s *step) error {
	d := s.division
	divided, reason := b.queries.divided(s)
	if divided && s.fewGroups {
		return b.twoSteps(s)
	}
	st := model.Stage{Name: s.Name, Program: b.program(d.Query)}
	if s.Exec != "" {
		st.Program.SQL, st.Program.Command = "", s.Exec
	}
	n := b.queries.buckets(s)
	if divided {
		if s.Exec == "" {
			st.Program.SQL = d.Task
		}
		st.TaskBytes = b.queries.config.taskBytes(s)
	} else {
		st.Program.Tentative, st.Program.Undivided = b.queries.isTentative(s), reason
	}
	if err := b.tables(&st, s, divided, n); err != nil {
		return err
	}
	if len(st.Needs) == 0 && st.Splits == 0 {
		st.Splits = 1
		b.out.Splits = append(b.out.Splits, model.Split{Index: len(b.out.Splits), Rows: s.rows, Bytes: s.bytes})
	}
	return b.finish(s, st, divided, s.tables, d.TaskResult, d.Last)
}

// finish adds the stage of a program, and then the last statement of a divided query, if it has one. tables are those
// that the program of the stage reads, and columns those of its result.
func (b *builder) finish(s *step, st model.Stage, divided bool, tables []query.Table, columns []query.Column,
	last string) error {
	st.ResultBytes = b.queries.resultBytes(s)
	if divided && last != "" {
		result, err := b.resultFor(&st, s, tables, columns, nil, 1)
		if err != nil {
			return err
		}
		reads := model.ProgramTable{Name: "result", Schema: st.Conf.InputSchema, Select: result.Select}
		from := b.add(st)
		st = model.Stage{Name: s.Name + " (end)", Needs: []int{from}, Program: b.program(last), ResultBytes: st.ResultBytes}
		st.Program.Undivided = "its last step needs the results of all tasks"
		st.Program.Reads = []model.ProgramTable{reads}
		divided = false
	}
	st.Program.SQL = s.result.write(st.Program.SQL)
	if len(s.readers) > 0 {
		return b.forReaders(s, st)
	}
	return b.output(s, st, divided)
}

// output adds the last stages: that of the program, and one that moves its rows to their files.
func (b *builder) output(s *step, st model.Stage, divided bool) error {
	st.Conf = b.out.Conf
	if !b.queries.mayRewrite() && !st.Conf.Lent && b.queries.Result.Table == nil {
		st.Conf.Widen = ""
	}
	var err error
	if st.Program.Result, err = b.queries.Result.Schema.OfFirstKind(); err != nil {
		return err
	}
	if s.Exec == "" {
		st.Program.ArrowSchema = st.Conf.ArrowSchema
	}
	hasLayout := b.queries.job.HasLayout() || len(st.Conf.Partitioning.Fields) > 0 // a table has its own partitions
	rewrites := b.queries.Result.Rewrites()
	fills := divided && !hasLayout && b.fillsFiles(s, &st)
	if ((!divided || fills) && !rewrites) || b.queries.job.NoShuffle {
		// The tasks of the program write the files.
		st.Program.AnyOrder = !s.division.Ordered
		if fills {
			st.Conf.Partitioning = model.Partitioning{Kind: model.PartitionNone}
		} else if b.queries.config.Memory > 0 && !b.queries.job.NoShuffle && !st.Conf.Partitioning.Joins() {
			st.Conf.Execution = model.ExecutionFused
		}
		b.add(st)
		return nil
	}
	if !hasLayout {
		st.Conf.Partitioning = model.Partitioning{
			Kind: model.PartitionRoundRobin, N: outputParts, RowGroups: true, Coalesce: true,
			MinBytes: int64(min(model.DefaultMinPartitionSize, b.queries.job.TargetFileSize/4)),
		}
	}
	if st.Program.AnyOrder = divided || !s.division.Ordered; !st.Program.AnyOrder && !hasLayout {
		st.Conf.Partitioning.N = 1 // several parts would take the rows in turns
	}
	st.Conf.Partitioning = layout.WithSpread(st.Conf.Partitioning, st.Conf.Spec.Buckets, b.queries.config.Threads)
	files := model.Stage{Name: s.Name + " (files)", Needs: []int{b.add(st)}, Conf: st.Conf}
	if rewrites {
		files.Needs = append(files.Needs, b.oldFiles(st.Conf)...)
	}
	b.add(files)
	return nil
}

// mayRewrite reports whether the job can write files of its output again. Their rows need a shuffle, and it is not known
// before the query runs which partitions its result would replace.
func (j *Queries) mayRewrite() bool {
	return j.job.Replaces == compiled.ReplaceNothing && !j.job.NoShuffle
}

// oldFiles adds the stage that reads the files of the output which get other types, unless they have no rows. It writes
// a shuffle like that of the result.
func (b *builder) oldFiles(conf model.JobConf) (stages []int) {
	st := model.Stage{Name: "old files", Conf: conf}
	for _, split := range b.ofOutput {
		if len(split.Chunks) > 0 {
			split.Index = len(b.out.Splits)
			b.out.Splits = append(b.out.Splits, split)
			st.Splits++
		}
	}
	if st.Splits == 0 {
		return nil
	}
	return []int{b.add(st)}
}

// forReaders adds the program's stage, and writes its result by the key of each reader. The first reader reads it
// directly; a further one needs other partitions. The rows for a Router suit no other reader, and a command cannot
// compute their routes, so they can need a shuffle without a reader before them.
func (b *builder) forReaders(s *step, st model.Stage) (err error) {
	from := -1
	if s.readers[0].router != nil && (len(s.readers) > 1 || s.Exec != "") {
		if st.Conf, err = b.shuffle(s.schema, s.rows, nil, b.queries.buckets(s.readers[0])); err != nil {
			return err
		}
		from = b.add(st)
	}
	for _, r := range s.readers {
		next := st
		if from >= 0 {
			next = model.Stage{Name: fmt.Sprintf("%s (for %s)", s.Name, r.Name), Needs: []int{from},
				Program: b.program("SELECT * FROM rows"), ResultBytes: st.ResultBytes}
			next.Program.Reads = []model.ProgramTable{{Name: "rows", Schema: b.out.Stages[from].Conf.InputSchema}}
		}
		if err := b.forReader(&next, s, r); err != nil {
			return err
		}
		b.writers[s] = append(b.writers[s], b.add(next))
		if from < 0 {
			from = b.writers[s][0]
		}
	}
	return nil
}

// forReader makes a stage write the result of a step by the key of a reader.
func (b *builder) forReader(st *model.Stage, s *step, r *step) (err error) {
	key := b.queries.useOf(r, s.Name)
	if key.Key != nil && r.router != nil {
		return b.routeResult(st, s, r)
	}
	if key.Key != nil && key.Key.Routed { // one task reads all rows
		key = nil
	}
	st.Conf, err = b.shuffle(s.schema, s.rows, key, b.queries.buckets(r))
	return err
}

// tables makes tables available to a program. If only one is divided, and by no key, the tasks of the program read its
// splits.
func (b *builder) tables(st *model.Stage, s *step, divided bool, n int) error {
	uses := b.queries.uses(s)
	parts := lists.Count(uses, func(u query.Use) bool { return !u.Whole })
	for i := range uses {
		u := &uses[i]
		var err error
		switch isInput := b.queries.inputs[u.Name] != nil; {
		case isInput && !u.Whole && divided && parts == 1 && len(u.By) == 0:
			err = b.splitTable(st, u)
		case isInput && !u.Whole && s.router != nil:
			err = b.routedInput(st, s, u)
		default:
			err = b.table(st, s, u, divided, n)
		}
		if err != nil {
			return err
		}
	}
	if len(st.Needs) > 0 {
		sortReads(st)
	}
	return nil
}

// table makes a table available to a program: a dataset that every task reads, a source stage, or the result of an
// earlier stage.
func (b *builder) table(st *model.Stage, s *step, u *query.Use, divided bool, n int) error {
	for _, earlier := range b.queries.steps {
		if earlier.Name != u.Name {
			continue
		}
		if u.Whole && !u.Empty && divided {
			return model.Failf(model.ReasonUser,
				"every task would read all rows of stage %s: write them to a dataset with a job of their own, and read that",
				u.Name)
		}
		for i, r := range earlier.readers {
			if r == s {
				from := b.writers[earlier][i]
				if s.router != nil {
					return b.routedTable(st, s, u, from)
				}
				st.Needs = append(st.Needs, from)
				st.Program.Reads = append(st.Program.Reads, model.ProgramTable{
					Name: u.Name, Schema: b.out.Stages[from].Conf.InputSchema, Select: earlier.result.read(),
				})
				if divided {
					st.Program.Reads[len(st.Program.Reads)-1].Route = route(u)
				}
			}
		}
		return nil
	}
	job := b.queries.inputJob(u.Name)
	job.Select = u.Columns
	whole := u.Whole || !divided
	if !whole {
		job.NoShuffle = false
		job.Compression = "snappy" // a shuffle is read once
		job.Where = b.queries.filterOf(u)
		job.By, job.N = u.By, n
		if len(u.By) == 0 {
			job.By = nil
		}
	}
	input, err := b.queries.inputs[u.Name].WithJob(b.ctx, job)
	if err != nil {
		return fmt.Errorf("input %s: %w", u.Name, err)
	}
	p, err := input.Tasks(b.id, b.uuid, b.slots, model.ExecutionStaged)
	if err != nil {
		return fmt.Errorf("input %s: %w", u.Name, err)
	}
	p.Conf.Verbatim = false
	b.queries.keepKeysExact(&p.Conf, u.Name)
	checks := b.queries.checks[u.Name]
	if u.Empty {
		p.Splits = nil
	}
	if whole {
		st.Program.Tables = append(st.Program.Tables,
			model.WholeTable{Name: u.Name, Conf: p.Conf, Splits: p.Splits, Select: u.Select, Checks: checks})
		return nil
	}
	p.Conf.Partitioning.Long = longKeys(u)
	for i := range p.Splits {
		p.Splits[i].Index = len(b.out.Splits) + i
	}
	b.out.Splits = append(b.out.Splits, p.Splits...)
	from := b.add(model.Stage{Name: u.Name, Splits: len(p.Splits), Conf: p.Conf})
	st.Needs = append(st.Needs, from)
	st.Program.Reads = append(st.Program.Reads,
		model.ProgramTable{Name: u.Name, Schema: p.Conf.InputSchema, Select: u.Select, Route: route(u), Checks: checks})
	return nil
}

// route returns model.ProgramTable.Route for a divided table. Without a key, any rows can be together.
func route(u *query.Use) string {
	if len(u.By) == 0 {
		return routeBy(u.Columns, nil)
	}
	return routeBy(u.By, u.As)
}

// routeBy returns the hash of some columns. Only numbers can have different types in the tables of one key.
func routeBy(columns, as []string) string {
	values := lists.Of(columns, duckdb.Name)
	for i, typ := range as {
		if strings.HasSuffix(typ, "INT") || strings.HasSuffix(typ, "INTEGER") || strings.HasPrefix(typ, "DECIMAL") {
			values[i] = "CAST(" + values[i] + " AS " + typ + ")"
		}
	}
	return "hash(" + strings.Join(values, ", ") + ")"
}

// longKeys returns the key columns that are hashed as 64-bit integers, because the columns of other tables can have
// other types.
func longKeys(u *query.Use) []string {
	var long []string
	for i, name := range u.By {
		switch u.As[i] {
		case "TINYINT", "SMALLINT", "INTEGER", "BIGINT", "UTINYINT", "USMALLINT", "UINTEGER":
			long = append(long, name)
		}
	}
	return long
}

// shuffle returns the configuration of tasks that write rows of a schema by the key of a reader.
func (b *builder) shuffle(path string, rows int64, u *query.Use, n int) (model.JobConf, error) {
	var by []string
	if u != nil {
		by = u.By
	}
	s, err := input.Survey(b.ctx, survey.Request{FS: b.queries.config.FS, Job: compiled.Shuffle(path, by, n)})
	if err != nil {
		return model.JobConf{}, err
	}
	conf, err := s.WithRows(rows).Conf(model.ExecutionStaged)
	if u != nil {
		conf.Partitioning.Long = longKeys(u)
	}
	return conf, err
}

// resultFor makes the tasks of a stage write the result of their statement by a key, into n parts, and returns the
// result as a table. Without a key the parts have any rows.
func (b *builder) resultFor(st *model.Stage, s *step, tables []query.Table, columns []query.Column, key *query.Use,
	n int) (query.Table, error) {
	as, err := storeForNextStage(columns)
	if err != nil {
		return query.Table{}, err
	}
	b.results++
	t := query.Table{Schema: fmt.Sprintf("%s.%d", s.schema, b.results), Select: as.read()}
	if err := writeResult(b.queries.config.runner(b.ctx, tables, t.Schema), as, st.Program.SQL, t.Schema); err != nil {
		return t, err
	}
	st.Program.SQL = as.write(st.Program.SQL)
	st.Conf, err = b.shuffle(t.Schema, s.rows, key, n)
	return t, err
}

// sortReads orders the stages that a program reads by their numbers.
func sortReads(st *model.Stage) {
	order := lists.Indexes(len(st.Needs))
	slices.SortFunc(order, func(a, b int) int { return st.Needs[a] - st.Needs[b] })
	st.Program.Reads = lists.Of(order, func(i int) model.ProgramTable { return st.Program.Reads[i] })
	slices.Sort(st.Needs)
}
