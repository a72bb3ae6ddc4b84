package main

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/glue/gluetest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func runInGlue(t *testing.T, cases map[string]func(s *glueScene)) {
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		t.Run(name, func(t *testing.T) { cases[name](newGlueScene(t)) })
	}
}

func TestEachVerbKeepsGlueUpToDate(t *testing.T) {
	testpart.Only(t, "guards")
	runInGlue(t, map[string]func(*glueScene){
		"append": func(s *glueScene) {
			s.people()
			job := s.load("id,name,day\n4,Di,x/y\n5,Ed,50%\n6,Flo,Zürich\n7,Gus,\n8,Hal,a\n") + " --mode append --key k1"
			s.must(job)
			s.must(job)
			s.must("repartition in.csv --out s3://lake/t --mode append --key k1")
			s.wantTable("id", "1|a", "2|a", "3|b", "4|x/y", "5|50%", "6|Zürich", "7|__HIVE_DEFAULT_PARTITION__", "8|a")
			s.wantRead("id, day", "1,a", "2,a", "3,b", "4,x/y", "5,50%", "6,Zürich", "7,", "8,a")
		},
		"feed": func(s *glueScene) {
			s.create("id bigint, ts timestamp", "day date")
			job := "repartition landing --new --settle 0s" + toTable
			s.write("landing/1.csv", "id,ts\n1,2026-03-01 10:00:00\n")
			s.must(job + " --partition-by 'date(ts) as day'")
			s.write("landing/2.csv", "id,ts\n2,2026-03-01 11:00:00\n3,2026-03-02 10:00:00\n")
			s.must(job + " --compact --compact-after 0s")
			s.must(job)
			s.wantTable("id, ts", "1|2026-03-01 10:00:00|2026-03-01", "2|2026-03-01 11:00:00|2026-03-01",
				"3|2026-03-02 10:00:00|2026-03-02")
			s.wantNumFiles("lake/t", 2)
		},
		"feed into a table with rows": func(s *glueScene) {
			s.people()
			s.write("landing/1.csv", "id,name,day\n4,Di,a\n")
			job := "repartition landing --new --settle 0s" + toTable
			s.wantUnchanged(job, "--moved-from none")
			s.must(job + " --moved-from none")
			s.must(job)
			s.wantTable("id", "1|a", "2|a", "3|b", "4|a")
		},
		"overwrite": func(s *glueScene) {
			s.people()
			s.wantUnchanged(s.load("id,name,day\n4,Di,b\n5,Ed,c\n"), "not empty")
			s.must("repartition in.csv --mode overwrite_partitions" + toTable)
			s.wantTable("id", "1|a", "2|a", "4|b", "5|c")
			s.must(s.load("id,name,day\n6,Flo,c\n") + ` --mode overwrite --replace-where "day >= 'b'"`)
			s.wantTable("id", "1|a", "2|a", "6|c")
			s.must("repartition table:db.t --mode overwrite --where \"day = 'a'\"" + toTable)
			s.wantTable("id", "1|a", "2|a")
			s.must(s.load("id,name,day\n7,Gus,d\n") + " --mode overwrite -n 2")
			s.wantTable("id", "7|d")
		},
		"delete and upsert": func(s *glueScene) {
			s.people()
			s.must(s.load("id,name,day\n3,Cy,c\n4,Di,a\n") + " --mode upsert --unique-by id")
			s.wantTable("id", "1|a", "2|a", "3|c", "4|a")
			s.must("delete --where 'id > 2'" + inTable)
			s.wantTable("id", "1|a", "2|a")
			s.must("delete --where 'id > 0'" + inTable)
			s.wantTable("id")
			s.must(s.load("id,name,day\n5,Ed,a\n") + " --mode append")
			s.wantTable("id", "5|a")
		},
		"query": func(s *glueScene) {
			s.people()
			s.must(`query "select distinct 4 as id, 'Di' as name, 'c' as day from i" --input i=in.csv --mode append` + toTable)
			s.must(`query "select id + 10 as id, name, day || 'x' as day from t where id > 2" --input t=table:db.t ` +
				"--mode overwrite" + toTable)
			s.wantTable("id, typeof(id)", "13|BIGINT|bx", "14|BIGINT|cx")
		},
		"compact, keep, status and verify": func(s *glueScene) {
			s.people()
			s.glue.AddTable(gluetest.Table{Name: "db.orc", Location: "s3://lake/orc", Format: "orc", Columns: []string{"a int"}})
			s.glue.AddTable(gluetest.Table{Name: "db.csv", Location: "s3://lake/csv", Format: "csv", Columns: []string{"a int"}})
			s.must("verify in.csv table:db.t --catalog glue")
			s.must("repartition in.csv --mode append" + toTable)
			s.wantIn(s.must("status"+inTable), "`sluice compact"+inTable+"`", true)
			s.must("compact --where \"day = 'a'\"" + inTable)
			s.wantNumFiles("lake/t", 3)
			s.must("keep 'table:db.*' --catalog glue --compact-after 0s")
			s.wantNumFiles("lake/t", 2)
			s.wantIn(s.must("status"+inTable), "6 rows", true)
			s.wantTable("id", "1|a", "1|a", "2|a", "2|a", "3|b", "3|b")
		},
		"a missing or empty table": func(s *glueScene) {
			verbs := []string{"status" + inTable, "compact" + inTable, "delete --where id=1" + inTable, "gc" + inTable,
				"head table:db.t --catalog glue"}
			for _, verb := range verbs {
				s.wantUnchanged(verb, "does not exist")
			}
			s.create("id int", "day string")
			for _, verb := range verbs {
				s.must(verb)
			}
		},
		"no credentials": func(s *glueScene) {
			s.people()
			s.Setenv("AWS_ACCESS_KEY_ID", "")
			s.wantUnchanged("status"+inTable, "AWS_PROFILE")
		},
		"no partitions": func(s *glueScene) {
			s.create("id int", "")
			s.must(s.load("id\n1\n2\n"))
			s.must("delete --where 'id = 1'" + inTable)
			s.wantTable("id, typeof(id)", "2|INTEGER|")
			s.wantUnchanged(s.load("id,day\n1,a\n")+" --mode append --partition-by day", "has no partitions")
		},
		"files with any name": func(s *glueScene) {
			s.create("id int", "")
			s.write("old.csv", "id\n1\n2\n")
			for _, job := range []string{s.load("id\n2\n") + " --mode overwrite",
				`query "select distinct id from t" --input t=table:db.t --mode overwrite --drop-file-names` + toTable} {
				for i, name := range []string{"20260301_abc", "rows.dat"} {
					old := fmt.Sprintf("lake/old%d.parquet", i)
					s.must("convert old.csv --type id=int s3://" + old)
					s.check(os.MkdirAll("lake/t", 0o777))
					s.check(os.Rename(old, "lake/t/"+name)) // it keeps its ETag
				}
				s.must("delete --where 'id = 1'" + inTable)
				s.must(job)
				s.wantTable("id", "2|")
			}
		},
	})
}

