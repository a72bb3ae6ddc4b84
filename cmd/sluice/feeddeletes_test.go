package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

const applyFeed = ` --out mart --mode upsert --unique-by id --newest-by v --delete-where "Op = 'D'"`

// wantFeed runs a job after its dry run, and compares the rows that both insert, replace, delete, do not find and skip.
func (s *scene) wantFeed(line string, want [5]int64) {
	s.Helper()
	for _, flags := range []string{" --dry-run -o json", " -o json"} {
		var document struct{ Changes model.RowChanges }
		s.check(json.Unmarshal([]byte(s.must(line+flags).stdout), &document))
		c := document.Changes
		if got := [5]int64{c.Inserted, c.Replaced, c.Deleted, c.Unmatched, c.Superseded}; got != want || c.Removed != c.Deleted {
			s.Fatalf("%s%s: got %+v, want %v", line, flags, c, want)
		}
	}
}

// wantPeople checks the ids and cities of the mart, which may be a Delta table.
func (s *scene) wantPeople(rows ...string) {
	s.Helper()
	files := s.deltaFiles("mart")
	if len(files) == 0 {
		files = s.files("mart")
	}
	s.wantRows(fmt.Sprintf("SELECT id, city FROM read_parquet(['%s'], union_by_name = true)",
		strings.Join(files, "', '")), rows...)
}

func TestAFeedWithDeletesIsOneJob(t *testing.T) {
	testpart.Only(t, "guards")
	for _, layout := range []string{"", " --partition-by city", " --format delta", " --format delta --partition-by city"} {
		t.Run(layout, func(t *testing.T) {
			s := newTableScene(t)
			job := applyFeed + " --select '* exclude (Op)'" + layout
			s.write("load.csv", "id,v,city\n1,1,Graz\n2,1,Linz\n3,5,Enns\n4,1,Wels\n")
			s.wantSaid(s.must("repartition load.csv"+job), "none of its rows is a delete", true)
			s.write("changes.csv", "Op,id,v,city\nD,1,2,\nU,2,2,Wien\nD,3,2,\nD,4,2,\nI,4,3,Ried\nI,5,2,Lech\nD,5,3,\n,6,2,Hard\n")
			s.wantFeed("repartition changes.csv"+job, [5]int64{1, 2, 1, 1, 3})
			s.wantPeople("2|Wien", "3|Enns", "4|Ried", "6|Hard")

			s.parquet("slim.parquet", "SELECT 'D' AS Op, 2 AS id, 9 AS v")
			s.write("slim.json", `{"Op":"D","id":3,"v":9}`+"\n")
			s.write("slim.csv", "op,id,v\nD,4,9\n")
			for _, file := range []string{"slim.parquet", "slim.json"} {
				s.wantFeed("repartition "+file+job, [5]int64{0, 0, 1, 0, 0})
			}
			s.wantSaid(s.must("repartition slim.json"+job), "1 delete without a stored row", true)
			s.wantSaid(s.must("repartition slim.csv"+strings.Replace(job, "(Op)", "(op)", 1)), "1 deleted", true)
			s.wantPeople("6|Hard")

			s.write("partial.csv", "Op,id,v\nD,6,9\nU,7,9\n")
			s.refused("repartition partial.csv"+job, exitUsage, "partial.csv", `"city"`)
			s.write("unversioned.csv", "Op,id,v,city\nU,7,9,Rum\nD,6,,\n")
			s.refused("repartition unversioned.csv"+job, exitUsage, "unversioned.csv: row 2", `column "v" of --newest-by`)
			s.wantPeople("6|Hard")
		})
	}
}

