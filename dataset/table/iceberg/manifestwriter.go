package iceberg

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
)

// manifestWriter encodes one manifest in memory.
type manifestWriter struct {
	spec    *spec
	parsed  ice.PartitionSpec
	writer  *ice.ManifestWriter
	out     bytes.Buffer
	entries int
}

// newManifestWriter avoids two faults of the library. It writes null for the partition values of a dropped column, so
// it gets a schema that still has the column. It takes the names of partition fields as names in Avro, so it gets
// valid ones; readers find the fields by their ids.
func newManifestWriter(m *metadata, s *spec, content ice.ManifestContent, snapshotID int64) (*manifestWriter, error) {
	notDecimal := func(f table.PartitionField) bool { return f.Type.Kind != table.Decimal }
	if len(slices.DeleteFunc(slices.Clone(s.Fields), notDecimal)) > 1 { // the library gives their types one name
		return nil, errors.New("it has several fields with decimal values, and Sluice writes only one")
	}
	columns := m.Schemas[0]
	var fields []ice.PartitionField
	for _, f := range m.specByID(s.ID).Fields() {
		if pathTo(columns.Fields, f.SourceID()) == nil {
			columns.Fields = append(slices.Clip(columns.Fields), m.dropped(f.SourceID()))
		}
		fields = append(fields, ice.PartitionField{
			SourceIDs: f.SourceIDs, FieldID: f.FieldID, Name: avroName(f.Name), Transform: f.Transform,
		})
	}
	w := &manifestWriter{spec: s, parsed: ice.NewPartitionSpecID(s.ID, fields...)}
	schema, err := columns.forLibrary()
	if err != nil {
		return nil, err
	}
	w.writer, err = ice.NewManifestWriter(m.Version, &w.out, w.parsed, schema, snapshotID,
		ice.WithManifestWriterContent(content))
	return w, err
}

// dropped returns a column that the current schema no longer has, in its last type.
func (m *metadata) dropped(id int) jsonField {
	last, _ := m.typeOf(nil, id)
	return jsonField{ID: id, Name: fmt.Sprintf("_dropped_%d", id), Type: jsonType{Name: typeName(last)}}
}

