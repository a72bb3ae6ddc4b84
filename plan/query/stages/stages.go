// Package stages plans jobs with programs: it finds out how each query can be divided (package query), and makes the
// stages that bring the rows together, run the queries and write the output.
//
// Look reads the inputs and binds the queries; a mistake in a query is found here. Plan makes the stages:
//
//	source     tasks read a dataset and write a shuffle by the key of the query, which they may compute (routed.go)
//	query      tasks read the same range of all shuffles, run the query, and write a shuffle
//	output     tasks without a program write the files
//
// A query that cannot be divided, or need not be (onetask.go), has one task that reads the datasets.
//
// With --new, one input has only its new files: see feed.go. Some jobs only stage their result: see staging.go.
// reading.go has the reasons for which the inputs are read in another way than they would be without the queries.
package stages

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/newfiles"
	"github.com/sluice-engine/sluice/plan/output"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/guard"
	"github.com/sluice-engine/sluice/plan/query"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/unsynced"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Config describes the process or the cluster that will run the job.
type Config struct {
	FS     vfs.FS // of the inputs and the output
	DuckDB *duckdb.Program
	// TempDir is an existing local directory. Files remain in it.
	TempDir string
	// Threads is the number of threads of all executors.
	Threads int
	// Memory is the memory of a process that runs the whole job; 0 on a cluster.
	Memory int64
	// SlotMemory is the least memory of a slot on a cluster; 0 if it is not known.
	SlotMemory int64
	// Divide divides every query that can be divided, also if its tables fit into memory.
	Divide bool
	// TaskBytes is the size of the tables that a task reads, for tests that divide small data; 0 means that it depends on
	// Memory.
	TaskBytes int64
	// Now is the time that functions such as now() return.
	Now time.Time
	// Later, if set, has the files that a job with --new reads in place of its new ones.
	Later *newfiles.Later

	reading reading
}

// maxWhole is the largest size of the datasets that every task reads, and maxWholeToDivide that for a query that one
// task would run otherwise.
const (
	maxWhole         = 32 << 20
	maxWholeToDivide = 256 << 20
	// testWhole is maxWhole for tests that divide small data.
	testWhole = 2 << 20
)

// Queries is a job whose inputs and queries are known.
type Queries struct {
	// Result is the survey of the output. Its input is a file without rows that has the schema of the result.
	Result *survey.Survey
	Notes  model.Notes

	config   Config
	job      compiled.Job
	output   output.Output
	feed     *feed // nil unless the job reads only new files
	inputs   map[string]*survey.Survey
	known    *survey.Survey    // the new files without the types that are only guessed
	needed   map[string]string // survey.Request.Needed of each input
	forms    footers.FormsFunc // of the output
	steps    []*step
	written  []*step           // the programs as the user has written them; steps can have their parts
	results  map[string]volume // estimates for the results of steps, by the file with their schema
	analysed int               // number of programs that were analysed
	// inputTables are the inputs as the queries see them.
	inputTables []query.Table
	// passed is for the job that writes a staged result.
	passed Passed
	// unfitTypes are the failures of the types that do not apply to some input.
	unfitTypes []*footers.TypeError
	// kept has the sources of the columns of the result that get a type from metadata, by their names.
	kept map[string][]source
	// misfit states that the output has refused the result, so that Result is nil.
	misfit bool
	findings
	// These maps are filled on demand, by input or by leaf.
	stated     map[string]*filemeta.Statements
	ordered    map[string]map[schema.Node]bool
	categories map[source]*category.Stored
}

// step is a program of the job.
type step struct {
	model.StageSpec
	division *query.Division
	tables   []query.Table // that it may read
	result   stored        // the columns of its result in files
	schema   string        // file with the schema of its result
	readers  []*step       // later programs that read its result
	later    []model.StageSpec
	fed      []string // the tables that have only the rows of new files; nil for a part of a query
	bytes    int64    // of the tables that it reads
	rows     int64
	volume   volume // of the same tables
	inPlace  bool   // one task can read them without copying much
	// fewGroups states that aggregating in two steps is faster; groups is the estimated number of groups, 0 if it is
	// unknown.
	fewGroups bool
	groups    int64
	// plain is the file with the schema that DuckDB writes, if schema has other types. typed then describes them.
	plain string
	typed schemas.Result
	// router is nil if the tables are shuffled by their own columns. It is chosen when the stages are made.
	router    *query.Router
	whyRouted []string
}

