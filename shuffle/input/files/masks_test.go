package files_test

import (
	"hash/crc32"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/input"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/input/inputtest"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// addMasks gives masks to all units of a split, which have some numbers of rows. Of each four units, one loses no row
// and one all. It returns for each row whether it is lost.
func addMasks(t *testing.T, c *files.Config, rows []int64) (lost []bool) {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 2))
	var file []byte
	unit := 0
	for i := range c.Split.Chunks {
		chunk := &c.Split.Chunks[i]
		for range len(chunk.RowGroups) + len(chunk.Ranges) {
			m, bitmap := model.Mask{Rows: rows[unit]}, roaring.New()
			share := []float64{0.1, 0.9, 0, 1}[unit%4]
			for position := range uint32(m.Rows) {
				lost = append(lost, rng.Float64() < share)
				if lost[len(lost)-1] {
					bitmap.Add(position)
					m.Lost++
				}
			}
			if m.Lost > 0 && m.Lost < m.Rows {
				data, err := bitmap.ToBytes()
				if err != nil {
					t.Fatal(err)
				}
				m.Offset, m.Bytes = int64(len(file)), int64(len(data))
				m.CRC = crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))
				file = append(file, data...)
			}
			chunk.Masks = append(chunk.Masks, m)
			unit++
		}
	}
	c.Conf.StagingDir = t.TempDir()
	if err := os.WriteFile(c.Conf.MasksPath(), file, 0o666); err != nil {
		t.Fatal(err)
	}
	return lost
}

// without returns the content without some rows.
func (c content) without(lost []bool) (rest content) {
	rest.Left = c.Left
	for row, isLost := range lost {
		if isLost {
			rest.Left.Filtered++
			continue
		}
		for leaf := range c.Values {
			rest.Values[leaf] = append(rest.Values[leaf], c.Values[leaf][row])
		}
	}
	return rest
}

// countingReads counts the reads of one file.
type countingReads struct {
	vfs.FS
	path  string
	reads *atomic.Int64
}

type countedFile struct {
	vfs.File
	reads *atomic.Int64
}

func (c countingReads) Open(name string) (vfs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil || name != c.path {
		return f, err
	}
	return countedFile{f, c.reads}, nil
}

func (f countedFile) ReadAt(p []byte, off int64) (int, error) {
	f.reads.Add(1)
	return f.File.ReadAt(p, off)
}

func TestMasksCountTheRowsThatMeetTheCondition(t *testing.T) {
	for _, where := range []string{"", "user_id >= '5'"} {
		c := planned(t, model.JobSpec{Input: []string{events(t)}, Where: where})
		all, sizes := readAll(t, c)
		want := all.without(addMasks(t, &c, sizes))
		fsys := countingReads{vfs.OS, c.Conf.MasksPath(), new(atomic.Int64)}
		c.FS = fsys
		if got, _ := readAll(t, c); !reflect.DeepEqual(got, want) || fsys.reads.Load() != 1 {
			t.Errorf("where %q: %d rows, %+v, %q, with %d reads of the masks; want %d rows, %+v, with one", where,
				len(got.Values[0]), got.Left, got.Error, fsys.reads.Load(), len(want.Values[0]), want.Left)
		}
		leaves, _, err := parquet.JobSchema(c.Conf)
		if err != nil {
			t.Fatal(err)
		}
		inputtest.Run(t, leaves, int64(len(want.Values[0])), func(t *testing.T) input.Source { return sourceOf(t, c) })
	}
}

