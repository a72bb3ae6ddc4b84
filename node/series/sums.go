package series

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish/removal"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// withEarlier returns the state of the last job of a compaction, with a receipt that includes the jobs before it.
// They can also be jobs with --again, or jobs that change rows.
func withEarlier(done []*model.Receipt, last model.JobStatus, spec *model.JobSpec) model.JobStatus {
	if len(done) == 0 {
		return last
	}
	sum := *done[0]
	for _, r := range done[1:] {
		sum = add(sum, r)
	}
	switch {
	case last.State == model.JobSucceeded && last.Receipt != nil:
		sum = add(sum, last.Receipt)
	case !spec.Again && !spec.ChangesRows() && last.Failure != nil && last.Failure.Stale:
		// A partition that a stream keeps changing would otherwise fail every compaction of its dataset.
		sum.SetNotes(append(sum.AllNotes(), model.CodeOtherWriter.Warningf(
			"%s are not compacted, because other writers keep "+
				"changing their partitions: %s", model.NumberOf(FilesLeft(&sum), "file"), last.Failure)))
		last.State, last.Failure = model.JobSucceeded, nil
	default: // the figures of its receipt are those of files that were removed again
		f := *cmp.Or(last.Failure, &model.Failure{Reason: model.ReasonKilled, Message: string(last.State)})
		state := fmt.Sprintf("%d files are merged into %d", sum.FilesIn, sum.FilesOut)
		if spec.ChangesRows() {
			state = "the rows of only " + model.NumberOf(sum.FilesIn, "file") + " are processed"
		} else if spec.Again {
			state = "the partitions have the rows of only " + model.NumberOf(sum.FilesIn, "file") + " until the command is repeated"
		}
		f.Message = state + ", but the job for the other files has not succeeded: " + f.Message
		last.Failure, sum.Failure = &f, &f
	}
	sum.Job = last.Job
	sum.State = last.State
	sum.Ended = last.Ended
	jobs := append(lists.Of(done, func(r *model.Receipt) string { return string(r.Job) }), string(last.Job))
	note := model.CodeSeveralJobs.Notef("the figures are the sums of %d jobs: %s", len(jobs), model.NameSome(jobs))
	sum.SetNotes(model.ShortNotes(slices.Concat(model.Notes{note}, sum.AllNotes())))
	last.Submitted, last.Receipt = sum.Submitted, &sum
	return last
}

// add returns the receipt of two jobs that have succeeded one after the other. It changes no list of its arguments.
func add(sum model.Receipt, next *model.Receipt) model.Receipt {
	sum.SetNotes(addNotes(sum.AllNotes(), next.AllNotes()))
	sum.BadFiles = model.ShortBadFiles(union(sum.BadFiles, next.BadFiles), model.MaxBadFiles)
	sum.LaterFiles = next.LaterFiles
	sum.Table = addTables(sum.Table, next.Table)
	sum.Store.Add(next.Store)
	if sum.Store.Throttling() != "" { // one note with the sums replaces those of the jobs
		others := slices.DeleteFunc(sum.AllNotes(), func(n model.Note) bool { return n.Code == model.CodeThrottled })
		sum.SetNotes(append(others, sum.Store.ThrottlingNotes()...))
	}
	sum.Removed = removal.Add(sum.Removed, next.Removed)
	if next.Nothing != "" { // another process has merged or removed the files
		return sum
	}
	if sum.Nothing != "" || next.BytesOut > sum.BytesOut {
		sum.Codec = next.Codec
	}
	sum.Nothing = ""
	addCounts(&sum, next)
	sum.Changes = addChanges(sum.Changes, next.Changes)
	sum.FileSizes = addSizes(sum.FileSizes, next.FileSizes)
	sum.Hash = addHashes(sum.Hash, next.Hash)

	// Receipts name only their largest partitions, so a smaller one counts once for each job that has written to it.
	var hot layout.Sizes
	hot.Add(nil, slices.Concat(sum.HotKeys, next.HotKeys))
	both := hot.Hot()
	sum.Partitions += next.Partitions - int64(len(sum.HotKeys)+len(next.HotKeys)-len(both))
	sum.HotKeys = layout.LargestValues(both)
	return sum
}

