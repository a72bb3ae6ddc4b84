package client

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

func TestBatchesKeepTheirOrderInASingleFile(t *testing.T) {
	dir, o := t.TempDir(), options(t)
	first, second := filepath.Join(dir, "a.parquet"), filepath.Join(dir, "b.csv")
	w, err := NewWriter(schema, JobSpec{Out: first, SingleFile: true, Select: []string{"id"}}, o)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"id"}
	for id := range 5 {
		b := batch(memory.DefaultAllocator, id, 1)
		if err := w.Write(t.Context(), b); err != nil {
			t.Fatal(err)
		}
		b.Release()
		want = append(want, fmt.Sprint(id))
	}
	if _, err := w.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	e, err := Plan(t.Context(), JobSpec{Input: []string{first}, Out: second, SingleFile: true}, false, o)
	if err != nil || e.Out != second || e.FilesOut.Value != 1 {
		t.Errorf("plan: %+v, %v", e, err)
	}
	r, err := Convert(t.Context(), []string{first}, second, o)
	if err != nil || r.Out != second {
		t.Fatalf("%+v, %v", r, err)
	}
	if got, err := os.ReadFile(second); err != nil || string(got) != strings.Join(want, "\n")+"\n" {
		t.Errorf("%q, %v, want the lines %q", got, err, want)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 2 {
		t.Errorf("next to the files: %v, %v", entries, err)
	}
	leftNothing(t, o)
}

func TestALimitAndTheFormatTSV(t *testing.T) {
	dir := t.TempDir()
	in, out := filepath.Join(dir, "in.csv"), filepath.Join(dir, "out")
	if err := os.WriteFile(in, []byte("id,name\n1,a\n2,b\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	spec := JobSpec{Input: []string{in}, Out: out, SingleFile: true, Limit: 1, Format: FormatTSV}
	_, err := Run(t.Context(), spec, options(t))
	if got, _ := os.ReadFile(out); err != nil || string(got) != "id\tname\n1\ta\n" {
		t.Errorf("got %q, %v", got, err)
	}
}