func TestGlueHasTheStoredTypes(t *testing.T) {
	testpart.Only(t, "guards")
	runInGlue(t, map[string]func(*glueScene){
		"of an empty table": func(s *glueScene) {
			s.create("zip string, amount decimal(10,2), n smallint", "code string, month int")
			for _, mode := range []string{"error", "overwrite"} {
				s.must(s.load("Zip,amount,code,month\n12345,1.5,1.50,3\n") + " --mode " + mode)
				s.wantTable("zip, typeof(zip), amount, typeof(amount), typeof(n)", "12345|VARCHAR|1.50|DECIMAL(10,2)|SMALLINT|1.50,3")
			}
			s.wantUnchanged(s.load("zip,amount,code,month\n1,1.555,a,1\n")+" --mode append", "1.555")
			s.wantUnchanged(s.load("zip,amount,code,month\n1,1,a,03\n")+" --mode append", "--type month=int")
			s.wantUnchanged(s.load("zip,amount,code,month\n1,1,a,May\n")+" --mode append", "May")
			s.wantUnchanged(s.load("zip,amount,code,month\n1,1,a,1\n")+" --mode overwrite --type zip=int", "zip")
			s.wantUnchanged("repartition in.csv --mode append --widen"+toTable, "--widen")
			s.wantUnchanged(`query "select '1' as zip, 'a' as code, 'May' as month from i" --input i=in.csv --mode append`+
				toTable, "May")
		},
		"timestamps with and without a zone": func(s *glueScene) {
			s.create("id int, local timestamp, utc timestamp", "at timestamp")
			s.parquet("in.parquet", "SELECT 1 AS id, TIMESTAMP '2026-03-01 10:00:00' AS local, "+
				"TIMESTAMPTZ '2026-03-01 10:00:00Z' AS utc, TIMESTAMP '2026-03-01 10:00:00.25' AS at")
			s.must("repartition in.parquet --mode append" + toTable)
			s.wantRead("typeof(local), typeof(utc)", "TIMESTAMP,TIMESTAMP")
			s.must(s.load("id,local,utc,at\n2,2026-03-02 10:00:00,2026-03-02T11:00:00+01:00,2026-03-02 10:00:00\n") +
				" --mode append")
			s.wantTable("id, epoch(local) = epoch(utc), hour(local)", "1|true|10|2026-03-01 10:00:00.25",
				"2|true|10|2026-03-02 10:00:00")
		},
		"timestamps of Spark and Trino": func(s *glueScene) {
			s.create("id bigint, ts timestamp", "k string")
			s.write("lake/t/k=a/old", s.int96("2026-03-01T10:00:00Z"))
			s.glue.AddPartition("db.t", "s3://lake/t/k=a", "a")
			s.parquet("in.parquet", "SELECT 3 AS id, TIMESTAMP '2026-03-03 10:00:00' AS ts, 'b' AS k")
			s.wantRead("ts", "2026-03-01T10:00:00")
			s.must(s.load("id,ts,k\n1,2026-03-02 10:00:00,b\n") + " --mode append")
			s.must(s.load("id,ts,k\n2,2026-03-02T11:00:00+01:00,b\n") + " --mode append")
			s.must("repartition in.parquet --mode append" + toTable)
			s.must(s.load("id,ts,k\n5,2026-03-02,c\n") + " --mode append")
			s.wantRows("SELECT DISTINCT typeof(ts) FROM 'lake/t/k=[bc]/*.parquet'", "TIMESTAMP")
			s.must(`query "select 4 as id, ts, k from i" --input i=in.parquet --mode append` + toTable)
			s.must(s.load("id,ts,k\n1,2026-03-05 10:00:00,b\n3,2026-03-01 10:00:00,b\n") +
				" --mode upsert --unique-by id --newest-by ts")
			s.wantRead("id, epoch(ts)::bigint / 3600 - 492322", "0,0.0", "1,96.0", "2,24.0", "3,48.0", "4,48.0",
				"5,14.0")
		},
		"limits of texts": func(s *glueScene) {
			s.create("s struct<a:int,b:varchar(2)>, city varchar(6)", "k varchar(1)")
			s.must(s.load("city,k\nZürich,a\n") + " --mode append")
			s.wantUnchanged(s.load("city,k\nHamburg,a\n")+" --mode append", "varchar(6)")
			s.wantUnchanged(s.load("city,k\nBern,ab\n")+" --mode append", "varchar(1)")
			s.wantUnchanged(`query "select {a: 1, b: 'abc'} as s, 'a' as k from i" --input i=in.csv --mode append`+toTable,
				"varchar(2)")
		},
		"a type that has changed": func(s *glueScene) {
			s.people()
			columnsOf := func(o gluetest.Object) any { return o["StorageDescriptor"].(gluetest.Object)["Columns"] }
			s.glue.EditTable("db.t", func(table gluetest.Object) {
				columnsOf(table).([]any)[0].(gluetest.Object)["Type"] = "double"
			})
			s.must(s.load("id,name,day\n4.5,Di,c\n") + " --mode append")
			const convert = "repartition table:db.t" + toTable + " --mode overwrite"
			for _, mode := range []string{"append", "upsert --unique-by name"} {
				s.wantUnchanged(s.load("id,name,day\n5.5,Cy,b\n")+" --mode "+mode, "day=b", "`sluice "+convert+"`")
			}
			s.must("repartition in.csv --mode overwrite_partitions" + toTable)
			s.wantShown(fmt.Sprint(columnsOf(s.glue.Partition("db.t", "b"))), fmt.Sprint(columnsOf(s.glue.Table("db.t"))))
			s.must(convert)
			s.must(s.load("id,name,day\n6.5,Ed,a\n") + " --mode append")
			s.wantTable("id::VARCHAR", "1.0|a", "2.0|a", "6.5|a", "5.5|b", "4.5|c")
		},
		"a new column": func(s *glueScene) {
			s.people()
			s.glue.EditTable("db.t", func(table gluetest.Object) { table["Description"] = "People" })
			job := s.load("id,name,Age,day\n4,Di,30,a\n") + " --mode append"
			s.wantUnchanged(job, "--merge-schema")
			s.glue.SetHook(func(c gluetest.Call) gluetest.Fault {
				if c.Operation == "UpdateTable" && c.Number == 1 {
					s.glue.EditTable("db.t", func(table gluetest.Object) { table["Owner"] = "finance" })
				}
				return gluetest.Fault{}
			})
			s.must(job + " --merge-schema")
			table := s.glue.Table("db.t")
			s.wantShown(fmt.Sprint(s.glue.Columns("db.t"), table["Description"], table["Owner"]),
				"[id bigint name string age bigint]Peoplefinance")
			s.wantRead("id, age", "1,", "2,", "3,", "4,30")
			s.must(job + " --merge-schema")
			s.wantShown(fmt.Sprint(s.glue.Calls()["UpdateTable"]), "2")
		},
		"a new table": func(s *glueScene) {
			s.write("in.json", `{"Id":1,"ts":"2026-03-01T10:00:00","tags":["a"],"at":{"x":1.5}}`)
			job := "repartition in.json --partition-by 'day(ts)' --mode append" + toTable
			s.wantUnchanged(job+" --format parquet", "--out s3://")
			s.wantUnchanged(job+" --out s3://lake/t", "--format parquet")
			s.wantUnchanged(job+" --out s3://lake/t --format parquet --type Id=uinteger", "Glue has no type")
			s.must(job + " --out s3://lake/t --format parquet --dry-run")
			s.wantShown(fmt.Sprint(s.glue.Table("db.t") == nil), "true")
			s.must(job + " --out s3://lake/t --format parquet")
			s.must(job + " --out s3://lake/t --format parquet")
			s.must("repartition in.json --mode append" + toTable)
			s.wantShown(fmt.Sprint(s.glue.Columns("db.t"), s.glue.PartitionKeys("db.t")),
				"[id bigint ts timestamp tags array<string> at struct<x:double>] [ts_day date]")
			s.wantTable("Id", "1|2026-03-01", "1|2026-03-01", "1|2026-03-01")
			s.wantUnchanged(job+" --out s3://lake/other", "remove --out")
			for _, mode := range []string{"error", "overwrite"} {
				s.wantUnchanged("repartition in.json --format parquet --out s3://lake/t --out-table db.u --catalog glue "+
					"--mode "+mode, "empty location")
			}
		},
	})
}

