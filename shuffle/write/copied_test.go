package write

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	pq "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The leaves of smallFiles.
const (
	splicedLeaf = iota // optional; its values all differ, and have a dictionary
	plainLeaf          // required; its values all differ, and have three PLAIN pages in each file
	sameLeaf           // each file has the same values, once each
	numSmallLeaves
)

const smallFileRows = 900

// smallFiles writes files with arrow-go, and returns a job that compacts them.
func smallFiles(t *testing.T, files int, codec compress.Compression) job {
	t.Helper()
	dir := t.TempDir()
	c := job{Config: Config{
		Resources: resources.Resources{FS: vfs.OS, Dir: filepath.Join(dir, "scratch"), Threads: 2, MemoryBytes: 64 << 20},
		Attempt:   model.AttemptID{Task: model.TaskID{Job: "j"}},
		Conf: model.JobConf{
			Writing: model.Writing{Codec: strings.ToLower(codec.String()), PieceRows: 1 << 20, RowGroupBytes: 8 << 20,
				TargetFileBytes: 64 << 20},
			Partitioning: model.Partitioning{Kind: model.PartitionDirectory, Buckets: 1},
		},
	}}
	text := func(name string, r pq.Repetition) schema.Node { return schema.NewByteArrayNode(name, r, -1) }
	root := schema.MustGroup(schema.NewGroupNode("schema", pq.Repetitions.Required, schema.FieldList{
		text("spliced", pq.Repetitions.Optional), text("plain", pq.Repetitions.Required),
		text("same", pq.Repetitions.Required)}, -1))
	var err error
	if c.Conf.InputSchema, err = parquet.EncodeSchema(schema.NewSchema(root), nil); err != nil {
		t.Fatal(err)
	}
	for i := range files {
		path := filepath.Join(dir, fmt.Sprintf("%d.parquet", i))
		if err := os.WriteFile(path, smallFile(t, root, i, codec), 0o666); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		c.Split.Chunks = append(c.Split.Chunks, model.SplitChunk{Path: path, RelPath: info.Name(), FileSize: info.Size(),
			ModTime: info.ModTime().UnixNano(), Rows: smallFileRows, RowGroups: []int{0}})
		c.Split.Rows += smallFileRows
	}
	return c
}

