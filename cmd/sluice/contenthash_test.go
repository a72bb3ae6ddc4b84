package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOnlyJobsThatNeedTheContentHashReportIt(t *testing.T) {
	const (
		none   = -1
		upsert = "repartition changes.csv --out mart --mode upsert --unique-by id"
	)
	for line, want := range map[string]int64{
		"repartition mart --out other":                                 none,
		"repartition mart --out other --by id -n 2 --execution staged": none,
		"repartition rows.csv --out other --format csv":                none,
		"repartition changes.csv --out mart --mode append":             none,
		"repartition changes.csv --out mart --mode overwrite":          none,
		upsert:                       none,
		upsert + " --verify content": 5,
		"repartition mart --out other --verify content":                         4,
		"repartition mart --out other --verify content --where id<0":            0,
		"repartition mart --out other --verify content -n 2 --execution staged": 4,
		"repartition mart --out mart --mode overwrite":                          none,
		"compact mart --unique-by plan":                                         none,
		"repartition mart --out mart --mode overwrite --verify content":         4,
		"delete mart --where id=1":                                              3,
	} {
		t.Run(line, func(t *testing.T) {
			t.Chdir(t.TempDir())
			writeFile(t, "rows.csv", "id,plan\n1,free\n2,free\n3,pro\n4,pro\n")
			writeFile(t, "changes.csv", "id,plan\n2,pro\n5,free\n")
			must(t, "repartition", "rows.csv", "--out", "mart", "-n", "1")
			var receipt struct {
				Hash *model.ContentHash `json:"content_hash"`
			}
			printed := must(t, slices.Concat(strings.Fields(line), []string{"-o", "json"})...)
			if err := json.Unmarshal([]byte(printed), &receipt); err != nil {
				t.Fatal(err)
			}
			if h := receipt.Hash; (h == nil) != (want == none) || (h != nil && h.Rows != want) {
				t.Errorf("the receipt has the hash %+v, want one of %d rows", h, want)
			}
		})
	}
}

func TestACompactionReportsTheHashOfItsRowsOnRequest(t *testing.T) {
	for _, table := range [][]string{nil, {"--format", "delta"}} {
		t.Chdir(t.TempDir())
		writeFile(t, "rows.csv", "id,plan\n1,free\n2,free\n3,pro\n4,pro\n")
		must(t, append([]string{"repartition", "rows.csv", "--out", "mart", "--max-rows-per-file", "1"}, table...)...)
		_, want, _ := strings.Cut(strings.TrimSpace(must(t, "verify", "mart", "mart")), "content hash ")
		receipt := must(t, "compact", "mart", "--verify", "content", "-o", "json")
		if !strings.Contains(receipt, `"`+want+`"`) {
			t.Errorf("a compaction %v lacks the hash %s:\n%s", table, want, receipt)
		}
		must(t, "repartition", "rows.csv", "--out", "mart", "--mode", "append")
		receipt = must(t, "compact", "mart", "-o", "json")
		if strings.Contains(receipt, "content_hash") || !strings.Contains(receipt, `"rows_out": 8`) {
			t.Errorf("a compaction %v of 8 rows has a hash that nothing has compared:\n%s", table, receipt)
		}
	}
}