func TestOnlyRegisteredPartitionsCount(t *testing.T) {
	testpart.Only(t, "guards")
	runInGlue(t, map[string]func(*glueScene){
		"a dropped partition": func(s *glueScene) {
			s.people()
			s.glue.DropPartition("db.t", "b")
			s.wantTable("id", "1|a", "2|a")
			for _, mode := range []string{"append", "overwrite", "overwrite_partitions", "upsert --unique-by id"} {
				s.wantUnchanged(s.load("id,name,day\n4,Di,b\n")+" --mode "+mode, "s3://lake/t/day=b", "no partition")
			}
			s.must(s.load("id,name,day\n3,Cy,c\n") + " --mode upsert --unique-by id")
			s.must("delete --where \"day = 'c'\"" + inTable)
			s.refused("delete --where 'id <> 1'"+inTable, exitFilesWait, "s3://lake/t/day=b")
			s.refused("delete --where 'id = 3'"+inTable, exitFilesWait, "s3://lake/t/day=b")
			s.must("repartition table:db.t --mode overwrite" + toTable)
			s.must(`query "from t" --input t=table:db.t --mode overwrite` + toTable)
			s.wantTable("id", "1|a")
			s.must(s.load("id,name,day\n5,Ed,c\n") + " --mode overwrite")
			s.wantTable("id", "5|c")
			s.wantRows("SELECT id FROM 'lake/t/day=b/*.parquet'", "3")
		},
		"a partition at another location": func(s *glueScene) {
			s.people()
			s.partition("archive/x=1", "SELECT 8::BIGINT AS id, 'Hal' AS name", "old")
			s.partition("t/2025/12", "SELECT 9::BIGINT AS id, 'Ida' AS name", "z")
			s.wantRead("*", "1,Ann,a", "2,Bo,a", "3,Cy,b", "8,Hal,old", "9,Ida,z")
			s.write("old.csv", "id,name,day\n4,Di,old\n")
			for _, job := range []string{
				"delete --where 'id = 8'" + inTable, "delete --where \"day = 'z'\"" + inTable,
				s.load("id,name,day\n9,Ida,a\n") + " --mode upsert --unique-by id",
				"repartition in.csv --mode overwrite" + toTable,
				`repartition in.csv --mode overwrite --replace-where "day <= 'p'"` + toTable,
				"repartition old.csv --mode append" + toTable, "repartition old.csv --mode overwrite_partitions" + toTable,
			} {
				s.wantUnchanged(job, "another location")
			}
			s.must("repartition in.csv --mode append --unique-by id" + toTable)
			s.must("delete --where 'id = 1'" + inTable)
			s.must(s.load("id,name,day\n3,Cy,a\n") + " --mode upsert --unique-by id")
			s.wantIn(s.must("compact"+inTable), "day=old", true)
			s.must(s.load("id,name,day\n4,Di,c\n") + ` --mode overwrite --replace-where "day = 'c'"`)
			s.wantTable("id", "2|a", "3|a", "4|c", "8|old", "9|z")
		},
		"the layout of a crawler": func(s *glueScene) {
			s.create("id int", "partition_0 string")
			s.partition("t/2025", "SELECT 1 AS id", "2025")
			s.partition("t/2026", "SELECT 2 AS id", "2026")
			s.wantIn(s.must("compact"+inTable), "partition_0=2026", true)
			s.check(os.Rename("lake/t/2026/other.parquet", "lake/t/2026/part-0.parquet"))
			s.must("convert other.parquet s3://lake/t/2026/part-1.parquet")
			s.must("compact --where \"partition_0 = '2025'\"" + inTable)
			s.must("keep table:db.t --catalog glue --compact-after 0s")
			s.refused("compact"+inTable, exitFilesWait, "not compacted: 1 partition", "`sluice compact s3://lake/t/2026`")
			s.must("compact s3://lake/t/2026")
			s.must("compact" + inTable)
			s.wantNumFiles("lake/t", 2)
			s.wantTable("id", "1|2025", "2|2026", "2|2026")
		},
		"other spellings of numbers": func(s *glueScene) {
			s.create("id int", "month int")
			s.partition("t/month=01", "SELECT 1 AS id", "01")
			s.partition("archive", "SELECT 2 AS id", "02")
			s.must(s.load("id,month\n3,1\n") + " --mode append")
			s.wantTable("id", "1|01", "2|02", "3|01")
			s.must("repartition in.csv --mode overwrite_partitions" + toTable)
			s.wantRead("id, month", "2,2", "3,1")
			s.wantUnchanged(s.load("id,month\n4,2\n")+" --mode overwrite_partitions", "another location")
		},
		"the columns of the table": func(s *glueScene) {
			s.create("id bigint, added string", "day date")
			s.partition("t/day=2026-03-01", "SELECT 1 AS ID, 'secret' AS dropped", "2026-03-01")
			s.partition("t/day=2026-03-02", "SELECT 2::BIGINT AS id", "2026-03-02")
			s.wantRead("*, typeof(day)", "1,,2026-03-01,DATE", "2,,2026-03-02,DATE")
			s.write("lake/t/day=2026-03-02/other.parquet", "damaged, but not opened")
			s.must("repartition table:db.t --catalog glue --where \"day < '2026-03-02'\" --out copy")
			s.wantData("copy", "id BIGINT, added VARCHAR, day DATE", "1|NULL|2026-03-01")
		},
		"CSV": func(s *glueScene) {
			s.create("zip string, n int", "k string", func(t *gluetest.Table) {
				t.Format, t.Parameters = "csv", map[string]string{"skip.header.line.count": "1"}
			})
			s.wantRead("count(zip)", "0")
			s.write("lake/logs/2026/000000_0", "postcode,number\n01234,1\n5,\\N\n,\n\\N,2\n")
			s.write("lake/t/k=dropped/000000_0", "postcode,number\n9,9\n")
			s.glue.AddPartition("db.t", "s3a://lake/logs/2026/", "007")
			s.wantRead("length(zip), n, k", "5,1,007", "1,,007", "0,,007", ",2,007")
			s.must("convert table:db.t copy.parquet --catalog glue")
			s.wantRows("FROM 'copy.parquet'", "01234|1|007", "5|NULL|007", "|NULL|007", "NULL|2|007")
			s.wantUnchanged(s.load("zip,n,k\n1,1,a\n")+" --mode append", "Parquet")
		},
		"CSV whose columns have changed": func(s *glueScene) {
			s.create("name string, n int, added string", "", func(t *gluetest.Table) { t.Format = "csv" })
			s.write("lake/t/old", "name,1\nAnn\n")
			s.write("lake/t/new", "Bo,2,x,further\n,,\n")
			s.wantRead("name, n, length(added)", "name,1,", "Ann,,", "Bo,2,1", `"",,0`)
			s.write("lake/t/new", "\"Bo, Jr.\",2,x\n")
			s.wantUnchanged("convert table:db.t copy.parquet --catalog glue", "4 fields instead of 3")
		},
		"CSV with quotes": func(s *glueScene) {
			s.create("a string, b string, n int", "", func(t *gluetest.Table) {
				t.Parameters = map[string]string{"skip.header.line.count": "1"}
			})
			s.glue.EditTable("db.t", func(table gluetest.Object) {
				d := table["StorageDescriptor"].(gluetest.Object)
				d["InputFormat"] = "org.apache.hadoop.mapred.TextInputFormat"
				d["SerdeInfo"] = gluetest.Object{"SerializationLibrary": "org.apache.hadoop.hive.serde2.OpenCSVSerde"}
			})
			s.write("lake/t/1", "b,a\n\"x, y\",\n")
			s.write("lake/t/2", "a,b,n\n"+strings.Repeat(",z,\n", 5000)+"w,,1,2\n")
			s.wantRead("sum(length(a)), count(a), count(b), count(n)", "5,5002,5002,1")
			s.must("convert table:db.t copy.csv --catalog glue")
			s.wantRows("SELECT count(*), sum(n) FROM 'copy.csv'", "5002|1")
		},
		"names in any case": func(s *glueScene) {
			s.create("userid bigint, seen date", "year int")
			s.partition("t/year=2026", "SELECT unnest([1, 2, 3])::BIGINT AS UserID, DATE '2026-03-01' AS Seen", "2026")
			s.must("delete --where 'userid = 1'" + inTable)
			s.must(s.load("USERID,SEEN\n2,2027-03-01\n") + " --mode upsert --unique-by userid --newest-by SEEN " +
				"--sort-within seen --partition-by 'year(seen) as year'")
			s.must("compact --unique-by userid" + inTable)
			s.wantTable("UserID", "2|2027", "3|2026")
		},
		"JSON": func(s *glueScene) {
			s.create("userid int, tags array<string>, ts timestamp", "", func(t *gluetest.Table) { t.Format = "json" })
			s.write("lake/t/x=1/a", `{"userId":1,"tags":["a"],"other":2,"ts":"2026-03-01T11:00:00+01:00"}`+"\n"+
				`{"ts":"2026-03-01 10:00:00"}`+"\n")
			s.wantRead("*", `1,"[""a""]",2026-03-01T10:00:00`, ",,2026-03-01T10:00:00")
		},
	})
}

