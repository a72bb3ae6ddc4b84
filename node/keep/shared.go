package keep

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/compact"
)

// A table can list the files of another table or of a directory: after add_files, register_table or a shallow clone. A
// round deletes files by an expiry, as orphans, and by the compaction of a directory. Before it does so, it reads what
// the other tables list, also those that are excluded.

// inventory has the files of a table that another target could delete. Most tables have none.
type inventory struct {
	// files is true for those outside the table's places. It has the others only if isWhole is set, which is necessary
	// where the places of two targets overlap.
	files   map[string]bool
	isWhole bool
	// The inventory holds as long as the table has stamp, until validUntil.
	stamp      string
	validUntil time.Time
	snapshots  map[int64]bool // that were read
}

// deletes reports whether the jobs of a target delete files.
func (f *finding) deletes() bool { return f.hasWork() && (f.expires || f.Format == formatDirectory) }

// byPlace has the targets of a round by their directories.
type byPlace map[string][]*finding

// around returns the targets that contain a location, and its path below each.
func (b byPlace) around(location string) iter.Seq2[*finding, string] {
	return func(yield func(*finding, string) bool) {
		for end := len(location); end > 0; end = strings.LastIndexByte(location[:end], '/') {
			for _, f := range b[location[:end]] {
				if !yield(f, strings.TrimPrefix(location[end:], "/")) {
					return
				}
			}
		}
	}
}

// overlapping returns the targets with a place that contains that of another target, or is in it.
func (b byPlace) overlapping() map[*finding]bool {
	found := map[*finding]bool{}
	for dir, here := range b {
		for outer := range b.around(dir) {
			for _, inner := range here {
				if !inner.isSame(outer) {
					found[inner], found[outer] = true, true
				}
			}
		}
	}
	return found
}

// isSame reports whether two findings are of one table. A symbolic link gives a Delta table a second name.
func (f *finding) isSame(other *finding) bool {
	bothDelta := f.ref.Format == model.TableDelta && other.ref.Format == model.TableDelta
	return f == other || (bothDelta && slices.Equal(f.places, other.places))
}

// spareSharedFiles cancels the work that would delete a file of another table. It returns a warning for each table
// whose files are not known.
func (k *Keeper) spareSharedFiles(ctx context.Context, findings []*finding) (warnings model.Notes, err error) {
	spareCopies(findings)
	places := byPlace{}
	var deleting []*finding
	for _, f := range findings {
		for _, dir := range f.places {
			places[dir] = append(places[dir], f)
		}
		if f.deletes() || f.sweeps {
			deleting = append(deleting, f)
		}
	}
	if len(deleting) == 0 {
		return nil, nil
	}
	overlaps := places.overlapping()
	tables := slices.DeleteFunc(slices.Clone(findings), func(f *finding) bool {
		isAlone := len(deleting) == 1 && deleting[0] == f && !overlaps[f]
		return f.ref.Format == "" || f.gone != nil || isAlone
	})
	failures := make([]error, len(tables))
	err = parallel.Each(ctx, min(int(k.examinationsAtOnce()), probesAtOnce), len(tables), func(i int) error {
		failures[i] = k.takeInventory(ctx, tables[i], overlaps[tables[i]])
		return nil
	})
	if err != nil {
		return nil, err
	}
	for i, f := range tables {
		if failures[i] != nil {
			warnings = append(warnings, model.CodeSharedFiles.Warningf(
				"if %s lists files of another target, they may not be protected, "+
					"because it cannot be read: %s", f.Name, table.FirstLine(failures[i])))
			for _, other := range lists.Without(deleting, []*finding{f}) {
				other.cancelSweep(f.Name + " cannot be read, and may list them")
			}
		}
		k.spareFilesOf(f, places)
	}
	for _, f := range deleting {
		if len(f.shared) > 0 {
			k.examineAgain(ctx, f)
		}
	}
	return warnings, context.Cause(ctx)
}

