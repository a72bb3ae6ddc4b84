package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// newQueryScene returns a scene with a first file in the landing zone, and a lookup table.
func newQueryScene(t *testing.T) *scene {
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("landing/1.csv", "id,shop,amount\n1,north,2.5\n2,south,4\n")
	s.write("shops.csv", "shop,city\nnorth,Oslo\nsouth,Rome\n")
	return s
}

// queryNew returns the command line that loads the zone landing, as the table t, into mart.
func queryNew(sql string) string {
	line := `query "` + sql + `" --input t=landing --out mart --new --settle 0s`
	if strings.Contains(sql, "shops") {
		line += " --input shops=shops.csv"
	}
	return line
}

func (s *scene) receipt(line string) model.Receipt {
	s.Helper()
	return decode[model.Receipt](s.T, s.must(line+" -o json").stdout)
}

// damagePage overwrites the first page of a Parquet file, and leaves its footer.
func (s *scene) damagePage(path string) {
	content, err := os.ReadFile(path)
	s.check(err)
	copy(content[len("PAR1"):], "no header of a page")
	s.write(path, string(content))
}

func TestAQueryReadsOnlyNewFilesAndWholeLookupTables(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	job := queryNew("select id, city, now() > date '2020-01-01' as late from t join shops using (shop)")
	s.must(job)
	s.write("landing/2.csv", "id,shop,amount\n3,west,1\n")
	s.wantSaid(s.must(job+" --dry-run"), "only the new files of t are read, and 1 were read before", true)
	s.wantSaid(s.must("plan "+job), "input: 2 files", true)
	if r := s.receipt(job); r.RowsOut != 0 || r.Landing.Known != 1 || r.Landing.Version != 2 {
		t.Errorf("a file whose rows the join drops: got %+v and %+v, want no rows and a new list", r, r.Landing)
	}
	s.write("shops.csv", "shop,city\nnorth,Bergen\nwest,Cork\n")
	if r := s.receipt(job); !strings.Contains(r.Nothing, "no new files: 2 read before") || r.Landing.Version != 2 {
		t.Errorf("got %q and %+v, want nothing to do", r.Nothing, r.Landing)
	}
	s.wantSaid(s.must(job+" --dry-run"), "nothing to do: no new files", true)
	s.write("landing/3.csv", "id,shop,amount\n4,west,1\n5,north,1\n")
	s.write("landing/again.csv", "id,shop,amount\n3,west,1\n")
	s.must(job + " --compact --compact-after 0s")
	s.wantData("mart", "id BIGINT, city VARCHAR, late BOOLEAN", "1|Oslo|true", "2|Rome|true", "4|Cork|true",
		"5|Bergen|true")
	s.wantNumFiles("mart", 1)
	s.wantSaid(s.must("status mart --file landing/2.csv"), "read at", true)
}

func TestALookupTableThatIsDividedByAKey(t *testing.T) {
	testpart.Only(t, "gate")
	t.Setenv("SLUICE_TEST_TASK_SIZE", "1")
	s := newQueryScene(t)
	job := queryNew("select id, city, amount from t join shops using (shop) where id > 1") + " -n 3 --by shop"
	s.must(job)
	s.write("landing/2.csv", "id,shop\n3,north\n")
	s.must(job + " --merge-schema")
	s.write("landing/3.csv", "id,shop,amount\n4,north,5\n")
	s.must(queryNew("select id, shop as city, amount from t") + " -n 3")
	s.wantData("mart", "id BIGINT, city VARCHAR, amount DOUBLE", "2|Rome|4.0", "3|Oslo|NULL", "4|north|5.0")
}

