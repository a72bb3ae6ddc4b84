package main

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// newResultScene returns a scene with three orders in a.csv.
func newResultScene(t *testing.T) *scene {
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("a.csv", "id,n,shop\n1,10,north\n2,20,south\n3,30,south\n")
	return s
}

// wantAnswer compares the rows that a query prints.
func (s *scene) wantAnswer(sql, rest string, rows ...string) {
	s.Helper()
	got := strings.Fields(s.must(`query "` + sql + `" ` + rest).stdout)
	if !slices.Equal(got[1:], rows) {
		s.Errorf("%s: got %q, want %q", sql, got[1:], rows)
	}
}

// wantNoStagedResult checks the working directory and the temporary one.
func (s *scene) wantNoStagedResult() {
	s.Helper()
	near, _ := filepath.Glob("_sluice-rows-*")
	temporary, _ := filepath.Glob(s.env["SLUICE_TEMP_DIR"] + "/*")
	if len(near)+len(temporary) > 0 {
		s.Errorf("%q and %q are left, want nothing", near, temporary)
	}
}

func TestOnlyDifferentRowsTieForAKey(t *testing.T) {
	testpart.Only(t, "guards")
	s := newResultScene(t)
	s.write("t.csv", "id,v,seq,op,text\n1,1,1,u,x\n1,1,2,u,y\n1,1,3,u,x\n2,1,4,u,a\n2,1,5,u,b\n2,2,6,u,c\n"+
		"3,1,7,d,p\n3,1,8,d,q\n4,1,9,d,r\n4,1,10,u,r\n")
	upsert := func(where, options string) string {
		return `query "select * exclude (seq) from t where ` + where + `" --input t=t.csv --out mart --mode upsert ` +
			`--unique-by id --delete-where "op = 'd'" --select '* exclude (op)' ` + options
	}
	// The first and the last row of the key are equal.
	s.refused(upsert("id = 1", ""), exitUsage, "different rows for id = 1", "with --newest-by")
	s.refused(upsert("true", "--newest-by v"), exitUsage, "same v for id = 1 (and for 1 other key)", "a further column")
	s.refused(upsert("id = 4", "--newest-by v"), exitUsage, "for id = 4")
	if _, err := os.Stat("mart"); err == nil {
		t.Error("a refused job has made its output")
	}
	// Equal rows, rows that lose against a newer one, and deletes leave no choice.
	s.must(upsert("seq in (1, 3) or id in (2, 3)", "--newest-by v"))
	s.wantData("mart", "id BIGINT, v BIGINT, text VARCHAR", "1|1|x", "2|2|c")
	s.must(upsert("seq in (4, 5)", "--newest-by v")) // nor do rows that lose against a stored one
	s.must(`query "from t where id = 1" --input t=t.csv --out later --unique-by id --newest-by v,seq --select id,seq,v`)
	s.wantData("later", "id BIGINT, seq BIGINT, v BIGINT", "1|3|1")
	s.refused(`query "select 'a''b' as k, [seq] as l from t" --input t=t.csv --unique-by k`, exitUsage, "k = 'a''b'")
	s.wantAnswer("select id, op from t where id < 4 order by id", "--input t=t.csv --unique-by '*'", "1,u", "2,u", "3,d")
	s.wantNoStagedResult()
}

func TestAnOutputRefusesAResultBeforeTheQueryRuns(t *testing.T) {
	testpart.Only(t, "gate")
	s := newResultScene(t)
	s.must("repartition a.csv --out mart")
	const fails = `query "select id, n, error('ran')::varchar as shop from o" --input o=mart --out mart `
	s.refused(fails+"--mode upsert --unique-by ib", exitUsage, `the query's result has no column "ib"`)
	s.refused(strings.Replace(fails, "id, n,", "id,", 1)+"--mode upsert --unique-by id", exitUsage, `lack column "n"`,
		"as NULL")
	s.refused(fails, exitConflict, "not empty")
	s.refused(fails+"--new --settle 0s", exitUsage, "the input o is the output")
	s.wantSaid(s.must(fails+"--mode ignore"), "nothing to do", true)
	s.wantSaid(s.must(fails+"--mode overwrite --dry-run"), "goes to temporary files first", true)
	s.refused(`query "select * replace (null::bigint as id) from o" --input o=mart --out mart `+
		"--mode upsert --unique-by id", exitUsage, "the query's result", "with WHERE")
	s.wantNoStagedResult()
}

func TestLayoutsOfAResult(t *testing.T) {
	testpart.Only(t, "gate")
	s := newResultScene(t)
	const all = `query "select i, i % 7 as k from o, range(1000) r(i) where id = 1 order by i desc" --input o=a.csv `
	s.must(all + "--out plain")
	for i, options := range []string{"--shuffle-rows 7", "--range-by i --sort-within i", "--cluster-by i,k",
		"--select 'k as key, i'"} {
		const files = " --format csv --max-rows-per-file 400 --file-name 'part-{task}-{file}'"
		s.must(fmt.Sprintf("%s--out query%d %s%s", all, i, options, files))
		s.must(fmt.Sprintf("repartition plain --out want%d %s%s", i, options, files))
		if got, want := s.csvFiles(fmt.Sprint("query", i)), s.csvFiles(fmt.Sprint("want", i)); got != want || got == "" {
			t.Errorf("%s: got the files\n%.200s\nwant\n%.200s", options, got, want)
		}
	}
	s.must(`query "from o" --input o=a.csv --out named --partition-by shop --file-name '{value}.csv'`)
	s.wantFile("named/north.csv", "id,n,shop\n1,10,north\n")
	s.wantNoStagedResult()
}

