package rows

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

// Conceal hides a directory on a disk from the users who cannot read all files of its output.
func (d *Dir) Conceal(ctx context.Context) error { return d.conceal(ctx, false) }

// ConcealOwn is Conceal for the rows of a program. It applies only if the files belong to the user of this process,
// because the executors of another user must still be able to read the rows.
func (d *Dir) ConcealOwn(ctx context.Context) error { return d.conceal(ctx, true) }

func (d *Dir) conceal(ctx context.Context, onlyOwn bool) error {
	at, onDisk := d.at.(*directory)
	if !onDisk {
		return nil
	}
	old, err := publish.OldFiles(at.fs, at.out)
	if errors.Is(err, fs.ErrPermission) { // the directory has the access of the output already
		return nil
	}
	if err != nil {
		return err
	}
	rows, err := protection.Narrowest(ctx, at.fs, lists.Of(lists.Filter(old, publish.IsData),
		func(f layout.OldFile) string { return filepath.Join(at.out, f.Path) }))
	if rows == nil || err != nil {
		return err
	}
	if uid, one := rows.Owner(); onlyOwn && (!one || int(uid) != os.Geteuid()) {
		return nil
	}
	_, err = protection.ConcealRows(at.fs, at.dir, *rows)
	return err
}
