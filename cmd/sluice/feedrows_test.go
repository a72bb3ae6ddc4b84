package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
)

// This file reads the datasets of TestFeeds with the reader of arrow-go, so that neither Sluice's reader nor the
// description has a part in it.

// feedRows has the values of a dataset by id and column, in the form of feedValue. Nulls are left out. The value of a
// directory is its text.
type feedRows map[string]map[string]string

// readFeedRows reads the files of a dataset that other readers see. It is an error if an id occurs twice, or if a
// column or field has two types.
func readFeedRows(ctx context.Context, dir string) (feedRows, error) {
	rows := feedRows{}
	types := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case path == "." && errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || path == ".":
			return err
		case strings.ContainsAny(e.Name()[:1], "._") && e.IsDir():
			return fs.SkipDir
		case strings.ContainsAny(e.Name()[:1], "._") || e.IsDir():
			return nil
		}
		if err := rows.addFile(ctx, dir, path, types); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return nil
	})
	return rows, err
}

func (rows feedRows) addFile(ctx context.Context, dir, path string, types map[string]string) error {
	b, err := os.ReadFile(filepath.Join(dir, path))
	if err != nil {
		return err
	}
	table, err := pqarrow.ReadTable(ctx, bytes.NewReader(b), nil, pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
	if err != nil {
		return err
	}
	defer table.Release()
	added := make([]map[string]string, table.NumRows())
	for i := range added {
		added[i] = map[string]string{}
		if name, value, ok := strings.Cut(filepath.Dir(path), "="); ok && value != "__HIVE_DEFAULT_PARTITION__" {
			added[i][name] = strconv.Quote(value)
		}
	}
	for k, field := range table.Schema().Fields() {
		if err := addTypes(types, field.Name, field.Type); err != nil {
			return err
		}
		row := 0
		for _, chunk := range table.Column(k).Data().Chunks() {
			for i := range chunk.Len() {
				if v := feedValue(chunk, i); v != "" {
					added[row][field.Name] = v
				}
				row++
			}
		}
	}
	for _, row := range added {
		if rows[row["id"]] != nil {
			return fmt.Errorf("the row with the id %s is there twice", row["id"])
		}
		rows[row["id"]] = row
	}
	return nil
}

// addTypes records the types of the leaves of a column.
func addTypes(types map[string]string, path string, t arrow.DataType) (err error) {
	if nested, ok := t.(arrow.NestedType); ok {
		for _, f := range nested.Fields() {
			err = errors.Join(err, addTypes(types, path+"."+f.Name, f.Type))
		}
		return err
	}
	if other := types[path]; other != "" && other != t.String() {
		return fmt.Errorf("%s is %s, and %s in another file", path, t, other)
	}
	types[path] = t.String()
	return nil
}

// feedValue returns a text that is equal for equal values: 6 and 6.0, a date and its midnight, a struct with a null
// field and one without that field. It is empty for null.
func feedValue(a arrow.Array, i int) string {
	if a.IsNull(i) || a.DataType().ID() == arrow.NULL {
		return ""
	}
	var parts []string
	switch a := a.(type) {
	case *array.String:
		return strconv.Quote(a.Value(i))
	case *array.Float64:
		return numberValue(a.Value(i))
	case *array.Date32:
		return timeValue(a.Value(i).ToTime())
	case *array.Timestamp:
		return timeValue(a.Value(i).ToTime(a.DataType().(*arrow.TimestampType).Unit))
	case *array.List:
		for k, end := a.ValueOffsets(i); k < end; k++ {
			parts = append(parts, feedValue(a.ListValues(), int(k)))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case *array.Struct:
		for k, f := range a.DataType().(*arrow.StructType).Fields() {
			if v := feedValue(a.Field(k), i); v != "" {
				parts = append(parts, fmt.Sprintf("%q:%s", f.Name, v))
			}
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ",") + "}"
	}
	return a.ValueStr(i)
}

func numberValue(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

func timeValue(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.999999999") }

// isPrinted reports whether a value is the text that Sluice prints for another one.
func isPrinted(text, of string) bool {
	return slices.ContainsFunc([]string{of, of + ".0", strings.TrimSuffix(of, "T00:00:00")},
		func(form string) bool { return text == strconv.Quote(form) })
}
