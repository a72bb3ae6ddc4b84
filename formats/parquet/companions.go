package parquet

import (
	"slices"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/storage/filenames"
)

// Companions separates the files with the keys and headers of Kafka messages from the other files of an input; see
// filenames.ValuesOf.
type Companions struct {
	Inputs []string
	// Arriving states that files arrive and are removed all the time. Then a file with a name of Kafka Connect is a
	// companion also while its file of values is missing.
	Arriving bool

	mu     sync.Mutex      // guards values
	values map[uint64]bool // hashes of paths, because a landing zone can have millions of files
}

// See records a file of the input. It may be called concurrently.
func (c *Companions) See(f Found) {
	if !filenames.MayHaveCompanions(f.Path) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil {
		c.values = map[uint64]bool{}
	}
	c.values[xxh3.HashString(f.Path)] = true
}

// Remove returns the files without the companions that no input names, and a note if there are some. The file of
// values is among the files, or among those that See has recorded.
func (c *Companions) Remove(files []Found) (kept []Found, notes []string) {
	for _, f := range files {
		c.See(f)
	}
	var left []string
	kept = slices.DeleteFunc(files, func(f Found) bool {
		values, companion := filenames.ValuesOf(f.Path)
		expected := companion && c.Arriving && filenames.IsOfConnect(values)
		named := func(input string) bool { return filenames.NamesCompanion(input, f.Path) }
		if !companion || (!expected && !c.values[xxh3.HashString(values)]) || slices.ContainsFunc(c.Inputs, named) {
			return false
		}
		left = append(left, f.Path)
		return true
	})
	if len(left) > 0 {
		notes = []string{filenames.CompanionNote(left)}
	}
	return kept, notes
}
