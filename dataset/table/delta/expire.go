package delta

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Expire implements table.Table. It removes the data files and the files of deletion vectors whose last remove is old
// enough, and the change files of old commits. It never lists the table's directory, which also has the files of
// writers that have not committed yet. The log keeps naming the files until they are gone, so a repetition finishes the
// work of an interrupted call.
func (t *Table) Expire(ctx context.Context, o table.ExpireOptions) (out table.Expiry, err error) {
	for range maxReads { // another process may clean the log
		if out, err = t.expireOnce(ctx, o); !errors.Is(err, errNotInLog) {
			break
		}
	}
	return out, err
}

func (t *Table) expireOnce(ctx context.Context, o table.ExpireOptions) (out table.Expiry, err error) {
	l, s, err := t.loadAsOf(ctx, "")
	if err != nil {
		return out, err
	}
	retention, err := s.metadata.Configuration.retention()
	if err = errors.Join(err, s.protocol.checkWriting()); err != nil {
		return out, t.refuse("%w; no file is removed", err)
	}
	e := &expiry{t: t, before: o.Before, retained: t.now(ctx).Add(-retention), earlier: s.readMark(ctx),
		old: map[string]bool{}, needed: map[string]bool{}, elsewhere: map[string]bool{}, outside: map[string]bool{},
		removedBy: map[string]int64{}}
	if e.retained.Before(e.before) {
		out.Notes = append(out.Notes, model.CodeExpiry.Notef("removed files stay as long as the table's %s specifies: %s",
			retentionProperty, cmp.Or(s.metadata.Configuration.get(retentionProperty), "7 days by default")))
		e.before = e.retained
	}
	out.Notes = append(out.Notes, s.cleanedTooEarly(t.now(ctx).Sub(e.before))...)
	first := e.earlier.Version + 1
	if o.CleanLog {
		first = 0
	}
	if l, err = t.reaching(ctx, l, first); err != nil {
		return out, err
	}
	if pending := l.after(e.earlier.Version, s.version); len(pending) > 0 {
		out.Oldest = pending[0].modified
	}
	sizes, err := e.find(ctx, l, s, o.Protector)
	if err != nil {
		return out, err
	}
	if e.protected.All.Code != "" {
		return e.protected.NoExpiry(), nil
	}
	out.Notes = append(out.Notes, e.notes...)
	if removed, err := t.removeCounted(ctx, sizes, o.DryRun, &out); !removed {
		return out, err
	}
	if !o.OnlyDue {
		out.Notes = append(out.Notes, e.endedVersions(sizes)...)
	}
	if e.work >= worthAMark && e.reached > e.earlier.Version {
		out.Due = true
		if err := s.writeMark(ctx, e, o.DryRun); err != nil {
			out.Notes = append(out.Notes, model.CodeCleanupFailed.Note(
				"the next expiry reads the same commits again: "+table.FirstLine(err)))
		}
	}
	if o.CleanLog {
		err = s.cleanLog(ctx, l, e, o, &out)
	}
	return out, err
}

// expiry determines the files that no version needs any more. It compares locations, however the log spells them.
type expiry struct {
	t *Table
	// before is the time from which on removed files are needed. From retained on a checkpoint has their tombstones.
	before, retained time.Time
	earlier          expiryMark
	// old has the files of the removes before that time, and needed those of live adds and later removes.
	old, needed map[string]bool
	// elsewhere has the last names of the needed files outside of the directory, which a link can lead back to.
	elsewhere map[string]bool
	// outside is like old, for the files outside of the directory. They stay.
	outside map[string]bool
	// removedBy has the last old commit with a remove of each file.
	removedBy map[string]int64
	// reached is the last version up to which all removes and change files are old. work counts these commits and their
	// files.
	reached   int64
	work      int
	protected table.Protected
	notes     model.Notes
}

