package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/metadatafile"
)

// A renamed table keeps its directory, which the next table of the old name gets too. A registered copy also keeps the
// UUID. In both cases the files of one table look like the orphans of the other.

// A neighbor is another table whose current metadata file is in the directory of this one.
type neighbor struct{ name, location string }

// neighbors returns those that the database of a SQL catalog lists. A REST catalog would have to load all its tables to
// tell.
func (t *Table) neighbors(ctx context.Context, m *metadata) (found []neighbor, _ error) {
	c, ok := t.catalog.(*pointerCatalog)
	if !ok {
		return nil, nil
	}
	others, err := c.pointer.Others(ctx)
	if err != nil {
		return nil, err
	}
	dir := strings.TrimSuffix(table.RealPath(m.Location), "/") + "/"
	// Comparing the last name first saves resolving the links of every table.
	last := "/" + path.Base(m.Location) + "/"
	for _, location := range slices.Sorted(maps.Keys(others)) {
		if strings.Contains(location, last) && strings.HasPrefix(table.RealPath(location), dir) {
			found = append(found, neighbor{others[location], location})
		}
	}
	return found, nil
}

// howToSeparate follows the name of a neighbor.
const howToSeparate = "To separate them, write that table's rows to a new one with `sluice repartition table:OLD " +
	"--out table:NEW --catalog CATALOG`, then drop it without purging. A copy of its directory would still use the " +
	"files here"

// checkNeighbors refuses a table that has a neighbor.
func (t *Table) checkNeighbors(ctx context.Context, m *metadata) error {
	found, err := t.neighbors(ctx, m)
	if len(found) == 0 {
		return err
	}
	return t.refuse("another table, %s, has its files in the same directory: leave out --remove-orphans. %s",
		found[0].name, howToSeparate)
}

// twin returns the name of a neighbor that has the same UUID and so shares snapshots, or "".
func (t *Table) twin(ctx context.Context, m *metadata) (string, error) {
	found, err := t.neighbors(ctx, m)
	for _, n := range found {
		other, err := t.ancestryOf(ctx, n.location)
		if err != nil {
			return "", err
		}
		if other.UUID != "" && other.UUID == m.UUID {
			return n.name, nil
		}
	}
	return "", err
}

// foreign implements table.Needs.Foreign.
func (t *Table) foreign(ctx context.Context, m *metadata, current, location string) (string, error) {
	if !metadataName().MatchString(location) {
		return "", nil
	}
	other, err := t.ancestryOf(ctx, location)
	switch {
	case other.UUID == "":
	case other.UUID != m.UUID:
		return "the metadata files with the table-uuid " + other.UUID, nil
	case other.forksFrom(m, current):
		return "this file", nil
	}
	return "", err
}

// ancestryOf reads a metadata file. The result is empty if the file is gone, or if a failed writer has cut it.
func (t *Table) ancestryOf(ctx context.Context, location string) (a ancestry, _ error) {
	content, err := t.readFile(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return a, nil
	}
	if text, _ := metadatafile.Text(content); json.Unmarshal(text, &a) != nil {
		a = ancestry{}
	}
	return a, err
}

// ancestry is the part of a metadata file that tells which table it belongs to.
type ancestry struct {
	UUID string `json:"table-uuid"`
	Log  []struct {
		File string `json:"metadata-file"`
	} `json:"metadata-log"`
}

// forksFrom reports whether the log continues a version of m with one that m does not know. Writers only build on
// committed versions, so another catalog entry has committed that one. The first commit of a fork is not recognized,
// because a failed commit leaves the same file.
func (a *ancestry) forksFrom(m *metadata, current string) bool {
	known := map[string]bool{path.Base(current): true}
	for _, earlier := range m.MetadataLog {
		known[path.Base(earlier.File)] = true
	}
	for i := 1; i < len(a.Log); i++ {
		if known[path.Base(a.Log[i-1].File)] && !known[path.Base(a.Log[i].File)] {
			return true
		}
	}
	return false
}
