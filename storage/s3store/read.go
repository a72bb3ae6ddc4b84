package s3store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// tokenName is the metadata field with the token of a staged upload.
const tokenName = "sluice-upload"

// trim removes the quotes from an ETag.
func trim(etag *string) string { return strings.Trim(aws.ToString(etag), `"`) }

func quote(etag string) *string {
	q := `"` + etag + `"`
	return &q
}

func nanos(t *time.Time) int64 {
	if t == nil {
		return 0
	}
	return t.UnixNano()
}

// Head implements storage.Backend.
func (s *Store) Head(ctx context.Context, key string) (storage.Info, error) {
	out, err := s.api().HeadObject(ctx, &s3.HeadObjectInput{Bucket: s.bucket, Key: &key})
	if err != nil {
		return storage.Info{}, s.fail(err)
	}
	return storage.Info{Key: key, Size: aws.ToInt64(out.ContentLength), ETag: trim(out.ETag),
		ModTime: nanos(out.LastModified), Token: out.Metadata[tokenName], KMSKey: aws.ToString(out.SSEKMSKeyId),
		KMSTwice: out.ServerSideEncryption == model.ByKMSTwice, HasTags: aws.ToInt32(out.TagCount) > 0}, nil
}

// Get implements storage.Backend.
func (s *Store) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	in := &s3.GetObjectInput{Bucket: s.bucket, Key: &key}
	if r.Bytes >= 0 {
		in.Range = aws.String(fmt.Sprintf("bytes=%d-%d", r.Offset, r.End()-1))
	}
	if etag != "" {
		in.IfMatch = quote(etag)
	}
	out, err := s.api().GetObject(ctx, in)
	if err != nil {
		return nil, storage.Info{}, s.fail(err)
	}
	info := storage.Info{Key: key, Size: aws.ToInt64(out.ContentLength), ETag: trim(out.ETag),
		ModTime: nanos(out.LastModified), Token: out.Metadata[tokenName], KMSKey: aws.ToString(out.SSEKMSKeyId),
		KMSTwice: out.ServerSideEncryption == model.ByKMSTwice, HasTags: aws.ToInt32(out.TagCount) > 0}
	if info.Size, err = request.ObjectSize(r, aws.ToString(out.ContentRange), info.Size); err != nil {
		return nil, storage.Info{}, errors.Join(err, out.Body.Close())
	}
	return out.Body, info, nil
}

// ListsFrom implements storage.Backend.
func (s *Store) ListsFrom() bool { return true }

// List implements storage.Backend.
func (s *Store) List(ctx context.Context, req storage.ListRequest) (storage.Page, error) {
	in := &s3.ListObjectsV2Input{Bucket: s.bucket, MaxKeys: s.pageSize, EncodingType: types.EncodingTypeUrl}
	for _, f := range []struct {
		to   **string
		from string
	}{{&in.Prefix, req.Prefix}, {&in.StartAfter, req.After}, {&in.Delimiter, req.Delimiter},
		{&in.ContinuationToken, req.Token}} {
		if f.from != "" {
			*f.to = aws.String(f.from)
		}
	}
	if req.Max > 0 {
		in.MaxKeys = aws.Int32(int32(req.Max))
	}
	out, err := s.api().ListObjectsV2(ctx, in)
	if err != nil {
		return storage.Page{}, s.fail(err)
	}
	decode := decoder(out.EncodingType)
	p := storage.Page{More: aws.ToBool(out.IsTruncated), Token: aws.ToString(out.NextContinuationToken)}
	p.Objects = make([]storage.Info, 0, len(out.Contents))
	for _, o := range out.Contents {
		info := storage.Info{Key: decode(aws.ToString(o.Key)), Size: aws.ToInt64(o.Size), ETag: trim(o.ETag),
			ModTime: nanos(o.LastModified)}
		info.Archived = o.StorageClass == types.ObjectStorageClassGlacier ||
			o.StorageClass == types.ObjectStorageClassDeepArchive
		if !request.IsMarker(info) {
			p.Objects = append(p.Objects, info)
		}
	}
	for _, c := range out.CommonPrefixes {
		p.Prefixes = append(p.Prefixes, decode(aws.ToString(c.Prefix)))
	}
	return p, nil
}

// decoder reverses the requested encoding of keys, if the store used it. XML cannot contain every key without it.
func decoder(encoding types.EncodingType) func(string) string {
	return func(s string) string {
		if encoding != types.EncodingTypeUrl {
			return s
		}
		decoded, err := url.QueryUnescape(s)
		if err != nil {
			return s
		}
		return decoded
	}
}
