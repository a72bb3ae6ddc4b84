package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestADeleteWithoutAPartOfItsKeyGetsAWarning(t *testing.T) {
	testpart.Only(t, "gate")
	for _, layout := range []string{"", " --partition-by city", " --partition-by city --format delta"} {
		s := newScene(t, "", "")
		job := "repartition in" + strings.Replace(applyFeed, "by id", "by city,id", 1) + layout
		s.write("in/1.csv", feedHeader+"I,1,1,Graz\nI,2,1,\nI,3,1,\nD,3,2,\nD,4,2,Linz\n")
		s.wantWarning(job, "", false)
		s.write("in/1.csv", feedHeader+"D,2,3,\n") // null is a value of this key
		s.write("in/2.csv", feedHeader+"I,5,3,Enns\nD,1,3,\n")
		s.wantWarning(job, `1 delete with null in "city".*2.csv`, true)
	}
}

func TestAFileWithoutTheColumnOfIsNullGetsAWarning(t *testing.T) {
	testpart.Only(t, "gate")
	const whole, short = `{"id":1,"alive":true,"Op":"I"}`, `{"id":2}`
	for _, c := range []struct{ condition, first, second, want string }{
		{"alive is null", whole, short, `"alive".*2.json.*no row is a delete`},
		{"alive is null", short, short, `"alive".*1.json.*no row is a delete`},
		{"not (alive is not null)", whole, short, `"alive".*2.json`},
		{"alive is null or Op = 'D'", whole, `{"id":2,"Op":"I"}`, `"alive".*2.json.*true for every row`},
		{"alive is null", whole, `{"id":2,"alive":null}`, ""},
		{"alive is not null", whole, short, ""},
	} {
		s := newScene(t, "", "")
		s.write("in/1.json", whole)
		s.must("repartition in --out mart")
		s.write("in/1.json", c.first)
		s.write("in/2.json", c.second)
		s.wantWarning(`repartition in --out mart --mode upsert --unique-by id --type Op=string --delete-where "`+
			c.condition+`"`, `is null.*missing|delete_where.*`+c.want, c.want != "")
	}
}

func TestAMisspelledMarkIsRefusedOnceTheOutputHasRows(t *testing.T) {
	testpart.Only(t, "gate")
	for _, options := range []string{"", "--format delta", "--new --settle 0s"} {
		s := newScene(t, "", "")
		night := 0
		job := func(mark string) string {
			night++
			s.write(fmt.Sprintf("in/%d.csv", night), fmt.Sprintf("id,city,deleted,op\n%d,Graz,no,I\n", night))
			return fmt.Sprintf(`repartition in --out mart --mode upsert --unique-by id --select id,city %s `+
				`--delete-where "%s = 'yes'"`, options, mark)
		}
		s.wantWarning(job("delted"), `no column "delted"`, true)
		s.wantWarning(job("ops"), `no column "ops"`, true)
		s.wantWarning(job("removed"), `no column "removed"`, true)
		misspelled := job("delted")
		s.refused(misspelled+" --dry-run", exitUsage, `did you mean "deleted"?`)
		s.refused(misspelled, exitUsage, `did you mean "deleted"?`)
		s.wantMart("1,Graz", "2,Graz", "3,Graz")
		s.must("delete mart --where 'id > 0'")
		s.wantWarning(misspelled, `no column "delted"`, true)
	}
}

func TestTextVersionsGetAWarningIfTheirOrderCanBeWrong(t *testing.T) {
	testpart.Only(t, "gate")
	for _, c := range []struct{ stored, next, want string }{
		{"2024-05-01 08:00:00.000000", "2024-05-02 08:00:00.250000", ""},
		{"2024-05-01T10:00:00+02:00", "2024-05-01T09:00:00+00:00", "is text"},
		{"9", "10", "is text"},
		{"insert", "update_postimage", ""},
		{"insert", "update_preimage", "state before an update wins"},
	} {
		s := newScene(t, "", "")
		const options = " --out mart --type v=string"
		s.write("1.csv", "id,v\n1,"+c.stored+"\n")
		s.write("2.csv", "id,v\n1,"+c.next+"\n")
		s.must("repartition 1.csv" + options)
		s.wantWarning("repartition 2.csv --mode upsert --unique-by id --newest-by v"+options, c.want, c.want != "")
		s.must("repartition 1.csv 2.csv --mode overwrite" + options)
		s.wantWarning("compact mart --unique-by id --newest-by v", c.want, c.want != "")
	}
}
