package plan

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/model"
)

// wholePartitions returns the files whose row group the plan marks as a whole partition.
func wholePartitions(t *testing.T, in, by string) (names []string) {
	t.Helper()
	s, err := look(t, model.JobSpec{Input: []string{in}, Out: in + "-out", PartitionBy: []string{by}})
	if err != nil {
		t.Fatal(err)
	}
	j, err := s.Tasks("j", "u", 2, model.ExecutionFused)
	if err != nil {
		t.Fatal(err)
	}
	for _, split := range j.Splits {
		for _, c := range split.Chunks {
			if slices.Equal(c.Alone, c.RowGroups) {
				names = append(names, c.RelPath)
			}
		}
	}
	slices.Sort(names)
	return names
}

func TestRowGroupsThatAreAPartition(t *testing.T) {
	in := t.TempDir()
	for name, texts := range map[string][]string{
		"x": {"x", "x"}, "y1": {"y", "y"}, "y2": {"y"}, "mixed": {"k", "m"}, "between": {"l", "l"}, "null": {"", ""},
		"half": {"z", ""}, "a": {"a"},
	} {
		twoColumns(t, filepath.Join(in, name+".parquet"), arrow.PrimitiveTypes.Int64, texts)
	}
	if got := wholePartitions(t, in, "type"); !slices.Equal(got, []string{"a.parquet"}) {
		t.Errorf("the file half can have rows of every value from k to z, but %v are marked as whole partitions", got)
	}
	if err := os.Remove(filepath.Join(in, "half.parquet")); err != nil {
		t.Fatal(err)
	}
	if got := wholePartitions(t, in, "type"); !slices.Equal(got, []string{"a.parquet", "x.parquet"}) {
		t.Errorf("%v are marked as whole partitions", got)
	}
	if got := wholePartitions(t, in, "n"); len(got) != 0 { // all other row groups have the values 0 to 1
		t.Errorf("by number, %v are marked as whole partitions", got)
	}
}

func TestDirectoriesThatAreAPartition(t *testing.T) {
	in := t.TempDir()
	for _, name := range []string{"day=1/a.parquet", "day=2/a.parquet", "day=2/b.parquet"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(in, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		twoColumns(t, filepath.Join(in, name), arrow.PrimitiveTypes.Int64, []string{"p", "q"})
	}
	if got := wholePartitions(t, in, "day"); !slices.Equal(got, []string{"day=1/a.parquet"}) {
		t.Errorf("%v are marked as whole partitions", got)
	}
}
