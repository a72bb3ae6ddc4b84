package datafile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// inline returns a vector in the portable format.
func inline(t *testing.T, positions ...uint32) *model.DeletionVector {
	t.Helper()
	bitmap := roaring.BitmapOf(positions...)
	bitmap.RunOptimize()
	data, err := bitmap.ToBytes()
	check(t, err)
	header := []byte{0xd1, 0xd3, 0x39, 0x64, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}
	return &model.DeletionVector{Inline: append(header, data...), Rows: int64(bitmap.GetCardinality())}
}

// inFile moves a vector into a file, after other bytes. change may damage the bytes.
func inFile(t *testing.T, v *model.DeletionVector, change func(b []byte) []byte) *model.DeletionVector {
	t.Helper()
	b := append(binary.BigEndian.AppendUint32([]byte("PFA1"), uint32(len(v.Inline))), v.Inline...)
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(v.Inline))
	path := filepath.Join(t.TempDir(), "vectors")
	check(t, os.WriteFile(path, change(b), 0o666))
	return &model.DeletionVector{Path: path, Offset: 4, Bytes: int64(len(v.Inline)), Rows: v.Rows}
}

func objects(n int, object func(i int) string) string {
	rows := make([]string, n)
	for i := range rows {
		rows[i] = object(i)
	}
	return strings.Join(rows, ",")
}

func TestVectorsCountOverAllRowGroups(t *testing.T) {
	fields := []arrow.Field{column(1, "a", long), column(2, "l", arrow.ListOf(text))}
	row := func(i int) string {
		return fmt.Sprintf(`{"a":%d,"l":[%s]}`, i, objects(i%3, func(int) string { return `"x"` }))
	}
	path := write(t, objects(4*groupRows, row), fields...)
	var deleted []uint32
	var live []string
	for i := range 4 * groupRows {
		if i/groupRows == 1 || (i >= 3*groupRows && i%7 < 3) || i == 0 {
			deleted = append(deleted, uint32(i))
		} else {
			live = append(live, row(i))
		}
	}
	portable := inline(t, deleted...)
	bitmap := portable.Inline[16:]
	native := append(binary.LittleEndian.AppendUint32([]byte{0xd0, 0xd3, 0x39, 0x64, 1, 0, 0, 0}, uint32(len(bitmap))),
		bitmap...)
	for _, v := range []*model.DeletionVector{
		portable, inFile(t, portable, slices.Clone), {Inline: native, Rows: portable.Rows},
	} {
		wantRows(t, iceberg(t, fields...), path, model.TableFile{Vector: v}, strings.Join(live, ","))
	}
}

func TestDamagedVectorsAreErrorsOfDeletes(t *testing.T) {
	path := write(t, `{},{},{}`, column(1, "a", long))
	good := inline(t, 1)
	flip := func(at int) func([]byte) []byte {
		return func(b []byte) []byte {
			b[at] ^= 1
			return b
		}
	}
	for want, v := range map[string]*model.DeletionVector{
		"checksum is wrong":         inFile(t, good, flip(30)),
		"bytes, but the table":      inFile(t, good, flip(7)),
		"not inside the file":       inFile(t, good, func(b []byte) []byte { return b[:len(b)-1] }),
		"no such file":              {Path: path + ".missing", Rows: 1},
		"magic number":              {Inline: good.Inline[1:], Rows: 1},
		"ends too early":            {Inline: good.Inline[:13], Rows: 1},
		"bitmap 0":                  {Inline: good.Inline[:len(good.Inline)-1], Rows: 1},
		"1 rows, but the table":     {Inline: good.Inline, Rows: 2},
		"position 3, but the data ": inline(t, 3),
	} {
		_, err := read(t, iceberg(t, column(1, "a", long)), path, model.TableFile{Vector: v})
		wantDamage(t, err, want)
		if !errors.As(err, new(*DeleteError)) {
			t.Errorf("%v: want a *DeleteError", err)
		}
	}
}

// history is a random table, and a model of its deletes.
type history struct {
	*rand.Rand
	reading *model.TableReading
	files   []File
	rows    [][]modelRow // by file
	keys    [][]modelRow // by equality delete
	byPlace []map[int]bool
}

// modelRow has the fields 1, 2 and 4 in JSON.
type modelRow map[int]string

// historyColumns are those of the history. Field 1 was promoted, and field 2 is dropped.
func historyColumns(first arrow.DataType) []arrow.Field {
	return []arrow.Field{column(1, "n", first), column(2, "s", text), column(3, "g", arrow.StructOf(column(4, "k", text)))}
}

