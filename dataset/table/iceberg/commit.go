package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// try is one request for the commit of a change. It is durable, and is stored before it is sent.
//
// Invariant: a try is stored only after the one before it can no longer succeed. So the last try decides the outcome.
// All tries of a change have the same snapshot id.
type try struct {
	Snapshot snapshot           `json:"snapshot"`
	Request  restcatalog.Commit `json:"request"`
	// Files, DeleteFiles and Left are those of table.Result.
	Files       int64    `json:"files,omitempty"`
	DeleteFiles int64    `json:"delete_files,omitempty"`
	Left        []string `json:"left,omitempty"`
}

func (y *try) result() table.Result {
	return table.Result{Snapshot: idOf(&y.Snapshot), Files: y.Files, DeleteFiles: y.DeleteFiles, Left: y.Left}
}

// committer is one call of Commit or Resolve.
type committer struct {
	*Table
	change     *table.Change
	state      state
	tries      table.Tries
	deadline   time.Time
	snapshotID int64
	// rest is the change without the partitions in left, which have conflicts.
	rest *table.Change
	left []string

	// resumed reports that an earlier call may have left files of the metadata.
	resumed bool
	// lists has the manifest list of the last try of an earlier call. It is removed also where no listing finds it.
	lists []string
	// missing is a new file that was removed since an earlier call; "" if there is none.
	missing string
	// dir is the directory of the table's manifests; "" before the table was loaded.
	dir string
	// written are the files of the metadata that this call has written, and reusable the manifests among them by what
	// they contain.
	written  []string
	reusable map[string][]ice.ManifestFile
	// merges are those that the first try of this call has written, after which hasMerged is set.
	merges    []merge
	hasMerged bool
	// harmless has the snapshots of other writers in which an earlier try has found no conflict.
	harmless map[int64]bool
	notes    model.Notes
}

// begin returns the last stored try, or nil.
func (t *Table) begin(ctx context.Context, change *table.Change, tries table.Tries) (*committer, *try, error) {
	c := &committer{
		Table: t, change: change, rest: change, tries: tries, deadline: t.now().Add(patience),
		snapshotID: 1 + rand.Int64N(math.MaxInt64), reusable: map[string][]ice.ManifestFile{},
		harmless: map[int64]bool{},
	}
	if err := json.Unmarshal(change.Base.State, &c.state); err != nil {
		return nil, nil, t.unknown("the record of the job %s is damaged: %v", change.ID, err)
	}
	stored, err := tries.All(ctx)
	if err != nil {
		return nil, nil, t.undecided(err)
	}
	if len(stored) == 0 {
		return c, nil, nil
	}
	last := &try{}
	if err := json.Unmarshal(stored[len(stored)-1], last); err != nil {
		return nil, nil, t.unknown("the last try of the job %s is damaged: %v", change.ID, err)
	}
	c.snapshotID, c.resumed = last.Snapshot.SnapshotID, true
	c.leave(last.Left)
	if list := last.Snapshot.ManifestList; strings.HasPrefix(path.Base(list), change.ID+"-") {
		c.lists = []string{list}
	}
	// A program that removes orphan files does not know that a stored try names them.
	if c.missing, err = t.store.FindMissing(ctx, c.rest.Added); err != nil {
		return nil, nil, t.undecided(err)
	}
	return c, last, nil
}

// undecided returns an error that leaves the outcome open. Callers take a failure of ReasonUser as a certain refusal.
func (t *Table) undecided(err error) error {
	if model.AsFailure(err, model.ReasonIO).Reason == model.ReasonUser {
		return model.Failf(model.ReasonUnknownOutcome, "table %s: it is not known whether the commit has succeeded: %w. "+
			"No file was removed; `sluice gc` ends the job later", t.name, table.OnlyOutage(err))
	}
	return err
}

// Commit implements table.Table.
//
// Writers take no lock. Each builds on the metadata that it has loaded, and the catalog accepts only the first one; the
// others check their change against the new metadata and build again (specification, "Optimistic Concurrency"). So a
// round settles the last try, prepares another one, and stores it. It is stored before it is sent, because otherwise a
// crash could leave a commit that no later process looks for.
func (t *Table) Commit(ctx context.Context, change *table.Change, tries table.Tries) (table.Result, error) {
	c, open, err := t.begin(ctx, change, tries)
	if err != nil {
		return table.Result{}, err
	}
	sentBefore := open != nil
	for round := 0; ; round++ {
		var m *metadata
		if open != nil {
			o, err := c.settle(ctx, open, sentBefore)
			if err != nil {
				return table.Result{}, c.undecided(err)
			}
			if o.committed {
				return c.finish(ctx, open), nil
			}
			if o.refusal != nil {
				return table.Result{}, c.abandon(ctx, o.refusal)
			}
			m = o.current
		}
		// The first repetition is immediate: the next commit of a stream is furthest away right after its last one.
		if round > 1 {
			if err := c.pause(ctx, min(round-2, 3)); err != nil {
				return table.Result{}, err
			}
			m = nil
		}
		var done *table.Result
		if open, done, err = c.prepare(ctx, m); err != nil {
			return table.Result{}, c.abandon(ctx, err)
		}
		if done != nil {
			return *done, c.abandon(ctx, nil)
		}
		if err := c.record(ctx, open); err != nil {
			return table.Result{}, c.undecided(err) // another process may send it, so its files stay
		}
		sentBefore = false
	}
}

func (c *committer) record(ctx context.Context, y *try) error {
	text, err := json.Marshal(y)
	if err != nil {
		return err
	}
	return c.tries.Add(ctx, text)
}

