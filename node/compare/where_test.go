package compare

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-engine/sluice/dataset/verify"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The second of 70 days is not in the sample.
func TestOneDayIsComparedWithoutTheOthers(t *testing.T) {
	in, rows := t.TempDir(), makeRows(3)
	path := func(dir string, day int) string { return filepath.Join(dir, fmt.Sprintf("n=%d", day), "a.parquet") }
	for day := 100; day < 170; day++ {
		writeRows(t, path(in, day), "id", rows)
	}
	isEqual := func(columns string, rows []row) bool {
		out := t.TempDir()
		writeRows(t, path(out, 103), columns, rows)
		spec := job(in, out)
		spec.Where = "n = 103"
		result, err := Run(t.Context(), vfs.OS, spec, verify.Options{Threads: 2})
		if err != nil {
			t.Fatal(err)
		}
		return result.Equal
	}
	if err := os.WriteFile(path(in, 101), []byte("PAR1 damaged"), 0o666); err != nil {
		t.Fatal(err)
	}
	if !isEqual("id", rows) || isEqual("id", rows[1:]) {
		t.Error("the day does not equal its own rows, or equals fewer")
	}
	writeRows(t, path(in, 101), "id,kind", rows)
	for i := range rows {
		rows[i].Kind = null
	}
	if !isEqual("id,kind", rows) {
		t.Error("the day does not equal what a job with merge_schema writes")
	}
}
