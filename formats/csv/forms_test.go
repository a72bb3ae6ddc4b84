package csv

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/recordtest"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// day is a file of a feed, and what a job of its own reads from it.
type day struct {
	zone, text string
	options    Options
	asText     bool   // the job has --type v=string
	want       string // the values of the column v, or a part of the refusal
	refused    bool
}

// mart is what jobs keep of the files that they have read.
type mart struct {
	forms []byte
	types map[string]arrow.DataType
}

// add reads files as one job does, and returns the values of the column v. sample limits the records of each file.
func (m *mart) add(t *testing.T, sample int64, days ...day) (string, error) {
	t.Helper()
	feed := textinfer.Feed{Adds: true, Zone: path.Dir, Stored: map[string]textinfer.Kind{}}
	if m.forms != nil {
		if err := json.Unmarshal(m.forms, &feed.Known); err != nil {
			t.Fatal(err)
		}
	}
	for name, dt := range m.types {
		feed.Stored[name] = textinfer.KindOf(dt)
	}
	if days[0].asText {
		feed.Given = map[string]textinfer.Kind{"v": textinfer.KindText}
	}
	var files []record.Source
	for i, d := range days {
		files = append(files, recordtest.Source(fmt.Sprintf("%s/%d.csv", d.zone, i), []byte(d.text)))
	}
	o := days[0].options
	seen, err := Infer(t.Context(), files, o, textinfer.Limits{Feed: feed, Year: 2025, Records: sample})
	if err != nil {
		return "", err
	}
	fields := seen.Schema.Fields()
	types := map[string]arrow.DataType{}
	for i, f := range fields {
		if dt := m.types[f.Name]; dt != nil {
			fields[i].Type = dt
		}
		types[f.Name] = fields[i].Type
	}
	var values []string
	for _, src := range files {
		own := o
		if n := seen.Dialect[src.Name]; n > 0 {
			own = o.With(&seen.Dialects[n-1])
		}
		more, err := columnTexts(t, src, arrow.NewSchema(fields, nil), own, "v")
		if err != nil {
			return "", err
		}
		values = append(values, more...)
	}
	m.types = types
	m.forms, err = json.Marshal(seen.Forms)
	return strings.Join(values, " "), err
}

func columnTexts(t *testing.T, src record.Source, sc *arrow.Schema, o Options, name string) (texts []string, _ error) {
	t.Helper()
	rd, err := Open(t.Context(), src, src.Whole(), sc, o, memory.DefaultAllocator)
	if err != nil {
		return nil, err
	}
	for rd.Next() {
		column := rd.RecordBatch().Column(sc.FieldIndices(name)[0])
		for i := range column.Len() {
			texts = append(texts, column.ValueStr(i))
		}
	}
	if err := rd.Close(); err != nil {
		t.Error(err)
	}
	return texts, rd.Err()
}

// semi returns a file with the delimiter ; and the values of the column v.
func semi(values ...string) string { return "k;v\nx;" + strings.Join(values, "\nx;") + "\n" }

func tabs(values ...string) string { return strings.ReplaceAll(semi(values...), ";", "\t") }

