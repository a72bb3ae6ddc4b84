package main

import (
	"os"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// wantEqual compares the rows of two queries in DuckDB.
func (s *scene) wantEqual(got, want string) {
	s.Helper()
	s.wantRows("WITH got AS ("+got+"), want AS ("+want+") SELECT (SELECT count(*) > 0 FROM want), count(*) FROM "+
		"((FROM got EXCEPT ALL FROM want) UNION ALL (FROM want EXCEPT ALL FROM got))", "true|0")
}

// quakes has nulls at every level, and a field with the name of a column.
const quakes = `SELECT i AS id, CASE WHEN i % 7 > 0 THEN {
	'id': 'q' || i, 'mag': CASE WHEN i % 5 > 0 THEN i % 90 / 10 + 0.05 END, 'ms': 1714557600000 + i * 60000,
	'tags': [i, NULL], 'at': CASE WHEN i % 3 > 0 THEN {'land': 'c' || i % 4, 'depth km': i % 100} END} END AS p
	FROM range(5000) t(i)`

func TestSelectTakesFieldsOfStructs(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.parquet("q.parquet", quakes)
	s.sql("COPY (FROM 'q.parquet') TO 'q.jsonl'")
	s.must("convert q.parquet q.arrow")
	s.must("repartition q.parquet --out lake --format delta")
	for _, in := range []string{"q.parquet", "q.jsonl", "q.arrow", "lake"} {
		for options, want := range map[string]string{
			"'p.mag,id'": "p.mag, id FROM q",
			"'p.id, p.at.land as l, p.at, p.tags, p.at.depth km'": `p.id, p.at.land, p.at, p.tags, p.at."depth km" FROM q`,
			"'*, p.mag' --where 'p.mag > 5'":                      "*, p.mag FROM q WHERE p.mag > 5",
			"'p.mag as m' --where 'm is null or m > 8'":           "p.mag FROM q WHERE p.mag IS NULL OR p.mag > 8",
			"'* exclude (p), p.mag as m' --sort-within 'm desc'":  "id, p.mag FROM q",
			"'p as old, p.ms as p' --type p=string":               "p, p.ms::TEXT FROM q",
		} {
			s.must("convert " + in + " out.parquet --mode overwrite --verify content --select " + options)
			s.wantEqual("FROM 'out.parquet'", "WITH q AS (FROM 'q.parquet') SELECT "+want)
		}
		s.must("convert " + in + " out.jsonl --mode overwrite --select id,p.at.land,p.mag")
		s.wantEqual("SELECT id, land, mag FROM 'out.jsonl'", "SELECT id, p.at.land, p.mag FROM 'q.parquet'")
		s.must("verify " + in + " out.jsonl --select id,p.at.land,p.mag")
		s.wantSaid(s.must("head "+in+" --select p.at.land"), "c2", true)

		s.must("repartition " + in + " --out days --mode overwrite --execution staged --select 'p.ms as ts, p.at.land, id' " +
			"--type ts=timestamp:ms --partition-by 'day(ts),land'")
		s.wantEqual("SELECT id, nullif(land, '__HIVE_DEFAULT_PARTITION__'), epoch_ms(ts), try_cast(ts_day AS DATE) FROM "+
			s.table("days"), "SELECT id, p.at.land, p.ms, epoch_ms(p.ms)::DATE FROM 'q.parquet'")
	}
}

func TestAFieldIsNullInFilesThatLackIt(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.parquet("in/a.parquet", "SELECT 1 AS n, {'id': 10} AS u")
	s.parquet("in/b.parquet", "SELECT 2 AS n, {'other': 'x', 'ID': 20::BIGINT} AS u, 7 AS id")
	s.parquet("in/c.parquet", "SELECT 3 AS n, 8 AS id")
	s.parquet("in/d.parquet", "SELECT 4 AS n, {'other': 'y'} AS u, 9 AS ID")
	s.must("convert in out.parquet --merge-schema --select n,u.id")
	s.wantRows("SELECT n, coalesce(id, -1) FROM 'out.parquet'", "1|10", "2|20", "3|-1", "4|-1")

	for _, out := range []string{"mart", "lake --format delta"} {
		const feed = "repartition zone --new --settle 0 --select u.id,u.v --mode upsert --unique-by id --out "
		s.write("zone/"+out[:4]+"1.jsonl", `{"u":{"id":1,"v":1.5}}`+"\n"+`{"u":{"id":2,"v":2.5}}`+"\n")
		s.must(feed + out)
		s.write("zone/"+out[:4]+"2.jsonl", `{"u":{"id":2,"v":3}}`+"\n"+`{"u":{"id":3}}`+"\n")
		s.must(feed + out)
		s.must("convert " + out[:4] + " now.parquet --mode overwrite")
		s.wantRows("SELECT id, coalesce(v, -1) FROM 'now.parquet'", "1|1.5", "2|3.0", "3|-1.0")
		s.check(os.RemoveAll("zone"))
	}
}

func TestAColumnWithADotWinsOverAField(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.parquet("q.parquet", `SELECT {'a': 1, 'b.c': 2} AS p, 3 AS "p.a", [{'a': 1}] AS list, {'a': 4} AS r`)
	s.sql("COPY (FROM 'q.parquet') TO 'q.jsonl'")
	for _, in := range []string{"q.parquet", "q.jsonl"} {
		for terms, want := range map[string]string{"p.a": "p.a\n3\n", "p.a as x": "x\n3\n", "p.b.c as x": "x\n2\n",
			"p.`b.c`": "b.c\n2\n", "p.a,r.a": "p.a,a\n3,4\n"} {
			s.must("convert " + in + " out.csv --mode overwrite --select '" + terms + "'")
			s.wantFile("out.csv", want)
		}
		for terms, words := range map[string]string{"r.aa": `r has no field "aa": did you mean "a"?`,
			"list.a": "list is not a struct", "r.a.b": "r.a is not a struct", "nothing.a": `no column "nothing.a"`,
			"r.a, p.a as a": "two columns get the name", "*, r.a as list": "has such a column, too"} {
			s.refused("convert "+in+" no.csv --select '"+terms+"'", exitUsage, words)
		}
		s.refused("repartition "+in+" --out out --partition-by r.a", exitUsage, "--select '*, r.a'")
		s.must("repartition " + in + " --out out --mode overwrite --partition-by a --select '*, r.a'")
		s.wantRows("SELECT a FROM "+s.table("out"), "4")
	}
}
