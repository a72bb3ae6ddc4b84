package tables

import (
	"flag"
	"fmt"
	"testing"
)

var numOrphanHistories = flag.Int("orphan-histories", 2, "the number of histories of TestUpkeepNextToSpark, by format")

// TestUpkeepNextToSpark lets Spark judge tables with variants and with CLUSTER BY, and the removal of orphans.
//
//sluice:part tables
func TestUpkeepNextToSpark(t *testing.T) {
	k := newKit(t)
	k.startCatalog(t.TempDir())
	k.script("check_upkeep.py", k.sluice)
	k.script("check_orphans.py", k.sluice, fmt.Sprint(*firstSeed), fmt.Sprint(*numOrphanHistories))
}
