package iceberg

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"slices"
	"sync"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/storage"
)

// names has the sizes of files by their locations; 0 if a size is not known.
type names map[string]int64

func (n names) has(location string) bool {
	_, found := n[location]
	return found
}

func (n names) add(name string, size int64) error {
	location, err := table.Canonical(name)
	n[location] = size
	return err
}

// tree has the files of some snapshots, by their levels. files are data files, deletes and statistics.
type tree struct{ lists, manifests, files names }

// namedBy returns the files that the snapshots of a table need.
func (t *Table) namedBy(ctx context.Context, m *metadata) (names, error) {
	statistics := slices.DeleteFunc(slices.Concat(m.Statistics, m.PartitionStatistics),
		func(f statisticsFile) bool { return m.snapshots[f.SnapshotID] == nil })
	found, err := t.collect(ctx, m, slices.Collect(maps.Values(m.snapshots)), statistics, nil)
	if err != nil {
		return nil, err
	}
	maps.Copy(found.files, found.manifests)
	maps.Copy(found.files, found.lists)
	return found.files, nil
}

// EachListed implements table.Table.
func (t *Table) EachListed(ctx context.Context, skip map[int64]bool, visit func(string)) (map[int64]bool, error) {
	m, err := t.loadExisting(ctx)
	if err != nil {
		return nil, err
	}
	all := map[int64]bool{}
	var unread []*snapshot
	for id, s := range m.snapshots {
		all[id] = true
		if !skip[id] {
			unread = append(unread, s)
		}
	}
	found, err := t.collect(ctx, m, unread, nil, names{}) // another program may be expiring snapshots
	if err != nil {
		return nil, err
	}
	for _, some := range []names{found.files, found.manifests, found.lists} {
		for location := range some {
			visit(location)
		}
	}
	return all, nil
}

// collect returns the live files of some snapshots. If skip is not nil, the result is for a removal: it leaves out the
// manifests in skip with their files, and those that are missing already.
func (t *Table) collect(ctx context.Context, m *metadata, snapshots []*snapshot, statistics []statisticsFile,
	skip names) (*tree, error) {
	specs, err := m.specs(nil)
	if err != nil {
		return nil, t.refuse("%w", err)
	}
	tolerated := func(err error) error {
		if skip != nil && errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	var mu sync.Mutex // guards found and manifests
	found, manifests := &tree{lists: names{}, manifests: names{}, files: names{}}, map[string]ice.ManifestFile{}
	for _, f := range statistics {
		if location, err := table.Canonical(f.Path); err == nil { // no store has an invalid location
			found.files[location] = f.Bytes
			t.client.Include(location)
		}
	}
	err = parallel.Each(ctx, readers, len(snapshots), func(i int) error {
		listed, err := t.manifestsOf(ctx, snapshots[i])
		if err != nil {
			return tolerated(err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, manifest := range listed {
			manifests[manifest.FilePath()] = manifest
		}
		return found.lists.add(snapshots[i].ManifestList, 0)
	})
	if err != nil {
		return nil, err
	}
	distinct := slices.Collect(maps.Values(manifests))
	return found, parallel.Each(ctx, readersOf(distinct), len(distinct), func(i int) error {
		location, err := table.Canonical(distinct[i].FilePath())
		if err != nil || skip.has(location) {
			return err
		}
		own := names{}
		err = t.scan(ctx, specs, distinct[i], func(e *entry, _ func() details) error {
			if e.live() {
				own[e.location] = e.bytes
			}
			return nil
		})
		if err != nil {
			return tolerated(err)
		}
		mu.Lock()
		defer mu.Unlock()
		found.manifests[location] = distinct[i].Length()
		maps.Copy(found.files, own)
		return nil
	})
}

// subtract removes the files of needed from candidates, however they are spelled. Readers differ in whether they decode
// escapes and join slashes, and a local file has several paths if a directory is linked or mounted.
func (t *Table) subtract(needed names, candidates ...names) {
	loose, byBase := map[string]bool{}, map[string][]string{}
	for location := range needed {
		loose[looseSpelling(location)] = true
		if !storage.IsURL(location) {
			byBase[path.Base(location)] = append(byBase[path.Base(location)], location)
		}
	}
	isNeeded := func(location string, _ int64) bool {
		return loose[looseSpelling(location)] || slices.ContainsFunc(byBase[path.Base(location)], func(other string) bool {
			return t.sameFile(location, other)
		})
	}
	for _, some := range candidates {
		maps.DeleteFunc(some, isNeeded)
	}
}

func looseSpelling(location string) string {
	if decoded, err := url.PathUnescape(location); err == nil {
		location = decoded
	}
	return path.Clean(location)
}

// sameFile reports whether two locations lead to the same local file. In doubt they do.
func (t *Table) sameFile(a, b string) bool {
	if storage.IsURL(a) {
		return false
	}
	infoA, errA := t.store.FS.Stat(a)
	infoB, errB := t.store.FS.Stat(b)
	return errA != nil || errB != nil || os.SameFile(infoA, infoB)
}