func TestWhatAQueryWithNewRefuses(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	for sql, why := range map[string]string{
		"select shop, count(*) from t group by shop":     "it has GROUP BY",
		"select distinct shop from t":                    "it has DISTINCT",
		"select id, row_number() over () from t":         "it has a window function",
		"from t limit 5":                                 "it has LIMIT",
		"select a.id from t a join t b using (shop)":     "it reads that input twice",
		"select id from t right join shops using (shop)": "keeps the unmatched rows of a lookup table",
	} {
		s.refused(queryNew(sql), exitUsage, "must treat each of its rows alone", why)
	}
	const all = "query 'from t' --input t=landing "
	for line, why := range map[string]string{
		all + "--new":                                         "name the output with --out",
		all + "--out mart --again":                            "--again: the rows of a query cannot be rebuilt",
		all + "--out mart --new --keep-options":               "--keep-options: the rows of a query cannot be rebuilt",
		all + "--out mart --new --allow-loss":                 "--allow-loss: the rows of a query cannot be rebuilt",
		all + "--out mart --new --as-they-are landing/1.csv":  "add --from-now",
		all + "--out mart --new --mode overwrite":             "appends or upserts: remove --mode",
		all + "--out mart --new --mode upsert --unique-by id": "such as --newest-by updated_at",
		all + "--out mart --every 5m":                         "add --new",
		all + "--out mart --settle 5m":                        "add --new",
		all + "--out mart --new --key a --refill":             "without --new",
		all + "--out mart.csv --new --single-file":            "--new",
		all + "--out landing/mart --new":                      "overlap",
		"query --exec cat --columns 'id bigint' --input t=landing --out mart --new --settle 0s": "whether a command",
	} {
		if r := s.refused(line, exitUsage, why); strings.Count(r.stderr, "sluice: ") != 1 {
			t.Errorf("%s: got %s, want one error", line, r.stderr)
		}
	}
	s.must("repartition shops.csv --out table --format delta")
	s.refused("query 'from t' --input t=table --out mart --new", exitUsage, "is a table", "remove --new")
	if left := entries(t, "."); len(left) != 3 {
		t.Errorf("got %q, want no output and no read list", left)
	}
}

func TestAJobFileNamesTheInputWithNewFiles(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	job := func(keys, last string) string {
		s.write("job.yaml", keys+`
settle: 0s
out: mart
inputs: {a: shops.csv, t: landing}
stages:
  - {name: cities, sql: "select shop, max(city) as city from a group by shop"}
  - {name: large, sql: "from t where amount > 3"}
  - {name: last, sql: "`+last+`"}`)
		return "run -f job.yaml"
	}
	const join = "select id, city from large join cities using (shop)"
	s.refused(job("new: true", join), exitUsage, "job.yaml: new_input: name the input")
	s.refused(job("new_input: large", join), exitUsage, "large is none of the inputs")
	s.refused(job("new_input: a", join), exitUsage, "stage cities", "GROUP BY")
	s.refused(job("new_input: t", join+" join t using (id)"), exitUsage, "stage last", "twice")
	s.refused(job("new_input: t", join+" limit 1"), exitUsage, "stage last", "LIMIT")
	s.must(job("new_input: t", join))
	s.write("landing/2.csv", "id,shop,amount\n3,north,9\n")
	s.must(job("new_input: t", join))
	s.wantInMart("city", "2|Rome", "3|Oslo")
}

func TestLaterDaysGiveAQueryTheTypesOfEarlierOnes(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	job := queryNew("select id, zip || '' as zip, amount::varchar as amount, m from t") + " --merge-schema"
	for i, day := range [][2]string{
		{"m=a", "id,zip,amount,other\n1,01099,2.5,1\n"},
		{"m=10", "id,zip,amount,other\n2,80331,3,text\n3,,4,\n"},
		{"m=10", "id,zip,amount\n4,,\n"},
		{"m=10", "id\n5\n"},
	} {
		s.write(fmt.Sprintf("landing/%s/%d.csv", day[0], i), day[1])
		s.must(job)
	}
	s.parquet("landing/m=10/5.parquet", "select 6 as id, null::double as zip, 7 as amount")
	s.must(job)
	s.wantData("mart", "id BIGINT, zip VARCHAR, amount VARCHAR, m VARCHAR", "1|01099|2.5|a", "2|80331|3.0|10",
		"3|NULL|4.0|10", "4|NULL|NULL|10", "5|NULL|NULL|10", "6|NULL|7.0|10")
}

func TestFieldsGetTheTypesOfTheirFirstValues(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	job := queryNew("select who.zip, who.age::int as age, i.sku, i.n::int as n from t, unnest(items) u(i)")
	s.write("landing/1.jsonl", `{"who":{"zip":"01","age":null},"items":[{"sku":"02","n":null}]}`)
	s.must(job)
	s.write("landing/2.jsonl", `{"who":{"age":36},"items":[{"n":3}]}`)
	s.must(job)
	s.wantData("mart", "zip VARCHAR, age INTEGER, sku VARCHAR, n INTEGER", "01|NULL|02|NULL", "NULL|36|NULL|3")
}

func TestFilesThatAQueryCannotReadAreSetAside(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	job := queryNew("select id, amount::double as amount from t")
	s.parquet("landing/1.parquet", "select 1 as id, 5 as amount")
	s.must(job)
	s.parquet("landing/good.parquet", "select 2 as id, 6 as amount")
	s.parquet("landing/text.parquet", "select 3 as id, '7.5' as amount")
	s.parquet("landing/other.parquet", "select 'x' as name")
	s.parquet("landing/damaged.parquet", "select 4 as id, 8 as amount")
	s.damagePage("landing/damaged.parquet")
	s.wantSaid(s.must(job+" --dry-run"), "text.parquet: column \"amount\" is", true)
	r := decode[model.Receipt](t, s.leavesFiles(job+" -o json").stdout)
	if r.Landing.NumSetAside != 3 || r.RowsOut != 1 {
		t.Errorf("got %d rows and %+v, want one row and three files set aside", r.RowsOut, r.Landing)
	}
	s.wantSaid(s.must("status mart"), "--type amount=string", true)
	s.must(job + " --type amount=string --on-bad-file skip")
	s.wantInMart("amount", "1|5.0", "2|6.0", "3|7.5")
}

