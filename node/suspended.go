package node

import "github.com/sluice-engine/sluice/node/embedded"

// Suspended is the error of a job that was interrupted and that client.Resume can continue. It is the same type as
// client.Suspended.
type Suspended = embedded.Suspended
