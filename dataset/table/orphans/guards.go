package orphans

import (
	"context"
	"path"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// checkIntact refuses a table that lacks a current data file. If the files were renamed or moved, the seeming orphans
// are the only copy of the rows. The snapshot is older than the listing.
func (d *directory) checkIntact(ctx context.Context, store *table.Store, s *table.Snapshot) error {
	listed := lists.Set(lists.Of(d.files, func(f table.Entry) string { return table.Loose(f.Name) }))
	var unseen []table.NewFile
	for i := range s.Files {
		if name, inside := d.needed.Relative(s.Files[i].Location); !inside || !listed[name] {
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

// checkNoInnerTable refuses a directory with a table whose metadata the search for protected files does not read.
func (d *directory) checkNoInnerTable() error {
	for _, f := range d.files {
		// The path of the table is left out, since only what is below it matters.
		const root = "/table"
		for _, t := range tableformat.Among(root, []layout.OldFile{{Path: f.Name}}) {
			if t.Dir != root || (t.Format != tableformat.Delta && t.Format != tableformat.Iceberg) {
				return model.Failf(model.ReasonUser, "%s in the table %s seems to belong to another table: move the whole "+
					"table out of the directory first, and not just this file, or its data would be lost", f.Name, d.root)
			}
		}
	}
	return nil
}

// protectFolders protects the files in folders that the table neither uses nor would create, such as a backup.
func (d *directory) protectFolders(unneeded []table.Entry, protected *table.FileSet) {
	used, marked := d.usedDirectories(), map[string]bool{}
	for _, f := range d.files {
		if name := path.Base(f.Name); name == "_SUCCESS" || publish.IsMarker(name) {
			marked[path.Dir(f.Name)] = true
		}
	}
	for _, f := range unneeded {
		folder := ""
		for dir := path.Dir(f.Name); dir != "/" && !used[table.Loose(dir)]; dir = path.Dir(dir) {
			if marked[dir] || !d.needs.WritesIn(dir) {
				folder = dir
			}
		}
		if folder != "" {
			protected.Add(&table.Owner{Name: "what seems to be another dataset, " + d.locate(folder)}, d.locate(f.Name))
		}
	}
}

// usedDirectories returns the loose paths of the directories below which the table names a file.
func (d *directory) usedDirectories() map[string]bool {
	used := map[string]bool{".": true}
	for location := range d.needs.Files {
		name, inside := d.needed.Relative(location)
		for dir := path.Dir(name); inside && !used[dir]; dir = path.Dir(dir) {
			used[dir] = true
		}
	}
	return used
}
