package iceberg

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"testing"
	"time"

	ice "github.com/apache/iceberg-go"
	iceio "github.com/apache/iceberg-go/io"
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/model"
)

// deleteCounts returns the number of deletes of each file.
func deleteCounts(s *table.Snapshot) (counts []int) {
	for _, f := range s.Files {
		counts = append(counts, len(f.Deletes))
	}
	return counts
}

func TestEqualityDeletesApplyToOlderFilesOfTheirPartition(t *testing.T) {
	w := newWorld(t)
	w.other.PartitionBy(byPart)
	w.other.Append(rows(0, 1, "a"))
	w.other.Append(rows(1, 2, "a"))
	w.other.Upsert(rows(0, 1, "b"), nil)
	w.equal("deletes of each file", deleteCounts(w.read(table.ReadOptions{})), []int{1, 0, 0})
	w.other.PartitionBy()
	w.other.Upsert(rows(5, 6, "c"), nil)
	w.equal("with a spec without partitions", deleteCounts(w.read(table.ReadOptions{})), []int{2, 1, 1, 0})
	w.other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField { return fields[1:] })
	w.equal("dropped keys", w.read(table.ReadOptions{}).Dropped,
		[]table.Field{{ID: 1, Name: "id", Type: table.Type{Kind: table.Int}}})
}

func (w *world) vector(location, data string, offset int64) ice.DataFile {
	b, err := ice.NewDataFileBuilder(*ice.UnpartitionedSpec, ice.EntryContentPosDeletes, location, ice.PuffinFile,
		nil, nil, nil, 1, 100)
	w.must(err)
	return b.ReferencedDataFile(data).ContentOffset(offset).ContentSizeInBytes(42).Build()
}

func TestAVectorReplacesPositionDeletesAndEndsWithItsFile(t *testing.T) {
	w := newWorld(t, "format-version", "3")
	w.other.Append(rows(0, 3, "a"))
	w.other.Append(rows(3, 6, "a"))
	w.other.Delete(0)
	files, puffin := w.read(table.ReadOptions{}).Files, w.other.Write("data", ".puffin", []byte("vectors"))
	w.other.Commit(w.vector(puffin, files[0].Name, 4), w.vector(puffin, files[1].Name, 46))
	w.equal("deletes of each file", deleteCounts(w.read(table.ReadOptions{})), []int{1, 1})
	w.equal("removed delete files", w.mustCommit(w.compaction(0)).DeleteFiles, 2)
	s := w.read(table.ReadOptions{})
	w.equal("the other vector", *s.Deletes[s.Files[0].Deletes[0]].Vector,
		model.DeletionVector{Path: icebergtest.Local(puffin), Offset: 46, Bytes: 34, Rows: 1})
	_, err := w.table.Expire(t.Context(), table.ExpireOptions{Before: w.table.now()})
	w.must(err)
	w.other.CheckFiles()

	w.other.Commit(w.vector(puffin, files[1].Name, 88))
	_, err = w.table.Read(t.Context(), table.ReadOptions{})
	w.fails(err, model.ReasonUser, "two deletion vectors")
}

func TestAsOfSelectsASnapshotWithItsSchema(t *testing.T) {
	w := newWorld(t)
	w.other.Append(rows(0, 3, "a"))
	first := w.other.Main()
	w.other.SetRef("audited", icetable.TagRef, first)
	w.other.SetRef("trial", icetable.BranchRef, first)
	w.other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField { return fields[:2] })
	w.other.Append(rows(3, 6, "a"))
	at := w.other.Metadata().LastUpdatedMillis()
	w.editMetadata(func(m map[string]any) {
		m["snapshot-log"] = []map[string]int64{
			{"snapshot-id": first, "timestamp-ms": 1e12}, {"snapshot-id": w.other.Main(), "timestamp-ms": at},
		}
	})
	for asOf, want := range map[string][2]int{
		"": {2, 2}, "main": {2, 2}, text(first): {1, 3}, "audited": {1, 3}, "trial": {1, 2}, "2002-01-01": {1, 3},
		"2001-09-09 03:46:40+02:00": {1, 3}, time.UnixMilli(at).Format(time.RFC3339Nano): {2, 2},
	} {
		s := w.read(table.ReadOptions{AsOf: asOf})
		w.equal("files and columns as of "+asOf, [2]int{len(s.Files), len(s.Fields)}, want)
	}
	for asOf, words := range map[string]string{"12": "no snapshot 12", "2001-09-09": "begins at", "x": "audited"} {
		_, err := w.table.Read(t.Context(), table.ReadOptions{AsOf: asOf})
		w.fails(err, model.ReasonUser, words)
	}
}

// withColumns returns an edit that sets the columns.
func withColumns(columns string) func(map[string]any) {
	return func(m map[string]any) {
		m["schemas"] = json.RawMessage(`[{"type": "struct", "schema-id": 0, "fields": [` + columns + `]}]`)
	}
}

