package query

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/plan/query/drawnsql"
)

const (
	// queriesPerSeed is the number of queries that run on the same tables.
	queriesPerSeed = 50
	randomTasks    = 3
)

var (
	numQueries = flag.Uint64("queries", 100, "the number of queries of TestRandomQueries and TestRandomKeys")
	firstQuery = flag.Uint64("seed", 0, "the seed of the first one")
)

// TestRandomQueries compares the answers to random queries, computed in parts, with those that DuckDB gives for the
// whole tables.
func TestRandomQueries(t *testing.T) {
	testpart.Only(t, "e2e")
	compareRandom(t, false)
}

// TestRandomKeys is TestRandomQueries for those in which some rows get a route: by a computed key, or because their key
// is null or frequent.
func TestRandomKeys(t *testing.T) {
	testpart.Only(t, "e2e")
	compareRandom(t, true)
}

func compareRandom(t *testing.T, onlyRouted bool) {
	n, first := *numQueries, *firstQuery
	db := duckdbtest.Program(t)
	c := counts{routed: map[string]*atomic.Uint64{}}
	for _, way := range waysOfRouting {
		c.routed[way] = new(atomic.Uint64)
	}
	t.Run("seed", func(t *testing.T) {
		for i := uint64(0); i*queriesPerSeed < n; i++ {
			t.Run(strconv.FormatUint(first+i, 10), func(t *testing.T) {
				t.Parallel()
				b := &bench{t: t, db: db, dir: t.TempDir(), counts: &c, onlyRouted: onlyRouted}
				defer b.close()
				b.compareAll(first+i, min(queriesPerSeed, n-i*queriesPerSeed))
			})
		}
	})
	t.Logf("%d queries: %d ran divided (%d with merged results, %d in stages), and %d returned rows; "+
		"DuckDB refused %d others", c.compared.Load(), c.divided.Load(), c.merged.Load(), c.staged.Load(),
		c.withRows.Load(), c.refused.Load())
	for _, way := range waysOfRouting {
		t.Logf("%d with %s", c.routed[way].Load(), way)
		if onlyRouted && c.routed[way].Load() < n/20 {
			t.Errorf("too few queries ran with %s", way)
		}
	}
	if c.compared.Load() < n || 2*c.divided.Load() < n || 2*c.withRows.Load() < n {
		t.Errorf("want %d queries, of which at least half run divided and return rows", n)
	}
}

// counts are numbers of queries.
type counts struct {
	compared, refused, withRows, divided, merged, staged atomic.Uint64

	routed map[string]*atomic.Uint64
}

const (
	withComputed  = "a computed key"
	withWitnesses = "witnesses for IN"
	withNulls     = "null keys in any task"
	withSlices    = "sliced keys"
)

var waysOfRouting = []string{withComputed, withWitnesses, withNulls, withSlices}

// bench analyses and runs queries in two DuckDB processes, because a process for each would take most of the time. As
// in a job, rows pass from one step to the next in Parquet files.
type bench struct {
	t          *testing.T
	db         *duckdb.Program
	dir        string
	counts     *counts
	onlyRouted bool // other queries do not count

	setup      []string // makes the tables
	tables     []Table
	rows       map[string]string // the statement that reads each table, also those of stages
	routedRows map[string]string // the same with their routes
	runner     *duckdb.Session   // nil after an error
	analyser   *binder           // has the session for the analysis; nil after an error
	files      []string          // of the current query
	numFiles   int
}

var randomNow = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func (b *bench) close() {
	if b.runner != nil {
		b.runner.Close()
	}
	if b.analyser != nil {
		b.analyser.close()
	}
	b.runner, b.analyser = nil, nil
}

// compareAll makes the tables of a seed, and compares n queries that DuckDB accepts.
func (b *bench) compareAll(seed, n uint64) {
	source := rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // repeatable
	b.rows, b.routedRows = map[string]string{}, map[string]string{}
	setup := "CREATE SCHEMA data"
	for _, name := range []string{"a", "b", "c"} {
		path := filepath.Join(b.dir, name+".parquet")
		rows := (&drawnsql.Drawer{Rand: source}).Table()
		b.tables = append(b.tables, Table{Name: name, Schema: path, Rows: 1})
		b.rows[name] = "FROM data." + name
		setup += "; CREATE TABLE data." + name + " AS " + rows + "; COPY data." + name + " TO " + duckdb.Literal(path)
	}
	b.setup = []string{setup}
	for tries := 5 * n; n > 0 && tries > 0; tries-- {
		r := &drawnsql.Drawer{Rand: source}
		draw := r.Nested
		if b.onlyRouted {
			draw = r.Keyed
		}
		sql := draw()
		accepted, err := b.compare(r, sql)
		if err != nil {
			b.t.Errorf("%s\n%v", sql, err)
		}
		if accepted {
			n--
		}
	}
}