func TestGlueHasOtherKindsOfTables(t *testing.T) {
	testpart.Only(t, "guards")
	runInGlue(t, map[string]func(*glueScene){
		"Delta": func(s *glueScene) {
			s.create("col array<string>", "", func(t *gluetest.Table) {
				t.Location, t.SerdeParameters = "s3://lake/t-__PLACEHOLDER__", map[string]string{"path": "s3://lake/t"}
				t.Parameters = map[string]string{"spark.sql.sources.provider": "DELTA"}
			})
			job := s.load("id\n1\n2\n") + " --mode append --assume-safe-writers"
			s.wantUnchanged(job, "_delta_log")
			s.must("repartition in.csv --format delta --out s3://lake/t --assume-safe-writers")
			s.must(job)
			s.must("delete --where 'id = 1' --assume-safe-writers" + inTable)
			s.must("keep 'table:db.*' --catalog glue --compact-after 0s --assume-safe-writers")
			s.wantRead("id", "2", "2")
			s.wantIn(s.must("status"+inTable), "1 file", true)
		},
		"Iceberg": func(s *glueScene) {
			s.create("id int", "", func(t *gluetest.Table) { t.Parameters = map[string]string{"table_type": "ICEBERG"} })
			s.glue.SetIceberg(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !strings.Contains(r.Header.Get("Authorization"), "/"+gluetest.Region+"/glue/") {
					s.Errorf("%s is not signed for Glue", r.URL)
				}
				http.Error(w, `{"error":{"message":"from the REST endpoint","code":400}}`, http.StatusBadRequest)
			}))
			s.wantUnchanged("head table:db.t --catalog glue", "from the REST endpoint")
			s.write(".pyiceberg.yaml", "catalog:\n  prod:\n    type: glue\n")
			s.wantUnchanged("compact db.t --catalog prod", "from the REST endpoint")
			s.write(".pyiceberg.yaml", "catalog:\n  glue:\n    uri: sqlite:///own.db\n")
			s.must(s.load("id\n1\n"))
			if _, err := os.Stat("own.db"); err != nil {
				s.Errorf("the configured catalog has not won: %v", err)
			}
		},
		"refused": func(s *glueScene) {
			s.write("in.csv", "id\n1\n")
			for i, c := range []struct {
				gluetest.Table
				says     string
				readable bool
			}{
				{gluetest.Table{Type: "VIRTUAL_VIEW"}, "view", false},
				{gluetest.Table{Format: "orc"}, "OrcSerde", false},
				{gluetest.Table{Parameters: map[string]string{"transactional": "TRUE"}}, "ACID", false},
				{gluetest.Table{Parameters: map[string]string{"spark.sql.sources.provider": "hudi"}}, "Hudi", false},
				{gluetest.Table{PartitionKeys: []string{"d string"}, Parameters: map[string]string{"projection.enabled": "true",
					"storage.location.template": "s3://lake/t/${d}"}}, "projects", false},
				{gluetest.Table{Buckets: 4}, "bucketed", true},
			} {
				c.Name, c.Location = fmt.Sprint("db.t", i), "s3://lake/t"
				c.Columns = []string{"id int"}
				s.glue.AddTable(c.Table)
				s.wantUnchanged("repartition in.csv --catalog glue --mode append --out-table "+c.Name, c.says)
				s.wantUnchanged("compact --catalog glue "+c.Name, c.says)
				if r := s.try("head --catalog glue table:" + c.Name); (r.code == exitDone) != c.readable {
					s.Errorf("%s: exit code %d: %s", c.says, r.code, r.stderr)
				}
			}
			s.create("id int", "")
			s.glue.EditTable("db.t", func(table gluetest.Object) { table["IsRegisteredWithLakeFormation"] = true })
			s.wantUnchanged("head table:db.t --catalog glue", "Lake Formation")
		},
	})
}

