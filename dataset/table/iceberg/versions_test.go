package iceberg

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
)

// commitVersions writes the metadata files that follow a version up to a number, with logs of two entries.
func (w *world) commitVersions(dir, writer string, v versionFile, first, last int) versionFile {
	for n := first; n <= last; n++ {
		log := append([]logEntry{}, v.Log[max(len(v.Log)-1, 0):]...)
		if v.location != "" {
			log = append(log, logEntry{v.location, v.UpdatedMs})
		}
		v = versionFile{UUID: "u", UpdatedMs: int64(n + 1), Log: log,
			location: fmt.Sprintf("%s/%05d-%s.metadata.json", dir, n, writer)}
		text, err := json.Marshal(v)
		w.must(err)
		w.must(os.WriteFile(v.location, text, 0o666))
	}
	return v
}

func TestALongHistoryTakesFewReadsAndStillShowsACopy(t *testing.T) {
	w, dir := newWorld(t), t.TempDir()
	parted := w.commitVersions(dir, "own", versionFile{}, 0, 100)
	copied := w.commitVersions(dir, "copy", parted, 101, 105)
	failed := w.commitVersions(dir, "failed", parted, 101, 101)
	current := w.commitVersions(dir, "own", parted, 101, 500)
	n, err := w.table.listNeighborhood(t.Context(), table.Search{Dir: dir}, nil, dir)
	w.must(err)
	own, err := n.trace(t.Context(), &current)
	w.must(err)
	w.equal("own versions", len(own.replacedMs), 501)
	if len(own.links) > 12 {
		t.Errorf("got %d reads, want at most 12", len(own.links))
	}
	w.equal("the copy is another table", own.isLeftBy(&copied), true)
	w.equal("the failed commit is another table", own.isLeftBy(&failed), false)
	failed.UpdatedMs += 2 * longestRace.Milliseconds()
	w.equal("a much later commit is another table", own.isLeftBy(&failed), true)
}
