package delta

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"
)

// state is a version of a table without its files, which eachFile reads.
type state struct {
	t        *Table
	version  int64
	protocol *protocol
	metadata *metadata
	txns     map[string]*txn
	domains  map[string]*domain

	listed   *listing // nil for a table that does not exist
	base     checkpoint
	sidecars []logFile
	commits  []commitFile
	// last has the number of the last action for each file in commits. Adds and removes are numbered together from 1.
	last       map[fileKey]int64
	numActions int64
	// flaws has the flaws of the actions that are not superseded, by their subjects, without the files of the checkpoint.
	flaws map[fileKey]error
}

func (t *Table) emptyState() *state {
	return &state{t: t, version: noVersion, txns: map[string]*txn{}, domains: map[string]*domain{},
		last: map[fileKey]int64{}, flaws: map[fileKey]error{}}
}

// listCurrent lists a log whose newest version can be read.
func (t *Table) listCurrent(ctx context.Context) (*listing, error) {
	// The listing of a directory can omit a file that is created meanwhile, and contain a later one. A gap therefore
	// counts only if the next listing has it too.
	for earlier := int64(noVersion); ; {
		l, err := t.listRecent(ctx)
		if err != nil {
			return nil, err
		}
		_, _, missing := l.segment(l.newest())
		switch missing {
		case noVersion:
			return l, nil
		case earlier:
			return nil, t.gap(missing)
		}
		earlier = missing
	}
}

// load reads a version. It refuses a table that Sluice must not read.
func (t *Table) load(ctx context.Context, l *listing, version int64) (*state, error) {
	base, commits, missing := l.segment(version)
	if missing != noVersion {
		return nil, t.gap(missing)
	}
	if err := t.keepSegment(ctx, base, commits); err != nil {
		return nil, err
	}
	s := t.emptyState()
	s.base, s.listed = base, l
	for _, part := range base.parts {
		err := t.readCheckpoint(ctx, part, tableColumns, func(a *action) error {
			s.describe(a)
			s.noteFlaw(a)
			return s.addSidecar(part.location, a.Sidecar)
		})
		if err != nil {
			return nil, err
		}
	}
	if len(base.parts) > 0 && (s.protocol == nil || s.metadata == nil) {
		return nil, t.refuse("the checkpoint %s is damaged: it lacks the protocol or the metadata",
			base.parts[0].location)
	}
	s.version = base.version
	if err := s.apply(ctx, commits, nil); err != nil {
		return nil, err
	}
	if s.protocol == nil || s.metadata == nil {
		return nil, t.refuse("%s is damaged: it lacks the protocol or the metadata",
			t.inLog(versionName(0, commitEnding)))
	}
	if err := s.protocol.checkReading(); err != nil {
		return nil, t.refuse("%w; use a program with this support, such as Spark", err)
	}
	return s, nil
}

func (s *state) addSidecar(part string, c *sidecar) error {
	if c == nil {
		return nil
	}
	location, err := locate(s.t.inLog(sidecarDir), c.Path)
	if err != nil {
		return s.t.refuse("the checkpoint %s is damaged: %w", part, err)
	}
	s.sidecars = append(s.sidecars, logFile{location: location, size: unknown})
	return nil
}

// describe applies an action that is neither an add nor a remove.
func (s *state) describe(a *action) {
	switch {
	case a.Protocol != nil:
		s.protocol = a.Protocol
	case a.Metadata != nil:
		s.metadata = a.Metadata
	case a.Txn != nil:
		s.txns[a.Txn.AppID] = a.Txn
	case a.Domain != nil && a.Domain.Removed:
		delete(s.domains, a.Domain.Name)
	case a.Domain != nil:
		s.domains[a.Domain.Name] = a.Domain
	}
}

// noteFlaw records the flaw of an action in place of that of the action which it supersedes.
func (s *state) noteFlaw(a *action) {
	if a.flaw == nil && len(s.flaws) == 0 {
		return
	}
	if key, ok := a.subject(); a.flaw != nil {
		s.flaws[key] = a.flaw
	} else if ok {
		delete(s.flaws, key)
	}
}

