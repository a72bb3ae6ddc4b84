package csv

import (
	"strings"
	"testing"
)

// TestRowsAreNoCommentsOrTitles reads files whose first rows resemble lines above a table, and such lines themselves.
func TestRowsAreNoCommentsOrTitles(t *testing.T) {
	for _, c := range []struct {
		text string
		o    Options
		rows string
	}{
		{"#1001,12.5\n#1002,3.5\nPOS-1,1.5\n", Options{}, "#1001|12.5 #1002|3.5 POS-1|1.5"},
		{"#1001,5\nPOS,open\nPOS,7\nPOS,8\n", Options{}, "#1001|5 POS|open POS|7 POS|8"},
		{"#1001,12.5\n#1002,3.5\n", Options{}, "#1001|12.5 #1002|3.5"},
		{"# 1 best,12.5\n# 2 next,3.5\nrest,1.5\n", Options{}, "# 1 best|12.5 # 2 next|3.5 rest|1.5"},
		{"# orders\n#1001,12.5\nPOS-1,1.5\n", Options{}, "#1001|12.5 POS-1|1.5"},
		{"#order,sum\n#1001,12.5\nPOS-1,1.5\n", Options{}, "#1001|12.5 POS-1|1.5"},
		{"#f00,red\n#0f0,green\nnone,black\n", Options{NoHeader: true}, "#f00|red #0f0|green none|black"},
		{"#go\n#rust\nplain\n", Options{NoHeader: true}, "#go #rust plain"},
		{"# tags\ntag\n#go\nplain\n", Options{}, "#go plain"},
		{"7,,,\n8,n/a,x,5\n9,1,y,6\n", Options{}, "7|-|-|- 8|-|x|5 9|1|y|6"},
		{"1,,\n2,b,x\n", Options{NoHeader: true}, "1|-|- 2|b|x"},
		{"name,,,\nAnna,a,b,c\nLi,,,\n", Options{Header: true}, "Anna|a|b|c Li|-|-|-"},

		{"# x,y\n1,2\n", Options{}, "1|2"},
		{"# a\n# b\n# c\n# d\nid;n\n1;2\n", Options{}, "1|2"},
		{"#version,1.0\nid,name\n1,a\n", Options{}, "1|a"},
		{"# made by x, y\nname,city\nAnna,Ulm\n", Options{}, "Anna|Ulm"},
		{"#\n#----\n# a list\nname\nAnna\n", Options{}, "Anna"},
		{"name,city\nAnna,Ulm\n# more\nLi,Bonn\n", Options{}, "Anna|Ulm Li|Bonn"},
		{"Staff,,\nname,city,team\nAnna,Ulm,a\n", Options{}, "Anna|Ulm|a"},
		{"Shares,,\nstate,sales,sold\nNY,47%,45%\nNJ,,\n", Options{}, "NY|47%|45% NJ|-|-"},
		{"Account,DE12\nday,text,sum\n2024-05-01,rent,5\n", Options{}, "2024-05-01|rent|5"},
		{"Staff\n1,a,x\n2,b,y\n", Options{NoHeader: true}, "1|a|x 2|b|y"},
	} {
		if _, rows, err := inferred(t, "x.csv", c.text, c.o); err != nil || strings.Join(rows, " ") != c.rows {
			t.Errorf("%q: got %q, %v; want %s", c.text, rows, err, c.rows)
		}
	}
}

// TestALateRowWithTheMarkIsKept reads a file with a comment at its top, in which a row after the sample begins with #.
func TestALateRowWithTheMarkIsKept(t *testing.T) {
	rows := strings.Repeat("POS,1\n", sniffRecords)
	if _, got, err := inferred(t, "x.csv", "# orders\norder,n\n"+rows+"#1001,2\n", Options{}); err != nil ||
		len(got) != sniffRecords+1 {
		t.Errorf("got %d rows, %v; want %d", len(got), err, sniffRecords+1)
	}
	text := "# orders\norder,n\n" + rows + "# end\n"
	if _, _, err := inferred(t, "x.csv", text, Options{}); err == nil || !strings.Contains(err.Error(), "--csv-comment '#'") {
		t.Errorf("got %v, want a refusal that names --csv-comment", err)
	}
	for text, o := range map[string]Options{text: {Comment: "#"}, strings.ReplaceAll(text, "POS", "7"): {}} {
		if _, got, err := inferred(t, "x.csv", text, o); err != nil || len(got) != sniffRecords {
			t.Errorf("%+v: got %d rows, %v; want %d", o, len(got), err, sniffRecords)
		}
	}
}

// TestLinesThatCanBeATitleOrRows requires a refusal whose option reads the file.
func TestLinesThatCanBeATitleOrRows(t *testing.T) {
	for text, o := range map[string]Options{
		"Anna,,,\nLi,Ulm,x,y\nBo,,,\n":          {},
		"7,,,\n8,open,x,5\n9,1,y,6\n10,2,z,7\n": {},
		"city,team\nAnna,Ulm,a\nLi,Bonn,b\n":    {}, // R writes no name for the names of rows
		"1,a\n2,b,x\n3,c,y\n":                   {NoHeader: true},
		"Anna,Ulm,,\nLi,Bonn,x,y\nBo,Rom,z,w\n": {},
	} {
		if _, rows, err := inferred(t, "x.csv", text, o); err == nil || !strings.Contains(err.Error(), "--csv-skip-lines 1") {
			t.Errorf("%q: got %q, %v; want a refusal that names --csv-skip-lines 1", text, rows, err)
		}
		o.SkipLines = 1
		o.NoHeader = true
		if _, rows, err := inferred(t, "x.csv", text, o); err != nil || len(rows) != strings.Count(text, "\n")-1 {
			t.Errorf("%q with the option: got %q, %v", text, rows, err)
		}
	}
}

// TestBackslashesThatAreText reads paths and JSON, whose backslashes escape nothing in the table.
func TestBackslashesThatAreText(t *testing.T) {
	for text, want := range map[string]string{
		"id,path,n\n1,C:\\temp\\,5\n2,D:\\new,6\n": `1|C:\temp\|5 2|D:\new|6`,
		"1,C:\\data\\,5\n2,D:\\logs\\,3\n":         `1|C:\data\|5 2|D:\logs\|3`,
		"id\tdoc\n1\t{\"a\":\"x \\\"y\\\"\"}\n":    `1|{"a":"x \"y\""}`,
		"id\tpath\n1\t\\N\n2\tC:\\data\n":          `1|- 2|C:\data`,
	} {
		if _, rows, err := inferred(t, "x.csv", text, Options{}); err != nil || strings.Join(rows, " ") != want {
			t.Errorf("%q: got %q, %v; want %s", text, rows, err, want)
		}
	}
}
