package transform_test

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/model"
)

func int32Of(n int64) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }
func int64Of(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

func of(kind table.Kind) table.Type { return table.Type{Kind: kind} }

func decimalType(precision int) table.Type {
	return table.Type{Kind: table.Decimal, Precision: precision, Scale: 2}
}

// newSpec returns a spec with the field f, and the width of the values of its source.
func newSpec(t *testing.T, typ table.Type, name string) (transform.Spec, int, error) {
	t.Helper()
	sc, err := tableschema.Job([]table.Field{{Name: "c", Type: typ}})
	if err != nil {
		t.Fatal(err)
	}
	spec, err := transform.NewSpec(&model.Partitioning{PartitionBy: []string{"f"},
		Fields: []model.PartitionField{{Source: []string{"c"}, Transform: name}}}, sc)
	return spec, vector.Width(sc.Column(0)), err
}

// partition returns the result of a transform and its path, which must give the result back.
func partition(t *testing.T, spec transform.Spec, v []byte) (result []byte, path string) {
	t.Helper()
	result, _, err := spec[0].Apply(nil, v)
	if err == nil {
		path, err = spec[0].Part(result)
	}
	if err != nil {
		t.Fatal(err)
	}
	back, err := spec.Values(path)
	if err != nil || back[0] == nil || !bytes.Equal(back[0], result) {
		t.Fatalf("%q gives %x and %v, want %x", path, back, err, result)
	}
	return result, path
}

// TestBucketsHaveTheHashesOfTheSpecification has the examples of its Appendix B.
func TestBucketsHaveTheHashesOfTheSpecification(t *testing.T) {
	stamp := time.Date(2017, 11, 16, 22, 31, 8, 0, time.UTC)
	uuid := []byte("\xf7\x9c\x3e\x09\x67\x7c\x4b\xbd\xa4\x79\x3f\x34\x9c\xb7\x85\xe7")
	for _, c := range []struct {
		typ   table.Type
		value []byte
		hash  int64
	}{
		{of(table.Int), int32Of(34), 2017239379},
		{of(table.Long), int64Of(34), 2017239379},
		{decimalType(9), int32Of(1420), -500754589},
		{decimalType(18), int64Of(1420), -500754589},
		{decimalType(38), append(make([]byte, 14), 0x05, 0x8c), -500754589},
		{of(table.Date), int32Of(17486), -653330422},
		{of(table.Time), int64Of(81068_000_000), -662762989},
		{of(table.Timestamp), int64Of(stamp.UnixMicro()), -2047944441},
		{of(table.TimestampTZ), int64Of(stamp.UnixMicro() + 1), -1207196810},
		{of(table.TimestampNS), int64Of(stamp.UnixNano() + 1001), -1207196810},
		{of(table.String), []byte("iceberg"), 1210000089},
		{of(table.UUID), uuid, 1488055340},
		{table.Type{Kind: table.Fixed, Length: 4}, []byte{0, 1, 2, 3}, -188683207},
		{of(table.Binary), []byte{0, 1, 2, 3}, -188683207},
	} {
		spec, _, err := newSpec(t, c.typ, "bucket[2147483647]")
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := partition(t, spec, c.value); !bytes.Equal(got, int32Of(c.hash&math.MaxInt32)) {
			t.Errorf("%v: bucket %x, want that of the hash %d", c.typ, got, c.hash)
		}
	}
}

func TestPathsShowTheResults(t *testing.T) {
	for _, c := range []struct {
		typ       table.Type
		transform string
		value     []byte
		path      string
	}{
		{of(table.Int), "truncate[10]", int32Of(-1), "f=-10"},
		{of(table.Long), "truncate[10]", int64Of(19), "f=10"},
		{decimalType(9), "truncate[50]", int32Of(1065), "f=10.50"},
		{decimalType(20), "truncate[50]", bytes.Repeat([]byte{0xff}, 9), "f=-0.50"},
		{of(table.String), "truncate[2]", []byte("é€x"), "f=é€"},
		{of(table.Binary), "truncate[2]", []byte("é€x"), "f=c3a9"},
		{of(table.Timestamp), "year", int64Of(-1), "f=1969"},
		{of(table.Timestamp), "month", int64Of(-1), "f=1969-12"},
		{of(table.TimestampNS), "day", int64Of(-1), "f=1969-12-31"},
		{of(table.TimestampTZ), "hour", int64Of(-1), "f=1969-12-31-23"},
		{of(table.Date), "month", int32Of(31), "f=1970-02"},
		{of(table.Timestamp), "identity", int64Of(math.MinInt64), "f=-290308-12-21T19%3A59%3A05.224192"},
		{of(table.Boolean), "identity", []byte{1}, "f=true"},
		{of(table.Double), "identity", int64Of(math.MinInt64), "f=-0"},
		{of(table.Float), "identity", int32Of(0x7fc00000), "f=NaN"},
		{of(table.String), "identity", []byte{}, "f="},
		{of(table.String), "identity", []byte("a/b%2F\x00"), "f=a%2Fb%252F%00"},
		{of(table.String), "identity", []byte("__HIVE_DEFAULT_PARTITION__"), "f=%5F_HIVE_DEFAULT_PARTITION__"},
	} {
		spec, _, err := newSpec(t, c.typ, c.transform)
		if err != nil {
			t.Fatal(err)
		}
		if _, got := partition(t, spec, c.value); got != c.path {
			t.Errorf("%s of %x as %v is %q, want %q", c.transform, c.value, c.typ, got, c.path)
		}
	}
}

func TestPathsOfRandomValuesLoseNothing(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	types := []table.Type{decimalType(9), decimalType(18), decimalType(38), of(table.Int), of(table.Long), of(table.Float),
		of(table.Double), of(table.Date), of(table.Time), of(table.Timestamp), of(table.TimestampTZNS), of(table.String),
		of(table.UUID), of(table.Binary)}
	for _, typ := range types {
		for _, name := range []string{"identity", "bucket[7]", "year", "month", "day", "hour"} {
			spec, width, err := newSpec(t, typ, name)
			if err != nil {
				continue // TestUnknownTransformsAreRefused has these
			}
			for range 300 {
				v := make([]byte, max(width, r.IntN(4)))
				for i := range v {
					v[i] = byte(r.Uint32())
				}
				if typ.Kind == table.Float || typ.Kind == table.Double {
					v[width-1] &^= 1 // no NaN
				}
				partition(t, spec, v)
			}
		}
	}
}

func TestUnknownTransformsAreRefused(t *testing.T) {
	for name, typ := range map[string]table.Type{
		"zorder": of(table.Int), "bucket": of(table.Int), "bucket[0]": of(table.Int), "bucket[4": of(table.Int),
		"day[2]": of(table.Date), "bucket[4]": of(table.Double), "truncate[4]": of(table.Date), "hour": of(table.Date),
		"day": of(table.Long),
	} {
		if _, _, err := newSpec(t, typ, name); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s of %v: %v, want an error that names the transform", name, typ, err)
		}
	}
}

func TestValuesWithoutAPartitionAreRefused(t *testing.T) {
	spec, _, err := newSpec(t, decimalType(4), "truncate[50]")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := spec[0].Apply(nil, int32Of(-9999)); err == nil || !strings.Contains(err.Error(), "-99.99") {
		t.Errorf("%v, want an error that names the value", err)
	}
	if spec, _, err = newSpec(t, of(table.String), "identity"); err != nil {
		t.Fatal(err)
	}
	if _, err := spec[0].Part(bytes.Repeat([]byte("x"), 9000)); err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("%v, want an error that names the limit", err)
	}
}