// Look reads the footers of the inputs and analyses the queries. The error names the input, the stage or the place in
// the query.
func Look(ctx context.Context, c Config, job compiled.Job) (*Queries, error) {
	out, err := output.Resolve(ctx, c.FS, job)
	if err != nil {
		return nil, err
	}
	j, err := lookUntilRight(ctx, c, job, out)
	if err != nil || j.Result.Nothing != "" {
		return j, err
	}
	if c.Later != nil {
		return j, nil
	}
	if err := j.checkConditions(); err != nil {
		return nil, err
	}
	if !job.StagesResult() { // otherwise its survey has done that
		if j.Result, err = j.Result.WithComparison(ctx); err != nil {
			return nil, err
		}
	}
	return j, j.takeReadList()
}

// newQueries returns a job of which nothing is known yet. needed has survey.Request.Needed for each input.
func newQueries(ctx context.Context, c Config, job compiled.Job, out output.Output, fed *feed,
	needed map[string]string) (j *Queries, err error) {
	if c.TempDir, err = os.MkdirTemp(c.TempDir, "look-"); err != nil {
		return nil, err
	}
	j = &Queries{config: c, job: job, output: out, feed: fed, inputs: map[string]*survey.Survey{}, needed: needed,
		results: map[string]volume{}, forms: formsOf(ctx, c, job, out), stated: map[string]*filemeta.Statements{},
		ordered: map[string]map[schema.Node]bool{}, categories: map[source]*category.Stored{}}
	return j, nil
}

func formsOf(ctx context.Context, c Config, job compiled.Job, out output.Output) footers.FormsFunc {
	return sync.OnceValues(func() (footers.OutputForms, error) { return out.Forms(ctx, c.FS, &job) })
}

// bind reads the footers of the inputs, and analyses the queries.
func (j *Queries) bind(ctx context.Context) error {
	job := &j.job
	var tables []query.Table
	for _, name := range slices.Sorted(maps.Keys(job.Inputs)) {
		if name == job.NewInput {
			continue
		}
		t, err := j.lookAtInput(ctx, name)
		if err != nil {
			return err
		}
		tables = append(tables, t)
	}
	if j.feed != nil {
		t, err := j.addNewFiles(ctx)
		if err != nil {
			return err
		}
		tables = append(tables, t)
	}
	j.inputTables = tables
	if job.AsOf != "" && !j.readsTable() {
		return input.NoTableAsOf()
	}
	stages := j.config.reading.stagesOf(job)
	for i := range stages {
		t, err := j.analyse(ctx, stages[i], tables, stages[i+1:])
		if err != nil {
			return cmp.Or(j.checkTypes(nil), err) // a misspelt type can be the cause
		}
		tables = append(tables, t)
	}
	if err := j.checkTypes(j.steps[len(j.steps)-1].division.Result); err != nil {
		return err
	}
	return j.findReaders()
}

// fitResult surveys the result of the last query.
func (j *Queries) fitResult(ctx context.Context) error {
	last := j.steps[len(j.steps)-1]
	if err := j.checkNamedColumns(ctx); err != nil {
		return err
	}
	columns := j.columnsRead()
	if err := errors.Join(j.refuseWideDecimals(), j.refuseOrderOfText(ctx), j.checkRescued()); err != nil {
		return err
	}
	if err := j.keepInstants(ctx, columns, last); err != nil {
		return err
	}
	result, err := j.surveyWithTypes(ctx, last)
	if err != nil {
		if j.misfit = isUsers(err); j.misfit {
			return cmp.Or(j.refuseRenamed(), err)
		}
		return err
	}
	j.Result = result
	if result.Nothing == "" {
		j.Result = result.WithRows(last.rows)
		j.Result.Job.Compression = codecOf(&result.Job, j.inputs)
		j.noteMeanings(columns)
		j.noteValueless(last)
		return j.checkNumberedFields(last)
	}
	return nil
}

