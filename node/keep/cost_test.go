package keep_test

import (
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/keep"
)

var lastDay = flag.Int("days", 500, "the last day of TestDay500CostsAsMuchAsDay50")

// TestDay500CostsAsMuchAsDay50 has an append every five minutes and a round every fifteen on both days. The other days
// have two of each, so that the test ends.
func TestDay500CostsAsMuchAsDay50(t *testing.T) {
	testpart.Only(t, "keep")
	for format, metadata := range map[string]string{"iceberg": "db.events/metadata/", "delta": "delta/_delta_log/"} {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			l, out := newLake(t, *lastDay+2), outputs[format]
			k := l.keeper(keep.Options{Targets: []string{out}, Job: model.JobSpec{ExpireSnapshots: "7d"}}, 15*time.Minute)
			requests, files := map[int]int{}, make([]int, *lastDay+1)
			for d := 1; d <= *lastDay; d++ {
				rounds, appends := 2, 1
				if d == 50 || d == *lastDay {
					rounds, appends = 96, 3
				}
				before := l.requests()
				for range rounds {
					for range appends {
						l.deliver(out, 1)
						l.pass(day / time.Duration(rounds*appends))
					}
					l.round(k)
				}
				requests[d] = l.requests() - before
				files[d] = l.numObjects(metadata)
			}
			early, late := slices.Max(files[90:*lastDay/2]), slices.Max(files[*lastDay/2:*lastDay])
			t.Logf("requests: %d on day 50, %d on day %d; metadata files: at most %d in the first half, %d in the second",
				requests[50], requests[*lastDay], *lastDay, early, late)
			if requests[*lastDay] > requests[50]*3/2 || late > early*11/10 {
				t.Errorf("the cost has grown")
			}
			if got := l.rowsOf(out); got != int64(l.numFiles) {
				t.Errorf("got %d rows, want %d", got, l.numFiles)
			}
		})
	}
}

func TestADayWithAnAppendEachMinute(t *testing.T) {
	testpart.Only(t, "keep")
	const rows = 1000
	for format, out := range outputs {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			l := newLake(t, 3)
			k := l.keeper(keep.Options{Targets: []string{out}, Job: model.JobSpec{ExpireSnapshots: "1h"}}, 15*time.Minute)
			var appended, rewritten, most int64
			for minute := 1; minute <= 26*60; minute++ {
				if minute <= 24*60 {
					appended += l.deliver(out, rows).BytesOut
				}
				l.pass(time.Minute)
				if minute%15 == 0 {
					r := l.round(k)
					rewritten, most = rewritten+r.Work.BytesRewritten, max(most, r.Tables[0].SmallFiles)
				}
			}
			t.Logf("%.2f bytes are rewritten for each one, and at most %d files are small",
				float64(rewritten)/float64(appended), most)
			if files := l.round(k).Tables[0].Files; rewritten > 4*appended || most > 100 || files != 1 {
				t.Errorf("want at most 4 and 100, and one file in the end instead of %d", files)
			}
			if got := l.rowsOf(out); got != 24*60*rows {
				t.Errorf("got %d rows, want %d", got, 24*60*rows)
			}
		})
	}
}

func TestARoundOver1000UnchangedTables(t *testing.T) {
	testpart.Only(t, "keep")
	checkUnchangedTables(t, 1000)
}
