package compact

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/schema/categories"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Readers take the index and the order of categories from one file of a dataset; see package category. So a compaction
// also chooses the files whose categories do not fit those that it writes, and the files that readers cannot read.

// keptSample is the number of unchanged files whose dictionaries are compared with the new ones.
const keptSample = 8

// categoryCheck examines the categories of an output.
type categoryCheck struct {
	reader *category.Reader
	names  []string // of the leaves whose dictionaries matter in some file
	// outside are the paths of the files in other partitions than the selected ones, once they are listed.
	outside []string
	listed  bool
	// kept are the paths of some files that the job does not write again.
	kept []string
}

// findCategories finds the categories in the metadata, and marks the files that need a repair.
func (s *Selection) findCategories(ctx context.Context, fsys vfs.FS, job *compiled.Job) error {
	known := map[any]category.Columns{} // files of one writer share their metadata in memory
	names := map[string]bool{}
	for _, f := range s.readable() {
		if len(f.keyValue) == 0 {
			continue
		}
		f.categories = known[f.keyValue[0]]
		if f.categories == nil {
			f.categories = category.Of(f.schema, f.keyValue)
			known[f.keyValue[0]] = f.categories
		}
		for name, c := range f.categories {
			if c.NeedsDictionary() && c.Enum == nil {
				names[name] = true
			}
		}
	}
	s.categories = categoryCheck{reader: &category.Reader{FS: fsys}, names: slices.Sorted(maps.Keys(names))}
	switch {
	case len(names) == 0:
		return nil
	case job.Unify:
		return s.markUnequal(ctx)
	}
	return s.markUnreadable(ctx)
}

// each calls see for each of some files, in their order, with an element for each of names.
func (c *categoryCheck) each(ctx context.Context, paths []string, depth category.Depth,
	see func(i int, stored []*category.Stored)) error {
	for first := 0; first < len(paths); first += footers.FilesAtOnce {
		all := make([][]*category.Stored, min(footers.FilesAtOnce, len(paths)-first))
		err := parallel.Each(ctx, len(all), len(all), func(i int) (err error) {
			all[i], err = c.reader.Read(paths[first+i], c.names, depth)
			return categories.UnlessDamaged(err)
		})
		if err != nil {
			return err
		}
		for i, stored := range all {
			see(first+i, stored)
		}
	}
	return nil
}

func pathsOf(files []*file) []string {
	return lists.Of(files, func(f *file) string { return f.found.Path })
}

// markUnreadable marks the files with more categories than their own index holds, or that of the first file. Releases
// before 0.5.0 have written the former, and pandas itself writes the latter.
func (s *Selection) markUnreadable(ctx context.Context) error {
	c := &s.categories
	first := s.readable()[0]
	suspects := s.filter(func(f *file) bool {
		return slices.ContainsFunc(c.names, func(name string) bool {
			own, has := f.categories[name]
			limit := first.categories[name].Limit
			wider := has && limit > 0 && (own.Limit == 0 || own.Limit > limit)
			return wider || (f.unchecked && own.Limit > 0)
		})
	})
	return c.each(ctx, pathsOf(suspects), category.AllValues, func(i int, stored []*category.Stored) {
		for k, own := range stored {
			exceeds := func(limit int) bool { return limit > 0 && own.Exceeds(limit) }
			if own != nil && (exceeds(own.Limit) || exceeds(first.categories[c.names[k]].Limit)) {
				suspects[i].layout.OtherCategories = true
			}
		}
	})
}

// markUnequal marks the files with an index of less than 32 bits, or with other dictionaries than all files need.
func (s *Selection) markUnequal(ctx context.Context) error {
	c := &s.categories
	files := s.readable()
	dictionaries, err := c.decide(ctx, files, make([][]*category.Stored, len(c.names)))
	if err != nil {
		return err
	}
	return c.each(ctx, pathsOf(files), category.AllValues, func(i int, stored []*category.Stored) {
		for k, own := range stored {
			if own == nil || !own.IsCategory || !own.NeedsDictionary() || own.Enum != nil {
				continue
			}
			d := &dictionaries[k]
			unequal := len(d.Values) > 0 && (!own.Is(d.Values) || own.Uncoded)
			if own.Limit > 0 || own.CodesOnly || unequal || d.Reorders(own) {
				files[i].layout.OtherCategories = true
			}
		}
	})
}

