package model

import (
	"errors"
	"fmt"

	"github.com/sluice-engine/sluice/internal/redact"
)

// Reason classifies a failure. It is set where the failure occurs and does not change afterwards.
type Reason string

// The reasons. Retryable and CountsTowardLimit are two separate facts about each.
const (
	// the job is invalid: it names a missing column, or needs something unsupported
	ReasonUser         Reason = "user"
	ReasonInput        Reason = "input"         // an input file is corrupt, changed or unreadable
	ReasonFetchFailed  Reason = "fetch_failed"  // a map output could not be read; see Failure.Fetch
	ReasonExecutorLost Reason = "executor_lost" // the executor failed or was stopped
	ReasonCorruption   Reason = "corruption"    // intermediate data had a wrong checksum
	ReasonIO           Reason = "io"            // reading or writing failed
	ReasonDiskFull     Reason = "disk_full"     // no space on scratch or output
	ReasonOutOfMemory  Reason = "out_of_memory"
	ReasonKilled       Reason = "killed"   // cancelled, or another attempt was faster
	ReasonInternal     Reason = "internal" // a bug in Sluice
	ReasonConflict     Reason = "conflict" // the output is not empty, or another job writes to it
	ReasonVerification Reason = "verification"
	ReasonNoExecutors  Reason = "no_executors"
	ReasonFilesLost    Reason = "files_lost" // staged files were removed before they were published
	ReasonPending      Reason = "pending"    // an object store has not confirmed a written object
	ReasonProgram      Reason = "program"    // the program of a stage refused its rows; no retry helps
	ReasonTimeout      Reason = "timeout"    // the job has exceeded JobSpec.Timeout
	// ReasonUnknownOutcome means that another process ended the publication, and nothing shows whether it was committed.
	ReasonUnknownOutcome Reason = "unknown_outcome"
	// ReasonUnreached means that an attempt on a cluster has not reached an input or its output, and that other executors
	// are tried. No job fails with it.
	ReasonUnreached Reason = "unreached"
)

// Retryable reports whether another attempt may succeed.
func (r Reason) Retryable() bool {
	switch r {
	case ReasonUser, ReasonInput, ReasonConflict, ReasonVerification, ReasonNoExecutors, ReasonProgram,
		ReasonUnknownOutcome, ReasonTimeout:
		return false
	}
	return true
}

// CountsTowardLimit reports whether the failure counts toward the four that end a task.
func (r Reason) CountsTowardLimit() bool {
	switch r {
	case ReasonExecutorLost, ReasonFetchFailed, ReasonKilled, ReasonDiskFull, ReasonUnreached:
		return false
	}
	return true
}

// MaxTaskFailures is the number of counted failures of a task after which the job fails.
const MaxTaskFailures = 4

// Failure is the error of a job or a task. Processes pass it on without loss. Failf and AsFailure remove the secrets
// of URLs from the message, because other users read it.
type Failure struct {
	Reason  Reason       `json:"reason"`
	Message string       `json:"message"`
	Fetch   *FetchFailed `json:"fetch,omitempty"`
	// Command is the command line that the message recommends; "" for none. Message contains it, too.
	Command string `json:"command,omitempty"`
	// Values are the parts of Message that come from the data.
	Values Values `json:"values,omitempty"`
	// Code is set for the few failures that a program treats differently from the others with their reason.
	Code Code `json:"code,omitempty"`
	// Type is "COLUMN=TYPE" with the type that a column of text needs, if the type that was inferred does not hold a
	// value.
	Type string `json:"type,omitempty"`
	// Busy reports that another job writes to the output: the same job can succeed after it.
	Busy bool `json:"busy,omitempty"`
	// Stale reports that another writer has changed the output since the plan: a new plan can succeed.
	Stale bool `json:"stale,omitempty"`
	// Unreached is set in the report of an attempt that has not reached an input or its output.
	Unreached Unreached `json:"-"`
	cause     error
}

// ErrNoRows is the cause of the failure when the files of an input have neither rows nor names of columns.
var ErrNoRows = errors.New("they are empty")

// ErrNoFiles is the cause of the failure when an input has no data file.
var ErrNoFiles = errors.New("holds no data files")

// FetchFailed names the map output that could not be read.
type FetchFailed struct {
	Holder  Incarnation `json:"holder"`
	Attempt AttemptID   `json:"attempt"`
	Cause   string      `json:"cause"`
	// Damaged states that the holder has answered, but the output is missing or has wrong bytes.
	Damaged bool `json:"damaged,omitempty"`
}

func (f *Failure) Error() string { return f.Message }

// WithCode sets the code of a new failure.
func (f *Failure) WithCode(c Code) *Failure {
	f.Code = c
	return f
}

// Quotes returns Values.
func (f *Failure) Quotes() string {
	if f == nil {
		return ""
	}
	return string(f.Values)
}

// HasCode reports whether the failure, which may be nil, has a code.
func (f *Failure) HasCode(c Code) bool { return f != nil && f.Code == c }

// Unwrap returns the cause of the failure. It is nil in other processes than the one in which the failure occurred.
func (f *Failure) Unwrap() error { return f.cause }

// Failf makes a failure from a reason and a message; %w keeps the cause.
func Failf(r Reason, format string, a ...any) *Failure {
	err := fmt.Errorf(format, a...)
	f := &Failure{Reason: r, Message: redact.URLs(err.Error()), cause: errors.Unwrap(err)}
	f.Values = Values(redact.URLs(string(valuesAmong(format, a))))
	f.Command = redact.URLs(commandAmong(a))
	return f
}

// AsFailure returns the failure in err's chain with err's full text, or wraps err as otherwise.
func AsFailure(err error, otherwise Reason) *Failure {
	f := Failure{Reason: otherwise}
	if inner, ok := errors.AsType[*Failure](err); ok {
		f = *inner
	}
	f.Message, f.cause = redact.URLs(err.Error()), err
	f.Values = Values(redact.URLs(string(ValuesOf(err))))
	f.Command = redact.URLs(commandOf(err))
	return &f
}

// IsDamage reports whether an error is due to the content of a file. Another attempt does not help then, but a job can
// leave the file out.
func IsDamage(err error) bool {
	f, ok := errors.AsType[*Failure](err)
	return ok && f.Reason == ReasonInput
}
