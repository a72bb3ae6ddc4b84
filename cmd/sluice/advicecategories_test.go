package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// cities writes a file whose column city has 60 categories of its own, with an index of 8 bits. Its ending
// selects Parquet or Arrow.
func (s *scene) cities(path string) {
	kind := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String}
	b := array.NewRecordBuilder(memory.DefaultAllocator,
		arrow.NewSchema([]arrow.Field{{Name: "city", Type: kind, Nullable: true}}, nil))
	defer b.Release()
	for i := range 60 {
		s.check(b.Field(0).AppendValueFromString(fmt.Sprint(path, i)))
	}
	rows := b.NewRecordBatch()
	defer rows.Release()
	s.check(os.MkdirAll(filepath.Dir(path), 0o755))
	f, err := os.Create(path)
	s.check(err)
	if filepath.Ext(path) == ".arrow" {
		w, err := ipc.NewFileWriter(f, ipc.WithSchema(rows.Schema()))
		s.check(err)
		s.check(errors.Join(w.Write(rows), w.Close(), f.Close()))
		return
	}
	w, err := pqarrow.NewFileWriter(rows.Schema(), f, nil, pqarrow.NewArrowWriterProperties(pqarrow.WithStoreSchema()))
	s.check(err)
	s.check(w.Write(rows))
	s.check(w.Close())
}

// wantCities checks the number of cities in mart, and that the index of every file holds them.
func (s *scene) wantCities(want int) {
	s.Helper()
	s.wantRows("SELECT count(*), count(DISTINCT city) FROM "+s.table("mart"), fmt.Sprint(want, "|", want))
	for _, path := range s.files("mart") {
		f, err := parquet.Open(vfs.OS, path)
		s.check(err)
		if got := filemeta.Categories(f.Schema(), f.KeyValue()); len(got) != 1 || got[0].Limit > 0 {
			s.Errorf("%s has the categories %+v, want an index of 32 bits", path, got)
		}
		s.check(f.Close())
	}
}

var _ = addAdvice(
	advice{"categories of other partitions", "in the partitions that are not selected", func(s *scene) {
		for _, path := range []string{"day=1/0", "day=2/0", "day=2/1", "day=2/2"} {
			s.cities("mart/" + path + ".parquet")
		}
		s.told("compact mart --where day=2").follow()
		s.wantCities(240)
		s.wantNumFiles("mart", 2)
	}},
	advice{"categories of a query", "which makes the index wider", func(s *scene) {
		s.cities("mart/part-0.parquet")
		s.parquet("new.parquet", "SELECT i FROM range(200) t(i)")
		job := `query "SELECT 'city ' || i AS city FROM t" --input t=new.parquet --out mart --mode append`
		s.told(job).follow()
		s.must(job)
		s.wantCities(260)
	}},
	advice{"categories without rewrites", "`, and then this job again", func(s *scene) {
		s.cities("mart/part-0.parquet")
		s.parquet("new.parquet", "SELECT 'city ' || i AS city FROM range(200) t(i)")
		job := "repartition new.parquet --out mart --mode append --no-shuffle --no-fsync"
		s.told(job).follow()
		s.must(job)
		s.wantCities(260)
	}},
)
