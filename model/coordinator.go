package model

// CoordinatorStatus is the state of a coordinator.
type CoordinatorStatus struct {
	ID      string `json:"id"`
	State   string `json:"state"`
	Addr    string `json:"addr"`
	Version string `json:"version,omitempty"`
	// Memory limits the size of jobs, in bytes. It is set only for the coordinator that answers.
	Memory int64 `json:"memory,omitempty"`
}

// The states of a coordinator.
const (
	CoordinatorLeader   = "leader"
	CoordinatorFollower = "follower"
	CoordinatorJoining  = "joining" // not a member of the cluster yet
	CoordinatorLost     = "lost"    // a member that the others cannot reach
)
