package webstore

import (
	"cmp"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

// versionOf returns "" if an answer does not identify the bytes of the file. A weak ETag states that they can differ
// between answers, whatever Last-Modified is.
func (s *Store) versionOf(answer *http.Response) string {
	version := cmp.Or(answer.Header.Get("ETag"), answer.Header.Get("Last-Modified"))
	if version == "" || strings.HasPrefix(strings.ToUpper(version), "W/") {
		return ""
	}
	_, query, _ := strings.Cut(s.url, "?") // it can select the file, and the name of the URL lacks it
	return fmt.Sprintf("%x", xxh3.HashString(version+query))
}

// describe returns what the answer to a range states about the file, and whether it has exactly that range.
func (s *Store) describe(answer *http.Response, r storage.Range) (info storage.Info, exact bool) {
	info = storage.Info{Key: s.info.Key, ETag: s.versionOf(answer)}
	if modified, err := http.ParseTime(answer.Header.Get("Last-Modified")); err == nil {
		info.ModTime = modified.UnixNano()
	}
	var err error
	info.Size, err = request.ObjectSize(r, answer.Header.Get("Content-Range"), answer.ContentLength)
	isPlaced := answer.StatusCode == http.StatusOK || answer.Header.Get("Content-Range") != ""
	hasLength := answer.ContentLength < 0 || answer.ContentLength == min(r.Bytes, info.Size-r.Offset)
	return info, err == nil && isPlaced && hasLength
}

// link matches the target and the relations of one link in a header (RFC 8288).
var link = lazy.Regexp(`(?i)<([^>]*)>[^<]*?;\s*rel\s*=\s*("[^"]*"|[^\s;,]+)`)

// contentOf returns what an answer states about the content of the file.
func contentOf(answer *http.Response) (c weburl.Content) {
	_, parameters, _ := mime.ParseMediaType(answer.Header.Get("Content-Type")) // an invalid type states nothing
	c.Charset = parameters["charset"]
	for _, match := range link().FindAllStringSubmatch(strings.Join(answer.Header.Values("Link"), ","), -1) {
		if slices.Contains(strings.Fields(strings.ToLower(strings.Trim(match[2], `"`))), "next") {
			c.Next = match[1]
			if absolute, err := answer.Request.URL.Parse(c.Next); err == nil {
				c.Next = absolute.String()
			}
		}
	}
	return c
}
