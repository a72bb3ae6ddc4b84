package storage

import (
	"context"
	"io"
	"time"
)

// Traits describe how a WritableBackend differs from S3. The zero value is that of S3.
type Traits struct {
	// SharesParts reports that parts belong to a key and not to an upload, as Azure's blocks do. AbortUpload then removes
	// the parts of all uploads with the key, and so does every write of the object. It never removes an object.
	SharesParts bool
	// JoinsParts is the number of parts that a Joiner can join at once, or 0. CompleteUpload then accepts only one part.
	JoinsParts int
	// Directories reports that the store is a DirectoryBackend, and can have directories that outlast their objects.
	Directories bool
	// ChangeInterval is the least time between two changes of the object with one key.
	ChangeInterval time.Duration
}

// traitsOf returns the traits of a backend, which has a method Traits unless they are those of S3.
func traitsOf(backend Backend) Traits {
	if special, ok := backend.(interface{ Traits() Traits }); ok {
		return special.Traits()
	}
	return Traits{}
}

// Traits returns the traits of the bucket's store.
func (b *Bucket) Traits() Traits { return b.traits }

// Joiner is a WritableBackend whose parts must be joined before an upload can be completed.
type Joiner interface {
	// JoinParts replaces consecutive parts of an upload by one part with their bytes. It may be called again.
	JoinParts(ctx context.Context, key, uploadID string, parts []Part) (Part, error)
}

// PartKeeper is a WritableBackend whose parts are objects. CreateUpload keeps them in a place of its own choice.
type PartKeeper interface {
	// UploadIn returns the id of an upload whose parts are in a directory, which ends with '/'. Such an upload needs no
	// other right than to read and write there and under its key: parts that may not be removed stay.
	UploadIn(dir, token string) (uploadID string)
	// PutWhole makes the object of such an upload from its only part, which is not stored separately. It may be called
	// again. The result stands for the part in a later call of CompleteUpload, which fails with NoUpload.
	PutWhole(ctx context.Context, key, uploadID string, body io.ReadSeeker, size int64, crc uint32) (Part, error)
}

// DirectoryBackend is a WritableBackend that creates the directories of a key when it writes an object or a part. The
// key of a directory has no '/' at its end.
type DirectoryBackend interface {
	// HasDirectory reports whether a directory exists.
	HasDirectory(ctx context.Context, key string) (bool, error)
	// RemoveDirectory removes an empty directory. It does nothing if the key belongs to anything else, or to nothing.
	RemoveDirectory(ctx context.Context, key string) error
}
