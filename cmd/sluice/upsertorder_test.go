package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
)

const (
	upsertMart = "repartition --out mart --mode upsert --unique-by id "
	upsertZone = upsertMart + "zone --new --settle 0s "
)

// refusedEarly checks that a job and its dry run are refused with some words.
func (s *scene) refusedEarly(line string, words ...string) result {
	s.Helper()
	s.refused(line+" --dry-run", exitUsage, words...)
	return s.refused(line, exitUsage, words...)
}

func TestTheLaterRowIsThatOfAFeed(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.land("zone/LOAD1.csv", 1, "id,v,city\n1,1,load\n2,1,load\n3,1,load\n")
	s.land("zone/9/batch-9.csv", 2, "id,v,city\n1,1,nine\n2,1,nine\n") // a copy has lost the times
	s.land("zone/9/batch-10.csv", 5, "id,v,city\n1,1,ten\n")
	s.land("zone/10/batch-1.csv", 9, "id,v,city\n2,1,next\n")
	for _, job := range []string{
		upsertMart + "zone", upsertMart + "zone --newest-by v", upsertMart + "zone --format delta", upsertZone,
		"repartition zone --out mart --unique-by id", "repartition zone --out mart --unique-by id --mode append",
	} {
		s.check(os.RemoveAll("mart"))
		s.wantWarning(job, "", false)
		s.wantMart("1,ten", "2,next", "3,load")
	}
	s.must(upsertMart + "zone/9/batch-10.csv zone/9/batch-9.csv")
	s.wantMart("1,nine", "2,nine", "3,load")
}

func TestTheOrderOfAShellMustNotUndoRows(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.land("zone/batch-1.csv", 9, "id,city\n1,one\n")
	s.land("zone/batch-9.csv", 5, "id,city\n1,nine\n")
	s.land("zone/batch-10.csv", 2, "id,city\n1,ten\n")
	s.refusedEarly(upsertMart+"zone/batch-1.csv zone/batch-10.csv zone/batch-9.csv", "batch-9.csv is older", "oldest first")
	s.must(upsertMart + "zone/batch-1.csv zone/batch-9.csv zone/batch-10.csv")
	s.wantMart("1,ten")
}

func TestDatesWithTheYearLastAreOrderedOrRefused(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.land("zone/stock_02-05-2024.csv", 9, "id,city\n1,early\n")
	s.land("zone/stock_01-06-2024.csv", 1, "id,city\n1,june\n")
	s.refusedEarly(upsertMart+"zone", "stock_02-05-2024.csv is older", "--newest-by") // it could be February 5
	s.land("zone/stock_31-05-2024.csv", 2, "id,city\n1,may\n")
	s.wantWarning(upsertMart+"zone", "", false)
	s.wantMart("1,june")
}

func TestAnOlderFileWithAnotherNameMustNotWin(t *testing.T) {
	testpart.Only(t, "gate")
	for _, c := range []struct {
		input, older string
		age          time.Duration
		refused      bool
	}{
		{"zone", "1", time.Hour, true},
		{"'zone/*.csv' --format delta", "1", time.Hour, true},
		{"zone --new --settle 0s", "1", time.Hour, true},
		{"zone", "1", time.Minute, false},
		{"zone", "2,1\n2", time.Hour, false}, // both files lose rows, but not against each other
		{"zone --newest-by city", "1", time.Hour, false},
		{"zone/june.csv zone/may.csv", "1", time.Hour, false},
		{"zone last.csv", "1", time.Hour, false},
	} {
		s := newScene(t, "", "")
		s.write("zone/june.csv", "id,city\n1,10\n1,11\n")
		s.write("zone/may.csv", "id,city\n"+c.older+",9\n")
		s.write("last.csv", "id,city\n1,12\n")
		at := time.Unix(1e9, 0)
		s.check(os.Chtimes("zone/june.csv", at, at))
		s.check(os.Chtimes("zone/may.csv", at, at.Add(-c.age)))
		if !c.refused {
			s.wantWarning(upsertMart+c.input, "", false)
			continue
		}
		s.refusedEarly(upsertMart+c.input, "may.csv is older", "2 rows of", "june.csv", "separate inputs")
		_, options, _ := strings.Cut(c.input, " ")
		s.must(upsertMart + "zone/may.csv zone/june.csv " + options)
		s.wantMart("1,11")
		if strings.Contains(options, "--new") {
			s.wantSaid(s.must(upsertZone), "no new files", true)
		}
	}
}

