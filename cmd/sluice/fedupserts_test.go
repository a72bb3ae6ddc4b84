package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestFedUpserts compares drawn change feeds, which a query with --new upserts, with a map of the newest row of each
// key. Jobs are killed and repeated. Files repeat rows, arrive a second time, and are damaged for a day.
func TestFedUpserts(t *testing.T) {
	testpart.Only(t, "guards")
	duckDB := duckdbtest.Program(t).Path
	for k, kind := range drawnKinds {
		t.Run(kind, func(t *testing.T) {
			proxy, counts := proxyFor(t, kind), map[string]int{}
			for i := range uint64(*numFedQueries) {
				seed := *firstFeed + i
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					t.Chdir(t.TempDir())
					run := &feedRun{T: t, rand: rand.New(rand.NewPCG(seed, uint64(k))), counts: counts}
					u := &fedUpsert{fedQuery: &fedQuery{feedRun: run, duckDB: duckDB, proxy: proxy}, newest: map[int]change{}}
					defer func() {
						if t.Failed() {
							t.Logf("to repeat: go test ./cmd/sluice -run TestFedUpserts/%s -queries 1 -seed %d\n%s", kind, seed,
								strings.Join(u.script, "\n"))
						}
					}()
					u.chooseOutput(kind, seed)
					u.play()
				})
			}
			t.Logf("%d feeds: %v", *numFedQueries, counts)
			if *numFedQueries >= 3 && counts["rows"] == 0 {
				t.Error("no feed has left a row")
			}
		})
	}
}

// change is a record of a feed. Its op is u, d, or h for a heartbeat, which the query leaves out.
type change struct {
	op           string
	id, lsn, qty int
	shop         string
}

// fedUpsert loads one change feed.
type fedUpsert struct {
	*fedQuery
	hasDeletes, joins bool

	newest   map[int]change // the model
	lsns     []int          // those that no record has got yet
	numFiles int
	sent     []change // the records of the last file
}

var citiesOfShops = map[string]string{"north": `"Oslo"`, "south": `"Rome"`, "west": "null"}

// drawJob returns the arguments of the job that loads the feed.
func (u *fedUpsert) drawJob() []string {
	list, from, newest := "id, 'p' || qty % 2 as part, qty * 100 as cents, lsn", "t", "lsn"
	var args []string
	if u.joins {
		list, from = list+", city", "t left join shops using (shop)"
		args = []string{"--input", "shops=" + writeFile(u.T, "shops.csv", "shop,city\nnorth,Oslo\nsouth,Rome\n"),
			"--type", "city=string"}
	}
	if u.hasDeletes {
		list += ", op"
		args = append(args, "--delete-where", "op = 'd'", "--select", "* exclude (op)")
	}
	if list += ", lsn // 8 as tx"; u.rand.IntN(2) == 0 {
		newest = "tx,lsn"
	}
	if u.rand.IntN(4) == 0 {
		args = append(args, "-n", "2")
	}
	return slices.Concat([]string{"query", "select " + list + " from " + from + " where op <> 'h'", "--input", "t=landing",
		"--new", "--settle", "0", "--mode", "upsert", "--unique-by", "id", "--newest-by", newest, "--duckdb", u.duckDB,
		"--memory-limit", "256MiB"}, args, u.output)
}

// drawChanges returns the records of a file, in any order, and applies them to the model.
func (u *fedUpsert) drawChanges() (changes []change) {
	for range 1 + u.rand.IntN(6) {
		c := change{op: oneOf(u.rand, "u", "u", "u", "u", "d", "d", "h"), id: 1 + u.rand.IntN(7), lsn: u.lsns[0],
			qty: u.rand.IntN(9), shop: oneOf(u.rand, "north", "south", "west")}
		u.lsns = u.lsns[1:]
		if c.op == "d" && !u.hasDeletes {
			c.op = "u"
		}
		if c.op != "h" && c.lsn > u.newest[c.id].lsn {
			u.newest[c.id] = c
		}
		changes = append(changes, slices.Repeat([]change{c}, oneOf(u.rand, 1, 1, 1, 2))...)
	}
	u.rand.Shuffle(len(changes), func(a, b int) { changes[a], changes[b] = changes[b], changes[a] })
	return changes
}

// nextPath returns the path of the next file of the zone.
func (u *fedUpsert) nextPath() string {
	u.numFiles++
	return fmt.Sprintf("landing/%d.%s", u.numFiles, u.ending)
}

