package iceberg

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/formats/avro"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// The fields of the structs manifest_entry and data_file (specification, "Manifest Entry Fields").
var (
	entryStatus       = avroField{0, "status"}
	entrySnapshot     = avroField{1, "snapshot_id"}
	entryFile         = avroField{2, "data_file"}
	entrySequence     = avroField{3, "sequence_number"}
	entryFileSequence = avroField{4, "file_sequence_number"}

	entryFields = []avroField{entryStatus, entrySnapshot, entryFile, entrySequence, entryFileSequence}

	filePath        = avroField{100, "file_path"}
	fileFormat      = avroField{101, "file_format"}
	filePartition   = avroField{102, "partition"}
	fileRows        = avroField{103, "record_count"}
	fileBytes       = avroField{104, "file_size_in_bytes"}
	fileSizes       = avroField{108, "column_sizes"}
	fileValues      = avroField{109, "value_counts"}
	fileNulls       = avroField{110, "null_value_counts"}
	fileLower       = avroField{125, "lower_bounds"}
	fileUpper       = avroField{128, "upper_bounds"}
	fileKey         = avroField{131, "key_metadata"}
	fileSplits      = avroField{132, "split_offsets"}
	fileContent     = avroField{134, "content"}
	fileEqualityIDs = avroField{135, "equality_ids"}
	fileNaNs        = avroField{137, "nan_value_counts"}
	fileOrder       = avroField{140, "sort_order_id"}
	fileFirstRowID  = avroField{142, "first_row_id"}
	fileTarget      = avroField{143, "referenced_data_file"}
	fileOffset      = avroField{144, "content_offset"}
	fileLength      = avroField{145, "content_size_in_bytes"}

	fileFields = []avroField{
		filePath, fileFormat, filePartition, fileRows, fileBytes, fileSizes, fileValues, fileNulls, fileLower, fileUpper,
		fileKey, fileSplits, fileContent, fileEqualityIDs, fileNaNs, fileOrder, fileFirstRowID, fileTarget, fileOffset,
		fileLength,
	}

	// mapKeys has the id of the keys of each map. The id of its values is the next one.
	mapKeys = map[avroField]int{
		fileSizes: 117, fileValues: 119, fileNulls: 121, fileLower: 126, fileUpper: 129, fileNaNs: 138,
	}
)

// manifestReader decodes the entries of one manifest.
//
// It does not use the header of the file: the list states the content and the partition spec, too, and the fields show
// the version. ClickHouse and Impala leave keys of the header out, and DuckDB 1.4 states "data" for deletes.
type manifestReader struct {
	manifest    ice.ManifestFile
	spec        *spec
	entry, file projection
	partition   partitionReader
	// nextRowID is the first row id of the next live file that has none; nil if the list assigns no ids.
	nextRowID *int64
	// last is the entry before, whose partition and format the next one mostly has. Sharing them saves a third of the
	// memory of a snapshot.
	last *entry
}

// visitFunc receives an entry. details decodes the rest of it, which takes far longer; it and its result are valid
// only during the call.
type visitFunc func(e *entry, details func() details) error

func decodeManifest(m ice.ManifestFile, data []byte, s *spec, visit visitFunc) (err error) {
	defer parallel.Recover(&err)
	r := &manifestReader{
		manifest: m, spec: s, entry: projection{wanted: entryFields}, file: projection{wanted: fileFields},
		partition: partitionReader{spec: s},
	}
	if m.ManifestContent() == ice.ManifestContentData {
		r.nextRowID = m.FirstRowID()
	}
	var entries int64
	err = avro.Scan(data, func(record avro.Value) error {
		entries++
		e, err := r.read(record)
		if err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(e.name, fmt.Sprint("entry ", entries)), err)
		}
		return visit(e, r.details)
	})
	// A file that was cut after a block is valid Avro. A wrong length in the list does no harm if all entries are there.
	if err == nil && int64(len(data)) < m.Length() && entries != entriesIn(m) {
		return fmt.Errorf("it has %d of %d bytes", len(data), m.Length())
	}
	return err
}

// entriesIn returns the number of entries that the list states for a manifest, or notStated.
func entriesIn(m ice.ManifestFile) int64 {
	added, existing := int64(m.AddedDataFiles()), int64(m.ExistingDataFiles())
	deleted := int64(m.DeletedDataFiles())
	if min(added, existing, deleted) < 0 {
		return notStated
	}
	return added + existing + deleted
}

// read returns the entry of a record. After an error only its name is valid.
func (r *manifestReader) read(record avro.Value) (e *entry, err error) {
	f := &r.file
	r.entry.set(record)
	r.entry.require(entryStatus, entryFile)
	f.set(r.entry.value(entryFile))
	f.require(filePath, fileFormat, fileRows, fileBytes)
	e = &entry{
		name: f.text(filePath), format: strings.ToLower(f.text(fileFormat)), spec: r.spec.ID,
		content: ice.ManifestEntryContent(f.number(fileContent, 0)), bytes: f.number(fileBytes, 0),
		rows: f.number(fileRows, 0), status: ice.ManifestEntryStatus(r.entry.number(entryStatus, 0)),
		equalityIDs: numbers[int](f, fileEqualityIDs),
	}
	r.inherit(e)
	if e.content == ice.EntryContentPosDeletes {
		r.setTargets(e)
	}
	if err := cmp.Or(r.check(e), r.entry.err, f.err); err != nil {
		return e, cmp.Or(r.entry.err, f.err, err)
	}
	if e.location, err = table.Canonical(e.name); err != nil {
		return e, err
	}
	e.values, err = r.partition.read(f.value(filePartition))
	e.partition = partitionKey(e.spec, e.values)
	r.share(e)
	return e, err
}

