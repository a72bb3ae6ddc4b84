package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// wantDirectories checks the names in the dataset mart that have a value.
func wantDirectories(t *testing.T, want ...string) {
	t.Helper()
	got, err := filepath.Glob("mart/*=*")
	for i := range got {
		got[i] = filepath.Base(got[i])
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the directories are %q (%v), want %q", got, err, want)
	}
}

// wantLines checks the rows of the dataset mart as lines of CSV, in the order of their ids.
func wantLines(t *testing.T, columns string, want ...string) {
	t.Helper()
	must(t, "repartition", "mart", "--merge-schema", "--select", columns, "-n", "1", "--sort-within", "id", "--format", "csv",
		"--out", "lines", "--mode", "overwrite")
	names, _ := filepath.Glob("lines/*.csv")
	if got := strings.Split(strings.TrimSpace(textOfFile(t, names[0])), "\n")[1:]; !slices.Equal(got, want) {
		t.Errorf("the rows are %q, want %q", got, want)
	}
}

func textOfFile(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestTextOfDirectoriesBecomesDates(t *testing.T) {
	testpart.Only(t, "slow")
	convert := []string{"--widen", "--type", "day=date", "--date-format", "M/d/yyyy"}
	for name, flags := range map[string][]string{
		"append": nil, "new": {"--new", "--settle", "0s"}, "overwrite": {"--mode", "overwrite_partitions"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			first := appendByDay(t, "in/a.csv", "id,day\n1,05/11/2024\n2,05/12/2024\n3,NA\n", "--key", "a")
			if name == "new" {
				first[1] = "in"
				first = append(first, flags...)
			}
			must(t, first...)
			text, kept := "id,day\n4,05/13/2024\n", "2,2024-05-12"
			if name == "overwrite" {
				text += "2,05/12/2024\n"
			}
			second := appendByDay(t, "in/b.csv", text, flags...)
			if name == "new" {
				second = first
			}
			if r := sluice(t, second...); !strings.Contains(r.stdout+r.stderr, "--widen --type day=date --date-format") {
				t.Errorf("the job prints %q and %q, want the options that convert the text", r.stdout, r.stderr)
			}
			must(t, slices.Concat(second, convert)...)
			must(t, first...)
			must(t, appendByDay(t, "c.csv", "id,day\n5,06/01/2024\n")...)
			wantLines(t, "id,day", "1,2024-05-11", kept, "3,", "4,2024-05-13", "5,2024-06-01")
			wantDirectories(t, "day=2024-05-11", "day=2024-05-12", "day=2024-05-13", "day=2024-06-01",
				"day=__HIVE_DEFAULT_PARTITION__")
			wantStatus(t, "day (partition) date", true)
		})
	}
}

func TestADirectoryThatIsNoDateIsNotConverted(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, appendByDay(t, "a.csv", "id,day\n1,soon\n")...)
	r := sluice(t, appendByDay(t, "b.csv", "id,day\n2,2024-05-13\n", "--widen", "--type", "day=date")...)
	if r.code != exitUsage || !strings.Contains(r.stderr, `"soon"`) {
		t.Errorf("the job ends with %d and %q, want a refusal that names the value", r.code, r.stderr)
	}
	wantDirectories(t, "day=soon")
}

func TestABadValueInAPartitionColumnIsABadRecord(t *testing.T) {
	testpart.Only(t, "slow")
	for _, c := range []struct{ name, by, format, first, good, dir string }{
		{"dates", "day", "parquet", "2024-05-01", "2024-05-02", "day=2024-05-02"},
		{"a pattern", "day", "csv", "05/13/2024", "06/02/2024", "day=2024-06-02"},
		{"numbers", "day", "parquet", "1", "2", "day=2"},
		{"a part", "day(day)", "ndjson", "2024-05-01 10:00:00", "2024-05-02 10:00:00", "day_day=2024-05-02"},
	} {
		for policy, ids := range map[string][]string{"skip": {"1", "2"}, "rescue": {"1", "2", "3", "4"}} {
			t.Run(c.name+" "+policy, func(t *testing.T) {
				t.Chdir(t.TempDir())
				job := []string{"repartition", "in.csv", "--out", "mart", "--mode", "append", "--partition-by", c.by,
					"--format", c.format}
				writeFile(t, "in.csv", "id,day\n1,"+c.first+"\n")
				must(t, job...)
				writeFile(t, "in.csv", "id,day\n2,"+c.good+"\n3,oops\n4,1.5\n")
				must(t, append(job, "--on-bad-record", policy)...)
				wantLines(t, "id", ids...)
				if dirs, _ := filepath.Glob("mart/*=*"); filepath.Base(dirs[1]) != c.dir || len(dirs) != 1+len(ids)/2 {
					t.Errorf("the directories are %q, want %s, and one for null after a rescue", dirs, c.dir)
				}
			})
		}
	}
}

