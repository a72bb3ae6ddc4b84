package main

import (
	"os"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

const (
	nullTeam = "team=__HIVE_DEFAULT_PARTITION__"
	byNullIf = ` --partition-by "nullif(team, '')"`
	// allTeams has an empty text, a null and a name.
	allTeams = `{"id":1,"team":""}` + "\n" + `{"id":2,"team":null}` + "\n" + `{"id":3,"team":"a"}` + "\n"
)

// wantTeams checks the rows of a dataset or a table as lines of CSV, in which "" is an empty text.
func (s *scene) wantTeams(input string, want ...string) {
	s.Helper()
	text := s.must("convert " + input + " - --format csv --select id,team").stdout
	s.wantLines(input, strings.Fields(text)[1:], want)
}

// teamsApart writes the dataset mart as DuckDB does, with a directory for the empty text next to that of null.
func (s *scene) teamsApart() {
	s.Helper()
	s.check(os.RemoveAll("mart"))
	for dir, id := range map[string]string{"team=": "1", nullTeam: "2", "team=a": "3"} {
		s.write("row.csv", "id,v\n"+id+",old\n")
		s.check(os.MkdirAll("mart/"+dir, 0o755))
		s.must("convert row.csv mart/" + dir + "/data_0.parquet")
	}
}

func TestADirectoryForTheEmptyTextStaysApartFromNull(t *testing.T) {
	testpart.Only(t, "guards")
	s := newScene(t, "", "")
	s.write("empty.json", `{"id":4,"v":"new","team":""}`)
	s.write("zone/both.json", `{"id":5,"v":"new","team":null}`+"\n"+`{"id":6,"v":"new","team":""}`)
	s.write("key.json", `{"team":""}`)
	s.write("cells.csv", "id,v,team\n7,old,\"\"\n")
	const empty, null, a = `1,""`, "2,", "3,a"
	for line, want := range map[string][]string{
		"repartition mart --out mart --mode overwrite --compression zstd --verify content":    {empty, null, a},
		"repartition mart --out mart --mode overwrite --select 'id, team' --execution staged": {empty, null, a},
		"repartition empty.json --out mart --mode append":                                     {empty, null, a, `4,""`},
		"repartition empty.json --out mart --mode overwrite_partitions":                       {null, a, `4,""`},
		"repartition empty.json --out mart --mode overwrite --partition-by team":              {`4,""`},
		`repartition empty.json --out mart --mode overwrite --replace-where "team = ''"`:      {null, a, `4,""`},
		"repartition empty.json --out mart --mode upsert --unique-by team":                    {null, a, `4,""`},
		"repartition zone --out mart --mode append":                                           {empty, null, a, "5,", `6,""`},
		"repartition cells.csv --out mart --mode overwrite_partitions":                        {empty, a, "7,"},
		"repartition cells.csv --out mart --mode overwrite --replace-where 'team is null'":    {empty, a, "7,"},
		"repartition cells.csv --out mart --mode upsert --unique-by v,team":                   {empty, a, "7,"},
		"delete mart --matching key.json":                                                     {null, a},
		`delete mart --where "team = ''"`:                                                     {null, a},
		"delete mart --where 'team is null'":                                                  {empty, a},
		"compact mart --unique-by v,team":                                                     {empty, null, a},
	} {
		s.teamsApart()
		s.must(line)
		s.wantTeams("mart", want...)
	}
	s.teamsApart()
	s.must("repartition mart --out copy --partition-by team")
	s.wantDirs("copy", "team=", nullTeam, "team=a")
	s.must("verify mart copy")
	s.must("repartition mart --out merged --verify content" + byNullIf)
	s.refused("verify mart merged", exitDiffers)
	s.refused("repartition mart --out merged --mode overwrite --partition-by team", exitUsage, "an empty text")
}

func TestAKeyRefillsTheEmptyTextApartFromNull(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.teamsApart()
	s.write("in.json", `{"id":4,"v":"new","team":""}`+"\n"+`{"id":5,"v":"new","team":null}`)
	const job = "repartition in.json --out mart --mode append --key k"
	s.must(job)
	s.check(os.RemoveAll("mart/" + nullTeam))
	s.refused(job, exitUsage, "--refill")
	s.must(job + " --refill")
	s.wantTeams("mart", `1,""`, "3,a", `4,""`, "5,")
}

func TestAnEmptyTextNeedsNullIfOnce(t *testing.T) {
	testpart.Only(t, "guards")
	for _, format := range []string{"parquet", "csv", "delta"} {
		s := newScene(t, "", "")
		s.write("zone/0.json", `{"id":9,"team":"z"}`)
		out := " --out mart --format " + format
		s.must("repartition zone --new --settle 0s --partition-by team" + out)
		s.write("zone/1.json", allTeams)
		s.refused("repartition zone --out new --partition-by team --format "+format, exitUsage, "1.json", `"team"`, byNullIf)
		s.write("more.json", `{"id":5,"team":""}`)
		for _, job := range []string{"more.json --mode append", "more.json --mode overwrite_partitions",
			"zone --new --settle 0s"} {
			s.refused("repartition "+job+out, exitUsage, byNullIf)
		}
		s.wantTeams("mart", "9,z")
		s.must("repartition zone --new --settle 0s" + out + byNullIf)
		s.write("zone/2.json", `{"id":4,"team":""}`)
		s.must("repartition zone --new --settle 0s" + out)
		s.must("repartition more.json --mode append --partition-by team" + out)
		s.wantTeams("mart", "1,", "2,", "3,a", "4,", "5,", "9,z")
		s.refused("repartition more.json --mode overwrite --replace-where 'team is null'"+out, exitUsage, "an empty text")
		s.must(`repartition more.json --mode overwrite --replace-where "team is null or team = ''"` + out)
		s.wantTeams("mart", "3,a", "5,", "9,z")
	}
}

func TestAnEmptyTextIsNoDuplicateOfNull(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, _ bool) {
		s.write("null.json", `{"id":7,"ts":"2025-01-01","type":null}`)
		s.write("empty.json", `{"id":7,"ts":"2025-01-01","type":""}`)
		s.must("repartition null.json --out mart --mode append")
		s.refused("repartition empty.json --out mart --mode append --unique-by type,id", exitUsage, "an empty text")
		s.write("key.json", `{"id":7,"type":""}`)
		s.wantChanges("delete mart --matching key.json", "", [4]int64{})
		s.write("key.csv", "id,type\n7,\"\"\n")
		s.wantChanges("delete mart --matching key.csv", "", [4]int64{0, 0, 0, 1})
	})
}

