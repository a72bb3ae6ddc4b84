package gcsstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// objectFields selects the fields of object in an answer.
const objectFields = "name,size,generation,updated,kmsKeyName"

// holdFields selects the fields that protect an object.
const holdFields = "temporaryHold,eventBasedHold,retentionExpirationTime,retention"

// object is the JSON API's resource for an object.
type object struct {
	Name       string      `json:"name"`
	Size       json.Number `json:"size"`
	Generation json.Number `json:"generation"`
	Updated    time.Time   `json:"updated"`
	KMSKeyName string      `json:"kmsKeyName"`
	// Metadata is not requested in listings.
	Metadata map[string]string `json:"metadata"`
	// The other fields are requested only in listings.
	TemporaryHold  bool      `json:"temporaryHold"`
	EventBasedHold bool      `json:"eventBasedHold"`
	RetainedUntil  time.Time `json:"retentionExpirationTime"` // by the policy of the bucket
	Retention      struct {
		Until time.Time `json:"retainUntilTime"`
	} `json:"retention"`
}

// hold returns why the object cannot be deleted.
func (o object) hold() storage.Hold {
	switch now := time.Now(); {
	case o.TemporaryHold || o.EventBasedHold:
		return storage.OnHold
	case o.RetainedUntil.After(now) || o.Retention.Until.After(now):
		return storage.Retention
	}
	return 0
}

func (o object) info() (storage.Info, error) {
	size, err := o.Size.Int64()
	if err != nil || o.Name == "" {
		return storage.Info{}, request.Incomplete("the name or the size of an object")
	}
	return storage.Info{Key: o.Name, Size: size, ETag: o.Generation.String(), ModTime: o.Updated.UnixNano(),
		Token: o.Metadata[tokenName], KMSKey: withoutVersion(o.KMSKeyName), ShowsKey: true}, nil
}

// Head implements storage.Backend.
func (s *Store) Head(ctx context.Context, key string) (storage.Info, error) {
	var o object
	query := url.Values{"fields": {objectFields + ",metadata"}}
	if err := s.exchange(ctx, call{method: http.MethodGet, path: s.objectPath(key), query: query}, &o); err != nil {
		return storage.Info{}, err
	}
	return o.info()
}

// Get implements storage.Backend.
func (s *Store) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	// Without this header Google decompresses an object with "Content-Encoding: gzip", and ignores the range.
	header := http.Header{"Accept-Encoding": {"gzip"}}
	if r.Bytes >= 0 {
		header.Set("Range", fmt.Sprintf("bytes=%d-%d", r.Offset, r.End()-1))
	}
	if etag != "" {
		header.Set("X-Goog-If-Generation-Match", etag)
	}
	path := "/" + url.PathEscape(s.bucket) + "/" + url.PathEscape(key)
	resp, err := s.send(ctx, call{method: http.MethodGet, path: path, header: header})
	if storage.IsForeign(err) { // fake-gcs-server has Google's error body only in the JSON API
		if _, asked := s.Head(ctx, key); storage.IsKind(asked, storage.NotFound) {
			err = asked
		}
	}
	if err != nil {
		return nil, storage.Info{}, err
	}
	info, err := infoOf(resp, r)
	if err != nil {
		return nil, storage.Info{}, errors.Join(err, resp.Body.Close())
	}
	info.Key = key
	return resp.Body, info, nil
}

// infoOf returns the metadata in the answer to a read.
func infoOf(resp *http.Response, asked storage.Range) (info storage.Info, err error) {
	length := resp.ContentLength
	if stored, err := strconv.ParseInt(resp.Header.Get("X-Goog-Stored-Content-Length"), 10, 64); err == nil && length < 0 {
		length = stored
	}
	if modified, err := http.ParseTime(resp.Header.Get("Last-Modified")); err == nil {
		info.ModTime = modified.UnixNano()
	}
	info.ETag = resp.Header.Get("X-Goog-Generation")
	info.Token = resp.Header.Get("X-Goog-Meta-" + tokenName)
	info.HidesKey = true // Google documents the header with the key only for uploads
	info.Size, err = request.ObjectSize(asked, resp.Header.Get("Content-Range"), length)
	return info, err
}

// ListsFrom implements storage.Backend.
func (s *Store) ListsFrom() bool { return false }

// List implements storage.Backend. It leaves out the parts of uploads.
func (s *Store) List(ctx context.Context, req storage.ListRequest) (storage.Page, error) {
	page, err := s.list(ctx, req)
	isStaged := func(name string) bool { return strings.HasPrefix(name, stagedDir) }
	page.Prefixes = slices.DeleteFunc(page.Prefixes, isStaged)
	page.Objects = slices.DeleteFunc(page.Objects, func(o storage.Info) bool { return isStaged(o.Key) })
	return page, err
}

func (s *Store) list(ctx context.Context, req storage.ListRequest) (storage.Page, error) {
	query := url.Values{"fields": {"nextPageToken,prefixes,items(" + objectFields + "," + holdFields + ")"}}
	for name, value := range map[string]string{"prefix": req.Prefix, "delimiter": req.Delimiter, "pageToken": req.Token} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if req.Max > 0 {
		query.Set("maxResults", strconv.Itoa(req.Max))
	}
	var answer struct {
		Items         []object `json:"items"`
		Prefixes      []string `json:"prefixes"`
		NextPageToken string   `json:"nextPageToken"`
	}
	err := s.exchange(ctx, call{method: http.MethodGet, path: s.bucketPath() + "/o", query: query}, &answer)
	if err != nil {
		return storage.Page{}, missingBucket(err) // a prefix without objects is an empty page
	}
	page := storage.Page{Prefixes: answer.Prefixes, More: answer.NextPageToken != "", Token: answer.NextPageToken}
	for _, o := range answer.Items {
		info, err := o.info()
		if err != nil {
			return storage.Page{}, err
		}
		info.Hold = o.hold()
		if !request.IsMarker(info) {
			page.Objects = append(page.Objects, info)
		}
	}
	return page, nil
}