// apply applies the next commits. observe, which may be nil, gets each action before it is applied. It refuses a result
// that contains an action with a flaw.
func (s *state) apply(ctx context.Context, commits []commitFile, observe func(commitFile, *action)) error {
	err := s.t.readCommits(ctx, commits, func(c commitFile, a *action) error {
		if observe != nil {
			observe(c, a)
		}
		s.describe(a)
		s.noteFlaw(a)
		if f := a.file(); f != nil {
			s.numActions++
			s.last[f.key()] = s.numActions
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.commits = append(s.commits, commits...)
	s.version += int64(len(commits))
	if len(s.flaws) == 0 {
		return nil
	}
	byText := func(a, b error) int { return strings.Compare(a.Error(), b.Error()) }
	return slices.MinFunc(slices.Collect(maps.Values(s.flaws)), byText) // the same one in every run
}

// applyLater is apply for all commits after the version. Versions have no gaps (PROTOCOL.md, "Delta Log Entries"), so
// the first missing one ends the log, and no listing is needed.
func (s *state) applyLater(ctx context.Context, observe func(commitFile, *action)) error {
	for {
		err := s.apply(ctx, []commitFile{{version: s.version + 1, size: unknown}}, observe)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// eachFile calls visit for the add of each live file and for each tombstone, the oldest first. written is the time of
// the file of the log that contains the action.
func (s *state) eachFile(ctx context.Context, visit func(a *action, written time.Time) error) error {
	for _, part := range slices.Concat(s.base.parts, s.sidecars) {
		err := s.t.readCheckpoint(ctx, part, fileColumns, func(a *action) error {
			if f := a.file(); f == nil || s.last[f.key()] != 0 {
				return nil
			}
			if a.flaw != nil {
				return a.flaw
			}
			return visit(a, s.base.modified)
		})
		if err != nil {
			return err
		}
	}
	var number int64
	return s.t.readCommits(ctx, s.commits, func(c commitFile, a *action) error {
		f := a.file()
		if f == nil {
			return nil
		}
		number++
		if s.last[f.key()] != number {
			return nil
		}
		return visit(a, c.modified)
	})
}

// eachLive calls visit for each live file.
func (s *state) eachLive(ctx context.Context, visit func(*add) error) error {
	var live int64
	err := s.eachFile(ctx, func(a *action, _ time.Time) error {
		if a.Add == nil {
			return nil
		}
		live++
		return visit(a.Add)
	})
	if err != nil {
		return err
	}
	return s.checkCount(ctx, live)
}

// checksumFile returns the checksum file of the version. The listing shows whether a version that it has, has one.
func (s *state) checksumFile() (_ logFile, mayExist bool) {
	if s.listed == nil || s.version > s.listed.newest() {
		return s.t.fileOf(commitFile{version: s.version, size: unknown}, checksumEnding), true
	}
	i := slices.IndexFunc(s.listed.checksums, func(c commitFile) bool { return c.version == s.version })
	if i < 0 {
		return logFile{}, false
	}
	return s.t.fileOf(s.listed.checksums[i], checksumEnding), true
}

// checkCount compares the number of live files with that in the version's checksum file, which is optional. Nothing
// else shows that a commit has lost whole lines.
func (s *state) checkCount(ctx context.Context, live int64) error {
	f, mayExist := s.checksumFile()
	if !mayExist {
		return nil
	}
	location := f.location
	content, err := s.t.read(ctx, f)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return s.t.unreadable(location, err)
	}
	var checksum struct {
		Files *int64 `json:"numFiles"`
	}
	if json.Unmarshal(content, &checksum) == nil && checksum.Files != nil && *checksum.Files != live {
		return s.t.refuse("its log has %d files in version %d, but %s states %d: %s or an earlier file is damaged", live,
			s.version, location, *checksum.Files, versionName(s.version, commitEnding))
	}
	return nil
}
