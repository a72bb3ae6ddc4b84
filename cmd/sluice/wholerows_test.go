package main

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestTheFirstOfEqualRowsStays(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.write("b.csv", "id,state\n2,b\n,\n1,a\n2,b\n,\n2,c\n")
	s.write("a.csv", "id,state\n3,a\n1,a\n")
	s.must("convert b.csv a.csv out.csv --unique-by '*'")
	s.wantFile("out.csv", "id,state\n2,b\n,\n1,a\n2,c\n3,a\n")
	s.must("convert b.csv a.csv states.csv --unique-by '*' --select '* exclude (id)' --where 'id > 0'")
	s.wantFile("states.csv", "state\nb\na\nc\n")

	const job = "repartition a.csv --out refused --unique-by '*' "
	s.refused(job+"--newest-by id", exitUsage, "equal in all columns")
	for _, option := range []string{"--mode append", "--mode upsert", "--new"} {
		s.refused(job+option, exitUsage, "does not compare new rows with stored ones")
	}
}

func TestEqualRowsWithNestedColumns(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.parquet("in.parquet", `SELECT hash(i) % 3 part, [NULL, [], [NULL], [[]], [[1], [2]], [[1, 2]]][1 + i % 6] lists,
		[NULL, {a: NULL}, {a: ''}, {a: 'x'}][1 + (hash(i, 1) % 4)::INT] nested, MAP {'k': hash(i, 2) % 5} pairs,
		(hash(i, 3) % 7)::DECIMAL(30, 2) wide, TIMESTAMP '2024-05-01' + INTERVAL (hash(i, 4) % 2) DAY ts
		FROM range(30000) t(i)`)
	const columns = "part, lists, nested, pairs, wide, ts"
	const firsts = "SELECT " + columns + " FROM read_parquet('in.parquet', file_row_number=true) GROUP BY ALL " +
		"ORDER BY min(file_row_number)"
	want := s.sql(firsts)
	for _, execution := range []string{"auto", "staged"} {
		s.must("repartition in.parquet --unique-by '*' --out " + execution + " --execution " + execution)
		s.wantRows("SELECT count(*) FROM ("+firsts+") a POSITIONAL JOIN "+s.table(execution)+
			" b WHERE a IS DISTINCT FROM b", "0")
	}
	s.must("repartition in.parquet --unique-by '*' --partition-by 'day(ts)' --out days")
	s.wantRows("SELECT "+columns+" FROM "+s.table("days"), want...)
	s.must("repartition in.parquet --partition-by part --out stored")
	s.must("compact stored --unique-by '*'")
	s.wantRows("SELECT "+columns+" FROM "+s.table("stored"), want...)
}
