package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// A job that gives a column its first values writes all partitions again, one after the other. If it is killed in
// between, a compaction must not convert the finished partitions back to the old type.
func TestUnifyAfterAKilledChangeOfType(t *testing.T) {
	testpart.Only(t, "e2e")
	job := strings.Fields("repartition zone --out mart --new --settle 0 --partition-by shop")
	var first strings.Builder
	for id := range 4 {
		fmt.Fprintf(&first, `{"id":%d,"shop":"s%[1]d","weight":null}`+"\n", id)
	}
	for at, killed := 0, true; killed && !t.Failed(); at++ {
		t.Run(fmt.Sprintf("change %d", at), func(t *testing.T) {
			t.Chdir(t.TempDir())
			r := &feedRun{T: t, counts: map[string]int{}}
			writeFile(t, "zone/1.ndjson", first.String())
			r.succeed(job)
			writeFile(t, "zone/2.ndjson", `{"id":4,"shop":"s3","weight":2.5}`+"\n")
			r.killAt(job, at)
			killed = r.killed
			r.succeed([]string{"compact", "mart", "--unify"})
			r.succeed(job)
			if rows := r.rows("mart"); len(rows) != 5 || rows["4"]["weight"] != "2.5" {
				t.Errorf("got the rows %v, want 5, one of them with the weight 2.5", rows)
			}
		})
	}
}
