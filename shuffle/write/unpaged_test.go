package write

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/pages"
)

// printedFile is the result of a job that writes one file of text.
type printedFile struct {
	text  []byte
	hash  model.ContentHash
	paged int64 // rows that went through the page store
}

// pageCounter counts the rows that go through the page store.
type pageCounter struct {
	destination
	m    *mapper
	rows *int64
}

// counted adds the rows that the page store drops during a step.
func (c pageCounter) counted(ctx context.Context, step func(context.Context) error) error {
	held := c.m.pages.Partition(0)
	*c.rows += held.Rows()
	err := step(ctx)
	*c.rows -= held.Rows()
	return err
}

func (c pageCounter) freeMemory(ctx context.Context) error {
	return c.counted(ctx, c.destination.freeMemory)
}

func (c pageCounter) finish(ctx context.Context) error { return c.counted(ctx, c.destination.finish) }

// pagedSize is a target size with which all rows go through pages.
const pagedSize = model.SingleFileSize - 1

func printFile(t *testing.T, c Config, format model.Format, target model.Size) (f printedFile, err error) {
	t.Helper()
	c.Dir, c.Conf.StagingDir = t.TempDir(), t.TempDir()
	c.Conf.Partitioning = model.Partitioning{Kind: model.PartitionNone}
	c.Conf.Format, c.Conf.Compression = format, "none"
	c.Conf.TargetFileBytes, c.Conf.Spec.NoFsync = int64(target), true
	a, err := newAttempt(c, pages.Fused)
	if err != nil {
		t.Fatal(err)
	}
	d, err := newFused(a)
	if err != nil {
		t.Fatal(err)
	}
	m, err := newMapper(a, d)
	if err != nil {
		t.Fatal(err)
	}
	if err := m.run(t.Context(), pageCounter{d, m, &f.paged}); err != nil {
		return f, err
	}
	out, err := d.w.Close()
	names, _ := filepath.Glob(filepath.Join(c.Conf.StagingDir, "*-[0-9].tmp"))
	if err != nil || len(names) != 1 || out.Rows != m.inRows {
		t.Fatalf("%d files with %d of %d rows: %v", len(names), out.Rows, m.inRows, err)
	}
	f.hash = m.hash.Sum()
	f.text, err = os.ReadFile(names[0])
	return f, err
}

// Row groups have several batches and cross the ends of runs.
func TestASingleTextFileNeedsNoPages(t *testing.T) {
	const rows = 3000
	j := landing(t, rows, 3, 3)
	j.BatchRows, j.RunRows = 130, 700
	run := func(format model.Format, threads int, target model.Size) printedFile {
		j.Threads = threads
		c, err := j.config()
		if err != nil {
			t.Fatal(err)
		}
		f, err := printFile(t, c, format, target)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	for _, format := range []model.Format{model.FormatCSV, model.FormatNDJSON} {
		want := run(format, 2, pagedSize)
		if want.paged != rows {
			t.Errorf("%s: %d rows were in pages for a file that can reach its size", format, want.paged)
		}
		for threads, paged := range map[int]int64{1: 0, 2: 0, manyThreads - 1: 0, manyThreads: rows} {
			got := run(format, threads, model.SingleFileSize)
			same := bytes.Equal(got.text, want.text)
			if !same || !reflect.DeepEqual(got.hash, want.hash) || got.paged != paged {
				t.Errorf("%s, %d threads: same text %t, hash %v instead of %v, %d rows in pages",
					format, threads, same, got.hash, want.hash, got.paged)
			}
		}
	}
}

// changing is a stream whose batches can be changed.
type changing struct {
	*stream
	rowsOf func(batch int) int
	spoilt int // the batch whose first text is not UTF-8, from 1
}

func (s changing) Load(ctx context.Context, want input.Want) ([]*input.RowGroup, error) {
	s.rows = s.rowsOf(s.loaded)
	groups, err := s.stream.Load(ctx, want)
	if err == nil && s.loaded == s.spoilt {
		groups[0].Leaves.(recordBatch)[1].Values.At(0)[0] = 0xff
	}
	return groups, err
}

func printStream(t *testing.T, s changing, target model.Size) (printedFile, error) {
	t.Helper()
	c := streamConfig(t, s.stream)
	c.Source, c.RunRows = s, 2000
	return printFile(t, c, model.FormatNDJSON, target)
}

func TestPagesContinueAFileThatWasBegunWithoutThem(t *testing.T) {
	const first, last = 4, 3 // batches that are a run each
	for name, middle := range map[string]struct{ batches, rows int }{"tiny": {100, 20}, "large": {1, 40_000}} {
		batches := first + middle.batches + last
		rowsOf := func(batch int) int {
			if batch < first || batch >= batches-last {
				return 2000
			}
			return middle.rows
		}
		want, err := printStream(t, changing{stream: newStream(t, batches, 0), rowsOf: rowsOf}, pagedSize)
		if err != nil {
			t.Fatal(err)
		}
		got, err := printStream(t, changing{stream: newStream(t, batches, 0), rowsOf: rowsOf}, model.SingleFileSize)
		if same := bytes.Equal(got.text, want.text); err != nil || !same || got.paged != want.paged-first*2000 {
			t.Errorf("%s batches: same text %t, %d of %d rows in pages, %v", name, same, got.paged, want.paged, err)
		}
	}
}

func TestAValueThatCannotBePrintedIsNamedWithoutPages(t *testing.T) {
	for _, target := range []model.Size{pagedSize, model.SingleFileSize} {
		s := changing{stream: newStream(t, 5, 0), rowsOf: func(int) int { return 1000 }, spoilt: 4}
		if _, err := printStream(t, s, target); err == nil || !strings.Contains(err.Error(), "row 3001") {
			t.Errorf("target size %s: %v", target, err)
		}
	}
}
