package runner_test

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/sluice-engine/sluice/executor/runner"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/shuffle/fetch"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestMain(m *testing.M) {
	// A check is a whole job, so there are few of them. Flags on the command line are parsed later and override this.
	if err := flag.Set("rapid.checks", "25"); err != nil {
		panic(err)
	}
	goleak.VerifyTestMain(m)
}

// variants returns all values, or in a short run the first: with the race detector a job takes ten times as long.
func variants[T any](all ...T) []T {
	if testing.Short() {
		return all[:1]
	}
	return all
}

// job is a job whose attempts the test runs one by one, without a coordinator and executors.
type job struct {
	fs        vfs.FS
	conf      model.JobConf
	splits    []model.Split
	env       runner.Env
	threads   int
	reducers  int
	planned   bool  // ranges are made by the reduce planning
	taskBytes int64 // of planned reduce tasks; 0 is the default

	inputRows int64
	maps      []model.MapOutput
	writes    []model.WriteOutput
}

const testUUID = "0b6f7c5e-0000-4000-8000-000000000001"

// newJob plans a job for files, with filesPerSplit files in each split.
func newJob(t testing.TB, files []string, filesPerSplit int, p model.Partitioning) *job {
	t.Helper()
	root := t.TempDir()
	j := &job{fs: disk, threads: 2, reducers: 3}
	j.conf = model.JobConf{
		Job: "job-1", UUID: testUUID, Partitioning: p,
		Writing: model.Writing{Codec: "snappy", TargetFileBytes: 512 << 20, RowGroupBytes: 64 << 20, PieceRows: 1 << 20},

		Out: filepath.Join(root, "out"), StagingDir: filepath.Join(root, "staging"), ShareToken: "token-1",
	}
	j.env = runner.Env{
		ScratchDir: filepath.Join(root, "scratch"), MemoryBytes: 256 << 20, Executor: "e1", Host: "h1",
		Fetch: fetch.Options{HostID: "h1"},
	}
	for _, dir := range []string{j.conf.Out, j.conf.StagingDir, j.env.ScratchDir} {
		if err := os.Mkdir(dir, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(j.conf.StagingDir, "share-token.tmp"), []byte("token-1"), 0o666); err != nil {
		t.Fatal(err)
	}
	for i, path := range files {
		if i%filesPerSplit == 0 {
			j.splits = append(j.splits, model.Split{Index: len(j.splits)})
		}
		s := &j.splits[len(j.splits)-1]
		c := j.plan(t, path)
		s.Chunks = append(s.Chunks, c)
		s.Rows = s.Rows + c.Rows
		s.Bytes = s.Bytes + c.Bytes
	}
	return j
}

func (j *job) plan(t testing.TB, path string) model.SplitChunk {
	t.Helper()
	f, err := parquet.Open(vfs.OS, path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	c := model.SplitChunk{
		Path: path, RelPath: filepath.Base(path), FileSize: f.Size(), ModTime: f.ModTime(), Rows: f.NumRows(),
	}
	for g := range f.NumRowGroups() {
		c.RowGroups = append(c.RowGroups, g)
		c.Bytes += f.RowGroup(g).Bytes
	}
	j.inputRows += c.Rows
	if j.conf.InputSchema, err = parquet.EncodeSchema(f.Schema(), f.KeyValue()); err != nil {
		t.Fatal(err)
	}
	return c
}

func (j *job) run(ctx context.Context, spec model.TaskSpec,
	sources []model.MapSource) (res model.AttemptResult, err error) {
	env := j.env
	env.FS, env.Fetch.FS = j.fs, j.fs
	if env.Buffers == nil {
		env.Buffers = new(memory.Buffers)
		defer func() { err = errors.Join(err, env.Buffers.Close()) }()
	}
	before := env.Buffers.InUse() // attempts that have failed need not release theirs
	res, err = runner.Run(ctx, env, model.Assignment{
		Attempt: model.AttemptID{Task: spec.Task}, Spec: spec, Conf: j.conf, Sources: sources, Threads: j.threads,
	})
	if n := env.Buffers.InUse() - before; err == nil && n != 0 {
		err = fmt.Errorf("%d bytes of buffers were not released", n)
	}
	return res, err
}

// fuse changes the job to fused execution.
func (j *job) fuse() {
	j.conf.Execution = model.ExecutionFused
	j.splits = layout.Fuse(j.conf, j.splits)
}

func (j *job) runMap(ctx context.Context, i int) (model.AttemptResult, error) {
	kind := model.TaskMap
	if j.conf.Partitioning.Kind == model.PartitionNone || j.conf.Execution == model.ExecutionFused {
		kind = model.TaskDirect
	}
	return j.run(ctx, model.TaskSpec{
		Task: model.TaskID{Job: j.conf.Job, Index: i}, Kind: kind, Split: &j.splits[i],
	}, nil)
}

func (j *job) sources() []model.MapSource {
	var s []model.MapSource
	for _, m := range j.maps {
		s = append(s, model.MapSource{Attempt: m.Attempt, HostID: "h1", Segments: m.Segments})
	}
	return s
}

// ranges divides the buckets among reduce tasks. The hottest partition is a task of its own.
func (j *job) ranges() []model.ReduceRange {
	if j.planned {
		var sizes layout.Sizes
		keys := map[model.PartitionKey][]model.KeySample{}
		for _, m := range j.maps {
			sizes.Add(m.Buckets, m.Hot)
			for _, s := range m.Keys {
				keys[s.Partition] = append(keys[s.Partition], s)
			}
		}
		return layout.Reduce(layout.ReduceInput{
			NumBuckets: j.conf.Partitioning.NumBuckets(), Buckets: sizes.Buckets(), Hot: sizes.Hot(),
			TargetFileBytes: j.conf.TargetFileBytes, Threads: j.threads, Slices: j.conf.Slices(),
			Parts: j.conf.Partitioning.Parts, Join: j.conf.Partitioning.Joins(), Rebalance: j.conf.Partitioning.Rebalance,
			MinBytes: j.conf.Partitioning.MinBytes, MaxTaskBytes: j.taskBytes, Band: j.conf.Partitioning.Band,
			Sorted: j.conf.SortsRuns(), Keys: keys, CutByKeys: layout.CutsByKeys(&j.conf),
		})
	}
	n := uint32(j.conf.Partitioning.NumBuckets())
	hot := hottest(j.maps)
	// Every range states that it has rows if the job has any. Otherwise a first task without rows would write a file
	// without rows.
	var out []model.ReduceRange
	for i := range uint32(j.reducers) {
		rg := model.ReduceRange{Lo: n * i / uint32(j.reducers), Hi: n * (i + 1) / uint32(j.reducers), Rows: j.inputRows}
		if hot != nil && rg.Lo <= hot.Bucket && hot.Bucket < rg.Hi {
			rg.Except = []model.PartitionKey{*hot}
		}
		out = append(out, rg)
	}
	if hot != nil {
		out = append(out, model.ReduceRange{Only: hot, Rows: j.inputRows})
	}
	return out
}

// hottest returns the largest reported partition, or nil if there is none.
func hottest(maps []model.MapOutput) *model.PartitionKey {
	var hot *model.ValueSize
	for _, m := range maps {
		for i := range m.Hot {
			if hot == nil || m.Hot[i].Bytes > hot.Bytes {
				hot = &m.Hot[i]
			}
		}
	}
	if hot == nil {
		return nil
	}
	return &hot.Key
}

func (j *job) runReduce(ctx context.Context, i int, rg model.ReduceRange) (model.AttemptResult, error) {
	return j.run(ctx, model.TaskSpec{
		Task: model.TaskID{Job: j.conf.Job, Stage: 1, Index: i}, Kind: model.TaskReduce, Range: &rg,
	}, j.sources())
}

// runAll runs every task and renames the staged files to their final names.
func (j *job) runAll(t testing.TB) {
	t.Helper()
	for i := range j.splits {
		res, err := j.runMap(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		if res.Map != nil {
			j.maps = append(j.maps, *res.Map)
		} else {
			j.writes = append(j.writes, *res.Write)
		}
	}
	if len(j.maps) > 0 {
		for i, rg := range j.ranges() {
			res, err := j.runReduce(t.Context(), i, rg)
			if err != nil {
				t.Fatal(err)
			}
			j.writes = append(j.writes, *res.Write)
		}
	}
	for i := range j.writes {
		j.publish(t, &j.writes[i])
	}
}

// publish checks a manifest and renames its files.
func (j *job) publish(t testing.TB, w *model.WriteOutput) {
	t.Helper()
	text, err := os.ReadFile(w.Manifest.Path)
	if err != nil {
		t.Fatal(err)
	}
	if crc := crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli)); crc != w.Manifest.CRC ||
		int64(len(text)) != w.Manifest.Bytes {
		t.Errorf("manifest %s: %d bytes with checksum %08x, reported %d with %08x",
			w.Manifest.Path, len(text), crc, w.Manifest.Bytes, w.Manifest.CRC)
	}
	var files, rows, size int64
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		if line == "" {
			continue
		}
		var f model.StagedFile
		if err := json.Unmarshal([]byte(line), &f); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(f.Staged, ".tmp") || filepath.Dir(f.Staged) != j.conf.StagingDir {
			t.Errorf("staged as %s", f.Staged)
		}
		if st, err := os.Stat(f.Staged); err != nil || st.Size() != f.Bytes {
			t.Errorf("%s: %v, the manifest states %d bytes", f.Staged, err, f.Bytes)
		}
		target := filepath.Join(j.conf.Out, f.Final)
		if _, err := os.Stat(target); err == nil {
			t.Errorf("two files for %s", f.Final)
		}
		if err := os.MkdirAll(filepath.Dir(target), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(f.Staged, target); err != nil {
			t.Fatal(err)
		}
		files = files + 1
		rows = rows + f.Rows
		size = size + f.Bytes
	}
	if files != w.Files || rows != w.Rows || size != w.Bytes {
		t.Errorf("manifest has %d files, %d rows, %d bytes; reported %d, %d, %d", files, rows, size, w.Files, w.Rows, w.Bytes)
	}
}

// hash returns the sum of the content hashes that the tasks have reported for their input.
func (j *job) hash() model.ContentHash {
	var h model.ContentHash
	for _, m := range j.maps {
		h.Add(m.Hash)
	}
	for _, w := range j.writes {
		if len(w.Hash.Columns) > 0 {
			h.Add(w.Hash)
		}
	}
	return h
}

// typesFiles writes files of typesSchema with random numbers of rows, and returns them and their rows.
func typesFiles(t testing.TB, seed uint64, files, maxRows, kinds int) ([]string, map[string]int) {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 1))
	dir := t.TempDir()
	var paths []string
	want := map[string]int{}
	id := 0
	for i := range files {
		rows := make([]map[string]any, r.IntN(maxRows)+1)
		for k := range rows {
			rows[k] = typesRow(r, id, kinds)
			id++
		}
		path := filepath.Join(dir, fmt.Sprintf("in-%03d.parquet", i))
		writeParquet(t, path, typesSchema, rows, 1+r.IntN(maxRows))
		countRows(t, path, nil, want)
		paths = append(paths, path)
	}
	return paths, want
}

// checkOutput compares the rows of the output, and the figures of the tasks, with the input.
func (j *job) checkOutput(t testing.TB, want map[string]int) {
	t.Helper()
	sameRows(t, countOutput(t, j.conf.Out, map[string]bool{"region": true}), want)
	var rows int64
	for _, w := range j.writes {
		rows += w.Rows
	}
	if h := j.hash(); rows != j.inputRows || h.Rows != j.inputRows {
		t.Errorf("%d rows written and %d hashed of %d", rows, h.Rows, j.inputRows)
	}
	for _, m := range j.maps {
		if m.Rows != m.InRows {
			t.Errorf("%s: %d rows in, %d out", m.Attempt, m.InRows, m.Rows)
		}
	}
}
