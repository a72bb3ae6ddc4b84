package model

import (
	"fmt"
	"strings"
)

// JobProgress is how far a job has come as a whole.
type JobProgress struct {
	// Fraction is the finished part of the job. It is 1 only after the job has succeeded. If work is lost, it stays where
	// it is until the job has caught up. Only a new leader can report less than before.
	Fraction float64 `json:"fraction"`
	// Pass is the number of the current pass, from 1, and Passes the expected number of all. Both are 0 unless a
	// pass is running, or waits for its turn.
	Pass   int `json:"pass,omitempty"`
	Passes int `json:"passes,omitempty"`
	// Syncing states that the tasks have got all rows, and complete their files.
	Syncing bool `json:"syncing,omitempty"`
}

// PassText returns a text such as "pass 2 of about 10"; "" outside of passes.
func (p JobProgress) PassText() string {
	switch {
	case p.Pass == 0:
		return ""
	case p.Syncing: // until then, even the last pass can find no space and be divided
		return fmt.Sprintf("pass %d of %d", p.Pass, p.Passes)
	}
	return fmt.Sprintf("pass %d of about %d", p.Pass, p.Passes)
}

// SyncingText describes JobProgress.Syncing.
const SyncingText = "writing and syncing files"

// Activity returns what the figure alone does not tell: the pass, and that files are synced. It can be "".
func (p JobProgress) Activity() string {
	if !p.Syncing {
		return p.PassText()
	}
	return strings.TrimPrefix(p.PassText()+", "+SyncingText, ", ")
}