// share lets an entry use the memory of equal values.
func (r *manifestReader) share(e *entry) {
	if strings.HasSuffix(e.name, e.location) {
		e.location = e.name[len(e.name)-len(e.location):]
	}
	if r.last != nil && r.last.partition == e.partition {
		e.partition, e.values = r.last.partition, r.last.values
	}
	if r.last != nil && r.last.format == e.format {
		e.format = r.last.format
	}
	r.last = e
}

// inherit sets the numbers that a writer leaves out because only the commit assigns them (specification, "Sequence
// Number Inheritance" and "First Row ID Inheritance"). In a manifest of version 1 all sequence numbers are 0.
func (r *manifestReader) inherit(e *entry) {
	e.snapshot = r.entry.number(entrySnapshot, r.manifest.SnapshotID())
	e.fileSequence = optional(&r.entry, entryFileSequence, avro.Value.Int)
	sequence := r.manifest.SequenceNum()
	if sequence != 0 && e.status != ice.EntryStatusADDED {
		sequence = inherited
	}
	e.sequence = r.entry.number(entrySequence, sequence)
	if e.fileSequence == nil && sequence >= 0 {
		e.fileSequence = &sequence
	}
	e.firstRowID = optional(&r.file, fileFirstRowID, avro.Value.Int)
	if e.firstRowID == nil && r.nextRowID != nil && e.live() {
		e.firstRowID, r.nextRowID = r.nextRowID, new(*r.nextRowID+e.rows)
	}
}

func (r *manifestReader) check(e *entry) error {
	statuses := []ice.ManifestEntryStatus{ice.EntryStatusEXISTING, ice.EntryStatusADDED, ice.EntryStatusDELETED}
	isDelete := e.content == ice.EntryContentPosDeletes || e.content == ice.EntryContentEqDeletes
	switch {
	case !slices.Contains(statuses, e.status):
		return fmt.Errorf("the entry has the unknown status %d", e.status)
	case !e.isData() && !isDelete:
		return fmt.Errorf("the file has the unknown content %d", e.content)
	case isDelete != (r.manifest.ManifestContent() == ice.ManifestContentDeletes):
		return fmt.Errorf("the file has the content %d, but the manifest list states that the manifest has %s", e.content,
			r.manifest.ManifestContent())
	case r.file.text(fileKey) != "":
		return errors.New("the file is encrypted, which is not supported")
	case e.live() && e.sequence < 0:
		return errors.New("the file has no sequence number")
	case e.firstRowID != nil && r.nextRowID != nil && *r.nextRowID < *r.manifest.FirstRowID():
		return fmt.Errorf("the file has %d rows, from which no row ids follow", e.rows)
	case e.content == ice.EntryContentEqDeletes && len(e.equalityIDs) == 0:
		return errors.New("the equality delete file has no key columns")
	case e.isVector() && (e.target == "" || e.offset < 0 || e.length < 0):
		return errors.New("the deletion vector lacks its data file, its offset or its size")
	}
	return nil
}

// setTargets records what the manifest states about the data files of a position delete file or a vector.
func (r *manifestReader) setTargets(e *entry) {
	e.lowest = string(mapIn(&r.file, fileLower, avro.Value.Bytes)[filePathID])
	e.highest = string(mapIn(&r.file, fileUpper, avro.Value.Bytes)[filePathID])
	e.target = r.file.text(fileTarget)
	if e.target == "" && e.lowest == e.highest {
		e.target = e.lowest
	}
	if e.isVector() {
		e.offset, e.length = r.file.number(fileOffset, notStated), r.file.number(fileLength, notStated)
	}
}

// details returns the details of the entry that was read last.
func (r *manifestReader) details() details {
	f := &r.file
	d := details{
		sizes: mapIn(f, fileSizes, avro.Value.Int), values: mapIn(f, fileValues, avro.Value.Int),
		nulls: mapIn(f, fileNulls, avro.Value.Int), nans: mapIn(f, fileNaNs, avro.Value.Int),
		lower: mapIn(f, fileLower, avro.Value.Bytes), upper: mapIn(f, fileUpper, avro.Value.Bytes),
	}
	for item := range f.value(fileSplits).Items() {
		if offset, ok := item.Int(); ok {
			d.splits = append(d.splits, offset)
		}
	}
	if id, ok := f.value(fileOrder).Int(); ok {
		d.orderID = new(int(id))
	}
	return d
}

// mapIn returns statistics by the ids of their columns. They are optional, so a pair with null in it is left out.
func mapIn[T any](file *projection, f avroField, decode func(avro.Value) (T, bool)) map[int]T {
	key, value := avroField{mapKeys[f], "key"}, avroField{mapKeys[f] + 1, "value"}
	pair, found := projection{wanted: []avroField{key, value}}, map[int]T{}
	for item := range file.value(f).Items() {
		pair.set(item)
		id, hasID := pair.value(key).Int()
		if v, ok := decode(pair.value(value)); ok && hasID {
			found[int(id)] = v
		}
	}
	return found
}
