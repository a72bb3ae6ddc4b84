package main

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// inUTF16 returns a text as PowerShell writes it, or without the byte order mark.
func (s *scene) inUTF16(text string, mark unicode.BOMPolicy) string {
	encoded, err := unicode.UTF16(unicode.LittleEndian, mark).NewEncoder().String(text)
	s.check(err)
	return encoded
}

func TestNoEncodingIsGuessed(t *testing.T) {
	s := newScene(t, "", "")
	late := strings.Repeat("0,a\n", 30_000)
	for _, c := range []struct{ file, text, line, example, encoding, want string }{
		{"tr.csv", "id,name\n1,Y\xfdld\xfdz\n", "line 2 ", "windows-1252", "windows-1254", "Yıldız"},
		{"hr.ndjson", `{"id":0}` + "\n" + `{"id":1,"name":"Babi` + "\xe6\"}\n", "line 2 ", "windows-1252", "cp1250", "Babić"},
		{"late.csv", "id,name\n" + late + "1,K\xf6ln\n", "line 30002 ", "windows-1252", "latin1", "Köln"},
		{"late.json", strings.Repeat(`{"id":0}`+"\n", 9000) + `{"id":1,"name":"` + "\xf6\"}\n", "line 9001 ",
			"windows-1252", "latin1", "ö"},
		{"wide.csv", s.inUTF16("id,name\n1,Li\n", unicode.IgnoreBOM), "line 1 ", "utf-16le", "utf-16le", "Li"},
		{"wide.txt", s.inUTF16("id,name\n1,Köln\n", unicode.IgnoreBOM), "line 1 ", "utf-16le", "utf-16le", "Köln"},
	} {
		s.write(c.file, c.text)
		for _, policy := range []string{"fail", "skip"} {
			s.refused("convert "+c.file+" out.parquet --on-bad-record "+policy, exitFailed, c.file+": "+c.line,
				"--encoding "+c.example)
		}
		s.wantCSV(c.file+" --where 'id = 1' --encoding "+c.encoding, "1,"+c.want)
	}
}

func TestAHeaderWithNULsIsRefused(t *testing.T) {
	s := newScene(t, "", "")
	s.write("hole.csv", "\x00\x00\x00\x00id,name\n1,a\n")
	s.refused("head hole.csv", exitFailed, "hole.csv: line 1: the header has NUL bytes")
	s.write("bits.csv", "1,\x00,Ann\n2,\x01,Li\n")
	s.wantCSV("bits.csv --select _c0,_c2", "1,Ann", "2,Li")
}

func TestAByteOrderMarkOverridesTheOptionAndTheStatement(t *testing.T) {
	s := newScene(t, "", "")
	s.write("csv/a.csv", "1,K\xf6ln\n")
	s.write("csv/b.csv", "\ufeff2,Köln\n")
	s.write("csv/c.csv", s.inUTF16("3,Köln\n", unicode.UseBOM))
	const statement = "create table t (id int, city string) row format delimited fields terminated by ',' " +
		"tblproperties ('serialization.encoding'='%s')"
	s.write("latin.sql", s.inUTF16(strings.Replace(statement, "%s", "latin1", 1), unicode.UseBOM))
	s.write("greek.sql", strings.Replace(statement, "%s", "greek", 1))
	for _, options := range []string{"--encoding latin1", "--schema latin.sql", "--schema greek.sql --encoding latin1"} {
		s.wantCSV("csv "+options, "1,Köln", "2,Köln", "3,Köln")
	}
	s.write("json/a.json", "{\"id\":1,\"city\":\"K\xf6ln\"}\n")
	s.write("json/b.json", "\ufeff"+`{"id":2,"city":"Köln"}`)
	s.wantCSV("json --encoding latin1", "1,Köln", "2,Köln")
}

func TestDamagedUTF8IsABadRecord(t *testing.T) {
	s := newScene(t, "", "")
	s.write("some.csv", "id,name\n1,Köln\n2,Größe\n3,caf\xc3\n")
	s.refused("convert some.csv out.parquet", exitFailed, "some.csv: line 4", "--encoding windows-1252")
	s.wantCSV("some.csv --on-bad-record skip", "1,Köln", "2,Größe")
	s.write("only.csv", "id,name\n1,a\n3,caf\xc3\n")
	s.refused("convert only.csv out.parquet --on-bad-record skip", exitFailed, "--encoding utf-8")
	s.wantCSV("only.csv --on-bad-record skip --encoding utf-8", "1,a")
}

