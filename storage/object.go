package storage

import (
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"strconv"

	"github.com/sluice-engine/sluice/model"
)

// Info is the metadata of an object.
type Info struct {
	Key  string `json:"key"`
	Size int64  `json:"size"`
	ETag string `json:"etag"` // without quotes; every write changes it
	// ModTime is in Unix nanoseconds. It must not be compared with another one: a listing may return it with a
	// higher resolution than Stat.
	ModTime int64 `json:"mod_time"`
	// Token is the token of the staged upload that created the object, "" for other objects. Only Stat and Get return it;
	// listings do not.
	Token string `json:"token,omitempty"`
	// KMSKey is the key of KMS, or in Azure the scope, with which the object is encrypted; "" for none. KMSTwice reports
	// two layers of that encryption. Listings need not return them.
	KMSKey   string `json:"-"`
	KMSTwice bool   `json:"-"`
	// HidesKey reports the answer to a read in a store that states KMSKey only with the metadata of an object. In such a
	// store, the results of Stat and of listings have ShowsKey.
	HidesKey bool `json:"-"`
	ShowsKey bool `json:"-"`
	// HasTags reports that the answer counts some tags. Only Stat and Get return it, and only for a Tagger.
	HasTags bool `json:"-"`
	// Grows reports an object to which bytes can be appended. Only listings return it.
	Grows bool `json:"-"`
	// Archived reports an object that may have to be restored before it can be read. Only listings return it.
	Archived bool `json:"-"`
	// Hold is why the object cannot be deleted. Only listings return it.
	Hold Hold `json:"-"`
}

// Range is a part of an object: Bytes bytes from Offset on.
type Range struct{ Offset, Bytes int64 }

// End returns the offset after the range.
func (r Range) End() int64 { return r.Offset + r.Bytes }

// Limits of S3 for a multipart upload, which compatible stores share.
const (
	maxParts     = 10_000
	minPartBytes = 5 << 20 // for all parts except the last
)

// PartBytes returns the least part size for files of about target bytes. All parts except the last have one size. A file
// of 1.25 times the target has at most 9,000 parts; stores allow 10,000.
func PartBytes(target int64) int64 {
	const (
		smallest = 8 << 20
		largest  = 5 << 40 // the largest object that stores allow
	)
	return max(smallest, (5*min(target, largest)+4*9_000-1)/(4*9_000))
}

// Part is an uploaded part.
type Part struct {
	ETag string `json:"etag"`
	CRC  uint32 `json:"crc"` // CRC32C of its bytes
}

// Staged is an upload whose parts are complete but which was not completed, so its object does not exist yet. It has
// all information that a publisher in another process needs. It may be serialized, and completed or removed more than
// once.
type Staged struct {
	Key       string `json:"key"`
	UploadID  string `json:"upload_id"`
	Token     string `json:"token"` // becomes metadata of the object and proves that the object was made of this upload
	Bytes     int64  `json:"bytes"`
	PartBytes int64  `json:"part_bytes"` // size of all parts except the last
	Parts     []Part `json:"parts"`
	// Encryption is that of the parts, which Google and Azure need again to complete the upload. S3 remembers it.
	Encryption []model.Encryption `json:"encryption,omitempty"`
}

// Validate checks a value that another process sent.
func (s *Staged) Validate() error {
	n := int64(len(s.Parts))
	switch {
	case s.Key == "" || len(s.Key) > maxKeyBytes || s.UploadID == "" || s.Token == "":
		return fmt.Errorf("staged upload of %q: key, upload id or token is missing or too long", s.Key)
	case n < 1 || n > maxParts || s.Bytes < 0 || s.PartBytes < 1 || s.PartBytes > 1<<43:
		return fmt.Errorf("staged upload of %s: %d bytes in %d parts of %d are impossible", s.Key, s.Bytes, n, s.PartBytes)
	case s.Bytes > n*s.PartBytes, n > 1 && s.Bytes <= (n-1)*s.PartBytes:
		return fmt.Errorf("staged upload of %s: %d bytes do not fit %d parts of %d", s.Key, s.Bytes, n, s.PartBytes)
	}
	return nil
}

// partSize returns the size of part i.
func (s *Staged) partSize(i int) int64 {
	return min(s.PartBytes, s.Bytes-int64(i)*s.PartBytes)
}

// ETag returns the ETag that the completed object will have if the store computes it from the ETags of the parts, as S3
// does without KMS keys. It returns "" if the ETags of the parts show that the store does not.
func (s *Staged) ETag() string {
	h := md5.New()
	for _, p := range s.Parts {
		sum, err := hex.DecodeString(p.ETag)
		if err != nil || len(sum) != md5.Size {
			return ""
		}
		h.Write(sum) // never fails
	}
	return hex.EncodeToString(h.Sum(nil)) + "-" + strconv.Itoa(len(s.Parts))
}

// PendingUpload is an upload that was neither completed nor aborted.
type PendingUpload struct {
	Key      string
	UploadID string
	Started  int64 // Unix nanoseconds
}
