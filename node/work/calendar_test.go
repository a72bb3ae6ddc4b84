package work

import (
	"bytes"
	"maps"
	"path"
	"slices"
	"testing"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

const (
	sparkVersion = "org.apache.spark.version"
	// The numbers of the day 0001-01-01.
	julianFirstDay    = -719_164
	gregorianFirstDay = -719_162
)

// putDay writes a Parquet file with one day and some metadata.
func (w *world) putDay(rel string, day int32, pairs map[string]string) {
	w.Helper()
	kv := metadata.NewKeyValueMetadata()
	for key, v := range pairs {
		w.must(kv.Append(key, v))
	}
	leaf, err := schema.NewPrimitiveNodeLogical("day", arrowparquet.Repetitions.Optional, schema.DateLogicalType{},
		arrowparquet.Types.Int32, -1, -1)
	w.must(err)
	root, err := schema.NewGroupNode("schema", arrowparquet.Repetitions.Required, schema.FieldList{leaf}, -1)
	w.must(err)
	var content bytes.Buffer
	out := file.NewParquetWriter(&content, root, file.WithWriteMetadata(kv))
	group, err := out.AppendRowGroupChecked()
	w.must(err)
	column, err := group.NextColumn()
	w.must(err)
	_, err = column.(*file.Int32ColumnChunkWriter).WriteBatch([]int32{day}, []int16{1}, nil)
	w.must(err)
	w.must(out.Close())
	w.put(rel, content.String())
}

// wantMarks requires the number of data files for each version of Spark, which must be all their metadata.
func (w *tableWorld) wantMarks(want map[string]int) {
	w.Helper()
	fsys := w.start(-1).reader()
	files, err := source.Input(w.Context(), fsys, source.Options{Paths: []string{w.out}, Catalog: w.uri})
	w.must(err)
	got := map[string]int{}
	for _, found := range files.Found {
		f, err := parquet.Open(fsys, found.Path)
		w.must(err)
		version := ""
		for _, pair := range f.KeyValue() {
			version = pair.GetValue()
			if pair.Key != sparkVersion {
				w.Errorf("%s has the key %s", path.Base(found.Path), pair.Key)
			}
		}
		got[version]++
		w.must(f.Close())
	}
	if !maps.Equal(got, want) {
		w.Fatalf("the files have the versions %v, want %v", got, want)
	}
}

func TestFilesOfTablesStateTheirCalendar(t *testing.T) {
	testpart.Only(t, "gate")
	inTables(t, func(w *tableWorld) {
		w.putDay("plain/a.parquet", gregorianFirstDay, nil)
		w.putDay("two/a.parquet", julianFirstDay, map[string]string{sparkVersion: "2.4.8"})
		w.putDay("mixed/a.parquet", gregorianFirstDay, map[string]string{sparkVersion: "3.4.0"})
		w.putDay("mixed/b.parquet", julianFirstDay, map[string]string{sparkVersion: "3.5.1",
			"org.apache.spark.legacyDateTime": ""})
		for _, input := range []string{"two", "plain", "mixed"} {
			w.run(w.job(w.of(input, model.ModeAppend), func(s *model.JobSpec) { s.N = 1 }))
		}
		w.wantMarks(map[string]int{"": 1, "3.1.0": 1, "3.5.1": 1})
		w.run(model.JobSpec{Input: []string{w.out}, Out: w.out, Catalog: w.uri, Mode: model.ModeCompact,
			AssumeSafeWriters: true})
		w.wantMarks(map[string]int{"3.5.1": 1})
		w.run(w.job(w.of("", model.ModeOverwrite), func(s *model.JobSpec) { s.Input = []string{w.out} }))
		w.wantMarks(map[string]int{"3.5.1": 1})
		w.has("day", slices.Repeat([]string{`{"day":"0001-01-01"}`}, 4)...)
	})
}
