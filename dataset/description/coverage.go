package description

import (
	"encoding/binary"
	"path"
	"regexp"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// The shape of a Coverage. It is durable, as are the hashes.
const (
	numKeys      = 2 // see cellsOf
	tablesPerKey = 5
	cellBits     = 3
	numTables    = numKeys * tablesPerKey
)

// Coverage is a set of files of any size in 320 bytes. It cannot list its files, but it finds the files of a listing
// that may not belong to it. The zero value is the empty set.
//
// Each table divides the files among its cells, and a cell has the sum of their hashes. A file belongs to the set if
// one of its cells has the same sum for the listing. So a file that was added or removed by another program makes only
// those files uncertain that share all its cells: one of 32,768 others.
type Coverage [numTables][1 << cellBits]uint32

// File identifies a data file. Its time is not a part of that, so a copy of a dataset keeps its coverage.
type File struct {
	Path string // below the dataset
	Size int64
}

// Add adds a file that the set does not have.
func (c *Coverage) Add(f File) { c.add(f, f.hash()) }

// Remove removes a file. If the set does not have it, some files become uncertain.
func (c *Coverage) Remove(f File) { c.add(f, -f.hash()) }

func (c *Coverage) add(f File, hash uint32) {
	for table, cell := range cellsOf(f.Path) {
		c[table][cell] += hash
	}
}

// Covers reports for each file of a complete listing whether it is certain to belong to the set.
func (c *Coverage) Covers(listing []File) []bool {
	var now Coverage
	for _, f := range listing {
		now.Add(f)
	}
	covered := make([]bool, len(listing))
	for i, f := range listing {
		for table, cell := range cellsOf(f.Path) {
			covered[i] = covered[i] || now[table][cell] == c[table][cell]
		}
	}
	return covered
}

// hash is never 0, so each file changes its cells.
func (f File) hash() uint32 {
	return max(uint32(xxh3.Hash(binary.LittleEndian.AppendUint64([]byte(f.Path), uint64(f.Size)))), 1)
}

// uuid matches the part of a file name by which Sluice, Spark and pyarrow distinguish the files of their jobs.
var uuid = regexp.MustCompile(uuidtext.With(`-?`))

// cellsOf returns the cell of a file in each table. Files that are usually added or removed together have the same
// cells in half of the tables: those of an outermost partition, and those of a job.
func cellsOf(rel string) (cells [numTables]uint8) {
	partition, _, _ := strings.Cut(rel, "/")
	job := uuid.FindString(path.Base(rel))
	if job == "" {
		job = path.Base(rel)
	}
	for k, key := range [numKeys]string{partition, job} {
		hash := xxh3.HashStringSeed(key, uint64(k))
		for i := range tablesPerKey {
			cells[k*tablesPerKey+i] = uint8(hash>>(i*cellBits)) % (1 << cellBits)
		}
	}
	return cells
}
