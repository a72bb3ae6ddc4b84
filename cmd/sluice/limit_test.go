package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

func TestConvertStopsAtItsLimit(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	const rows = "SELECT i AS id, i % 3 AS k, [i] AS list FROM range(300000) t(i)"
	s.sql("COPY (" + rows + ") TO 'a.parquet' (ROW_GROUP_SIZE 50000); COPY (" + rows + ") TO 'a.jsonl'; " +
		"COPY (SELECT id, k FROM 'a.parquet') TO 'a.csv.gz'")
	for _, in := range []string{"a.parquet", "a.jsonl", "a.csv.gz"} {
		for _, c := range []struct {
			where       string
			limit, read int64
		}{
			{"id >= 0", 51200, 51200}, {"", 1, 1}, {"", 70000, 70000}, {"k = 1 and id > 200000", 2, 200006},
			{"id < 3", 5, 300000},
		} {
			line := fmt.Sprintf("convert %s out.parquet --mode overwrite --execution staged --verify content -o json "+
				"--limit %d --where '%s'", in, c.limit, c.where)
			var r model.Receipt
			s.check(json.Unmarshal([]byte(s.must(line).stdout), &r))
			want := fmt.Sprintf("SELECT list(id) FROM (FROM 'a.parquet' WHERE %s LIMIT %d)", cmp.Or(c.where, "true"), c.limit)
			s.wantRows("SELECT list(id) = ("+want+"), count(*) FROM 'out.parquet'", fmt.Sprint("true|", r.RowsOut))
			if r.RowsIn != c.read || r.Filtered != r.RowsIn-r.RowsOut {
				t.Errorf("%s: %d rows in, %d filtered, %d out; want %d in", line, r.RowsIn, r.Filtered, r.RowsOut, c.read)
			}
		}
	}
	s.write("job.yaml", "input: [a.parquet]\nout: job.csv\nsingle_file: true\nselect: [id]\nlimit: 2\n")
	s.must("run -f job.yaml")
	s.wantFile("job.csv", "id\n0\n1\n")
	s.wantFile("job.csv", s.must("convert a.csv.gz - --limit 2 --select id").stdout)
	var plan layout.Explanation
	s.check(json.Unmarshal([]byte(s.must("run -f job.yaml --mode overwrite --dry-run -o json").stdout), &plan))
	if plan.RowsIn != (layout.Figure{Value: 2, Kind: layout.Exact}) {
		t.Errorf("the dry run has %v rows, want exactly 2", plan.RowsIn)
	}
	s.must("read a.parquet --limit 0")
	s.must("head a.parquet -n 0")
}

func TestALimitReportsTheBadRecordsBeforeIt(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.sql("COPY (SELECT if(i = 1, 'bad', i::TEXT) AS id FROM range(2000000) t(i)) TO 'a.csv.gz'")
	r := s.must("convert a.csv.gz out.parquet --limit 2 --type id=int --on-bad-record skip")
	s.wantSaid(r, "bad", true)
	s.wantSaid(r, "skipped", true)
	s.wantRows("FROM 'out.parquet'", "0", "2")
}

func TestLimitsThatAreRefused(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 3)
	for line, words := range map[string]string{
		"repartition in.parquet --out dir --limit 1":               "for a single file",
		"convert in.parquet a.csv --limit 1 --sort-within id":      "need all of them",
		"convert in.parquet - --limit 1 --unique-by id":            "need all of them",
		"convert in.parquet a.csv --limit 0":                       "want more than 0",
		"convert in.parquet in.parquet --limit 1 --mode overwrite": "would lose its other rows",
	} {
		s.refused(line, exitUsage, words)
	}
	s.wantRows("SELECT count(*) FROM 'in.parquet'", "3")
}
