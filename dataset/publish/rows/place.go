package rows

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/smallfile"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// place is a directory with rows, in a file system or in a bucket. The errors of files that do not exist are
// fs.ErrNotExist.
type place interface {
	path() string // as the input of a job
	name() string // in files
	files(context.Context) vfs.FS
	// store has the small files of the place.
	store() *smallfile.Store
	// make creates the directory.
	make() error
	look(context.Context) (content, error)
	remove(context.Context) error
}

// content describes the files of a place without the owner file.
type content struct {
	files, bytes int64
	changed      time.Time // the latest change of any file, including the owner file
}

func (c *content) add(name string, bytes int64, changed time.Time) {
	if changed.After(c.changed) {
		c.changed = changed
	}
	if name != ownerFile {
		c.files, c.bytes = c.files+1, c.bytes+bytes
	}
}

// directory is a place in a local or shared file system.
type directory struct {
	fs      vfs.FS
	dir     string
	out     string // "" if the directory exists already
	created string // the topmost directory that was created for it
}

func (d *directory) path() string                 { return d.dir }
func (d *directory) name() string                 { return d.dir }
func (d *directory) files(context.Context) vfs.FS { return d.fs }
func (d *directory) store() *smallfile.Store      { return &smallfile.Store{FS: d.fs} }

// make gives the directory the access of the output, so that no other users can read the rows. If the output belongs
// to another user, the umask of this process decides.
func (d *directory) make() error {
	for up := filepath.Dir(d.dir); ; up = filepath.Dir(up) {
		if _, err := d.fs.Stat(up); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		d.created = up
	}
	if err := vfs.MkdirAll(d.fs, filepath.Dir(d.dir)); err != nil {
		return err
	}
	if err := d.fs.MkdirPrivate(d.dir); err != nil {
		return err
	}
	if err := d.fs.CopyAccess(d.dir, d.out); err != nil {
		if err := d.fs.Remove(d.dir); err != nil {
			return err
		}
		return d.fs.Mkdir(d.dir)
	}
	return nil
}

func (d *directory) look(context.Context) (c content, err error) {
	entries, err := d.fs.ReadDir(d.dir)
	if err != nil {
		return c, err
	}
	for _, e := range entries {
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return c, err
		}
		c.add(e.Name(), info.Size(), info.ModTime())
	}
	if c.changed.IsZero() {
		info, err := d.fs.Stat(d.dir)
		if err != nil {
			return c, err
		}
		c.changed = info.ModTime()
	}
	return c, nil
}

// remove also removes the directories that were created for this one, if they are empty.
func (d *directory) remove(context.Context) error {
	if err := d.fs.RemoveAll(d.dir); err != nil || d.created == "" {
		return err
	}
	for up := filepath.Dir(d.dir); strings.HasPrefix(up, d.created); up = filepath.Dir(up) {
		if err := d.fs.Remove(up); err != nil {
			return nil //nolint:nilerr // it contains the output
		}
	}
	return nil
}

// The parts of uploads have partBytes, so that a file can have 300 GB. bufferBytes limits the memory for all parts.
const (
	partBytes   = 32 << 20
	bufferBytes = 128 << 20
)

// prefix is a place in a bucket.
type prefix struct {
	bucket *storage.Bucket
	url    storage.URL
}

func (p *prefix) path() string      { return p.url.String() }
func (p *prefix) name() string      { return p.url.Path() }
func (p *prefix) ownerKey() string  { return p.url.Key + "/" + ownerFile }
func (p *prefix) directory() string { return p.url.Key + "/" }

func (p *prefix) files(ctx context.Context) vfs.FS { return p.objects(ctx) }

func (p *prefix) objects(ctx context.Context) *objects {
	return &objects{bucket: p.bucket, ctx: ctx, buffers: storage.NewBuffers(bufferBytes)}
}

func (p *prefix) make() error { return nil }

func (p *prefix) store() *smallfile.Store { return &smallfile.Store{Buckets: p} }

// Bucket implements smallfile.Buckets.
func (p *prefix) Bucket(context.Context, storage.URL) (*storage.Bucket, error) { return p.bucket, nil }

func (p *prefix) look(ctx context.Context) (c content, err error) {
	found, err := p.bucket.List(ctx, p.directory())
	if err != nil {
		return c, err
	}
	for _, o := range found {
		c.add(strings.TrimPrefix(o.Key, p.directory()), o.Size, time.Unix(0, o.ModTime))
	}
	uploads, err := p.bucket.ListUploads(ctx, p.directory())
	c.files += int64(len(uploads))
	if len(found)+len(uploads) == 0 && err == nil {
		err = fs.ErrNotExist
	}
	return c, err
}

func (p *prefix) remove(ctx context.Context) error {
	uploads, err := p.bucket.ListUploads(ctx, p.directory())
	errs := []error{err}
	for _, u := range uploads {
		errs = append(errs, p.bucket.AbortUpload(ctx, u.Key, u.UploadID))
	}
	found, err := p.bucket.List(ctx, p.directory())
	errs = append(errs, err)
	keys := lists.Of(found, func(o storage.Info) string { return o.Key })
	errs = append(errs, p.bucket.DeleteAll(ctx, keys))
	return errors.Join(append(errs, p.bucket.RemoveEmptyDirectories(ctx, storage.Parent(p.url.Key), p.ownerKey()))...)
}

// objects creates objects. It has no other operations.
type objects struct {
	vfs.FS
	bucket  *storage.Bucket
	ctx     context.Context
	buffers *storage.Buffers
}

// CreateNew begins an upload. The object exists after Close.
func (o *objects) CreateNew(name string) (vfs.File, error) {
	u, ok := storage.FromPath(name)
	if !ok {
		return nil, &fs.PathError{Op: "create", Path: name, Err: errors.ErrUnsupported}
	}
	f, err := o.create(u.Key)
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (o *objects) create(key string) (*object, error) {
	up, err := o.bucket.Stage(o.ctx, key, storage.StageOptions{PartBytes: partBytes, Buffers: o.buffers})
	if err != nil {
		return nil, err
	}
	return &object{Writer: up, up: up, o: o}, nil
}

// object is an object that is being written. The methods of vfs.File for reading are missing.
type object struct {
	vfs.File
	io.Writer
	up *storage.Upload
	o  *objects
}

func (f *object) Write(p []byte) (int, error) { return f.Writer.Write(p) }

func (f *object) Close() error {
	staged, err := f.up.Seal()
	if err == nil {
		_, err = f.o.bucket.Complete(f.o.ctx, staged)
	}
	if err != nil {
		return errors.Join(err, f.up.Discard(context.WithoutCancel(f.o.ctx)))
	}
	return nil
}
