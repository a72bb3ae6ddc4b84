package model

import "time"

// FigureKind states how reliable a figure is.
type FigureKind string

// The kinds of figures.
const (
	FigureExact      FigureKind = "exact"
	FigureEstimate   FigureKind = "estimate"
	FigureUpperBound FigureKind = "upper_bound"
)

// Figure is a number of a plan.
type Figure struct {
	Value int64      `json:"value"`
	Kind  FigureKind `json:"kind"`
}

// PlanFigures are what the plan of a job expects. A figure that the plan does not have is nil.
type PlanFigures struct {
	FilesIn      *Figure `json:"files_in,omitempty"`
	RowsIn       *Figure `json:"rows_in,omitempty"`
	BytesIn      *Figure `json:"bytes_in,omitempty"`
	Partitions   *Figure `json:"partitions,omitempty"` // different directories, or numbers
	ShuffleBytes *Figure `json:"shuffle_bytes,omitempty"`
	FilesOut     *Figure `json:"files_out,omitempty"`
	BytesOut     *Figure `json:"bytes_out,omitempty"`
	// InputFormat and InputCodec, such as csv and gzip, are those of more than half of the input's bytes; else empty.
	InputFormat Format `json:"input_format,omitempty"`
	InputCodec  string `json:"input_codec,omitempty"`
}

// Quantiles describe how a figure is distributed.
type Quantiles struct {
	Min    float64 `json:"min"`
	Median float64 `json:"median"`
	P90    float64 `json:"p90"`
	Max    float64 `json:"max"`
}

// WorkTime is how attempts spent their time, in seconds. The parts of one attempt add up to its duration. Times of
// several attempts are added, so the sum can be longer than the job.
type WorkTime struct {
	Reading   float64 `json:"reading"`             // loading and decoding input files
	Shuffling float64 `json:"shuffling"`           // partitioning and encoding rows, and writing them to scratch
	Writing   float64 `json:"writing"`             // merging, assembling and storing output files
	Waiting   float64 `json:"waiting"`             // for the map outputs of other tasks, or for rows of another program
	Computing float64 `json:"computing,omitempty"` // in queries and commands
}

// Add adds the times of o.
func (w *WorkTime) Add(o WorkTime) {
	w.Reading += o.Reading
	w.Shuffling += o.Shuffling
	w.Writing += o.Writing
	w.Waiting += o.Waiting
	w.Computing += o.Computing
}

// Total returns the sum of all parts.
func (w WorkTime) Total() float64 {
	return w.Reading + w.Shuffling + w.Writing + w.Waiting + w.Computing
}

// TaskStatus describes one task.
type TaskStatus struct {
	Stage    int        `json:"stage"`
	Task     int        `json:"task"`
	Executor ExecutorID `json:"executor"`
	Running  bool       `json:"running,omitempty"` // it runs, or ran when the job stopped; Seconds is its time so far
	Attempts int        `json:"attempts"`
	Seconds  float64    `json:"seconds"` // of its longest attempt that finished or runs
	Rows     int64      `json:"rows"`
	Bytes    int64      `json:"bytes"`
	Spills   int        `json:"spills,omitempty"`
}

// PartitionStatus is the size of one partition.
type PartitionStatus struct {
	Stage int    `json:"stage"`
	Value string `json:"value"` // its directory, such as type=push; or its number; or both: "type=push, 7"
	Rows  int64  `json:"rows"`
	Bytes int64  `json:"bytes"`
	// Share is the part of the rows of all partitions of its stage.
	Share float64 `json:"share"`
}

// Limits of the lists in a JobStatus.
const (
	MaxSlowestTasks      = 20
	MaxLargestPartitions = 20
)

// Fraction returns the finished part of a stage: of its rows if their number is known, else of its tasks.
func (s *StageStatus) Fraction() float64 {
	switch {
	case s.Tasks > 0 && s.Done >= s.Tasks:
		return 1
	case s.RowsGoal > 0:
		return min(float64(s.Rows)/float64(s.RowsGoal), 1)
	case s.Tasks > 0:
		return float64(s.Done) / float64(s.Tasks)
	}
	return 0
}

// Left estimates the remaining time of a running stage. It reports false in the first second, and before 2 % of the
// stage are done.
func (s *StageStatus) Left(now time.Time) (time.Duration, bool) {
	const least = 0.02
	f := s.Fraction()
	worked := now.Sub(s.Started)
	if s.Started.IsZero() || f < least || f >= 1 || worked < time.Second {
		return 0, false
	}
	return time.Duration(float64(worked) * (1 - f) / f), true
}