var feeds = map[string][]day{
	"a proved sign decides in every zone": {
		{zone: "a", text: semi("1.234,50"), want: "1234.5"},
		{zone: "b", text: semi("1.500", "80"), want: "1500 80"},
		{zone: "c", text: semi("2,250"), want: "2.25"},
	},
	"the column counts more than its file": {
		{text: "p;v\n1,5;52.5\n", want: "52.5"},
		{text: "p;v\n2,5;52.125\n", want: "52.125"},
	},
	"a proved pattern decides": {
		{text: semi("31/03/24"), want: "2024-03-31"},
		{text: semi("01/04/24"), want: "2024-04-01"},
	},
	"words for true and null": {
		{text: semi("WAHR", "FALSCH"), want: "true false"},
		{text: semi("FALSCH"), want: "false"},
		{text: semi("NA"), want: "(null)"},
	},
	"two forms in two zones": {
		{zone: "de", text: semi("1,5"), want: "1.5"},
		{zone: "us", text: semi("2.5"), want: "2.5"},
		{zone: "de", text: semi("1.500"), want: "1500"},
		{zone: "us", text: semi("1.500"), want: "1.5"},
		{zone: "new", text: semi("1.500"), refused: true, want: "--decimal . or --decimal , decides"},
		{zone: "new", text: semi("1.500"), options: Options{Decimal: ","}, want: "1500"},
	},
	"a zone proves that the form of another one was wrong for it": {
		{zone: "de", text: semi("13/04/2024"), want: "2024-04-13"},
		{zone: "us", text: semi("03/04/2024"), want: "2024-04-03"},
		{zone: "us", text: semi("04/13/2024"), refused: true, want: "--date-format 'M/d/yyyy[ H:mm[:ss]]' adds"},
		{zone: "us", text: semi("04/13/2024"), options: Options{DateFormat: "M/d/yyyy[ H:mm[:ss]]"}, want: "2024-04-13"},
		{zone: "us", text: semi("03/04/2024"), want: "2024-03-04"},
	},
	"a wrong guess is refused once": {
		{text: tabs("1.500"), want: "1.5"},
		{text: tabs("1.234,50"), refused: true, want: "a guess may be wrong: since"},
		{text: tabs("1.234,50"), options: Options{Decimal: ","}, want: "1234.5"},
		{text: tabs("2,5"), want: "2.5"},
		{text: tabs("1.500"), want: "1500"},
	},
	"a right guess is not refused": {
		{text: tabs("1.500"), want: "1.5"},
		{text: tabs("1,234.50"), want: "1234.5"},
	},
	"values that stayed text are refused once": {
		{text: semi("1.500"), want: "1.500"},
		{text: semi("80"), want: "80"},
		{text: semi("2,5"), refused: true, want: "--type 'v=string'"},
		{text: semi("2,5"), asText: true, want: "2,5"},
		{text: semi("1.500"), want: "1.500"},
		{text: semi("3,5"), want: "3,5"},
	},
	"a column of text has no forms": {
		{text: semi("1.500"), want: "1.500"},
		{text: semi("none yet"), want: "none yet"},
		{text: semi("2,5"), want: "2,5"},
	},
	"an open value does not fit numbers": {
		{text: semi("80"), want: "80"},
		{text: semi("1.000"), refused: true, want: "--decimal . or --decimal , decides"},
		{text: semi("1.9", "1.10"), refused: true, want: "version numbers"},
	},
	"options win or are refused": {
		{text: semi("1,5"), want: "1.5"},
		{text: semi("2,5"), options: Options{Decimal: "."}, refused: true, want: "contradicts the option --decimal"},
		{text: semi("1.500"), options: Options{Decimal: "."}, want: "1.5"},
	},
	"a list next to decimal points is text": {{text: "p,v\n12.50,\"1,3\"\n7.25,2\n", want: "1,3 2"}},
	"a list is a number with the option": {
		{text: "p,v\n12.50,\"1,3\"\n", options: Options{Decimal: ","}, want: "1.3"},
	},
	"a decimal comma alone is no list": {{text: "p,v\n12,\"1,3\"\n", want: "1.3"}},
	"no list has a leading zero":       {{text: "p,v\n12.50,\"1,3\"\n1,\"1,05\"\n", want: "1.3 1.05"}},
	"a comma that contradicts the option": {
		{text: semi("1,3", "2"), options: Options{Decimal: "."}, want: "1,3 2"},
	},
	"a point that contradicts the option": {
		{text: semi("52.50", "2"), options: Options{Decimal: ","}, want: "52.50 2"},
	},
	"an address is text":                 {{text: semi("192.168.178.101"), want: "192.168.178.101"}},
	"an address proves no decimal comma": {{text: "ip,v\n192.168.178.101,1.500\n", want: "1.5"}},
	"not every large number is an address": {
		{text: semi("192.168.178.101", "1.300.100.100"), want: "192168178101 1300100100"},
	},
	"stored numbers stay numbers": {
		{text: "p,v\n12,\"1,3\"\n", want: "1.3"},
		{text: "p,v\n12,\"2,4\"\n", want: "2.4"},
		{text: "q,v\n12.50,\"2,5\"\n", want: "2.5"},
	},
	"a given pattern is remembered": {
		{text: semi("01|02|2024", "?"), options: Options{DateFormat: "MM|dd|yyyy", Null: []string{"?"}},
			want: "2024-01-02 (null)"},
		{text: semi("03|04|2024", "?"), want: "2024-03-04 (null)"},
		{text: semi("2024-05-06"), want: "2024-05-06"},
	},
	"given words are remembered": {
		{text: semi("ja", "nein"), options: Options{Boolean: "ja/nein"}, want: "true false"},
		{text: semi("nein"), want: "false"},
	},
	"a pattern for one column leaves ISO 8601 to the others": {
		{text: "d;v\n2024-01-01;2024-01-02\n", want: "2024-01-02"},
		{text: "d;v\n03/04/2024;2024-01-03\n", options: Options{DateFormat: "d/M/yyyy"}, want: "2024-01-03"},
	},
}

