package tables

import (
	"flag"
	"fmt"
	"testing"
)

var numOrphanHistories = flag.Int("orphan-histories", 2, "the number of histories of TestOrphansNextToSpark, by format")

// TestUpkeepNextToSpark lets Spark judge tables with variants and with CLUSTER BY.
//
//sluice:part tables
func TestUpkeepNextToSpark(t *testing.T) {
	k := newKit(t)
	k.startCatalog(t.TempDir())
	k.script("check_upkeep.py", k.sluice)
}

// TestOrphansNextToSpark compares the removed orphans with those that Spark finds. Then it expires snapshots and
// removes orphans next to a second table.
//
//sluice:part tables
func TestOrphansNextToSpark(t *testing.T) {
	k := newKit(t)
	k.startCatalog(t.TempDir())
	k.script("check_orphans.py", k.sluice, fmt.Sprint(*firstSeed), fmt.Sprint(*numOrphanHistories))
}