// decide returns the dictionaries that some files get for each of names, next to kept ones.
func (c *categoryCheck) decide(ctx context.Context, files []*file,
	kept [][]*category.Stored) ([]category.Dictionary, error) {
	joins := make([]category.Join, len(c.names))
	ordered := slices.Repeat([]bool{true}, len(c.names))
	err := c.each(ctx, pathsOf(files), category.AllValues, func(_ int, stored []*category.Stored) {
		for k, own := range stored {
			if own != nil {
				joins[k].Add(own)
				ordered[k] = ordered[k] && own.Ordered
			}
		}
	})
	dictionaries := make([]category.Dictionary, len(joins))
	room := category.MaxBytes
	for k := range joins {
		dictionaries[k] = joins[k].Decide(ordered[k], kept[k], room)
		room -= dictionaries[k].Bytes()
	}
	return dictionaries, err
}

// markConflicts marks the files that readers could not read together with those that the chosen files become. It
// reports whether the selection must be made again. If such a file is in a partition that the job may not change,
// blocked names its column.
func (s *Selection) markConflicts(ctx context.Context, fsys vfs.FS,
	job *compiled.Job) (marked bool, blocked string, err error) {
	c := &s.categories
	chosen := lists.Of(chosenOf(s.Partitions), func(i int) *file { return &s.files[i] })
	if len(c.names) == 0 || len(chosen) == 0 {
		return false, "", nil
	}
	if err := s.listOutside(ctx, fsys, job); err != nil {
		return false, "", err
	}
	others := lists.Without(s.readable(), chosen)
	// Each sample has the first file, whose metadata readers use.
	outside := listing.SpreadWithEnds(c.outside, keptSample)
	c.kept = slices.Concat(outside, listing.SpreadWithEnds(pathsOf(others), keptSample))
	kept := make([][]*category.Stored, len(c.names))
	numOutside := make([]int, len(c.names))
	err = c.each(ctx, c.kept, category.OrderedValues, func(i int, stored []*category.Stored) {
		for k, own := range stored {
			if own != nil && own.IsCategory {
				kept[k] = append(kept[k], own)
				if i < len(outside) {
					numOutside[k]++
				}
			}
		}
	})
	if err != nil {
		return false, "", err
	}
	dictionaries, err := c.decide(ctx, chosen, kept)
	if err != nil {
		return false, "", err
	}
	for k, name := range c.names {
		d := &dictionaries[k]
		if !slices.ContainsFunc(chosen, func(f *file) bool { return f.has(name) }) {
			continue
		}
		conflicts := func(own *category.Stored) bool { return d.Overflows(&own.Category) || d.Reorders(own) }
		if slices.ContainsFunc(kept[k][:numOutside[k]], conflicts) {
			return false, name, nil
		}
		reorders := slices.ContainsFunc(kept[k], d.Reorders)
		marked = mark(others, name, func(own *filemeta.Category) bool {
			return d.Overflows(own) || (reorders && own.Ordered)
		}) || marked
	}
	return marked, "", nil
}

// mark marks the files whose categories in a leaf match, and reports whether one was not marked before.
func mark(files []*file, name string, matches func(*filemeta.Category) bool) (marked bool) {
	for _, f := range files {
		if own, has := f.categories[name]; has && !f.layout.OtherCategories && matches(&own) {
			f.layout.OtherCategories, marked = true, true
		}
	}
	return marked
}

// listOutside lists the files of the partitions that the job has not selected. A schedule always leaves out the newest
// partitions, whose writers continue to add files, so only the first file of the dataset counts there.
func (s *Selection) listOutside(ctx context.Context, fsys vfs.FS, job *compiled.Job) error {
	c := &s.categories
	_, scheduled := job.QuietTime()
	if c.listed || (job.Partitions == "" && !scheduled) {
		return nil
	}
	all, err := existing.List(ctx, fsys, job.Out)
	if err != nil {
		return err
	}
	if scheduled {
		all = all[:min(len(all), 1)]
	}
	c.outside = lists.Without(listing.Paths(all), lists.Of(s.files, func(f file) string { return f.found.Path }))
	c.listed = true
	return nil
}

// leaveForCategories excludes all partitions, because files of other partitions would have to change with them.
func (s *Selection) leaveForCategories(job *compiled.Job, column string) {
	s.nothing = fmt.Sprintf("the categories of column %s would not fit those in other partitions", column)
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Rewrite > 0 || p.Later > 0 {
			exclude(p, s.nothing)
			p.Later = 0
		}
	}
	s.notes = append(s.notes, model.CodeNotCompacted.Notef(
		"no file is merged, because pandas could not read the categories of column %s together with those in the partitions that are not selected: `sluice compact %s` writes these files again, too",
		column, quote.Word(job.Out)))
}