// find returns the sizes of the expired files that still exist, and are not protected.
func (e *expiry) find(ctx context.Context, l *listing, s *state, protector table.Protector) (map[string]int64, error) {
	// A checkpoint lacks old tombstones and all change files, so the commits count, too.
	later, err := e.readOld(ctx, l.after(e.earlier.Version, s.version))
	if err != nil {
		return nil, err
	}
	if err := e.readState(ctx, s); err != nil {
		return nil, err
	}
	maps.DeleteFunc(e.old, func(location string, _ bool) bool { return !e.expired(location) })
	e.notes = table.SpareOutside(table.NewPlaces(e.t.root), e.old, e.outside)
	locations := slices.Collect(maps.Keys(e.old))
	found, err := e.t.store.Sizes(ctx, locations)
	if err != nil {
		return nil, err
	}
	sizes := map[string]int64{}
	for i, size := range found {
		if size != table.Missing {
			sizes[locations[i]] = size
		}
	}
	if len(sizes) == 0 {
		return nil, nil
	}
	if err := e.readYounger(ctx, later); err != nil {
		return nil, err
	}
	if e.protected, err = protector.Find(ctx, table.Search{Dir: e.t.root, Since: e.before}); err != nil {
		return nil, err
	}
	// A RESTORE may have added files again meanwhile.
	var damage error
	err = s.applyLater(ctx, func(_ commitFile, a *action) { damage = cmp.Or(damage, e.noteFile(a.file(), true)) })
	maps.DeleteFunc(sizes, func(location string, _ int64) bool { return !e.expired(location) })
	e.notes = append(e.notes, e.protected.Spare("the expiry", sizes)...)
	return sizes, cmp.Or(err, damage)
}

// endedVersions returns a note that names the newest version which needs one of the expired files. Expiry.Snapshots
// counts that version only when its commit leaves the log, which can be weeks later.
func (e *expiry) endedVersions(expired map[string]int64) model.Notes {
	var firstIntact int64
	for location := range expired {
		firstIntact = max(firstIntact, e.removedBy[location])
	}
	if firstIntact == 0 {
		return nil
	}
	return model.Notes{model.CodeExpiry.Notef(
		"after the expiry, version %d and the earlier versions that list expired files "+
			"cannot be read", firstIntact-1)}
}

// readOld reads the commits before e.before, sets e.reached, and returns the commits that follow.
func (e *expiry) readOld(ctx context.Context, commits []commitFile) (later []commitFile, err error) {
	e.reached = e.earlier.Version
	blocked := false
	return e.t.readUntil(ctx, commits, e.before, func(c *commitContent) error {
		for _, r := range c.removes {
			needed := !removedAt(r, c.time).Before(e.before)
			blocked = blocked || needed
			if err := e.noteFile(&r.logicalFile, needed); err != nil {
				return err
			}
			locations, _ := e.t.locationsOf(&r.logicalFile) // noteFile has returned the error
			for _, location := range locations {
				e.removedBy[location] = c.version
			}
		}
		for _, change := range c.changes {
			needed := !c.time.Before(e.before)
			blocked = blocked || needed
			if err := e.noteFile(&logicalFile{Path: change.Path}, needed); err != nil {
				return err
			}
		}
		if !blocked {
			e.reached = c.version
			e.work += 1 + len(c.removes) + len(c.changes)
		}
		return nil
	})
}

