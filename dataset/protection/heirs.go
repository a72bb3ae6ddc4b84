package protection

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Replaced has the paths of the files on a disk that a job removes, by their partitions. It is durable.
type Replaced struct {
	// Sources are the files whose rows the job writes again, and Dropped the others.
	Sources map[string][]string `json:"sources,omitempty"`
	Dropped map[string][]string `json:"dropped,omitempty"`
}

// Add adds the file f of a replacement, which is at a path.
func (o *Replaced) Add(r *layout.Replacement, f layout.OldFile, partition, path string) {
	files := &o.Dropped
	if r.PassesOn(f) {
		files = &o.Sources
	}
	if *files == nil {
		*files = map[string][]string{}
	}
	(*files)[partition] = append((*files)[partition], path)
}

// Paths returns all files.
func (o *Replaced) Paths() []string {
	return slices.Concat(slices.AppendSeq(slices.Collect(maps.Values(o.Sources)), maps.Values(o.Dropped))...)
}

// Heirs has the access that new files on a disk get from the files that they replace.
type Heirs struct {
	fs vfs.FS
	// sources has the narrowest access of each partition, and moved that of the rows that can be in any partition.
	sources map[string]*vfs.Access
	moved   *vfs.Access
	// dropped is by the part of a partition that places selects. elsewhere is for the partitions that it lacks.
	dropped   map[string]*vfs.Access
	places    model.KeptKeys
	elsewhere *vfs.Access
}

// Heir describes a new file.
type Heir struct {
	Partition string
	// Original is the file that it is a new version of, and Namesake a dropped file whose name it gets; "" for none.
	Original, Namesake string
	// Usual is the access that its directory gives to any file, if it was created as a private one; nil if it has that.
	Usual *vfs.Access
}

// NewHeirs reads the access of the files that a job removes. written are the partitions of its new files.
func NewHeirs(ctx context.Context, fsys vfs.FS, r *layout.Replacement, spec *model.JobSpec, old Replaced,
	written []string) (h Heirs, err error) {
	h = Heirs{fs: fsys, places: model.KeptKeys{WholePath: true}}
	if h.sources, err = narrowestOfEach(ctx, fsys, old.Sources); err != nil {
		return h, err
	}
	mayMove := !r.Partial && !r.ChangesRows && r.Scope != layout.ScopeWritten
	// With a renamed column, a row can leave its partition although that gets new files.
	renames := slices.ContainsFunc(spec.Select, isRenamed)
	isWritten := lists.Set(written)
	for _, p := range slices.Sorted(maps.Keys(h.sources)) {
		if mayMove && (renames || !isWritten[p]) {
			h.moved = narrowest(h.moved, h.sources[p])
		}
	}
	if r.Scope == layout.ScopeAll {
		h.places = model.KeptKeys{By: SharedColumns(slices.AppendSeq(slices.Clone(written), maps.Keys(old.Dropped)))}
	}
	groups := map[string][]string{}
	for p, files := range old.Dropped {
		if place := selected(&h.places, p); ReplacesAnywhere(r) || isWritten[p] {
			groups[place] = append(groups[place], files...)
		}
	}
	h.dropped, err = narrowestOfEach(ctx, fsys, groups)
	for _, place := range slices.Sorted(maps.Keys(h.dropped)) {
		if ReplacesAnywhere(r) {
			h.elsewhere = narrowest(h.elsewhere, h.dropped[place])
		}
	}
	return h, err
}

// ReplacesAnywhere reports whether the rows of a job take the place of its dropped files also in a new partition.
func ReplacesAnywhere(r *layout.Replacement) bool {
	return r.Scope == layout.ScopeAll || r.Scope == layout.ScopeSelected
}

// SharedColumns returns the columns that all of some partitions have.
func SharedColumns(partitions []string) (columns []string) {
	for i, partition := range partitions {
		names := hive.Names(partition + "/")
		if i == 0 {
			columns = names
		}
		columns = lists.Filter(columns, func(column string) bool { return slices.Contains(names, column) })
	}
	return columns
}

func isRenamed(item string) bool { return strings.Contains(strings.ToLower(item), " as ") }

// Give sets the access of a new file.
func (h Heirs) Give(name string, f Heir) error {
	own, err := accessOf(h.fs, f.Original)
	if err != nil {
		return err
	}
	if own != nil {
		return setAccess(h.fs, name, *own)
	}
	dropped, err := accessOf(h.fs, f.Namesake)
	if err != nil {
		return err
	}
	dropped = cmp.Or(dropped, h.dropped[selected(&h.places, f.Partition)])
	if rows := narrowest(h.sources[f.Partition], h.moved); rows != nil {
		return setAccess(h.fs, name, *narrowest(rows, dropped))
	}
	usual := f.Usual
	if dropped = cmp.Or(dropped, h.elsewhere); dropped != nil && usual == nil {
		usual, err = accessOf(h.fs, name)
	}
	switch {
	case usual == nil:
		return err
	case dropped == nil:
		return setAccess(h.fs, name, *usual)
	}
	return setAccess(h.fs, name, usual.InPlaceOf(*dropped))
}
