package tables

import (
	"flag"
	"fmt"
	"testing"
)

// Five histories have each operation of each engine, and each printable character.
var numTurnHistories = flag.Int("turn-histories", 5, "the number of histories of TestTurnsOnDelta and TestTurnsOnIceberg")

// TestTurnsOnDelta lets Spark and deltalake delete, update, merge, overwrite and vacuum after Sluice.
//
//sluice:part delta
func TestTurnsOnDelta(t *testing.T) { playTurns(t, "check_delta_turns.py") }

// TestTurnsOnIceberg does the same with Spark and pyiceberg.
//
//sluice:part iceberg
func TestTurnsOnIceberg(t *testing.T) { playTurns(t, "check_iceberg_turns.py") }

func playTurns(t *testing.T, script string) {
	k := newKit(t)
	k.startCatalog(t.TempDir())
	k.script(script, k.sluice, "--seed", fmt.Sprint(*firstSeed), "--histories", fmt.Sprint(*numTurnHistories))
}