// avroName replaces the characters that a name in Avro cannot have, as Iceberg's Java writers do.
func avroName(name string) string {
	var valid strings.Builder
	for i, r := range name {
		letter := (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || r == '_'
		digit := r >= '0' && r <= '9'
		switch {
		case digit && i == 0:
			fmt.Fprintf(&valid, "_%c", r)
		case letter || digit:
			valid.WriteRune(r)
		default:
			fmt.Fprintf(&valid, "_x%X", r)
		}
	}
	return valid.String()
}

// details are the parts of a manifest entry that an entry lacks.
type details struct {
	sizes, values, nulls, nans map[int]int64
	lower, upper               map[int][]byte
	splits                     []int64
	orderID                    *int
}

func detailsOfNew(f *table.NewFile, orderID int) details {
	d := details{
		sizes: map[int]int64{}, values: map[int]int64{}, nulls: map[int]int64{}, nans: map[int]int64{},
		lower: map[int][]byte{}, upper: map[int][]byte{}, splits: f.Splits,
	}
	if f.Sorted && orderID != 0 {
		d.orderID = &orderID
	}
	for _, s := range f.Stats {
		setKnown := func(counts map[int]int64, n int64) {
			if n >= 0 {
				counts[s.ID] = n
			}
		}
		setKnown(d.sizes, s.Bytes)
		setKnown(d.values, s.Values)
		setKnown(d.nulls, s.Nulls)
		setKnown(d.nans, s.NaNs)
		if s.Lower != nil {
			d.lower[s.ID] = s.Lower
		}
		if s.Upper != nil && s.NaNs <= 0 { // Spark orders NaN above all numbers, and Iceberg would skip the file
			d.upper[s.ID] = s.Upper
		}
	}
	return d
}

// inherited is the sequence number of an entry that gets the one of its commit.
const inherited = -1

// add appends an entry with a status.
func (w *manifestWriter) add(status ice.ManifestEntryStatus, e *entry, d details) error {
	f, err := w.dataFile(e, d)
	if err != nil {
		return err
	}
	var sequence *int64
	if e.sequence != inherited {
		sequence = &e.sequence
	}
	w.entries++
	written := ice.NewManifestEntry(status, &e.snapshot, sequence, e.fileSequence, f)
	switch status {
	case ice.EntryStatusADDED:
		return w.writer.Add(written)
	case ice.EntryStatusDELETED:
		return w.writer.Delete(written)
	default:
		return w.writer.Existing(written)
	}
}

func (w *manifestWriter) dataFile(e *entry, d details) (ice.DataFile, error) {
	partition := map[int]any{}
	for i, id := range w.spec.ids {
		partition[id] = toLibrary(e.values[i], w.spec.Fields[i].Type)
	}
	b, err := ice.NewDataFileBuilder(w.parsed, e.content, e.name, ice.FileFormat(strings.ToUpper(e.format)), partition,
		nil, nil, e.rows, e.bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", e.name, err)
	}
	// Manifests of version 2 lose referenced_data_file in the library. Equal bounds have the same meaning.
	if e.target != "" && !e.isVector() {
		d.lower, d.upper = withName(d.lower, e.target), withName(d.upper, e.target)
	}
	const blockBytes = 64 << 20 // the value that version 1 requires
	b.BlockSizeInBytes(blockBytes).ColumnSizes(d.sizes).ValueCounts(d.values).NullValueCounts(d.nulls).
		NaNValueCounts(d.nans).LowerBoundValues(d.lower).UpperBoundValues(d.upper)
	if len(d.splits) > 0 {
		b.SplitOffsets(d.splits)
	}
	if d.orderID != nil {
		b.SortOrderID(*d.orderID)
	}
	if len(e.equalityIDs) > 0 {
		b.EqualityFieldIDs(e.equalityIDs)
	}
	if e.firstRowID != nil {
		b.FirstRowID(*e.firstRowID)
	}
	if e.isVector() {
		b.ReferencedDataFile(e.target).ContentOffset(e.offset).ContentSizeInBytes(e.length)
	}
	return b.Build(), nil
}

func withName(bounds map[int][]byte, name string) map[int][]byte {
	if bounds == nil {
		bounds = map[int][]byte{}
	}
	bounds[filePathID] = []byte(name)
	return bounds
}

// finish returns the manifest for a list, and its content.
func (w *manifestWriter) finish(name string) (ice.ManifestFile, []byte, error) {
	if err := w.writer.Close(); err != nil {
		return nil, nil, err
	}
	m, err := w.writer.ToManifestFile(name, int64(w.out.Len()))
	if err != nil {
		return nil, nil, err
	}
	return withEmptyBounds(m), w.out.Bytes(), nil
}

// withEmptyBounds returns a new manifest whose partition summaries keep the bound "". The library would write null for
// it, which states that all values are null, so readers with a filter would skip the manifest.
func withEmptyBounds(m ice.ManifestFile) ice.ManifestFile {
	summaries := m.Partitions()
	for _, s := range summaries {
		for _, bound := range []*[]byte{s.LowerBound, s.UpperBound} {
			if bound != nil && *bound == nil {
				*bound = []byte{}
			}
		}
	}
	return ice.NewManifestFile(m.Version(), m.FilePath(), m.Length(), m.PartitionSpecID(), m.SnapshotID()).
		Content(m.ManifestContent()).SequenceNum(m.SequenceNum(), m.MinSequenceNum()).Partitions(summaries).
		AddedFiles(m.AddedDataFiles()).ExistingFiles(m.ExistingDataFiles()).DeletedFiles(m.DeletedDataFiles()).
		AddedRows(m.AddedRows()).ExistingRows(m.ExistingRows()).DeletedRows(m.DeletedRows()).Build()
}
