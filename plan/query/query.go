// Package query finds out how a SELECT can run on partitions of its tables, so that the rows of all partitions together
// are those that DuckDB returns for the whole tables.
//
// It executes no SQL on data. DuckDB binds and optimizes the query for empty tables, and the package follows the rows
// through this plan (type prover): an operator that brings rows together, such as GROUP BY or a join, is right on
// partitions if it compares the columns by which the tables are partitioned. Of all keys with which every operator is
// right, the one that moves the fewest bytes is chosen. If no columns are such a key, expressions are tried.
package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/duckdb"
)

// Table is a table that a query can read.
type Table struct {
	Name   string
	Schema string // absolute path of a Parquet file without rows that has the columns of the table
	Select string // list for SELECT that makes the columns from those of the file; empty if they are unchanged
	Rows   int64
	Bytes  int64
	Result bool // an earlier stage of the same query makes the table
}

// Create returns the statement that creates the table without rows.
func (t *Table) Create() string {
	return createEmpty(t.Name, "SELECT "+cmp.Or(t.Select, "*")+" FROM read_parquet("+duckdb.Literal(t.Schema)+")")
}

// createEmpty returns the statement that creates a table without rows that has the columns of a query.
func createEmpty(name, sql string) string {
	return "CREATE TABLE " + duckdb.Name(name) + " AS FROM " + duckdb.Query(sql) + " LIMIT 0"
}

// Options are decisions of the user, and what the tasks have in common.
type Options struct {
	// By is the key: names of columns, or TABLE.COLUMN. If it is empty, the key is found.
	By []string
	// Whole are names of tables that every task reads, whatever their size.
	Whole []string
	// MaxWhole limits the bytes of the tables that are chosen for that, together. 0 means that there are none.
	MaxWhole int64
	// FallbackMaxWhole replaces MaxWhole if the query cannot be divided otherwise.
	FallbackMaxWhole int64
	// Now and TimeZone are the settings with which the tasks run the query. Without Now, a query that reads the clock
	// cannot be divided.
	Now      time.Time
	TimeZone string
	// One is the reason why one task runs the query, if that is decided already.
	One string
	// Fed are the names of the tables of which each job has other rows. With them, Division.NotByRow is set.
	Fed []string
	// Name is the name of the query, for its stages. Without it, a query has no stages.
	Name string
	// TempDir is an existing directory for DuckDB.
	TempDir string
	// Then, if it is set, is called with the division before the DuckDB process of the analysis ends, so that the caller
	// needs no other one. run executes a statement on the tables without rows. It can write the files with the absolute
	// paths in Files.
	Then  func(d *Division, run func(statement string) error) error
	Files []string
}

// Division is how a query can run.
type Division struct {
	Tables []Use // those that the query reads
	// One is the reason why one task must read all tables. It is empty if the query can be divided.
	One string
	// NotByRow is the reason why the query may not treat each row of Options.Fed alone, as a clause such as "it has
	// DISTINCT". If it is empty, the results for any parts of these rows are together the result for all.
	NotByRow string
	// Conditions are those by which it drops such rows.
	Conditions []Condition
	// Query is the whole query for one task that reads all tables, also if the query can be divided.
	Query string
	// Task is the statement for each of several tasks. It is empty if the query cannot be divided. Its columns are those
	// that Last needs.
	Task string
	// TaskResult has the columns of Task.
	TaskResult []Column
	// Partial is another way, with more steps, for queries with aggregates; nil if there is none. It is better than the
	// fields above if there are many groups, but much fewer than rows.
	Partial *Partial
	// Stages is a better way for a query that cannot be divided, or only with a Router: several queries, each of which can
	// read the results of those before it. The last one has the result of the query. It is nil if no part of the query can
	// be a stage.
	Stages []Stage
	// Last is a statement for one last task on the table "result", which has the results of all tasks. It is empty if
	// their rows are the result.
	Last string
	// Ordered states that the query may define an order of its result.
	Ordered bool
	// KeepsRows states that the result has a row for each row of the only table.
	KeepsRows bool
	// Result has the columns of the whole query, with DuckDB's types.
	Result []Column
	// Renamed are those of them whose names the query repeats.
	Renamed []Renamed
	// Named has the lower-case names with which the query refers to columns. A * names none.
	Named map[string]bool
	// Spelled has its references to columns and fields as it spells them, such as {"events", "City"}. A table has its
	// own name in lower case, not its alias. A reference to a field of an expression begins with "".
	Spelled [][]string
	// Origins has an element for each column of Result; it is nil if DuckDB's plan does not show them.
	Origins []Origins
	// Sources are like Origins, but include the arguments of the functions that compute a column.
	Sources []Origins
	// Copies has an element for each column of Result. It and the next three fields are nil if DuckDB's plan does not
	// show them.
	Copies []Copy
	// Examined are the columns whose values the query does not only pass on.
	Examined Origins
	// Comparisons are the places where it sorts values or compares their order, and Compared has all their columns.
	Comparisons []Comparison
	Compared    Origins
	Why         []string // one line for each decision
	// Note is something that the user should know, or empty.
	Note string

	bound *operator // the plan before DuckDB optimizes it; nil if it cannot be read
}

