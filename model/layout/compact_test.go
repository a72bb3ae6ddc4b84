package layout

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/sluice-engine/sluice/model"
)

// dataFile is a file with row groups of one size.
func dataFile(dir string, n int, size, group int64) File {
	f := File{RelPath: fmt.Sprintf("%s/%d.parquet", dir, n), Size: size}
	for left := size; left > 0; left -= group {
		f.RowGroups = append(f.RowGroups, RowGroup{Bytes: min(group, left), Rows: 1})
	}
	return f
}

func TestCompactSaysWhy(t *testing.T) {
	var files []File
	add := func(dir string, group int64, sizes ...int64) {
		for i, s := range sizes {
			files = append(files, dataFile(dir, i, s*mib, group))
		}
	}
	add("a", 16*mib, 10, 20, 100, 5)
	add("b", 16*mib, 100, 90, 30)
	add("c", 16*mib, 60, 60, 60)
	add("d", 16*mib, 250, 3)
	add("e", mib, 100, 100)
	add("f", 16*mib, 7)
	for _, dir := range []string{"g", "h"} { // of bucketed Spark tables; the files of g have neighbours in their bucket
		for i := range 6 {
			bucket := i
			if dir == "g" {
				bucket = i % 2
			}
			f := dataFile(dir, i, 10*mib, 16*mib)
			f.RelPath = fmt.Sprintf("%s/part-%05d-5ec1fa5c-5d2b-4a76-8d4d-8ae1c1ea2cd2_%05d.c000.parquet", dir, i, bucket)
			files = append(files, f)
		}
	}
	want := []struct {
		rewrite, after int
		why            string
	}{
		{4, 2, "3 small files, 1 between them"},
		{0, 0, "right-sized, with one remainder"},
		{0, 0, "3 small files would be 2 again"},
		{2, 3, "1 too large"},
		{2, 2, "2 with many small row groups"},
		{0, 0, "one file"},
		{6, 2, "2 of 2 buckets; the first: 3 small files"},
		{0, 0, "none of 6 buckets would have better files"},
	}
	got := Compact(files, model.PartitionSparkBucket, 100*mib, 16*mib)
	if len(got) != len(want) {
		t.Fatalf("got %d partitions", len(got))
	}
	for i, w := range want {
		if c := got[i]; c.Rewrite != w.rewrite || c.After != w.after || c.Why != w.why || len(c.Chosen) != w.rewrite {
			t.Errorf("%s: got %+v, want %+v", c.Dir, c, w)
		}
	}
}

// TestCompactTwiceIsOnce writes what was chosen as a job does, files of 0.75 to 1.25 times the target and one remainder
// for each partition, bigger or smaller in sum than they were. Nothing may be left to do.
func TestCompactTwiceIsOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const target, rowGroup = 128 * mib, 16 * mib
		var files []File
		for i := range rapid.IntRange(1, 60).Draw(t, "files") {
			size := rapid.Int64Range(1, 3*target).Draw(t, "size") >> rapid.IntRange(0, 12).Draw(t, "smaller")
			group := rapid.SampledFrom([]int64{rowGroup, rowGroup / 2, rowGroup / 64, 4 * rowGroup}).Draw(t, "row group")
			files = append(files, dataFile(fmt.Sprint("p=", rapid.IntRange(0, 3).Draw(t, "partition")), i, size+1, group))
		}
		var after []File
		for _, c := range Compact(files, model.PartitionDirectory, target, rowGroup) {
			chosen := map[int]bool{}
			for _, i := range c.Chosen {
				chosen[i] = true
			}
			for i, f := range files {
				if !chosen[i] && f.RelPath[:3] == c.Dir {
					after = append(after, f)
				}
			}
			left := int64(float64(c.RewriteBytes) * rapid.Float64Range(0.5, 1.5).Draw(t, "encoded anew"))
			for n := 1000; left > 0; n++ {
				size := min(left, int64(float64(target)*rapid.Float64Range(0.76, 1.25).Draw(t, "closed at")))
				after = append(after, dataFile(c.Dir, n, size, rowGroup))
				left -= size
			}
		}
		for _, c := range Compact(after, model.PartitionDirectory, target, rowGroup) {
			if c.Rewrite > 0 {
				t.Fatalf("a second run would write %+v", c)
			}
		}
	})
}
