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

// namedBy returns the files that some snapshots need: manifest lists, manifests, live files and statistics.
func (t *Table) namedBy(ctx context.Context, m *metadata, snapshots []*snapshot) (names, error) {
	return t.collect(ctx, m, snapshots, nil)
}

// collect is namedBy. If skip is not nil, the result is for a removal: it leaves out the manifests in skip with their
// files, and those that are missing already.
func (t *Table) collect(ctx context.Context, m *metadata, snapshots []*snapshot, skip names) (names, error) {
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
	found, manifests := statisticsOf(m, snapshots), map[string]ice.ManifestFile{}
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
		return found.add(snapshots[i].ManifestList, 0)
	})
	if err != nil {
		return nil, err
	}
	for location := range found {
		t.catalog.Include(location) // for the statistics
	}
	distinct := slices.Collect(maps.Values(manifests))
	return found, parallel.Each(ctx, readersOf(distinct), len(distinct), func(i int) error {
		location, err := table.Canonical(distinct[i].FilePath())
		if err != nil || skip.has(location) {
			return err
		}
		own := names{location: distinct[i].Length()}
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
		maps.Copy(found, own)
		return nil
	})
}

// statisticsOf returns the statistics files of some snapshots. It leaves out invalid locations, which no store has.
func statisticsOf(m *metadata, snapshots []*snapshot) names {
	ids := map[int64]bool{}
	for _, s := range snapshots {
		ids[s.SnapshotID] = true
	}
	found := names{}
	for _, f := range slices.Concat(m.Statistics, m.PartitionStatistics) {
		if location, err := table.Canonical(f.Path); err == nil && ids[f.SnapshotID] {
			found[location] = f.Bytes
		}
	}
	return found
}

// subtract removes the files of needed from candidates, however they are spelled. Readers differ in whether they decode
// escapes and join slashes, and a local file has several paths if a directory is linked or mounted.
func (t *Table) subtract(candidates, needed names) {
	loose, byBase := map[string]bool{}, map[string][]string{}
	for location := range needed {
		loose[looseSpelling(location)] = true
		if !storage.IsURL(location) {
			byBase[path.Base(location)] = append(byBase[path.Base(location)], location)
		}
	}
	maps.DeleteFunc(candidates, func(location string, _ int64) bool {
		return loose[looseSpelling(location)] || slices.ContainsFunc(byBase[path.Base(location)], func(other string) bool {
			return t.sameFile(location, other)
		})
	})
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
