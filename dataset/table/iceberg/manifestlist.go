package iceberg

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	ice "github.com/apache/iceberg-go"

	"github.com/sluice-engine/sluice/formats/avro"
	"github.com/sluice-engine/sluice/internal/parallel"
)

// The fields of the structs manifest_file and field_summary (specification, "Manifest Lists").
var (
	listPath          = avroField{500, "manifest_path"}
	listLength        = avroField{501, "manifest_length"}
	listSpec          = avroField{502, "partition_spec_id"}
	listSnapshot      = avroField{503, "added_snapshot_id"}
	listAddedFiles    = avroField{504, "added_files_count"}
	listExistingFiles = avroField{505, "existing_files_count"}
	listDeletedFiles  = avroField{506, "deleted_files_count"}
	listPartitions    = avroField{507, "partitions"}
	listAddedRows     = avroField{512, "added_rows_count"}
	listExistingRows  = avroField{513, "existing_rows_count"}
	listDeletedRows   = avroField{514, "deleted_rows_count"}
	listSequence      = avroField{515, "sequence_number"}
	listMinSequence   = avroField{516, "min_sequence_number"}
	listContent       = avroField{517, "content"}
	listKey           = avroField{519, "key_metadata"}
	listFirstRowID    = avroField{520, "first_row_id"}

	listFields = []avroField{
		listPath, listLength, listSpec, listSnapshot, listAddedFiles, listExistingFiles, listDeletedFiles, listPartitions,
		listAddedRows, listExistingRows, listDeletedRows, listSequence, listMinSequence, listContent, listKey, listFirstRowID,
	}

	summaryNull  = avroField{509, "contains_null"}
	summaryLower = avroField{510, "lower_bound"}
	summaryUpper = avroField{511, "upper_bound"}
	summaryNaN   = avroField{518, "contains_nan"}

	summaryFields = []avroField{summaryNull, summaryLower, summaryUpper, summaryNaN}
)

// notStated is the library's value for a count or a snapshot id that a list of version 1 leaves out.
const notStated = -1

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

// decodeList returns the manifests of a list in the form that the library writes to the next list.
func decodeList(data []byte) (manifests []ice.ManifestFile, err error) {
	defer parallel.Recover(&err)
	p, summary := &projection{wanted: listFields}, &projection{wanted: summaryFields}
	err = avro.Scan(data, func(record avro.Value) error {
		p.set(record)
		manifests = append(manifests, listedManifest(p, summariesIn(p.value(listPartitions), summary)))
		return errors.Join(p.err, summary.err)
	})
	return manifests, err
}

// listedManifest converts a record of a list. The defaults are those for version 1 (specification, "Appendix E").
func listedManifest(p *projection, summaries []ice.FieldSummary) ice.ManifestFile {
	p.require(listPath, listLength, listSpec)
	content, sequence := p.number(listContent, 0), p.number(listSequence, 0)
	if content != int64(ice.ManifestContentData) && content != int64(ice.ManifestContentDeletes) {
		p.fail(listContent, fmt.Sprintf("has the unknown value %d", content))
	}
	// The library refuses to write a manifest to a list of a lower version, which would lose these fields.
	version, firstRowID := 1, optional(p, listFirstRowID, avro.Value.Int)
	if firstRowID != nil {
		version = 3
	} else if content != 0 || sequence != 0 {
		version = 2
	}
	files := func(f avroField) int32 { return int32(p.number(f, notStated)) }
	b := ice.NewManifestFile(version, p.text(listPath), p.number(listLength, 0), int32(p.number(listSpec, 0)),
		p.number(listSnapshot, notStated))
	b.Content(ice.ManifestContent(content)).Partitions(summaries)
	b.SequenceNum(sequence, max(0, p.number(listMinSequence, 0))) // DuckDB writes -1 for an unknown minimum
	b.AddedFiles(files(listAddedFiles)).AddedRows(p.number(listAddedRows, notStated))
	b.ExistingFiles(files(listExistingFiles)).ExistingRows(p.number(listExistingRows, notStated))
	b.DeletedFiles(files(listDeletedFiles)).DeletedRows(p.number(listDeletedRows, notStated))
	if key := p.text(listKey); key != "" {
		b.KeyMetadata([]byte(key))
	}
	m := b.Build()
	if firstRowID != nil {
		if *firstRowID < 0 {
			p.fail(listFirstRowID, "is negative")
		}
		// The builder has no method for this exported field of its result.
		reflect.ValueOf(m).Elem().FieldByName("FirstRowIDValue").Set(reflect.ValueOf(firstRowID))
	}
	return m
}

// summariesIn returns the summaries of the partition fields; nil if the list has none. Their bounds refer to the
// record.
func summariesIn(list avro.Value, p *projection) []ice.FieldSummary {
	if list.IsNull() {
		return nil
	}
	summaries := []ice.FieldSummary{}
	for record := range list.Items() {
		p.set(record)
		null := optional(p, summaryNull, avro.Value.Bool)
		summaries = append(summaries, ice.FieldSummary{
			ContainsNull: null == nil || *null, ContainsNaN: optional(p, summaryNaN, avro.Value.Bool),
			LowerBound: optional(p, summaryLower, avro.Value.Bytes), UpperBound: optional(p, summaryUpper, avro.Value.Bytes),
		})
	}
	return summaries
}
