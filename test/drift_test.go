//sluice:part e2e

package e2e

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestRowsGetTheTypesOfTheDataset appends rows of every format, in other types than those of the dataset.
func TestRowsGetTheTypesOfTheDataset(t *testing.T) {
	t.Parallel()
	const first = "SELECT 1 AS id, 'a' AS k, 3::BIGINT AS n, 2.5::DECIMAL(10,1) AS price, TIMESTAMP '2024-05-01 10:00:00.123456' AS ts, NULL::DOUBLE AS note, DATE '2024-05-01' AS day"
	const later = "SELECT 2::BIGINT AS id, 'a' AS k, 4.0::DOUBLE AS n, 2.50::DECIMAL(12,2) AS price, TIMESTAMP_NS '2024-05-02 10:00:00.123456' AS ts, 1.5::FLOAT AS note, TIMESTAMP '2024-05-02' AS day"
	const misfit = "SELECT 3::BIGINT AS id, 'a' AS k, 4.5::DOUBLE AS n"
	for _, format := range []string{"parquet", "csv", "ndjson", "arrow"} {
		for _, execution := range []string{"fused", "staged"} {
			t.Run(format+" "+execution, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				write := func(name, query string) string {
					path := filepath.Join(dir, name)
					writeParquet(t, path, query)
					if format == "parquet" {
						return path
					}
					out := filepath.Join(dir, "as", name)
					mustSluice(t, "repartition", path, "--no-shuffle", "--format", format, "--out", out)
					return out
				}
				out := filepath.Join(dir, "mart")
				writeParquet(t, filepath.Join(out, "k=a", "first.parquet"), strings.Replace(first, "'a' AS k, ", "", 1))
				add := []string{"--partition-by", "k", "--mode", "append", "--out", out, "--execution", execution}
				mustSluice(t, append([]string{"repartition", write("later.parquet", later)}, add...)...)

				files := "'" + out + "/*/*.parquet'"
				want := duckRows(t, "SELECT * FROM ("+first+
					" UNION ALL SELECT 2, 'a', 4, 2.5, TIMESTAMP '2024-05-02 10:00:00.123456', 1.5, DATE '2024-05-02') ORDER BY id")
				compareRows(t, "the dataset", duckRows(t, "SELECT id, k, n, price, ts, note, day FROM "+files+" ORDER BY id"), want)
				types := duckRows(t,
					"SELECT DISTINCT name, type, scale, precision FROM parquet_schema("+files+") WHERE num_children IS NULL")
				if len(types) != 6 {
					t.Errorf("a column has several types: %q", types)
				}

				r := sluice(t, append([]string{"repartition", write("misfit.parquet", misfit)}, add...)...)
				if r.code == 0 || !strings.Contains(r.stderr, `"n"`) || !strings.Contains(r.stderr, "4.5") {
					t.Errorf("a value that does not fit: %s", r)
				}
				compareRows(t, "the dataset after a value that does not fit",
					duckRows(t, "SELECT id, k, n, price, ts, note, day FROM "+files+" ORDER BY id"), want)
			})
		}
	}
}

// TestWidenRewritesOnlyTheOldType appends to a dataset on a cluster, with an input of every format.
func TestWidenRewritesOnlyTheOldType(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 2)
	for _, format := range []string{"parquet", "csv", "arrow"} {
		t.Run(format, func(t *testing.T) {
			dir := t.TempDir()
			out := filepath.Join(dir, "mart")
			writeParquet(t, filepath.Join(out, "k=a", "old.parquet"), "SELECT 1 AS id, 3::BIGINT AS n")
			writeParquet(t, filepath.Join(out, "k=b", "old.parquet"), "SELECT 2 AS id, 4::BIGINT AS n")
			writeParquet(t, filepath.Join(out, "k=b", "other.parquet"), "SELECT 3 AS id")
			in := filepath.Join(dir, "in.parquet")
			writeParquet(t, in, "SELECT 4 AS id, 'b' AS k, 2.5::DOUBLE AS n UNION ALL SELECT 5, 'c', NULL")
			if format != "parquet" {
				mustSluice(t, "repartition", in, "--no-shuffle", "--format", format, "--out", filepath.Join(dir, "in"))
				in = filepath.Join(dir, "in")
			}
			// The condition applies to the new rows only.
			args := []string{"repartition", in, "--partition-by", "k", "--mode", "append", "--widen", "--where", "id > 3",
				"--out", out}
			if r := mustSluice(t, "plan", in, "--partition-by", "k", "--mode", "append", "--widen", "--out",
				out); !strings.Contains(r.stdout+r.stderr, "2 files of") {
				t.Errorf("the plan does not name the files that are written again\n%s", r)
			}
			mustSluice(t, append(args, "--coordinator", c.address)...)
			files := "'" + out + "/*/*.parquet'"
			compareRows(t, "the dataset",
				duckRows(t, "SELECT id, k, n, typeof(n) FROM read_parquet("+files+", union_by_name = true) ORDER BY id"),
				duckRows(t, "SELECT *, 'DOUBLE' FROM (VALUES (1, 'a', 3::DOUBLE), (2, 'b', 4), (3, 'b', NULL), (4, 'b', 2.5), (5, 'c', NULL)) ORDER BY 1"))
			// Only in k=b does a name tell two files apart. The one without the column is not written again.
			compareRows(t, "the files with old names and the column", duckRows(t, "SELECT parse_path(file_name)[-2], "+
				"parse_filename(file_name), max(type) FILTER (name = 'n') FROM parquet_schema('"+out+"/*/o*.parquet') "+
				"GROUP BY ALL ORDER BY ALL"), []string{"k=b|old.parquet|DOUBLE", "k=b|other.parquet|-"})
		})
	}
}