func TestAFirstLoadWithAnotherNameMustNotWin(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("dms/full1.csv", "id,v\n1,1\n2,1\n3,1\n")
	s.write("dms/2024.csv", "Op,id,v\nD,1,2\nU,2,2\n")
	s.write("apart/full1.csv", "id,v\n3,1\n")
	s.write("apart/2024.csv", "Op,id,v\nD,1,2\nU,2,2\n")
	s.write("nights/1.csv", "Op,id,v\nD,1,2\n")
	s.write("nights/2.csv", "id,v\n1,3\n")
	s.write("json/a.ndjson", `{"id":1,"Op":"D"}`)
	s.write("json/b.ndjson", `{"id":1}`)
	s.must("convert dms/full1.csv parquet/full1.parquet")
	s.must("convert dms/2024.csv parquet/2024.parquet")
	for input, refused := range map[string]bool{
		"dms": true, "parquet": true, "dms --new --settle 0s": true,
		"dms --newest-by v": false, "dms/full1.csv dms/2024.csv": false, "apart": false, "nights": false, "json": false,
	} {
		s.check(os.RemoveAll("mart"))
		if job := upsertMart + `--delete-where "Op = 'D'" ` + input; refused {
			s.refusedEarly(job, "full1.", "looks like a first load", "--newest-by")
		} else {
			s.wantWarning(job, "", false)
		}
	}
}

func TestAnUpsertWithoutVersionsStopsAtAFileThatDoesNotFit(t *testing.T) {
	testpart.Only(t, "gate")
	for _, options := range []string{"", "--on-bad-file skip"} {
		s := newScene(t, "", "")
		s.write("zone/8.csv", "id,city\n1,10\n2,5\n")
		s.must(upsertZone + options)
		s.write("zone/9.csv", "id,city\n1,11\n2,5.5\n")
		s.write("zone/10.csv", "id,city\n1,12\n")
		s.refusedEarly(upsertZone+options, "9.csv", "the upsert stops")
		s.wantMart("1,10", "2,5")
		s.must(upsertZone + options + " --widen")
		s.wantMart("1,12.0", "2,5.5")

		s.write("zone/10.csv", "id,city\n1,13\n")
		s.write("zone/11.csv", "id,city\n1,14\n")
		s.refusedEarly(upsertZone+options, "the upsert stops at", "10.csv")
		s.must(upsertZone + options + " --changed read")
		s.wantMart("1,14.0", "2,5.5")
	}
}

func TestALateFileMustNotUndoALaterOne(t *testing.T) {
	testpart.Only(t, "gate")
	for _, options := range []string{"", "--format delta", `--delete-where "city = 'gone'"`} {
		s := newScene(t, "", "")
		job := upsertZone + options
		s.write("zone/1.csv", "id,city\n1,Graz\n")
		s.write("zone/10.csv", "id,city\n1,Wels\n3,Lech\n")
		s.must(job)
		s.write("zone/2.csv", "id,city\n2,Enns\n3,Lech\n") // it changes no row of the later file
		s.wantWarning(job, "", false)
		s.write("zone/9.csv", "id,city\n1,gone\n4,Ried\n")
		r := s.refusedEarly(job, "9.csv comes late", "10.csv")
		s.wantMart("1,Wels", "2,Enns", "3,Lech")
		s.check(os.CopyFS("copies", os.DirFS("zone")))
		s.must(upsertMart + "copies/9.csv copies/10.csv " + options)
		s.must(job + " " + strings.TrimSpace(r.stderr[strings.Index(r.stderr, "--from-now"):]))
		s.wantSaid(s.must(job), "no new files", true)
		s.wantMart("1,Wels", "2,Enns", "3,Lech", "4,Ried")
	}
}

func TestNamesThatProveNoOrderFollowTheirArrival(t *testing.T) {
	testpart.Only(t, "gate")
	for _, names := range [][]string{{"31-05-2024", "01-06-2024"}, {"31052024", "01062024"}, {"may", "june"}} {
		s := newScene(t, "", "")
		for i, name := range names {
			s.write("zone/"+name+".csv", fmt.Sprintf("id,city\n1,%d\n", i))
			s.wantWarning(upsertZone, "", false)
		}
		s.wantMart("1,1")
	}
}

func TestAFileThatIsSentAgainMustNotUndoChanges(t *testing.T) {
	testpart.Only(t, "gate")
	for _, c := range []struct {
		options          string
		deletes, refused bool
	}{
		{"", false, true}, {"--format delta", true, true}, {"--duplicates read", true, false},
		{"--duplicates skip", true, false}, {"--newest-by city", false, false}, {"--newest-by city", true, true},
	} {
		s := newScene(t, "", "")
		job := upsertZone + c.options
		s.write("zone/a.csv", "id,city\n1,1\n2,1\n")
		s.must(job)
		s.write("zone/b.csv", "id,city\n1,2\n")
		s.wantWarning(job, "", false)
		want := []string{"1,2", "2,1"}
		if c.deletes {
			s.must("delete mart --where 'id = 2'")
			want = want[:1]
		}
		s.write("zone/resent.csv", "id,city\n1,1\n2,1\n")
		if !c.refused {
			s.wantWarning(job, "", false)
			continue
		}
		s.refusedEarly(job, "resent.csv", "--duplicates skip")
		s.must(job + " --duplicates skip")
		s.must(job) // the choice is needed only once
		s.wantMart(want...)
	}
}