func TestOnlyADeleteMayBeNullInARequiredColumn(t *testing.T) {
	testpart.Only(t, "gate")
	s := newTableScene(t)
	s.write("schema.sql", "id bigint NOT NULL, v bigint NOT NULL, city string NOT NULL, tags array<int> NOT NULL, Op string")
	s.write("load.json", `{"id":1,"v":1,"city":"Graz","tags":[]}
{"id":2,"v":1,"city":"Linz","tags":[1]}
{"id":3,"v":1,"city":"Enns","tags":[]}
{"id":4,"v":1,"city":"Wels","tags":[]}
`)
	s.must("repartition load.json --out mart --format delta --partition-by city --schema schema.sql")
	const first = "mart/_delta_log/00000000000000000000.json" // Sluice creates no required columns
	commit, err := os.ReadFile(first)
	s.check(err)
	s.write(first, strings.Replace(string(commit), `\"nullable\":true`, `\"nullable\":false`, 4))
	if s.countInLog("mart", `\"nullable\":false`) != 1 {
		t.Fatal("the table has no required column")
	}
	s.parquet("a.parquet", "FROM (VALUES ('D', 1, 2, NULL, NULL), ('I', 5, 2, 'Ried', [2, 3])) t(Op, id, v, city, tags)")
	s.parquet("b.parquet", "SELECT 'D' AS Op, 2 AS id, 2 AS v")
	s.wantFeed("repartition a.parquet b.parquet --execution staged"+applyFeed, [5]int64{1, 0, 2, 0, 0})
	s.write("c.json", `{"Op":"D","id":3,"v":2}`+"\n"+`{"Op":"I","id":6,"v":2,"city":"Lech","tags":[]}`+"\n")
	s.wantFeed("repartition c.json --schema schema.sql"+applyFeed, [5]int64{1, 0, 1, 0, 0})
	s.parquet("d.parquet", "FROM (VALUES ('D', 4, 2, 'Wels', [1]), ('U', 5, 3, 'Ried', NULL)) t(Op, id, v, city, tags)")
	s.refused("repartition d.parquet"+applyFeed, exitUsage, "d.parquet: row 2", `column "tags" is null`)
	s.parquet("empty.parquet", "SELECT 'U' AS Op, 4 AS id, 2 AS v, '' AS city, [1] AS tags")
	if r := s.try("repartition empty.parquet" + applyFeed); r.code == 0 || !strings.Contains(r.stderr, "not nullable") {
		t.Errorf("an empty text is null in a partition, but got %+v", r)
	}
	s.write("e.json", `{"Op":"U","id":4,"v":2,"city":null,"tags":[]}`+"\n")
	s.refused("repartition e.json --out other --schema schema.sql"+strings.TrimPrefix(applyFeed, " --out mart"), exitUsage,
		"e.json: row 1", `column "city" is null`)
	s.wantPeople("4|Wels", "5|Ried", "6|Lech")
}

func TestAFileWithoutTheMarkHasNoDeletes(t *testing.T) {
	s := newTableScene(t)
	s.write("in/1.csv", "id,city\n1,Graz\n2,Linz\n")
	s.write("in/2.csv", "id,city,alive\n1,Graz,\n3,Enns,yes\n")
	s.wantFeed("repartition in --out mart --mode upsert --unique-by id --delete-where 'alive is null'", [5]int64{2, 0, 0, 1, 1})
	s.wantPeople("2|Linz", "3|Enns")
}

func TestAFeedStopsAtAFileThatDoesNotFit(t *testing.T) {
	testpart.Only(t, "guards")
	s := newTableScene(t)
	const job = "repartition zone --new --settle 0 --merge-schema" + applyFeed
	s.write("zone/LOAD1.csv", "id,v,city\n1,1,Graz\n2,1,Linz\n")
	s.must(job)
	s.write("zone/2.csv", "Op,id,v\nD,2,3\n")
	for text, words := range map[string]string{
		"Op,id,v,city\nD,1,,\n": `column "v" of --newest-by is null`, "Op,id,v\nU,2,2\n": `lack column "city"`,
		"Op,id,v,city\nU,2,x,Wien\n": `"x"`, "Op,id,v,city\nD,,2,\n": "it is a delete",
	} {
		s.write("zone/1.csv", text)
		s.refused(job, exitUsage, "1.csv", words)
		s.wantPeople("1|Graz", "2|Linz")
	}
	s.write("zone/1.csv", "Op,id,v,city\nU,2,2,Wien\n")
	s.must(job)
	s.wantPeople("1|Graz")
	s.write("zone/4.csv", "Op,id,v\nD,1,3\n")
	s.must(job)
	s.wantPeople()
	s.write("zone/5.csv", "Op,id,v,city\nI,1,4,Wels\n")
	s.must(job)
	s.wantPeople("1|Wels")
}

func TestAFilterLosesNoDelete(t *testing.T) {
	s := newTableScene(t)
	s.write("load.csv", "Op,id,v,city\nI,1,1,Graz\nI,2,1,Graz\n")
	s.wantSaid(s.must("repartition load.csv"+applyFeed), "nothing is deleted", true)
	s.write("in.csv", "Op,id,v,city\nD,1,2,\nI,3,2,Linz\n")
	s.refused("repartition in.csv"+applyFeed+` --where "city = 'Graz'"`, exitUsage, "in.csv", "let the deletes pass")
	s.wantFeed("repartition in.csv"+applyFeed+` --where "(city = 'Graz') or (Op = 'D')"`, [5]int64{0, 0, 1, 0, 0})
	s.wantPeople("2|Graz")
}

func TestWrongConditionsForDeletesAreRefused(t *testing.T) {
	s := newTableScene(t)
	s.write("in.csv", "id,Op\n1,D\n")
	const job = "repartition in.csv --out mart --unique-by id "
	s.refused(job+`--delete-where "Op = 'D'"`, exitUsage, "--delete-where", "--mode upsert")
	for condition, words := range map[string]string{
		"": "is empty", "Op =": "--delete-where", "id > now()": "time of the job", "Op = 'D' or gone": `"gone"`,
	} {
		s.refused(job+`--mode upsert --delete-where "`+condition+`"`, exitUsage, "--delete-where", words)
	}
}