func TestMasksCountTheLiveRowsOfATable(t *testing.T) {
	c := plannedTable(t, model.JobSpec{})
	var rows []int64
	for _, chunk := range c.Split.Chunks {
		live := chunk.Rows
		if v := chunk.Table.Vector; v != nil {
			live -= v.Rows
		}
		rows = append(rows, live)
	}
	read := func() (all content) {
		s := sourceOf(t, c)
		err := loadAll(t, s, func(g *input.RowGroup) {
			r, err := g.Leaves.ReadLeaf(0, nil)
			if err != nil {
				t.Fatal(err)
			}
			for range g.Rows {
				v, err := r.Next(1)
				if err != nil {
					t.Fatal(err)
				}
				all.Values[0] = append(all.Values[0], string(v.Values.At(0)))
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		all.Values[1], all.Left = all.Values[0], s.LeftOut()
		return all
	}
	want := read().without(addMasks(t, &c, rows))
	if got := read(); !reflect.DeepEqual(got, want) {
		t.Errorf("%d rows, %+v; want %d rows, %+v", len(got.Values[0]), got.Left, len(want.Values[0]), want.Left)
	}
}

// TestMasksOfRangesInParts has parts whose first guess of a record is wrong.
func TestMasksOfRangesInParts(t *testing.T) {
	for seed := range uint64(4) {
		spec := misleading(t, rand.New(rand.NewPCG(seed, 0)))
		spec.OnBadRecord = model.BadRecordSkip
		inHead := int64(3)
		if seed%2 == 0 {
			spec.Where, inHead = "id > 0 and id <> 300", 2
		}
		c := planned(t, spec)
		all, _ := readAll(t, c)
		const first = int64(len("id,note\n0,plain\n1,plain\n2,plain\n"))
		chunk := &c.Split.Chunks[0]
		chunk.Ranges = []model.ByteRange{{Length: first}, {Offset: first, Length: chunk.FileSize - first}}
		chunk.Rows = 50 * 100_000 // an estimate of many rows makes the parts small
		want := all.without(addMasks(t, &c, []int64{inHead, int64(len(all.Values[0])) - inHead}))
		for _, c.Threads = range []int{1, 8} {
			if got, sizes := readAll(t, c); !reflect.DeepEqual(got, want) || len(sizes) < 5 {
				t.Errorf("seed %d, %d threads: %d rows in %d row groups, %+v, %q; want %d rows, %+v", seed, c.Threads,
					len(got.Values[0]), len(sizes), got.Left, got.Error, len(want.Values[0]), want.Left)
			}
		}
		chunk.Masks[1] = model.Mask{Rows: chunk.Masks[1].Rows + 1}
		if got, _ := readAll(t, c); !strings.Contains(got.Error, "rows in the range from byte 32") {
			t.Errorf("a range that lacks a row: %q", got.Error)
		}
	}
}

func TestMasksThatDoNotFitFailTheTask(t *testing.T) {
	dir := events(t)
	for want, change := range map[string]func(c *files.Config, first *model.Mask) error{
		"found 999 rows in row group 0, and the task more": func(_ *files.Config, m *model.Mask) error {
			m.Rows--
			return nil
		},
		"found 1001 rows in row group 0, and the task 1000": func(_ *files.Config, m *model.Mask) error {
			m.Rows++
			return nil
		},
		"positions, and the plan": func(_ *files.Config, m *model.Mask) error {
			m.Lost++
			return nil
		},
		"the checksum is wrong": func(_ *files.Config, m *model.Mask) error {
			m.CRC++
			return nil
		},
		"unexpected EOF": func(c *files.Config, _ *model.Mask) error { return os.Truncate(c.Conf.MasksPath(), 10) },
		"no such file":   func(c *files.Config, _ *model.Mask) error { return os.Remove(c.Conf.MasksPath()) },
	} {
		c := planned(t, model.JobSpec{Input: []string{dir}})
		addMasks(t, &c, slices.Repeat([]int64{1000}, 7))
		if err := change(&c, &c.Split.Chunks[0].Masks[0]); err != nil {
			t.Fatal(err)
		}
		got, _ := readAll(t, c)
		if !strings.Contains(got.Error, want) || !strings.Contains(got.Error, c.Split.Chunks[0].Path) {
			t.Errorf("got %q, want the file and %q", got.Error, want)
		}
	}
}
