package description

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/arrowlane"
	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

func schemaOf(t *testing.T, columns string) *schema.Schema {
	t.Helper()
	fields, err := sqltype.ParseColumns(columns)
	if err != nil {
		t.Fatal(err)
	}
	sc, err := arrowlane.ToParquet(fields)
	if err != nil {
		t.Fatal(err)
	}
	return sc
}

func example(t *testing.T) *Description {
	t.Helper()
	d := &Description{
		Format: model.FormatParquet,
		Schema: schemaOf(t, "id BIGINT, note VARCHAR, items STRUCT(sku VARCHAR, price DOUBLE)[], wait BIGINT"),
		Empty:  []bool{false, true, false, true, false},
		Meanings: []arrow.Field{
			{Name: "wait", Type: arrow.FixedWidthTypes.Duration_ms, Nullable: true},
		},
		Partitions: []arrow.Field{{Name: "day", Type: arrow.FixedWidthTypes.Date32}, FieldNamed(nil, "shop")},
		Unstored:   schemaOf(t, "secret VARCHAR"),
		Forms:      model.Forms{Header: model.HeaderYes},
	}
	d.Covered.Add(File{Path: "day=1/a.parquet", Size: 7})
	return d
}

func encoded(t *testing.T, d *Description) []byte {
	t.Helper()
	b, err := d.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestADescriptionIsTheSameAfterDecoding(t *testing.T) {
	want := example(t)
	got, err := Decode(encoded(t, want))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got.Summary(), want.Summary()) || got.Covered != want.Covered ||
		unify.SameColumns(got.Unstored, want.Unstored) != nil {
		t.Errorf("decoded %+v, want %+v", got, want)
	}
}

func TestTheSummaryHasEveryColumnAndField(t *testing.T) {
	s := example(t).Summary()
	fields := []DescribedColumn{{Name: "items.sku", Type: "string"}, {Name: "items.price", Type: NoValueYet}}
	if s.Columns[0].Type != "bigint" || s.Columns[1].Type != NoValueYet ||
		!reflect.DeepEqual(s.Columns[2].Fields, fields) {
		t.Errorf("the columns are %+v, want bigint, one without a value, and the fields %+v", s.Columns, fields)
	}
	want := []DescribedColumn{{Name: "day", Type: "date"}, {Name: "shop", Type: NoValueYet}}
	if !reflect.DeepEqual(s.PartitionColumns, want) {
		t.Errorf("the partition columns are %+v, want %+v", s.PartitionColumns, want)
	}
}

func TestTheDigestIgnoresOnlyTheCoveredFiles(t *testing.T) {
	d := example(t)
	before := Digest(encoded(t, d))
	d.Covered.Add(File{Path: "b", Size: 1})
	if after := Digest(encoded(t, d)); after != before {
		t.Errorf("another file changes the digest from %s to %s", before, after)
	}
	d.Empty[1] = false
	if Digest(encoded(t, d)) == before {
		t.Error("a first value does not change the digest")
	}
}

func TestDamagedBytesAreAnError(t *testing.T) {
	whole := encoded(t, example(t))
	for i := range whole {
		if _, err := Decode(whole[:i]); err == nil || errors.Is(err, ErrNewer) {
			t.Fatalf("the first %d of %d bytes have the error %v, want one of damage", i, len(whole), err)
		}
	}
}

func TestJoinKeepsOtherColumnsOfAFileWithAConflict(t *testing.T) {
	both, conflicts, err := Join(unify.Input{Schema: schemaOf(t, "id BIGINT, v BIGINT")},
		unify.Input{Schema: schemaOf(t, "v VARCHAR, later DOUBLE")})
	if err != nil || len(conflicts) != 1 || conflicts[0].Column != "v" {
		t.Fatalf("the conflicts are %v and the error is %v, want one conflict in v", conflicts, err)
	}
	if err := unify.SameColumns(both.Schema, schemaOf(t, "id BIGINT, v BIGINT, later DOUBLE")); err != nil {
		t.Error(err)
	}
}

func TestCoverageFindsWhatOtherProgramsChange(t *testing.T) {
	var files []File
	var c Coverage
	for i := range 20_000 { // 200 jobs write to 100 partitions
		name := fmt.Sprintf("day=%d/part-0-00000000-0000-0000-0000-%012d.parquet", i%100, i/100)
		files = append(files, File{Path: name, Size: 1000})
		c.Add(files[i])
	}
	foreign := File{Path: "day=7/data_0.parquet", Size: 1000}
	resized := File{Path: files[0].Path, Size: 1001}
	inDay7 := func(f File) bool { return f.Path[:6] == "day=7/" }
	for name, test := range map[string]struct{ listing, unknown []File }{
		"nothing":           {listing: files},
		"an added file":     {append(slices.Clone(files), foreign), []File{foreign}},
		"a changed file":    {append(slices.Clone(files[1:]), resized), []File{resized}},
		"a deleted day":     {listing: slices.DeleteFunc(slices.Clone(files), inDay7)},
		"a deleted job":     {listing: files[100:]},
		"a file in its day": {append(slices.DeleteFunc(slices.Clone(files), inDay7), foreign), []File{foreign}},
	} {
		covered := c.Covers(test.listing)
		for _, f := range test.unknown {
			if covered[slices.Index(test.listing, f)] {
				t.Errorf("%s: %v counts as covered", name, f)
			}
		}
		if n := lists.Count(covered, func(is bool) bool { return !is }); n > 10 {
			t.Errorf("%s: %d files are uncertain, want at most 10", name, n)
		}
	}
}
