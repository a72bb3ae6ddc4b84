package main

import (
	"reflect"
	"testing"

	"github.com/sluice-engine/sluice/model/shell"
)

// The command that the page shows for a job is read as the same job.
func TestCommandsOfThePage(t *testing.T) {
	for _, args := range [][]string{
		{"/a", "/b c", "--out", "/o", "--by", `"x,1",y`, "-n", "4", "--spark-table", "t", "--name", "a\nb", "--pool", "p"},
		{"/a", "--out", "/o", "--partition-by", "day(ts)", "--where", "type = 'x'", "--target-file-size", "10MB",
			"--mode", "overwrite", "--exclude", "a,b", "--exclude", "*.txt", "--sort-within", "a,b", "--delta"},
		{"/a", "--out", "/o", "--shuffle-rows", "7", "--format", "csv", "--csv-null", "", "--csv-null", "NA",
			"--csv-delimiter", "\t", "--type", "a=decimal(9,2)", "--max-rows-per-file", "100"},
		{"/a", "--out", "/o", "--partition-by", "day", "--new", "--settle", "0", "--file-name-column", "f"},
		{"/a", "--out", "/o", "--partition-by", "day", "--again", "--where", "day = 1"},
		{"/a", "--out", "/o", "--partition-by", "day", "--split-size", "512MiB", "--max-partition-values", "10000"},
	} {
		first, err := resolve(t, nil, args...)
		if err != nil {
			t.Fatal(err)
		}
		words := shell.Job(first.JobSpec)
		second, err := resolve(t, nil, words[2:]...)
		if err != nil || !reflect.DeepEqual(first.JobSpec, second.JobSpec) {
			t.Errorf("%q: %v\ngot  %+v\nwant %+v", words, err, second.JobSpec, first.JobSpec)
		}
	}
}
