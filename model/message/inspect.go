package message

import "github.com/sluice-engine/sluice/model"

// Inspect starts an inspection; the answer is Inspected. It is sent only to executors that are at least as new as the
// coordinator. An inspection ends with its session, and with ForgetJob.
type Inspect struct {
	ID         uint64
	Job        model.JobID
	Inspection model.Inspection
}

// Inspected answers Inspect, in the same session.
type Inspected struct {
	ID       uint64
	Findings model.Findings
	// Error is set if another executor may have more success.
	Error string
}

func (Inspect) toExecutor()      {}
func (Inspected) toCoordinator() {}
