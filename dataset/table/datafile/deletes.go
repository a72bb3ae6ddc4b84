package datafile

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Options are the resources for finding deleted rows.
type Options struct {
	FS      vfs.FS
	Threads int // 0 means 1
	// MemoryBytes is the budget of the caller; 0 means defaultMemory. With less, the keys of equality deletes are read
	// more often.
	MemoryBytes int64
}

// The shares of the budget. The keys of the first window get more; see Deletes.Begin.
const (
	defaultMemory  = 64 << 20
	windowShare    = 16
	firstKeysShare = 2
	laterKeysShare = 6
	// keptWindows is two because files at the end of one window and at the beginning of the next are opened together.
	keptWindows = 2
)

// DeleteError is an error of a delete file or a deletion vector. No job may skip it, because the rows that it deletes
// would return.
type DeleteError struct {
	Path string // of the delete file; that of the data file for a vector in the log
	Err  error
}

func (e *DeleteError) Error() string { return e.Err.Error() }

// Unwrap returns the cause, which is a *model.Failure unless a context has ended.
func (e *DeleteError) Unwrap() error { return e.Err }

// deleteError marks an error, which may be nil, as that of a delete file.
func deleteError(path string, err error) error {
	if !model.IsDamage(err) {
		return err
	}
	return &DeleteError{Path: path, Err: model.Failf(model.ReasonInput,
		"the deleted rows of the table cannot be determined: %w", err)}
}

// Deletes finds the deleted rows of a list of data files. Its methods may be called concurrently.
//
// One delete file can apply to many data files. So the list is divided into windows of consecutive files, whose
// positions fit into a small share of the memory, and the delete files are read once for a whole window. Files can be
// requested in any order, but that of the list takes the least time.
type Deletes struct {
	table   *Table
	options Options
	files   []File
	// windows has the indexes of the files with position or equality deletes, and windowOf the window of each of them.
	windows  [][]int
	windowOf map[int]int

	turn chan struct{} // has an element while a goroutine uses kept
	kept []*window     // the latest is last
}

// window has the result for some files.
type window struct {
	number  int
	targets map[int]*target // by index in Deletes.files
}

// target is a data file whose deleted rows are being found.
type target struct {
	*File
	deleted unify.Deleted
	damage  error // why the keys of the file cannot be read
}

// Deletes returns the deleted rows of files. It reads nothing yet.
func (t *Table) Deletes(files []File, o Options) *Deletes {
	o.Threads, o.MemoryBytes = max(o.Threads, 1), cmp.Or(o.MemoryBytes, defaultMemory)
	d := &Deletes{table: t, options: o, files: files, windowOf: map[int]int{}, turn: make(chan struct{}, 1)}
	room := int64(0) // rows
	for i, f := range files {
		if !t.hasDeleteFiles(f.Table) {
			continue
		}
		if f.Table.Rows > room || len(d.windows) == 0 {
			d.windows = append(d.windows, nil)
			room = 8 * o.MemoryBytes / windowShare
		}
		last := len(d.windows) - 1
		d.windows[last], d.windowOf[i] = append(d.windows[last], i), last
		room -= f.Table.Rows
	}
	return d
}

// HasDeletes reports whether a file may have deleted rows.
func (t *Table) HasDeletes(f *model.TableFile) bool {
	hasVector := f != nil && f.Vector != nil
	return hasVector || t.hasDeleteFiles(f)
}

func (t *Table) hasDeleteFiles(f *model.TableFile) bool {
	return f != nil && (len(f.Positions) > 0 || len(t.applyingTo(f)) > 0)
}

// Begin finds the deleted rows of the first window, for a caller that has no rows in memory yet.
func (d *Deletes) Begin(ctx context.Context) error {
	if len(d.windows) == 0 {
		return nil
	}
	_, err := d.window(ctx, 0)
	return err
}

// Apply makes file i of the list, which Table.Bind has returned, skip its deleted rows.
func (d *Deletes) Apply(ctx context.Context, i int, f *unify.File) error {
	deleted, err := d.Of(ctx, i, f.NumRows())
	if err == nil && deleted != nil {
		f.Leave(deleted)
	}
	return err
}

// Of returns the deleted rows in the row groups of file i of the list, which has a number of rows in all. The caller
// must not change them. An error that is not due to the data file itself is a *DeleteError, or can be retried.
func (d *Deletes) Of(ctx context.Context, i int, rows int64) (deleted unify.Deleted, err error) {
	f := &d.files[i]
	if number, ok := d.windowOf[i]; ok {
		if rows != f.Table.Rows {
			return nil, model.Failf(model.ReasonInput, "%s has %d rows, but the table records %d", f.Path, rows, f.Table.Rows)
		}
		w, err := d.window(ctx, number)
		if err != nil {
			return nil, err
		}
		if w.targets[i].damage != nil {
			return nil, w.targets[i].damage
		}
		deleted = w.targets[i].deleted
	}
	if f.Table.Vector == nil {
		return deleted, nil
	}
	all := unify.NewDeleted(rows)
	copy(all, deleted)
	err = addVector(d.options.FS, f, rows, all)
	if damaged := new(DeleteError); d.table.Reading.Format == model.TableDelta && errors.As(err, &damaged) {
		// The vectors of Delta are part of its log, and jobs refuse a table whose log is damaged.
		damaged.Err = model.Failf(model.ReasonUser, "%s", damaged.Err.Error())
	}
	return all, err
}

// window returns the result for a window. Only one is computed at a time, which limits the memory for keys.
func (d *Deletes) window(ctx context.Context, number int) (*window, error) {
	select {
	case d.turn <- struct{}{}:
		defer func() { <-d.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if i := slices.IndexFunc(d.kept, func(w *window) bool { return w.number == number }); i >= 0 {
		return d.kept[i], nil
	}
	keyBytes := d.options.MemoryBytes / laterKeysShare
	if d.kept == nil {
		keyBytes = d.options.MemoryBytes / firstKeysShare
	}
	if len(d.kept) == keptWindows {
		d.kept = slices.Delete(d.kept, 0, 1)
	}
	w := &window{number: number, targets: map[int]*target{}}
	var targets []*target
	for _, i := range d.windows[number] {
		w.targets[i] = &target{File: &d.files[i], deleted: unify.NewDeleted(d.files[i].Table.Rows)}
		targets = append(targets, w.targets[i])
	}
	if err := d.addPositions(ctx, targets); err != nil {
		return nil, err
	}
	if err := d.addEquality(ctx, targets, keyBytes); err != nil {
		return nil, err
	}
	d.kept = append(d.kept, w)
	return w, nil
}
