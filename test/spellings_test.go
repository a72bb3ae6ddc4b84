//sluice:part e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// replaceSpellings replaces one partition of two levels, of which the dataset has three directories, by rows with other
// types. out is the name of the directory dir for the job.
func replaceSpellings(t *testing.T, dir, out string, flags ...string) {
	t.Helper()
	old := filepath.Join(t.TempDir(), "old.parquet")
	writeParquet(t, old, "SELECT 1 AS sold")
	for _, name := range []string{"shop=1/day=2024-05-01", "shop=01/day=2024-05-01", "shop=+1/day=2024-05-01",
		"shop=1/day=2024-05-02", "shop=2/day=2024-05-01"} {
		mustSluice(t, "repartition", old, "--no-shuffle", "--out", out+"/"+name)
	}
	in := filepath.Join(t.TempDir(), "in.parquet")
	writeParquet(t, in, "SELECT 1::DOUBLE AS shop, TIMESTAMP '2024-05-01' AS day, 2 AS sold")
	mustSluice(t, append([]string{"repartition", in, "--partition-by", "shop,day", "--mode", "overwrite_partitions",
		"--out", out}, flags...)...)
	compareRows(t, "the dataset",
		duckRows(t, `SELECT regexp_extract(filename, 'shop=.*/'), sold FROM read_parquet('`+dir+
			`/shop=*/*/*.parquet', filename = true, hive_partitioning = false) ORDER BY 1`),
		duckRows(t, `VALUES ('shop=1/day=2024-05-01/', 2), ('shop=1/day=2024-05-02/', 1), ('shop=2/day=2024-05-01/', 1)`))
}

func TestEverySpellingOfAPartitionIsReplacedOnACluster(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "mart")
	replaceSpellings(t, dir, dir, "--coordinator", startCluster(t, 1).address)
}

func TestEverySpellingOfAPartitionIsReplacedOnS3(t *testing.T) {
	t.Parallel()
	dir, _ := lake(t) // it sets variables of the environment, so the test cannot run in parallel
	replaceSpellings(t, filepath.Join(dir, "mart"), "s3://lake/mart")
}

// TestPartitionsOfTextAndPathsGetTheTypeOfTheDataset covers the inputs whose types are inferred.
func TestPartitionsOfTextAndPathsGetTheTypeOfTheDataset(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"parquet", "csv"} {
		dir := t.TempDir()
		out := filepath.Join(dir, "mart")
		replace := func(file, text string) result {
			in := t.TempDir()
			file = filepath.Join(in, file)
			if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
			return sluice(t, "repartition", in, "--partition-by", "shop,day", "--mode", "overwrite_partitions",
				"--format", format, "--out", out)
		}
		for _, c := range []struct {
			file, text string
			refused    bool
		}{
			{"a.csv", "shop,day,sold\n1,2024-05-01,1\n", false},
			{"a.csv", "shop,day,sold\n1.0,2024-05-01 00:00:00,2\n", false},
			{"shop=1.0/a.csv", "day,sold\n2024-05-01,3\n", false},
			{"a.csv", "shop,day,sold\n1.5,2024-05-01,4\n", true},
			{"a.csv", "shop,day,sold\n01,2024-05-01,5\n", true},
		} {
			r := replace(c.file, c.text)
			if (r.code != 0) != c.refused || (c.refused && !strings.Contains(r.stderr, `"shop"`)) {
				t.Errorf("%s with %q: want a refusal that names the column: %t\n%s", c.file, c.text, c.refused, r)
			}
			files, err := filepath.Glob(out + "/shop=*/*/*." + format)
			if err != nil || len(files) != 1 || !strings.Contains(files[0], "/shop=1/day=2024-05-01/") {
				t.Fatalf("after %s with %q the files are %q (%v), want one in the first directory", c.file, c.text, files, err)
			}
		}
	}
}
