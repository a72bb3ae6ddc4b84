package main

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestOneFileForEachValue(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.write("in.csv", "id,land\n1,DE\n2,FR\n3,DE\n4,\n5,null\n6,../up\n7,_x\n8,{file}\n")
	for _, out := range []string{"auto", "staged"} {
		s.must("repartition in.csv --partition-by land --file-name '{value}.csv' --out " + out + " --execution " + out)
		want := map[string]string{"DE": "1,DE\n3,DE\n", "FR": "2,FR\n", "null": "4,\n", "%6Eull": "5,null\n",
			"%2E.%2Fup": "6,../up\n", "%5Fx": "7,_x\n", "%7Bfile}": "8,{file}\n"}
		for name, rows := range want {
			s.wantFile(out+"/"+name+".csv", "id,land\n"+rows)
		}
		if files := s.files(out); len(files) != len(want) {
			t.Errorf("got the files %q, want %d", files, len(want))
		}
	}
	for pattern, want := range map[string]string{"{value}": "DE.snappy.parquet", "{value}.parquet": "DE.parquet",
		"land-{value}.jsonl": "land-DE.jsonl", "{value}-{file}.csv.gz": "DE-000.csv.gz"} {
		out := "to-" + want
		s.must("repartition in.csv --partition-by land --verify content --file-name '" + pattern + "' --out " + out)
		s.wantRows("FROM '"+out+"/"+want+"'", "1|DE", "3|DE")
	}
	s.must("repartition in.csv --partition-by land --file-name '{value}.tsv' --out tabs")
	s.wantFile("tabs/FR.tsv", "id\tland\n2\tFR\n")
	s.must("repartition to-DE.parquet --out again")
	s.wantRows("SELECT count(*), count(land) FROM "+s.table("again"), "8|7")

	s.write("times.csv", "ts\n2024-05-01T10:00:00Z\n2024-05-02T10:00:00Z\n")
	s.must("repartition times.csv --partition-by 'day(ts)' --file-name '{value}.csv' --out days")
	s.wantLines("days", s.files("days"), []string{"days/2024-05-01.csv", "days/2024-05-02.csv"})
	s.wantSaid(s.must("repartition times.csv --partition-by 'day(ts)' --file-name '{value}' --out flat"), "pandas", false)
	s.must("repartition times.csv --mode append --out flat")
	s.wantRows("SELECT count(*) FROM 'flat/*.parquet'", "4")
}

func TestOneFileForEachInput(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.write("in/a.1.csv", "id,land\n2,DE\n1,FR\n")
	s.write("in/more/{task}.csv", "id,land\n3,DE\n")
	s.write("_b.csv", "id,land\n9,DE\n")
	s.sql("COPY (SELECT 50000 - i id, 'DE' land FROM range(40000) t(i)) TO 'in/large.csv'")
	for _, out := range []string{"auto", "staged"} {
		s.must("repartition in _b.csv --where 'id != 9' --split-size 64KiB --file-name '{input}.parquet' --out " + out +
			" --execution " + out)
		s.wantLines(out, s.files(out),
			[]string{out + "/a.1.parquet", out + "/{task}.parquet", out + "/%5Fb.parquet", out + "/large.parquet"})
		s.wantRows("SELECT list(id) FROM '"+out+"/a.1.parquet'", "[2, 1]")
		s.wantRows("SELECT count(*) FROM '"+out+"/%5Fb.parquet'", "0")
		s.wantRows("SELECT count(*) FROM read_parquet('"+out+"/large.parquet', file_row_number=true) "+
			"WHERE id + file_row_number = 50000", "40000")
	}
	s.must("repartition in/a.1.csv _b.csv --partition-by land --file-name '{input}.csv' --out lands")
	s.wantLines("lands", s.files("lands"),
		[]string{"lands/land=DE/a.1.csv", "lands/land=FR/a.1.csv", "lands/land=DE/%5Fb.csv"})
	s.must("repartition in/a.1.csv _b.csv --partition-by land --file-name '{value}-{input}.csv' --out both")
	s.wantFile("both/DE-_b.csv", "id,land\n9,DE\n")
}

func TestNamesFromDataThatAreRefused(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.write("in/a.csv", "id,land\n1,DE\n2,DE\n")
	s.write("other/a.csv", "id,land\n3,"+strings.Repeat("x", 249)+"\n")
	s.must("repartition in --out full")
	const values = "--partition-by land --file-name "
	for options, words := range map[string]string{
		"--file-name '{value}'":                          "exactly one column",
		"--partition-by id,land --file-name '{value}'":   "exactly one column",
		values + "'{value}.csv' --format ndjson":         "its ending means csv",
		values + "'{value}.parquet.gz'":                  "compressed with gzip",
		values + "'{value}' --format delta":              "plain directory",
		values + "'{value}' --new":                       "plain directory",
		values + "'{value}' --max-rows-per-file 1":       "two files",
		values + "'{value}.parquet' other":               "file systems take 255",
		"--file-name '{input}' --by id":                  "keeps the rows of each input file together",
		"--file-name '{input}' other":                    "two files",
		values + "'{value}' --mode overwrite_partitions": "plain directory",
	} {
		s.refused("repartition in --out out "+options, exitUsage, words)
	}
	s.refused("repartition in --out full --mode append --file-name '{input}-{uuid}'", exitUsage, "cannot add")
}
