package embedded

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/dataset/hive"
)

// column is a column of a random table: its type, and a function that returns a value as array.FromJSON reads it.
type column struct {
	arrow.Field
	value func(*rand.Rand) any
}

// drawLeaf draws a type without children: every physical type of Parquet, and every logical type that has its own form.
func drawLeaf(t *rapid.T) (arrow.DataType, func(*rand.Rand) any) {
	number := func(dt arrow.DataType, low, high int64) (arrow.DataType, func(*rand.Rand) any) {
		return dt, func(r *rand.Rand) any { return low + r.Int64N(high-low) }
	}
	stamp := func(dt arrow.DataType, layout string) (arrow.DataType, func(*rand.Rand) any) {
		return dt, func(r *rand.Rand) any { return fmt.Sprintf(layout, 1900+r.IntN(200), 1+r.IntN(12), 1+r.IntN(28)) }
	}
	bytesOf := func(n int) func(*rand.Rand) any {
		return func(r *rand.Rand) any {
			b := make([]byte, n)
			for i := range b {
				b[i] = byte(r.Uint32())
			}
			return b
		}
	}
	text := func(longest int) func(*rand.Rand) any {
		return func(r *rand.Rand) any { return strings.Repeat(string(rune('a'+r.IntN(26))), r.IntN(longest)) }
	}
	switch rapid.IntRange(0, 14).Draw(t, "leaf") {
	case 0:
		return arrow.FixedWidthTypes.Boolean, func(r *rand.Rand) any { return r.IntN(2) == 0 }
	case 1:
		return number(arrow.PrimitiveTypes.Int8, -128, 128)
	case 2:
		return number(arrow.PrimitiveTypes.Int32, -1<<31, 1<<31)
	case 3:
		return number(arrow.PrimitiveTypes.Uint32, 0, 1<<32)
	case 4:
		return number(arrow.PrimitiveTypes.Int64, -1<<50, 1<<50)
	case 5:
		return arrow.PrimitiveTypes.Float32, func(r *rand.Rand) any { return float64(r.IntN(1000)-500) / 8 }
	case 6:
		return arrow.PrimitiveTypes.Float64, func(r *rand.Rand) any { return r.NormFloat64() }
	case 7:
		return arrow.FixedWidthTypes.Float16, func(r *rand.Rand) any { return float64(r.IntN(100)) / 4 }
	case 8:
		digits := rapid.IntRange(1, 38).Draw(t, "digits")
		return &arrow.Decimal128Type{Precision: int32(digits)}, func(r *rand.Rand) any {
			return strings.TrimSuffix("-", strings.Repeat("-", r.IntN(2))) + "1" + strings.Repeat(string(rune('0'+r.IntN(10))),
				r.IntN(digits))
		}
	case 9:
		return stamp(arrow.FixedWidthTypes.Date32, "%d-%02d-%02d")
	case 10:
		return stamp(arrow.FixedWidthTypes.Timestamp_us, "%d-%02d-%02d 10:20:30.000456Z")
	case 11: // arrow-go prints empty values as null if a batch has no others
		return arrow.BinaryTypes.Binary, bytesOf(rapid.IntRange(1, 100).Draw(t, "length"))
	case 12:
		return arrow.BinaryTypes.LargeString, text(rapid.SampledFrom([]int{2, 20, 3000}).Draw(t, "longest"))
	case 13:
		return arrow.BinaryTypes.String, text(rapid.SampledFrom([]int{2, 20, 3000}).Draw(t, "longest"))
	}
	width := rapid.IntRange(1, 4096).Draw(t, "width")
	return &arrow.FixedSizeBinaryType{ByteWidth: width}, bytesOf(width)
}

// deepest is how many levels deep columns are nested at most.
const deepest = 2