// surveyResult fits the result of the last step to the output.
func (j *Queries) surveyResult(ctx context.Context, last *step) (*survey.Survey, error) {
	if j.job.StagesResult() {
		return j.surveyAsStaged(ctx, last)
	}
	r := survey.Request{FS: j.config.FS, Job: j.job.QueryResult(last.schema), Purpose: schemas.ForResult,
		Result: j.describeResult(last)}
	r.Job.CSVCells = j.csvCells(last)
	r.Job.Widen = r.Job.Widen && j.output.Kind != output.Table // there it applies only to the new files
	if err := guard.Paths(&r.Job); err != nil {
		return nil, err
	}
	return input.SurveyFor(ctx, r, j.output)
}

// readsTable reports whether an input is an Iceberg or Delta table.
func (j *Queries) readsTable() bool {
	return slices.ContainsFunc(j.Inputs(), func(s *survey.Survey) bool { return s.Schema.Input.Table != nil })
}

// inputJob returns the job that reads an input.
func (j *Queries) inputJob(name string) compiled.Job {
	job := j.config.reading.inputOf(&j.job, name)
	if j.config.TaskBytes > 0 {
		job.SplitSize, job.OpenCost = model.Size(j.config.TaskBytes), 1
	}
	return job
}

// mentions reports whether a statement has a word outside of paths.
func mentions(stages []model.StageSpec, word string) bool {
	found := regexp.MustCompile(`(^|[^\w/.'])` + regexp.QuoteMeta(word) + `($|[^\w/.'])`)
	return slices.ContainsFunc(stages, func(s model.StageSpec) bool { return found.MatchString(s.SQL) })
}

func (j *Queries) lookAtInput(ctx context.Context, name string) (query.Table, error) {
	job := j.inputJob(name)
	if len(job.Input) == 1 && !job.MergeSchema { // the files of a dataset with a description are one table
		job.MergeSchema = existing.IsDescribed(ctx, j.config.FS, job.Input[0])
	}
	s, err := surveyInput(name, job, j.job.Stages, func(job compiled.Job) (*survey.Survey, error) {
		return j.lookWithTypes(ctx, job, name)
	})
	if err != nil && j.job.SharesSchema() && ctx.Err() == nil {
		err = fmt.Errorf("%w; --schema applies to every input, unless you name one: --schema NAME=FILE", err)
	}
	if err != nil {
		return query.Table{}, err
	}
	return j.addInput(ctx, name, s)
}

// surveyInput returns the survey of an input that some stages read. look makes it for the options of a job.
func surveyInput(name string, job compiled.Job, stages []model.StageSpec,
	look func(compiled.Job) (*survey.Survey, error)) (s *survey.Survey, err error) {
	if err = guard.Paths(&job); err == nil {
		s, err = look(job)
	}
	if err == nil && s.Nothing == "" {
		field := s.Schema.Input.JSONRows()
		if job.JSONRows == "" && field != "" && field != name && mentions(stages, field) {
			job.JSONRows = model.JSONRowsNone // a statement reads the list itself
			s, err = look(job)
		}
	}
	if err == nil && s.Nothing == "" {
		if types := narrowDecimals(s, stages); len(types) > 0 {
			job.AddTypes(types...)
			s, err = look(job)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("input %s: %w", name, err)
	}
	return s, nil
}

// addInput makes the files of a survey a table of the queries.
func (j *Queries) addInput(ctx context.Context, name string, s *survey.Survey) (_ query.Table, err error) {
	if cells := j.config.reading.cells[name]; len(cells) > 0 {
		if s, err = s.WithCells(ctx, cells); err != nil {
			return query.Table{}, err
		}
	}
	j.inputs[name] = s
	j.Notes = append(j.Notes, s.Notes...)
	path := filepath.Join(j.config.TempDir, fmt.Sprintf("input-%d.parquet", len(j.inputs)))
	if err := writeSchema(path, s.Schema.Columns, onlyGeo(s.Schema.KeyValue)); err != nil {
		return query.Table{}, err
	}
	return query.Table{Name: name, Schema: path, Rows: s.Schema.Input.Rows, Bytes: s.Schema.Input.Bytes}, nil
}

// writeSchema writes a Parquet file without rows.
func writeSchema(path string, sc *schema.Schema, kv metadata.KeyValueMetadata) error {
	footer, err := parquet.EncodeSchema(sc, kv)
	if err != nil {
		return err
	}
	const magic = "PAR1"
	var b bytes.Buffer
	b.WriteString(magic)
	b.Write(footer)
	b.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(footer))))
	b.WriteString(magic)
	return vfs.WriteFile(unsynced.FS{FS: vfs.OS}, path, b.Bytes())
}

