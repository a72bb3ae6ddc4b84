package delta

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"reflect"
	"strconv"
	"time"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
)

// maxCommitTime limits how long a change tries the next version while other writers take them.
const maxCommitTime = 5 * time.Minute

// committer commits one change.
type committer struct {
	t *Table
	// whole is the change of the caller, and change the rest of it without the partitions in left, which have conflicts.
	whole, change *table.Change
	left          []string
	tries         table.Tries
	// tried are the versions that a process may have sent.
	tried []int64
	base  int64

	state *state
	// d is the definition after the change, and redefines has the actions that make it.
	d          *definition
	redefines  []action
	baseForms  string // those of the version that the job has read
	partitions *partitionReader
	adds       []*add
	// replaced has the files that the change removes; nil if they must be determined again.
	replaced []*add
	// scope has the locations of the removed and the watched files, or the identities of the partitions to overwrite.
	scope map[string]bool
	// keys is set for a change with a range of keys.
	keys *keyTest
	// selector adds the partitions of a change with a condition to scope, as they are found.
	selector *scope.Selector
	// changed has the files of a compaction that other writers have removed or changed, with the conflict for each.
	changed map[string]error
	// caughtUp is when the next version was last found to be free.
	caughtUp time.Time
}

// Commit implements table.Table.
//
// A commit is the creation of the file of the next version, which must never replace an existing one (PROTOCOL.md,
// "Creation of New Log Entries"; further names in quotes are its sections, too). So the store decides between two
// writers, and the loser reads the winner's commit and tries the version after it. Earlier tries are examined first,
// because the process that has sent one may have died before the answer.
func (t *Table) Commit(ctx context.Context, change *table.Change, tries table.Tries) (table.Result, error) {
	c, err := t.newCommitter(ctx, change, tries)
	if err != nil {
		return table.Result{}, uncertain(err)
	}
	if r, found, _, err := c.examineTries(ctx); found || err != nil {
		return r, uncertain(err)
	}
	r, failure := c.run(ctx)
	if failure == nil && !r.HasKey {
		return r, nil
	}
	// A refusal or a conflict states that the change is not committed. That holds only if no try can still succeed.
	own, found, open, err := c.examineTries(ctx)
	if found || err != nil {
		return own, uncertain(err)
	}
	if len(open) > 0 {
		return table.Result{}, uncertain(cmp.Or(failure, t.unknown(open[0])))
	}
	return r, t.conflictIfCleaned(failure)
}

// uncertain returns an error that does not state how a commit has ended, and nil for nil.
func uncertain(err error) error {
	if err == nil {
		return nil
	}
	return model.Failf(model.ReasonIO, "%w", table.OnlyOutage(err))
}

func (t *Table) newCommitter(ctx context.Context, change *table.Change, tries table.Tries) (*committer, error) {
	c := &committer{t: t, whole: change, change: change, tries: tries, base: noVersion}
	stored, err := tries.All(ctx)
	if err != nil {
		return nil, err
	}
	for _, try := range stored {
		version, err := strconv.ParseInt(string(try), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("the record of a commit to %s is damaged: %w", t.root, err)
		}
		c.tried = append(c.tried, version)
	}
	if !change.Base.New {
		if c.base, err = strconv.ParseInt(change.Base.Snapshot, 10, 64); err != nil {
			return nil, fmt.Errorf("the job has no version of %s: %w", t.root, err)
		}
	}
	return c, nil
}

// run tries versions until one is committed. It needs every commit since the base, because a checkpoint shows only the
// resulting state ("Checkpoints"), and not whether a commit conflicts or is the change's own.
func (c *committer) run(ctx context.Context) (table.Result, error) {
	l, err := c.t.listCurrent(ctx)
	if err != nil {
		return table.Result{}, err
	}
	if !c.change.Base.New {
		if l, err = c.t.withSegment(ctx, l, c.base); err != nil {
			return table.Result{}, err
		}
	}
	if err := c.begin(ctx, l); err != nil {
		return table.Result{}, err
	}
	pending, missing := l.consecutive(c.base, l.newest())
	if missing != noVersion {
		return table.Result{}, c.t.conflict("its log no longer has version %d", missing)
	}
	for deadline := c.t.options.Now().Add(maxCommitTime); c.t.options.Now().Before(deadline); pending = nil {
		r, done, err := c.catchUp(ctx, pending)
		if done || err != nil {
			return r, err
		}
		if r, done, err = c.try(ctx); done || err != nil {
			return r, err
		}
	}
	return table.Result{}, model.Failf(model.ReasonConflict, "other writers have taken every version of %s for %v; run "+
		"the job again when they commit less often", c.t.root, maxCommitTime)
}

func (t *Table) conflict(format string, a ...any) error {
	return model.Failf(model.ReasonConflict, "%s: %w: %s", t.root, table.ErrConflict, fmt.Sprintf(format, a...))
}

