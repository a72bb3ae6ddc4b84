package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/metadatafile"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/dataset/tableformat"
)

// versionHint is the file in the directory of a table that names its last version.
const versionHint = "/metadata/version-hint.text"

var errNoSuchVersion = errors.New("no metadata file has that version")

// HasVersionHint reports whether the directory of a table shows which of its metadata files is current. The highest
// number does not show that: it can belong to a commit that the catalog has refused.
func HasVersionHint(ctx context.Context, store *table.Store, dir string) (bool, error) {
	return isStored(ctx, store, dir+versionHint)
}

func isStored(ctx context.Context, store *table.Store, location string) (bool, error) {
	f, _, err := store.Open(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, f.Close()
}

// fileCatalog is the catalog of a table whose name is its metadata file, or a directory with a version hint.
type fileCatalog struct{ table *Table }

func (c *fileCatalog) Load(ctx context.Context) (_ json.RawMessage, err error) {
	location := c.table.name
	if !tableformat.IsIcebergFile(location) {
		if location, err = c.hinted(ctx, location); err != nil {
			return nil, err
		}
	}
	return c.table.readMetadata(ctx, location)
}

// hinted returns the current metadata file. Hadoop's tables have a number in their hint, and other writers a name.
func (c *fileCatalog) hinted(ctx context.Context, dir string) (location string, err error) {
	content, err := c.table.readFile(ctx, dir+versionHint)
	if err != nil {
		return "", err
	}
	hint := strings.TrimSpace(string(content))
	if version, invalid := strconv.Atoi(hint); invalid == nil {
		// The hint is written after the commit, so a crash leaves it behind the table.
		for ; ; version++ {
			next, err := c.firstOf(ctx, dir, metadatafile.NamesOf("v"+strconv.Itoa(version)))
			if err != nil {
				return "", err
			}
			if next == "" {
				break
			}
			location = next
		}
	}
	if location == "" && hint != "" && !strings.Contains(hint, "/") {
		location, err = c.firstOf(ctx, dir, append(metadatafile.NamesOf(hint), hint))
	}
	if location == "" && err == nil {
		err = c.table.refuse("its version-hint.text has %.80q, and %w: give the path of the current metadata.json",
			hint, errNoSuchVersion)
	}
	return location, err
}

// hintedIn returns the metadata file that a reader of a directory opens; "" if no hint leads to one.
func (t *Table) hintedIn(ctx context.Context, dir string) (string, error) {
	found, err := t.store.ListVisible(ctx, dir+path.Dir(versionHint), path.Base(versionHint))
	if len(found) == 0 {
		return "", err
	}
	location, err := (&fileCatalog{table: t}).hinted(ctx, dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errNoSuchVersion) {
		return "", nil
	}
	return location, err
}

// firstOf returns the location of the first of some metadata files that exists, or "".
func (c *fileCatalog) firstOf(ctx context.Context, dir string, names []string) (string, error) {
	for _, name := range names {
		location := dir + "/metadata/" + name
		if found, err := isStored(ctx, c.table.store, location); found || err != nil {
			return location, err
		}
	}
	return "", nil
}

func (c *fileCatalog) IsView(context.Context) bool { return false }

func (c *fileCatalog) Stage(context.Context, restcatalog.Definition) (json.RawMessage, error) {
	return nil, c.readOnly()
}

func (c *fileCatalog) Commit(context.Context, restcatalog.Commit) error { return c.readOnly() }

func (c *fileCatalog) readOnly() error {
	return c.table.refuse("%w", restcatalog.NewError(0, "it can only be read without its catalog: give --catalog"))
}

// readMetadata returns the JSON in a metadata file.
func (t *Table) readMetadata(ctx context.Context, location string) (json.RawMessage, error) {
	content, err := t.readFile(ctx, location)
	if err != nil {
		return nil, err
	}
	text, err := metadatafile.Text(content)
	if errors.Is(err, metadatafile.ErrTooLarge) {
		return nil, t.refuse("its metadata file %s is too large: %w", location, err)
	}
	if err != nil {
		return nil, t.refuse("its metadata file %s is damaged: %w", location, err)
	}
	return text, nil
}

func (*fileCatalog) LoadedFrom() string { return "" } // nothing is removed from such a table
