package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// The plan reads the rows of these jobs itself, for their deletes or their ranges.
func TestThePlanAdvisesAsATaskOnAValueThatDoesNotFit(t *testing.T) {
	for _, options := range []string{applyFeed + " --where 'id > 0'", " --out mart --range-by city -n 2"} {
		s := newScene(t, "", "")
		job := "repartition zone --new --settle 0s" + options
		s.write("zone/1.csv", feedHeader+"I,1,1,7\n")
		s.must(job)
		s.write("zone/2.csv", feedHeader+"I,2,1,2.5\n")
		s.wantSaid(s.try(job), "use --widen", true)
		s.must(job + " --widen")
		s.wantCSV("mart --select id --where 'city = 2.5 or city = 7'", "1", "2")
	}
}

func TestALateValueThatThePlanReadsStopsNoFeed(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", "")
	lines, _ := afterSample("I,1,1,7," + strings.Repeat("x", 2000) + "\n")
	s.write("zone/1.csv", "Op,id,v,city,pad\n"+lines+"I,2,1,2.5,x\n")
	s.must("repartition zone --new --settle 0s --where 'id > 0'" + applyFeed)
	s.wantCSV("mart --select id --where 'city = 2.5 or city = 7'", "1", "2")
}

func TestAFileWithAnotherSpellingIsSetAsideForItsRealFault(t *testing.T) {
	s := newScene(t, "", "")
	s.write("1.csv", "id,amount,zip\n1,5,A1\n")
	s.write("2.csv", "id,AMOUNT,zip\n2,6,10115\n")
	s.must("convert 1.csv zone/1.parquet")
	s.must("convert 2.csv zone/later/2.parquet") // a neighbour would lend its types
	s.age("zone/1.parquet", 2)
	const job = "repartition zone --out mart --new --settle 0s --select id,amount,zip"
	s.wantSaid(s.try(job), "zip=string", true)
	s.must(job + " --type zip=string")
	s.wantCSV("mart", "1,5,A1", "2,6,10115")
}

func TestATypeAppliesToAnotherSpellingInTheFeedOfAQuery(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	const job = "query 'from t' --input t=zone --out mart --new --settle 0s"
	s.parquet("zone/1.parquet", "SELECT 1 AS id, '07' AS amount")
	s.must(job)
	s.parquet("zone/2.parquet", "SELECT 2 AS id, 90 AS Amount")
	s.must(job + " --type amount=string")
	s.wantCSV("mart", "1,07", "2,90")
}

func TestAnUpsertOfJSONAdvisesOnARenamedField(t *testing.T) {
	for _, c := range []struct{ before, advice, after string }{
		{"id,city", "write 'NEW as city' in --select", "id, town as city"},
		{"*", "add --select '*, NEW as city'", "*, town as city"},
	} {
		s := newScene(t, "", "")
		const upsert = ` --out mart --mode upsert --unique-by id --delete-where "op = 'D'" --merge-schema --select `
		s.write("1.json", `{"id":1,"op":"I","city":"Graz"}`)
		s.write("2.json", `{"id":1,"op":"U","town":"Linz"}`)
		s.must("repartition 1.json" + upsert + "'" + c.before + "'")
		s.refused("repartition 2.json"+upsert+"'"+c.before+"'", exitUsage, c.advice)
		s.must("repartition 2.json" + upsert + "'" + c.after + "'")
		s.wantMart("1,Linz")
	}
}
