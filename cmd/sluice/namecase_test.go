package main

import (
	"os"
	"testing"
)

// exportsInThreeCases writes the files 1, 2 and 3 of a format, which spell their columns differently.
func (s *scene) exportsInThreeCases(format string) {
	for name, text := range map[string]string{"1": "id,amount\n1,10\n", "2": "id,Amount\n2,20\n", "3": "ID,AMOUNT\n3,40\n"} {
		s.write("source.csv", text)
		s.must("convert source.csv export." + format) // next to 1, the file 2 would get its spellings
		s.check(os.Rename("export."+format, name+"."+format))
	}
}

func TestNamesThatDifferOnlyInCaseAreOneColumn(t *testing.T) {
	for _, in := range []string{"csv", "ndjson", "parquet", "arrow"} {
		s := newScene(t, "", "")
		s.exportsInThreeCases(in)
		s.wantCSV("[123]."+in, "1,10", "2,20", "3,40")
		for _, out := range []string{"parquet", "csv", "ndjson", "delta"} {
			for _, day := range []string{"1.", "2.", "3."} {
				s.must("repartition " + day + in + " --mode append --where 'amount > 0' --out " + out + " --format " + out)
			}
			s.wantCSV(out, "1,10", "2,20", "3,40")
		}
	}
}

func TestNamesStayApartIfOneFileHasBoth(t *testing.T) {
	s := newScene(t, "", "")
	s.write("1.csv", "a\n1\n")
	s.write("2.csv", "A\n2\n")
	s.write("3.csv", "a,A\n3,4\n")
	s.wantCSV("[123].csv --merge-schema", "1,", ",2", "3,4")
	for _, day := range []string{"3", "3", "2"} {
		s.must("repartition " + day + ".csv --out mart --mode append")
	}
	s.wantCSV("mart", "3,4", "3,4", ",2")
}

func TestANameInAnotherCaseKeepsItsFormsAndFields(t *testing.T) {
	s := newScene(t, "", "")
	s.write("1.csv", "day\n31/01/2024\n")
	s.write("2.csv", "Day\n03/04/2024\n")
	s.write("1.ndjson", `{"user":{"city":"a"}}`+"\n")
	s.write("2.ndjson", `{"User":{"City":"b"}}`+"\n")
	for _, day := range []string{"1", "2"} {
		s.must("repartition " + day + ".csv --out days --mode append")
		s.must("repartition " + day + ".ndjson --out users --mode append")
	}
	s.wantCSV("days", "2024-01-31", "2024-04-03")
	s.wantCSV("users --select user.city", "a", "b")
	s.wantCSV("[12].ndjson --select user.city", "a", "b")
}
