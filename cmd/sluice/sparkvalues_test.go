package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestTextThatIsNoNumberIsNotRemoved(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	for _, layout := range []string{"-n 1", "--partition-by z", "--partition-by z --format delta"} {
		t.Run(layout, func(t *testing.T) {
			s := newTableScene(t)
			s.parquet("a.parquet", "SELECT 1 id, unnest(['1234', '01234', '7', 'abc', '1e3', '1234.5']) z")
			s.must("repartition a.parquet --out mart " + layout)
			for _, where := range []string{"z <> 1234", "z not in (1234, 5)", "z = 1000"} {
				s.must("delete mart --where '" + where + "'")
			}
			if layout != "-n 1" {
				s.must(`repartition a.parquet --out mart --mode overwrite --replace-where 'z <> 1234' --where "z = '7'"`)
				s.must("delete mart --where 'z = 7'")
			}
			s.must("convert mart left.parquet")
			s.wantRows("SELECT z FROM 'left.parquet'", "01234", "1234", "1234.5", "1e3", "abc")
		})
	}
}

func TestADeleteNeedsThePaddingOfChar(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	s := newTableScene(t)
	const rows, metadata = "SELECT unnest(['DE ', 'FRA']) c", `{"__CHAR_VARCHAR_TYPE_STRING":"char(3)"}`
	s.deltaTable(rows)
	commit := s.onlyFile("lake/_delta_log/*.json")
	s.write(commit, strings.Replace(textOfFile(t, commit), `metadata\":{}`,
		`metadata\":`+strings.ReplaceAll(metadata, `"`, `\"`), 1))
	s.write("mart/_SUCCESS", "")
	s.sql("COPY (" + rows + `) TO 'mart/a.parquet' (KV_METADATA {'org.apache.spark.sql.parquet.row.metadata':
		'{"type":"struct","fields":[{"name":"c","type":"string","nullable":true,"metadata":` + metadata + `}]}'})`)
	for _, out := range []string{"lake", "mart"} {
		for _, where := range []string{"c <> 'DE'", "c > 'DE'", "c in ('DE')", "c <> 'DE  '"} {
			s.refused("delete "+out+` --where "`+where+`"`, exitUsage, "CHAR(3)")
		}
		s.must("delete " + out + ` --where "c <> 'DE '"`)
		s.must("convert " + out + " " + out + ".parquet")
		s.wantRows("SELECT trim(c) FROM '"+out+".parquet'", "DE")
	}
}

var _ = addAdvice(advice{"an upsert into directories of local times", "if they are in UTC, pass", func(s *scene) {
	const upsert = "repartition a.parquet --mode upsert --unique-by id,ts --partition-by ts --out "
	s.parquet("a.parquet", "SELECT 1 id, 2 n, TIMESTAMPTZ '2024-05-01 12:00:00Z' ts")
	s.must(upsert + "own")
	s.must(upsert + "own")
	s.parquet("mart/ts=2024-05-01 12%3A00%3A00/a.parquet", "SELECT 1 id, 1 n")
	s.refused(upsert+"mart --writer-time-zone Europe/Berlin", exitUsage)
	s.told(upsert + "mart").again("--writer-time-zone")
	s.wantRows("SELECT id, n FROM "+s.table("mart"), "1|2")
}})
