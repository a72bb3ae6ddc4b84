package delta

import (
	"context"
	"math"
	"strconv"
	"time"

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
		if _, _, missing := l.segment(version); missing != noVersion {
			return nil, nil, model.Failf(model.ReasonUser, "--as-of %s: the log of %s no longer has version %d, because "+
				"%s was removed; choose a later one", asOf, t.root, version, versionName(missing, commitEnding))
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
	version, err := t.versionAt(ctx, l, time.UnixMicro(m.micros))
	if err == nil && version == noVersion {
		err = model.Failf(model.ReasonUser, "--as-of %s: the log of %s has no commit of this time or before it; choose a "+
			"later time", asOf, t.root)
	}
	return version, err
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