// drawType draws a type that is nested at most depth levels deep. Lists of a fixed size are columns of their own and
// contain no lists, because arrow-go writes others wrongly.
func drawType(t *rapid.T, depth int) (arrow.DataType, func(*rand.Rand) any) {
	kinds := []string{"leaf", "leaf", "leaf", "leaf", "list", "large list", "struct", "map", "fixed list"}
	switch depth {
	case 0:
		return drawLeaf(t)
	case deepest:
	default:
		kinds = kinds[:len(kinds)-1]
	}
	kind := rapid.SampledFrom(kinds).Draw(t, "kind")
	switch kind {
	case "leaf":
		return drawLeaf(t)
	case "fixed list":
		depth = 1
	}
	child := drawColumn(t, "item", depth-1)
	list := func(n func(*rand.Rand) int) func(*rand.Rand) any {
		return func(r *rand.Rand) any {
			out := make([]any, n(r))
			for i := range out {
				out[i] = child.value(r)
			}
			return out
		}
	}
	some := func(r *rand.Rand) int { return r.IntN(4) }
	switch kind {
	case "list":
		return arrow.ListOfField(child.Field), list(some)
	case "large list":
		return arrow.LargeListOfField(child.Field), list(some)
	case "fixed list":
		return arrow.FixedSizeListOfField(3, child.Field), list(func(*rand.Rand) int { return 3 })
	case "map":
		child.Name = "value"
		entries := func(r *rand.Rand) any {
			out := make([]any, some(r))
			for i := range out {
				out[i] = map[string]any{"key": fmt.Sprint("k", i), "value": child.value(r)}
			}
			return out
		}
		return arrow.MapOfFields(arrow.Field{Name: "key", Type: arrow.BinaryTypes.String}, child.Field), entries
	}
	other := drawColumn(t, "other", depth-1)
	return arrow.StructOf(child.Field, other.Field), func(r *rand.Rand) any {
		return map[string]any{"item": child.value(r), "other": other.value(r)}
	}
}

// drawColumn draws a column with a share of nulls, and with few or many different values.
func drawColumn(t *rapid.T, name string, depth int) column {
	dt, value := drawType(t, depth)
	nulls := rapid.SampledFrom([]float64{0, 0, 0.1, 0.95}).Draw(t, "nulls")
	if dt.ID() == arrow.FIXED_SIZE_LIST {
		nulls = 0
	}
	distinct := uint64(rapid.SampledFrom([]int{1, 5, 1 << 40}).Draw(t, "distinct"))
	return column{arrow.Field{Name: name, Type: dt, Nullable: nulls > 0 || rapid.Bool().Draw(t, "nullable")},
		func(r *rand.Rand) any {
			if r.Float64() < nulls {
				return nil
			}
			return value(rand.New(rand.NewPCG(r.Uint64N(distinct), 1)))
		}}
}

// drawTable draws the columns of a table. Their first ones are those by which jobs partition.
func drawTable(t *rapid.T) []column {
	columns := []column{
		{arrow.Field{Name: "id", Type: arrow.PrimitiveTypes.Int64}, nil},
		{arrow.Field{Name: "kind", Type: arrow.BinaryTypes.String, Nullable: true}, func(r *rand.Rand) any {
			return []any{nil, "a", "a", "a", "b c", "x/y=%"}[r.IntN(6)]
		}},
		{arrow.Field{Name: "region", Type: arrow.PrimitiveTypes.Int32, Nullable: true}, func(r *rand.Rand) any {
			return []any{nil, 1, 2, -3}[r.IntN(4)]
		}},
	}
	for i := range rapid.IntRange(1, 4).Draw(t, "columns") {
		columns = append(columns, drawColumn(t, fmt.Sprint("c", i), deepest))
	}
	return columns
}

// multiset counts rows by their JSON text.
type multiset map[string]int

// add adds the rows of a batch, without their nulls. more are columns that the batch lacks.
func (m multiset) add(rec arrow.RecordBatch, more map[string]any) error {
	text, err := rec.MarshalJSON()
	if err != nil {
		return err
	}
	dec := json.NewDecoder(strings.NewReader(string(text)))
	dec.UseNumber()
	var rows []map[string]any
	if err := dec.Decode(&rows); err != nil {
		return err
	}
	for _, row := range rows {
		maps.Copy(row, more)
		if err := m.addRow(row); err != nil {
			return err
		}
	}
	return nil
}

// addRow adds one row.
func (m multiset) addRow(row map[string]any) error {
	for name, v := range row {
		switch {
		case v == nil:
			delete(row, name) // some input files lack the column
		case name == "kind" || name == "region":
			row[name] = fmt.Sprint(v) // as in the name of a directory
		}
	}
	line, err := json.Marshal(row) // keys are sorted
	m[string(line)]++
	return err
}

// flat returns the rows with the flat columns that every table has.
func (m multiset) flat(t *rapid.T) multiset {
	out := multiset{}
	for line, n := range m {
		var row struct {
			ID     json.Number `json:"id"`
			Kind   any         `json:"kind"`
			Region any         `json:"region"`
		}
		check(t, json.Unmarshal([]byte(line), &row))
		for range n {
			check(t, out.addRow(map[string]any{"id": row.ID, "kind": row.Kind, "region": row.Region}))
		}
	}
	return out
}

