package datafile

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

var (
	integer = arrow.PrimitiveTypes.Int32
	long    = arrow.PrimitiveTypes.Int64
	text    = arrow.BinaryTypes.String
)

// noID is the id of a field that has none.
const noID = -1

// groupRows is the number of rows in the row groups of the tests' files.
const groupRows = 50

func column(id int, name string, t arrow.DataType) arrow.Field {
	return arrow.Field{Name: name, Type: t, Nullable: true,
		Metadata: arrow.NewMetadata([]string{"PARQUET:field_id"}, []string{strconv.Itoa(id)})}
}

func required(f arrow.Field) arrow.Field {
	f.Nullable = false
	return f
}

func plainLong(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantDamage requires a failure of ReasonInput that contains a text.
func wantDamage(t *testing.T, err error, part string) {
	t.Helper()
	if !model.IsDamage(err) || !strings.Contains(err.Error(), part) {
		t.Errorf("error %v, want a failure of the input with %q", err, part)
	}
}

// write writes a Parquet file with rows that are JSON objects, separated by commas.
func write(t *testing.T, rows string, fields ...arrow.Field) string {
	t.Helper()
	return writeWith(t, pqarrow.DefaultWriterProps(), nil, rows, fields...)
}

func writeWith(t *testing.T, props pqarrow.ArrowWriterProperties, kv map[string]string, rows string,
	fields ...arrow.Field) string {
	t.Helper()
	meta := arrow.MetadataFrom(kv)
	sc := arrow.NewSchema(fields, &meta)
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, sc, strings.NewReader("["+rows+"]"))
	check(t, err)
	defer rec.Release()
	path := filepath.Join(t.TempDir(), "file.parquet")
	out, err := os.Create(path)
	check(t, err)
	w, err := pqarrow.NewFileWriter(sc, out,
		arrowparquet.NewWriterProperties(arrowparquet.WithMaxRowGroupLength(groupRows)), props)
	check(t, err)
	check(t, errors.Join(w.Write(rec), w.Close()))
	return path
}

// columnsOf describes the columns of a table. Each field has its present name in files.
func columnsOf(t *testing.T, fields ...arrow.Field) model.TableColumns {
	t.Helper()
	sc, err := pqarrow.ToParquet(arrow.NewSchema(fields, nil), nil, pqarrow.DefaultWriterProps())
	check(t, err)
	encoded, err := parquet.EncodeSchema(sc, nil)
	check(t, err)
	return model.TableColumns{Schema: encoded, Fields: fieldsOf(sc.Root())}
}

func fieldsOf(g *schema.GroupNode) (fields []model.TableField) {
	for i := range g.NumFields() {
		n := g.Field(i)
		f := model.TableField{ID: int(n.FieldID()), Names: []string{n.Name()}}
		if inner, ok := n.(*schema.GroupNode); ok {
			f.Fields = fieldsOf(inner)
		}
		if n.RepetitionType() == arrowparquet.Repetitions.Repeated {
			return f.Fields
		}
		fields = append(fields, f)
	}
	return fields
}

func iceberg(t *testing.T, fields ...arrow.Field) *model.TableReading {
	t.Helper()
	return &model.TableReading{Format: model.TableIceberg, ByID: true, Columns: columnsOf(t, fields...)}
}

// read returns the rows of a file as JSON objects, separated by commas.
func read(t *testing.T, r *model.TableReading, path string, of model.TableFile) (rows string, err error) {
	t.Helper()
	table, err := New(r)
	if err != nil {
		return "", err
	}
	deletes := table.Deletes([]File{{Path: path, Table: &of}}, Options{FS: vfs.OS})
	err = withFile(vfs.OS, path, func(stored *parquet.File) error {
		f, err := table.BindAs(stored, &of, table.Schema())
		if err == nil {
			err = deletes.Apply(t.Context(), 0, f)
		}
		if err == nil {
			rows, err = render(t, f, table.Schema())
		}
		return err
	})
	return rows, err
}

func render(t *testing.T, f *unify.File, sc *schema.Schema) (string, error) {
	t.Helper()
	lane, err := arrowlane.New(sc)
	check(t, err)
	var out strings.Builder
	var b batches
	for rg := range f.NumRowGroups() {
		err := b.each(t.Context(), f, rg, func(_ int64, leaves []*vector.Vector) error {
			for i, v := range leaves {
				check(t, v.Check())
				if !v.Like(sc.Column(i)) || (sc.Column(i).MaxDefinitionLevel() == 0 && len(v.Def) > 0) {
					t.Errorf("column %s: want a vector with the form of the table's leaf", sc.Column(i).Path())
				}
			}
			rec, err := lane.Assemble(leaves, memory.DefaultAllocator)
			check(t, err)
			defer rec.Release()
			return array.RecordToJSON(rec, &out)
		})
		if err != nil {
			return "", err
		}
	}
	return strings.ReplaceAll(strings.TrimSpace(out.String()), "\n", ","), nil
}

// wantRows compares the rows of a file. Keys are in alphabetical order.
func wantRows(t *testing.T, r *model.TableReading, path string, of model.TableFile, want string) {
	t.Helper()
	got, err := read(t, r, path, of)
	check(t, err)
	want = strings.NewReplacer("\n", "", "\t", "").Replace(want)
	if got != want {
		t.Errorf("rows\n%s\nwant\n%s", got, want)
	}
}
