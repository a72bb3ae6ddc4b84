package runner_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/apache/arrow-go/v18/arrow"
	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func openParquet(t testing.TB, path string) *parquet.File {
	t.Helper()
	f, err := parquet.Open(vfs.OS, path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

// mask makes the job leave out the rows for which lost is true. row counts the rows of each file.
func (j *job) mask(t testing.TB, lost func(group, row int) bool) {
	t.Helper()
	var file []byte
	for s := range j.splits {
		for i := range j.splits[s].Chunks {
			c := &j.splits[s].Chunks[i]
			f, row := openParquet(t, c.Path), 0
			for g := range f.NumRowGroups() {
				m, bitmap := model.Mask{Rows: f.RowGroup(g).Rows}, roaring.New()
				for position := range uint32(m.Rows) {
					if lost(g, row) {
						bitmap.Add(position)
						m.Lost++
					}
					row++
				}
				data, err := bitmap.ToBytes()
				if err != nil {
					t.Fatal(err)
				}
				if m.Lost > 0 && m.Lost < m.Rows {
					m.Offset, m.Bytes = int64(len(file)), int64(len(data))
					m.CRC = crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))
					file = append(file, data...)
				}
				c.Masks = append(c.Masks, m)
			}
		}
	}
	if err := os.WriteFile(j.conf.MasksPath(), file, 0o666); err != nil {
		t.Fatal(err)
	}
}

// newRewrite returns a delete in plain files, with one task.
func newRewrite(t testing.TB, files ...string) *job {
	t.Helper()
	j := newJob(t, files, len(files), model.Partitioning{Kind: model.PartitionFile})
	j.conf.InputSchema, j.conf.Writing = nil, model.Writing{}
	j.conf.Execution, j.conf.Grouped = model.ExecutionFused, true
	j.conf.HashesLost = true
	return j
}

// rewritten returns the path of the file that replaces a plain one.
func (j *job) rewritten(old string) string {
	return filepath.Join(j.conf.Out, model.RewrittenName(filepath.Base(old), testUUID, nil))
}

