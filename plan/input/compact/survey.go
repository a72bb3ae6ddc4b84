package compact

import (
	"cmp"
	"context"
	"slices"

	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Survey runs the steps of a plan on the chosen files. It does not read the footers again that are still in memory. It
// can be called once: s forgets its files, so that the memory is free while the job runs.
func (s *Selection) Survey(ctx context.Context, fsys vfs.FS, job compiled.Job) (*survey.Survey, error) {
	defer func() {
		*s = Selection{Partitions: s.Partitions, Store: s.Store, Foreseen: s.Foreseen, Upkeep: s.Upkeep}
	}()
	if s.table != nil {
		return s.table.survey(ctx, fsys, s.Partitions)
	}
	job = withClustering(job, job.ClusterBy)
	job.MergeSchema = job.MergeSchema || s.described || s.unified != nil
	notes, skipped := s.leftOut(&job)
	if s.buckets == model.PartitionHiveBucket { // the file that shows it need not be among the chosen ones
		job.FileBuckets = model.FileBucketsKeep
	}
	chosen, known, compacted := s.chosen()
	late := lists.Of(s.files, func(f file) bool { return f.layout.LateCodes })
	notes = slices.Concat(repairNotes(s.Partitions, late, compacted.Later), notes, laterNotes(s.Partitions))
	if len(s.order) > 0 {
		job.SortWithin, compacted.Orders = s.order.sortBy()
	}
	readfs.KnowAll(fsys, chosen)
	r := survey.Request{FS: fsys, Job: job, Notes: notes, Skipped: skipped, Known: known, Unified: s.unified,
		Compacted: compacted, Kept: s.categories.kept, Categories: s.categories.reader}
	switch {
	case len(chosen) == 0 && s.listed.Untidy:
		return r.Tidying(), nil
	case len(chosen) == 0:
		return r.Idle(cmp.Or(s.nothing, nothingToCompact)), nil
	}
	r.Job.FileName = inSubset(job.FileName, chosen)
	result, err := survey.Run(ctx, r, listing.Listing{Files: chosen})
	if err != nil {
		return nil, err
	}
	result.Job.BloomFilter = s.withFilters(job.BloomFilter, result.Schema.Columns)
	return result, nil
}

// leftOut returns the notes of the job, and the files that it skips.
func (s *Selection) leftOut(job *compiled.Job) (notes model.Notes, skipped []model.BadFile) {
	notes = slices.Concat(s.notes, s.orderNotes(job), busyNotes(s.tooBusy),
		suspectNotes(job, s.Partitions, func(i int) bool { return s.files[i].suspect }))
	for _, f := range s.unreadable() {
		if job.OnBadFile == model.BadFileSkip {
			skipped = append(skipped, model.BadFileOf(f.found.Path, f.err))
			continue
		}
		notes = append(notes, f.obstacleNote())
	}
	return notes, skipped
}

// damageNote returns the note for a partition with a damaged file.
func damageNote(dir string, damage error) model.Note {
	return model.CodePartitionDamaged.Notef("the partition %s is not compacted, because a file in it cannot be read: "+
		"%v; use --on-bad-file skip to compact its other files", dir, damage)
}

// chosen returns the files to rewrite, in an order that keeps the order of their rows. known has those whose footers
// are still in memory.
func (s *Selection) chosen() (files []parquet.Found, known map[string]*parquet.File, compacted survey.Compacted) {
	known = map[string]*parquet.File{}
	compacted.Later, compacted.Gaps = laterOf(s.Partitions), s.gaps
	for _, p := range s.Partitions {
		if len(p.Chosen) > 0 {
			compacted.Partitions++
			compacted.Files += int64(p.After)
		}
		for _, i := range p.Chosen {
			f := &s.files[i]
			files = append(files, f.found)
			if f.footer != nil {
				known[f.found.Path] = f.footer
			}
		}
	}
	return files, known, compacted
}
