package iceberg

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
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
	t.catalog.Include(name)
	data, err := t.store.Read(ctx, name)
	switch {
	case err == nil:
		return data, nil
	case errors.Is(err, fs.ErrNotExist):
		return nil, t.refuse("the file %s of its metadata is missing: %w", name, fs.ErrNotExist)
	case errors.Is(err, fs.ErrPermission):
		return nil, t.refuse("%w", err)
	}
	return nil, model.AsFailure(fmt.Errorf("table %s: %w", t.name, err), model.ReasonIO)
}

// manifestsOf returns the manifests of a snapshot, which may be nil.
func (t *Table) manifestsOf(ctx context.Context, s *snapshot) ([]ice.ManifestFile, error) {
	if s == nil {
		return nil, nil
	}
	if s.ManifestList == "" {
		return nil, t.refuse("the snapshot %d has no manifest list, which is not supported. Commit to the table with "+
			"a current writer, and expire that snapshot", s.SnapshotID)
	}
	data, err := t.readFile(ctx, s.ManifestList)
	if err != nil {
		return nil, err
	}
	manifests, err := decodeList(data)
	if err == nil && len(manifests) == 0 && summaryOf(s).GetInt64("total-data-files", 0) > 0 {
		err = errors.New("it is empty, although the snapshot has files")
	}
	if err != nil {
		return nil, t.refuse("the manifest list %s is damaged: %w", s.ManifestList, err)
	}
	return manifests, nil
}

func decodeList(data []byte) (_ []ice.ManifestFile, err error) {
	defer parallel.Recover(&err)
	return ice.ReadManifestList(bytes.NewReader(data))
}

// scan calls visit for each entry of a manifest, also for those of removed files.
func (t *Table) scan(ctx context.Context, specs map[int]*spec, m ice.ManifestFile,
	visit func(*entry, ice.DataFile) error) error {
	s := specs[int(m.PartitionSpecID())]
	switch {
	case len(m.KeyMetadata()) > 0:
		return t.refuse("the manifest %s is encrypted, which is not supported", m.FilePath())
	case s == nil:
		return t.refuse("the manifest %s has the partition spec %d, which the table lacks", m.FilePath(),
			m.PartitionSpecID())
	}
	data, err := t.readFile(ctx, m.FilePath())
	if err != nil {
		return err
	}
	var visitErr error
	err = decodeManifest(m, data, s, func(e *entry, f ice.DataFile) bool {
		t.catalog.Include(e.location)
		visitErr = visit(e, f)
		return visitErr == nil
	})
	if err != nil {
		return t.refuse("the manifest %s cannot be read: %w", m.FilePath(), err)
	}
	return visitErr
}

func decodeManifest(m ice.ManifestFile, data []byte, s *spec, yield func(*entry, ice.DataFile) bool) (err error) {
	defer parallel.Recover(&err)
	if int64(len(data)) < m.Length() {
		return fmt.Errorf("it has %d of %d bytes", len(data), m.Length())
	}
	r, err := ice.NewManifestReader(m, bytes.NewReader(data))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	for {
		read, err := r.ReadEntry()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		e, err := newEntry(read, s)
		if err != nil {
			return fmt.Errorf("%s: %w", read.DataFile().FilePath(), err)
		}
		if !yield(e, read.DataFile()) {
			return nil
		}
	}
}

func newEntry(read ice.ManifestEntry, s *spec) (_ *entry, err error) {
	f := read.DataFile()
	e := &entry{
		name: f.FilePath(), format: strings.ToLower(string(f.FileFormat())), content: f.ContentType(),
		status: read.Status(), bytes: f.FileSizeBytes(), rows: f.Count(), spec: s.ID, snapshot: read.SnapshotID(),
		sequence: read.SequenceNum(), fileSequence: read.FileSequenceNum(), firstRowID: f.FirstRowID(),
		equalityIDs: f.EqualityFieldIDs(),
	}
	switch {
	case len(f.KeyMetadata()) > 0:
		return nil, errors.New("the file is encrypted, which is not supported")
	case e.live() && e.sequence < 0:
		return nil, errors.New("the file has no sequence number")
	case e.content == ice.EntryContentEqDeletes && len(e.equalityIDs) == 0:
		return nil, errors.New("the equality delete file has no key columns")
	}
	if e.location, err = table.Canonical(e.name); err != nil {
		return nil, err
	}
	values := f.Partition()
	for i, id := range s.ids {
		stored, found := values[id]
		if !found && s.Fields[i].Transform != "void" {
			return nil, fmt.Errorf("the file has no value for the partition field %s", s.Fields[i].Name)
		}
		v, err := fromLibrary(stored, s.Fields[i].Type)
		if err != nil {
			return nil, err
		}
		e.values = append(e.values, v)
	}
	e.partition = partitionKey(e.spec, e.values)
	if e.content == ice.EntryContentPosDeletes {
		return e, e.setTargets(f)
	}
	return e, nil
}

// setTargets records what the manifest states about the data files of a position delete file or a vector.
func (e *entry) setTargets(f ice.DataFile) error {
	e.lowest, e.highest = string(f.LowerBoundValues()[filePathID]), string(f.UpperBoundValues()[filePathID])
	if referenced := f.ReferencedDataFile(); referenced != nil {
		e.target = *referenced
	} else if e.lowest == e.highest {
		e.target = e.lowest
	}
	if !e.isVector() {
		return nil
	}
	offset, length := f.ContentOffset(), f.ContentSizeInBytes()
	if e.target == "" || offset == nil || length == nil {
		return errors.New("the deletion vector lacks its data file, its offset or its size")
	}
	e.offset, e.length = *offset, *length
	return nil
}

// entriesOf returns the entries of each manifest. The callers must not change them.
func (t *Table) entriesOf(ctx context.Context, specs map[int]*spec, manifests []ice.ManifestFile) ([][]*entry, error) {
	all := make([][]*entry, len(manifests))
	return all, parallel.Each(ctx, readers, len(manifests), func(i int) error {
		key := keyOf(manifests[i])
		t.mu.Lock()
		entries, known := t.manifests[key]
		t.mu.Unlock()
		if !known {
			err := t.scan(ctx, specs, manifests[i], func(e *entry, _ ice.DataFile) error {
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
