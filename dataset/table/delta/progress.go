package delta

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// The applications of Sluice's txn actions. The names are durable. A txn has one number, so a version of the read list
// takes four: its number, both halves of its UUID, and the version of the table that has recorded it.
const (
	keyPrefix     = "sluice.key."
	keysFromApp   = "sluice.keys-from" // the version of the table that has dropped the earlier keys
	listNumberApp = "sluice.read-list.number"
	listHighApp   = "sluice.read-list.id-high"
	listLowApp    = "sluice.read-list.id-low"
	listCommitApp = "sluice.read-list.commit"
)

// listProperty marks a table that has a read list, because other writers can drop the txn actions of 0.4.0.
const listProperty = "sluice.read-list"

// key reports whether the table has a key. since is the version that has recorded or dropped it, or noVersion.
func (s *state) key(key string) (has bool, since int64) {
	recorded, dropped := s.txns[keyPrefix+key], s.txns[keysFromApp]
	switch {
	case key == "" || recorded == nil:
		return false, noVersion
	case dropped != nil && dropped.Version > recorded.Version:
		return false, dropped.Version
	}
	return true, recorded.Version
}

func (s *state) hasKey(key string) bool {
	has, _ := s.key(key)
	return has
}

// checkKey refuses a key that no longer shows whether the table has its rows, because a RESTORE keeps all txn actions.
func (s *state) checkKey(ctx context.Context, l *listing, key string) error {
	_, since := s.key(key)
	if since == noVersion {
		return nil
	}
	l, err := s.t.reaching(ctx, l, since)
	if err != nil {
		return err
	}
	restore, err := s.undoneBy(ctx, since, l.after(since, s.version))
	if err != nil || restore == noVersion {
		return err
	}
	return model.Failf(model.ReasonUser, "key: version %d of the Delta table %s has added or replaced the rows of this "+
		"key, and version %d has restored a version before that: if the table lacks the rows, append them with another --key",
		since, s.t.root, restore)
}

// list returns the version of the read list and the version of the table that has recorded it. ok is false if the
// table lacks one of the actions.
func (s *state) list() (v layout.ListVersion, commit int64, ok bool) {
	number, high := s.txns[listNumberApp], s.txns[listHighApp]
	low, at := s.txns[listLowApp], s.txns[listCommitApp]
	if number == nil || high == nil || low == nil || at == nil {
		return v, noVersion, false
	}
	var id uuid.UUID
	binary.BigEndian.PutUint64(id[:8], uint64(high.Version))
	binary.BigEndian.PutUint64(id[8:], uint64(low.Version))
	return layout.ListVersion{Number: number.Version, ID: id.String()}, at.Version, true
}

// progressActions returns the txn actions of a change that becomes the next version at a time in milliseconds.
func (s *state) progressActions(c *table.Change, now int64) (actions []action, err error) {
	version := s.version + 1
	record := func(app string, n int64) { actions = append(actions, action{Txn: &txn{app, n, &now}}) }
	isKey := func(app string) bool { return strings.HasPrefix(app, keyPrefix) }
	if c.DropsKeys && slices.ContainsFunc(slices.Collect(maps.Keys(s.txns)), isKey) {
		record(keysFromApp, version)
	}
	if c.Key != "" {
		record(keyPrefix+c.Key, version)
	}
	if c.List == (layout.ListVersion{}) {
		return actions, nil
	}
	id, err := uuid.Parse(c.List.ID)
	if err != nil || id.String() != c.List.ID {
		return nil, model.Failf(model.ReasonInternal, "the version of a read list has the id %q, which is no UUID", c.List.ID)
	}
	// Keys expire as the table specifies, because each has an action of its own. These four never become more, and a
	// feed that pauses for longer than the retention must continue.
	keep := func(app string, n int64) {
		actions = append(actions, action{Txn: &txn{app, n, new(int64(neverExpires))}})
	}
	keep(listNumberApp, c.List.Number)
	keep(listHighApp, int64(binary.BigEndian.Uint64(id[:8])))
	keep(listLowApp, int64(binary.BigEndian.Uint64(id[8:])))
	keep(listCommitApp, version)
	return actions, nil
}

// readList sets the fields of a snapshot that describe the read list.
func (s *state) readList(ctx context.Context, l *listing, to *table.Snapshot) error {
	const advice = table.ListAdvice
	list, commit, ok := s.list()
	if !ok {
		if s.metadata.Configuration.get(listProperty) != "" {
			to.ListErr = s.t.refuse("the txn actions with the version of its read list are gone, probably because of "+
				"delta.setTransactionRetentionDuration, so --new cannot determine which files were read; %s", advice)
		}
		return nil
	}
	to.List = list
	l, err := s.t.reaching(ctx, l, commit)
	if err != nil {
		return err
	}
	commits := l.after(commit, s.version)
	if int64(len(commits)) != s.version-commit {
		to.ListNote = fmt.Sprintf("the log no longer has all commits after version %d, which recorded the read list; a "+
			"RESTORE among those that another program has removed is not detected", commit)
	}
	restore, err := s.undoneBy(ctx, commit, commits)
	if err == nil && restore != noVersion {
		to.ListErr = s.t.refuse("version %d has restored a version before %d, so the table lacks rows of files that its "+
			"read list contains; restore version %d or a later one, or %s", restore, commit, commit, advice)
	}
	return err
}
