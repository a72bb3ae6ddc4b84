package clustering

import (
	"fmt"
	"path"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// Goal is what a job clusters for. The layers of another goal are ordinary files.
type Goal struct {
	Columns     []string
	TargetBytes int64
}

// Mark returns the UUID for the names of a new layer. Its last eight digits are a hash of the others and of the goal,
// so a listing shows the layers, in a directory as in a table. The hash is durable.
func (g Goal) Mark(uuid string) string {
	random := uuid[:max(len(uuid)-8, 0)]
	hash := xxh3.HashString(fmt.Sprintf("%s %d %q", random, g.TargetBytes, g.Columns))
	return fmt.Sprintf("%s%08x", random, uint32(hash))
}

// LayerOf returns the result of Mark in the name of a file, or "".
func (g Goal) LayerOf(file string) string {
	if uuid := uuidtext.Find(path.Base(file)); uuid == g.Mark(uuid) {
		return uuid
	}
	return ""
}
