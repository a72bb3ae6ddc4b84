package sink

import (
	"fmt"
	"path"
	"regexp"

	"github.com/twmb/murmur3"

	"github.com/sluice-engine/sluice/model"
)

// ownNames makes the final names of the files that one attempt writes in a table.
type ownNames struct {
	uuid, tag string
	attempt   model.AttemptID
	hashed    *model.HashedPaths
	// shared matches the UUID in a slot, with the hash of its partition.
	shared *regexp.Regexp
}

// newOwnNames returns nil if the job stages its files.
func newOwnNames(c *model.JobConf, attempt model.AttemptID) *ownNames {
	if !c.WritesInPlace() {
		return nil
	}
	if c.Pass != nil { // the names do not contain the stage
		attempt.Task.Index += c.Pass.FirstTask
	}
	return &ownNames{uuid: c.UUID, tag: c.ToTable.Tag, attempt: attempt, hashed: c.ToTable.Hashed,
		shared: regexp.MustCompile(regexp.QuoteMeta(c.UUID) + `(-[0-9a-f]{16})?`)}
}

// final returns the path of the attempt's file with a number, relative to the output. slot is a result of naming.final.
func (n *ownNames) final(slot string, number int64) string {
	dir, name := path.Split(slot)
	name = n.shared.ReplaceAllLiteralString(name, model.OwnID(n.uuid, n.tag, n.attempt, number))
	if n.hashed == nil {
		return dir + name
	}
	return hashedPath(n.hashed, dir, name)
}

// hashedPath returns the path that Iceberg's ObjectStoreLocationProvider gives a file: 20 bits of a hash as four
// directories, so that S3 spreads the requests. dir is that of the partition; it is "" or ends with '/'.
func hashedPath(layout *model.HashedPaths, dir, name string) string {
	if layout.Partitions {
		name = dir + name
	}
	bits := fmt.Sprintf("%020b", murmur3.StringSum32(name)&(1<<20-1))
	hash := path.Join(bits[:4], bits[4:8], bits[8:12], bits[12:])
	if layout.Context == "" && !layout.Partitions {
		return hash + "-" + name
	}
	return path.Join(hash, layout.Context, name)
}
