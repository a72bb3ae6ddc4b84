package storetest

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Objects is the content of a server that imitates a store. It may be used concurrently.
type Objects struct {
	mu       sync.Mutex // guards the other fields
	objects  map[string]Object
	versions int
}

// Object is an object of Objects.
type Object struct {
	Key     string
	Content []byte
	Version string // a number that every write changes
}

// Modified is the time of all objects of Objects.
var Modified = time.Date(2024, 5, 6, 7, 8, 9, 0, time.UTC)

// Put writes or replaces an object.
func (o *Objects) Put(key string, content []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.objects == nil {
		o.objects = map[string]Object{}
	}
	o.versions++
	o.objects[key] = Object{Key: key, Content: content, Version: strconv.Itoa(o.versions)}
}

// Get returns an object.
func (o *Objects) Get(key string) (Object, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	object, ok := o.objects[key]
	return object, ok
}

// pageNames is the number of names in a page of Objects. It is small, so that few objects need several pages.
const pageNames = 7

// Page returns a page of the objects and directories with a prefix. next is the token for the next page, or "".
func (o *Objects) Page(prefix, delimiter, token string) (objects []Object, dirs []string, next string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	isDir := map[string]bool{}
	for key := range o.objects {
		rest, ok := strings.CutPrefix(key, prefix)
		if dir, _, found := strings.Cut(rest, delimiter); ok && found && delimiter != "" {
			isDir[prefix+dir+delimiter] = true
		} else if ok {
			isDir[key] = false
		}
	}
	first, _ := strconv.Atoi(token) // 0 for the first page
	names := slices.Sorted(maps.Keys(isDir))[first:]
	if len(names) > pageNames {
		names, next = names[:pageNames], strconv.Itoa(first+pageNames)
	}
	for _, name := range names {
		if isDir[name] {
			dirs = append(dirs, name)
		} else {
			objects = append(objects, o.objects[name])
		}
	}
	return objects, dirs, next
}

// IsGzip reports whether an object counts as uploaded with "Content-Encoding: gzip": all gzip files do.
func (o Object) IsGzip() bool { return bytes.HasPrefix(o.Content, []byte("\x1f\x8b")) }

// Serve answers a read. span is the value of its header for a range, or "".
func (o Object) Serve(w http.ResponseWriter, span string) {
	w.Header().Set("Last-Modified", Modified.Format(http.TimeFormat))
	if o.IsGzip() {
		w.Header().Set("Content-Encoding", "gzip")
	}
	body := o.Content
	status := http.StatusOK
	var first, last int
	if n, _ := fmt.Sscanf(span, "bytes=%d-%d", &first, &last); n == 2 {
		last = min(last, len(body)-1)
		w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, len(body)))
		body, status = body[first:last+1], http.StatusPartialContent
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body) // the client reports a short body
}
