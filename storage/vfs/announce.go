package vfs

// Announcement names the remote files that one step of a job will open, in approximately this order.
type Announcement struct {
	Names []string
	// Sizes is nil, or has for each name the size that a table records, and 0 for a file of no table. A file with a size
	// is fetched without a request for its properties.
	Sizes []int64
	// HeadBytes is how much the step reads from the beginning of a large file. 0 stands for the footer of a Parquet file.
	HeadBytes int64
	// Confirm reports that the step must fail if a file has changed since an earlier step has fetched it.
	Confirm bool
}

// Announcer is an FS with remote files, which it fetches before they are opened.
type Announcer interface {
	// Announce adds an announcement to the earlier ones. done ends it, and releases the files that were not opened.
	Announce(a Announcement) (done func())
}

// Announce passes an announcement to an FS if it is an Announcer.
func Announce(fsys FS, a Announcement) (done func()) {
	if to, ok := As[Announcer](fsys); ok {
		return to.Announce(a)
	}
	return func() {}
}

// Wrapper is an FS that opens files in another one, under the same names.
type Wrapper interface{ Unwrap() FS }

// As returns the first FS in a chain of Wrappers that implements T.
func As[T any](fsys FS) (found T, ok bool) {
	for {
		found, ok = fsys.(T)
		if ok {
			return found, true
		}
		w, wraps := fsys.(Wrapper)
		if !wraps {
			return found, false
		}
		fsys = w.Unwrap()
	}
}
