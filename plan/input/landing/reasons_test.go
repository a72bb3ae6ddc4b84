package landing

import (
	"testing"

	"github.com/sluice-engine/sluice/dataset/readlist"
)

func TestReasonsOfOlderReleasesStayOnlyIfTheyHaveNoValues(t *testing.T) {
	for stored, stays := range map[readlist.Aside]bool{
		{Why: `line 2, column "n" (field 2): "ann" is no int`}:       false,
		{Why: `the number 4711 is too large`}:                        false,
		{Why: `the input has the columns ann, 7, and the output m`}:  false,
		{Why: `line 2, column "n" (field 2): (not shown) is no int`}: true,
		{Why: whyChanged + "; run `sluice repartition in --again`"}:  true,
		{Why: `it lacks the column "id"`, NoValues: true}:            true,
		{Why: whyOlder}: true,
	} {
		if got := toKeep(stored); (got == stored) != stays || (!stays && got.Why != whyOlder) {
			t.Errorf("%s: got %s, want that it stays: %v", stored.Why, got.Why, stays)
		}
	}
}