// storedHash hashes files as the check of a rewrite does.
func (j *job) storedHash(t testing.TB, paths ...string) model.ContentHash {
	t.Helper()
	found := lists.Of(paths, func(path string) parquet.Found { return parquet.Found{Path: path} })
	h, err := verify.HashWritten(t.Context(), vfs.OS, found, &j.conf, j.threads)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// checkEvidence compares the hashes of the only task with those of the old and the new plain files.
func (j *job) checkEvidence(t testing.TB, old ...string) {
	t.Helper()
	w := &j.writes[0]
	before, after := j.storedHash(t, old...), j.storedHash(t, lists.Of(old, j.rewritten)...)
	if after.Rows != w.Hash.Rows || after.RowSum != w.Hash.RowSum || before.RowSum != after.RowSum+w.LostHash.RowSum {
		t.Errorf("the old files have %+v and the new ones %+v; reported: %+v and %+v", before, after, w.Hash, w.LostHash)
	}
	if w.InRows != before.Rows || w.Rows != after.Rows || w.Filtered != w.InRows-w.Rows || w.LostHash.Rows != w.Filtered {
		t.Errorf("the files have %d and %d rows; reported: %+v", before.Rows, after.Rows, w)
	}
}

func groupRows(f *parquet.File) (rows []int64) {
	for g := range f.NumRowGroups() {
		rows = append(rows, f.RowGroup(g).Rows)
	}
	return rows
}

// unevenLoss leaves row group 0 alone, and takes all rows of row group 2.
func unevenLoss(group, row int) bool {
	return group == 2 || (group == 1 && row%7 == 3) || (group == 3 && row%50 != 20)
}

// writeTypes writes five row groups of typesSchema, and the file that is expected after unevenLoss.
func writeTypes(t *testing.T, name string, props ...arrowparquet.WriterProperty) (old, want string) {
	t.Helper()
	const rowsOfGroup = 400
	r := rand.New(rand.NewPCG(1, 1))
	var all, kept []map[string]any
	for id := range 5 * rowsOfGroup {
		all = append(all, typesRow(r, id, 5))
		if !unevenLoss(id/rowsOfGroup, id) {
			kept = append(kept, all[id])
		}
	}
	old, want = filepath.Join(t.TempDir(), name), filepath.Join(t.TempDir(), name)
	writeParquet(t, old, typesSchema, all, rowsOfGroup, props...)
	writeParquet(t, want, typesSchema, kept, rowsOfGroup)
	return old, want
}

func sameContent(t *testing.T, got, want string) {
	t.Helper()
	rows, wanted := map[string]int{}, map[string]int{}
	countRows(t, got, nil, rows)
	countRows(t, want, nil, wanted)
	sameRows(t, rows, wanted)
	if !slices.Equal(ids(t, got), ids(t, want)) {
		t.Errorf("the rows of %s have another order", got)
	}
}

func TestRewriteKeepsOrderLayoutAndSchema(t *testing.T) {
	first, want := writeTypes(t, "a.snappy.parquet", arrowparquet.WithBloomFilterEnabledFor("text", true),
		arrowparquet.WithSortingColumns([]arrowparquet.SortingColumn{{ColumnIdx: 0, NullsFirst: true}}))
	second, _ := writeTypes(t, "b", arrowparquet.WithCompression(compress.Codecs.Zstd),
		arrowparquet.WithDataPageVersion(arrowparquet.DataPageV2))
	third := writeNames(t, "c.parquet", 10, 100, nil)
	var jobs []*job
	for _, threads := range []int{1, 8} {
		j := newRewrite(t, first, second, third)
		j.threads = threads
		j.mask(t, unevenLoss)
		j.runAll(t)
		j.checkEvidence(t, first, second, third)
		jobs = append(jobs, j)
	}
	j := jobs[0]
	sameFiles(t, j.conf.Out, jobs[1].conf.Out)
	for _, path := range []string{first, second} {
		sameContent(t, j.rewritten(path), want)
		old, now := openParquet(t, path), openParquet(t, j.rewritten(path))
		if rows := groupRows(now); !slices.Equal(rows, []int64{400, 343, 8, 400}) {
			t.Errorf("%s has row groups of %v rows", now.Name(), rows)
		}
		oldCodec, codec := parquet.CodecUse{}, parquet.CodecUse{}
		oldCodec.Add(old, "")
		codec.Add(now, "")
		if !old.Schema().Equals(now.Schema()) || !old.KeyValue().Equals(now.KeyValue()) || codec.Most() != oldCodec.Most() {
			t.Errorf("%s has another schema, other metadata or another codec", now.Name())
		}
		if !slices.Equal(old.Sorting(), now.Sorting()) || !slices.Equal(old.BloomLeaves(), now.BloomLeaves()) {
			t.Errorf("%s has the order %v and filters for %v", now.Name(), now.Sorting(), now.BloomLeaves())
		}
	}
	if f := openParquet(t, first); len(f.Sorting()) != 1 || len(f.BloomLeaves()) != 1 {
		t.Error("the first file lacks its order or its filter")
	}
}

// writeNames writes an uncompressed file of people. The names that begin with "zz" have the greatest values.
func writeNames(t *testing.T, name string, groups, rowsOfGroup int, levels arrow.DataType) string {
	t.Helper()
	fields := []arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64}, {Name: "name", Type: arrow.BinaryTypes.String},
		{Name: "notes", Type: arrow.ListOf(arrow.BinaryTypes.String)}}
	if levels != nil {
		fields = append(fields, arrow.Field{Name: "level", Type: levels})
	}
	rows := make([]map[string]any, groups*rowsOfGroup)
	for i := range rows {
		who := fmt.Sprint("person-", i%10)
		if isForgotten(i/rowsOfGroup, i) {
			who = "zz-forgotten"
		}
		rows[i] = map[string]any{"id": i, "name": who, "notes": []any{fmt.Sprint(who, " has written ", i)}}
		if levels != nil {
			rows[i]["level"] = []string{"low", "middle", "high"}[i%3]
		}
	}
	path := filepath.Join(t.TempDir(), name)
	writeParquet(t, path, arrow.NewSchema(fields, nil), rows, rowsOfGroup,
		arrowparquet.WithCompression(compress.Codecs.Uncompressed), arrowparquet.WithPageIndexEnabled(true))
	return path
}