func (u *fedUpsert) deliver(path string, changes []change) {
	rows := lists.Of(changes, func(c change) []string {
		return strings.Fields(fmt.Sprintf("%q %d %d %d %q", c.op, c.id, c.lsn, c.qty, c.shop))
	})
	text := fedText([]string{"op", "id", "lsn", "qty", "shop"}, rows, u.ending == "csv")
	u.record("# %s arrives:\n%s", path, text)
	if writeFile(u.T, path, text); u.ending == "parquet" {
		must(u.T, "convert", writeFile(u.T, "rows.jsonl", text), path, "--mode", "overwrite")
	}
	u.sent = changes
}

// play loads the files of two to four days, and compares the output with the model after each.
func (u *fedUpsert) play() {
	u.ending = oneOf(u.rand, "csv", "jsonl", "parquet")
	u.hasDeletes, u.joins = u.rand.IntN(3) > 0, u.rand.IntN(3) == 0
	u.lsns = lists.Of(lists.Indexes(100), func(i int) int { return i + 1 })
	if !u.hasDeletes { // versions protect rows against late records, but a deleted row has none
		u.rand.Shuffle(len(u.lsns), func(a, b int) { u.lsns[a], u.lsns[b] = u.lsns[b], u.lsns[a] })
	}
	job := u.drawJob()
	days := oneOf(u.rand, 2, 2, 3, 4)
	killed := u.rand.IntN(days + 1)
	for day := range days {
		switch event := u.rand.IntN(8); {
		case day > 0 && event == 0:
			u.counts["resent"]++
			u.deliver(u.nextPath(), u.sent)
		case day > 0 && event == 1 && u.hasDeletes:
			u.stopAtDamage(job)
		}
		for range oneOf(u.rand, 1, 1, 2) {
			u.deliver(u.nextPath(), u.drawChanges())
		}
		if day == killed {
			u.killJob(job)
		}
		u.mustLoad(job)
		if u.rand.IntN(3) == 0 {
			if u.counts["repeats"]++; u.mustLoad(job) {
				u.Fatal("a repeated job has read files")
			}
		}
		u.compare(u.newest)
	}
}

// mustLoad runs a job, and reports whether it has read files.
func (u *fedUpsert) mustLoad(job []string) bool {
	if why := u.job(append(slices.Clip(job), "--receipt", "receipt.json")); why != "" {
		u.Fatalf("the job is refused: %s", why)
	}
	return readReceipt(u.T, "receipt.json").FilesIn > 0
}

// stopAtDamage delivers a file that does not fit, and a later one, which must wait until the first is corrected.
func (u *fedUpsert) stopAtDamage(job []string) {
	u.counts["stops"]++
	before := maps.Clone(u.newest)
	path, changes := u.nextPath(), u.drawChanges()
	u.record("# %s arrives damaged", path)
	writeFile(u.T, path, map[string]string{"csv": "op,id,lsn,qty,shop\nu,one,1,1,west\n", "parquet": "PAR1 PAR1",
		"jsonl": `{"op":"u","id":"one","lsn":1,"qty":1,"shop":"west"}`}[u.ending])
	u.deliver(u.nextPath(), u.drawChanges())
	if why := u.job(job); !strings.Contains(why, "the upsert stops at") {
		u.Fatalf("got the refusal %q, want the stop of the feed", why)
	}
	u.compare(before)
	u.deliver(path, changes)
}

func (u *fedUpsert) compare(newest map[int]change) {
	var want []string
	for _, c := range newest {
		city := ""
		if u.joins {
			city = `"city":` + citiesOfShops[c.shop] + ","
		}
		if c.op != "d" {
			want = append(want, fmt.Sprintf(`{"cents":%d,%s"id":%d,"lsn":%d,"part":"p%d","tx":%d}`, c.qty*100, city, c.id,
				c.lsn, c.qty%2, c.lsn/8))
		}
	}
	slices.Sort(want)
	u.counts["rows"] += len(want)
	if len(want) == 0 && strings.Contains(sluice(u.T, append([]string{"convert", "--out", "-"}, u.stored...)...).stderr,
		"holds no data files") { // no job has written a row yet
		return
	}
	if got := u.rowsOf(u.stored...); !slices.Equal(got, want) {
		u.Fatalf("got the rows\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