func (h *history) write(t *testing.T, n int, ids ...int) (path string, rows []modelRow) {
	t.Helper()
	pick := func(values ...string) string { return values[h.IntN(len(values))] }
	json := objects(n, func(int) string {
		r := modelRow{1: pick("null", fmt.Sprint(h.IntN(300)-5), fmt.Sprint(h.IntN(300))),
			2: pick("null", `""`, `"a"`, `"ab"`, fmt.Sprintf(`"%0*d"`, h.IntN(90), 1)), 4: pick("null", `""`, `"b"`, `"c"`)}
		rows = append(rows, r)
		if r[4] == "null" && h.IntN(2) == 0 {
			return fmt.Sprintf(`{"n":%s,"s":%s}`, r[1], r[2])
		}
		return fmt.Sprintf(`{"n":%s,"s":%s,"g":{"k":%s}}`, r[1], r[2], r[4])
	})
	all := historyColumns([]arrow.DataType{integer, long}[h.IntN(2)])
	return write(t, json, lists.Of(ids, func(id int) arrow.Field { return all[min(id, 3)-1] })...), rows
}

func newHistory(t *testing.T, seed uint64) *history {
	t.Helper()
	h := &history{Rand: rand.New(rand.NewPCG(seed, 1)), reading: iceberg(t, historyColumns(long)[0])}
	h.reading.Keys = columnsOf(t, historyColumns(long)...)
	for i := range 6 {
		path, rows := h.write(t, 1+h.IntN(3*groupRows), 1, 2, 4)
		h.files = append(h.files, File{Path: path, Table: &model.TableFile{Name: fmt.Sprint("file:/", i),
			Rows: int64(len(rows)), Sequence: h.Int64N(5), Partition: fmt.Sprint(h.IntN(2))}})
		h.rows, h.byPlace = append(h.rows, rows), append(h.byPlace, map[int]bool{})
	}
	for range 6 {
		ids := [][]int{{1}, {2, 1}, {1, 2}, {4, 2, 1}}[h.IntN(4)]
		path, keys := h.write(t, 1+h.IntN(2*groupRows), ids...)
		h.keys = append(h.keys, keys)
		h.reading.Equality = append(h.reading.Equality, model.EqualityDelete{Path: path, Rows: int64(len(keys)), IDs: ids,
			Sequence: h.Int64N(5), Partition: fmt.Sprint(h.IntN(2)), Global: h.IntN(3) == 0})
	}
	h.addPositions(t)
	h.files[0].Table.Vector, h.byPlace[0][0] = inline(t, 0), true
	return h
}

// addPositions adds a delete file that names all data files, and applies to half of them.
func (h *history) addPositions(t *testing.T) {
	t.Helper()
	const each = 20
	path := write(t, objects(each*len(h.files), func(i int) string {
		file, position := i/each, h.IntN(3*groupRows)
		h.byPlace[file][position] = file%2 == 1
		return fmt.Sprintf(`{"file_path":"file:/%d","pos":%d}`, file, position)
	}), column(filePathID, "file_path", text), column(posID, "pos", long))
	for i := 1; i < len(h.files); i += 2 {
		h.files[i].Table.Positions = []model.DeleteFile{{Path: path}}
	}
}

func (h *history) isDeleted(file, position int) bool {
	f, row := h.files[file].Table, h.rows[file][position]
	for i, d := range h.reading.Equality {
		inScope := d.Global || d.Partition == f.Partition
		equal := func(key modelRow) bool {
			return !slices.ContainsFunc(d.IDs, func(id int) bool { return key[id] != row[id] })
		}
		if inScope && d.Sequence > f.Sequence && slices.ContainsFunc(h.keys[i], equal) {
			return true
		}
	}
	return h.byPlace[file][position]
}

func TestDeletesAgreeWithAModelInAnyMemory(t *testing.T) {
	for seed := range uint64(8) {
		h := newHistory(t, seed)
		table, err := New(h.reading)
		check(t, err)
		for _, memory := range []int64{0, 500, 4000} {
			deletes := table.Deletes(h.files, Options{FS: vfs.OS, Threads: 3, MemoryBytes: memory})
			for _, file := range h.Perm(len(h.files)) {
				got, err := deletes.Of(t.Context(), file, h.files[file].Table.Rows)
				check(t, err)
				for position := range h.rows[file] {
					if want := h.isDeleted(file, position); got.Has(int64(position)) != want {
						t.Fatalf("seed %d, memory %d, file %d, row %d %v: want deleted = %v", seed, memory, file, position,
							h.rows[file][position], want)
					}
				}
			}
		}
	}
}

