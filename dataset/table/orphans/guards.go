package orphans

import (
	"context"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// readers is the number of metadata files that are read at a time.
const readers = 16

// checkIntact refuses a table that lacks a current data file. If the files were renamed or moved, the seeming orphans
// are the only copy of the rows. The snapshot is older than the listing.
func (d *directory) checkIntact(ctx context.Context, store *table.Store, s *table.Snapshot) error {
	listed := lists.Set(lists.Of(d.files, func(f table.Entry) string { return loose(f.Name) }))
	var unseen []table.NewFile
	for i := range s.Files {
		if name, inside := d.relative(s.Files[i].Location); !inside || !listed[name] {
			unseen = append(unseen, table.NewFile{Location: s.Files[i].Location})
		}
	}
	missing, err := store.FindMissing(ctx, unseen)
	if missing == "" {
		return err
	}
	return model.Failf(model.ReasonUser, "the table lists %s, which is missing, so another file may have its rows: "+
		"restore it, or repair the table first", missing)
}

// checkAlone refuses a directory that also has another table or dataset, whose files would all look like orphans.
func (d *directory) checkAlone(ctx context.Context, unneeded []table.Entry) error {
	used := d.usedDirectories()
	own := map[model.TableFormat]tableformat.Format{
		model.TableDelta: tableformat.Delta, model.TableIceberg: tableformat.Iceberg}[d.format]
	for _, f := range d.files {
		// The path of the table is left out, since only what is below it matters.
		const root = "/table"
		for _, t := range tableformat.Among(root, []layout.OldFile{{Path: f.Name}}) {
			if t.Dir != root || t.Format != own {
				return d.refuse("table", f.Name)
			}
		}
		// A table that was converted from plain files still has their markers.
		dir, name := path.Split(f.Name)
		if (name == "_SUCCESS" || publish.IsMarker(name)) && !d.isHidden(dir) && !used[loose(dir)] {
			return d.refuse("dataset", f.Name)
		}
	}
	for _, f := range unneeded {
		if top, _, nested := strings.Cut(f.Name, "/"); nested && !used[loose(top)] && !d.needs.WritesIn(top) {
			return d.refuse("dataset", f.Name)
		}
	}
	if d.needs.Foreign == nil {
		return nil
	}
	return parallel.Each(ctx, readers, len(unneeded), func(i int) error {
		foreign, err := d.needs.Foreign(ctx, d.locate(unneeded[i].Name))
		if foreign != "" {
			return model.Failf(model.ReasonUser, "%s in the table %s is metadata of another table, which may have been "+
				"renamed, registered elsewhere or dropped: leave out --remove-orphans, and if it is a registered copy, also "+
				"--expire-snapshots. Only if no catalog has that table any more, delete %s; all its data is then "+
				"removed as orphans", unneeded[i].Name, d.root, foreign)
		}
		return err
	})
}

// usedDirectories returns the loose paths of the directories below which the table names a file.
func (d *directory) usedDirectories() map[string]bool {
	used := map[string]bool{".": true}
	for location := range d.needs.Files {
		name, inside := d.relative(location)
		for dir := path.Dir(name); inside && !used[dir]; dir = path.Dir(dir) {
			used[dir] = true
		}
	}
	return used
}

func (d *directory) refuse(what, example string) error {
	return model.Failf(model.ReasonUser, "%s in the table %s seems to belong to another %s: move the whole %s "+
		"out of the directory first, and not just this file, or its data would be lost", example, d.root, what, what)
}
