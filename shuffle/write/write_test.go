package write

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/gen"
	"github.com/sluice-engine/sluice/shuffle/input/files"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/store"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// job is a Config with the files that it reads.
type job struct {
	Config
	Split    model.Split
	RunFiles int // files.Config.MaxOpen
}

// config returns the Config with a new source.
func (j job) config() (Config, error) {
	source, err := files.New(files.Config{FS: j.FS, Conf: &j.Conf, Split: j.Split, Threads: j.Threads,
		MaxOpen: j.RunFiles, MemoryBytes: j.MemoryBytes, Uncached: j.Uncached})
	c := j.Config
	c.Source, c.Rows = source, j.Split.Rows
	return c, err
}

func runJob(ctx context.Context, j job) (model.MapOutput, error) {
	c, err := j.config()
	if err != nil {
		return model.MapOutput{}, err
	}
	return Run(ctx, c)
}

func fuseJob(ctx context.Context, j job) (model.WriteOutput, error) {
	c, err := j.config()
	if err != nil {
		return model.WriteOutput{}, err
	}
	return Fuse(ctx, c)
}

// landing writes the landing data set and returns a job that maps all of it by type.
func landing(t testing.TB, rows int64, files, types int) job {
	t.Helper()
	dir := t.TempDir()
	if _, err := gen.Events(t.Context(),
		gen.Options{Dir: filepath.Join(dir, "in"), Rows: rows, Files: files, Types: types, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	c := job{Config: Config{
		Resources: resources.Resources{FS: vfs.OS, Dir: filepath.Join(dir, "scratch"), Threads: 2, MemoryBytes: 64 << 20},
		Attempt:   model.AttemptID{Task: model.TaskID{Job: "j"}},
		Conf: model.JobConf{
			Writing:      model.Writing{Codec: "snappy", PieceRows: 10_000},
			Partitioning: model.Partitioning{Kind: model.PartitionValue, PartitionBy: []string{"type"}, Buckets: 64},
		},
	}}
	found, err := parquet.List(t.Context(), vfs.OS, []string{filepath.Join(dir, "in")})
	if err != nil {
		t.Fatal(err)
	}
	for _, found := range found {
		f, err := parquet.Open(vfs.OS, found.Path)
		if err != nil {
			t.Fatal(err)
		}
		chunk := model.SplitChunk{
			Path: found.Path, RelPath: found.RelPath, FileSize: found.Size, ModTime: found.ModTime, Rows: f.NumRows(),
		}
		for g := range f.NumRowGroups() {
			chunk.RowGroups = append(chunk.RowGroups, g)
			chunk.Bytes += f.RowGroup(g).Bytes
		}
		c.Split.Chunks = append(c.Split.Chunks, chunk)
		c.Split.Rows += chunk.Rows
		c.Split.Bytes += chunk.Bytes
		if c.Conf.InputSchema, err = parquet.EncodeSchema(f.Schema(), f.KeyValue()); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// pieces are the rows of every piece of a map output, by partition and in order.
func pieces(t *testing.T, out model.MapOutput) map[model.PartitionKey][]int64 {
	t.Helper()
	all := map[model.PartitionKey][]int64{}
	for _, seg := range out.Segments {
		r, err := store.Open(vfs.OS, seg)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range r.Entries() {
			all[e.Key] = append(all[e.Key], e.Rows)
		}
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func TestCutsDoNotDependOnRuns(t *testing.T) {
	c := landing(t, 20_000, 7, 50)
	c.Conf.PieceRows = 300
	want, err := runJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	wantPieces := pieces(t, want)
	for name, change := range map[string]func(*job){
		"batches": func(c *job) { c.BatchRows = 37 },
		"runs":    func(c *job) { c.RunRows = 1111 },
		"files":   func(c *job) { c.RunFiles = 1 },
	} {
		c := c
		c.Dir = t.TempDir()
		change(&c)
		got, err := runJob(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(pieces(t, got), wantPieces) {
			t.Errorf("%s: other pieces", name)
		}
		if !reflect.DeepEqual(got.Hash, want.Hash) || got.Rows != 20_000 || got.InRows != 20_000 {
			t.Errorf("%s: hash %v of %d rows, want %v", name, got.Hash, got.Rows, want.Hash)
		}
	}
	for key, rows := range wantPieces {
		for i, n := range rows {
			isLast := i == len(rows)-1
			if n > 300 || (!isLast && n != 300) {
				t.Errorf("%s: pieces of %v rows", key, rows)
			}
		}
	}
}

// TestSortedCutsDoNotDependOnMemory has rows that reduce tasks will merge. Attempts of one task may have different
// amounts of memory.
func TestSortedCutsDoNotDependOnMemory(t *testing.T) {
	c := landing(t, 20_000, 7, 5)
	c.RunRows = 5_000
	c.RunFiles = 3
	c.Conf.SortBy = []string{"event_id"}
	want, err := runJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	c.Dir = t.TempDir()
	c.MemoryBytes = 16 * c.MemoryBytes
	got, err := runJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if a, b := pieces(t, want), pieces(t, got); !reflect.DeepEqual(a, b) {
		t.Errorf("pieces of\n%v rows, and with more memory of\n%v", a, b)
	}
}

func TestFilesInNoOrderAreSortedAtOnce(t *testing.T) {
	const many = 2*files.DefaultOpen - 50
	if files.SortedOpen() < many {
		t.Skipf("a process may not open enough files here: a run of %d", files.SortedOpen())
	}
	c := landing(t, 4_000, many, 5)
	c.RunRows = 100
	c.Conf.SortBy = []string{"ts"}
	slices.Reverse(c.Split.Chunks)
	out, err := runJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	for key, rows := range pieces(t, out) {
		if len(rows) != 1 {
			t.Errorf("%s: %d pieces, which have to be merged", key, len(rows))
		}
	}
}

func TestReportAddsUp(t *testing.T) {
	c := landing(t, 10_000, 3, 50)
	var rows, bytes int64
	c.Progress = func(r, b int64) {
		if r < rows || b < bytes {
			t.Errorf("progress decreased from %d, %d to %d, %d", rows, bytes, r, b)
		}
		rows, bytes = r, b
	}
	out, err := runJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	var inBytes, sum int64
	for _, chunk := range c.Split.Chunks {
		inBytes += chunk.Bytes
	}
	for i, b := range out.Buckets {
		sum += b.Rows
		if i > 0 && b.Bucket <= out.Buckets[i-1].Bucket {
			t.Errorf("bucket %d after %d", b.Bucket, out.Buckets[i-1].Bucket)
		}
	}
	if out.Rows != 10_000 || sum != 10_000 || out.InBytes != inBytes || rows != 10_000 || bytes != inBytes ||
		out.Spills != 0 {
		t.Errorf("%d rows, %d in buckets, %d bytes of %d, progress %d and %d, %d spills",
			out.Rows, sum, out.InBytes, inBytes, rows, bytes, out.Spills)
	}
	if out.Values < 40 || out.Values > 50 || len(out.Hot) == 0 {
		t.Errorf("%d values, %d hot", out.Values, len(out.Hot))
	}
}

func TestFullRowGroupsAreWrittenWhileMappingGoesOn(t *testing.T) {
	c := landing(t, 40_000, 8, 50)
	c.RunRows, c.Conf.PieceRows = 5_000, 100
	c.Conf.StagingDir = t.TempDir()
	c.Conf.TargetFileBytes = 400 << 10
	c.Conf.RowGroupBytes = 50 << 10
	c.MemoryBytes = 256 << 20
	var read, early int64
	c.Progress = func(rows, _ int64) { read = rows }
	c.Written = func(rows, _, _ int64) {
		if read < 30_000 {
			early = rows
		}
	}
	c.Threads = 1
	out, err := fuseJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if early < 5_000 || out.Spills != 0 || out.Rows != 40_000 || out.InRows != 40_000 || out.Hash.Rows != 40_000 {
		t.Errorf("%d rows were written early; %+v", early, out)
	}
	if _, err := os.Stat(c.Dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("scratch was used: %v", err)
	}
}

// TestSmallGroupsInsteadOfScratch has too little memory for all rows, and none of their partitions fills a row group.
func TestSmallGroupsInsteadOfScratch(t *testing.T) {
	c := landing(t, 60_000, 8, 5)
	c.RunRows = 5_000
	c.Conf.PieceRows = 1 << 20
	c.MemoryBytes = 12 << 20
	c.Conf.TargetFileBytes, c.Conf.RowGroupBytes = 64<<20, 1<<20
	for _, small := range []bool{false, true} {
		c.SmallGroups = small
		c.Conf.StagingDir = t.TempDir()
		out, err := fuseJob(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if out.Rows != 60_000 || out.Files != out.Values || (out.Spills == 0) != small {
			t.Errorf("small row groups %v: %d rows, %d files of %d values, %d spills", small, out.Rows, out.Files, out.Values,
				out.Spills)
		}
	}
}

// The segments are large enough to be discarded in parts while later buckets are read.
func TestUncachedPartsWriteTheSameBytes(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	c := shuffledParts(t, 150_000, 16)
	c.MemoryBytes = 32 << 20
	var first []byte
	threads := []int{1, 2, 3}
	if testing.Short() { // the race detector needs several
		threads = []int{2}
	}
	for _, c.Threads = range threads {
		c.Uncached = c.Threads != 3
		c.Conf.StagingDir = t.TempDir()
		out, err := fuseJob(t.Context(), c)
		if err != nil || out.Rows != 150_000 || out.Spills == 0 || out.Files != 1 {
			t.Fatalf("%d threads: %d rows, %d spills, %d files: %v", c.Threads, out.Rows, out.Spills, out.Files, err)
		}
		staged, _ := filepath.Glob(filepath.Join(c.Conf.StagingDir, "*-0.tmp"))
		if len(staged) != 1 {
			t.Fatalf("staged files: %v", staged)
		}
		got, err := os.ReadFile(staged[0])
		if first == nil {
			first = got
		}
		if err != nil || !bytes.Equal(got, first) {
			t.Errorf("%d threads write other bytes than one: %v", c.Threads, err)
		}
	}
}

func TestEmptySplitHasNoSegment(t *testing.T) {
	c := landing(t, 10, 1, 50)
	c.Split.Chunks = nil
	out, err := runJob(t.Context(), c)
	if err != nil || len(out.Segments) != 0 || out.Rows != 0 || out.Hash.Rows != 0 {
		t.Errorf("got %+v, %v; want an output without segments and rows", out, err)
	}
}

func TestFailureRemovesSealedSegments(t *testing.T) {
	c := landing(t, 20_000, 4, 50)
	c.MemoryBytes = 1 // a seal after every run
	last := &c.Split.Chunks[3]
	data, err := os.ReadFile(last.Path)
	if err != nil {
		t.Fatal(err)
	}
	copy(data[len(data)/2:], make([]byte, 2000)) // in the middle of a page
	if err := os.WriteFile(last.Path, data, 0o666); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(last.Path, time.Time{}, time.Unix(0, last.ModTime)); err != nil {
		t.Fatal(err)
	}
	_, err = runJob(t.Context(), c)
	var f *model.Failure
	if !errors.As(err, &f) || f.Reason != model.ReasonInput || !strings.Contains(err.Error(), last.Path) {
		t.Errorf("got %v, want an input failure that names %s", err, last.Path)
	}
	err = filepath.WalkDir(c.Dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			t.Errorf("left %s", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestMissingColumnIsNamed(t *testing.T) {
	c := landing(t, 10, 1, 50)
	c.Conf.Partitioning.PartitionBy = []string{"typo"}
	_, err := runJob(context.Background(), c)
	var f *model.Failure
	if !errors.As(err, &f) || f.Reason != model.ReasonUser || !strings.Contains(err.Error(), "type") {
		t.Errorf("got %v, want a user error that names the column type", err)
	}
}

// TestAFileThatChangedFailsByName also checks this if damaged files are left out.
func TestAFileThatChangedFailsByName(t *testing.T) {
	c := landing(t, 2000, 3, 5)
	path := c.Split.Chunks[1].Path
	if err := os.Chtimes(path, time.Time{}, time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	for _, skip := range []bool{false, true} {
		c.Conf.SkipBad = skip
		_, err := runJob(t.Context(), c)
		if err == nil || !strings.Contains(err.Error(), path+" changed while") {
			t.Errorf("skip %v: %v", skip, err)
		}
	}
}

// TestRowGroupsWithoutRowsToTakeAreNotRead has a file with damaged pages, which are not read.
func TestRowGroupsWithoutRowsToTakeAreNotRead(t *testing.T) {
	c := landing(t, 2000, 2, 5)
	path := c.Split.Chunks[0].Path
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	clear(b[4 : len(b)/2])
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, time.Time{}, time.Unix(0, c.Split.Chunks[0].ModTime)); err != nil {
		t.Fatal(err)
	}
	c.Conf.Where = "type > 'zzzz'"
	out, err := runJob(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if out.InRows != 2000 || out.Filtered != 2000 || out.Rows != 0 {
		t.Errorf("%d rows in, %d filtered, %d out", out.InRows, out.Filtered, out.Rows)
	}
	c.Conf.Where = "type > 'a'"
	if _, err := runJob(t.Context(), c); err == nil {
		t.Error("a damaged file was read")
	}
}

func TestProgressOfASortBeginsWhileKeysAreRead(t *testing.T) {
	c := landing(t, 4_000, 40, 5)
	c.Conf.SortBy = []string{"device_id"}
	var reports []int64
	c.Progress = func(rows, _ int64) { reports = append(reports, rows) }
	if _, err := runJob(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	if !slices.IsSorted(reports) || reports[0] > 100 || reports[len(reports)-1] != 4_000 {
		t.Errorf("the progress is %v, want it to rise from less than the rows of a file to all rows", reports)
	}
}
