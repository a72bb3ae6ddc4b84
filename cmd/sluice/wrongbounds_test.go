package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// parquetOfJSON returns a Parquet file with the rows of a JSON array.
func (s *scene) parquetOfJSON(fields []arrow.Field, rows string, writer string, o ...pqarrow.WriterOption) []byte {
	s.Helper()
	sc := arrow.NewSchema(fields, nil)
	batch, _, err := array.RecordFromJSON(memory.DefaultAllocator, sc, strings.NewReader(rows))
	s.check(err)
	defer batch.Release()
	var content bytes.Buffer
	w, err := pqarrow.NewFileWriter(sc, &content, arrowparquet.NewWriterProperties(arrowparquet.WithCreatedBy(writer)),
		pqarrow.NewArrowWriterProperties(o...))
	s.check(err)
	s.check(w.Write(batch))
	s.check(w.Close())
	return content.Bytes()
}

// payments writes the amounts -1, 2 and 3 with a footer that states another minimum.
func (s *scene) payments(path, writer string, least byte) {
	s.Helper()
	content := s.parquetOfJSON([]arrow.Field{{Name: "amount", Type: &arrow.Decimal128Type{Precision: 38}, Nullable: true}},
		`[{"amount": "2"}, {"amount": "-1"}, {"amount": "3"}]`, writer)
	at := bytes.LastIndex(content, bytes.Repeat([]byte{0xff}, 16))
	copy(content[at:], append(make([]byte, 15), least))
	s.write(path, string(content))
}

func TestWrongBoundsChangeNoResult(t *testing.T) {
	testpart.Only(t, "gate")
	duckDB := duckdbtest.Program(t).Path
	for name, c := range map[string]struct {
		writer string
		least  byte
	}{"Polars": {"Polars", 2}, "above the maximum": {"another", 9}} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, "", duckDB)
			s.payments("in/a.parquet", c.writer, c.least)
			s.must("repartition in --where 'amount < 0' --out refunds")
			s.wantData("refunds", "amount DECIMAL(38,0)", "-1")
			s.must("query 'from p where amount < 0' --input p=in --out asked")
			s.wantData("asked", "amount DECIMAL(38,0)", "-1")
			s.must("repartition refunds --out in --mode upsert --unique-by amount")
			s.wantData("in", "amount DECIMAL(38,0)", "-1", "2", "3")

			s.payments("deleted/a.parquet", c.writer, c.least)
			s.must("delete deleted --where 'amount < 0'")
			s.wantData("deleted", "amount DECIMAL(38,0)", "2", "3")
		})
	}
	s := newScene(t, "", duckDB)
	s.payments("in/a.parquet", "an unknown writer", 2)
	s.must("delete in --where 'amount > 0'")
	s.wantData("in", "amount DECIMAL(38,0)", "-1")
}
