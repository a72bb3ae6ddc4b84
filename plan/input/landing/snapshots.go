package landing

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/dataset/names"
	"github.com/sluice-engine/sluice/dataset/readlist"
	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/plan/compiled"
)

// With --file-name-column the name of a file is a value of its rows, so the stock of Sunday is new although it equals
// that of Saturday. But a file that was moved or compressed has another name, too, and its rows are not new.
// The same holds for an upsert: a price that returns from 12 to 10 is new, and an old file in an archive is not.

// equalFiles describes the files with the same rows that the list has, or that the job reads.
type equalFiles struct {
	first string            // the path of one that is in place; "" if there is none
	plain bool              // one that is in place is not compressed
	stems map[string]bool   // the paths of those in place, without the ending of a compression
	names map[string]string // one of stems for each last part; without an upsert, only for the files of earlier jobs
	// goneVersions has the Version of those that are gone. numUnexplained is their number less that of the duplicates,
	// which they may have become.
	goneVersions   map[uint32]bool
	numUnexplained int
}

// upsertsEqualFiles reports whether the job is an upsert for which the user has not decided about duplicates.
func (r *Run) upsertsEqualFiles() bool {
	return r.job.Rule == compiled.NewestWins && r.job.Duplicates == ""
}

// Resent returns the paths of the files with known content that an upsert reads without being told to.
func (r *Run) Resent() map[string]bool {
	paths := map[string]bool{}
	for i := range r.New {
		if r.New[i].resent {
			paths[r.New[i].Path] = true
		}
	}
	return paths
}

// SkipsCopies reports whether this job or an earlier one has skipped a file as a duplicate.
func (r *Run) SkipsCopies() bool { return len(r.allDuplicates()) > 0 }

// readsEqualFiles reports whether a file with known content can be new.
func (r *Run) readsEqualFiles() bool { return r.job.FileNameColumn != "" || r.upsertsEqualFiles() }

// eachEqual calls do with the descriptions under which files with some rows are found.
func (c *comparison) eachEqual(key rowsKey, do func(*equalFiles)) {
	for k := range map[rowsKey]bool{key: true, {sum: key.sum}: true} {
		if c.equal[k] == nil {
			c.equal[k] = &equalFiles{stems: map[string]bool{}, names: map[string]string{}, goneVersions: map[uint32]bool{}}
		}
		do(c.equal[k])
	}
}

func (q *equalFiles) add(file string, withName bool) {
	stem := textfile.TrimEnding(file)
	q.first, q.plain = cmp.Or(q.first, file), q.plain || stem == file
	q.stems[stem] = true
	if withName {
		q.names[path.Base(stem)] = stem
	}
}

// findEqual describes the entries that have the content of some files, if the job needs that.
func (c *comparison) findEqual(ctx context.Context, all []candidate) error {
	if !c.run.readsEqualFiles() {
		return nil
	}
	sums := map[uint64]bool{}
	for _, f := range all {
		if _, known := c.originals.byRows[f.rowsKey()]; known && f.rows == withRows {
			sums[f.sum] = true
			if c.run.upsertsEqualFiles() && c.hasEarlierName(f.File) {
				c.eachEqual(f.rowsKey(), func(q *equalFiles) { q.numUnexplained-- })
			}
		}
	}
	if len(sums) == 0 {
		return nil
	}
	var entries []readlist.Entry
	for e := range c.run.List.All() {
		switch {
		case !sums[e.Sum]:
		case e.State.HasRows():
			entries = append(entries, e)
		case e.State == readlist.Duplicate:
			c.eachEqual(rowsKey{e.Sum, e.Values}, func(q *equalFiles) { q.numUnexplained-- })
			if c.run.upsertsEqualFiles() { // it stays unread if it is moved or compressed
				entries = append(entries, e)
			}
		}
	}
	inPlace, err := c.inPlace(ctx, entries)
	for _, e := range entries {
		c.eachEqual(rowsKey{e.Sum, e.Values}, func(q *equalFiles) {
			if file := inPlace[e.Path]; file != "" {
				q.add(file, true)
			} else {
				q.goneVersions[e.Version] = true
				q.numUnexplained++
			}
		})
	}
	return err
}

// addEqual records a file that the job reads, if another file has its content.
func (c *comparison) addEqual(f *File) {
	if _, repeated := c.originals.lacksRows[f.sum]; repeated && c.run.readsEqualFiles() {
		c.eachEqual(f.rowsKey(), func(q *equalFiles) { q.add(f.Path, c.run.upsertsEqualFiles()) })
	}
}

// snapshotOf returns the original of a file that is new although it has the same content; "" if the file is a
// duplicate.
func (c *comparison) snapshotOf(f *File) string {
	q := c.equal[f.rowsKey()]
	if q == nil {
		return ""
	}
	stem := textfile.TrimEnding(f.Path)
	compressedCopy := q.stems[stem] || (f.compressed && q.plain)
	_, hasTwin := c.run.zones.twinOf(c.run.List, f)
	if compressedCopy || q.wasMoved(f) || hasTwin || q.names[path.Base(stem)] != "" {
		return ""
	}
	return q.first
}

// wasMoved reports whether a file can be one of those that are gone. A local file keeps its version when it is moved.
// Equal objects can have the same version in any case.
func (q *equalFiles) wasMoved(f *File) bool {
	return q.goneVersions[versionOf(f.Found)] && (f.ETag == "" || q.numUnexplained > 0)
}

// isDeliveredAgain reports whether an upsert reads a file with known content. Its original need not be in place,
// because many feeds delete the files that were read.
func (c *comparison) isDeliveredAgain(f candidate) bool {
	q := c.equal[f.rowsKey()]
	if q == nil || !c.run.upsertsEqualFiles() {
		return false
	}
	if f.changed() && f.ETag != "" { // the object that is gone is its own earlier content
		return true
	}
	stem := textfile.TrimEnding(f.Path)
	// gzip and zstd keep the time of a file.
	wasCompressed := f.compressed && q.goneVersions[readlist.VersionHash(int64(f.size), f.ModTime, "")]
	// 05-03/prices.csv follows 05-01/prices.csv, but backup/prices.csv is a copy.
	namesake := q.names[path.Base(stem)]
	isCopy := q.stems[stem] || (namesake != "" && names.WithoutDigits(namesake) != names.WithoutDigits(stem))
	return !isCopy && !wasCompressed && !q.wasMoved(f.File) && !c.hasEarlierName(f.File)
}

// hasEarlierName reports whether the list has a file's content under the end of its path, with any compression.
func (c *comparison) hasEarlierName(f *File) bool {
	return slices.ContainsFunc(append(textfile.Endings(), ""), func(ending string) bool {
		earlier := *f
		earlier.Path = textfile.TrimEnding(f.Path) + ending
		_, found := c.run.zones.twinOf(c.run.List, &earlier)
		return found
	})
}
