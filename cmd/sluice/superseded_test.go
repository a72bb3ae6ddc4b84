package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// These jobs commit although all their rows lose: they store a key, or remove a stored duplicate.
func TestSupersededRowsGiveNoFile(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for options, removed := range map[string]int64{"--mode append --key monday": 0, "--mode upsert": 1} {
		for _, execution := range []string{"fused", "staged"} {
			t.Run(options+" "+execution, func(t *testing.T) {
				s := newScene(t, "", "")
				s.write("a.csv", storedOrders)
				s.write("b.csv", "id,ts,type\n1,2020-01-01,a\n")
				s.must("repartition a.csv --no-shuffle --out mart")
				line := "repartition b.csv --out mart --unique-by id --newest-by ts --execution " + execution
				if r := s.wantChanges(line+" "+options, "", [4]int64{0, 0, 1, removed}); r.FilesOut != removed {
					t.Errorf("got %d new files, want %d that replace stored ones", r.FilesOut, removed)
				}
			})
		}
	}
}
