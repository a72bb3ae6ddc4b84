package delta

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
)

// Expire implements table.Table. It removes the data files and the files of deletion vectors whose last remove is old
// enough, and changes nothing in the log. It never lists the table's directory, which also has the files of writers
// that have not committed yet.
func (t *Table) Expire(ctx context.Context, before time.Time, dryRun bool) (out table.Expiry, err error) {
	l, s, err := t.loadAsOf(ctx, "")
	if err != nil {
		return out, err
	}
	retention, err := s.metadata.Configuration.retention()
	if err = errors.Join(err, s.protocol.checkWriting()); err != nil {
		return out, t.refuse("%w; no file is removed", err)
	}
	if limit := t.options.Now().Add(-retention); limit.Before(before) {
		out.Notes = append(out.Notes, fmt.Sprintf("removed files stay as long as the table's %s specifies: %s",
			retentionProperty, cmp.Or(s.metadata.Configuration.get(retentionProperty), "7 days by default")))
		before = limit
	}
	e := &expiry{t: t, before: before, old: map[string]bool{}, needed: map[string]bool{}, elsewhere: map[string]bool{}}
	if err := e.read(ctx, l, s); err != nil {
		return out, err
	}
	sizes, err := e.existing(ctx)
	if err != nil {
		return out, err
	}
	// A RESTORE may have added files again meanwhile.
	for err == nil {
		next := []commitFile{{version: s.version + 1, size: unknown}}
		err = t.readCommits(ctx, next, func(_ commitFile, a *action) error { return e.note(a, true) })
		s.version++
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return out, err
	}
	var locations []string
	for location, size := range sizes {
		if e.expired(location) {
			out.Files++
			out.Bytes += size
			locations = append(locations, withChecksum(location)...)
		}
	}
	if dryRun {
		return out, nil
	}
	return t.store.RemoveExpired(ctx, out, locations)
}

// expiry determines the files that no version needs any more. It compares locations, however the log spells them.
type expiry struct {
	t      *Table
	before time.Time
	// old has the files of the removes before that time, and needed those of live adds and later removes.
	old, needed map[string]bool
	// elsewhere has the last names of the needed files outside of the directory, which a link can lead back to.
	elsewhere map[string]bool
}

// read reads the live files and all removes that the log still has. Other writers omit old tombstones from their
// checkpoints, so the commits before the checkpoint count too.
func (e *expiry) read(ctx context.Context, l *listing, s *state) error {
	var live int64
	noteRemove := func(a *action, written time.Time) error {
		if a.Remove.Deleted != nil {
			written = time.UnixMilli(*a.Remove.Deleted)
		}
		return e.note(a, !written.Before(e.before))
	}
	err := s.eachFile(ctx, func(a *action, written time.Time) error {
		if a.Add == nil {
			return noteRemove(a, written)
		}
		live++
		return e.note(a, true)
	})
	if err != nil {
		return err
	}
	if err := s.checkCount(ctx, live); err != nil {
		return err
	}
	return e.t.readCommits(ctx, l.after(noVersion, s.base.version), func(c commitFile, a *action) error {
		if a.Remove == nil {
			return nil
		}
		return noteRemove(a, c.modified)
	})
}

// note records the data file and the vector's file of an action.
func (e *expiry) note(a *action, needed bool) error {
	f := a.file()
	if f == nil {
		return nil
	}
	var vectorFile string
	dataFile, err := locate(e.t.root, f.Path)
	if err == nil && f.Vector != nil {
		vectorFile, err = f.Vector.location(e.t.root)
	}
	if err != nil {
		return e.t.refuse("its log is damaged: %w; no file is removed", err)
	}
	for _, location := range []string{dataFile, vectorFile} {
		switch relative, inside := below(e.t.root, location); {
		case needed && inside:
			e.needed[location] = true
		case needed:
			e.elsewhere[path.Base(location)] = true
		case inside && !strings.HasPrefix(relative, logDir+"/"):
			e.old[location] = true
		}
	}
	return nil
}

func (e *expiry) expired(location string) bool {
	return !e.needed[location] && !e.elsewhere[path.Base(location)]
}

// sizeRequests is the number of files whose size is requested concurrently.
const sizeRequests = 32

// existing returns the sizes of the expired files that no earlier expiry has removed.
func (e *expiry) existing(ctx context.Context) (map[string]int64, error) {
	maps.DeleteFunc(e.old, func(location string, _ bool) bool { return !e.expired(location) })
	locations := slices.Collect(maps.Keys(e.old))
	found := make([]int64, len(locations))
	err := parallel.Each(ctx, sizeRequests, len(locations), func(i int) error {
		f, size, err := e.t.store.Open(ctx, locations[i])
		if errors.Is(err, fs.ErrNotExist) {
			found[i] = unknown
			return nil
		}
		if err != nil {
			return err
		}
		found[i] = size
		return f.Close()
	})
	sizes := map[string]int64{}
	for i, location := range locations {
		if found[i] != unknown {
			sizes[location] = found[i]
		}
	}
	return sizes, err
}

// withChecksum returns a file, and on a disk also the checksum that Hadoop writes next to it.
func withChecksum(location string) []string {
	if storage.IsURL(location) {
		return []string{location}
	}
	dir, name := path.Split(location)
	return []string{location, dir + "." + name + checksumEnding}
}
