package message

import "github.com/sluice-engine/sluice/model"

// Hang reports an attempt whose call of a file system or an object store does not return. Each heartbeat lists all such
// attempts, also those that were revoked and cannot end. An attempt that is not listed any more continues, or has
// ended.
type Hang struct {
	Attempt model.AttemptID
	Call    string // the operation and the file, such as "reading /lake/a.parquet"
}