// run returns the rows of a statement as JSON.
func (b *bench) run(statement string) (rows []byte, err error) {
	if b.runner == nil {
		l := duckdb.Limits{Threads: 1, Writable: b.dir, Now: randomNow}
		if b.runner, err = b.db.Start(b.t.Context(), l, b.setup); err != nil {
			b.t.Fatal(err)
		}
	}
	if rows, err = b.runner.Rows(statement); err != nil {
		b.runner.Close()
		b.runner = nil
	}
	return rows, err
}

// analyse does what Analyse does. tables are those of the bench, and then results of stages.
func (b *bench) analyse(s Stage, tables []Table, o Options) (*Division, error) {
	if b.analyser == nil {
		b.analyser = &binder{db: b.db, request: &request{tables: b.tables, options: Options{Now: randomNow}}}
		if err := b.analyser.start(b.t.Context(), keptOptimizers); err != nil {
			b.t.Fatal(err)
		}
	}
	o.Name, o.Now = s.Name, randomNow
	a := newAnalysis(b.db, &request{sql: s.SQL, tables: tables, options: o})
	a.binder.session = b.analyser.session
	setup := "BEGIN"
	for _, t := range tables[len(b.tables):] {
		setup += "; " + createEmpty(t.Name, "SELECT "+t.Select)
	}
	if err := a.binder.execute(b.t.Context(), setup); err != nil {
		b.t.Fatal(err)
	}
	d, err := a.analyse(b.t.Context())
	if a.binder.ended || a.binder.session != b.analyser.session || a.binder.execute(b.t.Context(), "ROLLBACK") != nil {
		a.binder.close()
		b.analyser = nil
	}
	return d, err
}

// compare returns an error if a way to compute a query gives another answer than DuckDB. accepted is false if DuckDB
// has no answer, or if the query does not count.
func (b *bench) compare(r *drawnsql.Drawer, sql string) (accepted bool, err error) {
	c := b.counts
	defer b.removeFiles()
	tables := slices.Clone(b.tables)
	var all []Use
	for i := range tables {
		tables[i].Bytes = 1 << r.IntN(12)
		all = append(all, Use{Name: tables[i].Name, Columns: []string{"*"}, Whole: true})
	}
	want, err := b.answer(b.task(all, sql, 0), r.Collated)
	if err != nil {
		b.t.Logf("DuckDB refuses %s: %v", sql, err)
		c.refused.Add(1)
		return false, nil
	}
	j := &randomJob{bench: b, options: Options{MaxWhole: []int64{0, 0, 100, 1 << 20}[r.IntN(4)]}, random: r,
		routed: map[string]bool{}}
	if b.onlyRouted {
		j.options.MaxWhole = min(j.options.MaxWhole, 16)
	}
	d, ways, err := j.divisions(Stage{Name: "q", SQL: sql}, tables)
	if err != nil {
		return true, fmt.Errorf("%w\n%s", err, j.log.String())
	}
	ordered := strings.Contains(d.Last, " ORDER BY ") && r.Ordered
	for _, way := range ways {
		got, err := b.answer(way, r.Collated)
		if err != nil {
			return true, fmt.Errorf("%w\n%s", err, j.log.String())
		}
		if !got.equal(want, ordered) {
			return true, fmt.Errorf("%s\ngot  %v\nwant %v", j.log.String(), got, want)
		}
	}
	if b.onlyRouted && !slices.ContainsFunc(waysOfRouting, func(way string) bool { return j.routed[way] }) {
		return false, nil
	}
	c.compared.Add(1)
	for counter, is := range map[*atomic.Uint64]bool{&c.withRows: len(want.Rows) > 0, &c.divided: j.divided,
		&c.merged: j.merged, &c.staged: j.divided && d.Stages != nil} {
		if is {
			counter.Add(1)
		}
	}
	for way, is := range j.routed {
		if is {
			c.routed[way].Add(1)
		}
	}
	return true, nil
}

func (b *bench) removeFiles() {
	for _, path := range b.files {
		if err := os.RemoveAll(path); err != nil {
			b.t.Error(err)
		}
	}
	b.files = nil
}

// answer is the result of a query as texts. Type has the names and types of the columns.
type answer struct {
	Type string
	Rows []string
}

