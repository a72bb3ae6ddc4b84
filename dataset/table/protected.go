package table

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

// Protected has the files that a table must not lose, by an expiry or as orphans, because other metadata in its
// directory needs them.
type Protected struct {
	Files *FileSet
	// All, if it has a code, says why every file has to stay.
	All model.Note
}

// Search says where to look for other metadata.
type Search struct {
	// Dir is the location of the table.
	Dir string
	// Since is the time from which on the job keeps the history of a table.
	Since time.Time
	// Listed has the locations of further files that may be metadata, if the caller has listed the whole directory.
	// Such a caller may remove metadata files, so none of them is then judged by its name alone.
	Listed []string
}

// Protector finds the protected files of a table.
type Protector func(context.Context, Search) (Protected, error)

// Find calls p. A nil Protector protects nothing.
func (p Protector) Find(ctx context.Context, s Search) (Protected, error) {
	if p == nil {
		return Protected{Files: NewFileSet(s.Dir)}, nil
	}
	return p(ctx, s)
}

// NoExpiry returns the result of an expiry that p.All prevents.
func (p Protected) NoExpiry() Expiry {
	p.All.Text = "no snapshot is expired and no file is removed: " + p.All.Text
	return Expiry{Notes: model.Notes{p.All}}
}

// Spare removes the protected files from some sets of locations that an option would delete. The notes say for whom
// they stay.
func (p Protected) Spare(option string, sets ...map[string]int64) (notes model.Notes) {
	spared := map[Owner]int{}
	for _, set := range sets {
		for location := range set {
			if owner := p.Files.OwnerOf(location); owner != nil {
				spared[*owner]++
				delete(set, location)
			}
		}
	}
	owners := slices.SortedFunc(maps.Keys(spared), func(a, b Owner) int {
		return cmp.Or(cmp.Compare(spared[b], spared[a]), cmp.Compare(a.Name, b.Name))
	})
	const maxNamed = 3 // a table that is created anew each night has hundreds of predecessors
	for i, owner := range owners {
		if i == maxNamed {
			rest := lists.Sum(owners[i:], func(o Owner) int { return spared[o] })
			return append(notes, model.CodeSharedFiles.Notef("%s leaves %s for further tables or folders in the directory",
				option, units.Counted(rest, "file")))
		}
		note := model.CodeSharedFiles.Notef("%s leaves %s for %s", option, units.Counted(spared[owner], "file"), owner.Name)
		if owner.Release != "" {
			note.Text += ". " + owner.Release + "; --remove-orphans then removes its files"
		}
		notes = append(notes, note)
	}
	return notes
}