func isForgotten(group, row int) bool { return group%2 == 1 && row%25 == 24 }

// storedPages returns the bodies of the pages of a row group.
func storedPages(t *testing.T, path string, group int) (bodies []byte) {
	t.Helper()
	f := openParquet(t, path)
	for leaf := range f.Schema().NumColumns() {
		how := parquet.Copying{Codec: page.Codec(f.RowGroup(group).Leaves[leaf].Codec), MaxPageBytes: 1 << 20}
		ok, err := new(parquet.LeafReader).Stored(f, group, leaf, how,
			func(p *parquet.StoredPage) error {
				bodies = append(bodies, p.Bytes[len(p.Bytes)-p.Header.Compressed:]...)
				return nil
			})
		if !ok {
			t.Fatalf("%s: the pages of leaf %d cannot be read: %v", path, leaf, err)
		}
	}
	return bodies
}

func TestRewriteLeavesNoTraceAndCopiesTheRest(t *testing.T) {
	old := writeNames(t, "people.parquet", 4, 500, nil)
	for _, hashes := range []bool{true, false} {
		j := newRewrite(t, old)
		j.conf.HashesLost, j.conf.NoHash = hashes, !hashes
		j.mask(t, isForgotten)
		j.runAll(t)
		content, err := os.ReadFile(j.rewritten(old))
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(content, []byte("zz-")) || !bytes.Contains(content, []byte("person-3 has written 503")) {
			t.Error("the new file has a deleted name, or lacks another one")
		}
		for _, group := range []int{0, 2} {
			if !bytes.Equal(storedPages(t, old, group), storedPages(t, j.rewritten(old), group)) {
				t.Errorf("row group %d was encoded again", group)
			}
		}
		if hashes {
			j.checkEvidence(t, old)
		} else if w := j.writes[0]; w.Hash.Rows != 0 || w.Rows != 1960 || w.LostHash.Rows != 0 {
			t.Errorf("%d of %d rows were hashed, want none", w.Hash.Rows, w.Rows)
		}
	}
}

func TestRewriteKeepsTheOrderOfCategories(t *testing.T) {
	for ordered, want := range map[bool]string{true: "[low middle high]", false: "[middle high]"} {
		levels := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String,
			Ordered: ordered}
		old := writeNames(t, "levels.parquet", 1, 30, levels)
		j := newRewrite(t, old)
		j.mask(t, func(_, row int) bool { return row%3 == 0 || row == 1 })
		j.runAll(t)
		j.checkEvidence(t, old)
		entries, _, err := openParquet(t, j.rewritten(old)).DictionaryValues(0, 3, 1<<20)
		if got := fmt.Sprintf("%s", entries); got != want {
			t.Errorf("ordered %t: the categories are %s, want %s: %v", ordered, got, want, err)
		}
	}
}

func TestRewriteWithAnotherCodec(t *testing.T) {
	old, want := writeTypes(t, "a.snappy.parquet")
	j := newRewrite(t, old)
	j.conf.Spec.Compression = "zstd"
	j.splits[0].Chunks[0].RelPath = "id=7/a.snappy.parquet"
	j.mask(t, unevenLoss)
	j.runAll(t)
	name := listFiles(t, j.conf.Out)[0]
	if !strings.HasPrefix(name, "id=7/a."+testUUID) || !strings.HasSuffix(name, ".zstd.parquet") {
		t.Errorf("the new file is %s", name)
	}
	sameContent(t, filepath.Join(j.conf.Out, name), want)
	for _, leaf := range openParquet(t, filepath.Join(j.conf.Out, name)).RowGroup(0).Leaves {
		if leaf.Codec == compress.Codecs.Snappy {
			t.Fatal("a chunk has the old codec")
		}
	}
}