func addNotes(sum, next model.Notes) model.Notes {
	outdated := func(n model.Note) bool { return n.Code == model.CodeFilesLeft } // the next job has taken these files
	return union(slices.DeleteFunc(sum, outdated), next)
}

func addCounts(sum, next *model.Receipt) {
	sum.RowsIn += next.RowsIn
	sum.RowsOut += next.RowsOut
	sum.Filtered += next.Filtered
	sum.Deleted += next.Deleted
	sum.BytesIn += next.BytesIn
	sum.BytesOut += next.BytesOut
	sum.FilesIn += next.FilesIn
	sum.FilesOut += next.FilesOut
	sum.FilesGone += next.FilesGone
	sum.EmptyText += next.EmptyText
	sum.ShuffleBytes += next.ShuffleBytes
	sum.Fetch.LocalBytes += next.Fetch.LocalBytes
	sum.Fetch.RemoteBytes += next.Fetch.RemoteBytes
	sum.Fetch.Refetches += next.Fetch.Refetches
	sum.MapTasks += next.MapTasks
	sum.Tasks += next.Tasks
	sum.Retries += next.Retries
	sum.Spills += next.Spills
}

// addChanges adds the counts of two jobs. Either may be nil.
func addChanges(a, b *model.RowChanges) *model.RowChanges {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	sum := *a
	sum.Inserted += b.Inserted
	sum.Replaced += b.Replaced
	sum.Superseded += b.Superseded
	sum.Removed += b.Removed
	sum.Deleted += b.Deleted
	sum.Unmatched += b.Unmatched
	sum.Ties += b.Ties
	sum.RewrittenFiles += b.RewrittenFiles
	sum.RewrittenBytes += b.RewrittenBytes
	sum.RewrittenRows += b.RewrittenRows
	sum.DroppedFiles += b.DroppedFiles
	if x, y := a.Evidence, b.Evidence; x != nil && y != nil {
		sum.Evidence = &model.Evidence{Before: x.Before + y.Before, After: x.After + y.After, Removed: x.Removed + y.Removed}
	} else {
		sum.Evidence = cmp.Or(x, y)
	}
	return &sum
}

// union returns a new list with the elements of a, and those of b that a lacks. Each job reports the same damaged
// files, for example.
func union[T comparable](a, b []T) []T {
	known := lists.Set(a)
	return slices.Concat(a, slices.DeleteFunc(slices.Clone(b), func(v T) bool { return known[v] }))
}

func addSizes(a, b []int64) []int64 {
	sum := make([]int64, max(len(a), len(b)))
	copy(sum, a)
	for i, n := range b {
		sum[i] += n
	}
	return sum
}

// addHashes adds the hashes of rows whose columns differ.
func addHashes(a, b model.ContentHash) model.ContentHash {
	sum := model.ContentHash{Rows: a.Rows + b.Rows, RowSum: a.RowSum + b.RowSum, Columns: slices.Clone(a.Columns)}
	for _, c := range b.Columns {
		if i := slices.IndexFunc(a.Columns, func(o model.ColumnHash) bool { return o.Name == c.Name }); i >= 0 {
			sum.Columns[i].Sum += c.Sum
		} else {
			sum.Columns = append(sum.Columns, c)
		}
	}
	return sum
}

// addTables returns the change from the snapshot that the first job has read to the last one that was committed.
func addTables(a, b *model.TableReceipt) *model.TableReceipt {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	sum := *a
	sum.After = cmp.Or(b.After, a.After)
	sum.DeleteFiles += b.DeleteFiles
	sum.Expired += b.Expired
	sum.OrphanFiles += b.OrphanFiles
	sum.OrphanBytes += b.OrphanBytes
	sum.ExpiredFiles += b.ExpiredFiles
	sum.ExpiredBytes += b.ExpiredBytes
	sum.CreatedIn, sum.CreatedCatalog = cmp.Or(a.CreatedIn, b.CreatedIn), cmp.Or(a.CreatedCatalog, b.CreatedCatalog)
	sum.LaterFiles = b.LaterFiles
	return &sum
}