func TestLaterFilesAreReadLikeEarlierOnes(t *testing.T) {
	for name, days := range feeds {
		var m mart
		for i, d := range days {
			got, err := m.add(t, 0, d)
			if d.refused && (err == nil || !strings.Contains(err.Error(), d.want)) {
				t.Errorf("%s, file %d: got %q, %v; want a refusal with %q", name, i+1, got, err, d.want)
			}
			if !d.refused && (err != nil || got != d.want) {
				t.Errorf("%s, file %d: got %q, %v; want %q", name, i+1, got, err, d.want)
			}
		}
	}
}

// TestJobsGiveTheValuesOfOneJob reads each sequence of three files in three jobs and in one.
func TestJobsGiveTheValuesOfOneJob(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	for _, texts := range [][]string{
		{semi("1,5"), semi("2.5"), semi("1.500"), tabs("1.500"), semi("1,500"), semi("80"), semi("NA")},
		{semi("13/04/2024"), semi("04/13/2024"), semi("03/04/2024"), semi("2024-04-03"), semi("NA")},
		{semi("31/03/24"), semi("01/04/24")},
		{semi("t", "f"), semi("t"), semi("-")},
	} {
		var days []day
		for _, text := range texts {
			days = append(days, day{zone: "a", text: text})
		}
		days = append(days, day{zone: "b", text: texts[1]}, day{zone: "b", text: texts[len(texts)/2]})
		n := len(days)
		for k := range n * n * n {
			feed := []day{days[k%n], days[k/n%n], days[k/n/n]}
			var daily, once mart
			var got []string
			for _, d := range feed {
				if values, err := daily.add(t, 0, d); err == nil {
					got = append(got, values)
				}
			}
			if len(got) < len(feed) {
				continue // a file was refused
			}
			if want, err := once.add(t, 0, feed...); err != nil || strings.Join(got, " ") != want {
				t.Errorf("%q: three jobs give %q, want the values of one job: %q, %v",
					[]string{feed[0].zone, feed[0].text, feed[1].zone, feed[1].text, feed[2].zone, feed[2].text}, got, want, err)
			}
		}
	}
}

func TestFormsApplyAfterTheSample(t *testing.T) {
	var m mart
	if _, err := m.add(t, 0, day{text: semi("1,5", "NA")}); err != nil {
		t.Fatal(err)
	}
	if got, err := m.add(t, 1, day{text: semi("7", "1.500", "NA")}); err != nil || got != "7 1500 (null)" {
		t.Errorf("with the form of the column: got %q, %v; want 7 1500 (null)", got, err)
	}
	if got, err := new(mart).add(t, 1, day{text: "p;v\n1,5;7\n2,5;1.000\n"}); err != nil || got != "7 1000" {
		t.Errorf("with the form of another column: got %q, %v; want 7 1000", got, err)
	}
}

func TestRescueKeepsEveryText(t *testing.T) {
	sc := recordtest.Schema(t, "k bigint, v string, _rescued json")
	text := "k,v\n1,a\n007,b\n\"x\"\"\",\xe4\n4\n"
	o := Options{OnBad: model.BadRecordRescue, Strict: func(string) bool { return true }}
	for _, noHeader := range []bool{false, true} {
		o.NoHeader = noHeader
		got, err := columnTexts(t, recordtest.Source("x.csv", []byte(text)), sc, o, model.RescuedColumn)
		want := `null {"k":"007"} {"k":"x\"","v":"\\xe4"} {"_record":"4"}`
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("without a header %t: got %s, %v; want %s", o.NoHeader, got, err, want)
		}
		text = strings.TrimPrefix(text, "k,v\n")
	}
}
