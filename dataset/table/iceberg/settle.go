package iceberg

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage"
)

// outcome is the end of a try: it is committed, or it never will be.
type outcome struct {
	committed bool
	// refusal is set if another try would fail, too.
	refusal error
	current *metadata
}

// settle sends a try until its outcome is certain. inDoubt states that a request with the try may be on its way, or
// may have been executed; the table is then examined first. After an error the outcome is open.
//
// A request without an answer can be executed at any later time, as long as its requirements hold. Therefore the same
// request is repeated, and no other, until the table has changed. A refusal proves nothing by itself: the catalog also
// refuses the repetition of a request that has succeeded, and a proxy can repeat requests. The REST API
// states for the statuses 500, 502 and 504 of updateTable that the state of the commit is unknown.
func (c *committer) settle(ctx context.Context, y *try, inDoubt bool) (outcome, error) {
	var answer error
	for round := 0; ; round++ {
		if round > 0 || inDoubt {
			m, err := c.current(ctx)
			if err != nil {
				return outcome{}, err
			}
			if c.shows(m, y) {
				return outcome{committed: true}, nil
			}
			open, err := c.isOpen(ctx, m, y)
			if err != nil {
				return outcome{}, err
			}
			if !open {
				return c.afterClose(ctx, m, y, inDoubt)
			}
		}
		if round > 0 {
			if o, over, err := c.afterAnswer(answer, inDoubt); over {
				return o, err
			}
			if err := c.pause(ctx, round-1); err != nil {
				return outcome{}, err
			}
		}
		answer = c.catalog.Commit(ctx, y.Request)
		if answer == nil {
			return outcome{committed: true}, nil
		}
		var failed *restcatalog.Error
		inDoubt = inDoubt || !errors.As(answer, &failed) || failed.Unanswered()
	}
}

// afterAnswer decides whether a try whose requirements still hold is given up after an answer.
func (c *committer) afterAnswer(answer error, inDoubt bool) (o outcome, over bool, err error) {
	status := restcatalog.StatusOf(answer)
	// An invalid request is refused whenever it arrives. A missing right can be that of this process alone.
	invalid := status == http.StatusBadRequest || status == http.StatusUnprocessableEntity
	repeatable := status == http.StatusConflict || transient(answer)
	switch {
	case repeatable && c.now().Before(c.deadline):
		return outcome{}, false, nil
	case inDoubt && !invalid:
		return outcome{}, true, answer
	case status == http.StatusConflict:
		return outcome{refusal: c.outpaced()}, true, nil
	}
	return outcome{refusal: answer}, true, nil
}

// shows reports whether the metadata contains the effect of a try. The snapshot can have expired since, so a child of
// it counts, and so does a property that names it.
func (c *committer) shows(m *metadata, y *try) bool {
	if !c.isOurs(m) {
		return false
	}
	if c.change.Base.New { // no other commit assigns this UUID
		return true
	}
	for _, s := range m.snapshots {
		if s.SnapshotID == y.Snapshot.SnapshotID || parentOf(s) == idOf(&y.Snapshot) {
			return true
		}
	}
	if slices.Contains(m.keyEntries(), keyEntry(hashKey(c.change.Key), y.Snapshot.SnapshotID)) {
		return true
	}
	list, err := m.list()
	return err == nil && list.Snapshot == y.Snapshot.SnapshotID
}

// isOpen reports whether the catalog would accept a try, and the table would then be whole. Besides the
// requirements, a catalog refuses a sequence number that a commit to any branch has taken.
func (c *committer) isOpen(ctx context.Context, m *metadata, y *try) (bool, error) {
	unmet := slices.ContainsFunc(y.Request.Requirements, func(r requirement) bool { return !meets(m, r) })
	if unmet || c.missing != "" || (m != nil && m.Version > 1 && m.LastSequence >= y.Snapshot.SequenceNumber) {
		return false, nil
	}
	// A process that gives a try up removes its manifest list before the data files.
	_, err := c.readFile(ctx, y.Snapshot.ManifestList)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// afterClose decides the outcome of a try that can no longer succeed, and whose snapshot the table does not have. The
// snapshot may have expired.
func (c *committer) afterClose(ctx context.Context, m *metadata, y *try, inDoubt bool) (outcome, error) {
	failed := outcome{current: m}
	if !c.isOurs(m) {
		if inDoubt && !c.change.Base.New {
			return outcome{}, c.unknown("it was dropped, renamed or replaced while the commit had no answer, so no file " +
				"was removed")
		}
		return failed, nil
	}
	if m.excludes(&y.Snapshot) {
		return failed, nil
	}
	named, err := c.namedBy(ctx, m)
	if err != nil {
		return outcome{}, err
	}
	added := lists.Of(c.change.Added, func(f table.NewFile) string { return f.Location })
	ours := slices.ContainsFunc(added, named.has)
	for location := range named {
		ours = ours || strings.HasPrefix(path.Base(location), c.change.ID+"-")
	}
	switch {
	case ours:
		return outcome{committed: true}, nil
	case !inDoubt || m.continuesWithout(&y.Snapshot) || c.isRepeatable(m):
		return failed, nil
	}
	if err := errors.Join(c.removeUnused(ctx, nil),
		storage.SkipForbidden(ctx, c.store.Remove(ctx, added...))); err != nil {
		return outcome{}, err
	}
	return outcome{}, c.unknown("the commit had no answer, and the snapshots of that time have expired. Check whether "+
		"the table has the rows of the job before you repeat it (snapshot %d)", y.Snapshot.SnapshotID)
}

// isRepeatable reports whether the checks of another try would notice that the change was committed.
func (c *committer) isRepeatable(m *metadata) bool {
	keysComplete := len(m.keyEntries()) < maxKeys
	_, hasKey := m.findKey(c.change.Key)
	list, err := m.list()
	switch {
	case c.change.Mode == table.Compact, c.change.Keys != nil, len(c.change.Removed) > 0, hasKey:
		return true
	case c.change.Key != "" && keysComplete:
		return true
	}
	return c.change.List.Number > 0 && err == nil && list.ListVersion == c.change.ListBase
}

// excludes reports whether sequence numbers prove that the table has never had a snapshot: each successful commit
// gets a number of its own (specification, "Sequence Numbers"). Version 1 has none.
func (m *metadata) excludes(s *snapshot) bool {
	if m.Version == 1 || s.SequenceNumber == 0 {
		return false
	}
	for _, other := range m.snapshots {
		if other.SequenceNumber == s.SequenceNumber {
			return true
		}
	}
	return m.LastSequence < s.SequenceNumber
}

// continuesWithout reports whether main still has the parent of a snapshot, or another child of it. Main then lacks
// the rows of the snapshot. A missing parent proves nothing: some catalogs remove the ids of expired parents.
func (m *metadata) continuesWithout(s *snapshot) bool {
	for a := range m.ancestors(m.main) {
		if s.ParentSnapshotID != nil && parentOf(a) == parentOf(s) {
			return true
		}
	}
	return idOf(m.main) == parentOf(s)
}
