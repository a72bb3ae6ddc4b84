package main

import (
	"fmt"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestTSVAndJSONAreFormats(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1)
	s.write("in.csv", "id,name\n1,\"a, b\"\n")
	for format, reader := range map[string]string{"tsv": `read_csv(%s, delim='\t')`, "json": "read_ndjson(%s)"} {
		s.must("convert in.csv named." + format)
		text := s.must("convert in.csv - --format " + format).stdout
		s.wantFile("named."+format, text)
		s.must("convert in.csv " + format + ".out --format " + format)
		s.wantFile(format+".out", text)
		s.must("repartition in.csv --out " + format + " --format " + format)
		s.must("repartition in.csv --out " + format + " --mode append --format " + format)
		s.wantRows("FROM "+fmt.Sprintf(reader, "'"+format+"/part-*'"), "1|a, b", "1|a, b")

		from := format + ".out --input-format " + format
		s.wantSaid(s.must("convert "+from+" -"), "id,name\n1,\"a, b\"\n", true)
		s.must("convert " + from + " " + format + ".csv")
		s.wantFile(format+".csv", "id,name\n1,\"a, b\"\n")
		s.must("convert " + from + " " + format + ".tsv")
		s.wantFile(format+".tsv", "id\tname\n1\ta, b\n")
		s.wantSaid(s.must("head "+from), "a, b", true)
		s.must("verify " + from + " in.csv")
	}
}
