package main

import (
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// sceneOfSpark has the dataset o, whose timestamps are INT96.
func sceneOfSpark(t *testing.T) *scene {
	s := newScene(t, "", duckdbtest.Program(t).Path)
	stamp := &arrow.TimestampType{Unit: arrow.Nanosecond, TimeZone: "UTC"}
	s.write("o/a.parquet", string(s.parquetOfJSON(
		[]arrow.Field{{Name: "ts", Type: stamp, Nullable: true}, {Name: "l", Type: arrow.ListOf(stamp), Nullable: true}},
		`[{"ts": "2024-03-10T02:30:00Z", "l": []}]`, "parquet-mr version 1.13.1",
		pqarrow.WithDeprecatedInt96Timestamps(true))))
	return s
}

const instant = "TIMESTAMP WITH TIME ZONE"

func TestAQueryKeepsTheInstantsOfSpark(t *testing.T) {
	testpart.Only(t, "e2e")
	s := sceneOfSpark(t)
	r := s.must(`query "select ts as t, max(ts) as m, l, ts::varchar as v, date_trunc('day', ts) as d, ` +
		`timestamp '2020-01-01' as k from o where exists (from o p where p.ts = o.ts) group by all" --input o=o --out mart`)
	want := "t " + instant + ", m " + instant + ", l " + instant + "[], v VARCHAR, d TIMESTAMP, k TIMESTAMP"
	if got := s.view("mart").columns; got != want {
		t.Errorf("got the columns %s, want %s", got, want)
	}
	s.wantLines("mart", s.sql("SELECT epoch_ms(t), v FROM "+s.table("mart")), []string{"1710037800000|2024-03-10 02:30:00"})
	if printed := r.stdout + r.stderr; !strings.Contains(printed, "times without a zone in d, which") {
		t.Errorf("got %s, want a note on the column d alone", printed)
	}
	r = s.must("query 'select make_timestamp(epoch_us(ts)) as n, ts::timestamp_ms as c from o' --input o=o --out casts")
	if printed := r.stdout + r.stderr; !strings.Contains(printed, "times without a zone in n, c, which") {
		t.Errorf("got %s, want a note on both columns", printed)
	}
}

func TestAnOutputWithoutZonesTakesTheInstantsOfSpark(t *testing.T) {
	testpart.Only(t, "e2e")
	s := sceneOfSpark(t)
	for first, second := range map[string]string{
		"mart": "mart --mode append", "delta --format delta": "delta --mode append", "days/day=1": "days/day=2",
	} {
		s.must("query 'select ts::timestamp as ts from o' --input o=o --out " + first) // as 0.8.0 has written it
		r := s.must("query 'select ts from o' --input o=o --out " + second)
		if printed := r.stdout + r.stderr; !strings.Contains(printed, "warning: the output has no time zone in ts,") {
			t.Errorf("%s: got %s, want a warning", second, printed)
		}
	}
	s.wantData("mart", "ts TIMESTAMP", "2024-03-10 02:30:00", "2024-03-10 02:30:00")
}