// analyse finds out how a program can run, and returns its result as a table for later ones.
func (j *Queries) analyse(ctx context.Context, stage model.StageSpec, tables []query.Table,
	later []model.StageSpec) (query.Table, error) {
	s := &step{StageSpec: stage, tables: tables, later: later, fed: j.fedTables()}
	if len(stage.Input) > 0 {
		s.tables = nil
		for _, name := range stage.Input {
			i := slices.IndexFunc(tables, func(t query.Table) bool { return t.Name == name })
			if i < 0 {
				return query.Table{},
					model.Failf(model.ReasonUser, "stage %s reads %q, which is neither an input nor an earlier stage", stage.Name,
						name)
			}
			s.tables = append(s.tables, tables[i])
		}
	}
	if err := j.examine(ctx, s); err != nil {
		return query.Table{}, err
	}
	j.noteRenamed(s)
	steps, err := j.expand(ctx, s)
	if err != nil {
		return query.Table{}, err
	}
	j.steps, j.written = append(j.steps, steps...), append(j.written, s)
	return steps[len(steps)-1].table(), nil
}

// examine finds out how the program of a step can run.
func (j *Queries) examine(ctx context.Context, s *step) error {
	j.analysed++
	s.schema = filepath.Join(j.config.TempDir, fmt.Sprintf("stage-%d.parquet", j.analysed))
	if err := j.divide(ctx, s); err != nil {
		return model.Failf(model.ReasonUser, "%s%w", stagePrefix(j.job, s.StageSpec), err)
	}
	for _, u := range s.division.Tables {
		for _, t := range s.tables {
			if t.Name == u.Name {
				s.bytes += j.usedBytes(t, u.Columns)
				s.rows += t.Rows
				s.volume.add(j.volumeOf(t, u.Columns))
			}
		}
	}
	s.inPlace = j.copiesLittle(s)
	err := j.countGroups(ctx, s)
	if !s.fewGroups {
		j.results[s.schema] = s.volume
	}
	return err
}

// table returns the result of a step.
func (s *step) table() query.Table {
	return query.Table{Name: s.Name, Schema: s.schema, Select: s.result.read(), Rows: s.rows,
		Bytes: max(s.bytes, maxWholeToDivide+1)}
}

// divide finds out how a step can be divided, and writes the schema of its result.
func (j *Queries) divide(ctx context.Context, s *step) error {
	then := func(d *query.Division, run func(string) error) (err error) {
		s.division = d
		if err := cmp.Or(j.checkCase(s), j.checkByRow(s)); err != nil {
			return err
		}
		if d.Note != "" {
			j.note(model.CodeOneProcess.Note(d.Note))
		}
		if s.result, err = j.storeResult(s); err != nil {
			return err
		}
		if err := checkStorable(s); err != nil {
			return err
		}
		return writeResult(run, s.result, d.Query, s.schema)
	}
	if s.Exec != "" {
		d, err := divideCommand(s)
		if err != nil {
			return err
		}
		return then(d, j.config.runner(ctx, s.tables, s.schema))
	}
	whole, wholeToDivide := j.config.wholeBytes(s)
	_, err := query.Analyse(ctx, j.config.DuckDB, s.SQL, s.tables, query.Options{
		By: s.By, Whole: s.Whole, MaxWhole: whole, FallbackMaxWhole: wholeToDivide, Now: j.config.Now,
		TempDir: j.config.TempDir, One: j.oneTaskByTotals(s), Name: s.Name, Then: then,
		Files: resultFiles(s.schema), Fed: s.fed,
	})
	return err
}

// wholeBytes returns the limits of the tables that every task of a program reads. In tests, even small tables are
// divided.
func (c *Config) wholeBytes(s *step) (whole, wholeToDivide int64) {
	if c.TaskBytes == 0 {
		return maxWhole, maxWholeToDivide
	}
	var sum int64
	for _, t := range s.tables {
		if !t.Result {
			sum += t.Bytes
		}
	}
	if sum < testWhole/2 {
		return sum / 4, sum / 2
	}
	return testWhole, 2 * testWhole
}

