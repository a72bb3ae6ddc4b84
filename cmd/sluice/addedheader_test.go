package main

import (
	"strings"
	"testing"
)

func TestOnlyTheOutputHasAHeader(t *testing.T) {
	s := newScene(t, "", "")
	s.write("a.txt", "Mary,F\nJohn,M\n")
	s.write("b.txt", "Anna,F\n")
	s.write("names.sql", "name string, sex string")
	const both, note, want = " --csv-no-header --csv-header", "add --csv-header", "name,sex\nMary,F\nJohn,M\n"
	for _, job := range []string{
		"convert a.txt out.csv --select '_c0 as name, _c1 as sex' --verify content",
		"convert a.txt out.csv --schema names.sql",
	} {
		s.wantSaid(s.must(job+" --mode overwrite --csv-no-header"), note, true)
		s.wantFile("out.csv", "Mary,F\nJohn,M\n")
		s.wantSaid(s.must(job+" --mode overwrite"+both), note, false)
		s.wantFile("out.csv", want)
	}
	s.must("verify a.txt out.csv --schema names.sql" + both)

	// With JSON, the flag can only mean the output.
	s.write("a.jsonl", `{"first":"Mary"}`+"\n")
	s.wantSaid(s.must("convert a.jsonl first.csv --select 'first as name' --csv-no-header"), note, false)
	s.wantFile("first.csv", "Mary\n")

	for _, file := range []string{"a.txt", "b.txt"} {
		s.must("repartition " + file + " --out days --format csv --mode append --schema names.sql" + both)
	}
	s.must("convert days all.csv --sort-within name")
	s.wantFile("all.csv", "name,sex\nAnna,F\nJohn,M\nMary,F\n")

	s.must("convert a.txt a.txt --format csv --mode overwrite --schema names.sql" + both)
	s.wantFile("a.txt", want)
	s.refused("convert b.txt b.parquet"+both, exitUsage, "leave one of them out")
}

func TestTypeOfAColumnInThePathsOfText(t *testing.T) {
	s := newScene(t, "", "")
	s.write("in/007.csv", "n\n1\n")
	s.write("dirs/day=2018-02-25/a.csv", "n\n1\n")
	s.must("convert 'in/{id}.csv' a.jsonl --select 'id as shop, n' --type shop=bigint")
	s.wantFile("a.jsonl", `{"shop":7,"n":1}`+"\n")
	s.must("convert dirs b.jsonl --type day=timestamp_ntz")
	s.wantFile("b.jsonl", `{"n":1,"day":"2018-02-25T00:00:00"}`+"\n")
	s.refused("convert dirs c.jsonl --type month=date", exitUsage, `no column "month"`)
}

func TestTheNoteNamesAFieldThatAppearsLate(t *testing.T) {
	s := newScene(t, "", "")
	row := `{"o":{"first_long_name":1,"second_long_name":2,"third_long_name":3,"fourth_long_name":4`
	s.write("a.json", strings.Repeat(row+"}}\n", 60000)+row+`,"late":5}}`+"\n")
	s.wantSaid(s.must("convert a.json a.parquet"), `column "o" has the field "late"`, true)
}