// csvFiles returns the names and the content of the files in a directory.
func (s *scene) csvFiles(dir string) (all string) {
	paths, _ := filepath.Glob(dir + "/*.csv")
	for _, path := range paths {
		content, err := os.ReadFile(path)
		s.check(err)
		all += filepath.Base(path) + "\n" + string(content)
	}
	return all
}

func TestAQueryThatOverwritesItsInputKeepsWhatTheDatasetRemembers(t *testing.T) {
	testpart.Only(t, "gate")
	s := newResultScene(t)
	s.write("landing/1.csv", "id,n,shop\n4,40,west\n")
	const load, key = "repartition landing --out mart --partition-by shop --new --settle 0s",
		"repartition a.csv --out mart --mode append --key monday"
	s.must(load)
	s.must(key)
	private := func() []string { paths, _ := filepath.Glob("mart/shop=north/*.parquet"); return paths }
	s.check(os.Chmod(private()[0], 0o600))
	s.must(`query "from o where id <> 2" --input o=mart --out mart --mode overwrite`)
	s.must(`query "select * replace (n + 1 as n) from o where id = 1" --input o=mart --out mart ` +
		"--mode overwrite_partitions")
	s.must(load)
	s.must(key)
	s.wantAnswer("select id, n from o order by id", "--input o=mart", "1,11", "3,30", "4,40")
	s.wantDirs("mart", "shop=north", "shop=south", "shop=west")
	if info, err := os.Stat(private()[0]); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the rows of a private file are in %v (%v), want the mode 600", info.Mode(), err)
	}
	s.refused(load+` --again --where "shop = 'west'"`, exitUsage, "mart")

	s.write("times.csv", "id,ts\n1,2024-01-01 10:00:00\n")
	s.must("repartition times.csv --out days --partition-by 'day(ts)'")
	s.must(`query "select * replace (ts + interval 1 day as ts) from o" --input o=days --out days --mode overwrite`)
	s.wantDirs("days", "ts_day=2024-01-02")

	s.must("repartition a.csv --out text --format csv --csv-out-delimiter ';'")
	s.must(`query "from o where id = 1" --input o=text --out text --format csv --mode overwrite`)
	if got := s.csvFiles("text"); !strings.HasSuffix(got, "\nid;n;shop\n1;10;north\n") {
		t.Errorf("got %q, want the delimiter of the old files", got)
	}

	s.must("repartition a.csv --out shops/DE")
	s.must("repartition a.csv --out shops/FR")
	s.refused(`query "from o" --input o=shops --out shops --mode overwrite`, exitUsage, "--drop-directory-names")
}

func TestAStagedResultKeepsKeysAndWidens(t *testing.T) {
	testpart.Only(t, "guards")
	s := newResultScene(t)
	const once = `query "from o" --input o=a.csv --out keyed --mode append --key monday --select id,n`
	s.must(once)
	s.wantSaid(s.must(once), "already appended", true)
	s.wantAnswer("select count(*) from o", "--input o=keyed", "3")

	s.must("repartition a.csv --out days --partition-by shop")
	s.must(`query "select * replace (n + 0.5::double as n) from o where id = 1" --input o=a.csv --out days --widen ` +
		"--mode overwrite_partitions")
	s.wantData("days", "id BIGINT, n DOUBLE, shop VARCHAR", "1|10.5|north", "2|20.0|south", "3|30.0|south")

	const feed = `query "from t" --input t=landing --out mart --new --settle 0s --mode upsert --unique-by id --newest-by v`
	s.write("landing/1.csv", "id,v,zip,price,later\n1,1,80331,2,\n2,1,10115,3,\n")
	s.must(feed)
	s.write("landing/2.csv", "id,v,zip,price,later\n2,2,01099,2.5,7\n")
	s.refused(feed, exitFilesWait, "2.csv")
	s.must(feed + " --widen --type zip=string")
	s.wantData("mart", "id BIGINT, v BIGINT, zip VARCHAR, price DOUBLE, later BIGINT",
		"1|1|80331|2.0|NULL", "2|2|01099|2.5|7")
}

// interloper lets another writer change an output once, at some point of a job.
type interloper struct {
	*fedQuery
	write func()
	done  atomic.Bool
}

func (i *interloper) once() {
	if i.done.CompareAndSwap(false, true) {
		i.write()
	}
}

// atStaging writes when the queries have run, and before the output is planned.
func (i *interloper) atStaging() {
	i.onChange(func(op, name string) bool { return op == "open" && strings.HasSuffix(name, "/_handover") })
}

