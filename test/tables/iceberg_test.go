//sluice:part iceberg

package tables

import (
	"flag"
	"strconv"
	"testing"
)

var numCommits = flag.Int("commits", 40, "the number of commits of a stream, which makes one each second")

// TestSparkReadsTheRowsOfSluice writes Iceberg and Delta tables.
func TestSparkReadsTheRowsOfSluice(t *testing.T) {
	k := newKit(t)
	k.startCatalog(t.TempDir())
	k.script("check_writing.py", k.sluice)
}

func TestCompactionsNextToAStreamOfUpserts(t *testing.T) {
	k := newKit(t)
	k.startCatalog(t.TempDir())
	k.script("check_streams.py", k.sluice, strconv.Itoa(*numCommits))
}

func TestCompactionsNextToAStreamOnS3(t *testing.T) {
	k := newKit(t)
	catalog := k.startSeaweedFS()
	k.script("check_streams.py", k.sluice, strconv.Itoa(*numCommits), catalog)
}
