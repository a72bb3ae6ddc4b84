package runner_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// frequentKeyFiles writes 24 MB of rows, in 70 % of which the column text is the result of frequent. The ids count the
// rows.
func frequentKeyFiles(t *testing.T, frequent func(*rand.Rand) any) (paths []string, rows int) {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "text", Type: arrow.BinaryTypes.String, Nullable: true}, {Name: "blob", Type: arrow.BinaryTypes.Binary}}, nil)
	dir, bytes := t.TempDir(), rand.NewChaCha8([32]byte{})
	r := rand.New(bytes)
	for file := range 24 {
		all := make([]map[string]any, 500)
		for i := range all {
			blob := make([]byte, 2000)
			_, _ = bytes.Read(blob) // it never fails
			all[i] = map[string]any{"id": rows, "text": fmt.Sprintf("%04d", r.IntN(10_000)), "blob": blob}
			if r.IntN(10) < 7 {
				all[i]["text"] = frequent(r)
			}
			rows++
		}
		paths = append(paths, filepath.Join(dir, fmt.Sprintf("%02d.parquet", file)))
		writeParquet(t, paths[file], schema, all, len(all))
	}
	return paths, rows
}

// Slices share the rows of one key, also if each of them reads other attempts of the map tasks.
func TestSlicesShareAFrequentKey(t *testing.T) {
	testpart.Only(t, "guards", "platforms")
	const target = 1 << 20
	for name, c := range map[string]struct {
		frequent func(*rand.Rand) any
		divided  bool
	}{
		"null":          {func(*rand.Rand) any { return nil }, true},
		"in the middle": {func(*rand.Rand) any { return "5000" }, true},
		"long keys that begin alike": {
			func(r *rand.Rand) any { return fmt.Sprint(strings.Repeat("5", 70), r.IntN(1000)) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			files, rows := frequentKeyFiles(t, c.frequent)
			j, planned := surveyed(t, model.JobSpec{Input: files, N: 1, SortWithin: []string{"text"},
				SplitSize: 1 << 20, TargetFileSize: target, NoFsync: true}, 2, model.ExecutionStaged)
			j.conf.SlicesAll = true
			j.conf.SortedBytes, j.conf.LargestBytes = planned.BytesIn.Value, planned.BytesIn.Value
			j.mapAll(t)
			ranges := j.ranges()
			for i, rg := range ranges {
				if i == 1 { // the outputs are lost, and their tasks cut other pieces
					j.env.ScratchDir, j.conf.PieceRows = t.TempDir(), 37
					j.mapAll(t)
				}
				res, err := j.runReduce(t.Context(), i, rg)
				if err != nil {
					t.Fatal(err)
				}
				j.publish(t, res.Write)
				j.writes = append(j.writes, *res.Write)
			}
			most := slices.Max(lists.Of(j.writes, func(w model.WriteOutput) int64 { return w.Rows }))
			if divided := most < int64(rows)*2/5; divided != c.divided {
				t.Errorf("one of %d tasks writes %d of %d rows", len(ranges), most, rows)
			}
			var ids []int64
			var texts []string
			for _, f := range slices.Sorted(slices.Values(listFiles(t, j.conf.Out))) {
				someIDs, someTexts := idsAndTexts(t, filepath.Join(j.conf.Out, f))
				ids, texts = append(ids, someIDs...), append(texts, someTexts...)
				if size := len(someIDs) * 2000; size < target*3/4 || size > target*5/4 {
					t.Errorf("%s has about %d bytes, want about %d", f, size, target)
				}
			}
			if !slices.IsSorted(texts) {
				t.Error("the names of the files are not in the order of the rows")
			}
			slices.Sort(ids)
			if all := len(ids); all != rows || len(slices.Compact(ids)) != rows {
				t.Errorf("%d rows are written, want each of %d once", all, rows)
			}
		})
	}
}

// mapAll runs all map tasks, and replaces their earlier outputs.
func (j *job) mapAll(t *testing.T) {
	t.Helper()
	j.maps = nil
	for i := range j.splits {
		res, err := j.runMap(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		j.maps = append(j.maps, *res.Map)
	}
}