func smallFile(t *testing.T, root *schema.GroupNode, number int, codec compress.Compression) []byte {
	t.Helper()
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, root, file.WithWriterProps(pq.NewWriterProperties(pq.WithCompression(codec),
		pq.WithCompressionLevel(1), pq.WithDictionaryFor("plain", false), pq.WithBatchSize(smallFileRows/3),
		pq.WithDataPageSize(1<<10))))
	group, err := w.AppendRowGroupChecked()
	if err != nil {
		t.Fatal(err)
	}
	for leaf := range numSmallLeaves {
		rng := rand.New(rand.NewPCG(uint64(leaf), uint64(number)))
		if leaf == sameLeaf {
			rng = rand.New(rand.NewPCG(0, 99))
		}
		var values []pq.ByteArray
		def := make([]int16, smallFileRows)
		for i := range def {
			if leaf != splicedLeaf || i%7 > 0 {
				def[i] = 1
				values = append(values, fmt.Appendf(nil, "https://example.com/a/path/%016x%016x", rng.Uint64(), rng.Uint64()))
			}
		}
		column, err := group.NextColumn()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := column.(*file.ByteArrayColumnChunkWriter).WriteBatch(values, def, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// compact runs a fused job, and compares the rows of its only file with those of the input.
func compact(t *testing.T, c job) (written []byte, out model.WriteOutput) {
	t.Helper()
	c.Conf.StagingDir = t.TempDir()
	c.Buffers = new(memory.Buffers)
	defer c.Buffers.Close()
	out, err := fuseJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	staged, _ := filepath.Glob(filepath.Join(c.Conf.StagingDir, "*-0.tmp"))
	if len(staged) != 1 || out.Hash.Rows != c.Split.Rows || c.Buffers.InUse() != 0 {
		t.Fatalf("files %v, %d hashed rows, %d bytes in use", staged, out.Hash.Rows, c.Buffers.InUse())
	}
	sameSmallRows(t, c, staged[0])
	if written, err = os.ReadFile(staged[0]); err != nil {
		t.Fatal(err)
	}
	return written, out
}

// sameSmallRows compares the rows of a file with those of the input.
func sameSmallRows(t *testing.T, c job, path string) {
	t.Helper()
	_, got := parquettest.Read(t, path)
	for i, chunk := range c.Split.Chunks {
		_, want := parquettest.Read(t, chunk.Path)
		for leaf := range want {
			for row := range smallFileRows {
				a, _ := got[leaf].Value(i*smallFileRows + row)
				if b, _ := want[leaf].Value(row); !bytes.Equal(a, b) {
					t.Fatalf("file %d, leaf %d, row %d: got %q, want %q", i, leaf, row, a, b)
				}
			}
		}
	}
}

// copiedFiles returns, for each leaf, the files whose first page has its compressed bytes in an output.
func copiedFiles(t *testing.T, c job, written []byte) (copied [numSmallLeaves][]int) {
	t.Helper()
	for i, chunk := range c.Split.Chunks {
		content, err := os.ReadFile(chunk.Path)
		if err != nil {
			t.Fatal(err)
		}
		r, err := file.NewParquetReader(bytes.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		for leaf := range copied {
			meta, err := r.MetaData().RowGroup(0).ColumnChunk(leaf)
			if err != nil {
				t.Fatal(err)
			}
			first := content[meta.DataPageOffset():]
			if meta.HasDictionaryPage() {
				first = content[meta.DictionaryPageOffset():]
			}
			h, n, err := page.ParseHeader(first)
			if err != nil {
				t.Fatal(err)
			}
			const frameBytes = 16
			if bytes.Contains(written, first[n+frameBytes:n+h.Compressed-frameBytes]) {
				copied[leaf] = append(copied[leaf], i)
			}
		}
	}
	return copied
}

func TestACompactionCopiesPagesOfValuesThatDoNotRepeat(t *testing.T) {
	testpart.Only(t, "slow")
	for _, codec := range []compress.Compression{compress.Codecs.Snappy, compress.Codecs.Zstd} {
		c := smallFiles(t, 7, codec)
		written, out := compact(t, c)
		copied := copiedFiles(t, c, written)
		// The first files show that a dictionary does not pay, and how well the values compress.
		for _, leaf := range []int{splicedLeaf, plainLeaf} {
			if !slices.Equal(copied[leaf], []int{3, 4, 5, 6}) {
				t.Errorf("%s: leaf %d of the files %v was copied", codec, leaf, copied[leaf])
			}
		}
		r, err := file.NewParquetReader(bytes.NewReader(written))
		if err != nil {
			t.Fatal(err)
		}
		for leaf := range numSmallLeaves {
			meta, err := r.MetaData().RowGroup(0).ColumnChunk(leaf)
			if err != nil || meta.HasDictionaryPage() != (leaf == sameLeaf) {
				t.Errorf("%s: leaf %d has the encodings %v: %v", codec, leaf, meta.Encodings(), err)
			}
		}
		if codec != compress.Codecs.Zstd {
			continue
		}
		c.Conf.Spec.CompressionLevel = 1
		encoded, again := compact(t, c)
		if copied := copiedFiles(t, c, encoded); copied[splicedLeaf] != nil || copied[plainLeaf] != nil {
			t.Errorf("%v were copied, although the job has a level", copied)
		}
		if !reflect.DeepEqual(again.Hash, out.Hash) {
			t.Errorf("the hash is %v with copied pages, and %v without", out.Hash, again.Hash)
		}
	}
}

func TestAJobWithOnePartitionCopiesPages(t *testing.T) {
	testpart.Only(t, "slow")
	for _, p := range []model.Partitioning{{Kind: model.PartitionNone}, {Kind: model.PartitionRoundRobin, N: 1}} {
		c := smallFiles(t, 7, compress.Codecs.Snappy)
		c.Conf.Partitioning = p
		written, _ := compact(t, c)
		if copied := copiedFiles(t, c, written); !slices.Equal(copied[plainLeaf], []int{3, 4, 5, 6}) {
			t.Errorf("%s: the pages of the files %v were copied", p, copied[plainLeaf])
		}
	}
}

func TestCopiedPagesDoNotDependOnRunsAndThreads(t *testing.T) {
	testpart.Only(t, "slow", "race")
	c := smallFiles(t, 12, compress.Codecs.Zstd)
	c.Conf.PieceRows = 5*smallFileRows + 100
	c.BatchRows = 256 // pages have rows of several batches
	want, _ := compact(t, c)
	copied := copiedFiles(t, c, want)
	if !slices.Equal(copied[splicedLeaf], []int{3, 4, 6, 7, 8, 9, 11}) { // the others have a cut
		t.Errorf("the files %v were copied", copied[splicedLeaf])
	}
	for name, change := range map[string]func(*job){
		"one thread":    func(c *job) { c.Threads = 1 },
		"eight threads": func(c *job) { c.Threads = 8 },
		"short runs":    func(c *job) { c.RunRows = smallFileRows + 1 },
		"few files":     func(c *job) { c.RunFiles = 2 },
	} {
		c := c
		change(&c)
		if got, _ := compact(t, c); !bytes.Equal(got, want) {
			t.Errorf("%s: other bytes", name)
		}
	}
	out, err := runJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	n := c.Conf.PieceRows
	for _, rows := range pieces(t, out) {
		if !slices.Equal(rows, []int64{n, n, c.Split.Rows - 2*n}) {
			t.Errorf("the pieces have %v rows, want a cut after every %d", rows, n)
		}
	}
}

// Runs end within row groups, readers release their pages there, and pieces are spilled.
func TestCopiedPagesWithLittleMemory(t *testing.T) {
	testpart.Only(t, "slow", "race")
	c := smallFiles(t, 20, compress.Codecs.Snappy)
	c.RunRows, c.BatchRows = 700, 250
	c.MemoryBytes = 512 << 10
	written, out := compact(t, c)
	if copied := copiedFiles(t, c, written); out.Spills == 0 || len(copied[plainLeaf]) < 10 {
		t.Errorf("%d spills; copied: %v", out.Spills, copied)
	}
}
