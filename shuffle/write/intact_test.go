package write

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/apache/arrow-go/v18/parquet/compress"

	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
)

// mergeOfLargeGroups returns a job with one partition, for which each of the small files is a large row group.
func mergeOfLargeGroups(t *testing.T, codec string) job {
	t.Helper()
	c := smallFiles(t, 5, compress.Codecs.Snappy)
	c.Conf.Partitioning = model.Partitioning{Kind: model.PartitionRoundRobin, N: 1}
	c.Conf.Codec, c.Conf.RowGroupBytes = codec, 56<<10
	c.Conf.Verbatim, c.Conf.CopiedBytes = true, 1<<20
	return c
}

func TestIntactRowGroupsDoNotDependOnRunsAndThreads(t *testing.T) {
	for _, codec := range []string{"snappy", "zstd", "none"} {
		var want []byte
		for _, threads := range []int{1, 2, 8} {
			c := mergeOfLargeGroups(t, codec)
			c.Threads, c.RunRows = threads, threads*smallFileRows
			c.Conf.StagingDir, c.Buffers = t.TempDir(), new(memory.Buffers)
			out, err := fuseJob(t.Context(), c)
			if err != nil || out.Hash.Rows != 0 || out.Rows != c.Split.Rows || c.Buffers.InUse() != 0 {
				t.Fatalf("%s: %d of %d rows hashed, %d bytes in use: %v", codec, out.Hash.Rows, out.Rows, c.Buffers.InUse(), err)
			}
			c.Buffers.Close()
			staged, _ := filepath.Glob(filepath.Join(c.Conf.StagingDir, "*-0.tmp"))
			sameSmallRows(t, c, staged[0])
			got, err := os.ReadFile(staged[0])
			if err != nil || (want != nil && !bytes.Equal(got, want)) {
				t.Errorf("%s: other bytes with %d threads: %v", codec, threads, err)
			}
			want = got
		}
	}
}

// Slices begin at the cuts, and executors of two releases can run the tasks of an old plan.
func TestOnlyThePlanDecidesWhereIntactRowGroupsCutAMapOutput(t *testing.T) {
	const n = smallFileRows
	for _, test := range []struct {
		copiedBytes, memory int64
		want                []int64
	}{
		{0, 64 << 20, []int64{5 * n}},
		{64 << 10, 64 << 20, []int64{5 * n}},
		{1 << 20, 64 << 20, []int64{n, n, n, n, n}},
		{1 << 20, 600 << 10, []int64{n, n, n, n, n}},
	} {
		c := mergeOfLargeGroups(t, "snappy")
		c.Conf.CopiedBytes, c.MemoryBytes = test.copiedBytes, test.memory
		out, err := runJob(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		got := pieces(t, out)[model.PartitionKey{}]
		if !reflect.DeepEqual(got, test.want) {
			t.Errorf("%+v: the pieces have %v rows", test, got)
		}
	}
}