// answer runs a statement. With collated, its texts are compared without case: any text of a group can stand for it.
func (b *bench) answer(sql string, collated bool) (answer, error) {
	out, err := b.run(`SELECT typeof(first(r)) AS "Type", list(r::VARCHAR) AS "Rows" FROM ` + duckdb.Query(sql) + " r")
	var list []answer
	if err == nil {
		err = json.Unmarshal(out, &list)
	}
	if err != nil {
		return answer{}, err
	}
	for i := 0; collated && i < len(list[0].Rows); i++ {
		list[0].Rows[i] = strings.ToLower(list[0].Rows[i])
	}
	return list[0], nil
}

func (a answer) equal(b answer, ordered bool) bool {
	if !ordered {
		a.Rows, b.Rows = slices.Sorted(slices.Values(a.Rows)), slices.Sorted(slices.Values(b.Rows))
	}
	return a.Type == b.Type && slices.Equal(a.Rows, b.Rows)
}

// task returns a statement for the rows that one task returns.
func (b *bench) task(tables []Use, sql string, n int) string {
	var with []string
	for _, u := range tables {
		var key []string
		for i, name := range u.By {
			key = append(key, "CAST("+duckdb.Name(name)+" AS "+u.As[i]+")")
		}
		condition := cmp.Or(u.Filter, "true")
		if !u.Whole {
			condition += fmt.Sprintf(" AND hash(%s) %% %d = %d", cmp.Or(strings.Join(key, ", "), "r"), randomTasks, n)
		} else if u.Empty {
			condition = "false"
		}
		rows := b.rows[u.Name]
		if len(u.By) == 1 && strings.HasPrefix(u.By[0], "__sluice_route") {
			rows = b.routedRows[u.Name]
		}
		with = append(with, fmt.Sprintf("%s AS MATERIALIZED (SELECT %s FROM (SELECT %s FROM (%s) r WHERE %s))", u.Name,
			cmp.Or(u.Select, "*"), nameList(u.Columns), rows, condition))
	}
	if with == nil {
		return sql
	}
	return "WITH " + strings.Join(with, ", ") + " FROM " + duckdb.Query(sql)
}

// tasks returns a statement for the rows of all tasks.
func (j *randomJob) tasks(tables []Use, sql string) (_ string, err error) {
	if finer := Finer(tables); finer != nil && !j.random.Rarely(4) {
		tables = finer
	}
	if i := slices.IndexFunc(tables, func(u Use) bool { return u.Key != nil }); i >= 0 {
		if tables[i].Key.Routed || !j.random.Rarely(4) {
			if tables, sql, err = j.route(tables, sql); err != nil {
				return "", err
			}
		}
	}
	list := make([]string, randomTasks)
	for n := range list {
		list[n] = "(" + j.task(tables, sql, n) + ")"
	}
	return strings.Join(list, " UNION ALL "), nil
}

// route gives routes to the divided tables, each in two parts as in two map tasks. It returns how the tasks read them,
// and their statement.
func (j *randomJob) route(tables []Use, sql string) ([]Use, string, error) {
	r := &Router{Tables: tables}
	if err := j.chooseFrequent(r); err != nil {
		return nil, "", err
	}
	fmt.Fprintf(&j.log, "sliced in %s: %v\n", r.Sliced, r.Frequent)
	routed := slices.Clone(tables)
	for i := range tables {
		u := &tables[i]
		if u.Key == nil {
			continue
		}
		part := func(n int) string {
			return "FROM " + duckdb.Query(r.Rows(u, fmt.Sprintf("FROM (%s) r WHERE hash(r) %% 2 = %d", j.rows[u.Name], n)))
		}
		stored := "routed " + u.Name
		if err := j.store(stored, part(0)+" UNION ALL "+part(1), r.Columns(u)); err != nil {
			return nil, "", err
		}
		routed[i] = Use{Columns: []string{"*"}, By: []string{r.Column()}, As: []string{RouteType}}
		routed[i].Name, routed[i].Select = r.Table(u, func(c Column) string { return duckdb.Name(c.Name) })
		j.routedRows[routed[i].Name] = j.rows[stored]
		j.routed[withComputed] = j.routed[withComputed] || !slices.Equal(u.By, u.Key.Reads)
		j.routed[withWitnesses] = j.routed[withWitnesses] || u.Key.witnessed
		j.routed[withNulls] = j.routed[withNulls] || u.Key.NullsAnywhere
	}
	return routed, r.Task(sql), nil
}

