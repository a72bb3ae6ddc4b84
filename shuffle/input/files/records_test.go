package files_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats/csv"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/storage/vfs"
)

type withHeads struct {
	vfs.FS
	heads *record.Heads
}

func (w withHeads) Heads() *record.Heads { return w.heads }

func TestAKeptSampleCountsAsRead(t *testing.T) {
	text := []byte("id,square\n")
	for i := range 30_000 {
		text = fmt.Appendf(text, "%d,%d\n", i, i*i)
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.NoCompression)
	_, err := w.Write(text)
	path := filepath.Join(t.TempDir(), "x.csv.gz")
	if err := errors.Join(err, w.Close(), os.WriteFile(path, packed.Bytes(), 0o666)); err != nil {
		t.Fatal(err)
	}
	c := planned(t, model.JobSpec{Input: []string{path}})
	c.FS = withHeads{c.FS, record.NewHeads(1 << 30)}
	src := recordfile.Sampled(c.FS, path, int64(packed.Len()), c.Split.Chunks[0].ModTime)
	if _, err := csv.Infer(t.Context(), []record.Source{src}, csv.Options{}, textinfer.Limits{}); err != nil {
		t.Fatal(err)
	}
	s, err := files.New(c)
	if err != nil {
		t.Fatal(err)
	}
	read := int64(0)
	for err == nil {
		var groups []*input.RowGroup
		groups, err = s.Load(t.Context(), input.Want{})
		for _, g := range groups {
			read += g.Bytes
			g.Release()
		}
	}
	if closing := s.Close(); closing != nil || !errors.Is(err, io.EOF) || read != src.Size {
		t.Errorf("%d of %d bytes: %v, %v", read, src.Size, err, closing)
	}
}