func TestAValueReturnsNextToAnArchive(t *testing.T) {
	s := newScene(t, "", "")
	s.write("zone/1.csv", "id,city\n1,Graz\n")
	s.write("zone/2.csv", "id,city\n1,Linz\n2,Wels\n")
	s.write("zone/3.csv", "id,city\n2,Enns\n")
	s.must(upsertZone)
	s.check(os.Mkdir("zone/done", 0o755))
	s.check(os.Rename("zone/2.csv", "zone/done/2.csv"))
	s.write("zone/4.csv", "id,city\n1,Graz\n")
	s.refused(upsertZone, exitUsage, "4.csv", "--duplicates read, and --exclude the moved")
	s.must(upsertZone + "--duplicates read --exclude done")
	s.wantMart("1,Graz", "2,Enns")
}

func TestADeleteWithoutAPartOfItsKeyMustFindARow(t *testing.T) {
	testpart.Only(t, "gate")
	for _, layout := range []string{"", " --partition-by city", " --partition-by city --format delta"} {
		s := newScene(t, "", "")
		job := "repartition in" + strings.Replace(applyFeed, "by id", "by city,id", 1) + layout
		s.write("in/1.csv", feedHeader+"I,1,1,Graz\nI,2,1,\nI,3,1,\nD,3,2,\nD,4,2,Linz\n")
		s.wantWarning(job, "", false)
		s.write("in/1.csv", feedHeader+"D,2,3,\n") // null is a value of this key
		s.write("in/2.csv", feedHeader+"I,5,3,Enns\nD,1,3,\n")
		s.refusedEarly(job, `1 delete with null in "city"`, "2.csv", "out of --unique-by")
		s.must("repartition in" + applyFeed + layout)
		s.wantMart("5,Enns")
	}
}

func TestAMarkThatNoFileHasEverHadIsRefused(t *testing.T) {
	testpart.Only(t, "guards")
	for _, options := range []string{"", "--format delta", "--new --settle 0s"} {
		s := newScene(t, "", "")
		night := 0
		job := func(file, mark, text string) string {
			night++
			s.check(os.RemoveAll("in"))
			s.write("night.csv", fmt.Sprintf(text, night))
			s.must("convert night.csv in/" + fmt.Sprintf(file, night))
			return upsertMart + fmt.Sprintf(`in --select id,city %s --delete-where "%s = 'yes'"`, options, mark)
		}
		const marked, plain = "id,city,deleted\n%d,Graz,no\n", "id,city\n%d,Graz\n"
		s.must(job("%d.csv", "deleted", plain))
		s.must(job("LOAD%d.csv", "deleted", plain))
		s.refusedEarly(job("%d.csv", "delted", marked), `did you mean "deleted"?`)
		s.refusedEarly(job("%d.ndjson", "delted", marked), `did you mean "deleted"?`)
		s.refusedEarly(job("%d.csv", "op", marked), `no column "op"`)
		line := job("%d.parquet", "deleted", plain)
		s.refusedEarly(line, `no column "deleted"`, "without --delete-where")
		s.must(line[:strings.Index(line, "--delete-where")])
		s.must(job("%d.ndjson", "deleted", plain)) // its writer may have left out the nulls
		s.must(job("%d.parquet", "deleted", marked))
		s.wantWarning(job("%d.csv", "deleted", plain), "", false)
		s.wantWarning(job("%d.parquet", "deleted", plain), "", false)
		s.wantMart("1,Graz", "2,Graz", "6,Graz", "7,Graz", "8,Graz", "9,Graz", "10,Graz")
	}
}

func TestATypeConfirmsADroppedColumn(t *testing.T) {
	testpart.Only(t, "gate")
	for _, layout := range []string{"", "--partition-by city", "--format delta", "--format delta --partition-by city"} {
		s := newScene(t, "", "")
		s.write("full.csv", "id,v,city\n1,a,Graz\n2,a,Linz\n")
		s.must(upsertMart + "full.csv " + layout)
		s.write("short.csv", "id,v\n1,b\n")
		s.refused(upsertMart+"short.csv "+layout, exitUsage, "--type city=string")
		s.wantWarning(upsertMart+"short.csv --type city=string "+layout, "", false)
		s.wantMart("1,", "2,Linz")
	}
}

func TestAFileWithoutTheMarkMustNotEraseItsValues(t *testing.T) {
	testpart.Only(t, "gate")
	for _, layout := range []string{"", "--format delta"} {
		s := newScene(t, "", "")
		job := upsertMart + `in --delete-where "city = 'gone'" ` + layout
		s.write("in/full.csv", "id,v,city\n1,a,Graz\n2,a,\n3,a,Linz\n")
		s.must(job)
		s.write("in/full.csv", "id,v,city\n3,b,Wels\n")
		s.write("in/short.csv", "id,v\n2,b\n4,b\n")
		s.wantWarning(job, "", false)
		s.write("in/short.csv", "id,v\n1,b\n")
		s.refusedEarly(job, "short.csv", "--type city=string")
		s.wantWarning(job+" --type city=string", "", false)
		s.wantMart("1,", "2,", "3,Wels", "4,")

		s.check(os.RemoveAll("in"))
		s.write("in/LOAD2.csv", "id,v\n3,c\n")
		s.wantWarning(job, "", false)
	}
}