func TestARegistrationIsFinished(t *testing.T) {
	testpart.Only(t, "guards")
	refuse := func(s *glueScene, operation string) {
		s.glue.SetHook(func(c gluetest.Call) gluetest.Fault {
			if c.Operation == operation {
				return gluetest.Fault{Code: gluetest.AccessDenied}
			}
			return gluetest.Fault{}
		})
	}
	runInGlue(t, map[string]func(*glueScene){
		"by gc or the next job": func(s *glueScene) {
			s.people()
			for i, next := range []string{"gc" + inTable, "gc s3://lake/t", "delete --where 'id = 0'" + inTable} {
				refuse(s, []string{"BatchCreatePartition", "BatchDeletePartition"}[i%2])
				day := fmt.Sprint("c", i)
				s.refused(s.load("id,name,day\n3,Cy,"+day+"\n")+" --mode upsert --unique-by id", exitFailed, "AccessDenied")
				s.wantRead("id, day", "1,a", "2,a", "3,"+day)
				s.glue.SetHook(nil)
				s.must(next)
				s.wantTable("id", "1|a", "2|a", "3|"+day)
			}
		},
		"despite passing errors": func(s *glueScene) {
			s.create("id int", "k int")
			s.glue.SetHook(func(c gluetest.Call) gluetest.Fault {
				switch c.Number {
				case 1:
					return gluetest.Fault{Code: gluetest.InternalService, Applied: true}
				case 3:
					return gluetest.Fault{Errors: map[int]string{0: gluetest.Throttling}, Unprocessed: 1, PageSize: 7}
				}
				return gluetest.Fault{}
			})
			s.parquet("in.parquet", "SELECT range AS id, range AS k FROM range(130)")
			s.must("repartition in.parquet" + toTable)
			s.wantShown(fmt.Sprint(len(s.glue.Partitions("db.t"))), "130")
			s.must("delete --where 'k > 0'" + inTable)
			s.wantTable("id", "0|0")
		},
	})
}

func TestALoadCallsGlueAsOftenInALargeTable(t *testing.T) {
	testpart.Only(t, "gate")
	s := newGlueScene(t)
	s.people()
	calls := func(day string) string {
		s.glue.ResetCalls()
		s.must(s.load("id,name,day\n4,Di,"+day+"\n") + " --mode append")
		s.must("repartition in.csv --mode overwrite_partitions" + toTable)
		return fmt.Sprint(s.glue.Calls())
	}
	few := calls("c")
	for i := range 3000 {
		s.glue.AddPartition("db.t", fmt.Sprint("s3://lake/t/day=", i), fmt.Sprint(i))
	}
	s.wantShown(calls("d"), few)
}