// readYounger reads the removes whose files must stay although checkpoints have dropped them. A file can have several
// removes: one for each of its deletion vectors, and another one after a RESTORE.
func (e *expiry) readYounger(ctx context.Context, commits []commitFile) error {
	if !e.before.Before(e.retained) {
		return nil
	}
	_, err := e.t.readUntil(ctx, commits, e.retained, func(c *commitContent) error {
		for _, r := range c.removes {
			if err := e.noteFile(&r.logicalFile, !removedAt(r, c.time).Before(e.before)); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

// readState reads the live files and the tombstones.
func (e *expiry) readState(ctx context.Context, s *state) error {
	var live int64
	err := s.eachFile(ctx, func(a *action, written time.Time) error {
		if a.Add != nil {
			live++
			return e.noteFile(a.file(), true)
		}
		at := removedAt(a.Remove, written)
		if at.Before(e.before) && at.Before(e.earlier.Before) { // an earlier expiry has handled it, or readOld has
			return nil
		}
		return e.noteFile(a.file(), !at.Before(e.before))
	})
	if err != nil {
		return err
	}
	return s.checkCount(ctx, live)
}

// removedAt returns the time of a remove. written is that of the file of the log with it.
func removedAt(r *remove, written time.Time) time.Time {
	if r.Deleted != nil {
		return time.UnixMilli(*r.Deleted)
	}
	return written
}

// locationsOf returns the data file of an action, and the file of its vector if it has one.
func (t *Table) locationsOf(f *logicalFile) ([]string, error) {
	dataFile, err := locate(t.root, f.Path)
	if err != nil || f.Vector == nil {
		return []string{dataFile}, err
	}
	vectorFile, err := f.Vector.location(t.root)
	if vectorFile == "" {
		return []string{dataFile}, err
	}
	return []string{dataFile, vectorFile}, err
}

// noteFile records the locations of a file, which may be nil.
func (e *expiry) noteFile(f *logicalFile, needed bool) error {
	if f == nil {
		return nil
	}
	locations, err := e.t.locationsOf(f)
	if err != nil {
		return e.t.refuse("its log is damaged: %w; no file is removed", err)
	}
	for _, location := range locations {
		switch relative, inside := below(e.t.root, location); {
		case needed && inside:
			e.needed[location] = true
		case needed:
			e.elsewhere[path.Base(location)] = true
		case !inside:
			e.outside[location] = true
		case !strings.HasPrefix(relative, logDir+"/"):
			e.old[location] = true
		}
	}
	return nil
}

func (e *expiry) expired(location string) bool {
	return !e.needed[location] && !e.elsewhere[path.Base(location)]
}

// removeCounted removes files with some sizes, and counts them. removed is false if any may stay.
func (t *Table) removeCounted(ctx context.Context, sizes map[string]int64, dryRun bool,
	out *table.Expiry) (removed bool, err error) {
	out.Due = out.Due || len(sizes) > 0
	if !dryRun {
		var locations []string
		for location := range sizes {
			locations = append(locations, withChecksum(location)...)
		}
		if removed, err := t.store.RemoveExpired(ctx, out, locations); !removed {
			return false, err
		}
	}
	out.Count(sizes)
	return true, nil
}

// withChecksum returns a file, and on a disk also the checksum that Hadoop writes next to it.
func withChecksum(location string) []string {
	if storage.IsURL(location) {
		return []string{location}
	}
	dir, name := path.Split(location)
	return []string{location, dir + "." + name + checksumEnding}
}

// commitContent is what an expiry needs of a commit.
type commitContent struct {
	version int64
	// time is the earlier one of that in the commit and that of its file, which a copy changes.
	time    time.Time
	stated  bool // the commit has a time
	removes []*remove
	changes []*changeFile
}

// readUntil calls visit for each commit up to the first one that states a time and is not older than end. It returns
// the commits from that one on. It reads few of them ahead at first, because mostly few are old.
func (t *Table) readUntil(ctx context.Context, commits []commitFile, end time.Time,
	visit func(*commitContent) error) ([]commitFile, error) {
	for batch := 4; len(commits) > 0; batch = min(2*batch, aheadInBucket) {
		contents, err := t.readContents(ctx, commits[:min(batch, len(commits))])
		if err != nil {
			return nil, err
		}
		for _, c := range contents {
			if c.stated && !c.time.Before(end) {
				return commits, nil
			}
			if err := visit(c); err != nil {
				return nil, err
			}
			commits = commits[1:]
		}
	}
	return nil, nil
}

func (t *Table) readContents(ctx context.Context, commits []commitFile) (contents []*commitContent, err error) {
	err = t.readCommits(ctx, commits, func(file commitFile, a *action) error {
		if len(contents) == 0 || contents[len(contents)-1].version != file.version {
			contents = append(contents, &commitContent{version: file.version, time: file.modified})
		}
		switch c := contents[len(contents)-1]; {
		case a.CommitInfo != nil && a.info().Timestamp > 0:
			c.stated = true
			if stated := time.UnixMilli(a.info().Timestamp); stated.Before(c.time) {
				c.time = stated
			}
		case a.Remove != nil:
			a.Remove.Stats = ""
			c.removes = append(c.removes, a.Remove)
		case a.Change != nil:
			c.changes = append(c.changes, a.Change)
		}
		return nil
	})
	return contents, err
}
