package memfit

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/sample"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Some pages are decoded as a whole, whatever the memory limit is. So a file can need more memory than a job may use.
// Its footer and the headers of its pages show how much.

const (
	// pageCopies is the number of copies of a page that are in memory until it is encoded again: the decoded page, the
	// rest of a page that is only partly processed, and garbage that is not collected yet.
	pageCopies = 3
	// pageReaders is the number of files whose pages are examined at a time.
	pageReaders = 8
)

// To read all page headers of a file takes about as long as to read the file. So only wholeFiles are searched
// completely. In the others, a dictionary and the first data page show whether their writer limits its pages.
const (
	wholeFiles = 4
	firstPages = 2
)

// noteOnPages returns a note if a page of the input does not fit into the memory limit of a process with this number of
// threads. The note states a limit that is enough.
func noteOnPages(ctx context.Context, rows *sample.Reader, limit int64, threads int) (model.Notes, error) {
	paths := slices.Sorted(slices.Values(rows.Schema.Input.Remarks.LargeFiles))
	sizes, columns := make([]int64, len(paths)), make([]string, len(paths))
	err := parallel.Each(ctx, rows.Goroutines(pageReaders), len(paths), func(i int) error {
		n, column, err := largestPage(rows.FS, paths[i], (limit-otherMemory)/pageCopies/int64(threads), i < wholeFiles)
		if err == nil { // the job itself reports a file that cannot be read
			sizes[i], columns[i] = n, column
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var largest int64
	var where string
	for i, n := range sizes {
		if n > largest {
			largest, where = n, fmt.Sprintf("%s: column %q", paths[i], columns[i])
		}
	}
	need := otherMemory + largest*pageCopies*int64(threads)
	if need <= limit || largest == 0 {
		return nil, nil
	}
	need = (need + memoryStep - 1) / memoryStep * memoryStep
	return model.Notes{model.CodeMemory.Notef(
		"%s has a page that takes %s in memory, more than a memory limit of %s allows with %s, so the job may use more: --memory-limit %dMiB is enough",
		where, model.Size(largest), model.Size(limit), model.NumberOf(int64(threads), "thread"), need>>20)}, nil
}

// largestPage returns the size and the column of the largest page of a file above a size; 0 if there is none. Unless
// whole is set, it looks at the first pages of each column chunk only.
func largestPage(fsys vfs.FS, path string, above int64, whole bool) (largest int64, column string, err error) {
	f, err := parquet.Open(fsys, path)
	if err != nil {
		return 0, "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	pages := firstPages
	if whole {
		pages = math.MaxInt
	}
	for rg := range f.NumRowGroups() {
		for leaf, info := range f.RowGroup(rg).Leaves {
			if info.Uncompressed+info.Compressed <= max(above, footers.LargeChunk) {
				continue
			}
			n, err := f.LargestPage(rg, leaf, pages)
			if err != nil {
				return 0, "", err
			}
			if n > max(largest, above) {
				largest, column = n, f.Schema().Column(leaf).Path()
			}
		}
	}
	return largest, column, nil
}
