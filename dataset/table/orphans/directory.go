package orphans

import (
	"net/url"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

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
	places *table.Places
	// partitionedBy has the names of the fields of all partition specs.
	partitionedBy []string
}

func directoryOf(s *table.Snapshot) *directory {
	d := &directory{format: s.Format, root: strings.TrimSuffix(table.RealPath(s.Location), "/"), places: table.NewPlaces()}
	for _, spec := range s.Specs {
		for _, f := range spec.Fields {
			d.partitionedBy = append(d.partitionedBy, f.Name)
		}
	}
	return d
}

func (d *directory) locate(name string) string { return d.root + "/" + name }

// relative returns the loose path of a location in the directory.
func (d *directory) relative(location string) (name string, inside bool) {
	return strings.CutPrefix(loose(d.places.Real(location)), loose(d.root)+"/")
}

// unneeded returns the data and metadata files that neither the table nor spared names, whatever their age.
func (d *directory) unneeded(spared []string) []table.Entry {
	paths, names := map[string]bool{}, map[string]bool{}
	keep := func(location string) {
		if name, inside := d.relative(location); inside {
			paths[name] = true
			return
		}
		// A mount, a link or another name of the bucket can lead back into the directory.
		names[path.Base(loose(location))] = true
		names[path.Base(loose(table.RealPath(location)))] = true
	}
	for location, needed := range d.needs.Files {
		if needed {
			keep(location)
		}
	}
	for _, location := range spared {
		keep(location)
	}
	for _, f := range d.files {
		if f.IsLink {
			keep(table.RealPath(d.locate(f.Name)))
		}
	}
	return lists.Filter(d.files, func(f table.Entry) bool {
		name := loose(f.Name)
		return !f.IsLink && !d.isHidden(f.Name) && d.needs.Writes(path.Base(f.Name)) && !paths[name] &&
			!names[path.Base(name)]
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

// loose returns the same text for all spellings of a path, and for a few different paths, whose orphans then stay.
// Writers differ in how often they escape and whether they join slashes, and file systems in case and accents.
func loose(name string) string {
	parts := strings.Split(name, "/")
	for i := range parts {
		for strings.Contains(parts[i], "%") {
			decoded, err := url.PathUnescape(parts[i])
			if err != nil {
				break
			}
			parts[i] = decoded
		}
	}
	return strings.ToLower(norm.NFC.String(strings.ReplaceAll(path.Clean(strings.Join(parts, "/")), "+", " ")))
}
