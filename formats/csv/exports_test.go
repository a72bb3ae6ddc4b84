package csv

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
)

// inferParts returns the escapes with which files are read, in the order of their names, and the forms afterwards.
func inferParts(t *testing.T, o Options, known model.Forms, texts map[string]string) ([]escaping, model.Forms) {
	t.Helper()
	var files []record.Source
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		files = append(files, recordtest.Source(name, []byte("id|name|n\n1|Anna|2\n"+texts[name])))
	}
	in, err := Infer(t.Context(), files, o, textinfer.Limits{Feed: textinfer.Feed{Known: known}})
	if err != nil {
		t.Fatal(err)
	}
	var all []escaping
	for _, f := range files {
		set, err := o.With(&in.Dialects[in.Dialect[f.Name]-1]).check()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, set.escaping())
	}
	return all, in.Forms
}

const (
	showsEscapes = `2|sales \| north|3` + "\n"
	showsNothing = `2|CORP\\anna|3` + "\n"
)

func TestThePartsOfAnExportShareTheirEscapes(t *testing.T) {
	const none, quoted, all = escapesNowhere, escapesInQuotes, escapesEverywhere
	late := strings.Repeat("1|"+strings.Repeat("x", 200)+"|2\n", 400)
	for _, c := range []struct {
		name         string
		o            Options
		first, other string
		want         []escaping
	}{
		{"a silent part", Options{}, showsEscapes, showsNothing, []escaping{all, all}},
		{"a late delimiter", Options{}, showsEscapes, late + showsEscapes, []escaping{all, all}},
		{"a late line end", Options{}, showsEscapes, late + "2|a\\\nb|3\n", []escaping{all, all}},
		{"in quotes", Options{}, `2|"a \"b\" c"|3` + "\n", late + `2|"5\""|3` + "\n", []escaping{quoted, quoted}},
		{"a path", Options{}, showsEscapes, `2|C:\data|3` + "\n", []escaping{all, none}},
		{"a late path", Options{}, showsEscapes, late + `2|C:\data|3` + "\n", []escaping{all, none}},
		{"the end of a field", Options{}, showsEscapes, late + `2|C:\temp\|3` + "\n", []escaping{all, none}},
		{"JSON", Options{}, showsEscapes, `2|{"a":"5\""}|3` + "\n", []escaping{all, none}},
		{"doubled quotes", Options{}, showsEscapes, `2|"a ""b"""|3` + "\n", []escaping{all, none}},
		{"the option keeps them", Options{Escape: `\`}, showsEscapes, showsNothing, []escaping{all, all}},
		{"also with a quote", Options{Quote: `"`, Escape: `\`}, showsEscapes, showsNothing, []escaping{all, all}},
		{"the option adds none", Options{Escape: `\`}, showsNothing, showsNothing, []escaping{quoted, quoted}},
	} {
		got, _ := inferParts(t, c.o, model.Forms{}, map[string]string{"a/0_part_9": c.first, "b/0_part_10": c.other})
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
	got, _ := inferParts(t, Options{}, model.Forms{}, map[string]string{"logins_1": showsEscapes, "paths_1": showsNothing})
	if !slices.Equal(got, []escaping{all, none}) {
		t.Errorf("other names: got %v, want each file to decide alone", got)
	}
}

func TestEscapesAreRememberedUntilAPartContradicts(t *testing.T) {
	var forms model.Forms
	for day, c := range []struct {
		text string
		want escaping
	}{
		{showsEscapes, escapesEverywhere}, {showsNothing, escapesEverywhere},
		{`2|C:\data|3` + "\n", escapesNowhere}, {showsNothing, escapesNowhere},
	} {
		var got []escaping
		got, forms = inferParts(t, Options{}, forms, map[string]string{fmt.Sprint("part_", day): c.text})
		if got[0] != c.want {
			t.Errorf("day %d: got %v, want %v", day, got[0], c.want)
		}
	}
}

func TestPartsWithoutAHeaderShareANote(t *testing.T) {
	in, err := inferTexts(Options{}, "1|a\n2|b\n", "3|c\n4|d\n", "5|e\n6|f\n")
	if err != nil || len(in.Found) != 1 || !strings.HasPrefix(in.Found[0], "3 files such as 0.csv") {
		t.Errorf("got %q, %v; want one note for all files", in.Found, err)
	}
}
