package model

import (
	"fmt"
	"strconv"
	"strings"
)

// JobID identifies a job. Ids sort by the time of submission. They consist of letters, digits and '-', so that they can
// be used in file names and URLs.
type JobID string

// Valid reports whether the id can be used as a path element.
func (j JobID) Valid() bool {
	if j == "" || len(j) > 64 {
		return false
	}
	for _, c := range string(j) {
		switch {
		case c >= '0' && c <= '9', c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c == '-':
		default:
			return false
		}
	}
	return true
}

// StageID names one stage of a job; stages are numbered from 0 in the order of their edges.
type StageID struct {
	Job   JobID
	Stage int
}

func (s StageID) String() string { return string(s.Job) + "." + strconv.Itoa(s.Stage) }

// TaskID names one task of a stage.
type TaskID struct {
	Job   JobID
	Stage int
	Index int
}

// StageID returns the stage the task belongs to.
func (t TaskID) StageID() StageID { return StageID{Job: t.Job, Stage: t.Stage} }

func (t TaskID) String() string {
	return string(t.Job) + "." + strconv.Itoa(t.Stage) + "." + strconv.Itoa(t.Index)
}

// AttemptID identifies an attempt to run a task. Numbers start at 0 and are never reused, so that the files of an
// attempt can be named after it.
type AttemptID struct {
	Task   TaskID
	Number int
}

// String returns the id as it is used in map keys, logs and file names.
func (a AttemptID) String() string { return a.Task.String() + "." + strconv.Itoa(a.Number) }

// ParseAttemptID reads what AttemptID.String wrote.
func ParseAttemptID(s string) (AttemptID, error) {
	parts := strings.Split(s, ".")
	if len(parts) != 4 || !JobID(parts[0]).Valid() {
		return AttemptID{}, fmt.Errorf("attempt id %q: want JOB.STAGE.TASK.NUMBER", s)
	}
	var n [3]int
	for i, p := range parts[1:] {
		v, err := strconv.ParseUint(p, 10, 31)
		if err != nil {
			return AttemptID{}, fmt.Errorf("attempt id %q: %w", s, err)
		}
		n[i] = int(v)
	}
	return AttemptID{Task: TaskID{Job: JobID(parts[0]), Stage: n[0], Index: n[1]}, Number: n[2]}, nil
}

// ExecutorID identifies an executor process. The process chooses it and keeps it when it registers again.
type ExecutorID string

// Incarnation is one registration of an executor with a coordinator. It ends when the lease expires. The process then
// registers again, gets the next number, and reports the map outputs on its disk.
type Incarnation struct {
	Executor ExecutorID
	Number   uint64
}

func (i Incarnation) String() string {
	return string(i.Executor) + "@" + strconv.FormatUint(i.Number, 10)
}

// SharedPath is the path of the rows of a bucket whose values have no pages of their own in a map task;
// see Partitioning.MaxValues. No directory has it, and it comes before all others.
const SharedPath = "\x00"

// PartitionKey is the identity of one partition of a shuffle. Partitions are ordered by bucket,
// then by path.
//
// For a numbered partitioner (hash, round robin) Bucket is the partition number. For the value
// partitioner it is BucketOf(Path, buckets). Path is the escaped Hive path of the partition
// values ("type=appOpen", "a=1/b=2") or "" when the output is not partitioned by value.
type PartitionKey struct {
	Bucket uint32 `json:"bucket"`
	Path   string `json:"path"`
}

// Compare orders keys by bucket, then path.
func (k PartitionKey) Compare(o PartitionKey) int {
	switch {
	case k.Bucket < o.Bucket:
		return -1
	case k.Bucket > o.Bucket:
		return 1
	}
	return strings.Compare(k.Path, o.Path)
}

// Shared reports whether it is the key of many partitions; see SharedPath and BandPath.
func (k PartitionKey) Shared() bool { return k.Path == SharedPath || k.Path == BandPath }

func (k PartitionKey) String() string {
	if k.Shared() {
		return strconv.FormatUint(uint64(k.Bucket), 10) + ":*"
	}
	if k.Path == "" {
		return strconv.FormatUint(uint64(k.Bucket), 10)
	}
	return strconv.FormatUint(uint64(k.Bucket), 10) + ":" + ReadablePath(k.Path)
}
