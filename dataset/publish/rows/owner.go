package rows

import (
	"context"
	"errors"
	"io/fs"

	"github.com/sluice-engine/sluice/storage/smallfile"
)

// maxOwner limits the size of the owner file.
const maxOwner = 64 << 10

func ownerPath(at place) string { return at.name() + "/" + ownerFile }

// readOwner returns the content of the owner file of a place, and its version.
func readOwner(ctx context.Context, at place) (text []byte, version string, err error) {
	return at.store().Read(ctx, ownerPath(at), maxOwner)
}

// ownerWriter is smallfile.Store.Write or smallfile.Store.Touch.
type ownerWriter func(ctx context.Context, path string, text []byte, version string) (string, error)

// writeOwner writes the owner file. The error is fs.ErrNotExist if the directory has been removed. The caller holds
// d.mu, or is the only one that has d.
func (d *Dir) writeOwner(ctx context.Context, write ownerWriter, text []byte) error {
	version, err := write(ctx, ownerPath(d.at), text, d.version)
	if smallfile.IsChanged(err) {
		return errors.Join(err, fs.ErrNotExist) // only this process writes it
	}
	if err == nil {
		d.version = version
	}
	return err
}
