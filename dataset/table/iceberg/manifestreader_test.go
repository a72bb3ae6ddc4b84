package iceberg

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	library "github.com/twmb/avro"
	"github.com/twmb/avro/ocf"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/formats/avro"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// header is the metadata of an Avro file.
type header map[string]string

// replace changes the schema by a regular expression.
func (h header) replace(pattern, by string) {
	h["avro.schema"] = regexp.MustCompile(pattern).ReplaceAllString(h["avro.schema"], by)
}

// metadataFiles returns the paths of the manifest list of main and of its manifests.
func (w *world) metadataFiles() (paths []string) {
	list := w.other.Metadata().CurrentSnapshot().ManifestList
	manifests, err := w.table.manifestsOf(w.Context(), &snapshot{ManifestList: list})
	w.must(err)
	for _, m := range manifests {
		paths = append(paths, icebergtest.Local(m.FilePath()))
	}
	return append(paths, icebergtest.Local(list))
}

// editHeaders changes the headers of the metadataFiles, and opens the table again. The records stay the same.
func (w *world) editHeaders(edit func(header)) {
	for _, path := range w.metadataFiles() {
		data, err := os.ReadFile(path)
		w.must(err)
		r, err := ocf.NewReader(bytes.NewReader(data))
		w.must(err)
		h := header{}
		for key, value := range r.Metadata() {
			h[key] = string(value)
		}
		w.must(r.Close())
		edit(h)
		edited := binary.AppendVarint([]byte(avro.Magic), int64(len(h)))
		for key, value := range h {
			edited = append(binary.AppendVarint(edited, int64(len(key))), key...)
			edited = append(binary.AppendVarint(edited, int64(len(value))), value...)
		}
		rest := data[bytes.Index(data, data[len(data)-16:]):]
		w.must(os.WriteFile(path, append(append(edited, 0), rest...), 0o666))
	}
	w.table = w.open(w.other.Name)
}

func TestManifestsOfOtherWritersAreRead(t *testing.T) {
	testpart.Only(t, "gate")
	for name, edit := range map[string]func(header){
		"ClickHouse: no content": func(h header) { delete(h, "content") },
		"Impala: only the keys of Avro": func(h header) {
			for key := range h {
				if !strings.HasPrefix(key, "avro.") {
					delete(h, key)
				}
			}
		},
		"DuckDB: deletes as data, and longs": func(h header) {
			h["content"] = "data"
			h.replace(`"int"`, `"long"`)
		},
		"pyiceberg: a letter in a name": func(h header) { h.replace(`"part"`, `"größe"`) },
		"other names":                   func(h header) { h.replace(`"name": ?"(\w+_\w+|key|value|status|content)"`, `"name":"x$1"`) },
		"no ids":                        func(h header) { h.replace(`"field-id"`, `"other"`) },
		"other ids of partitions":       func(h header) { h.replace(`"field-id": ?1000`, `"field-id":1001`) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.other.PartitionBy(byPart)
			w.other.Append(rows(0, 6, "a"))
			w.other.Delete(0)
			w.other.Upsert(nil, rows(1, 2, ""))
			describe := func() string {
				s := w.read(table.ReadOptions{Mode: table.Compact, StatsOf: []string{"id"}})
				w.equal("delete files", len(s.Deletes), 2)
				return fmt.Sprint(s.Files, s.Deletes)
			}
			want := describe()
			w.editHeaders(edit)
			w.equal("files", describe(), want)
			w.mustCommit(w.writing(table.Append, []byte("p0")))
			w.mustCommit(w.compaction())
			w.has(3, 0)
		})
	}
}

func TestAManifestThatCannotBeTrustedIsRefused(t *testing.T) {
	for words, damage := range map[string]func(w *world){
		"record_count (id 103) is missing": func(w *world) {
			w.editHeaders(func(h header) {
				h.replace(`"record_count"`, `"x"`)
				h.replace(`"field-id": ?103`, `"field-id":99`)
			})
		},
		"no value for the partition field part": func(w *world) {
			w.editHeaders(func(h header) {
				h.replace(`"part"`, `"x"`)
				h.replace(`"field-id": ?1000`, `"field-id":1001`)
			})
		},
		"the manifest list states": func(w *world) {
			w.editHeaders(func(h header) {
				if h["content"] == "deletes" {
					h.replace(`"content"`, `"x"`)
					h.replace(`"field-id": ?134`, `"field-id":99`)
				}
			})
		},
		" bytes": func(w *world) { // cut after the header
			path := w.metadataFiles()[0]
			data, err := os.ReadFile(path)
			w.must(err)
			w.must(os.Truncate(path, int64(bytes.Index(data, data[len(data)-16:])+16)))
		},
	} {
		t.Run(words, func(t *testing.T) {
			w := newWorld(t)
			w.other.PartitionBy(byPart)
			w.other.Append(rows(0, 1, "a"))
			w.other.Delete(0)
			damage(w)
			_, err := w.table.Read(t.Context(), table.ReadOptions{})
			w.fails(err, model.ReasonUser, ".avro cannot be read", words)
		})
	}
}

func TestPartitionValuesGetTheTypeOfTheTable(t *testing.T) {
	const id = "30313233-3435-3637-3839-616263646566"
	for _, c := range []struct {
		schema string
		stored any
		kind   table.Kind
		want   scalar // nil for a refusal
	}{
		{`"long"`, 3, table.Date, int64(3)},
		{`{"type": "long", "logicalType": "timestamp-millis"}`, -3, table.Timestamp, int64(-3000)},
		{`{"type": "long", "logicalType": "local-timestamp-micros"}`, 3, table.TimestampNS, int64(3000)},
		{`{"type": "long", "logicalType": "timestamp-nanos"}`, 3, table.Timestamp, nil},
		{`"string"`, id, table.UUID, []byte("0123456789abcdef")},
		{`"string"`, "3", table.Int, nil},
		{`"int"`, 3, table.String, nil},
	} {
		var file bytes.Buffer
		w, err := ocf.NewWriter(&file, library.MustParse(c.schema))
		if err != nil || w.Encode(c.stored) != nil || w.Close() != nil {
			t.Fatalf("%s is not written: %v", c.schema, err)
		}
		var got scalar
		err = avro.Scan(file.Bytes(), func(v avro.Value) error {
			if converted, ok := partitionValue(v, table.Type{Kind: c.kind}); ok {
				got = converted
			}
			return nil
		})
		if err != nil || fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("%s as %s: got %v and %v, want %v", c.schema, c.kind, got, err, c.want)
		}
	}
}
