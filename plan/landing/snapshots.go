package landing

import (
	"cmp"
	"context"
	"path"

	"github.com/sluice-engine/sluice/dataset/publish/readlist"
	"github.com/sluice-engine/sluice/formats/text/textfile"
)

// With --file-name-column the name of a file is a value of its rows, so the stock of Sunday is new although it equals
// that of Saturday. But a file that was moved or compressed has another name, too, and its rows are not new.

// equalFiles describes the files with the same rows that the list has, or that the job reads.
type equalFiles struct {
	first string          // the path of one that is in place; "" if there is none
	plain bool            // one that is in place is not compressed
	stems map[string]bool // the paths of those in place, without the ending of a compression
	names map[string]bool // the last parts of these, for the files of earlier jobs
	// goneVersions has the Version of those that are gone. numUnexplained is their number less that of the duplicates,
	// which they may have become.
	goneVersions   map[uint32]bool
	numUnexplained int
}

// eachEqual calls do with the descriptions under which files with some rows are found.
func (c *comparison) eachEqual(key rowsKey, do func(*equalFiles)) {
	for k := range map[rowsKey]bool{key: true, {sum: key.sum}: true} {
		if c.equal[k] == nil {
			c.equal[k] = &equalFiles{stems: map[string]bool{}, names: map[string]bool{}, goneVersions: map[uint32]bool{}}
		}
		do(c.equal[k])
	}
}

func (q *equalFiles) add(file string) {
	stem := textfile.TrimEnding(file)
	q.first, q.plain = cmp.Or(q.first, file), q.plain || stem == file
	q.stems[stem] = true
}

// findEqual describes the entries that have the content of some files, if the job needs that.
func (c *comparison) findEqual(ctx context.Context, all []candidate) error {
	if c.run.spec.FileNameColumn == "" {
		return nil
	}
	sums := map[uint64]bool{}
	for _, f := range all {
		if _, known := c.originals.byRows[f.rowsKey()]; known && f.rows == withRows {
			sums[f.sum] = true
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
		}
	}
	inPlace, err := c.inPlace(ctx, entries)
	for _, e := range entries {
		c.eachEqual(rowsKey{e.Sum, e.Values}, func(q *equalFiles) {
			if file := inPlace[e.Path]; file != "" {
				q.add(file)
				q.names[path.Base(textfile.TrimEnding(file))] = true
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
	if _, repeated := c.originals.lacksRows[f.sum]; repeated && c.run.spec.FileNameColumn != "" {
		c.eachEqual(f.rowsKey(), func(q *equalFiles) { q.add(f.Path) })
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
	// A local file keeps its version when it is moved. Equal objects can have the same version in any case.
	moved := q.goneVersions[versionOf(f.Found)] && (f.ETag == "" || q.numUnexplained > 0)
	_, hasTwin := c.run.zones.twinOf(c.run.List, f)
	if compressedCopy || moved || hasTwin || q.names[path.Base(stem)] {
		return ""
	}
	return q.first
}
