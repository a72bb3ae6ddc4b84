package rows

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Prefix is a Dir in a bucket that another process has created and holds.
type Prefix struct{ at *prefix }

// OpenPrefix returns the directory whose Dir.Path is url. It refuses all other URLs, because Remove deletes everything
// below it.
func OpenPrefix(ctx context.Context, buckets remote.Buckets, url string) (Prefix, error) {
	u, err := storage.ParseURL(url)
	if err != nil {
		return Prefix{}, err
	}
	if _, name := path.Split(u.Key); !publish.IsRows(name) {
		return Prefix{}, model.Failf(model.ReasonUser, "%s is not a directory for rows: want a name such as %sID%s", url,
			publish.RowsPrefix, publish.SideSuffix)
	}
	bucket, err := buckets.Output(ctx, u)
	return Prefix{&prefix{bucket: bucket, url: u}}, err
}

// Put stores a file. If the directory was removed in the meantime, Put removes the file again and fails: no other
// process would remove it.
func (p Prefix) Put(ctx context.Context, name string, content io.Reader) error {
	f, err := p.at.objects(ctx).create(p.at.directory() + name)
	if err != nil {
		return err
	}
	if _, err := io.Copy(f.up, content); err != nil {
		return errors.Join(err, f.up.Discard(context.WithoutCancel(ctx)))
	}
	if err := f.Close(); err != nil {
		return err
	}
	_, _, err = readOwner(ctx, p.at)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(model.Failf(model.ReasonUser, "%s was removed, because its write has ended", p.at.path()),
		p.Remove(ctx))
}

// Remove removes the directory with all rows. It may have been removed already.
func (p Prefix) Remove(ctx context.Context) error { return p.at.remove(ctx) }
