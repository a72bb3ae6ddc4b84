package groups_test

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/inspect"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/measure"
	"github.com/sluice-engine/sluice/plan/tasks/groups"
	"github.com/sluice-engine/sluice/shuffle/order"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// compaction returns a job with one file in each of some directories. The files do not exist.
func compaction(fileBytes int64, dirs string) *layout.Job {
	j := &layout.Job{Splits: []model.Split{{}}}
	j.Conf.Partitioning.Kind = model.PartitionDirectory
	j.Conf.TargetFileBytes, j.Conf.RowGroupBytes = 16<<20, 16<<20
	for i, dir := range dirs {
		name := fmt.Sprintf("%c/%d", dir, i)
		j.Splits[0].Chunks = append(j.Splits[0].Chunks,
			model.SplitChunk{Path: name, RelPath: name, RowGroups: []int{0}, Bytes: fileBytes, Rows: 1024})
	}
	return j
}

// withExecutors returns the context of a cluster that finds a size for each row, and a span of keys for each file.
func withExecutors(t *testing.T, rowBytes float64, spans string) context.Context {
	return inspect.With(t.Context(), func(_ context.Context, in model.Inspection) (found model.Findings) {
		for _, item := range in.Items {
			var answer any = rowBytes
			if in.Kind == measure.Keys.Name {
				ends := []byte(strings.Fields(spans)[path.Base(item.Chunks[0].Path)[0]-'0'])
				answer = order.NewSpan(ends[:1], ends[1:])
			}
			text, err := json.Marshal(answer)
			if err != nil {
				t.Error(err)
			}
			found.Answers = append(found.Answers, text)
		}
		return found
	})
}

func TestMake(t *testing.T) {
	const large, largeRow = 64 << 20, 64 << 10
	for name, c := range map[string]struct {
		dirs      string
		fileBytes int64
		rowBytes  float64 // in the output
		spans     string
		maxRows   int64
		want      string
	}{
		"small partitions share a task": {"aabb", 1 << 10, 1, "", 0, "[[a/0 a/1 b/2 b/3]]"},
		"partitions stay together":      {"abab", 2 << 20, 1, "", 0, "[[a/0 a/2] [b/1 b/3]]"},
		"a large partition has slices":  {"aaaa", large, largeRow / 2, "", 0, "[[a/0 a/1] [a/2 a/3]]"},
		"unless it shrinks":             {"aaaa", large, 1, "", 0, "[[a/0 a/1 a/2 a/3]]"},
		"or files have a limit of rows": {"aaaa", large, largeRow / 2, "", 9, "[[a/0 a/1 a/2 a/3]]"},
		"sorted slices do not overlap":  {"aaaa", large, largeRow / 2, "ac mp bd nq", 0, "[[a/0 a/2] [a/1 a/3]]"},
		"overlaps need a shuffle":       {"aaaa", large, largeRow, "az by cx dw", 0, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			j := compaction(c.fileBytes, c.dirs)
			j.Conf.Spec.MaxRowsPerFile = c.maxRows
			if c.spans != "" {
				j.Conf.SortBy = []string{"id"}
			}
			var files [][]string
			for _, task := range groups.Make(withExecutors(t, c.rowBytes, c.spans), vfs.OS, j, groups.Options{}) {
				files = append(files, lists.Of(task.Chunks, func(c model.SplitChunk) string { return c.Path }))
			}
			if got := fmt.Sprint(files); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestDeletedRowsThatNobodyCountsNeedAShuffle(t *testing.T) {
	if tasks := groups.Make(t.Context(), vfs.OS, compaction(64<<20, "aa"), groups.Options{Deletes: true}); tasks != nil {
		t.Errorf("got the tasks %+v", tasks)
	}
}
