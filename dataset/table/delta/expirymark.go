package delta

import (
	"context"
	"encoding/json"
	"time"

	"github.com/sluice-engine/sluice/storage/smallfile"
)

// markName is the file in the directory of a table with its expiryMark. Readers and VACUUM ignore names that begin with
// an underscore.
const markName = "_sluice.expired"

// worthAMark is the number of requests that a new mark must save.
const worthAMark = 32

// expiryMark states how far expiries have come, so that the next one begins there. It is durable. Without it an expiry
// takes more requests, and has the same result.
type expiryMark struct {
	Table string `json:"table"` // its id
	// Version is the last commit up to which all removed files and change files are deleted, or were needed again.
	Version int64 `json:"version"`
	// Before is the time up to which the tombstones were handled.
	Before time.Time `json:"before"`
}

// readMark returns the mark of the table. Its version is noVersion if the table has none that fits it.
func (s *state) readMark(ctx context.Context) (mark expiryMark) {
	content, err := s.t.store.Read(ctx, join(s.t.root, markName))
	if err != nil || json.Unmarshal(content, &mark) != nil || mark.Table != s.metadata.ID || mark.Version > s.version {
		return expiryMark{Version: noVersion}
	}
	return mark
}

// writeMark records an expiry that has removed its files. If two expiries write at once, either mark is true.
func (s *state) writeMark(ctx context.Context, e *expiry, dryRun bool) error {
	content, err := json.Marshal(expiryMark{Table: s.metadata.ID, Version: e.reached, Before: e.before.UTC()})
	if err != nil || dryRun {
		return err
	}
	if err := s.t.store.Replace(ctx, join(s.t.root, markName), content); !smallfile.IsChanged(err) {
		return err
	}
	return nil
}