func TestUnsupportedTablesAreRefused(t *testing.T) {
	for words, edit := range map[string]func(map[string]any){
		"format version 4": func(m map[string]any) { m["format-version"] = 4 },
		"encrypted":        func(m map[string]any) { m["properties"] = map[string]string{"encryption.key-id": "k"} },
		"invalid metadata": func(m map[string]any) { delete(m, "partition-specs") },
		"7 of main":        func(m map[string]any) { m["current-snapshot-id"] = 7 },
		nameMapping:        func(m map[string]any) { m["properties"] = map[string]string{nameMapping: "{"} },
		"unknown transform zorder": func(m map[string]any) {
			m["partition-specs"] = json.RawMessage(
				`[{"spec-id": 0, "fields": [{"source-id": 1, "field-id": 1000, "name": "z", "transform": "zorder"}]}]`)
		},
		"v has the type geometry": withColumns(`{"id": 1, "name": "v", "required": false, "type": "geometry"}`),
		"l.element has the type tensor": withColumns(`{"id": 1, "name": "l", "required": false,
			"type": {"type": "list", "element-id": 2, "element-required": true, "element": "tensor"}}`),
	} {
		t.Run(words, func(t *testing.T) {
			w := newWorld(t)
			w.editMetadata(edit)
			_, err := w.table.Read(t.Context(), table.ReadOptions{})
			w.fails(err, model.ReasonUser, w.other.Name, words)
		})
	}
}

func TestOldMetadataOfVersion1IsCompleted(t *testing.T) {
	w := newWorld(t, "format-version", "1")
	w.other.Append(rows(0, 3, "a"))
	w.other.Append(rows(3, 6, "a"))
	w.editMetadata(func(m map[string]any) {
		m["schema"], m["partition-spec"] = m["schemas"].([]any)[0], []any{}
		for _, key := range []string{"schemas", "partition-specs", "sort-orders", "refs", "last-sequence-number"} {
			delete(m, key)
		}
	})
	w.mustCommit(w.compaction())
	w.has(1, 0)
}

func TestDamagedSnapshotsAreRefused(t *testing.T) {
	w := newWorld(t)
	files := w.other.DataFiles(rows(0, 3, "a"))
	w.other.Commit(files...)
	w.other.Commit(files...)
	_, err := w.table.Read(t.Context(), table.ReadOptions{})
	w.fails(err, model.ReasonUser, "twice", icebergtest.Local(files[0].FilePath()))

	s := w.other.Metadata().CurrentSnapshot()
	manifests, err := s.Manifests(iceio.LocalFS{})
	w.must(err)
	for _, name := range []string{manifests[0].FilePath(), s.ManifestList} {
		content, err := os.ReadFile(icebergtest.Local(name))
		w.must(err)
		w.must(os.WriteFile(icebergtest.Local(name), content[:len(content)-20], 0o666))
		_, err = w.open(w.other.Name).Read(t.Context(), table.ReadOptions{})
		w.fails(err, model.ReasonUser, name)
	}
}

func TestMissingTablesAndViewsAreNamed(t *testing.T) {
	w := newWorld(t)
	_, err := w.open("db.other").Read(t.Context(), table.ReadOptions{})
	w.fails(err, model.ReasonUser, "db.other", w.catalog.URI)
	w.equal("is ErrNoTable", errors.Is(err, table.ErrNoTable), true)
	w.catalog.SetRelay(func(r *http.Request, run execute) answer {
		if r.URL.Path == "/v1/namespaces/db/views/other" {
			return answer{Status: http.StatusOK, Body: map[string]any{"metadata": map[string]any{}}}
		}
		return run()
	})
	_, err = w.open("db.other").Read(t.Context(), table.ReadOptions{})
	w.fails(err, model.ReasonUser, "is a view")
}

func TestDefaultsKeepAllDigits(t *testing.T) {
	for _, c := range []struct {
		kind, json string
		want       table.Value
	}{
		{"long", "9007199254740993", []byte{1, 0, 0, 0, 0, 0, 0x20, 0}},
		{"float", "1.5", []byte{0, 0, 0xc0, 0x3f}},
		{"boolean", "false", []byte{0}},
		{"decimal(9, 2)", `"-1.29"`, []byte{0xff, 0x7f}},
		{"date", `"1969-12-31"`, []byte{0xff, 0xff, 0xff, 0xff}},
		{"time", `"00:00:00.000002"`, []byte{2, 0, 0, 0, 0, 0, 0, 0}},
		{"timestamptz", `"1970-01-01T01:00:00.000003+01:00"`, []byte{3, 0, 0, 0, 0, 0, 0, 0}},
		{"timestamp_ns", `"1970-01-01T00:00:00.000000004"`, []byte{4, 0, 0, 0, 0, 0, 0, 0}},
		{"string", `""`, []byte{}},
		{"string", `"null"`, []byte("null")},
		{"string", `null`, nil},
		{"fixed[2]", `"0AFF"`, []byte{0x0a, 0xff}},
	} {
		kind, _ := parseType(c.kind)
		got, err := parseDefault(json.RawMessage(c.json), kind)
		if err != nil || string(got) != string(c.want) || (got == nil) != (c.want == nil) {
			t.Errorf("%s %s: got %#v, %v, want %#v", c.kind, c.json, got, err, c.want)
		}
	}
}

func TestPropertiesSelectMetricsNamesAndFiles(t *testing.T) {
	w := newWorld(t, "write.metadata.metrics.default", "truncate(4)", "write.metadata.metrics.column.state", "counts",
		nameMapping, `[{"field-id": 2, "names": ["region", "area"]}]`, "write.target-file-size-bytes", "1000",
		"write.parquet.compression-codec", "UNCOMPRESSED", "write.data.path", "s3a://bucket/data/")
	s := w.read(table.ReadOptions{Mode: table.Compact})
	w.equal("metrics", []any{s.Fields[0].Metrics, s.Fields[1].Metrics, s.Fields[2].Metrics},
		"[{true true 0} {true true 4} {true false 0}]")
	w.equal("names", []any{s.ByName, s.Fields[0].Names, s.Fields[1].Names}, "[true [] [region area]]")
	w.equal("files", []any{s.TargetBytes, s.Codec, s.DataDir}, "[1000 none s3://bucket/data]")
}
