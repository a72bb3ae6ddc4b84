package history

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
)

// Format is the value of Record.Format in the files of this version. Fields are added without changing it, and never
// renamed or given another meaning.
const Format = 1

// Kind is the kind of a job.
type Kind string

// The kinds of jobs.
const (
	KindRepartition Kind = "repartition"
	KindCompact     Kind = "compact"
	KindQuery       Kind = "query"
	KindDelete      Kind = "delete"
)

// Record is what is known about one job: what was planned, what it did, and where its time went. It has quantiles and
// the extremes of its tasks, not all tasks. A figure that the processes of the job do not report is absent.
type Record struct {
	Format int            `json:"format"`
	Job    model.JobID    `json:"id"`
	Name   string         `json:"name"`
	Kind   Kind           `json:"kind"`
	User   string         `json:"user,omitempty"` // who submitted the job, or started its command
	Host   string         `json:"host,omitempty"` // the machine that wrote the record
	Pool   string         `json:"pool,omitempty"`
	RunOf  model.JobID    `json:"run_of,omitempty"` // the schedule that began it, on a cluster
	State  model.JobState `json:"state"`
	Detail string         `json:"detail,omitempty"` // what an unfinished job waits for
	// Progress is not stored, because a history has only ended jobs.
	Progress model.JobProgress `json:"-"`

	Submitted time.Time `json:"submitted"`
	Started   time.Time `json:"started,omitzero"` // its first attempt
	Ended     time.Time `json:"ended,omitzero"`   // zero for an unfinished job

	// Cluster reports that the job ran on a cluster, and not in one process.
	Cluster bool `json:"cluster,omitempty"`
	// Command is the command line of a job that ran in one process.
	Command []string `json:"command,omitempty"`
	// Execution is the one that the user chose for a job in one process; "" for the default.
	Execution model.Execution `json:"execution,omitempty"`
	// Spec are the options of the job, with the keys of a job file.
	Spec model.JobSpec `json:"spec"`
	// Plan is nil if the job was not planned.
	Plan    *model.PlanFigures  `json:"plan,omitempty"`
	Stages  []model.StageStatus `json:"stages,omitempty"`
	Slowest []model.TaskStatus  `json:"slowest_tasks,omitempty"` // longest first
	// Largest are the largest partitions, largest first.
	Largest []model.PartitionStatus `json:"largest_partitions,omitempty"`
	// Failed is the task whose failure ended the job; nil if the job had another end.
	Failed *model.TaskStatus `json:"failed_task,omitempty"`
	// LostExecutors are those whose loss has cost the job work.
	LostExecutors []model.ExecutorID `json:"lost_executors,omitempty"`
	// Receipt and Failure are nil for an unfinished job. A job without a failure has succeeded.
	Receipt *model.Receipt `json:"receipt,omitempty"`
	Failure *model.Failure `json:"failure,omitempty"`
	// Shortened reports that long lists and texts were cut to keep the file small. Spec is then not complete.
	Shortened bool `json:"shortened,omitempty"`
}

// Of returns the record of a job in its present state, running or ended. The caller sets Host, Cluster, Command and
// Execution.
func Of(st model.JobStatus) Record {
	r := Record{
		Format: Format, Job: st.Job, Name: st.Name, Kind: kindOf(&st.Spec), User: st.User, Pool: st.Spec.Pool,
		State: st.State, Detail: st.Detail, Submitted: st.Submitted, Ended: st.Ended, Spec: st.Spec, Plan: st.Plan,
		Stages: st.Stages, Slowest: st.Slowest, Largest: st.Largest, Receipt: st.Receipt, Failure: st.Failure,
		RunOf: st.RunOf, Failed: st.Failed,
	}
	r.LostExecutors = st.LostExecutors
	if !st.State.Terminal() {
		r.Progress = st.Progress
	}
	if r.Spec.Key == st.Request { // the client has made it up, and the output does not store it
		r.Spec.Key = ""
	}
	r.dropArguments()
	if r.Receipt != nil {
		r.Started = r.Receipt.Started
	} else if len(r.Stages) > 0 {
		r.Started = r.Stages[0].Started
	}
	return r
}

// dropArguments leaves only the programs of the job's commands. It does not change what the record shares with the job.
func (r *Record) dropArguments() {
	r.Spec.Stages = slices.Clone(r.Spec.Stages)
	for i := range r.Spec.Stages {
		r.Spec.Stages[i].Exec = redact.Program(r.Spec.Stages[i].Exec)
	}
	if r.Command != nil {
		r.Command = redact.Arguments(r.Command)
	}
}

// RunsCommand reports whether the job runs a command of the shell. The record lacks its arguments.
func (r *Record) RunsCommand() bool {
	return slices.ContainsFunc(r.Command, redact.IsCommandFlag) ||
		slices.ContainsFunc(r.Spec.Stages, func(s model.StageSpec) bool { return s.Exec != "" })
}