// chooseFrequent slices the most frequent keys of some table that permits it.
func (j *randomJob) chooseFrequent(r *Router) error {
	sliceable := lists.Filter(r.Tables, func(u Use) bool { return u.Key != nil && u.Key.Sliceable })
	if len(sliceable) == 0 {
		return nil
	}
	u := sliceable[j.random.IntN(len(sliceable))]
	count := u.Key.CountRoutes(j.rows[u.Name], 1, 1+j.random.IntN(4))
	out, err := j.run("SELECT list(route) FILTER (route IS NOT NULL) AS routes FROM " + duckdb.Query(count))
	var found []struct{ Routes []int32 }
	if err == nil {
		err = json.Unmarshal(out, &found)
	}
	if err != nil {
		return err
	}
	r.Sliced = u.Name
	for _, route := range found[0].Routes {
		r.Frequent = append(r.Frequent, Frequent{Route: route, Slices: 2 + j.random.IntN(5)})
		j.routed[withSlices] = true
	}
	return nil
}

// store makes the rows of a statement a table, in another order.
func (b *bench) store(name, sql string, columns []Column) error {
	b.numFiles++
	path := filepath.Join(b.dir, fmt.Sprintf("result-%d.parquet", b.numFiles))
	b.files = append(b.files, path)
	var list []string
	for _, c := range columns {
		list = append(list, fmt.Sprintf("CAST(%s AS %s) AS %[1]s", duckdb.Name(c.Name), c.Type))
	}
	b.rows[name] = "SELECT " + strings.Join(list, ", ") + " FROM read_parquet(" + duckdb.Literal(path) + ")"
	_, err := b.run("COPY (FROM " + duckdb.Query(sql) + " r ORDER BY hash(r)) TO " + duckdb.Literal(path) +
		"; SELECT 1 AS done")
	return err
}

// randomJob runs the steps of one query.
type randomJob struct {
	*bench
	options         Options
	divided, merged bool            // some step is
	routed          map[string]bool // waysOfRouting
	random          *drawnsql.Drawer
	log             strings.Builder
}

// ways runs all steps of a query but the last one. It returns a statement for the result of each way to run it.
func (j *randomJob) divisions(s Stage, tables []Table) (*Division, []string, error) {
	d, err := j.analyse(s, tables, j.options)
	if err != nil {
		return nil, nil, err
	}
	fmt.Fprintf(&j.log, "stage %s\n%s\n", s.Name, describe(d))
	if d.Stages != nil && (d.One != "" || j.random.Rarely(2)) {
		ways, err := j.stages(d.Stages, tables)
		return d, ways, err
	}
	if d.One != "" {
		return d, []string{j.task(d.Tables, d.Query, 0)}, nil
	}
	j.divided = true
	j.merged = j.merged || d.Partial != nil || strings.Contains(d.Last, "WITH merged")
	way, err := j.end(d.Tables, d.Task, d.TaskResult, d.Last)
	p := d.Partial
	if err != nil || p == nil {
		return d, []string{way}, err
	}
	first, err := j.tasks(p.Tables, p.Map)
	if err == nil {
		err = j.store("partial", first, p.MapResult)
	}
	if err != nil {
		return nil, nil, err
	}
	partial := []Use{{Name: "partial", Columns: []string{"*"}, By: p.By, As: p.As}}
	other, err := j.end(partial, p.Reduce, p.ReduceResult, p.Last)
	return d, []string{way, other}, err
}

// end returns a statement for the result of the last task, if there is one, on the rows of the others.
func (j *randomJob) end(tables []Use, task string, columns []Column, last string) (string, error) {
	rows, err := j.tasks(tables, task)
	if last == "" || err != nil {
		return rows, err
	}
	err = j.store("result", rows, columns)
	return "WITH result AS (" + j.rows["result"] + ") FROM " + duckdb.Query(last), err
}

// stages runs all stages but the last one, and returns the ways to run that.
func (j *randomJob) stages(stages []Stage, tables []Table) ([]string, error) {
	for _, s := range stages[:len(stages)-1] {
		d, ways, err := j.divisions(s, tables)
		if err == nil {
			err = j.store(s.Name, ways[j.numFiles%len(ways)], d.Result)
		}
		if err != nil {
			return nil, err
		}
		var list []string
		for _, c := range d.Result {
			list = append(list, "NULL::"+c.Type+" AS "+duckdb.Name(c.Name))
		}
		result := Table{Name: s.Name, Select: strings.Join(list, ", "), Rows: 1, Bytes: 1 << 40, Result: !s.Rows}
		tables = append(slices.Clip(tables), result)
	}
	_, ways, err := j.divisions(stages[len(stages)-1], tables)
	return ways, err
}
