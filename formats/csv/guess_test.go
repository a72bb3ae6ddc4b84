package csv

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
)

// inferTexts infers the schema of files with the given texts.
func inferTexts(o Options, texts ...string) (textinfer.Result, error) {
	var files []record.Source
	for i, text := range texts {
		files = append(files, recordtest.Source(fmt.Sprintf("%d.csv", i), []byte(text)))
	}
	return Infer(context.Background(), files, o, textinfer.Limits{})
}

// TestHeaderOrData checks how the first line is read: the names of the columns and the number of records, and the
// option in the note.
func TestHeaderOrData(t *testing.T) {
	const data, header, quiet = "--csv-header", "--csv-no-header", ""
	for _, c := range []struct {
		text, names string
		records     int64
		note        string
	}{
		{"02.05.24;Miete;-950,00 €\n03.05.24;Strom;-84,20 €\n", "_c0 _c1 _c2", 2, data},
		{"3/4/24,Rent\n5/6/24,Power\n", "_c0 _c1", 2, data},
		{"2024-05-01T10:00:00+02:00\tweb-1\n2024-05-01T10:00:05+02:00\tweb-2\n", "_c0 _c1", 2, data},
		{"10:15,web-1\n10:16,web-2\n", "_c0 _c1", 2, data},
		{"Rent,$5.20\nPower,$1.00\n", "_c0 _c1", 2, data},
		{"Rent,EUR 5.20\nPower,EUR 1.00\n", "_c0 _c1", 2, data},
		{"Holtsville,00501\nAgawam,01001\nNew York,10001\n", "_c0 _c1", 3, data},
		{"Anna,anna@example.com\nLi,li@example.com\n", "_c0 _c1", 2, data},
		{"1,x\n2,y\n", "_c0 _c1", 2, data},
		{"Anna,0171-555-1234\nLi,0160-555-9876\n", "_c0 _c1", 2, data},
		{"Supplier#000000001,Ulm\nSupplier#000000002,Bonn\n", "_c0 _c1", 2, data},
		{"PERU\tLEFT\t0\t1\nCHILE\tLEFT\t1\t1\nCUBA\tLEFT\t2\t1\n", "_c0 _c1 _c2 _c3", 3, data},
		{"5\n6\n", "_c0", 2, data},
		{"Anna,,5\nLi,x,6\n", "_c0 _c1 _c2", 2, data},
		{"Acme,1999\nBolt,2001\n", "_c0 _c1", 2, data},
		{"#1001,2024-05-01,12.5\n#1002,2024-05-01,3\nPOS-1,2024-05-02,1.5\n", "_c0 _c1 _c2", 3, data},
		// Ordinary rows that resemble numbered names.
		{"Rent,1950.00,2000.00\nPower,84.20,90.00\n", "_c0 _c1 _c2", 2, data},
		{"Anna,1.0,5.0\nLi,2.5,3.5\n", "_c0 _c1 _c2", 2, data},
		{"Bolt,2500.0\nNut,2.5\nPin,3.5\n", "_c0 _c1", 3, data},
		{"Acme,2001,1999\nBolt,2003,2000\n", "_c0 _c1 _c2", 2, data},
		{"Anna,7,5,9\nLi,70,50,90\n", "_c0 _c1 _c2 _c3", 2, data},
		{"1,2,3\n7,8,9\n", "_c0 _c1 _c2", 2, data},
		{",7,1\nLi,3,2\n", "_c0 _c1 _c2", 2, data},
		{"Anna,0\nLi,5\n", "_c0 _c1", 2, data},
		{"Anna,2024-01-02\n", "_c0 _c1", 1, data},
		{"Anna,2024-01-02,2024-01-09\nLi,2024-01-03,2024-01-05\n", "_c0 _c1 _c2", 2, data},
		{"Anna,5,2024-01-02\n", "_c0 _c1 _c2", 1, data},
		{"Anna,9,5,4\nLi,70,50,90\n", "_c0 _c1 _c2 _c3", 2, data},
		{"s1,3,2,1\ns2,70,50,90\n", "_c0 _c1 _c2 _c3", 2, data},
		// The values of the first row are missing.
		{"s1,,,\ns2,NA,4,5\ns3,1,4,6\ns4,2,4,6\n", "_c0 _c1 _c2 _c3", 4, data},
		{"s1,,,\ns2,1,2,3\ns3,7,8,9\n", "_c0 _c1 _c2 _c3", 3, data},
		{"pump-9;NA;NA\npump-10;1,5;2024-05-01\n", "_c0 _c1 _c2", 2, data},

		{"country,2019,2020,2021\nGermany,83.1,83.2,83.4\nFrance,67.1,67.2,67.5\n", "country 2019 2020 2021", 2, header},
		{"country,code,2021,2020\nGermany,DE,83.1,83.2\nFrance,FR,67.1,67.2\n", "country code 2021 2020", 2, header},
		{"country,2019.0,2020.0\nPeru,83.1,83.2\nChile,67.1,67.2\n", "country 2019.0 2020.0", 2, header},
		{"geo\t2019 \t2020 \nDE\t83019.2 \t83166.7 b\nFR\t67290.5 \t: \n", "geo 2019 2020", 2, header},
		{",0\n0,5\n1,6\n", "_c0 0", 2, header},
		{"id,36,38,44\n1,5,0,2\n2,1,1,1\n", "id 36 38 44", 2, header},
		{"station,1,2,3,4\nBonn,71,58,64,51\nUlm,52,48,56,54\n", "station 1 2 3 4", 2, header},
		{"product,5,4,3,2,1\nbolt,310,42,51,10,22\nnut,70,80,90,12,13\n", "product 5 4 3 2 1", 2, header},
		{"Ratings\n\nproduct,2,1,0\nbolt,310,42,51\n", "product 2 1 0", 1, header},
		{"district,2021\nAK-1,-15.2\nAL-1,3.25\nAL-2,4\n", "district 2021", 3, header},
		{",0,1,2\n0,0.5,0.25,1.5\n1,2.5,0,1\n", "_c0 0 1 2", 2, header},
		{"id,1,2,3\n7,yes,no,yes\n8,no,no,no\n", "id 1 2 3", 2, quiet},

		{",name\n0,Anna\n1,Li\n", "_c0 name", 2, quiet},
		{"name,age,\nAnna,30,5\nLi,40,6\n", "name age _c2", 2, quiet},
		{"name,city,\nAnna,Ulm,\nLi,Bonn,\n", "name city _c2", 2, quiet},
		{"code2024,name\nAB1234,x\nCD5678,y\n", "code2024 name", 2, quiet},
		{"name,mail\nAnna,anna@example.com\n", "name mail", 1, quiet},
		{"day,amount\n02.05.24,5 €\n", "day amount", 1, quiet},
		{"id,name,amount\n", "id name amount", 0, quiet},
		{"name,city\nAnna,Bonn\nLi,Ulm\n", "name city", 2, quiet},
	} {
		got, err := inferTexts(Options{}, c.text)
		if err != nil {
			t.Errorf("%q: %v, want a schema", c.text, err)
			continue
		}
		var names []string
		for _, f := range got.Schema.Fields() {
			names = append(names, f.Name)
		}
		found := strings.Join(got.Found, "\n")
		wrongNote := !strings.Contains(found, c.note) || (c.note == quiet && strings.Contains(found, "header"))
		if strings.Join(names, " ") != c.names || got.Records != c.records || wrongNote {
			t.Errorf("%q: %d records of %q; %s", c.text, got.Records, names, found)
		}
	}
}

