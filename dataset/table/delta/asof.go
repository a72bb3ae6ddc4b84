package delta

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// loadAsOf reads the version that table.ReadOptions.AsOf selects.
func (t *Table) loadAsOf(ctx context.Context, asOf string) (*listing, *state, error) {
	l, err := t.listCurrent(ctx)
	if err != nil {
		return nil, nil, err
	}
	version := l.newest()
	if version == noVersion {
		return nil, nil, t.absent()
	}
	if asOf != "" {
		if version, err = t.versionAsOf(ctx, l, asOf); err != nil {
			return nil, nil, err
		}
		if l, err = t.withSegment(ctx, l, version); err != nil {
			return nil, nil, err
		}
		if _, _, missing := l.segment(version); missing != noVersion {
			return nil, nil, model.Failf(model.ReasonUser, "--as-of %s: the log of %s no longer has version %d: it has "+
				"expired, and %s was removed. The oldest version that is left after it is %d", asOf, t.root, version,
				versionName(missing, commitEnding), l.firstCheckpointAfter(version))
		}
	}
	s, err := t.load(ctx, l, version)
	return l, s, err
}

func (t *Table) versionAsOf(ctx context.Context, l *listing, asOf string) (int64, error) {
	if version, err := strconv.ParseInt(asOf, 10, 64); err == nil {
		if version < 0 || version > l.newest() {
			return 0, model.Failf(model.ReasonUser, "--as-of %s: the Delta table %s has no such version; the newest is %d",
				asOf, t.root, l.newest())
		}
		return version, nil
	}
	m, ok := parseMoment(asOf)
	if !ok {
		return 0, model.Failf(model.ReasonUser, "--as-of %s: a Delta table has no tags or branches; give a version, or a "+
			"time such as 2026-01-31T12:00:00Z", asOf)
	}
	l, err := t.reaching(ctx, l, 0)
	if err != nil {
		return 0, err
	}
	version, err := t.versionAt(ctx, l, time.UnixMicro(m.micros))
	if err != nil || version != noVersion {
		return version, err
	}
	advice := "choose a later time"
	if _, _, missing := l.segment(0); missing != noVersion {
		advice = fmt.Sprint("earlier versions have expired, and the oldest one that is left is ", l.firstCheckpointAfter(0))
	}
	return 0, model.Failf(model.ReasonUser, "--as-of %s: the log of %s has no commit of this time or before it; %s", asOf,
		t.root, advice)
}

// firstCheckpointAfter returns the next version that can be read after one whose commits are missing.
func (l *listing) firstCheckpointAfter(version int64) int64 {
	for _, c := range l.checkpoints {
		if c.version > version {
			return c.version
		}
	}
	return l.newest()
}

// versions returns the commits of the whole log, with the times of their files.
func (t *Table) versions(ctx context.Context, l *listing) ([]table.Version, error) {
	l, err := t.reaching(ctx, l, 0)
	if err != nil {
		return nil, err
	}
	return lists.Of(l.commits, func(c commitFile) table.Version {
		return table.Version{ID: strconv.FormatInt(c.version, 10), Time: c.modified.UTC()}
	}), nil
}

