package protection

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Root returns the dataset of which a directory is a partition, or the directory itself.
func Root(dir storage.URL) storage.URL {
	for columnOf(path.Base(dir.Key)) != "" {
		dir.Key, _ = path.Split(dir.Key)
		dir.Key = strings.TrimSuffix(dir.Key, "/")
	}
	return dir
}

// OfSingleFile returns the context in which a single object is written. It gets the tags of the object that it
// replaces. Unless a key is stated, it gets the key of that object, or else of the partition in which it is. The other
// files of any other folder are no dataset.
func OfSingleFile(ctx context.Context, b *storage.Bucket, url string, replaces bool) (context.Context, error) {
	u, err := storage.ParseURL(url)
	if err != nil {
		return nil, err
	}
	stated, err := storage.EncryptionOf(ctx, u)
	if err != nil {
		return nil, err
	}
	dir := u
	dir.Key = strings.TrimSuffix(strings.TrimSuffix(u.Key, path.Base(u.Key)), "/")
	conf := &model.JobConf{Out: dir.String()}
	if root := Root(dir); root != dir {
		conf.KeptKeys = &model.KeptKeys{Search: root.String()}
	}
	if stated.Method != "" {
		conf.OutEncryption = []model.Encryption{stated}
	}
	finder := NewFinder(b, conf)
	finder.byName = replaces
	v, err := finder.For(ctx, "", path.Base(u.Key), "")
	if v.Key.Method != "" {
		ctx = storage.WithEncryption(ctx, []model.Encryption{v.Key})
	}
	return storage.WithTags(ctx, v.Tags), err
}

// Succeed gives a single file on a disk the access of the one that it will replace, if that exists. Unlike the files of
// a dataset it must get all of it, because its owner would not expect another user's job to take the file over.
func Succeed(fsys vfs.FS, name, old string) error {
	err := fsys.CopyAccess(name, old)
	if errors.Is(err, fs.ErrPermission) {
		return model.Failf(model.ReasonUser, "output %s belongs to another user, and a new file cannot get its owner and "+
			"permissions (%w): remove it, or choose another --out", old, err)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
