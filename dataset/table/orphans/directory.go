package orphans

import (
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// directory compares the listing of a table with its metadata.
type directory struct {
	format model.TableFormat
	root   string        // without symbolic links
	files  []table.Entry // with names relative to root
	needs  *table.Needs
	// needed has the files that stay without a note.
	needed *table.FileSet
	// partitionedBy has the names of the fields of all partition specs.
	partitionedBy []string
}

func directoryOf(s *table.Snapshot) *directory {
	d := &directory{format: s.Format, root: strings.TrimSuffix(table.RealPath(s.Location), "/")}
	d.needed = table.NewFileSet(d.root)
	for _, spec := range s.Specs {
		for _, f := range spec.Fields {
			d.partitionedBy = append(d.partitionedBy, f.Name)
		}
	}
	return d
}

func (d *directory) locate(name string) string { return d.root + "/" + name }

// unneeded returns the data and metadata files that neither the table nor spared names, whatever their age.
func (d *directory) unneeded(spared []string) []table.Entry {
	owner := &table.Owner{}
	for location, needed := range d.needs.Files {
		if needed {
			d.needed.Add(owner, location)
		}
	}
	d.needed.Add(owner, spared...)
	for _, f := range d.files {
		if f.IsLink {
			d.needed.Add(owner, table.RealPath(d.locate(f.Name)))
		}
	}
	return lists.Filter(d.files, func(f table.Entry) bool {
		return !f.IsLink && !d.isHidden(f.Name) && d.needs.Writes(path.Base(f.Name)) &&
			d.needed.OwnerOf(d.locate(f.Name)) == nil
	})
}

// isHidden reports whether a file belongs to a log, to a record of Sluice, or to the staging of any program.
func (d *directory) isHidden(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
		return strings.HasPrefix(part, ".") || (strings.HasPrefix(part, "_") && !d.isOwnHidden(part))
	})
}

// isOwnHidden reports whether a name with a leading underscore is a directory of the table's data nevertheless.
func (d *directory) isOwnHidden(name string) bool {
	column, _, isPartition := strings.Cut(name, "=")
	return (isPartition && slices.Contains(d.partitionedBy, column)) ||
		(d.format == model.TableDelta && name == "_change_data")
}