// TestFirstLinesThatFitBoth requires a refusal that names both options, each of which reads the file.
func TestFirstLinesThatFitBoth(t *testing.T) {
	for _, text := range []string{
		"size,36,38,44\nred,5,0,2\nblue,1,1,1\n", "Acme,1999,2000,2001\nBolt,2003,2004,2005\n", "iPhone,1999\nPixel,899\n",
		"country,2019,2020\n", "station,1,2,3\nBonn,2,3,1\n", "month,1.0,2.0,3.0\nBonn,4.0,5.0,6.0\n",
		"country,2019.0\nPeru,83.1\n", "sku,2024-01-01,2024-01-02\n", "INV-2024-001,open\nINV-2024-002,5\n",
		"product,5,4,3,2,1\nbolt,3,4,0,1,2\n", "size,44,42,40\nred,5,0,2\n", "grade,10,9,8\nred,50,0,2\n",
		"Anna,,\nLi,3,5\nBo,4,1\n", "Anna,Ulm,NA\nLi,Bonn,5\n", "NA,Ulm\n5,Bonn\n",
	} {
		_, err := inferTexts(Options{}, text)
		if err == nil || !strings.Contains(err.Error(), "--csv-no-header") || !strings.Contains(err.Error(), "--csv-header") {
			t.Errorf("%q: %v, want an error that names --csv-header and --csv-no-header", text, err)
		}
		for _, o := range []Options{{Header: true}, {NoHeader: true}} {
			if _, err := inferTexts(o, text); err != nil {
				t.Errorf("%q: %v, want no error if an option decides", text, err)
			}
		}
	}
}

