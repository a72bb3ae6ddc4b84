package runner_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

const boundLength = 16

// tableFields are the columns of a table whose files have other names.
var tableFields = func() (fields []table.Field) {
	for i, c := range []struct {
		name string
		kind table.Kind
	}{{"id", table.Long}, {"rank", table.Int}, {"score", table.Double}, {"text", table.String}, {"kind", table.String}} {
		fields = append(fields, table.Field{ID: 10 + i, Name: c.name, Physical: "col-" + c.name, Required: i == 0,
			Type: table.Type{Kind: c.kind}, Metrics: model.MetricsMode{Counts: true, Bounds: true, Length: boundLength}})
	}
	return fields
}()

// tableRow returns the values of tableFields; nil is null.
func tableRow(r *rand.Rand, id int) [][]byte {
	scores := []float64{math.NaN(), math.Inf(-1), math.Copysign(0, -1), 0, r.NormFloat64(), r.NormFloat64()}
	texts := []string{"", "a", "a\x00", "ab", strings.Repeat("é", 15) + "€€", strings.Repeat("z", 100) + fmt.Sprint(id)}
	kinds := []string{"", "null", "__HIVE_DEFAULT_PARTITION__", "a/b", "A/B", "\x00", strings.Repeat("ü", 300),
		strings.Repeat("ü", 301)}
	row := [][]byte{
		binary.LittleEndian.AppendUint64(nil, uint64(id)),
		binary.LittleEndian.AppendUint32(nil, uint32(r.IntN(7)-3)),
		binary.LittleEndian.AppendUint64(nil, math.Float64bits(scores[r.IntN(len(scores))])),
		append([]byte{}, texts[r.IntN(len(texts))]...),
		append([]byte{}, kinds[r.IntN(len(kinds))]...),
	}
	for i := 1; i < len(row); i++ {
		if r.IntN(6) == 0 {
			row[i] = nil
		}
	}
	return row
}

