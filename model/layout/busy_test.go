package layout

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// TestABusyPartitionIsNotRewrittenEndlessly appends a file each minute, and compacts at an interval.
func TestABusyPartitionIsNotRewrittenEndlessly(t *testing.T) {
	const target, minutes = 512 * mib, 24 * 60
	random := rand.New(rand.NewPCG(1, 2))
	for name, size := range map[string]func(minute int) int64{
		"equal":      func(int) int64 { return 100_000 },
		"large":      func(int) int64 { return 20 * mib },
		"varying":    func(int) int64 { return int64(100_000 * math.Exp(random.NormFloat64())) },
		"heartbeats": func(minute int) int64 { return 1000 + int64(minute%2)*mib },
		"batches":    func(minute int) int64 { return 1000 + int64(min(minute%60, 1)^1)*50*mib },
		"growing":    func(minute int) int64 { return int64(1000 * math.Pow(1.006, float64(minute))) },
	} {
		for _, interval := range []int{1, 15, 40} {
			var files []File
			var appended, rewritten int64
			most := 0
			merge := func(c Compaction) {
				rewritten += c.RewriteBytes
				for _, i := range slices.Backward(c.Chosen) {
					files = slices.Delete(files, i, i+1)
				}
				for left := c.RewriteBytes; left > 0; left -= target {
					files = append(files, File{Size: min(left, target)})
				}
			}
			for minute := range minutes {
				files = append(files, File{Size: size(minute)})
				appended += files[len(files)-1].Size
				most = max(most, lists.Count(files, func(f File) bool { return IsSmall(f.Size, target) }))
				if minute%interval == 0 {
					merge(CompactBusyPartition(".", files, 0, target))
				}
			}
			merge(CompactPartition(".", files, target)) // the day is over
			t.Logf("%s, every %d: %.2f, %d", name, interval, float64(rewritten)/float64(appended), most)
			if rewritten > 4*appended || most > 100 {
				t.Errorf("%s, every %d minutes: %.1f bytes are rewritten for each one, with up to %d small files; want at "+
					"most 4 and 100", name, interval, float64(rewritten)/float64(appended), most)
			}
		}
	}
}

func TestABusyDirectoryMergesOnlyNeighbours(t *testing.T) {
	var files []File
	for i := range 61 {
		files = append(files, File{RelPath: fmt.Sprint("day=1/", i), Size: 1000, ModTime: int64(i)})
	}
	files[20].Size = 100 * mib
	got := CompactBusy(files, model.PartitionDirectory, 100*mib)
	if want := lists.Indexes(61)[21:]; len(got) != 1 || !slices.Equal(got[0].Chosen, want) {
		t.Errorf("got %+v, want the files after the large one", got)
	}
	if got := CompactBusy(files[:50], model.PartitionDirectory, 100*mib); got[0].Rewrite != 0 {
		t.Errorf("got %+v, want no change of 49 small files", got)
	}
}