// begin reads the version on which the change is based, and prepares what all tries share.
func (c *committer) begin(ctx context.Context, l *listing) (err error) {
	c.state = c.t.emptyState()
	if !c.change.Base.New {
		if _, _, missing := l.segment(c.base); missing != noVersion {
			return c.t.conflict("its log no longer has version %d, which the job has read", c.base)
		}
		if c.state, err = c.t.load(ctx, l, c.base); err != nil {
			return err
		}
		// A table that was removed and created again has the same numbers of versions, but another id ("Change Metadata").
		if c.state.metadata.ID != c.change.Base.Table {
			return c.t.conflict("it was replaced by another table")
		}
	}
	if c.baseForms, err = c.state.forms(); err != nil {
		return err
	}
	if err := c.redefine(); err != nil {
		return err
	}
	// A later version with other properties is a conflict, so the check holds for the version that the commit follows.
	if _, err := c.t.checkChange(c.d, c.change.Mode, c.change.Key); err != nil {
		return err
	}
	c.partitions = c.d.partitionReader(c.t.options.Zone)
	if c.change.Condition != nil {
		if c.selector, err = scope.Select(c.change.Condition); err != nil {
			return err
		}
	}
	if err := c.prepareFiles(ctx); err != nil {
		return err
	}
	return c.prepareRows()
}

// prepareFiles determines what the change adds, and which files or partitions it replaces.
func (c *committer) prepareFiles(ctx context.Context) error {
	c.scope, c.changed = map[string]bool{}, map[string]error{}
	c.adds, c.replaced = nil, nil
	for _, r := range c.change.Removed {
		c.scope[r.Location] = true
	}
	for i := range c.change.Added {
		f := &c.change.Added[i]
		a, err := c.newAdd(ctx, f)
		if err != nil {
			return c.t.refuse("%w", err)
		}
		c.adds = append(c.adds, a)
		if c.change.Mode == table.OverwritePartitions {
			c.scope[c.d.identity(f.Partition.Values)] = true
		}
	}
	return nil
}

// redefine determines the definition after the change. The protocol and the metadata are written only if they change,
// because that makes the commits of other writers fail. A metaData action replaces all earlier metadata ("Change
// Metadata"), so it repeats what the change keeps.
func (c *committer) redefine() (err error) {
	if c.change.Base.State != nil {
		c.d, err = c.t.redefined(c.change.Base)
	} else {
		c.d, err = c.state.definition()
	}
	if err != nil {
		return err
	}
	properties := maps.Clone(c.change.Properties)
	delete(properties, description.FormsProperty) // see formsActions
	m := c.d.metadata.with(properties)
	if c.change.List != (layout.ListVersion{}) {
		m.Configuration[listProperty] = new("true")
	}
	if !reflect.DeepEqual(c.d.protocol, c.state.protocol) {
		c.redefines = append(c.redefines, action{Protocol: c.d.protocol})
	}
	if !m.equals(c.state.metadata) {
		c.redefines = append(c.redefines, action{Metadata: m})
	}
	return nil
}

func (m *metadata) equals(other *metadata) bool {
	return other != nil && reflect.DeepEqual(m.with(nil), other.with(nil))
}

// try tries to commit the next version. done is false if another writer has taken it.
func (c *committer) try(ctx context.Context) (r table.Result, done bool, err error) {
	version := c.state.version + 1
	actions, err := c.actions(ctx)
	if err != nil {
		return r, false, err
	}
	content, err := encodeActions(actions)
	if err != nil {
		return r, false, err
	}
	// The try is stored before it is sent, so that another process knows where to look for the commit after a crash.
	if err := c.tries.Add(ctx, strconv.AppendInt(nil, version, 10)); err != nil {
		return r, false, uncertain(err)
	}
	if err := c.checkNotCleaned(ctx, version); err != nil {
		return r, false, err
	}
	location := c.t.inLog(versionName(version, commitEnding))
	err = c.t.store.Create(ctx, location, content)
	if isDenied(err) {
		return r, false, c.t.refuse("%w", err)
	}
	c.tried = append(c.tried, version)
	if errors.Is(err, fs.ErrExist) {
		return r, false, nil
	}
	r = table.Result{Snapshot: strconv.FormatInt(version, 10), Left: c.left}
	if err != nil {
		// The file may exist although the request has failed. commitInfo may hold any data of the writer ("Commit
		// Provenance Information"), and its id shows whose commit the version is.
		info, unread := c.t.readInfo(ctx, version)
		if unread != nil {
			return table.Result{}, false, err
		}
		if info.TxnID != c.change.ID {
			return table.Result{}, false, nil
		}
		r.Notes = append(r.Notes, model.CodeTableCommit.Notef(
			"version %d is committed, although its write has reported: %v", version, err))
	}
	if err := c.checkVisible(ctx, version); err != nil {
		return table.Result{}, false, err
	}
	for i := range actions {
		count(&r, &actions[i])
	}
	r.Notes = append(r.Notes, c.d.notesOnBounds(c.change.Added)...)
	// Only a committed version may have a checkpoint, and readers do not need one ("Checkpoints"). So its failure is a
	// note.
	if note := c.checkpointAfter(ctx, commitFile{version: version, size: int64(len(content))}); note != "" {
		r.Notes = append(r.Notes, model.CodeCleanupFailed.Note(note))
	}
	return r, true, nil
}

// isDenied reports whether the only request of a write was refused, so that it has no effect later.
func isDenied(err error) bool {
	if request, ok := errors.AsType[*storage.Error](err); ok {
		return request.Kind == storage.Denied && request.Op == storage.OpPut && request.Tries <= 1
	}
	var local *fs.PathError
	return errors.Is(err, fs.ErrPermission) && errors.As(err, &local) && (local.Op == "open" || local.Op == "mkdir")
}

// count adds what an action of a commit removes to its result.
func count(r *table.Result, a *action) {
	if a.Remove != nil {
		r.Files++
		if a.Remove.Vector != nil {
			r.DeleteFiles++
		}
	}
}
