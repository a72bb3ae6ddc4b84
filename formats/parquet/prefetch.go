package parquet

import "github.com/sluice-engine/sluice/storage/vfs"

// Announce announces files to their file system. headBytes is that of vfs.Announcement.
func Announce(fsys vfs.FS, files []Found, headBytes int64) (done func()) {
	return vfs.Announce(fsys, Announcement(files, headBytes))
}

// Announcement returns the announcement of some files.
func Announcement(files []Found, headBytes int64) vfs.Announcement {
	a := vfs.Announcement{Names: make([]string, len(files)), Sizes: make([]int64, len(files)), HeadBytes: headBytes}
	for i := range files {
		a.Names[i] = files[i].Path
		if files[i].Table != nil {
			a.Sizes[i] = files[i].Size
		}
	}
	return a
}

// Remote reports whether the file is in an object store.
func (f *File) Remote() bool {
	_, ok := f.file.(vfs.Remote)
	return ok
}

// Pin prefetches column chunks of a row group, and their page indexes, if the file is remote. They stay in memory until
// release is called. It returns their size, which is 0 for a local file.
func (f *File) Pin(rg int, leaves []int) (bytes int64, release func()) {
	remote, ok := f.file.(vfs.Remote)
	if !ok {
		return 0, func() {}
	}
	var ranges []vfs.Range
	for _, leaf := range leaves {
		chunk := &f.meta.groups[rg].chunks[leaf]
		start, err := f.checkRange(chunk)
		if err != nil {
			continue // the reader of the chunk reports the error
		}
		ranges = append(ranges, vfs.Range{Offset: start, Bytes: f.groups[rg].Leaves[leaf].Compressed})
		if chunk.index > 0 && chunk.indexBytes <= maxPageIndex {
			ranges = append(ranges, vfs.Range{Offset: chunk.index, Bytes: chunk.indexBytes})
		}
	}
	for _, r := range ranges {
		bytes += max(r.Bytes, 0)
	}
	return bytes, remote.Pin(ranges)
}

// PinDictionaries prefetches the data that DictionaryValues reads of a leaf, if the file is remote. It stays in memory
// until the file is closed.
func (f *File) PinDictionaries(leaf int) {
	remote, ok := f.file.(vfs.Remote)
	if !ok {
		return
	}
	var ranges []vfs.Range
	for rg := range f.groups {
		if info := &f.groups[rg].Leaves[leaf]; info.NumValues > 0 && info.HasDict && info.AllDict {
			ranges = append(ranges, vfs.Range{Offset: f.meta.groups[rg].chunks[leaf].dictionary, Bytes: info.DictBytes})
		}
	}
	remote.Pin(ranges)
}

// Uncache removes a local file from the page cache, up to the end of a row group.
func (f *File) Uncache(rg int) { vfs.Uncache(f.file, f.RowGroupStart(rg)+f.groups[rg].Bytes) }