func TestJobsThatStoreNoEmptyTextAsNullNeedNoNullIf(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("in.json", allTeams)
	s.write("in.csv", `"id","team"`+"\n"+`"1",""`+"\n2,\n3,a\n")
	for _, format := range []string{"parquet", "delta"} {
		s.must("repartition in.csv --partition-by team --out cells-" + format + " --format " + format)
		s.wantTeams("cells-"+format, "1,", "2,", "3,a")
		s.must(`repartition in.json --partition-by team --where "id > 1" --out rest-` + format + " --format " + format)
		s.wantTeams("rest-"+format, "2,", "3,a")
	}
	s.must("verify in.csv cells-parquet")
	s.must("repartition in.json --partition-by team --file-name '{value}.parquet' --out named")
	s.wantTeams("named", `1,""`, "2,", "3,a")

	const catalog = " --catalog sqlite:///catalog.db"
	s.refused("repartition in.json --out table:db.t"+catalog+byNullIf, exitUsage, "needs no nullif")
	s.must("repartition in.json --out table:db.t --partition-by team" + catalog)
	s.wantTeams("table:db.t"+catalog, `1,""`, "2,", "3,a")
}

func TestAQueryTreatsAnEmptyTextLikeAnyJob(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.write("zone/in.json", allTeams)
	s.write("in.csv", "id,team\n1,\"\"\n2,\n3,a\n")
	for _, options := range []string{"", " -n 2", " --unique-by id", " --format delta"} {
		s.check(os.RemoveAll("mart"))
		query := "query 'from t' --out mart --mode overwrite" + options
		s.refused(query+" --input t=zone --partition-by team", exitUsage, byNullIf)
		s.refused(`query "select id, coalesce(team, '') as team from t" --input t=in.csv --out mart --partition-by team`+
			options, exitUsage, byNullIf)
		for _, rest := range []string{" --input t=in.csv --partition-by team", " --input t=zone" + byNullIf} {
			s.must(query + rest)
			s.wantTeams("mart", "1,", "2,", "3,a")
		}
		s.must(`query "select 4 as id, '' as team from t limit 1" --input t=zone --out mart --mode append` + options)
		s.wantTeams("mart", "1,", "2,", "3,a", "4,")
	}
	s.must("query 'from t' --input t=zone --new --settle 0s --out fed" + byNullIf)
	s.wantTeams("fed", "1,", "2,", "3,a")
	for _, options := range []string{"--mode overwrite", "--mode upsert --unique-by id", "--mode overwrite_partitions"} {
		s.teamsApart()
		s.must("query 'from t' --input t=mart --out mart " + options)
		s.wantTeams("mart", `1,""`, "2,", "3,a")
	}
}

func TestAnOverwriteInPlaceRemembersNullIf(t *testing.T) {
	testpart.Only(t, "gate")
	s := newSettingsScene(t, 1)
	s.write("in.json", allTeams)
	s.must("repartition in.json --out both --write-partition-columns" + byNullIf)
	s.must("repartition both --out both --mode overwrite --compression zstd")
	s.wantDirs("both", nullTeam, "team=a")

	s.must("repartition in.json --out mart" + byNullIf)
	s.must(`query "select id, replace(team, 'a', '') as team from t" --input t=mart --out mart --mode overwrite`)
	s.wantTeams("mart", "1,", "2,", "3,")

	s.check(os.Rename("mart/"+nullTeam, "mart/team=")) // as if another program had written it
	s.must("repartition mart --out mart --mode overwrite --compression zstd")
	s.must("repartition in.json --out mart --mode append")
	s.wantTeams("mart", `1,""`, `2,""`, `3,""`, `1,""`, "2,", "3,a")
}