// Resolve implements table.Table.
func (t *Table) Resolve(ctx context.Context, change *table.Change, tries table.Tries) (table.Result, bool, error) {
	c, open, err := t.begin(ctx, change, tries)
	if err != nil {
		return table.Result{}, false, err
	}
	c.resumed = true // manifests are written before the first try is stored
	c.deadline = t.now().Add(patienceOfResolve)
	if open == nil {
		if _, err := c.current(ctx); err != nil {
			return table.Result{}, false, err
		}
		return table.Result{}, false, c.removeUnused(ctx, nil)
	}
	o, err := c.settle(ctx, open, true)
	switch {
	case err != nil:
		return table.Result{}, false, c.undecided(err)
	case o.committed:
		return c.finish(ctx, open), true, nil
	}
	return table.Result{}, false, c.removeUnused(ctx, nil)
}

// current loads the metadata; nil if the table does not exist.
func (c *committer) current(ctx context.Context) (*metadata, error) {
	m, err := c.load(ctx, c.deadline)
	switch {
	case err != nil:
		return nil, err
	case c.isOurs(m):
		c.dir = m.metadataDir()
	case c.change.Base.New:
		staged, err := c.parse(c.state.Staged)
		if err != nil {
			return nil, err
		}
		c.dir = staged.metadataDir()
	}
	return m, nil
}

// isOurs reports whether the metadata is that of the table on which the change is based. A name can pass to another
// table, but the UUID cannot (specification, "Table Metadata Fields").
func (c *committer) isOurs(m *metadata) bool {
	return m != nil && m.UUID == c.change.Base.Table
}

// prepare checks the change against the current metadata, which it loads if m is nil, and writes the files of a try.
// It returns a result instead if there is nothing to commit. The key is checked first and for each try: a job with the
// same key may have won the race, and its commit is then no conflict.
func (c *committer) prepare(ctx context.Context, m *metadata) (y *try, done *table.Result, err error) {
	for previous := "none"; ; previous, m = idOf(m.main), nil {
		if !c.now().Before(c.deadline) {
			return nil, nil, c.outpaced()
		}
		if m == nil {
			if m, err = c.current(ctx); err != nil {
				return nil, nil, err
			}
		}
		if m != nil {
			has, err := c.hasKey(m, c.change.Key)
			if err != nil {
				return nil, nil, err
			}
			if has {
				return nil, &table.Result{Snapshot: idOf(m.main), HasKey: true}, nil
			}
		}
		if m, err = c.base(m); err != nil {
			return nil, nil, err
		}
		y, err = c.build(ctx, m)
		switch {
		case err == nil && y == nil:
			return nil, &table.Result{Snapshot: idOf(m.main)}, nil
		case idOf(m.main) == previous || !errors.Is(err, fs.ErrNotExist):
			return y, nil, err
		}
		// Another writer may have committed, and expired the snapshot that was loaded.
	}
}

func (c *committer) outpaced() error {
	return model.Failf(model.ReasonConflict, "table %s: the catalog %s has refused the commit for %v, because other "+
		"writers were faster. Nothing was changed; run the job again", c.name, c.uri, patience)
}

// finish removes the files of the tries that have failed.
func (c *committer) finish(ctx context.Context, committed *try) table.Result {
	r := committed.result()
	r.Notes = c.notes
	if err := c.removeUnused(ctx, committed); err != nil {
		r.Notes = append(r.Notes, model.CodeCleanupFailed.Notef(
			"manifests of failed tries of the commit were not removed: %v", err))
	}
	return r
}

// abandon removes the files of all tries, none of which can succeed, and returns the reason, which may be nil.
func (c *committer) abandon(ctx context.Context, reason error) error {
	if err := c.removeUnused(ctx, nil); err != nil {
		// The reason is not wrapped: the caller would remove the data files, and a stored try could be sent again.
		return model.Failf(model.ReasonIO, "the manifests of a commit that has not happened were not removed: %w",
			errors.Join(table.OnlyOutage(err), table.OnlyOutage(reason)))
	}
	return reason
}

// removeUnused removes the manifests and manifest lists of the change, except for those of a committed try.
// No snapshot names the others, so no expiry would ever remove them.
func (c *committer) removeUnused(ctx context.Context, committed *try) error {
	own := slices.Clone(c.written)
	if c.resumed && c.dir != "" {
		for _, prefix := range []string{c.change.ID + "-", table.TempPrefix + c.change.ID + "-"} {
			found, err := c.store.List(ctx, c.dir, prefix)
			if err = storage.SkipForbidden(ctx, err); err != nil {
				return err
			}
			for _, f := range found {
				own = append(own, c.dir+"/"+f.Name)
			}
		}
	}
	own = append(own, c.lists...)
	used := map[string]bool{}
	if committed != nil {
		manifests, err := c.manifestsOf(ctx, &committed.Snapshot)
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the snapshot has expired, and later ones can have its manifests
		}
		if err != nil {
			return err
		}
		used[path.Base(committed.Snapshot.ManifestList)] = true
		for _, m := range manifests {
			used[path.Base(m.FilePath())] = true
		}
	}
	slices.Sort(own)
	own = slices.DeleteFunc(slices.Compact(own), func(name string) bool { return used[path.Base(name)] })
	return storage.SkipForbidden(ctx, c.store.Remove(ctx, own...))
}

// write stores a file of the metadata.
func (c *committer) write(ctx context.Context, name string, data []byte) error {
	c.written = append(c.written, name)
	return c.store.Create(ctx, name, data)
}

// newName returns a name for a manifest or a manifest list. It begins with the id of the change, and has the form of
// Java's manifests, because SeaweedFS's buckets for tables refuse other names.
func (c *committer) newName() string {
	return fmt.Sprintf("%s/%s-m%d.avro", c.dir, c.change.ID, rand.Uint64())
}
