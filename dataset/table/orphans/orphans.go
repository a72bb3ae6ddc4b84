// Package orphans finds the files in the directory of a table that no snapshot needs.
//
// Find lists the directory first, then the running jobs of Sluice, and reads the metadata last. So a listed file whose
// writer commits meanwhile is seen in one of the two. Only their age protects the uncommitted files of other programs.
package orphans

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/storage"
)

// leastAge is how long a write of another program is assumed to take at most, unless the table states less.
const leastAge = 24 * time.Hour

// Options are the options of Find.
type Options struct {
	Age time.Duration
	// History is the time from which on the job's expiry keeps the versions of the table; zero without an expiry.
	History   time.Time
	Protector table.Protector
	// Running returns the ids of the changes that jobs of Sluice may still commit. The names of their files contain them.
	Running func(context.Context, *table.Snapshot) ([]string, error)
	// Spared are the locations of files that other tables list.
	Spared []string
}

// Found are the orphans of a table.
type Found struct {
	// Locations are ordered.
	Locations []string
	Bytes     int64
	// Notes say for whom other files stay.
	Notes model.Notes
	// checksums are the hidden files that Hadoop has written next to them.
	checksums []string
}

// Find returns the orphans of a table, and changes nothing.
func Find(ctx context.Context, t table.Table, store *table.Store, o Options) (Found, error) {
	found, err := find(ctx, t, store, o)
	if err != nil && ctx.Err() == nil {
		err = model.Failf(model.AsFailure(err, model.ReasonIO).Reason, "--remove-orphans removes nothing: %w", err)
	}
	return found, err
}

func find(ctx context.Context, t table.Table, store *table.Store, o Options) (found Found, _ error) {
	before := clock.Now(ctx).Add(-o.Age)
	s, err := t.Read(ctx, table.ReadOptions{NoList: true})
	if err != nil {
		return found, err
	}
	d := directoryOf(s)
	if d.files, err = store.Tree(ctx, d.root); err != nil {
		return found, err
	}
	if err := d.checkIntact(ctx, store, s); err != nil {
		return found, err
	}
	running, err := o.Running(ctx, s)
	if err != nil {
		return found, err
	}
	since := before
	if !o.History.IsZero() && o.History.Before(since) {
		since = o.History
	}
	switch d.needs, err = t.Needs(ctx, since); {
	case err != nil:
		return found, err
	case d.needs.Table != s.Base.Table:
		return found, model.Failf(model.ReasonConflict, "the table in %s was replaced meanwhile", d.root)
	case o.Age < min(leastAge, d.needs.Retention):
		return found, model.Failf(model.ReasonUser, "the age %v is less than a day, so a running writer could lose its "+
			"files: give 1d or more, or lower the table's %s", o.Age, d.needs.RetentionProperty)
	}
	if err := d.checkNoInnerTable(); err != nil {
		return found, err
	}
	unneeded := d.unneeded(o.Spared)
	protected, err := o.Protector.Find(ctx, table.Search{Dir: s.Location, Since: since,
		Listed: lists.Of(unneeded, func(f table.Entry) string { return d.locate(f.Name) })})
	if err != nil {
		return found, err
	}
	if protected.All.Code != "" {
		return found, model.Failf(model.ReasonUser, "%s", protected.All.Text)
	}
	d.protectFolders(unneeded, protected.Files)
	sizes := map[string]int64{}
	for _, f := range unneeded {
		isRunning := slices.ContainsFunc(running, func(id string) bool { return strings.Contains(f.Name, id) })
		if f.Modified.Before(before) && !isRunning {
			sizes[d.locate(f.Name)] = f.Size
		}
	}
	notes := protected.Spare("--remove-orphans", sizes)
	return d.found(sizes, notes), nil
}

// found returns the result for some orphans, which are given with their sizes.
func (d *directory) found(sizes map[string]int64, notes model.Notes) Found {
	found := Found{Locations: slices.Sorted(maps.Keys(sizes)), Notes: notes}
	for _, size := range sizes {
		found.Bytes += size
	}
	for _, f := range d.files {
		dir, name := path.Split(f.Name)
		of := strings.TrimSuffix(strings.TrimPrefix(name, "."), ".crc")
		if _, goes := sizes[d.locate(dir+of)]; goes && name == "."+of+".crc" {
			found.checksums = append(found.checksums, d.locate(f.Name))
		}
	}
	return found
}

// Remove removes the files. Their directories stay, because a writer may be about to use them.
func (f Found) Remove(ctx context.Context, store *table.Store) error {
	err := store.Remove(ctx, slices.Concat(f.checksums, f.Locations)...)
	if storage.IsForbidden(err) { // a store refuses each file in the same words
		return model.Failf(model.ReasonUser, "orphan files stay: %s", table.FirstLine(err))
	}
	return err
}

// Forecast returns the note of a dry run.
func (f Found) Forecast() model.Note {
	text := fmt.Sprintf("%s with %s would be removed", units.Counted(len(f.Locations), "orphan file"), units.Size(f.Bytes))
	if len(f.Locations) > 0 {
		text += "; the first is " + f.Locations[0]
	}
	return model.CodeOrphans.Note(text)
}
