package remote

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Files is the file system of an attempt whose output is in a bucket. It implements sink.Stager: a staged file is an
// upload that is not completed yet. Small files in the staging directory, which are manifests, are objects. All other
// names refer to the underlying file system. The upload of a file that is written in place is completed by Sync.
type Files struct {
	vfs.FS
	ctx   context.Context
	place place
	opt   storage.StageOptions // without PartBytes
	// targetBytes is model.JobConf.TargetFileBytes.
	targetBytes int64
	// inPlace is model.JobConf.WritesInPlace.
	inPlace bool
	finder  *protection.Finder

	// waiting limits the finished files whose uploads are in progress; see Reserve.
	waiting *semaphore.Weighted

	mu     sync.Mutex         // guards staged
	staged map[string]*upload // by their staged names
}

// NewFiles returns the file system of an attempt. ctx applies to all requests except those that remove staged files.
// Uploads take their memory from buffers.
func NewFiles(ctx context.Context, below vfs.FS, buckets Buckets, conf model.JobConf,
	buffers *storage.Buffers) (*Files, error) {
	p, err := openPlace(ctx, buckets, conf.Out, conf.Job, conf.UUID)
	if err != nil {
		return nil, err
	}
	f := &Files{FS: below, ctx: ctx, place: p, staged: map[string]*upload{}, inPlace: conf.WritesInPlace(),
		waiting: semaphore.NewWeighted(int64(p.bucket.Config().MaxInFlight)),
		opt:     storage.StageOptions{Buffers: buffers}, targetBytes: conf.TargetFileBytes}
	f.finder = protection.NewFinder(p.bucket, &conf)
	if to := conf.ToTable; to != nil {
		f.ctx = storage.WithOptionalCleanup(ctx) // the cleanup of the job reports what an attempt may not remove
		if to.Tag != "" {
			f.opt.PartsDir = p.parts()
		}
	}
	return f, nil
}

// Unwrap implements vfs.Wrapper: the input is opened in the underlying file system.
func (f *Files) Unwrap() vfs.FS { return f.FS }

// UseScratch sets where unsent parts wait if their memory is used up. It must be called before a file is staged.
func (f *Files) UseScratch(s storage.Scratch) { f.opt.Scratch = s }

// Reserve implements sink.Uploader. As many files may wait as the bucket accepts requests at a time. Their bytes count
// in the buffers.
func (f *Files) Reserve() (release func(), ok bool) {
	if !f.waiting.TryAcquire(1) {
		return nil, false
	}
	return func() { f.waiting.Release(1) }, true
}