// writeTexts writes two row groups of about 3 MB in some columns of random texts.
func writeTexts(t *testing.T, columns int) string {
	t.Helper()
	fields := []arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64}}
	for c := range columns {
		fields = append(fields, arrow.Field{Name: fmt.Sprint("text", c), Type: arrow.BinaryTypes.String})
	}
	r := rand.New(rand.NewPCG(2, 2))
	rows := make([]map[string]any, 24_000)
	for i := range rows {
		rows[i] = map[string]any{"id": i}
		for _, f := range fields[1:] {
			var text []byte
			for range 16 / columns {
				text = fmt.Appendf(text, "%016x", r.Uint64())
			}
			rows[i][f.Name] = string(text)
		}
	}
	path := filepath.Join(t.TempDir(), "texts.parquet")
	writeParquet(t, path, arrow.NewSchema(fields, nil), rows, len(rows)/2, arrowparquet.WithDictionaryDefault(false),
		arrowparquet.WithDataPageSize(64<<10))
	return path
}

func TestRewriteOfRowGroupsThatExceedTheMemory(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for _, columns := range []int{4, 1} {
		old := writeTexts(t, columns)
		j := newRewrite(t, old)
		j.env.MemoryBytes = 3 << 20
		j.mask(t, func(group, row int) bool { return group == 0 && row%100 == 0 })
		j.runAll(t)
		j.checkEvidence(t, old)
		rows := groupRows(openParquet(t, j.rewritten(old)))
		// Only a chunk that does not fit makes the task divide a row group.
		if kept := slices.Equal(rows, []int64{11_880, 12_000}); kept != (columns > 1) || j.writes[0].Spills == 0 {
			t.Errorf("%d columns: row groups of %v rows after %d spills", columns, rows, j.writes[0].Spills)
		}
		if left := listFiles(t, j.env.ScratchDir); len(left) > 0 || !slices.IsSorted(ids(t, j.rewritten(old))) {
			t.Errorf("%d columns: the rows have another order, or scratch files are left: %v", columns, left)
		}
	}
}

