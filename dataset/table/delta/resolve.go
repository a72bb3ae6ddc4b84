package delta

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Resolve implements table.Table.
//
// A try can still succeed while its version is free. Resolve takes that version with a commit without changes. It does
// not send the try again, because a VACUUM may have removed the new files since. The empty commit decides the
// outcome because a version is written only once (PROTOCOL.md, "Creation of New Log Entries").
func (t *Table) Resolve(ctx context.Context, change *table.Change,
	tries table.Tries) (r table.Result, committed bool, err error) {
	c, err := t.newCommitter(ctx, change, tries)
	if err != nil {
		return r, false, err
	}
	r, committed, open, err := c.examineTries(ctx)
	if committed || err != nil {
		return r, committed, err
	}
	if len(open) == 0 {
		return r, false, c.removeTemporary(ctx)
	}
	l, err := t.listCurrent(ctx)
	if err != nil {
		return r, false, err
	}
	if next := l.newest() + 1; slices.Contains(open, next) {
		if err := c.take(ctx, l); err != nil && !errors.Is(err, fs.ErrExist) {
			return r, false, err
		}
	}
	if r, committed, open, err = c.examineTries(ctx); committed || err != nil {
		return r, committed, err
	}
	if len(open) > 0 {
		return c.resolveByFiles(ctx, l, open[0])
	}
	return r, false, c.removeTemporary(ctx)
}

// examineTries reads the versions that were tried. open are those that the log lacks.
func (c *committer) examineTries(ctx context.Context) (r table.Result, found bool, open []int64, err error) {
	for _, version := range slices.Backward(c.tried) {
		info, err := c.t.readInfo(ctx, version)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			open = append(open, version)
		case err != nil:
			return r, false, nil, err
		case info.TxnID == c.change.ID:
			r, err = c.resultOf(ctx, version)
			return r, err == nil, nil, err
		}
	}
	return r, false, open, nil
}

// resultOf returns the result of the change, which is committed as a version.
func (c *committer) resultOf(ctx context.Context, version int64) (table.Result, error) {
	if err := c.checkVisible(ctx, version); err != nil {
		return table.Result{}, err
	}
	r := table.Result{Snapshot: strconv.FormatInt(version, 10)}
	named := map[string]bool{}
	err := c.t.readJSON(ctx, c.t.inLog(versionName(version, commitEnding)), func(a *action) error {
		count(&r, a)
		if f := a.file(); f != nil {
			location, err := locate(c.t.root, f.Path)
			named[path.Base(location)] = true
			return err
		}
		return nil
	})
	if err != nil {
		return r, uncertain(err)
	}
	r.Left = partitionsLeft(c.whole, named)
	if err := c.removeTemporary(ctx); err != nil {
		r.Notes = append(r.Notes, model.CodeCleanupFailed.Note("a temporary file in the log was not removed: "+err.Error()))
	}
	return r, nil
}

// partitionsLeft returns the keys of the partitions of a compaction whose new files its commit lacks. named has the
// last names of the files in the commit, because another process may have the table at another path.
func partitionsLeft(c *table.Change, named map[string]bool) []string {
	if c.Mode != table.Compact {
		return nil
	}
	left := lists.Set(lists.Of(c.Added, func(f table.NewFile) string { return f.Partition.Key }))
	for _, f := range c.Added {
		if named[path.Base(f.Location)] {
			delete(left, f.Partition.Key)
		}
	}
	return slices.Sorted(maps.Keys(left))
}

// endedPrefix precedes the id of a change in the commit that takes the version of its last try.
const endedPrefix = "ended-"

// take commits the version after the listed ones. The first version of a table must have metadata ("Change
// Metadata"), so it is the change itself; no VACUUM runs without a table.
func (c *committer) take(ctx context.Context, l *listing) error {
	var actions []action
	if l.newest() == noVersion {
		missing, err := c.t.store.FindMissing(ctx, c.change.Added)
		if missing != "" { // the commit must not name it, and no other one can take the version
			return c.t.unknown(0)
		}
		if err == nil {
			err = c.begin(ctx, l)
		}
		if err == nil {
			actions, err = c.actions(ctx)
		}
		if err != nil {
			return err
		}
	} else {
		s, err := c.t.load(ctx, l, l.newest())
		if err != nil {
			return err
		}
		info, err := s.emptyCommit(ctx, endedPrefix+c.change.ID)
		if err != nil {
			return err
		}
		actions = append(actions, info)
	}
	content, err := encodeActions(actions)
	if err != nil {
		return err
	}
	return c.t.store.Create(ctx, c.t.inLog(versionName(l.newest()+1, commitEnding)), content)
}

// emptyCommit returns the provenance of a next version that changes no file.
func (s *state) emptyCommit(ctx context.Context, id string) (action, error) {
	d, err := s.definition()
	if err != nil {
		return action{}, err
	}
	if err := d.protocol.checkWriting(); err != nil {
		return action{}, s.t.refuse("%w", err)
	}
	return s.infoAction(ctx, d, commitInfo{Timestamp: s.t.now(ctx).UnixMilli(), Operation: "Empty Commit",
		Parameters: map[string]string{}, BlindAppend: true, TxnID: id})
}

// resolveByFiles resolves a change whose try is for a version that the log does not have, although it is not the next
// one. Another writer has removed old commits, or has replaced the table. A checkpoint has no commitInfo
// ("Checkpoints"), but the names of data files are unique ("Data Files"), so an add or a tombstone proves the commit.
func (c *committer) resolveByFiles(ctx context.Context, l *listing, version int64) (table.Result, bool, error) {
	if l.newest() == noVersion {
		return table.Result{}, false, c.t.unknown(version)
	}
	s, err := c.t.load(ctx, l, l.newest())
	if err != nil {
		return table.Result{}, false, err
	}
	added := map[string]bool{}
	for _, f := range c.change.Added {
		added[f.Location] = true
	}
	err = s.eachFile(ctx, func(a *action, _ time.Time) error {
		if location, err := locate(c.t.root, a.file().Path); err == nil && added[location] {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return table.Result{Snapshot: strconv.FormatInt(version, 10), Files: int64(len(c.change.Removed))}, true, nil
	}
	return table.Result{}, false, errors.Join(err, c.t.unknown(version))
}

func (t *Table) unknown(version int64) error {
	return model.Failf(model.ReasonUnknownOutcome, "%s: %w: its log lacks version %d", t.root, table.ErrUnknown, version)
}

// removeTemporary removes the files in which a killed process has prepared a try, or the checkpoint after it. All tried
// versions are taken. If another process still needs such a file, its try fails or its checkpoint is skipped.
func (c *committer) removeTemporary(ctx context.Context) error {
	if len(c.tried) == 0 {
		return nil
	}
	entries, err := c.t.store.List(ctx, join(c.t.root, logDir), table.TempPrefix)
	if err != nil {
		return err
	}
	var locations []string
	for _, e := range entries {
		name := strings.TrimPrefix(e.Name, table.TempPrefix)
		tried := slices.ContainsFunc(c.tried, func(v int64) bool { return strings.HasPrefix(name, versionName(v, ".")) })
		if tried || strings.HasPrefix(name, lastCheckpoint) {
			locations = append(locations, c.t.inLog(e.Name))
		}
	}
	return storage.SkipForbidden(ctx, c.t.store.Remove(ctx, locations...))
}