func TestAColumnOfAnEarlierPartitioningIsComputed(t *testing.T) {
	testpart.Only(t, "slow")
	for unit, want := range map[string][2]string{
		"year": {"2024", "2025"}, "month": {"2024-05-01", "2025-06-01"}, "day": {"2024-05-02", "2025-06-03"},
		"hour": {"2024-05-02-10", "2025-06-03-23"},
	} {
		t.Run(unit, func(t *testing.T) {
			t.Chdir(t.TempDir())
			column := "ts_" + unit
			must(t, "repartition", writeFile(t, "a.csv", "id,day,ts\n1,a,2024-05-02T10:00:00Z\n"), "--out", "mart",
				"--partition-by", unit+"(ts)")
			out := must(t, "repartition", "mart", "--out", "mart", "--mode", "overwrite", "--partition-by", "day")
			if !strings.Contains(out, "column "+column+" comes from") {
				t.Errorf("no note names %s:\n%s", column, out)
			}
			must(t, appendByDay(t, "b.csv", "id,day,ts\n2,a,2025-06-03T23:00:00Z\n3,a,\n")...)
			must(t, "compact", "mart")
			must(t, "repartition", writeFile(t, "c.json", `{"id":4,"day":"b","ts":"2025-06-03T23:00:00Z"}`), "--out", "c",
				"--no-shuffle")
			must(t, "repartition", "c", "--out", "mart", "--mode", "append", "--partition-by", "day",
				"--where", column+" is not null")
			wantLines(t, "id,"+column, "1,"+want[0], "2,"+want[1], "3,", "4,"+want[1])
		})
	}
}

func TestAColumnWithoutARecordedTransformGetsANote(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, appendTo(writeFile(t, "a.csv", "id,ts,ts_day\n1,2024-05-02T23:00:00Z,2024-05-03\n"))...)
	out := must(t, appendTo(writeFile(t, "b.csv", "id,ts\n2,2024-05-04T23:00:00Z\n"))...)
	if !strings.Contains(out, "is not computed") {
		t.Errorf("no note names ts_day:\n%s", out)
	}
	wantLines(t, "id,ts_day", "1,2024-05-03", "2,")
}

func TestTheTypeOfTimesOfTheFirstDayIsRemembered(t *testing.T) {
	testpart.Only(t, "slow")
	for _, c := range []struct{ name, typ, flags, first, second, want string }{
		{"local times", "timestamp", "--no-shuffle", "2024-05-01 10:00:00", "2024-05-02 10:00:00", "2024-05-02T10:00:00Z"},
		{"UTC first", "timestamp", "--no-shuffle", "2024-05-01T10:00:00Z", "2024-05-02 10:00:00", "2024-05-02T10:00:00Z"},
		{"dates", "timestamp", "--no-shuffle", "2024-05-01", "2024-05-02", "2024-05-02T00:00:00Z"},
		{"offsets in text", "timestamp", "--partition-by day(t) --format csv", "2024-05-01T10:00:00+02:00",
			"2024-05-02T10:00:00+02:00", "2024-05-02T08:00:00Z"},
		{"directories", "time", "--partition-by t", "10:00:00", "11:00:00", "11:00:00"},
	} {
		for _, form := range [][2]string{{"in.csv", "id,t\nID,T\n"}, {"in.json", `{"id":ID,"t":"T"}`}} {
			t.Run(c.name+" "+form[0], func(t *testing.T) {
				t.Chdir(t.TempDir())
				day := func(id, value string, flags ...string) {
					writeFile(t, form[0], strings.NewReplacer("ID", id, "T", value).Replace(form[1]))
					must(t, slices.Concat([]string{"repartition", form[0], "--out", "mart", "--mode", "append"},
						strings.Fields(c.flags), flags)...)
				}
				day("1", c.first, "--type", "t="+c.typ, "--where", "id = 1")
				day("2", c.second)
				day("3", c.second)
				must(t, "repartition", "mart", "--out", "mart", "--mode", "overwrite", "--no-shuffle", "--where", "id > 1")
				wantLines(t, "id,t", "2,"+c.want, "3,"+c.want)
			})
		}
	}
}