func TestRewriteInATable(t *testing.T) {
	files := tableInput(t, 2, 200, nil)
	j := newJob(t, files, 2, model.Partitioning{Kind: model.PartitionFile})
	j.conf.Execution, j.conf.HashesLost = model.ExecutionFused, true
	fields := slices.Clone(tableFields)
	fields[0].Required = false
	sc, err := tableschema.Job(fields)
	if err != nil {
		t.Fatal(err)
	}
	if j.conf.InputSchema, err = parquet.EncodeSchema(sc, nil); err != nil {
		t.Fatal(err)
	}
	if j.conf.ToTable, err = tableschema.Writing(fields); err != nil {
		t.Fatal(err)
	}
	j.conf.ToTable.Tag = "tag"
	// The first column is the id of the row, which the files lack.
	columns := model.TableColumns{Schema: j.conf.InputSchema}
	for _, f := range tableFields {
		columns.Fields = append(columns.Fields, model.TableField{ID: f.ID, Names: []string{f.Name}})
	}
	columns.Fields[0].Names, columns.Fields[0].Lineage = []string{"_row_id"}, model.LineageRowID
	j.conf.FromTable = &model.TableReading{Format: model.TableIceberg, ByName: true, Columns: columns}
	for i := range files {
		c := &j.splits[0].Chunks[i]
		c.RelPath = fmt.Sprintf("kind=a/%d.parquet", i)
		c.Table = &model.TableFile{Rows: c.Rows, HasRowIDs: true, FirstRowID: 1000}
	}
	j.mask(t, func(group, row int) bool { return group == 0 && row >= 2 })
	res, err := j.runMap(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := os.ReadFile(res.Write.Manifest.Path)
	if err != nil {
		t.Fatal(err)
	}
	var paths []string
	for line := range bytes.Lines(manifest) {
		var f model.StagedFile
		if err := json.Unmarshal(line, &f); err != nil {
			t.Fatal(err)
		}
		id := model.OwnIDs(testUUID, "tag").FindString(f.Final)
		ofNewRows := strings.HasPrefix(id, testUUID+"-tag-0-")
		if id == "" || ofNewRows || !f.Table.Rewritten || f.Table.Partition != "kind=a" || len(f.Table.Splits) != 2 {
			t.Errorf("the file %s has %+v", f.Final, f.Table)
		}
		paths = append(paths, filepath.Join(j.conf.Out, f.Final))
		_, leaves := parquettest.Read(t, paths[len(paths)-1])
		for leaf, v := range leaves {
			checkMetrics(t, v, f.Table.Columns[leaf])
		}
		for row, want := range []uint64{1000, 1001, 1200} {
			if got := binary.LittleEndian.Uint64(leaves[0].Values.At(row)); got != want {
				t.Errorf("row %d has the id %d, want %d", row, got, want)
			}
		}
	}
	w := res.Write
	if h := j.storedHash(t, paths...); h.Rows != 404 || h.RowSum != w.Hash.RowSum || w.LostHash.Rows != 396 {
		t.Errorf("the new files have %+v; reported: %+v and %+v", h, w.Hash, w.LostHash)
	}
}

func TestEveryFaultOfARewriteSurfaces(t *testing.T) {
	for _, cause := range []error{nil, unix.ENOSPC} {
		j := newRewrite(t, writeNames(t, "a.parquet", 3, 50, nil), writeNames(t, "b.parquet", 2, 50, nil))
		j.mask(t, isForgotten)
		j.sweep(t, cause, 1, func() (model.AttemptResult, error) { return j.runMap(t.Context(), 0) })
	}
}

func TestMasksInEveryKindOfTask(t *testing.T) {
	old, kept := writeTypes(t, "a.parquet")
	want := map[string]int{}
	countRows(t, kept, nil, want)
	for _, p := range []model.Partitioning{byValue, {Kind: model.PartitionNone}, {Kind: model.PartitionRoundRobin, N: 1}} {
		for _, fused := range []bool{false, true} {
			j := newJob(t, []string{old}, 1, p)
			j.conf.Verbatim, j.conf.RowGroupBytes = p.Kind == model.PartitionNone, 30_000
			j.mask(t, unevenLoss)
			if fused {
				j.fuse()
			}
			j.runAll(t)
			sameRows(t, countOutput(t, j.conf.Out, nil), want)
			filtered := int64(0)
			for _, m := range j.maps {
				filtered += m.Filtered
			}
			for _, w := range j.writes {
				filtered += w.Filtered
			}
			if filtered != 2000-1151 {
				t.Errorf("%s, fused %t: %d rows were filtered", p, fused, filtered)
			}
		}
	}
}

// BenchmarkRewrite deletes one of a hundred events, and reads the new files back.
func BenchmarkRewrite(b *testing.B) {
	files := eventFiles(b)
	for _, evidence := range []bool{true, false} {
		b.Run(fmt.Sprint("evidence=", evidence), func(b *testing.B) {
			spent := time.Duration(0)
			for range b.N {
				j := newRewrite(b, files...)
				j.conf.HashesLost = evidence
				r := rand.New(rand.NewPCG(1, 1))
				j.mask(b, func(_, _ int) bool { return r.IntN(100) == 0 })
				before := cpuTime(b)
				j.runAll(b)
				if evidence {
					j.storedHash(b, lists.Of(files, j.rewritten)...)
				}
				spent += cpuTime(b) - before
			}
			b.ReportMetric(spent.Seconds()/float64(b.N), "cpu-s/op")
		})
	}
}
