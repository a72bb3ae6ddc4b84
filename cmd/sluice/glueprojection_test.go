package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/glue/gluetest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// project makes the table with a projection of days in a range, and of two shops.
func (s *glueScene) project(days string) {
	s.create("id int", "day string, shop string", func(t *gluetest.Table) {
		t.Parameters = map[string]string{"projection.enabled": "true", "projection.day.type": "date",
			"projection.day.format": "yyyy-MM-dd", "projection.day.range": days, "projection.shop.type": "enum",
			"projection.shop.values": "a,b", "storage.location.template": "s3://lake/t/day=${day}/shop=${shop}/"}
	})
}

func TestOnlyProjectedPartitionsCount(t *testing.T) {
	testpart.Only(t, "guards")
	runInGlue(t, map[string]func(*glueScene){
		"other directories stay": func(s *glueScene) {
			s.project("2020-01-01,NOW")
			s.parquet("other.parquet", "SELECT 9 AS id")
			for _, dir := range []string{"2019-12-31/shop=a", "2999-01-01/shop=a", "2020-01-01/shop=c"} {
				s.must("convert other.parquet s3://lake/t/day=" + dir + "/part-0.parquet")
				s.must("convert other.parquet s3://lake/t/day=" + dir + "/part-1.parquet")
			}
			s.wantRead("count(*)", "0")
			s.must(s.load("id,day,shop\n1,2020-01-01,a\n2,2020-01-02,b\n") + " --mode append")
			s.must("repartition in.csv --mode append" + toTable)
			s.must("compact" + inTable)
			s.wantNumFiles("lake/t", 8)
			s.wantIn(s.must("status"+inTable), "4 rows", true)
			s.must(s.load("id,day,shop\n9,2020-01-03,a\n") + " --mode upsert --unique-by id")
			s.wantRead("id", "1", "1", "2", "2", "9")
			s.refused("delete --where 'id > 1'"+inTable, exitFilesWait, "day=2019-12-31", "projection")
			s.must("repartition table:db.t --mode overwrite" + toTable)
			s.must(`query "select distinct * from t" --input t=table:db.t --mode overwrite` + toTable)
			s.wantRead("*", "1,2020-01-01,a")
			s.must(s.load("id,day,shop\n3,2020-01-04,a\n") + ` --mode overwrite --replace-where "day < '2021'"`)
			s.must("repartition in.csv --mode overwrite" + toTable)
			s.must("verify in.csv table:db.t --catalog glue")
			s.wantRows("SELECT id, count(*) FROM 'lake/t/*/*/*.parquet' GROUP BY id", "3|1", "9|6")
			s.wantShown(fmt.Sprint(s.glue.Partitions("db.t")), "map[]")
		},
		"rows that Athena would not find": func(s *glueScene) {
			s.project("2020-01-01,NOW")
			for row, says := range map[string]string{
				"2019-12-31,a": `day is "2019-12-31"|projection.day.range = "2020-01-01,NOW"`,
				"2999-01-01,a": "projection.day.range", "20200101,a": "projection.day.format",
				"2020-01-01,c": `shop is "c"|projection.shop.values`, "2020-01-01,": "shop is null",
			} {
				s.wantUnchanged(s.load("id,day,shop\n1,"+row+"\n")+" --mode append", strings.Split(says, "|")...)
			}
			s.write("landing/1.csv", "id,day,shop\n1,2020-01-01,a\n2,2019-12-31,a\n")
			for _, job := range []string{"repartition landing --mode overwrite", "repartition landing --mode overwrite_partitions",
				"repartition landing --mode upsert --unique-by id", `query "from i" --input i=landing`,
				"repartition landing --new --settle 0s"} {
				s.wantUnchanged(job+toTable, "projection.day.range")
			}
			s.must(`repartition landing --new --settle 0s --where "day >= '2020-01-01'"` + toTable)
			s.wantRead("id", "1")
		},
		"today in any time zone": func(s *glueScene) {
			s.project("NOW-3YEARS,NOW-3DAYS") // so that no row becomes visible at midnight
			east, west := time.Now().UTC().Add(14*time.Hour), time.Now().UTC().Add(-12*time.Hour)
			job := s.load(fmt.Sprintf("id,day,shop\n1,%s,a\n2,%s,b\n", east.Format(time.DateOnly), west.Format(time.DateOnly)))
			for _, mode := range []string{"append", "overwrite_partitions", "upsert --unique-by id", "overwrite"} {
				s.must(job + " --mode " + mode)
			}
			s.wantRead("count(*)", "0")
			s.wantSaid(s.must("repartition table:db.t --catalog glue --out copy"), "ends with NOW", true)
			s.must("repartition table:db.t --mode overwrite" + toTable)
			s.must(`query "from t" --input t=table:db.t --mode overwrite` + toTable)
			s.must("delete --where 'id = 2'" + inTable)
			s.wantRows("SELECT id FROM 'lake/t/*/*/*.parquet'", "1")
		},
		"an unknown range": func(s *glueScene) {
			s.project("2020-01-01,TODAY")
			s.wantUnchanged("head table:db.t --catalog glue", "projection.day.range", "give its location")
		},
	})
}
