package delta

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lazy"
)

var (
	// writtenName matches data files, deletion vectors, and the data files of Trino, which have no ending.
	writtenName = lazy.Regexp(`\.parquet$|^deletion_vector_.*\.bin$|^\d{8}_\d{6}_\d{5}_[a-z0-9]{5}[-_][-0-9a-f]{36}$`)
	// writtenDirectory matches the paths of partitions, also with the number that tells two of them apart, and the
	// directory of change files.
	writtenDirectory = lazy.Regexp(`=[^/]*$|/\d{1,3}$|^_change_data$`)
	// simplifiedPartition matches COLUMN-VALUE-HASH, which Sluice writes in place of a name that needs escapes.
	simplifiedPartition = lazy.Regexp(`-[0-9a-f]{8}$`)
	endsWithDate        = lazy.Regexp(`-20\d\d[01]\d[0-3]\d$`)
	signs               = lazy.Regexp(`[^A-Za-z0-9]+`)
)

// Needs implements table.Table.
func (t *Table) Needs(ctx context.Context, since time.Time) (n *table.Needs, err error) {
	for range maxReads { // another process may clean the log
		if n, err = t.needsOnce(ctx, since); !errors.Is(err, errNotInLog) {
			break
		}
	}
	return n, err
}

func (t *Table) needsOnce(ctx context.Context, since time.Time) (*table.Needs, error) {
	l, s, err := t.loadAsOf(ctx, "")
	if err != nil {
		return nil, err
	}
	properties := s.metadata.Configuration
	retention, err := properties.retention()
	if err = errors.Join(err, s.protocol.checkWriting()); err != nil {
		return nil, t.refuse("%w", err)
	}
	if retained := t.now(ctx).Add(-retention); retained.Before(since) {
		since = retained
	}
	if l, err = t.reaching(ctx, l, 0); err != nil {
		return nil, err
	}
	n := &table.Needs{Table: s.metadata.ID, Retention: retention, RetentionProperty: retentionProperty,
		Writes: writtenName().MatchString, WritesIn: s.writesIn}
	n.Files, err = s.namedFiles(ctx, l.after(noVersion, s.version), since)
	return n, err
}

// writesIn reports whether writers create a directory in that of the table.
func (s *state) writesIn(dir string) bool {
	t, name := s.metadata.Configuration, path.Base(dir)
	isMapped := !strings.EqualFold(cmp.Or(t.get("delta.columnMapping.mode"), "none"), "none")
	hasRandomPrefixes := isMapped || t.is("delta.randomizeFilePrefixes", "true")
	isPrefix := hasRandomPrefixes && int64(len(name)) == t.number("delta.randomPrefixLength", 2)
	beginsWithColumn := slices.ContainsFunc(s.metadata.PartitionColumns, func(column string) bool {
		return strings.HasPrefix(signs().ReplaceAllString(name, ""), signs().ReplaceAllString(column, ""))
	})
	isSimplified := beginsWithColumn && simplifiedPartition().MatchString(name) && !endsWithDate().MatchString(name)
	return isPrefix || isSimplified || writtenDirectory().MatchString(dir)
}

// namedFiles returns table.Needs.Files. A checkpoint lacks old tombstones and all change files, so the commits count,
// too.
func (s *state) namedFiles(ctx context.Context, commits []commitFile, since time.Time) (map[string]bool, error) {
	files := map[string]bool{}
	var damage error
	note := func(f *logicalFile, needed bool) {
		if f == nil {
			return
		}
		locations, err := s.t.locationsOf(f)
		damage = cmp.Or(damage, err)
		for _, location := range locations {
			files[location] = files[location] || needed
		}
	}
	for some := range slices.Chunk(commits, aheadInBucket) {
		contents, err := s.t.readContents(ctx, some)
		if err != nil {
			return nil, err
		}
		for _, c := range contents {
			for _, r := range c.removes {
				note(&r.logicalFile, !removedAt(r, c.time).Before(since))
			}
			for _, change := range c.changes {
				note(&logicalFile{Path: change.Path}, !c.time.Before(since))
			}
		}
	}
	var live int64
	err := s.eachFile(ctx, func(a *action, written time.Time) error {
		if a.Add != nil {
			live++
		}
		note(a.file(), a.Add != nil || !removedAt(a.Remove, written).Before(since))
		return nil
	})
	if err = cmp.Or(err, s.checkCount(ctx, live)); err != nil {
		return nil, err
	}
	// A RESTORE may have added old files again meanwhile.
	err = s.applyLater(ctx, func(_ commitFile, a *action) { note(a.file(), true) })
	if damage != nil {
		return nil, s.t.refuse("its log is damaged: %w", damage)
	}
	return files, err
}
