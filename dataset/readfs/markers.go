package readfs

import (
	"context"
	"path"
	"strings"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// knownMarkers are the markers of one output in a bucket.
type knownMarkers struct {
	publish.Markers
	out string // see outputName
}

func outputName(u storage.URL) string { return strings.TrimSuffix(u.String(), "/") }

// KnowMarkers records the markers that the caller has just read of an output. If it is in a bucket, Markers returns
// them without a request. A step that must detect a later change needs another FS.
func (f *FS) KnowMarkers(out string, m publish.Markers) {
	if u, isURL := storage.FromPath(out); isURL {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.markers = knownMarkers{m, outputName(u)}
	}
}

// Markers returns the committed markers of an output. For an output in a bucket, fsys must be an *FS.
func Markers(ctx context.Context, fsys vfs.FS, out string) (publish.Markers, error) {
	u, isURL := storage.FromPath(out)
	f, ok := fsys.(*FS)
	if !isURL || !ok {
		return publish.ReadMarkers(fsys, out)
	}
	f.mu.Lock()
	known := f.markers
	f.mu.Unlock()
	if known.out == outputName(u) {
		return known.Markers, nil
	}
	b, err := f.buckets.Bucket(f.ctx, u)
	if err != nil {
		return publish.Markers{}, err
	}
	return remote.ReadMarkers(ctx, b, u.Key)
}

// DescribedBy returns the markers of the dataset whose files a path or a pattern selects, if it stores a description. A
// directory that cannot be listed has none.
func DescribedBy(ctx context.Context, fsys vfs.FS, input string) (_ publish.Markers, ok bool) {
	dir, err := storage.Absolute(input)
	if err != nil {
		return publish.Markers{}, false
	}
	parent := func(name string) string { return name[:max(strings.LastIndexByte(name, '/'), 0)] }
	if i := strings.IndexAny(dir, "*?[{"); i >= 0 {
		dir = parent(dir[:i])
	}
	for dir = strings.TrimSuffix(dir, "/"); dir != ""; dir = parent(dir) {
		if m, err := Markers(ctx, fsys, dir); err == nil && len(m.Descriptions) > 0 {
			return m, true
		}
		if !strings.Contains(path.Base(dir), "=") {
			break
		}
	}
	return publish.Markers{}, false
}

// Rules returns the model.TimeParts in the description of the dataset at a path. A description that cannot be read has
// none, so that no column is taken for a computed one.
func Rules(ctx context.Context, fsys vfs.FS, path string) []string {
	if d := DescriptionOf(ctx, fsys, path); d != nil {
		return d.Derived
	}
	return nil
}

// DescriptionOf returns the description of the dataset at a path; nil if there is none, or if it cannot be read.
func DescriptionOf(ctx context.Context, fsys vfs.FS, path string) *description.Description {
	markers, described := DescribedBy(ctx, fsys, path)
	if !described {
		return nil
	}
	encoded, err := markers.Description()
	if err != nil || encoded == nil {
		return nil
	}
	d, err := description.Decode(encoded)
	if err != nil {
		return nil
	}
	return d
}