func TestAValueThatDoesNotFitGetsAdviceForAQuery(t *testing.T) {
	testpart.Only(t, "guards")
	for _, format := range []string{"parquet", "delta"} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		job := queryNew("from t") + " --format " + format
		s.parquet("landing/1.parquet", "select 1 as id, 5 as amount")
		s.must(job)
		s.parquet("landing/2.parquet", "select 2 as id, 5000000000 as amount")
		r := s.leavesFiles(job, "--widen")
		s.wantSaid(r, "--select", false)
		r = s.refused(job+" --type amount=bigint", exitFailed,
			`the result of the query: column "amount" has the value "5000000000", which`, "cast it in the query")
		s.wantSaid(r, "ALTER TABLE", format == "delta")
		s.must(queryNew("select id, try_cast(amount as int) as amount from t") + " --type amount=bigint")
		s.wantLines("mart", strings.Fields(s.must("query 'select amount from m where id = 1 or amount is null' "+
			"--input m=mart --format ndjson").stdout), []string{`{"amount":5}`, `{"amount":null}`})
	}
}

func TestAQueryThatFailsRecordsNoFile(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	s.refused(queryNew("select id, shop::int as n from t"), exitFailed, "north")
	s.parquet("shops.parquet", "select 'north' as shop")
	s.damagePage("shops.parquet")
	s.refused(queryNew("select id from t join l using (shop)")+" --input l=shops.parquet", exitFailed)
	s.must(queryNew("select id, try_cast(shop as int) as n from t"))
	s.wantInMart("n", "1|NULL", "2|NULL")
}

func TestAChangedQueryAppliesToNewFiles(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	const changed = "the query has changed"
	s.wantSaid(s.must(queryNew("select id from t where id > 1")), changed, false)
	s.write("landing/2.csv", "id,shop\n0,west\n")
	s.refused(queryNew("select shop as id from t"), exitFailed, `column "id"`)
	s.wantSaid(s.must(queryNew("select id, amount from t")+" --merge-schema"), changed, true)
	s.write("landing/3.csv", "id,shop,amount\n3,west,1\n")
	s.wantSaid(s.must(queryNew("select id, amount from t")), changed, false)
	s.wantRows("from read_parquet('mart/*.parquet', union_by_name=true)", "2|NULL", "0|NULL", "3|1.0")
}

func TestTwoFeedsWithOtherColumnsShareAnOutput(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	s.must(queryNew("select id from t"))
	s.write("second/1.csv", "id\nx7\n")
	s.must("query 'select id[2:]::bigint as id from u' --input u=second --out mart --new --settle 0s")
	s.write("landing/2.csv", "id\n3\n")
	s.must(queryNew("select id from t"))
	s.wantData("mart", "id BIGINT", "1", "2", "3", "7")
}

func TestOtherJobsDoNotLoadTheZoneOfAQueryTwice(t *testing.T) {
	testpart.Only(t, "guards")
	for _, format := range []string{"parquet", "delta"} {
		s := newQueryScene(t)
		plain := "query 'select id, shop from t' --input t=landing --out mart --partition-by shop --format " + format
		s.must(plain)
		s.refused(plain+" --new --settle 0s", exitUsage, "--from-now")
		s.must(plain + " --from-now")
		s.write("landing/2.csv", "id,shop,amount\n3,north,1\n")
		s.refused(plain+" --mode append", exitUsage, "use --new instead")
		s.refused(plain+" --mode overwrite_partitions", exitUsage, "run the job with --new first")
		s.must(plain + " --new --settle 0s")
		if format == "parquet" {
			s.refused(`repartition landing --out mart --partition-by shop --again --where "shop = 'north'"`, exitUsage,
				"the rows of a query cannot be rebuilt")
		}
		s.wantLines("mart", strings.Fields(s.must("query 'select id from m' --input m=mart").stdout),
			[]string{"id", "1", "2", "3"})
	}
}

