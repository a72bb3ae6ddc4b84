package compact

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/category"
	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/scope"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/clustering"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// file is a file of the output, with what its footer reports.
type file struct {
	found    parquet.Found
	err      error // why it cannot be read; nil if it can
	layout   layout.File
	schema   *schema.Schema
	keyValue metadata.KeyValueMetadata
	footer   *parquet.File // closed; nil beyond maxKept
	// record, span, bloomLeaves and bounds describe what lets readers skip rows.
	record      orderRecord
	span        span
	bloomLeaves []int
	bounds      []clustering.Bounds
	// categories are set by findCategories. unchecked marks a file of a release that could write more categories than
	// their index holds.
	categories category.Columns
	unchecked  bool
	suspect    bool             // it may have late codes
	checked    bool             // all its pages have been read
	protection *protection.File // see protectionOf
}

// has reports whether the file has a leaf with a dotted path.
func (f *file) has(name string) bool {
	named := func(c *schema.Column) bool { return description.Path(c) == name }
	return slices.ContainsFunc(parquet.Leaves(f.schema), named)
}

// maxKept limits the column chunks whose descriptions are kept for the job: some 100 MB.
const maxKept = 500_000

// read reads the footers of the files of an output.
func (s *Selection) read(ctx context.Context, fsys vfs.FS, job *compiled.Job, found []parquet.Found) error {
	defer parquet.Announce(fsys, found, 0)()
	s.files = make([]file, len(found))
	s.buckets, _ = job.FileBuckets.Partitioner(listing.RelPaths(found))
	var chunks atomic.Int64
	err := parallel.Each(ctx, footers.FilesAtOnce, len(found), func(i int) error {
		f := &s.files[i]
		f.found = found[i]
		if err := f.read(fsys, job, &chunks); err != nil {
			return f.keepDamage(err)
		}
		f.protection = protectionOf(fsys, job, f.found.Path, f.found.ModTime)
		return nil
	})
	if err != nil {
		return err
	}
	s.placeByBounds(int64(job.TargetFileSize))
	return nil
}

// read reads the footer of a file. chunks counts the column chunks of all files.
func (f *file) read(fsys vfs.FS, job *compiled.Job, chunks *atomic.Int64) (err error) {
	footer, err := parquet.Open(fsys, f.found.Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, footer.Close()) }()
	f.layout = scope.FileOf(footer, f.found)
	f.schema = footer.Schema()
	f.keyValue = footer.KeyValue()
	f.record = recordOf(footer, f.schema, func(leaf int) int { return leaf })
	f.bloomLeaves = footer.BloomLeaves()
	f.unchecked = len(f.keyValue) > 0 && category.WrittenUnchecked(footer)
	f.suspect = footer.MayHaveLateCodes()
	total := chunks.Add(int64(footer.NumRowGroups() * f.schema.NumColumns()))
	if total <= maxKept {
		f.footer = footer
	}
	f.bounds = boundsOf(footer, job.ClusterBy)
	switch sortBy := job.SortWithin; {
	case len(sortBy) > 0:
		sortBy = lists.Of(sortBy, func(term string) string {
			if name, _ := model.CutSortOrder(term); f.schema.Root().FieldIndexByName(term) < 0 {
				return name
			}
			return term
		})
		if _, err = order.NewKeyer(f.schema, sortBy); err == nil {
			f.span, err = spanOf(footer, sortBy[0])
		}
	case len(f.record.order) > 0:
		f.span, err = spanOf(footer, f.record.order[0].name)
	}
	return err
}

// keepDamage stores an error that is due to the content of the file, and returns any other error.
func (f *file) keepDamage(err error) error {
	if model.IsDamage(err) {
		f.err = err
		return nil
	}
	return err
}

func (s *Selection) readable() []*file   { return s.filter(func(f *file) bool { return f.err == nil }) }
func (s *Selection) unreadable() []*file { return s.filter(func(f *file) bool { return f.err != nil }) }

func (s *Selection) filter(keep func(*file) bool) (files []*file) {
	for i := range s.files {
		if keep(&s.files[i]) {
			files = append(files, &s.files[i])
		}
	}
	return files
}

// check reads the selected files that were not read before, and reports whether one of them is damaged; then the
// selection must be made again. Damage must be known before the job begins, because the job removes the files that it
// has read when it ends.
func (s *Selection) check(ctx context.Context, fsys vfs.FS) (damaged bool, err error) {
	todo := slices.DeleteFunc(chosenOf(s.Partitions), func(i int) bool { return s.files[i].checked })
	for _, i := range todo {
		s.files[i].checked = true
	}
	items := lists.Of(todo, func(i int) model.Split { return inspect.File(s.files[i].found) })
	todo = inspect.Unanswered(todo, Intact.Ask(ctx, &model.JobConf{}, items))
	defer parquet.Announce(fsys, lists.Of(todo, func(i int) parquet.Found { return s.files[i].found }), 0)()
	err = parallel.Each(ctx, runtime.GOMAXPROCS(0), len(todo), func(k int) error {
		f := &s.files[todo[k]]
		return f.keepDamage(readWhole(fsys, f.found.Path))
	})
	return slices.ContainsFunc(todo, func(i int) bool { return s.files[i].err != nil }), err
}

// readWhole reads all pages of a file, and returns an error if one is damaged.
func readWhole(fsys vfs.FS, name string) (err error) {
	f, err := parquet.Open(fsys, name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	as, err := unify.NewFile(f, f.Schema(), "")
	if err != nil {
		return err
	}
	var r unify.Reader
	for rg := range f.NumRowGroups() {
		if r, err = unify.ReadAll(as, rg, r); err != nil {
			return err
		}
	}
	return nil
}
