package read

import (
	"errors"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// file has pieces that do not fit into memory.
type file struct {
	seg    model.Segment
	reader *store.Reader
}

// spill writes pieces to a new file, and opens it. Its entries are in the order of the pieces.
func (r *reader) spill(pieces []*block.Piece) (*file, error) {
	w, err := store.NewWriter(r.FS, r.Dir, r.Attempt, r.files)
	r.files++
	if err != nil {
		return nil, err
	}
	for _, p := range pieces {
		parts, crc, err := p.Parts(nil)
		if err == nil {
			err = w.AppendParts(model.PartitionKey{}, parts, crc, p.Rows, p.Span)
		}
		if err != nil {
			return nil, errors.Join(err, w.Abort())
		}
	}
	f := &file{}
	if f.seg, err = w.Seal(); err != nil {
		return nil, errors.Join(err, w.Abort())
	}
	r.counters.spills++
	r.counters.spilledBytes += f.seg.DataBytes
	if f.reader, err = store.Open(r.FS, f.seg); err != nil {
		return nil, errors.Join(err, store.Remove(r.FS, f.seg))
	}
	return f, nil
}

// removeFiles closes and removes files.
func removeFiles(fsys vfs.FS, files []*file) error {
	var errs []error
	for _, f := range files {
		errs = append(errs, f.reader.Close(), store.Remove(fsys, f.seg))
	}
	return errors.Join(errs...)
}
