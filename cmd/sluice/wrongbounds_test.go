package main

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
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

func TestOnlyTheTimesOfATableDropAFileUnread(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "in.csv", "id,ts\n1,2024-03-10T02:30:00Z\n2,2024-03-11T02:30:00Z\n")
	must(t, "repartition", "in.csv", "--format", "delta", "--out", "events")
	files, err := filepath.Glob("events/*.parquet")
	if err != nil || len(files) != 1 {
		t.Fatalf("got the files %q, %v", files, err)
	}
	content, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	footer := len(content) - 8 - int(binary.LittleEndian.Uint32(content[len(content)-8:]))
	copy(content[4:footer], bytes.Repeat([]byte{0xff}, footer))
	writeFile(t, files[0], string(content))
	if r := sluice(t, "delete", "events", "--where", "id > 0"); !strings.Contains(r.stderr, "corrupt page") {
		t.Errorf("got %s%s, want the delete to read the damaged ids", r.stdout, r.stderr)
	}
	if got := must(t, "delete", "events", "--where", "ts < '2025-01-01'"); !strings.Contains(got, "2 removed") {
		t.Errorf("got %s, want both rows removed", got)
	}
}