// takeInventory updates the inventory in the memory of a table. After an error the earlier one stays.
func (k *Keeper) takeInventory(ctx context.Context, f *finding, whole bool) error {
	m, now := k.memories[f.Name], clock.Now(ctx)
	last := m.inventory
	isValid := last.isWhole == whole && now.Before(last.validUntil)
	if isValid && f.stamp != "" && f.stamp == last.stamp && !f.paused {
		return nil
	}
	next := inventory{files: map[string]bool{}, isWhole: whole, stamp: f.stamp, validUntil: now.Add(maxValidity)}
	if isValid && len(last.files) == 0 { // only new snapshots can change that
		next.snapshots, next.validUntil = last.snapshots, last.validUntil
	}
	e := &examination{Keeper: k, finding: f}
	err := e.withFiles(ctx, func(ctx context.Context) error {
		t, err := locate.Open(e.fsys, &f.job, f.ref)
		if err != nil {
			return err
		}
		own := table.NewPlaces(f.places...)
		next.snapshots, err = t.EachListed(ctx, next.snapshots, func(location string) {
			if outside := !own.Contain(location); outside || whole {
				next.files[location], next.files[own.Real(location)] = outside, outside
			}
		})
		return errors.Join(err, t.Close())
	})
	if err == nil {
		m.inventory = next
	}
	return err
}

// spareFilesOf changes the work of the targets that could delete a file of a table.
func (k *Keeper) spareFilesOf(t *finding, places byPlace) {
	files := k.memories[t.Name].inventory.files
	noted := map[*finding]bool{}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		for owner, rel := range places.around(file) {
			if owner.sweeps && !owner.isSame(t) {
				owner.lent = append(owner.lent, file)
			}
			_, listedByBoth := k.memories[owner.Name].inventory.files[file]
			switch {
			case owner.isSame(t) || !owner.deletes():
			case owner.Format == formatDirectory:
				if owner.shared == nil {
					owner.shared = map[string]bool{}
				}
				owner.shared[path.Dir(rel)] = true
				if !noted[owner] {
					owner.NoteDetails = append(owner.NoteDetails, model.CodeSharedFiles.Notef(
						"the directories with files that %s lists are not "+
							"compacted, because the table would lose them; the first file is %s", t.Name, rel))
				}
				noted[owner] = true
			case files[file] || listedByBoth: // two tables can have their own files in one directory
				owner.cancelExpiry(fmt.Sprintf("%s lists files of this table, such as %s: to separate the two, write "+
					"the rows of the one that has borrowed the files to a new table, and drop the borrower without its files",
					t.Name, file))
			}
		}
	}
}

// examineAgain selects the files of a directory once more, without its shared parts.
func (k *Keeper) examineAgain(ctx context.Context, f *finding) {
	files, bytes := f.Files, f.Bytes
	f.Due, f.damage = false, nil
	f.Work, f.work = Work{}, compact.Work{}
	e := &examination{Keeper: k, finding: f}
	f.err = e.withFiles(ctx, e.selectInDirectory)
	f.Files, f.Bytes = files, bytes
}

// spareCopies cancels the removals in tables that are registered under two names. Each would remove files that the
// snapshots of the other still need.
func spareCopies(findings []*finding) {
	names := map[string][]string{}
	for _, f := range findings {
		names[f.uuid] = append(names[f.uuid], f.Name)
	}
	for _, f := range findings {
		if f.uuid == "" || len(names[f.uuid]) == 1 {
			continue
		}
		why := model.NameSome(names[f.uuid]) + " have the same UUID, and may share files: find out which one " +
			"was registered later, and drop that copy without its files"
		if f.expires {
			f.cancelExpiry(why)
		}
		f.cancelSweep(why)
	}
}

func (f *finding) cancelExpiry(why string) {
	f.expires = false
	f.Due = f.hasWork()
	f.Work.SnapshotsExpired, f.Work.ExpiredFiles = 0, 0
	f.Work.ExpiredBytes, f.ExpiredPaths = 0, nil
	f.NoteDetails = append(f.NoteDetails, model.CodeSharedFiles.Note("no snapshot is expired, because "+why))
}
