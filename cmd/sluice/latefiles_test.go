package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestALateFileBringsNoDeletedRowBack(t *testing.T) {
	testpart.Only(t, "gate")
	for _, c := range []struct{ options, first, late, later string }{
		{"", "1.csv", "9.csv", "10.csv"},
		{" --format delta --select id,v,city", "1.csv", "9.csv", "10.csv"},
		{" --partition-by city", "2026-05-01/part-1.csv", "2026-05-01/part-2.csv", "2026-05-02/part-1.csv"},
		{"", "20260501.csv", "LOAD00000001.csv", "20260502.csv"},
	} {
		s := newScene(t, "", "")
		job := "repartition zone --new --settle 0s" + applyFeed + c.options
		s.write("zone/"+c.first, feedHeader+"I,1,1,Graz\nI,2,1,Linz\nI,3,1,Enns\nI,4,1,Ried\nI,5,1,Imst\n")
		s.write("zone/"+c.later, feedHeader+"D,1,3,\nD,2,2,\nD,3,2,\nU,4,3,Melk\nD,5,2,\nI,5,3,Lienz\nD,7,2,\n")
		s.must(job)
		// The delete of 1 is newer, that of 2 has the same version in a later file, and that of 3 is older.
		s.write("zone/"+c.late, feedHeader+"U,1,2,Wels\nU,2,2,Wels\nI,3,3,Wels\nU,4,2,Wels\n"+
			"U,5,1,Wels\nI,6,1,Wels\nI,7,1,Wels\n")
		s.wantFeed(job, [5]int64{2, 0, 0, 0, 5})
		s.wantMart("3,Wels", "4,Melk", "5,Lienz", "6,Wels")
	}
}

func TestAnOlderFileOfAnyNameComesLate(t *testing.T) {
	s := newScene(t, "", "")
	s.land("zone/monday.csv", 5, feedHeader+"I,1,1,Graz\nI,2,1,Linz\n")
	s.land("zone/friday.csv", 3, feedHeader+"D,1,3,\n")
	s.must(settlingFeed)
	s.land("zone/tuesday.csv", 4, feedHeader+"U,1,2,Wels\nI,3,2,Enns\n")
	s.must(settlingFeed)
	s.wantMart("2,Linz", "3,Enns")
}

func TestALateInsertPassesAFileThatCannotBeCompared(t *testing.T) {
	s := newScene(t, "", "")
	const job = "repartition zone --new --settle 0s" + applyFeed
	s.write("zone/3.csv", "Op,key,v,city\nI,1,1,Graz\n")
	s.must(job + " --select '*, key as id'")
	s.write("zone/2.csv", feedHeader+"I,2,1,Linz\n")
	s.wantSaid(s.must(job), "cannot be compared", true)
	s.wantMart("1,Graz", "2,Linz")
}

// lateQuery computes the key, the version and the mark, so that only its result shows them.
const lateQuery = `query "select upper(o) as Op, k + 1 as id, n * 2 as v, city from t" --input t=zone` +
	" --new --settle 0s" + applyFeed

const lateHeader = "o,k,n,city\n"

func TestALateFileOfAQueryBringsNoDeletedRowBack(t *testing.T) {
	testpart.Only(t, "guards")
	for _, options := range []string{"", " --format delta"} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		s.write("zone/1.csv", lateHeader+"i,0,1,Graz\ni,1,1,Linz\ni,2,1,Enns\ni,3,1,Ried\n")
		s.write("zone/10.csv", lateHeader+"d,0,3,\nd,1,2,\nd,2,2,\nu,3,3,Melk\ni,8,1,Imst\n")
		s.must(lateQuery + options)
		s.must("delete mart --where 'id = 9'") // the later file is not applied again
		// The delete of the first row is newer, that of the second has the same version, and that of the third is older.
		s.write("zone/9.csv", lateHeader+"u,0,2,Wels\nu,1,2,Wels\ni,2,3,Wels\nu,3,2,Wels\ni,5,1,Wels\n")
		r := s.receipt(lateQuery + options)
		if r.FilesIn != 1 || r.Changes.Inserted != 2 || r.Changes.Superseded != 3 {
			t.Errorf("got %d files and %+v, want 1 file, 2 inserted rows and 3 outdated ones", r.FilesIn, r.Changes)
		}
		s.wantMart("3,Wels", "4,Melk", "6,Wels")
		s.wantSaid(s.must(lateQuery+options), "no new files", true)
		s.wantNoStagedResult()
	}
}

func TestAQueryStopsIfALateRowMayTieWithItsDelete(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("zone/1.csv", lateHeader+"i,0,1,Graz\ni,1,1,Linz\ni,2,1,Enns\n")
	s.write("zone/5.csv", lateHeader+"d,0,2,\nd,1,2,\n")
	s.must(lateQuery)
	s.write("zone/4.csv", lateHeader+"u,0,2,Wels\n")
	s.write("zone/6.csv", lateHeader+"i,1,2,Melk\n")
	s.refused(lateQuery, exitUsage, "4.csv comes late", "--exclude")
	s.must(lateQuery + " --exclude 6.csv")
	s.must(lateQuery)
	s.wantMart("2,Melk", "3,Enns")
}

func TestALateInsertOfAQueryPassesAFileThatCannotBeCompared(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("zone/3.csv", "o,key,n,city\ni,0,1,Graz\n")
	s.must(strings.Replace(lateQuery, "k + 1", "key + 1", 1))
	s.write("zone/2.csv", lateHeader+"i,1,1,Linz\n")
	s.wantSaid(s.must(lateQuery), "cannot be compared", true)
	s.wantMart("1,Graz", "2,Linz")
}