func TestAFileOfAFeedWaitsForItsEncoding(t *testing.T) {
	s := newScene(t, "", "")
	const job = "repartition in --out mart --new --settle 0"
	s.write("in/1.csv", "id,city\n1,Ulm\n")
	s.must(job)
	s.write("in/2.csv", "id,city\n2,K\xf6ln\n")
	s.wantSaid(s.try(job), "--encoding windows-1252", true)
	s.must(job + " --encoding windows-1252")
	s.wantCSV("mart", "1,Ulm", "2,Köln")
}

func TestPipesAndJobFilesFollowTheirMark(t *testing.T) {
	s := newScene(t, "", "")
	for _, text := range []string{"city\nKöln\n", `{"city":"Köln"}` + "\n"} {
		r := call{env: s.env, stdin: s.inUTF16(text, unicode.UseBOM)}.run(t, "convert", "-", "-", "--format", "csv")
		if r.stdout != "city\nKöln\n" {
			t.Errorf("%q on standard input: got %q and %s", text, r.stdout, r.stderr)
		}
	}
	s.write("Köln.csv", "id\n1\n")
	s.write("job.yaml", s.inUTF16("input: [Köln.csv]\nout: mart\nn: 1\n", unicode.UseBOM))
	s.must("run -f job.yaml")
	s.wantCSV("mart", "1")
	s.write("job.yaml", "out: mart\ninput: [K\xf6ln.csv]\n")
	s.refused("run -f job.yaml", exitUsage, "job.yaml: line 2 is not UTF-8")
}

func TestTheAdviceOnAnEncodingGarblesNoOtherFile(t *testing.T) {
	s := newScene(t, "", "")
	s.write("in/a.csv", "id,city\n1,Köln\n")
	s.write("in/b.csv", "id,city\n2,K\xf6ln\n")
	s.wantSaid(s.refused("head in/b.csv", exitFailed, "name its encoding"), "alone", false)
	for _, job := range []string{"repartition in --out mart", "convert in out.parquet", "convert in - --format csv"} {
		s.refused(job, exitFailed, "b.csv: line 2", "load it alone")
	}
	s.wantSaid(s.try("repartition in --out fed --new --settle 0"), "load it alone", true)
	s.must("repartition in/a.csv --out mart")
	s.must("repartition in/b.csv --out mart --mode append --encoding windows-1252")
	s.wantCSV("mart --sort-within id", "1,Köln", "2,Köln")
	s.refused("convert mart out.csv --encoding utf-8-sig", exitUsage, "--csv-bom")
	s.must("convert in/a.csv out.csv --encoding utf-8-sig")
	s.refused("head in/b.csv --encoding b=latin1", exitUsage, "no input of a query")
}

func TestAnInputOfAQueryHasItsOwnEncoding(t *testing.T) {
	testpart.Only(t, "guards")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("a/1.csv", "id,city\n1,Köln\n")
	s.write("b/1.json", "{\"n\":2,\"city\":\"K\xf6ln\"}\n")
	const job = "query 'select id, n, city from a join b using (city)' --input a=a --input b=b --out "
	s.refused(job+"mart", exitFailed, "--encoding b=windows-1252")
	for out, options := range map[string]string{
		"mart": "", "text": " --format csv --mode append", "both": " --encoding a=utf-8",
		"joined": " --new --settle 0", "keyed": " --unique-by id",
	} {
		s.must(job + out + " --encoding b=windows-1252" + options)
		s.wantCSV(out, "1,2,Köln")
	}
	s.must("query 'select id, n, city from a join b using (city)' --input b=b --input a=a --out fed --new --settle 0 " +
		"--encoding b=latin1")
	s.wantCSV("fed", "1,2,Köln")
	s.must(job + "text --encoding b=windows-1252 --format csv --mode append")
	s.refused(job+"out --encoding b=latin1 --encoding c=latin1", exitUsage, `"c" is no input`)
	s.refused(job+"out --encoding b=latin1 --encoding b=greek", exitUsage, "exactly one encoding")
	s.refused(job+"out --encoding b=latin1 --encoding greek", exitUsage, "for all inputs")
}