// Use is how the tasks read a table.
type Use struct {
	Name string
	// Columns are the names of the columns that the query reads, in the order of the schema. At least one.
	Columns []string
	// Select is the list for SELECT that makes the table from a file that has only these columns: the query can name
	// others, whose values do not matter. It is empty if these are all.
	Select string
	// Filter is an SQL condition that all rows meet that the query needs; empty if it can need any.
	Filter string
	// Demands can say more than Filter. They are nil if the query reads the table in several places.
	Demands []Demand
	// By are the columns of the key. Rows with equal values must be in the same task. If the query is divided, and a table
	// has no key and is not whole, then each of its rows can be in any task, but only in one. With Key.Routed, a part can
	// be an expression instead of a name.
	By []string
	// Key is set if a Router can divide the tables. All divided tables have it then.
	Key *Key
	// As are the types to which the columns of the key are cast before they are hashed. The columns of all tables with the
	// same index have the same type.
	As []string
	// Whole states that every task reads all rows.
	Whole bool
	// Empty states that the query names the table and needs no row of it, as with WHERE false. The table must exist. Whole
	// is true, too.
	Empty bool
	// OnlyCounts states that the query needs only the number of rows, and no value of the one column in Columns.
	OnlyCounts bool
}

// Column is a column of a result.
type Column struct {
	Name, Type string
	// Collation is that of the texts in the column, such as nocase. Only the columns of Division.Result have it.
	Collation string
}

// Partial is a way to run a query that groups rows: tasks aggregate the rows that they have, the results are shuffled,
// and other tasks merge them. If no table has a key, map tasks can do the first step with the rows that they read, so
// that only results are shuffled.
type Partial struct {
	Tables []Use // for the first step
	// Map is the statement for each task of the first step.
	Map string
	// MapResult has the columns of Map.
	MapResult []Column
	// By are columns of its result. Rows with equal values, cast to the types in As, must be in the same task.
	By, As []string
	// Reduce is the statement for each task, on the table "partial", which has the results of the first step.
	Reduce string
	// ReduceResult has the columns of Reduce.
	ReduceResult []Column
	// Last is the statement for one last task on the table "result", which has the results of Reduce; empty if there is
	// none.
	Last string
}

// Analyse finds out how the query sql can run on the tables. Its error is a mistake in the query or in the options. If
// the mistake is one that DuckDB reports, the error contains its text and the position in sql.
func Analyse(ctx context.Context, db *duckdb.Program, sql string, tables []Table, o Options) (*Division, error) {
	a := newAnalysis(db, &request{sql: sql, tables: tables, options: o})
	if err := a.checkOptions(); err != nil {
		return nil, err
	}
	defer a.binder.close()
	if err := a.binder.start(ctx, keptOptimizers); err != nil {
		return nil, err
	}
	d, err := a.analyse(ctx)
	if err == nil {
		d.Renamed = a.renamed(d)
	}
	if err == nil && o.Then != nil {
		err = o.Then(d, func(statement string) error { return a.binder.execute(ctx, statement) })
	}
	return d, err
}

// analyse returns the division. The session has the tables.
func (a *analysis) analyse(ctx context.Context) (*Division, error) {
	if err := a.bind(); err != nil {
		return nil, err
	}
	if err := a.optimize(ctx); err != nil {
		return nil, err
	}
	return a.division()
}

// analysis is the state of a call of Analyse.
type analysis struct {
	*request
	binder  *binder
	dialect *dialect // nil until it is needed

	unchanged boundQuery
	original  *statement // the tree of the query; nil if the query can have no stages
	tree      *statement // the same, until optimize changes it to that of the task
	final     *final
	task      taskStatement
	from      []Column // of the FROM of the query; nil until they are needed

	routes    bool            // see chooser.routes
	confirmed map[string]bool // whether a formula has passed binder.bindsTo, by its table and its form

	oneTaskReason string // why the query cannot be divided, if that is known before keys are tried
	changing      string // a function of the query that returns other values in each process
	note          string // for Division.Note
}

// request has the arguments of Analyse.
type request struct {
	sql     string
	tables  []Table
	options Options
}

// boundQuery is what DuckDB reports about the unchanged query.
type boundQuery struct {
	columns   map[string][]Column // of each table
	result    []Column
	boundText string          // the plan before DuckDB optimizes it
	bound     *operator       // the same; nil if it cannot be read
	collated  bool            // the query or one of its tables has a collation
	named     map[string]bool // see Division.Named
	spelled   [][]string      // see Division.Spelled
	ordered   bool            // the query may define an order of its result
}

// taskStatement is the statement that each task runs.
type taskStatement struct {
	sql    string
	result []Column
	plan   *operator // optimized; while sql is empty, the plan of the query
}

func newAnalysis(db *duckdb.Program, r *request) *analysis {
	return &analysis{request: r, binder: &binder{db: db, request: r}, confirmed: map[string]bool{}}
}

// checkOptions refuses names of tables that do not exist.
func (r *request) checkOptions() error {
	for _, name := range r.options.Whole {
		if !slices.ContainsFunc(r.tables, func(t Table) bool { return t.Name == name }) {
			return fmt.Errorf("table %s is to be read by every task, but there is no table with this name", name)
		}
	}
	return nil
}
