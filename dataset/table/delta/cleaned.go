package delta

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
)

// Writers remove the commits and the checkpoints that a newer checkpoint replaces (PROTOCOL.md, "Metadata
// Cleanup"). They can do that at any time, so a listed file can be gone, and a free version can be an old one.

// errNotInLog is fs.ErrNotExist for a file of the log.
var errNotInLog = fmt.Errorf("%w", fs.ErrNotExist)

// maxReads is how often a table is read while files of its log disappear. The last failure counts as damage.
const maxReads = 3

// Read implements table.Table.
func (t *Table) Read(ctx context.Context, o table.ReadOptions) (s *table.Snapshot, err error) {
	for range maxReads {
		if s, err = t.readOnce(ctx, o); !errors.Is(err, errNotInLog) {
			break
		}
	}
	return s, err
}

// conflictIfCleaned returns a conflict in place of the failure for a missing file of the log. The new plan lists the
// log again, and reports the file if the table still needs it.
func (t *Table) conflictIfCleaned(failure error) error {
	if errors.Is(failure, errNotInLog) {
		return t.conflict("files of its log were removed during the commit")
	}
	return failure
}

// awake is the time between the last look at the log and a try within which no cleaning is expected.
const awake = time.Second

// checkNotCleaned returns errNotInLog if a process has slept so long that the version which it is going to try was
// committed and removed again. Sluice keeps the versions of unfinished jobs, but other programs do not know them.
func (c *committer) checkNotCleaned(ctx context.Context, version int64) error {
	if c.t.now(ctx).Sub(c.caughtUp) < awake {
		return nil
	}
	l, err := c.t.listRecent(ctx)
	if err != nil || l.newest() < version {
		return err
	}
	// The log has the version or later ones, so this try cannot succeed. It finds the file, unless that was removed.
	_, err = c.t.readInfo(ctx, version)
	return err
}

// checkVisible returns an error if readers skip the version that has the change. That happens if another writer's
// commit of that number was removed before the change was written, because a checkpoint replaces it. The oldest commits
// are removed first, so the commit before the version proves that this has not happened.
func (c *committer) checkVisible(ctx context.Context, version int64) error {
	if version > 0 {
		f, _, err := c.t.store.Open(ctx, c.t.inLog(versionName(version-1, commitEnding)))
		if err == nil {
			return f.Close()
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	l, err := c.t.listRecent(ctx)
	if err != nil {
		return err
	}
	if base, _, _ := l.segment(l.newest()); base.version < version {
		return nil
	}
	_, _, err = c.resolveByFiles(ctx, l, version)
	return err
}
