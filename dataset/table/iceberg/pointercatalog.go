package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/metadatafile"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/sqlcatalog"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// pointer stores the location of the current metadata file of a table. Its errors have a *restcatalog.Error.
type pointer interface {
	// Current returns "" if there is no such table.
	Current(context.Context) (location string, isView bool, err error)
	// Swap sets the location if it still is old, which is "" for a new table. It sends its statement only once.
	Swap(ctx context.Context, old, next string) (swapped bool, err error)
	// Survey describes the database, and SetUp creates it if it is missing.
	Survey(context.Context) (sqlcatalog.Survey, error)
	SetUp(context.Context) error
	// NewLocation returns the directory for a new table.
	NewLocation(context.Context) (string, error)
	// Warehouse returns the directory that the catalog has for its tables; "" if none is known.
	Warehouse() string
	// Others returns the names of all other tables in the database, by their current locations.
	Others(context.Context) (map[string]string, error)
}

// pointerCatalog does for a pointer what a REST catalog does for its clients: it checks the requirements of a commit,
// applies the updates, and writes the next metadata file. docs/internals/adr/0241-sql-catalogs.md has the reasons.
type pointerCatalog struct {
	table      *Table
	pointer    pointer
	loadedFrom string
}

func (c *pointerCatalog) Load(ctx context.Context) (json.RawMessage, error) {
	text, location, err := c.load(ctx)
	c.loadedFrom = location
	return text, err
}

func (c *pointerCatalog) LoadedFrom() string { return c.loadedFrom }

// load returns the current metadata, and the location of its file.
func (c *pointerCatalog) load(ctx context.Context) (text json.RawMessage, location string, err error) {
	for missing := ""; ; missing = location {
		if location, _, err = c.pointer.Current(ctx); location == "" || err != nil {
			return nil, "", err
		}
		// Another writer can have replaced and removed the file since.
		text, err = c.table.readMetadata(ctx, location)
		if !errors.Is(err, fs.ErrNotExist) || location == missing {
			return text, location, err
		}
	}
}

func (c *pointerCatalog) IsView(ctx context.Context) bool {
	_, isView, _ := c.pointer.Current(ctx) // the answer only improves a message
	return isView
}

func (c *pointerCatalog) Stage(ctx context.Context, d restcatalog.Definition) (json.RawMessage, error) {
	switch current, isView, err := c.pointer.Current(ctx); {
	case err != nil:
		return nil, err
	case isView:
		return nil, c.table.refuse("%w. Choose another name", table.ErrView)
	case current != "":
		return nil, conflict("the table exists")
	}
	location, err := c.pointer.NewLocation(ctx)
	if err != nil {
		return nil, err
	}
	if table.IsRelative(location) { // a process in another directory may have to finish the job
		if location, err = table.Canonical(location); err != nil {
			return nil, err
		}
		location = "file://" + location
	}
	text, err := foreseen(d, uuid.NewString(), location)
	if err != nil {
		return nil, err
	}
	m, err := c.table.parse(text)
	if err != nil {
		return nil, err
	}
	updates, err := marshalEach(creation(m))
	if err != nil {
		return nil, err
	}
	var staged metadatafile.File
	if _, err := staged.Apply(updates, "", c.table.time(ctx)); err != nil {
		return nil, err
	}
	return staged.Text()
}

// nextFile is a metadata file that is written, but not current yet.
type nextFile struct {
	location, previous string
	// obsolete are the earlier files that go once it is current.
	obsolete []string
}

func (c *pointerCatalog) Commit(ctx context.Context, commit restcatalog.Commit) error {
	next, err := c.write(ctx, commit)
	if _, classified := errors.AsType[*restcatalog.Error](err); err != nil && !classified {
		// The catalog has not been asked, so the outcome is certain.
		return model.Failf(model.AsFailure(err, model.ReasonIO).Reason, "%w", restcatalog.NewError(0, err.Error()))
	}
	if err != nil {
		return err
	}
	swapped, err := c.pointer.Swap(ctx, next.previous, next.location)
	if failed, ok := errors.AsType[*restcatalog.Error](err); err != nil && (!ok || failed.Unanswered()) {
		return err // the file may be current, now or later
	}
	unused := next.obsolete
	if !swapped {
		unused = []string{next.location}
	}
	// A file that stays harms no reader, and an error here would hide the outcome of the commit.
	_ = c.table.store.Remove(ctx, unused...)
	if !swapped && err == nil {
		return conflict("another writer has committed first")
	}
	return err
}

// write stores the metadata that results from a commit, next to the current file.
func (c *pointerCatalog) write(ctx context.Context, commit restcatalog.Commit) (next nextFile, err error) {
	text, previous, err := c.load(ctx)
	if err != nil {
		return next, err
	}
	var m *metadata
	file := &metadatafile.File{}
	if text != nil {
		if m, err = c.table.parse(text); err != nil {
			return next, err
		}
		if file, err = metadatafile.Parse(text); err != nil {
			return next, err
		}
	}
	if slices.ContainsFunc(commit.Requirements, func(r requirement) bool { return !meets(m, r) }) {
		return next, conflict("the table has changed")
	}
	obsolete, err := file.Apply(commit.Updates, previous, c.table.time(ctx))
	if errors.Is(err, metadatafile.ErrOutdated) {
		return next, conflict(err.Error())
	}
	if err != nil {
		return next, c.table.refuse("%w", err)
	}
	// Metadata that cannot be read would make the table unusable.
	if text, err = file.Text(); err != nil {
		return next, err
	}
	if m, err = c.table.parse(text); err != nil {
		return next, err
	}
	if previous == "" { // after a crash, metadata without a database would look like the table of another one
		if err := c.pointer.SetUp(ctx); err != nil {
			return next, err
		}
	}
	next = nextFile{location: m.metadataDir() + "/" + file.NextName(previous), previous: previous}
	// A table that was registered from a copy of its metadata still names the files of the original.
	next.obsolete = slices.DeleteFunc(obsolete, func(name string) bool { return !isIn(m.metadataDir(), name) })
	if len(next.obsolete) > 0 {
		// Readers of the directory still open the hinted version. In doubt the files stay, which harms nobody.
		hinted, err := c.table.hintedIn(ctx, strings.TrimSuffix(m.Location, "/"))
		next.obsolete = slices.DeleteFunc(next.obsolete, func(name string) bool {
			return err != nil || path.Base(name) == path.Base(hinted)
		})
	}
	return next, c.store(ctx, m, next.location, file)
}

func (c *pointerCatalog) store(ctx context.Context, m *metadata, location string, file *metadatafile.File) error {
	content, err := file.Content()
	if err != nil {
		return err
	}
	dir, err := table.Canonical(m.metadataDir())
	if err != nil {
		return err
	}
	encryption, err := c.table.client.Encryption(m.Properties, dir)
	if err != nil {
		return c.table.refuse("%w", err)
	}
	// No reader finds the file before it is complete, so it needs no temporary one.
	if err := c.table.store.CreateInPlace(storage.WithEncryption(ctx, encryption), location, content); err != nil {
		return errors.Join(err, c.table.store.Remove(ctx, location))
	}
	return nil
}

// isIn reports whether a file is directly in a directory, however the two are spelled.
func isIn(dir, file string) bool {
	dir, errDir := table.Canonical(dir)
	file, errFile := table.Canonical(file)
	return errDir == nil && errFile == nil && file == dir+"/"+path.Base(file)
}

// conflict returns the answer of a REST catalog to a commit whose requirements do not hold.
func conflict(reason string) error {
	return model.Failf(model.ReasonUser, "%w", restcatalog.NewError(http.StatusConflict, reason))
}
