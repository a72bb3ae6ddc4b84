package s3store

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/sluice-engine/sluice/storage"
)

// Put implements storage.WritableBackend.
func (s *Store) Put(ctx context.Context, key string, body []byte, cond storage.Condition) (string, error) {
	in := &s3.PutObjectInput{Bucket: s.bucket, Key: &key, Body: bytes.NewReader(body),
		ContentLength: aws.Int64(int64(len(body)))}
	rule, err := s.encryption(ctx, key)
	if err != nil {
		return "", err
	}
	in.ServerSideEncryption, in.SSEKMSKeyId = headersOf(rule)
	switch {
	case cond.Absent:
		in.IfNoneMatch = aws.String("*")
	case cond.ETag != "":
		in.IfMatch = quote(cond.ETag)
	}
	out, err := s.api().PutObject(ctx, in)
	if err != nil {
		return "", adviseOnEncryption(s.fail(err), rule)
	}
	return trim(out.ETag), nil
}

// Delete implements storage.WritableBackend.
func (s *Store) Delete(ctx context.Context, key, etag string) error {
	in := &s3.DeleteObjectInput{Bucket: s.bucket, Key: &key}
	if etag != "" {
		in.IfMatch = quote(etag)
	}
	_, err := s.api().DeleteObject(ctx, in)
	return s.fail(err)
}

// withMD5 adds Content-MD5, which some stores require for requests that delete several objects.
func withMD5(o *s3.Options) {
	o.APIOptions = append(o.APIOptions, smithyhttp.AddContentChecksumMiddleware)
}

// DeleteMany implements storage.WritableBackend.
func (s *Store) DeleteMany(ctx context.Context, keys []string) (map[string]error, error) {
	objects := make([]types.ObjectIdentifier, len(keys))
	for i := range keys {
		objects[i].Key = &keys[i]
	}
	out, err := s.api().DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: s.bucket,
		Delete: &types.Delete{Objects: objects, Quiet: aws.Bool(true)}}, withMD5)
	if err != nil {
		return nil, s.fail(err)
	}
	failed := make(map[string]error, len(out.Errors))
	for _, e := range out.Errors {
		kind, known := codes[aws.ToString(e.Code)]
		if !known {
			kind = storage.Invalid
		}
		failed[aws.ToString(e.Key)] = &storage.Error{Kind: kind, Code: aws.ToString(e.Code),
			Err: errors.New(aws.ToString(e.Message))}
	}
	return failed, nil
}

// CreateUpload implements storage.WritableBackend.
func (s *Store) CreateUpload(ctx context.Context, key, token string) (string, error) {
	in := &s3.CreateMultipartUploadInput{Bucket: s.bucket, Key: &key, Metadata: map[string]string{tokenName: token}}
	rule, err := s.encryption(ctx, key)
	if err != nil {
		return "", err
	}
	in.ServerSideEncryption, in.SSEKMSKeyId = headersOf(rule)
	if tags := storage.NewTags(ctx); tags != "" {
		in.Tagging = aws.String(string(tags))
	}
	if s.checksums {
		in.ChecksumAlgorithm = types.ChecksumAlgorithmCrc32c
	}
	out, err := s.api().CreateMultipartUpload(ctx, in)
	if err = s.fail(err); in.Tagging != nil {
		rights := "s3:PutObject and s3:PutObjectTagging"
		if rule.Key != "" {
			rights += ", and kms:GenerateDataKey for " + rule.Key
		}
		err = adviseOnTags(err, rights)
	}
	if err != nil {
		return "", adviseOnEncryption(err, rule)
	}
	return aws.ToString(out.UploadId), nil
}

// checksum returns a CRC32C in the format of S3.
func (s *Store) checksum(crc uint32) *string {
	if !s.checksums {
		return nil
	}
	return aws.String(base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc)))
}

// UploadPart implements storage.WritableBackend.
func (s *Store) UploadPart(ctx context.Context, key, id string, number int, body io.ReadSeeker, size int64,
	crc uint32) (string, error) {
	out, err := s.api().UploadPart(ctx, &s3.UploadPartInput{Bucket: s.bucket, Key: &key, UploadId: &id,
		PartNumber: aws.Int32(int32(number)), Body: body, ContentLength: &size, ChecksumCRC32C: s.checksum(crc)})
	if err != nil {
		return "", s.fail(err)
	}
	return trim(out.ETag), nil
}