func TestAQueryThatIsOvertakenAddsNothing(t *testing.T) {
	testpart.Only(t, "gate")
	for _, format := range []string{"parquet", "delta"} {
		s := newQueryScene(t)
		job := `query from"t" --input t=landing --out mart --new --settle 0s --format ` + format
		s.succeed(strings.Fields(job))
		s.write("landing/2.csv", "id\n3\n")
		var began atomic.Bool
		r := s.disturbed(t.Context(), t, job, func(op, name string) {
			if op == "open" && strings.HasSuffix(name, "landing/2.csv") && !began.Swap(true) { // it has read the list
				sluice(t, append(strings.Fields(job), "--duckdb", s.env["SLUICE_DUCKDB"])...)
			}
		})
		s.wantSaid(r, "no new files: 2 read before", true)
		s.wantLines("mart", strings.Fields(s.must("query 'select id from m' --input m=mart").stdout),
			[]string{"id", "1", "2", "3"})
	}
}

func TestAQueryRunsEveryInterval(t *testing.T) {
	testpart.Only(t, "gate", "race")
	s := newQueryScene(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var rows []int64
	a := newApp(nil, lineWriter(func(line string) {
		if rows = append(rows, decode[model.Receipt](t, line).RowsOut); len(rows) == 2 {
			s.write("landing/2.csv", "id\n3\n")
		} else if len(rows) == 3 {
			cancel()
		}
	}), os.Stderr, func(name string) string { return s.env[name] })
	code := a.execute(ctx, s.words(queryNew("select id from t")+" --every 1s -o json"))
	if want := "[2 0 1]"; code != exitDone || fmt.Sprint(rows) != want {
		t.Errorf("got the exit code %d and runs with %v rows, want %s", code, rows, want)
	}
}

func TestTheOldQueryStillStopsAtARenamedColumn(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	s.check(os.RemoveAll("landing"))
	old := queryNew("select id, status from t where status is not null") + " --merge-schema"
	s.write("landing/1.csv", "id,status\n1,paid\n")
	s.must(old)
	s.write("landing/2.csv", "id,state\n2,open\n")
	s.must(queryNew("select id, state as status from t"))
	s.write("landing/3.csv", "id\n3\n")
	s.must(old)
	s.write("landing/4.csv", "id,state\n4,paid\n")
	s.wantSaid(call{env: s.env}.run(t, s.words(old)...), `if "state" is its new name`, true)
	s.must(queryNew("select id, state as status from t"))
	s.wantInMart("status", "1|paid", "2|open", "4|paid")
}

func TestTheAdviceNamesTheColumnThatLooksRenamed(t *testing.T) {
	testpart.Only(t, "gate")
	s := newQueryScene(t)
	s.check(os.RemoveAll("landing"))
	job := queryNew("select id, status, email from t")
	s.write("landing/1.csv", "id,status,email\n1,paid,a\n")
	s.must(job)
	s.write("landing/2.csv", "id,order_email\n2,b\n")
	s.wantSaid(call{env: s.env}.run(t, s.words(job)...), `"email" of the query: if "order_email" is its new name`, true)
}

var _ = addAdvice(
	advice{"a file that lacks a column of a query", "use that name in the query", func(s *scene) {
		job := queryNew("select id, status from t")
		s.write("landing/1.csv", "id,status\n1,paid\n")
		s.must(job)
		s.write("landing/2.csv", "id,state\n2,open\n")
		s.told(job)
		s.must(queryNew("select id, state as status from t"))
		s.write("landing/3.csv", "id,note\n3,x\n")
		s.told(job).again("--type")
		s.wantInMart("status", "1|paid", "2|open", "3|NULL")
	}},
	advice{"a corrected file of a query", "then replace its rows by the query", func(s *scene) {
		const plain = "query 'select id * 2 as id, day from t' --input t=landing --out mart --partition-by day"
		s.write("landing/1.csv", "id,day\n1,a\n")
		s.must(plain + " --new --settle 0s")
		s.write("landing/1.csv", "id,day\n10,a\n")
		s.told(plain + " --new --settle 0s").follow()
		s.must(plain + " --mode overwrite_partitions")
		s.wantSaid(s.must(plain+" --new --settle 0s"), "set aside", false)
		s.wantInMart("day", "20|a")
	}},
	advice{"a removed partition of a query", "run the query for them without --new", func(s *scene) {
		const plain = "query 'select id * 2 as id, day from t' --input t=landing --out mart --partition-by day"
		s.write("landing/1.csv", "id,day\n1,a\n2,b\n")
		s.must(plain + " --new --settle 0s")
		s.check(os.RemoveAll("mart/day=a"))
		s.told("status mart").instead("--mode overwrite_partitions", plain+" --mode overwrite_partitions")
		s.wantSaid(s.must(plain+" --new --settle 0s"), "no new files", true)
		s.wantInMart("day", "2|a", "4|b")
	}},
)