// checkNotExpired refuses an earlier version whose files an expiry has removed, although the log still has it. Only the
// files that the newest version lacks can be gone.
func (t *Table) checkNotExpired(ctx context.Context, l *listing, version int64, asOf string,
	old *table.Snapshot) error {
	if version == l.newest() {
		return nil
	}
	replaced := map[string]bool{}
	for _, f := range old.Files {
		replaced[f.Location] = true
	}
	for _, d := range old.Deletes {
		replaced[d.Location] = true
	}
	delete(replaced, "") // of inline vectors
	newest, err := t.load(ctx, l, l.newest())
	if err == nil {
		err = newest.eachLive(ctx, func(a *add) error {
			locations, err := t.locationsOf(&a.logicalFile)
			for _, location := range locations {
				delete(replaced, location)
			}
			return err
		})
	}
	if err != nil { // an earlier version is how a user reads a table whose newest one is damaged or not supported
		return context.Cause(ctx)
	}
	locations := slices.Sorted(maps.Keys(replaced))
	sizes, err := t.store.Sizes(ctx, locations)
	at := slices.Index(sizes, table.Missing)
	if err != nil || at < 0 {
		return err
	}
	oldest, err := t.lastWithMissingFile(ctx, l.after(version, l.newest()), locations[at])
	if err != nil {
		return err
	}
	return model.Failf(model.ReasonUser, "--as-of %s: version %d of %s has expired: its file %s was removed. The oldest "+
		"version that is left after it is %d", asOf, version, t.root, locations[at], cmp.Or(oldest, l.newest()))
}

// lastWithMissingFile returns the last of some commits that has removed a file which no longer exists, or 0. An expiry
// deletes the files of a commit together, so it examines one data file and one vector of each, and a known missing one.
func (t *Table) lastWithMissingFile(ctx context.Context, commits []commitFile, known string) (last int64, err error) {
	probes := map[int64][]string{}
	removed, added := map[string]bool{}, map[string]bool{}
	var current int64
	endCommit := func() {
		maps.DeleteFunc(removed, func(location string, _ bool) bool { return added[location] })
		if removed[known] {
			last = current
		}
		byEnding := map[string]string{}
		for location := range removed {
			byEnding[path.Ext(location)] = location
		}
		probes[current] = slices.Collect(maps.Values(byEnding))
		clear(removed)
		clear(added)
	}
	err = t.readCommits(ctx, commits, func(c commitFile, a *action) error {
		if c.version != current {
			endCommit()
			current = c.version
		}
		if a.file() == nil {
			return nil
		}
		locations, err := t.locationsOf(a.file())
		for _, location := range locations {
			added[location], removed[location] = added[location] || a.Add != nil, true
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	endCommit()
	var locations []string
	var versions []int64
	for version, some := range probes {
		locations, versions = append(locations, some...), append(versions, slices.Repeat([]int64{version}, len(some))...)
	}
	sizes, err := t.store.Sizes(ctx, locations)
	for i, size := range sizes {
		if size == table.Missing {
			last = max(last, versions[i])
		}
	}
	return last, err
}

// versionAt returns the last version that was committed until a time, or noVersion.
func (t *Table) versionAt(ctx context.Context, l *listing, at time.Time) (int64, error) {
	s, err := t.load(ctx, l, l.newest())
	if err != nil {
		return 0, err
	}
	d := definition{protocol: s.protocol, properties: s.metadata.Configuration}
	timed := len(l.commits) // the first commit that contains its time
	for since := d.properties.number(timestampsSinceProperty, 0); d.timesCommits() && timed > 0; timed-- {
		if l.commits[timed-1].version < since {
			break
		}
	}
	found, end := timed, len(l.commits) // the commits from end on are too late
	for found < end {
		middle := (found + end) / 2
		info, err := t.readInfo(ctx, l.commits[middle].version)
		switch {
		case err != nil:
			return 0, err
		case info.InCommitTimestamp == nil:
			return 0, t.refuse("%s is damaged: it has no inCommitTimestamp",
				t.inLog(versionName(l.commits[middle].version, commitEnding)))
		case *info.InCommitTimestamp <= at.UnixMilli():
			found = middle + 1
		default:
			end = middle
		}
	}
	if found > timed {
		return l.commits[found-1].version, nil
	}
	// The time of a file can be earlier than that of the commit before, which is then increased by a millisecond.
	version, millis := int64(noVersion), int64(math.MinInt64)
	for _, c := range l.commits[:timed] {
		millis = max(millis+1, c.modified.UnixMilli())
		if millis > at.UnixMilli() {
			break
		}
		version = c.version
	}
	return version, nil
}