// CompleteUpload implements storage.WritableBackend. The body of the answer contains the result: it may have an error
// even if the status is 200.
func (s *Store) CompleteUpload(ctx context.Context, key, id string, parts []storage.Part) (string, error) {
	all := make([]types.CompletedPart, len(parts))
	for i, p := range parts {
		all[i] = types.CompletedPart{PartNumber: aws.Int32(int32(i + 1)), ETag: quote(p.ETag),
			ChecksumCRC32C: s.checksum(p.CRC)}
	}
	out, err := s.api().CompleteMultipartUpload(ctx,
		&s3.CompleteMultipartUploadInput{Bucket: s.bucket, Key: &key, UploadId: &id,
			MultipartUpload: &types.CompletedMultipartUpload{Parts: all}})
	if err != nil {
		return "", s.fail(err)
	}
	return trim(out.ETag), nil
}

// AbortUpload implements storage.WritableBackend.
func (s *Store) AbortUpload(ctx context.Context, key, id string) error {
	_, err := s.api().AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: s.bucket, Key: &key, UploadId: &id})
	return s.fail(err)
}

// ListParts implements storage.WritableBackend.
func (s *Store) ListParts(ctx context.Context, key, id string, after int) ([]storage.PartInfo, bool, error) {
	out, err := s.api().ListParts(ctx, &s3.ListPartsInput{Bucket: s.bucket, Key: &key, UploadId: &id,
		PartNumberMarker: aws.String(strconv.Itoa(after)), MaxParts: s.pageSize})
	if err != nil {
		return nil, false, s.fail(err)
	}
	parts := make([]storage.PartInfo, len(out.Parts))
	for i, p := range out.Parts {
		parts[i] = storage.PartInfo{Number: int(aws.ToInt32(p.PartNumber)), ETag: trim(p.ETag), Size: aws.ToInt64(p.Size)}
	}
	return parts, aws.ToBool(out.IsTruncated), nil
}

// markerSeparator separates the key and the upload id in a marker of ListUploads. Neither can contain it.
const markerSeparator = "\x00"

// ListUploads implements storage.WritableBackend. Some stores (versitygw) refuse a marker within the uploads of one
// key. For them the listing continues after the key, so that further uploads of that key may be missing until the next
// listing.
func (s *Store) ListUploads(ctx context.Context, prefix, marker string) ([]storage.PendingUpload, string, error) {
	in := &s3.ListMultipartUploadsInput{Bucket: s.bucket, MaxUploads: s.pageSize, EncodingType: types.EncodingTypeUrl}
	if prefix != "" {
		in.Prefix = &prefix
	}
	if key, id, found := strings.Cut(marker, markerSeparator); found {
		in.KeyMarker, in.UploadIdMarker = &key, &id
	}
	out, err := s.api().ListMultipartUploads(ctx, in)
	if refused := (*storage.Error)(nil); in.UploadIdMarker != nil && errors.As(s.fail(err), &refused) &&
		refused.Code == "InvalidArgument" {
		in.UploadIdMarker = nil
		out, err = s.api().ListMultipartUploads(ctx, in)
	}
	if err != nil {
		return nil, "", s.fail(err)
	}
	if prefix != "" && len(out.Uploads) == 0 && isMinIO(out.ResultMetadata) {
		return s.uploadsOfMinIO(ctx, prefix)
	}
	decode := decoder(out.EncodingType)
	uploads := make([]storage.PendingUpload, len(out.Uploads))
	for i, u := range out.Uploads {
		uploads[i] = storage.PendingUpload{Key: decode(aws.ToString(u.Key)), UploadID: aws.ToString(u.UploadId),
			Started: nanos(u.Initiated)}
	}
	if !aws.ToBool(out.IsTruncated) {
		return uploads, "", nil
	}
	return uploads, decode(aws.ToString(out.NextKeyMarker)) + markerSeparator + aws.ToString(out.NextUploadIdMarker), nil
}

// isMinIO reports whether an answer is from MinIO.
func isMinIO(answer middleware.Metadata) bool {
	raw, ok := awsmiddleware.GetRawResponse(answer).(*smithyhttp.Response)
	return ok && strings.HasPrefix(raw.Header.Get("Server"), "MinIO")
}

// uploadsOfMinIO lists the uploads of the whole bucket and returns those below a prefix. MinIO accepts only an empty
// prefix or a complete key, and returns a single page.
func (s *Store) uploadsOfMinIO(ctx context.Context, prefix string) ([]storage.PendingUpload, string, error) {
	all, _, err := s.ListUploads(ctx, "", "")
	all = slices.DeleteFunc(all, func(u storage.PendingUpload) bool { return !strings.HasPrefix(u.Key, prefix) })
	slices.SortFunc(all, func(x, y storage.PendingUpload) int { return strings.Compare(x.Key, y.Key) })
	return all, "", err
}
