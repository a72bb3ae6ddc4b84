package model

import "time"

// Stage is a step of a job that runs programs. The tasks of a stage read splits of a dataset, or the shuffles of
// earlier stages, run the program on their rows, and write a shuffle. Only the tasks of the last stage write files.
//
// A job without programs has no list of stages: they follow from its JobConf.
type Stage struct {
	// Name is for plans, progress and error messages.
	Name string `json:"name"`
	// Needs are the numbers of the earlier stages whose shuffles the tasks read, ascending. Each task reads the same range
	// of buckets of all of them. It is empty if the tasks read splits.
	Needs []int `json:"needs,omitempty"`
	// Splits is the number of the job's splits that the stage reads, one in each task. The stages without Needs divide the
	// splits of the job among them, in the order of the stages.
	Splits int `json:"splits,omitempty"`
	// TaskBytes limits the bytes that a task of a stage with Needs reads, except that a bucket is never divided. 0 means
	// Conf.TargetFileBytes.
	TaskBytes int64 `json:"task_bytes,omitempty"`
	// ResultBytes estimates the map outputs of a stage with a program.
	ResultBytes int64 `json:"result_bytes,omitempty"`
	// Program runs on the rows of a task before they are partitioned. Without one, the rows do not change.
	Program *Program `json:"program,omitempty"`
	// Conf is the configuration of the stage's tasks. Its InputSchema is the schema of the rows that are partitioned: the
	// result of the program, if there is one. Job, UUID, Out, StagingDir and ShareToken are empty here, and those of the
	// job in an assignment.
	Conf JobConf `json:"conf"`
}

// Program computes new rows from the rows of a task. Exactly one of SQL and Command is set.
type Program struct {
	// SQL is one SELECT statement for DuckDB.
	SQL string `json:"sql,omitempty"`
	// AnyOrder states that the order of the rows that SQL returns has no meaning.
	AnyOrder bool `json:"any_order,omitempty"`
	// Tentative states that the plan has chosen one task for SQL, and that another plan may divide it; see Outgrown.
	Tentative bool `json:"tentative,omitempty"`
	// Undivided is the reason why one task runs SQL on all rows; empty if there can be several.
	Undivided string `json:"undivided,omitempty"`
	// Command is run by a shell. It reads the tables as Arrow streams, and writes an Arrow stream.
	Command string `json:"command,omitempty"`
	// Result is the schema of the rows that the program returns, encoded like JobConf.InputSchema. It is set if they are
	// converted, because InputSchema has the types of a dataset, or of the columns that SQL passes on.
	Result []byte `json:"result,omitempty"`
	// ArrowSchema is Reading.ArrowSchema for the rows that SQL returns. That of the stage may describe its split.
	ArrowSchema []byte `json:"arrow_schema,omitempty"`

	// Reads are the tables of the rows that a task reads: one for each stage in Needs, in their order, or one for the
	// split. It is empty if the program reads only Tables.
	Reads []ProgramTable `json:"reads,omitempty"`
	// Tables are datasets that every task reads completely.
	Tables []WholeTable `json:"tables,omitempty"`

	// Now and TimeZone are the same in all tasks, so that functions such as now() return one value.
	Now      time.Time `json:"now"`
	TimeZone string    `json:"time_zone,omitempty"`
}

// ProgramTable is a table of a program.
type ProgramTable struct {
	Name string `json:"name"`
	// Schema is the schema of the rows, encoded like JobConf.InputSchema. Types that Parquet lacks keep their Parquet
	// representation.
	Schema []byte `json:"schema,omitempty"`
	// Select is the list of a SELECT that makes the table from its rows; empty means all columns. Rows contain only the
	// columns whose values matter, and the program can name others.
	Select string `json:"select,omitempty"`
	// Route is an SQL expression on the columns of Schema. The program is right on any parts of the task's tables in which
	// the rows with equal values of it stay together. Empty means that it needs all rows.
	Route string `json:"route,omitempty"`
	// Checks must hold for its rows before a query reads them.
	Checks []ValueCheck `json:"checks,omitempty"`
}

// ValueCheck is something that the plan of a query has concluded from a sample of a leaf, and that tasks verify for all
// its values: either that no time has nanoseconds, or that no text is a time in an unexpected form.
type ValueCheck struct {
	// Leaf is its path, as package declared spells it.
	Leaf string `json:"leaf"`
	// Forms are the expected results of filter.TimeForm. If there are none, the leaf has INT96 or nanoseconds of the day.
	Forms []string `json:"forms,omitempty"`
	// WithDate and WithClock are those of filter.TimeCount.
	WithDate  bool `json:"with_date,omitempty"`
	WithClock bool `json:"with_clock,omitempty"`
	// Subject names the leaf in the failure, and Advice says what helps. Type is Failure.Type.
	Subject string `json:"subject"`
	Advice  string `json:"advice"`
	Type    string `json:"type,omitempty"`
}

// WholeTable is a dataset that is small enough for every task, or the whole input of a job with one task.
type WholeTable struct {
	Name string `json:"name"`
	// Conf describes how the files are read, as Stage.Conf does for splits.
	Conf   JobConf `json:"conf"`
	Splits []Split `json:"splits"`
	// Select and Checks are those of ProgramTable.
	Select string       `json:"select,omitempty"`
	Checks []ValueCheck `json:"checks,omitempty"`
}

// ReadStage is an earlier stage whose shuffle a program reads, with the configuration of its tasks.
type ReadStage struct {
	Stage int
	Conf  JobConf
}
