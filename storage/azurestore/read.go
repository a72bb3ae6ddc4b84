package azurestore

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// pageSize is the number of names in a page of a listing, as for the other stores. Azure's default is 5,000.
const pageSize = 1000

// value returns an optional field of an answer, or its zero value.
func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// infoOf returns the metadata of a blob from the fields of an answer.
func infoOf(key string, size *int64, etag *azcore.ETag, modified *time.Time) (storage.Info, error) {
	if key == "" || size == nil || etag == nil || modified == nil {
		return storage.Info{}, request.Incomplete("the name, size, ETag or time of a blob")
	}
	return storage.Info{Key: key, Size: *size, ETag: strings.Trim(string(*etag), `"`), ModTime: modified.UnixNano()}, nil
}

// isFolder reports whether a blob is a directory of an account with a hierarchical namespace.
func isFolder(info storage.Info, metadata map[string]*string) bool {
	for name, v := range metadata {
		if strings.EqualFold(name, "hdi_isfolder") {
			return info.Size == 0 && strings.EqualFold(value(v), "true")
		}
	}
	return false
}

// Head implements storage.Backend.
func (s *Store) Head(ctx context.Context, key string) (storage.Info, error) {
	out, err := s.container.NewBlobClient(key).GetProperties(ctx, nil)
	if err != nil {
		return storage.Info{}, classify(err)
	}
	info, err := infoOf(key, out.ContentLength, out.ETag, out.LastModified)
	if err == nil && isFolder(info, out.Metadata) {
		return storage.Info{}, &storage.Error{Kind: storage.NotFound, Err: errors.New("it is a directory")}
	}
	return info, err
}

// Get implements storage.Backend.
func (s *Store) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	var opt blob.DownloadStreamOptions
	if r.Bytes >= 0 {
		opt.Range = blob.HTTPRange{Offset: r.Offset, Count: r.Bytes}
	}
	if etag != "" {
		match := azcore.ETag(`"` + etag + `"`)
		opt.AccessConditions = &blob.AccessConditions{
			ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfMatch: &match}}
	}
	out, err := s.container.NewBlobClient(key).DownloadStream(ctx, &opt)
	if err != nil {
		return nil, storage.Info{}, classify(err)
	}
	if out.Body == nil {
		return nil, storage.Info{}, request.Incomplete("the content of the blob")
	}
	info, err := infoOf(key, out.ContentLength, out.ETag, out.LastModified)
	if err == nil {
		info.Size, err = request.ObjectSize(r, value(out.ContentRange), info.Size)
	}
	if err != nil {
		return nil, storage.Info{}, errors.Join(err, out.Body.Close())
	}
	return out.Body, info, nil
}

// ListsFrom implements storage.Backend. Listings are divided by directories.
func (s *Store) ListsFrom() bool { return false }

// List implements storage.Backend.
func (s *Store) List(ctx context.Context, req storage.ListRequest) (_ storage.Page, err error) {
	defer parallel.Recover(&err) // the SDK panics if an encoded name is empty
	size := int32(cmp.Or(req.Max, pageSize))
	// Only the metadata distinguishes a directory from an empty file.
	opt := container.ListBlobsHierarchyOptions{Prefix: &req.Prefix, MaxResults: &size,
		Include: container.ListBlobsInclude{Metadata: true}}
	if req.Token != "" {
		opt.Marker = &req.Token
	}
	out, err := s.container.NewListBlobsHierarchyPager(req.Delimiter, &opt).NextPage(ctx)
	if err != nil {
		return storage.Page{}, classify(err)
	}
	if out.Segment == nil {
		return storage.Page{}, request.Incomplete("the list of blobs")
	}
	page := storage.Page{More: value(out.NextMarker) != "", Token: value(out.NextMarker)}
	for _, dir := range out.Segment.BlobPrefixes {
		if dir.Name == nil {
			return storage.Page{}, request.Incomplete("the name of a directory")
		}
		page.Prefixes = append(page.Prefixes, *dir.Name)
	}
	for _, item := range out.Segment.BlobItems {
		p := value(item.Properties)
		info, err := infoOf(value(item.Name), p.ContentLength, p.ETag, p.LastModified)
		if err != nil {
			return storage.Page{}, err
		}
		info.Grows = value(p.BlobType) == blob.BlobTypeAppendBlob
		if !request.IsMarker(info) && !isFolder(info, item.Metadata) {
			page.Objects = append(page.Objects, info)
		}
	}
	return page, nil
}