func TestKeysStayWithinTheirMemory(t *testing.T) {
	const numKeys, limit = 20_000, 64 << 10
	var all keyBatch
	for i := range numKeys {
		from := len(all.data)
		all.data = fmt.Appendf(all.data, "%020d", i)
		all.keys = append(all.keys, rowKey{hash: xxh3.Hash(all.data[from:]), from: from, to: len(all.data)})
	}
	s := keySet{hashRange: allHashes, limit: limit, expected: 2 * numKeys}
	found, passes := 0, 0
	for more := true; more; more = s.advance() {
		s.add(&all, 7)
		s.add(&all, 3)
		if used := cap(s.entries) + 8*cap(s.slots); used > limit {
			t.Fatalf("%d bytes are used, want at most %d", used, limit)
		}
		for _, k := range all.keys {
			if rank, ok := s.rank(k.hash, all.bytes(k)); ok && rank == 3 {
				found++
			}
			if _, ok := s.rank(k.hash, []byte("other key, same hash")); ok {
				t.Fatal("another key with the same hash was found, want whole keys to be compared")
			}
		}
		passes++
	}
	if found != numKeys || passes > 18 {
		t.Errorf("%d keys were found in %d passes, want each of %d once, in at most 18", found, passes, numKeys)
	}
}

func TestDamageIsAttributedToTheFilesThatItConcerns(t *testing.T) {
	a, b := column(1, "a", long), column(2, "b", long)
	r := iceberg(t, a, b)
	r.Keys = r.Columns
	keyless := write(t, `{"a":1}`, a)
	r.Equality = []model.EqualityDelete{
		{Path: keyless, Rows: 1, Sequence: 2, Partition: "p", IDs: []int{1, 2}},
		{Path: keyless, Rows: 1, Sequence: 2, Partition: "q", IDs: []int{1}},
	}
	data := write(t, `{"a":1},{"a":2}`, a, b)
	negative := write(t, `{"file_path":"x","pos":-1}`, column(filePathID, "file_path", text), column(posID, "pos", long))
	cases := []struct {
		path     string
		of       model.TableFile
		want     string
		ofDelete bool
	}{
		{data, model.TableFile{Partition: "p", Sequence: 1}, `lacks its key column "b"`, true},
		{data, model.TableFile{Partition: "p", Sequence: 2}, "", false},
		{data, model.TableFile{Partition: "q", Sequence: 1}, "", false},
		{data + ".missing", model.TableFile{Partition: "q", Sequence: 1}, "no such file", false},
		{data, model.TableFile{Name: "x", Positions: []model.DeleteFile{{Path: negative}}}, "negative position", true},
		{data, model.TableFile{Name: "x", Positions: []model.DeleteFile{{Path: data + ".gone"}}}, "no such file", true},
	}
	table, err := New(r)
	check(t, err)
	for _, c := range cases {
		c.of.Rows = 2
		files := []File{{Path: c.path, Table: &c.of}}
		damage, err := table.Damaged(t.Context(), files, Options{FS: vfs.OS})
		check(t, err)
		_, ofTask := table.Deletes(files, Options{FS: vfs.OS}).Of(t.Context(), 0, 2)
		for _, err := range []error{damage[0], ofTask} {
			if c.want == "" {
				check(t, err)
				continue
			}
			wantDamage(t, err, c.want)
			if errors.As(err, new(*DeleteError)) != c.ofDelete {
				t.Errorf("%v: want *DeleteError = %v", err, c.ofDelete)
			}
		}
	}
}

func TestKeysMustBeColumnsOfTheTable(t *testing.T) {
	r := iceberg(t, column(1, "a", long), column(2, "l", arrow.ListOfField(column(3, "element", long))))
	r.Keys = r.Columns
	for _, ids := range [][]int{nil, {1, 9}, {2}, {3}} {
		r.Equality = []model.EqualityDelete{{Path: "/deletes", IDs: ids}}
		if _, err := New(r); err == nil || !strings.Contains(err.Error(), "/deletes cannot be applied") {
			t.Errorf("keys %v: error %v, want a refusal", ids, err)
		}
	}
}
