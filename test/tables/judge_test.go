//sluice:part tables

package tables

import (
	"flag"
	"path/filepath"
	"testing"
)

var tablePattern = flag.String("tables", "*", "selects tables of the kit by name, such as 'delta_*'")

// kitWithTables returns a kit whose catalog can restore the saved tables, and the directory in which it restores them.
func kitWithTables(t *testing.T) (k *kit, lake string) {
	t.Helper()
	k = newKit(t)
	tables := installTables(t)
	k.startCatalog(tables)
	return k, filepath.Join(tables, "lake")
}

// TestJudge compacts each table of the kit twice. Spark must find the same rows in fewer files, and the second
// compaction must change nothing.
func TestJudge(t *testing.T) {
	k, _ := kitWithTables(t)
	k.script("kit/judge.py", k.sluice, *tablePattern)
}

func TestJudgeOnACluster(t *testing.T) {
	k, lake := kitWithTables(t)
	proxy := k.port()
	coordinator := k.startCluster(lake, "http://127.0.0.1:"+proxy)
	k.script("kit/judge.py", k.sluice, *tablePattern, "--port", proxy, "--coordinator", coordinator)
}

// TestJudgeWithExpiry also requires that the files of expired Iceberg snapshots are removed, and no others.
func TestJudgeWithExpiry(t *testing.T) {
	k, _ := kitWithTables(t)
	k.script("kit/judge.py", k.sluice, *tablePattern, "--expires")
}

func TestSluiceReadsTheRowsOfSpark(t *testing.T) {
	k, _ := kitWithTables(t)
	k.script("check_reading.py", k.sluice, *tablePattern)
}
