//sluice:part e2e

package e2e

import (
	"fmt"
	"path/filepath"
	"testing"
)

// TestPlanExactCountsWhatTheJobWrites compares the directories of `plan --exact` with those that DuckDB finds.
func TestPlanExactCountsWhatTheJobWrites(t *testing.T) {
	t.Parallel()
	parquet := events(t, eventRows, eventFiles)
	texts := t.TempDir()
	for _, name := range []string{"rows.csv", "rows.ndjson"} {
		const rows = "SELECT i AS id, 'k' || (i * i % 37) AS k FROM range(200000) t(i)"
		err := judge.Exec(t.Context(), fmt.Sprintf("COPY (%s) TO '%s'", rows, filepath.Join(texts, name)))
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{
		{parquet, "--partition-by", "type", "--target-file-size", "1MiB"},
		{parquet, "--partition-by", "country", "--by", "device_id", "-n", "3"},
		{filepath.Join(texts, "rows.csv"), "--partition-by", "k", "--where", "id > 1000"},
		{filepath.Join(texts, "rows.ndjson"), "--partition-by", "k", "--split-size", "1MiB"},
	} {
		j := newJob(t)
		in, flags := args[0], args[1:]
		var plan struct {
			Directories []struct {
				Path        string
				Rows, Files int64
			}
		}
		mustSluice(t, append([]string{"plan", in, "--exact", "--out", j.out, "-o", "json"}, flags...)...).decode(t, &plan)
		j.mustRepartition(t, in, flags...)
		rows, err := judge.Query(t.Context(), fmt.Sprintf(`SELECT parse_dirpath(filename) AS dir, sum(num_rows)::BIGINT, count(*) FROM
			(SELECT file_name AS filename, num_rows FROM parquet_file_metadata('%s/*/*.parquet')) GROUP BY dir`, j.out))
		if err != nil {
			t.Fatal(err)
		}
		type written struct{ rows, files string }
		found := map[string]written{}
		for _, r := range rows {
			found[filepath.Base(*r[0])] = written{*r[1], *r[2]}
		}
		if len(found) != len(plan.Directories) || len(found) < 10 {
			t.Fatalf("%v: %d directories, planned %d", flags, len(found), len(plan.Directories))
		}
		for _, d := range plan.Directories {
			w := found[d.Path]
			if fmt.Sprint(d.Rows) != w.rows {
				t.Errorf("%v: %s has %s rows, planned %d", flags, d.Path, w.rows, d.Rows)
			}
			var files int64
			if _, err := fmt.Sscan(w.files, &files); err != nil || files > d.Files+max(d.Files/10, 1) ||
				files < d.Files-max(d.Files/10, 1) {
				t.Errorf("%v: %s has %s files, planned %d", flags, d.Path, w.files, d.Files)
			}
		}
	}
}