// writeRandom writes rows to a Parquet file, and adds them to want as arrow-go reads them. integers stores short
// decimals as integers. It returns the content of the file without empty pages, which arrow-go cannot always read.
func writeRandom(t *rapid.T, path string, columns []column, first, rows int, integers bool, r *rand.Rand,
	want multiset) []byte {
	values := make([]map[string]any, rows)
	fields := make([]arrow.Field, len(columns))
	for i, c := range columns {
		fields[i] = c.Field
	}
	for i := range values {
		values[i] = map[string]any{"id": first + i}
		for _, c := range columns {
			if c.value != nil {
				values[i][c.Name] = c.value(r)
			}
		}
	}
	text, err := json.Marshal(values)
	check(t, err)
	sc := arrow.NewSchema(fields, nil)
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, sc, strings.NewReader(string(text)))
	check(t, err)
	defer rec.Release()
	f, err := os.Create(path)
	check(t, err)
	version := rapid.SampledFrom([]parquet.DataPageVersion{parquet.DataPageV1, parquet.DataPageV2}).Draw(t, "pages")
	w, err := pqarrow.NewFileWriter(sc, f, parquet.NewWriterProperties(
		parquet.WithDictionaryDefault(rapid.Bool().Draw(t, "dictionaries")), parquet.WithDataPageVersion(version),
		parquet.WithStoreDecimalAsInteger(integers), parquet.WithBatchSize(2),
		parquet.WithDataPageSize(rapid.SampledFrom([]int64{1 << 20, 1}).Draw(t, "page size")),
		parquet.WithCompression(rapid.SampledFrom([]compress.Compression{compress.Codecs.Uncompressed, compress.Codecs.Snappy,
			compress.Codecs.Zstd}).Draw(t, "codec")),
		parquet.WithMaxRowGroupLength(int64(rapid.IntRange(1, 300).Draw(t, "row group"))),
	), pqarrow.NewArrowWriterProperties(pqarrow.WithStoreSchema()))
	check(t, err)
	check(t, w.WriteBuffered(rec))
	check(t, w.Close())
	check(t, readParquetFile(path, func(rec arrow.RecordBatch) error { return want.add(rec, nil) }))
	plain, err := os.ReadFile(path)
	check(t, err)
	if rapid.Bool().Draw(t, "empty pages") {
		addEmptyPages(t, path, r)
	}
	return plain
}

func check(t *rapid.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// readOutput counts the rows in all files below a directory, as arrow-go reads them.
func readOutput(t *rapid.T, dir string) multiset {
	got := multiset{}
	check(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasPrefix(d.Name(), "_") {
			return err
		}
		more := map[string]any{}
		for level := range strings.SplitSeq(filepath.Dir(path), string(filepath.Separator)) {
			if name, value, null, ok := hive.ParseDir(level); ok {
				more[name] = value
				if null {
					more[name] = nil
				}
			}
		}
		see := func(rec arrow.RecordBatch) error { return got.add(rec, more) }
		switch filepath.Ext(path) {
		case ".arrow":
			return readArrowFile(path, see)
		case ".csv", ".ndjson":
			return readTextFile(path, func(row map[string]any) error {
				maps.Copy(row, more)
				return got.addRow(row)
			})
		}
		return readParquetFile(path, see)
	}))
	return got
}

// readTextFile reads a CSV file with a header, or an NDJSON file.
func readTextFile(path string, see func(map[string]any) error) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if filepath.Ext(path) == ".ndjson" {
		dec := json.NewDecoder(strings.NewReader(string(text)))
		dec.UseNumber()
		for dec.More() {
			row := map[string]any{}
			if err := errors.Join(dec.Decode(&row), see(row)); err != nil {
				return err
			}
		}
		return nil
	}
	lines, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil {
		return err
	}
	for _, line := range lines[1:] {
		row := map[string]any{}
		for i, v := range line {
			if v == "" {
				continue
			}
			row[lines[0][i]] = v
			if lines[0][i] == "id" {
				row["id"] = json.Number(v)
			}
		}
		if err := see(row); err != nil {
			return err
		}
	}
	return nil
}

func readArrowFile(path string, see func(arrow.RecordBatch) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	r, err := ipc.NewFileReader(f)
	if err != nil {
		return err
	}
	for i := range r.NumRecords() {
		rec, err := r.RecordBatchAt(i)
		if err != nil {
			return err
		}
		if err := see(rec); err != nil {
			return err
		}
		rec.Release()
	}
	return r.Close()
}

func readParquetFile(path string, see func(arrow.RecordBatch) error) error {
	f, err := file.OpenParquetFile(path, false)
	if err != nil {
		return err
	}
	defer f.Close()
	r, err := pqarrow.NewFileReader(f, pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
	if err != nil {
		return err
	}
	table, err := r.ReadTable(context.Background())
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	defer table.Release()
	batches := array.NewTableReader(table, 0)
	defer batches.Release()
	for batches.Next() {
		if err := see(batches.RecordBatch()); err != nil {
			return err
		}
	}
	return batches.Err()
}
