package protection

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// NoteOnDefault returns a text with both keys if new files inherit another key of KMS than the default of their bucket,
// whose owner may have changed the default to replace that key. dir is the staging directory of the job.
func NoteOnDefault(ctx context.Context, b *storage.Bucket, dir string, inherited model.Encryption) string {
	// An error does not count: the job does not need the default, and its cleanup empties the staging directory.
	if usual, _ := defaultKey(ctx, b, dir); usual != "" && usual != inherited.Key {
		return fmt.Sprintf("the new files keep the key %s of the old ones, although the "+
			"bucket's default is %s: choose a key with %s", inherited.Key, usual, storage.KeyEnv(inherited.Scheme()))
	}
	return ""
}

// defaultKey returns the key of KMS that a new object in a directory gets, or "". It writes such an object, because
// reading the configuration of the bucket would need a further right.
func defaultKey(ctx context.Context, b *storage.Bucket, dir string) (string, error) {
	key := path.Join(dir, "default-key-"+rand.Text())
	if _, err := b.PutAbsent(ctx, key, nil, nil); err != nil {
		return "", err
	}
	info, err := b.Stat(ctx, key)
	return info.KMSKey, errors.Join(err, b.DeleteAll(ctx, []string{key}))
}
