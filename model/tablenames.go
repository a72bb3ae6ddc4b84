package model

import (
	"fmt"
	"regexp"
)

// HashedPaths is the layout of an Iceberg table with write.object-storage.enabled.
type HashedPaths struct {
	// Context follows the hash if the directory of the data files is outside of the table; else it is "".
	Context string `json:"context,omitempty"`
	// Partitions keeps the directories of partitions.
	Partitions bool `json:"partitions,omitempty"`
}

// WritesInPlace reports whether attempts write their files under final names, and not in JobConf.StagingDir.
func (c *JobConf) WritesInPlace() bool {
	return c.ToTable != nil && c.ToTable.Tag != "" && !c.ToTable.Staged
}

// OwnID returns the text that stands for the UUID in the name of a file that an attempt writes in place. No other file
// of any plan, task or attempt has it. The format is durable.
func OwnID(uuid, tag string, attempt AttemptID, file int64) string {
	return fmt.Sprintf("%s-%s-%d-%d-%05d", uuid, tag, attempt.Task.Index, attempt.Number, file)
}

// OwnIDs matches the results of OwnID for one plan.
func OwnIDs(uuid, tag string) *regexp.Regexp {
	return regexp.MustCompile(regexp.QuoteMeta(uuid+"-"+tag) + `-\d+-\d+-\d+`)
}