// TestFilesThatDifferInTheirHeader requires that no file loses its first row, and that none gets a row of names.
func TestFilesThatDifferInTheirHeader(t *testing.T) {
	for _, o := range []Options{{}, {MissingNull: true}} {
		_, err := inferTexts(o, "id,name\n1,x\n2,y\n", "", "3,z\n4,x\n")
		if err == nil || !strings.Contains(err.Error(), "2.csv") || !strings.Contains(err.Error(), "0.csv has a header") {
			t.Errorf("%+v: %v, want an error that names 2.csv and the header of 0.csv", o, err)
		}
	}
}

// TestTwoReturnsEndALine reads what Python writes on Windows to a file that was opened without newline="".
func TestTwoReturnsEndALine(t *testing.T) {
	text := []byte("\"id\",\"name\"\r\r\n1,Anna\r\r\n2,\"a\r\nb\"\r\r\n\r\r\n3,\"Li\"\r\r\n")
	src := recordtest.Source("a.csv", text)
	in, err := inferTexts(Options{}, string(text))
	if err != nil || len(in.Dialects) != 1 || !strings.Contains(strings.Join(in.Found, ""), "two carriage returns") {
		t.Fatalf("%+v, %v; want one dialect and a note about two carriage returns", in, err)
	}
	got, _, err := readRange(t, src, src.Whole(), in.Schema, Options{}.With(&in.Dialects[0]))
	if want := "[1|Anna 2|a\r\nb 3|Li]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}

// TestLinesAboveNumberedNames reads tables as the World Bank and Eurostat export them.
func TestLinesAboveNumberedNames(t *testing.T) {
	for _, c := range []struct {
		text, names string
		records     int64
	}{
		{"\"Data Source\",\"World Development Indicators\",\r\n\r\n\"Last Updated Date\",\"2024-06-28\",\r\n\r\n\"Country Name\",\"Country Code\",\"2020\",\"2021\",\"2022\",\r\n" +
			"\"Aruba\",\"ABW\",\"2481857122.9\",\"2929446578.2\",\"\",\r\n\"Angola\",\"AGO\",\"48501561203.9\",\"66505129989.1\",\"104399746853.4\",\r\n", "Country Name|Country Code|2020|2021|2022|_c5", 2},
		{"Population on 1 January,,,,\nLast update,06/06/2024,,,\n,,,,\nTIME,2019,2020,2021,2022\nBelgium,11455519,11522440,11554767,11617623\nBulgaria,7000039,6951482,6916548,6838937\n",
			"TIME|2019|2020|2021|2022", 2},
		{"Population on 1 January\n\nTIME,2019,,2020,,2021,\nBelgium,11455519,,11522440,b,11554767,\nBulgaria,7000039,e,6951482,,6916548,p\n", "TIME|2019|_c2|2020|_c4|2021|_c6", 2},
	} {
		got, err := inferTexts(Options{}, c.text)
		if err != nil {
			t.Errorf("%q: %v, want a schema", c.text, err)
			continue
		}
		var names []string
		for _, f := range got.Schema.Fields() {
			names = append(names, f.Name)
		}
		if strings.Join(names, "|") != c.names || got.Records != c.records ||
			!strings.Contains(strings.Join(got.Found, ""), "--csv-skip-lines") {
			t.Errorf("%q: %d records of %q; %s", c.text, got.Records, names, got.Found)
		}
	}
}

func TestANameWithAYearNeedsNoComparison(t *testing.T) {
	for text, compared := range map[string]bool{
		"shop,sales_2024\nUlm,5\nBonn,7\n":                  false,
		"shop,sales_2024\nUlm,5\nBonn,7\nKiel,costs_2025\n": true,
	} {
		s := &sample{limits: textinfer.Limits{Records: 100, Bytes: 1000}}
		err := s.read(t.Context(), recordtest.Source("x.csv", []byte(text)))
		if err != nil || (s.evidence != nil) != compared || s.role != firstHeader {
			t.Errorf("%q: role %d, evidence %v, error %v", text, s.role, s.evidence, err)
		}
	}
}

func TestNoPatternMatchesAName(t *testing.T) {
	for _, name := range []string{"sales_2024", "größe2", "_1", "May2024", "EUR5", "a0000000", "T1"} {
		matches := unit().MatchString(name)
		for _, f := range forms {
			matches = matches || f.pattern().MatchString(name)
		}
		if matches || !isName([]byte(name)) {
			t.Errorf("%q is no plain name", name)
		}
	}
}