// atTasks writes after the output is planned.
func (i *interloper) atTasks() {
	switch {
	case i.proxy != nil:
		i.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCreateUpload, storage.OpPut}, Key: "mart/part",
			Action: s3test.Action{Do: i.once}})
		i.Cleanup(i.proxy.Clear)
	case i.catalog != nil:
		i.catalog.SetRelay(func(r *http.Request, execute func() icebergtest.Answer) icebergtest.Answer {
			if icebergtest.IsCommit(r) {
				i.once()
			}
			return execute()
		})
	default: // the job writes the token when it has listed its output, or has read the base of its commit
		i.onChange(func(op, name string) bool {
			return op == "create" && strings.Contains(name, "my data") && strings.Contains(name, model.ShareTokenFile)
		})
	}
}

func (i *interloper) onChange(matches func(op, name string) bool) {
	plain := vfs.OS
	i.Cleanup(func() { vfs.OS = plain })
	vfs.OS = &vfs.FaultFS{FS: plain, FailAt: -1, Before: func(op, name string) {
		if matches(op, name) {
			i.once()
		}
	}}
}

// The query adds the sum of all rows to one of them, so it depends on a row whose key it does not write.
func TestAQueryNeverCommitsOverAChangeThatItHasNotSeen(t *testing.T) {
	testpart.Only(t, "guards")
	const one = "select * replace ((select sum(n) from o)::bigint as n) from o where id = 1"
	const both = one + " union all from o where id <> 1"
	for _, kind := range drawnKinds {
		proxy := proxyFor(t, kind)
		for n, c := range []struct {
			when         func(*interloper)
			sql, options string
		}{
			{(*interloper).atStaging, one, "upsert --unique-by id"}, {(*interloper).atTasks, one, "upsert --unique-by id"},
			{(*interloper).atStaging, both, "overwrite"}, {(*interloper).atTasks, both, "overwrite"},
		} {
			t.Run(fmt.Sprint(kind, n), func(t *testing.T) {
				s := newResultScene(t)
				q := &fedQuery{feedRun: &feedRun{T: t, rand: rand.New(rand.NewPCG(1, 1))}, proxy: proxy}
				q.chooseOutput(kind, uint64(n))
				out := shell.Join(slices.DeleteFunc(q.output, func(a string) bool { return strings.Contains(a, "part") })...)
				in := "--input o=" + shell.Join(q.stored...)
				s.must("repartition a.csv " + out)
				s.write("b.csv", "id,n,shop\n9,100,west\n")
				i := &interloper{fedQuery: q, write: func() {
					if q.isTable {
						s.must("repartition b.csv --mode append " + out)
					} else { // a claim would keep a job out, but not another program
						s.must("convert b.csv data_0.parquet")
						q.copyInto("data_0.parquet")
					}
				}}
				c.when(i)
				s.must(fmt.Sprintf(`query "%s" %s %s --mode %s`, c.sql, in, out, c.options))
				s.wantAnswer("select id, n from o order by id", in, "1,160", "2,20", "3,30", "9,100")
				s.wantNoStagedResult()
			})
		}
	}
}

// copyInto adds a file to an output of plain files, as a program does that knows nothing of claims.
func (q *fedQuery) copyInto(file string) {
	if q.proxy == nil {
		q.must(os.Rename(file, "mart/"+file))
		return
	}
	must(q.T, "convert", file, q.stored[0]+"/"+file)
}

func TestTwoJobsDoNotUpsertTheSameNewFiles(t *testing.T) {
	testpart.Only(t, "gate")
	for _, out := range []string{"--out mart", "--out mart --format delta"} {
		s := newResultScene(t)
		job := `query "from t" --input t=landing --new --settle 0s --mode upsert --unique-by id --newest-by v ` +
			`--delete-where "op = 'd'" --select '* exclude (op)' ` + out
		s.write("landing/1.csv", "id,v,op\n1,1,u\n2,1,u\n")
		i := &interloper{fedQuery: &fedQuery{feedRun: &feedRun{T: t}}, write: func() {
			s.write("landing/2.csv", "id,v,op\n1,2,d\n")
			s.must(job)
		}}
		i.atStaging()
		s.wantSaid(s.must(job), "no new files: 2 read before", true) // its own result would bring row 1 back
		s.wantAnswer("select id from o", "--input o=mart", "2")
	}
}

func TestDuckDBReadsTheGeometriesThatAnUpsertAdds(t *testing.T) {
	testpart.Only(t, "gate")
	s := newResultScene(t)
	s.must(`query "select id, 'POINT (1 2)'::geometry as g from o" --input o=a.csv --out mart`)
	s.must(`query "select id, 'POINT (3 4)'::geometry as g from o where id = 2" --input o=mart --out mart ` +
		"--mode upsert --unique-by id")
	s.wantAnswer("select id, g::varchar = 'POINT (3 4)' as moved from o order by id", "--input o=mart", "1,false", "2,true",
		"3,false")
}
