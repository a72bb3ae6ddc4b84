package iceberg

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// filePathID is the field id of the column of a position delete file that names data files.
const filePathID = 2147483546

// entry is a data file, a delete file or a deletion vector in a manifest. It has no statistics, which take far more
// memory than the rest.
type entry struct {
	name     string // as the manifest spells it
	location string // canonical
	format   string // as in table.File
	content  ice.ManifestEntryContent
	status   ice.ManifestEntryStatus
	bytes    int64
	rows     int64

	spec      int
	values    []scalar
	partition string // see partitionKey

	snapshot     int64 // that has added or removed it
	sequence     int64 // the data sequence number
	fileSequence *int64
	firstRowID   *int64

	equalityIDs []int
	// target is the only data file to which positions refer. Otherwise their names are from lowest to highest; these
	// are empty if they are not known.
	target, lowest, highest string
	offset, length          int64 // of a vector in its file
}

func (e *entry) live() bool   { return e.status != ice.EntryStatusDELETED }
func (e *entry) isData() bool { return e.content == ice.EntryContentData }
func (e *entry) isVector() bool {
	return e.content == ice.EntryContentPosDeletes && e.format == "puffin"
}

// identity is unique in a snapshot. Several vectors can be in one file.
func (e *entry) identity() string {
	if e.isVector() {
		return fmt.Sprintf("%s at %d", e.location, e.offset)
	}
	return e.location
}

// manifestKey is a manifest together with what its entries inherit from a manifest list.
type manifestKey struct {
	name       string
	sequence   int64
	firstRowID int64
}

func keyOf(m ice.ManifestFile) manifestKey {
	key := manifestKey{name: m.FilePath(), sequence: m.SequenceNum(), firstRowID: -1}
	if first := m.FirstRowID(); first != nil {
		key.firstRowID = *first
	}
	return key
}

// readFile returns the content of a file of the metadata.
func (t *Table) readFile(ctx context.Context, name string) ([]byte, error) {
	t.client.Include(name)
	data, err := t.store.Read(ctx, name)
	switch {
	case err == nil:
		return data, nil
	case errors.Is(err, fs.ErrNotExist) && table.IsRelative(name):
		return nil, t.refuse("the file %s of its metadata is missing: %w. The path is relative, so run Sluice in the "+
			"same directory as the program that has written the table", name, fs.ErrNotExist)
	case errors.Is(err, fs.ErrNotExist):
		return nil, t.refuse("the file %s of its metadata is missing: %w", name, fs.ErrNotExist)
	case errors.Is(err, fs.ErrPermission):
		return nil, t.refuse("%w", err)
	}
	return nil, model.AsFailure(fmt.Errorf("table %s: %w", t.name, err), model.ReasonIO)
}

// readersOf returns how many of some manifests are read at a time.
func readersOf(manifests []ice.ManifestFile) int {
	if len(manifests) > 0 && storage.IsURL(manifests[0].FilePath()) {
		return readersInBucket
	}
	return readers
}

// scan calls visit for each entry of a manifest, also for those of removed files.
func (t *Table) scan(ctx context.Context, specs map[int]*spec, m ice.ManifestFile, visit visitFunc) error {
	bytes := min(max(m.Length(), 0), manifestBytes)
	if err := t.reading.Acquire(ctx, bytes); err != nil {
		return context.Cause(ctx)
	}
	defer t.reading.Release(bytes)
	data, err := t.fetch(ctx, specs, m)
	if err != nil {
		return err
	}
	return t.decode(specs, m, data, visit)
}

// scanInOrder is scan for several manifests, one after the other. It fetches them side by side.
func (t *Table) scanInOrder(ctx context.Context, specs map[int]*spec, manifests []ice.ManifestFile,
	visit visitFunc) error {
	for len(manifests) > 0 {
		n, bytes := 0, int64(0)
		for ; n < min(len(manifests), readersOf(manifests)) && bytes < manifestBytes; n++ {
			bytes += manifests[n].Length()
		}
		contents := make([][]byte, n)
		err := parallel.Each(ctx, n, n, func(i int) (err error) {
			contents[i], err = t.fetch(ctx, specs, manifests[i])
			return err
		})
		if err != nil {
			return err
		}
		for i, data := range contents {
			if err := t.decode(specs, manifests[i], data, visit); err != nil {
				return err
			}
		}
		manifests = manifests[n:]
	}
	return nil
}

// fetch returns the content of a manifest that decode supports.
func (t *Table) fetch(ctx context.Context, specs map[int]*spec, m ice.ManifestFile) ([]byte, error) {
	switch {
	case len(m.KeyMetadata()) > 0:
		return nil, t.refuse("the manifest %s is encrypted, which is not supported", m.FilePath())
	case specs[int(m.PartitionSpecID())] == nil:
		return nil, t.refuse("the manifest %s has the partition spec %d, which the table lacks", m.FilePath(),
			m.PartitionSpecID())
	}
	return t.readFile(ctx, m.FilePath())
}

func (t *Table) decode(specs map[int]*spec, m ice.ManifestFile, data []byte, visit visitFunc) error {
	var visitErr error
	err := decodeManifest(m, data, specs[int(m.PartitionSpecID())], func(e *entry, d func() details) error {
		t.client.Include(e.location)
		visitErr = visit(e, d)
		return visitErr
	})
	if err != nil && visitErr == nil {
		return t.refuse("the manifest %s cannot be read: %w", m.FilePath(), err)
	}
	return visitErr
}

// entriesOf returns the entries of each manifest. The callers must not change them.
func (t *Table) entriesOf(ctx context.Context, specs map[int]*spec, manifests []ice.ManifestFile) ([][]*entry, error) {
	all := make([][]*entry, len(manifests))
	return all, parallel.Each(ctx, readersOf(manifests), len(manifests), func(i int) error {
		key := keyOf(manifests[i])
		t.mu.Lock()
		entries, known := t.manifests[key]
		t.mu.Unlock()
		if !known {
			err := t.scan(ctx, specs, manifests[i], func(e *entry, _ func() details) error {
				entries = append(entries, e)
				return nil
			})
			if err != nil {
				return err
			}
			t.remember(key, entries)
		}
		all[i] = entries
		return nil
	})
}

func (t *Table) remember(key manifestKey, entries []*entry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.manifests[key] = entries
}
