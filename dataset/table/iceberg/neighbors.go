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

// checkNeighbors refuses a table in whose directory the database of its catalog has another one. A REST catalog would
// have to load all its tables to tell.
func (t *Table) checkNeighbors(ctx context.Context, m *metadata) error {
	c, ok := t.catalog.(*pointerCatalog)
	if !ok {
		return nil
	}
	others, err := c.pointer.Others(ctx)
	if err != nil {
		return err
	}
	dir := strings.TrimSuffix(table.RealPath(m.Location), "/") + "/"
	// Comparing the last name first saves resolving the links of every table.
	last := "/" + path.Base(m.Location) + "/"
	for _, name := range slices.Sorted(maps.Keys(others)) {
		if strings.Contains(others[name], last) && strings.HasPrefix(table.RealPath(others[name]), dir) {
			return t.refuse("another table, %s, has its files in the same directory: leave out the option, or copy "+
				"that table to another location and drop it without purging", name)
		}
	}
	return nil
}

// isForeign reports whether a file has the metadata of another table. One that a failed writer has cut has none.
func (t *Table) isForeign(ctx context.Context, m *metadata, current, location string) (bool, error) {
	if !metadataName().MatchString(location) {
		return false, nil
	}
	content, err := t.readFile(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	text, _ := metadatafile.Text(content)
	var other ancestry
	return json.Unmarshal(text, &other) == nil && other.UUID != "" &&
		(other.UUID != m.UUID || other.forksFrom(m, current)), err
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