// Stage implements sink.Stager.
func (f *Files) Stage(staged, final, partition, original string, expectedBytes int64) (vfs.File, error) {
	opt := f.opt
	opt.PartBytes = opt.Buffers.PartBytes(expectedBytes, f.targetBytes)
	// Other files wait for the same answers, so the end of this upload must not cancel the requests.
	opt.Protection = func(context.Context) (model.Encryption, storage.Tags, error) {
		v, err := f.finder.For(f.ctx, partition, final, original)
		return v.Key, v.Tags, err
	}
	up, err := f.place.bucket.Stage(f.ctx, f.place.prefix+final, opt)
	if err != nil {
		return nil, err
	}
	u := &upload{writeOnly: writeOnly{name: staged}, up: up, end: up.Seal}
	if f.inPlace {
		u.end = func() (storage.Staged, error) {
			u.object = f.place.prefix + final
			return up.Place(f.ctx)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.staged[staged] = u
	return u, nil
}

// KeyNote returns the text of a note if a new partition has got another key than the default of the bucket, or "".
func (f *Files) KeyNote() string {
	key := f.finder.Lent()
	if key.Key == "" {
		return ""
	}
	return protection.NoteOnDefault(f.ctx, f.place.bucket, f.place.stage(), key)
}

// Upload implements sink.Stager. It returns the information that Publisher needs to complete the file.
func (f *Files) Upload(staged string) (json.RawMessage, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	u := f.staged[staged]
	if u == nil || u.sealed == nil {
		return nil, model.Failf(model.ReasonInternal, "%s was not staged, or not synced", staged)
	}
	return json.Marshal(u.sealed)
}

// own returns the key of a name if it is in the staging directory.
func (f *Files) own(name string) (string, bool) {
	u, ok := storage.FromPath(name)
	return u.Key, ok && u.Bucket == f.place.url.Bucket && strings.HasPrefix(u.Key, f.place.stage())
}

// CreateNew creates a small object, which is written by Sync.
func (f *Files) CreateNew(name string) (vfs.File, error) {
	key, ok := f.own(name)
	if !ok {
		return f.FS.CreateNew(name)
	}
	return &object{writeOnly: writeOnly{name: name}, put: func(body []byte) error {
		_, err := f.place.bucket.PutAbsent(f.ctx, key, body, nil)
		return err
	}}, nil
}

// Remove removes a staged file or a small object, even if the attempt was cancelled.
func (f *Files) Remove(name string) error {
	f.mu.Lock()
	u := f.staged[name]
	delete(f.staged, name)
	f.mu.Unlock()
	ctx := context.WithoutCancel(f.ctx)
	if u != nil {
		return f.discard(ctx, u)
	}
	if key, ok := f.own(name); ok {
		return storage.SkipForbidden(ctx, f.place.bucket.DeleteAll(ctx, []string{key}))
	}
	return f.FS.Remove(name)
}

// discard removes an upload, and the object that may have been made of it.
func (f *Files) discard(ctx context.Context, u *upload) (err error) {
	if completed := f.inPlace && u.sealed != nil; !completed {
		err = u.up.Discard(ctx)
	}
	if u.object == "" {
		return err
	}
	return errors.Join(err, storage.SkipForbidden(ctx, f.place.bucket.DeleteAll(ctx, []string{u.object})))
}

// SyncDir does nothing for objects, because they have no directory entries that could be lost.
func (f *Files) SyncDir(name string) error {
	if _, ok := storage.FromPath(name); ok {
		return nil
	}
	return f.FS.SyncDir(name)
}

// OpenBarrier is not supported for objects, because each one is durable after its own Sync.
func (f *Files) OpenBarrier(dir string) (vfs.Barrier, error) {
	if _, ok := storage.FromPath(dir); ok {
		return nil, errors.ErrUnsupported
	}
	return f.FS.OpenBarrier(dir)
}

// upload is a staged file.
type upload struct {
	writeOnly
	up     *storage.Upload
	end    func() (storage.Staged, error)
	sealed *storage.Staged // set by Sync
	object string          // the key, from the time at which Sync may make the object
}

func (u *upload) Write(p []byte) (int, error) { return u.up.Write(p) }

// Sync waits until all parts are stored.
func (u *upload) Sync() error {
	s, err := u.end()
	if err == nil {
		u.sealed = &s
	}
	return err
}

// object is a small object that is being written.
type object struct {
	writeOnly
	body bytes.Buffer
	put  func([]byte) error
}

func (o *object) Write(p []byte) (int, error) { return o.body.Write(p) }
func (o *object) Sync() error                 { return o.put(o.body.Bytes()) }

// writeOnly implements the methods of vfs.File that staged objects do not support.
type writeOnly struct{ name string }

func (w writeOnly) unsupported(op string) error {
	return &fs.PathError{Op: op, Path: w.name, Err: errors.ErrUnsupported}
}

func (w writeOnly) Name() string                      { return w.name }
func (w writeOnly) Close() error                      { return nil }
func (w writeOnly) Read([]byte) (int, error)          { return 0, w.unsupported("read") }
func (w writeOnly) ReadAt([]byte, int64) (int, error) { return 0, w.unsupported("read") }
func (w writeOnly) Seek(int64, int) (int64, error)    { return 0, w.unsupported("seek") }
func (w writeOnly) Stat() (fs.FileInfo, error)        { return nil, w.unsupported("stat") }
