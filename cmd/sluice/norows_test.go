package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

var feedsOfZone = []string{
	"repartition zone", "repartition zone --format delta --mode upsert --unique-by id", "query 'from t' --input t=zone",
}

func TestDocumentsAndChecksumsAreNoRows(t *testing.T) {
	testpart.Only(t, "guards")
	for _, job := range feedsOfZone {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		job += " --out mart --new --settle 0s"
		s.write("zone/README.txt", "id,city\nDaily export,of the shop\n")
		s.write("zone/1.txt", "id,city\n1,Graz\n")
		s.wantSaid(s.must(job), "README.txt is left out", true)
		s.write("zone/changelog.csv", "id,city\n2,Linz\n")
		for _, name := range []string{"1.txt.md5", "1.txt.sha256", "LICENSE", "columns.md"} {
			s.write("zone/"+name, "d41d8cd98f00b204e9800998ecf8427e  1.txt\n")
		}
		s.must(job)
		s.wantMart("1,Graz", "2,Linz")
		s.wantCSV("zone --input-format csv", "1,Graz", "2,Linz")
	}
}

func TestAnOverwriteInPlaceKeepsTheReadme(t *testing.T) {
	s := newScene(t, "", "")
	s.asParquet("mart/1.parquet", "id,city\n1,Graz\n")
	s.write("mart/README.txt", "Cities")
	s.must("repartition mart --out mart --mode overwrite")
	s.wantFile("mart/README.txt", "Cities")
	s.wantMart("1,Graz")
}

func TestASnapshotWithAnEmptyListHasNoRows(t *testing.T) {
	testpart.Only(t, "guards")
	for _, job := range feedsOfZone {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		job += " --out mart --new --settle 0s"
		s.write("zone/1.json", `{"at":1,"items":[{"id":1,"city":"Graz"}]}`)
		s.must(job + " --json-rows items")
		s.write("zone/2.json", `{"at":2,"items":[]}`)
		s.wantSaid(s.must(job), "1 without rows", true)
		s.write("zone/3.json", `{"at":3,"about":"`+strings.Repeat("long ", 2000)+`","items":[]}`)
		s.write("zone/4.json", `{"at":4,"items":[{"id":2,"city":"Linz"}]}`)
		s.must(job)
		s.wantSaid(s.must(job), "4 read before", true)
		s.wantMart("1,Graz", "2,Linz")
		s.write("zone/5.json", `{"at":5,"items":[`)
		if r := s.try(job); r.code == exitDone {
			t.Errorf("%s: got %s, want that a truncated file does not count as read", job, r.stdout)
		}
	}
}

func TestJSONGetsNewColumnsFromJSON(t *testing.T) {
	testpart.Only(t, "guards")
	for _, job := range []string{"repartition zone", "query 'from t' --input t=zone"} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		job += " --out mart --format ndjson --new --settle 0s"
		s.write("zone/1.json", `{"id":1}`)
		s.must(job)
		s.write("4.csv", "id,town\n4,Wels\n")
		s.refused("repartition 4.csv --out mart --format ndjson --mode append", exitUsage, "--merge-schema")
		s.write("zone/2.json", `{"id":2,"city":"Linz"}`)
		s.must(job)
		s.write("3.json", `{"id":3,"city":"Enns","zip":4470}`)
		s.must("repartition 3.json --out mart --format ndjson --mode append")
		s.wantMart("1,", "2,Linz", "3,Enns")
	}
}