// note adds a note, unless the job has it.
func (j *Queries) note(n model.Note) {
	j.Notes = lists.AppendNew(j.Notes, n)
}

// stagePrefix names a stage in an error, unless the job has only one.
func stagePrefix(job compiled.Job, s model.StageSpec) string {
	if len(job.Stages) == 1 {
		return ""
	}
	return "stage " + s.Name + ": "
}

// usedBytes returns the compressed size of some columns of a table.
func (j *Queries) usedBytes(t query.Table, columns []string) int64 {
	s := j.inputs[t.Name]
	if s == nil {
		return t.Bytes
	}
	var sum int64
	for i, n := range s.Schema.LeafBytes {
		if slices.Contains(columns, s.Schema.Columns.Column(i).ColumnPath()[0]) {
			sum += n
		}
	}
	return sum
}

// resultFiles are the files that DuckDB writes to find the schema in the file path: one without rows, and one with
// geometries.
func resultFiles(path string) []string { return []string{path + ".duckdb", path + ".geometries"} }

// runner returns a function for writeResult that executes statements on empty tables, each in a DuckDB process.
func (c *Config) runner(ctx context.Context, tables []query.Table, path string) func(statement string) error {
	l := duckdb.Limits{Threads: 1, TempDir: c.TempDir, Now: c.Now, Allowed: resultFiles(path)}
	var setup []string
	for _, t := range tables {
		l.Allowed = append(l.Allowed, t.Schema)
		setup = append(setup, t.Create())
	}
	return func(statement string) error {
		_, err := c.DuckDB.Run(ctx, l, setup, statement)
		return err
	}
}

// writeResult writes a file without rows that has the schema of a query's result. DuckDB writes it as the tasks will,
// except that it requires values in columns without nulls, which depends on the rows. LIMIT 0 prevents that it executes
// the query, which can read other rows than those of tables, such as those of range(). run executes a statement that
// may write the files of resultFiles.
func writeResult(run func(statement string) error, as stored, sql, path string) error {
	sql = as.write(sql)
	out := resultFiles(path)[0]
	if err := run("COPY (FROM " + duckdb.Query(sql) + " LIMIT 0) TO " + duckdb.Literal(out) +
		" (FORMAT parquet)"); err != nil {
		return err
	}
	written, err := parquet.Open(vfs.OS, out)
	if err != nil {
		return err
	}
	root := written.Schema().Root()
	fields := make(schema.FieldList, root.NumFields())
	for i := range fields {
		if fields[i], err = unify.Copy(root.Field(i), arrowparquet.Repetitions.Optional); err != nil {
			return errors.Join(err, written.Close())
		}
	}
	group, err := schema.NewGroupNode(root.Name(), arrowparquet.Repetitions.Required, fields, -1)
	if err = errors.Join(err, written.Close()); err != nil {
		return err
	}
	kv, err := geoOf(run, as.written(), resultFiles(path)[1])
	if err != nil {
		return err
	}
	return writeSchema(path, schema.NewSchema(group), kv)
}

// findReaders finds the readers of each result, and refuses inputs and stages that are not read.
func (j *Queries) findReaders() error {
	read := map[string]bool{}
	for i, s := range j.steps {
		for _, u := range s.division.Tables {
			read[u.Name] = true
			for _, earlier := range j.steps[:i] {
				if earlier.Name == u.Name {
					earlier.readers = append(earlier.readers, s)
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(j.job.Inputs)) {
		if !read[name] {
			return model.Failf(model.ReasonUser, "no query reads the input %s: remove it, or name it in the query", name)
		}
	}
	for _, s := range j.steps[:len(j.steps)-1] {
		if !read[s.Name] {
			return model.Failf(model.ReasonUser, "no later stage reads stage %s: only the last stage makes the output", s.Name)
		}
	}
	return nil
}

// codecOf returns the codec of the output. Parquet files get that of the inputs, unless the job or a table has one.
func codecOf(output *compiled.Job, inputs map[string]*survey.Survey) string {
	codecs := parquet.CodecUse{}
	for _, in := range inputs {
		codecs.AddAll(in.Schema.Input.Codecs)
	}
	writesParquet := output.Format == "" || output.Format == model.FormatParquet
	if output.Compression == "keep" && writesParquet && len(codecs) > 0 {
		return codecs.Most()
	}
	return output.Compression
}