func kindOf(s *model.JobSpec) Kind {
	switch {
	case len(s.Stages) > 0:
		return KindQuery
	case s.Mode == model.ModeCompact:
		return KindCompact
	case s.Mode == model.ModeDelete:
		return KindDelete
	}
	return KindRepartition
}

// Rewrites reports whether a stage of the job writes stored files again without some of their rows. In a job without
// programs, only that stage and those of passes have names.
func (r *Record) Rewrites(s *model.StageStatus) bool {
	return len(r.Spec.Stages) == 0 && s.Name != "" && s.Kind == model.TaskDirect
}

// InPass reports whether a stage belongs to one of several passes, each of which reads the whole input.
func (r *Record) InPass(s *model.StageStatus) bool {
	return len(r.Spec.Stages) == 0 && s.Name != "" && s.Kind != model.TaskDirect
}

// Planned returns when the first task of the job could begin; zero if that is not known. That can be before its first
// stage, because a record lacks the passes that were given up.
func (r *Record) Planned() time.Time {
	if len(r.Stages) == 0 {
		return time.Time{}
	}
	if !r.Started.IsZero() && r.Started.Before(r.Stages[0].Started) {
		return r.Started
	}
	return r.Stages[0].Started
}

// FilesWait is model.JobStatus.FilesWait.
func (r *Record) FilesWait() error {
	return (&model.JobStatus{State: r.State, Spec: r.Spec, Receipt: r.Receipt}).FilesWait()
}

// Summary is the line of a job in a list.
type Summary struct {
	Job       model.JobID    `json:"id"`
	Name      string         `json:"name"`
	Kind      Kind           `json:"kind"`
	User      string         `json:"user,omitempty"`
	Host      string         `json:"host,omitempty"`
	Pool      string         `json:"pool,omitempty"`
	RunOf     model.JobID    `json:"run_of,omitempty"`
	State     model.JobState `json:"state"`
	Submitted time.Time      `json:"submitted"`
	Started   time.Time      `json:"started,omitzero"`
	Ended     time.Time      `json:"ended,omitzero"`
	Out       string         `json:"out"`
	RowsIn    int64          `json:"rows_in"`
	RowsOut   int64          `json:"rows_out"`
	BytesIn   int64          `json:"bytes_in"`
	BytesOut  int64          `json:"bytes_out"`
	FilesOut  int64          `json:"files_out"`
	Retries   int            `json:"retries,omitempty"`
	Spills    int            `json:"spills,omitempty"`
	Error     string         `json:"error,omitempty"` // the beginning of the message of a failed job
	// FilesWait states that the job has succeeded, but has left files which need a person.
	FilesWait bool `json:"files_wait,omitempty"`
	// Changes is that of the receipt.
	Changes *model.RowChanges `json:"changes,omitempty"`
}

// maxSummaryText limits the texts of a summary.
const maxSummaryText = 300

// Summary returns the line of the job in a list. For an unfinished job the rows and bytes are those so far.
func (r *Record) Summary() Summary {
	s := Summary{
		Job: r.Job, Name: cut(r.Name, maxSummaryText), Kind: r.Kind, User: r.User, Host: r.Host, Pool: r.Pool,
		State: r.State, Submitted: r.Submitted, Started: r.Started, Ended: r.Ended, Out: cut(r.Spec.Out, maxSummaryText),
		RunOf: r.RunOf, FilesWait: r.FilesWait() != nil,
	}
	if r.Failure != nil {
		s.Error = cut(cmp.Or(r.Failure.Message, string(r.Failure.Reason)), maxSummaryText)
	}
	if c := r.Receipt; c != nil {
		s.RowsIn, s.RowsOut = c.RowsIn, c.RowsOut
		s.BytesIn, s.BytesOut = c.BytesIn, c.BytesOut
		s.FilesOut = c.FilesOut
		s.Retries = c.Retries
		s.Spills = c.Spills
		s.Changes = c.Changes
		return s
	}
	for i := range r.Stages {
		g := &r.Stages[i]
		if i == 0 || r.Rewrites(g) {
			s.RowsIn += g.Rows
			s.BytesIn += g.Bytes
		}
		if g.Kind != model.TaskMap { // it writes files, with or without a shuffle before it
			s.RowsOut += g.Rows
			s.FilesOut += g.Files
		}
		if g.Kind == model.TaskReduce { // other tasks report the bytes that they read
			s.BytesOut += g.Bytes
		}
	}
	return s
}

// marshal returns JSON without the secrets of URLs, which the options, the name and the command line of a job can have.
func marshal(v any) ([]byte, error) {
	b, err := json.Marshal(v)
	return []byte(redact.URLs(string(b))), err
}

// encode returns the content of a job's file, with at most maxRecordBytes.
func encode(r *Record) ([]byte, error) {
	b, err := marshal(r)
	for _, l := range limits {
		if err != nil || len(b) < maxRecordBytes {
			break
		}
		var short Record // shares nothing with r, which other goroutines may read
		if err = json.Unmarshal(b, &short); err == nil {
			l.apply(&short)
			short.Shortened = true
			b, err = marshal(&short)
		}
	}
	return append(b, '\n'), err
}
