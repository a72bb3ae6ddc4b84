// Package iceberg reads and changes the metadata of Iceberg tables.
//
// iceberg-go supplies partition specs and writes manifests. The rules are in this package: how manifests are read,
// which deletes apply to a file, when a change conflicts, what a missing answer means, and what expires.
// docs/internals/adr/0133-iceberg.md has the reasons.
//
// Comments cite the sections of the specification, https://iceberg.apache.org/spec/, by their titles. The REST API is
// defined in open-api/rest-catalog-open-api.yaml of the same project.
package iceberg

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/grant"
)

const (
	// readers is the number of files that are read at a time. For manifests in a bucket it is
	// readersInBucket, which hides the latency; manifestBytes limits the memory of those manifests.
	readers         = 16
	readersInBucket = 256
	manifestBytes   = 32 << 20
	// patience is the time for which a commit is tried again.
	patience = 5 * time.Minute
	// patienceOfResolve is that time for Resolve, whose caller can ask again later.
	patienceOfResolve = 10 * time.Second
	// loadTries is the number of requests for the metadata before a catalog counts as unreachable.
	loadTries = 4
)

// Table is an Iceberg table. It implements table.Table.
type Table struct {
	name    string
	uri     string // of the catalog, for messages; "" for a table that is named by a file
	catalog catalog
	// client knows the settings and the credentials for the files. With a REST catalog it is also catalog.
	client *restcatalog.Client
	store  *table.Store

	now func() time.Time
	// sleep returns after a time, or with the error of the context.
	sleep func(context.Context, time.Duration) error

	// reading limits the bytes of the manifests that are being read.
	reading *semaphore.Weighted

	// Files of a table never change, so a try reads only those that other writers have added since the last one.
	mu        sync.Mutex // guards the maps
	manifests map[manifestKey][]*entry
	targets   map[string]map[string]bool // the names of the data files in each position delete file
}

func newTable(name, uri string, client *restcatalog.Client, store *table.Store) *Table {
	return &Table{
		name: name, uri: uri, client: client, store: store, now: time.Now, sleep: clock.Sleep,
		manifests: map[manifestKey][]*entry{}, targets: map[string]map[string]bool{},
		reading: semaphore.NewWeighted(manifestBytes),
	}
}

// Close closes the connections to the catalog.
func (t *Table) Close() error {
	t.client.Close()
	return nil
}

// Grants returns the access to object stores that the catalog and its configuration specify. It covers the directories
// of the table after any request for it, and other files once the metadata that names them was read. It stays valid
// after Close.
func (t *Table) Grants() grant.Source { return t.client }

// withCaveat adds the settings of the catalog that have no effect to the result of reading the table. Outside of a
// cluster the error of a store names them already.
func (t *Table) withCaveat(m *metadata, s *table.Snapshot, err error) (*table.Snapshot, error) {
	switch caveat := t.client.Caveat(m.Location); {
	case caveat == "":
	case err == nil && slices.Contains(s.SettingNotes, model.CodeTableProperty.Note(caveat)):
	case err == nil:
		s.Notes = append(s.Notes, model.CodeTableProperty.Note(caveat))
	case t.store.Guard != nil && errors.Is(err, fs.ErrPermission):
		err = model.Failf(model.ReasonUser, "%w; %s", err, caveat)
	}
	return s, err
}

// pause waits before a repetition: 20 to 40 ms before the first, and at most 2.6 s. The random part keeps writers from
// colliding again.
func (t *Table) pause(ctx context.Context, repetition int) error {
	least := 20 * time.Millisecond << min(repetition, 6)
	return t.sleep(ctx, least+rand.N(least))
}

// load returns the current metadata; nil if the table does not exist. It repeats a request that gets no answer
// loadTries times, and then until the deadline.
func (t *Table) load(ctx context.Context, deadline time.Time) (*metadata, error) {
	for i := 1; ; i++ {
		loaded, err := t.catalog.Load(ctx)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case err == nil && loaded == nil:
			return nil, nil
		case err == nil:
			return t.parse(loaded)
		}
		over := i >= loadTries && !t.now().Before(deadline)
		if over || !transient(err) {
			return nil, err
		}
		if err := t.pause(ctx, i+1); err != nil {
			return nil, err
		}
	}
}

// time returns the time of new snapshots, and that by which ages are judged.
func (t *Table) time(ctx context.Context) time.Time { return clock.Or(ctx, t.now) }

// loadExisting is load for a table that must exist.
func (t *Table) loadExisting(ctx context.Context) (*metadata, error) {
	m, err := t.load(ctx, time.Time{})
	switch {
	case err != nil || m != nil:
		return m, err
	case t.catalog.IsView(ctx):
		return nil, t.refuse("%w. Give the name of a table", table.ErrView)
	}
	return nil, model.Failf(model.ReasonUser, "%s in the catalog %s: %w", t.name, t.uri, table.ErrNoTable)
}

func transient(err error) bool {
	var e *restcatalog.Error
	return errors.As(err, &e) && e.Transient()
}

// refuse returns the failure for a table or a change that is not supported, or invalid.
func (t *Table) refuse(format string, a ...any) error {
	return model.Failf(model.ReasonUser, "table %s: %w", t.name, fmt.Errorf(format, a...))
}

// conflict returns the failure for a change that does not fit the table any more.
func (t *Table) conflict(format string, a ...any) error {
	return model.Failf(model.ReasonConflict, "table %s: %w: %s", t.name, table.ErrConflict, fmt.Sprintf(format, a...))
}

// unknown returns the failure for a commit whose outcome no later call can find out.
func (t *Table) unknown(format string, a ...any) error {
	return model.Failf(model.ReasonUnknownOutcome, "table %s: %w: %s", t.name, table.ErrUnknown,
		fmt.Sprintf(format, a...))
}