// tableInput writes files of two row groups each. change may falsify the statistics of a chunk.
func tableInput(t *testing.T, files, groupRows int, change func(*block.Chunk)) (paths []string) {
	t.Helper()
	sc, err := tableschema.Job(tableFields)
	if err != nil {
		t.Fatal(err)
	}
	r, dir := rand.New(rand.NewPCG(3, 4)), t.TempDir()
	for i := range files {
		var content bytes.Buffer
		f, err := sink.NewFile(&content, sc)
		if err != nil {
			t.Fatal(err)
		}
		for g := range 2 {
			if err := f.WriteGroup(tableGroup(t, sc, r, (2*i+g)*groupRows, groupRows, change), int64(groupRows)); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := f.Close(); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, filepath.Join(dir, fmt.Sprint(i, ".parquet")))
		if err := os.WriteFile(paths[i], content.Bytes(), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

func tableGroup(t *testing.T, sc *schema.Schema, r *rand.Rand, first, rows int,
	change func(*block.Chunk)) (chunks []block.Chunk) {
	t.Helper()
	columns := make([][][]byte, sc.NumColumns())
	for id := first; id < first+rows; id++ {
		for leaf, v := range tableRow(r, id) {
			columns[leaf] = append(columns[leaf], v)
		}
	}
	for leaf, values := range columns {
		v := parquettest.Vector(t, sc.Column(leaf), values...)
		c, err := block.EncodeChunk(v.Leaf, block.Options{Codec: page.Snappy, PageBytes: 2000}, nil, v)
		if err != nil {
			t.Fatal(err)
		}
		if change != nil {
			change(&c)
		}
		chunks = append(chunks, c)
	}
	return chunks
}

// tableFile is a file of the output with its entry in the manifest.
type tableFile struct {
	model.StagedFile
	columns []*vector.Vector
}

// runToTable runs the job with a table as its output. It checks that the files have all rows, the names and ids of the
// table, and true metrics.
func (j *job) runToTable(t *testing.T) (files []tableFile) {
	t.Helper()
	var err error
	if j.conf.ToTable, err = tableschema.Writing(tableFields); err != nil {
		t.Fatal(err)
	}
	j.runAll(t)
	ids := map[string]bool{}
	for _, w := range j.writes {
		text, err := os.ReadFile(w.Manifest.Path)
		if err != nil {
			t.Fatal(err)
		}
		for line := range bytes.Lines(text) {
			var f tableFile
			if err := json.Unmarshal(line, &f.StagedFile); err != nil {
				t.Fatal(err)
			}
			_, f.columns = parquettest.Read(t, filepath.Join(j.conf.Out, f.Final))
			for leaf, v := range f.columns {
				if n, want := v.Leaf.SchemaNode(), tableFields[leaf]; n.Name() != want.Physical || int(n.FieldID()) != want.ID {
					t.Errorf("column %s with id %d, want %s with %d", n.Name(), n.FieldID(), want.Physical, want.ID)
				}
				checkMetrics(t, v, f.Table.Columns[leaf])
			}
			for row := range f.columns[0].Rows {
				ids[string(f.columns[0].Values.At(row))] = true
			}
			files = append(files, f)
		}
	}
	if int64(len(ids)) != j.inputRows {
		t.Errorf("%d different rows, want %d", len(ids), j.inputRows)
	}
	return files
}

// checkMetrics expects exact counts, and bounds that are the least and the greatest value unless these are long texts.
func checkMetrics(t *testing.T, v *vector.Vector, got model.LeafMetrics) {
	t.Helper()
	order := page.OrderOf(v.Leaf)
	want := model.LeafMetrics{Values: int64(v.Rows)}
	var values [][]byte
	for row := range v.Rows {
		switch value, ok := v.Value(row); {
		case !ok:
			want.Nulls++
		case order.IsNaN(value):
			want.NaNs++
		default:
			values = append(values, value)
		}
	}
	if got.Values != want.Values || got.Nulls != want.Nulls || got.NaNs != want.NaNs || got.Bytes == 0 {
		t.Errorf("%s has the metrics %+v, want the counts of %+v", v.Leaf.Name(), got, want)
	}
	if none := len(values) == 0; (got.Lower == nil) != none || (got.Upper == nil) != none {
		t.Fatalf("%s has the bounds %q and %q for %d values, want bounds if it has any", v.Leaf.Name(), got.Lower,
			got.Upper, len(values))
	}
	if len(values) == 0 {
		return
	}
	least, greatest := slices.MinFunc(values, order.Compare), slices.MaxFunc(values, order.Compare)
	for i, b := range [][2][]byte{{got.Lower, least}, {got.Upper, greatest}} {
		holds := order.Compare(b[0], b[1]) == 0
		if v.Values.Width == 0 && utf8.RuneCount(b[1]) > boundLength {
			holds = bytes.Compare(b[0], b[1]) == 2*i-1 && utf8.Valid(b[0]) && utf8.RuneCount(b[0]) == boundLength
		}
		if !holds {
			t.Errorf("%s has the bound %q, want one for %q", v.Leaf.Name(), b[0], b[1])
		}
	}
}

// eachExecution runs a test staged and fused, with little memory and with much.
func eachExecution(t *testing.T, files []string, p model.Partitioning, test func(*testing.T, *job)) {
	for _, memory := range variants[int64](100_000, 64<<20) {
		for _, execution := range []model.Execution{model.ExecutionFused, model.ExecutionStaged} {
			t.Run(fmt.Sprint(memory, " ", execution), func(t *testing.T) {
				j := newJob(t, files, 2, p)
				j.env.MemoryBytes = memory
				j.conf.PieceRows, j.conf.RowGroupBytes = 100, 3000
				if execution == model.ExecutionFused {
					j.fuse()
				}
				test(t, j)
			})
		}
	}
}

func TestFilesOfATableReportTheirPartition(t *testing.T) {
	for _, maxValues := range []int{0, 3} {
		p := model.Partitioning{Kind: model.PartitionValue, Buckets: 8, MaxValues: maxValues, KeepColumns: true,
			PartitionBy: []string{"kind", "day(id)", "unused"},
			Fields: []model.PartitionField{{Source: []string{"kind"}, Transform: "identity"},
				{Source: []string{"id"}, Transform: "bucket[2]"}, {Source: []string{"id"}, Transform: "void"}}}
		eachExecution(t, tableInput(t, 4, 200, nil), p, func(t *testing.T, j *job) {
			files := j.runToTable(t)
			if len(files) != 18 {
				t.Errorf("%d files, want one for each of 9 kinds and 2 buckets", len(files))
			}
			for _, f := range files {
				checkPartition(t, &j.conf, f)
			}
		})
	}
}

func checkPartition(t *testing.T, conf *model.JobConf, f tableFile) {
	t.Helper()
	sc, _, err := parquet.JobSchema(conf)
	if err != nil {
		t.Fatal(err)
	}
	spec, err := transform.NewSpec(&conf.Partitioning, sc)
	if err != nil {
		t.Fatal(err)
	}
	for i, field := range spec {
		for row := range f.columns[0].Rows {
			want, present := f.columns[field.Leaf].Value(row)
			if present {
				if want, _, err = field.Apply(nil, want); err != nil {
					t.Fatal(err)
				}
			}
			if got := f.Table.Values[i]; !bytes.Equal(got, want) || (got == nil) != (want == nil) {
				t.Fatalf("%s reports %q for field %d, want %q", f.Final, got, i, want)
			}
		}
	}
}

func TestFilesOfATableHaveItsSortOrder(t *testing.T) {
	files := tableInput(t, 4, 200, nil)
	desc, last := model.SortOrder{Descending: true}, model.SortOrder{NullsLast: true}
	both := model.SortOrder{Descending: true, NullsLast: true}
	for _, c := range []struct {
		leaves []int
		orders []model.SortOrder
	}{
		{[]int{0}, []model.SortOrder{desc}}, {[]int{2}, []model.SortOrder{desc}}, {[]int{1}, []model.SortOrder{last}},
		{[]int{3}, []model.SortOrder{both}}, {[]int{1, 3, 0}, []model.SortOrder{both, desc, {}}},
		{[]int{3, 2}, []model.SortOrder{last, both}},
	} {
		p := model.Partitioning{Kind: model.PartitionDirectory, Buckets: 4}
		eachExecution(t, files, p, func(t *testing.T, j *job) {
			var by []string
			for _, leaf := range c.leaves {
				by = append(by, tableFields[leaf].Name)
			}
			j.sortBy(t, by)
			j.conf.SortOrders = c.orders
			for _, f := range j.runToTable(t) {
				for row := 1; row < f.columns[0].Rows; row++ {
					if compareRows(f.columns, c.leaves, c.orders, row-1, row) > 0 {
						t.Fatalf("row %d is below the row before it, want the order %v of %v", row, c.orders, by)
					}
				}
			}
		})
	}
}

func compareRows(columns []*vector.Vector, leaves []int, orders []model.SortOrder, i, k int) int {
	for n, leaf := range leaves {
		a, hasA := columns[leaf].Value(i)
		b, hasB := columns[leaf].Value(k)
		switch {
		case hasA != hasB && hasA == orders[n].NullsLast:
			return -1
		case hasA != hasB:
			return 1
		case orders[n].Descending:
			a, b = b, a
		}
		if hasA && page.OrderOf(columns[leaf].Leaf).Compare(a, b) != 0 {
			return page.OrderOf(columns[leaf].Leaf).Compare(a, b)
		}
	}
	return 0
}

func TestMetricsOfCopiedRowGroupsComeFromTheValues(t *testing.T) {
	for name, change := range map[string]func(*block.Chunk){
		"true statistics": nil,
		"wrong bounds": func(c *block.Chunk) {
			c.Max = c.Min
			for i := range c.Pages {
				c.Pages[i].Max = c.Pages[i].Min
			}
		},
		"no nulls": func(c *block.Chunk) {
			c.Nulls = 0
			for i := range c.Pages {
				c.Pages[i].Nulls = 0
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := model.Partitioning{Kind: model.PartitionNone}
			eachExecution(t, tableInput(t, 2, 600, change), p, func(t *testing.T, j *job) {
				j.conf.Verbatim = true
				j.conf.RowGroupBytes = j.splits[0].Chunks[0].Bytes / 2
				for _, f := range j.runToTable(t) {
					if len(f.Table.Splits) < 2 || f.Table.Splits[0] != 4 || !slices.IsSorted(f.Table.Splits) {
						t.Errorf("row groups at %v, want several ascending offsets from 4 on", f.Table.Splits)
					}
				}
				if hashed := j.hash().Rows; hashed != 0 {
					t.Errorf("%d rows were hashed, want all row groups copied", hashed)
				}
			})
		})
	}
}
