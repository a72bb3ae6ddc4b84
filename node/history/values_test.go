package history

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/model"
)

func storedMessage(f *model.Failure) string {
	r := Record{Failure: f}
	r.RemoveValues()
	return r.Failure.Message
}

func TestMessagesLoseTheirValues(t *testing.T) {
	for want, err := range map[string]error{
		`a.csv: line 3, column "n\"" (field 2): (not shown) is not a number`: &record.BadRecord{File: "a.csv", Line: 3,
			Column: `n"`, Field: 2, Text: `x" y`, Problem: "is not a number"},
		"a.json: byte 7: (not shown) is damaged": &record.BadRecord{File: "a.json", Offset: 7, Text: "{x",
			Problem: "is damaged"},
		`Binder Error: there is no column "x"`: &duckdb.Error{Kind: "Binder", Message: `there is no column "x"`},
		"Conversion Error: Could not convert string (not shown)": &duckdb.Error{Kind: "Conversion",
			Message: "Could not convert string 'O'Hara' to INT32"},
		"Conversion Error: Type INT64 with value (not shown)": &duckdb.Error{Kind: "Conversion",
			Message: "Type INT64 with value 300 is too large"},
	} {
		if got := storedMessage(model.AsFailure(err, model.ReasonInput)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMessagesOfOlderJournalsLoseTheirValues(t *testing.T) {
	for message, want := range map[string]string{
		`a.csv: line 3, column "n" (field 2): "x" is not a number`: `a.csv: line 3, column "n" (field 2): (not shown)`,
		`a.json: byte 7: "is cut, ab`:                              "a.json: byte 7: (not shown)",
		`type: "x": want COLUMN=TYPE`:                              `type: "x": want COLUMN=TYPE`,
		"task 0: Invalid Input Error: Could not parse \"M\"\nM\n^": "task 0: Invalid Input Error: (not shown)",
	} {
		if got := storedMessage(&model.Failure{Message: message}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheJobKeepsItsValues(t *testing.T) {
	f := model.Failf(model.ReasonInput, "a.csv has %q", model.Value("secret"))
	bad := model.BadFileOf("a.csv", f)
	st := model.JobStatus{Failure: f, Receipt: &model.Receipt{Failure: f, BadFiles: []model.BadFile{bad},
		BadRecords: model.BadRecords{First: []string{f.Message}, FirstValues: f.Values},
		Landing:    &model.LandingReceipt{SetAside: []model.SetAside{{Why: f.Message, Values: f.Values}}}}}
	st.Receipt.SetNotes(model.Notes{bad.Note()})
	asJSON := func(v any) string {
		b, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	before := asJSON(st)
	r := Of(st)
	r.RemoveValues()
	if got := asJSON(r); strings.Contains(got, "secret") {
		t.Errorf("the record is %s, want no value", got)
	}
	if got := asJSON(st); got != before {
		t.Errorf("the job is %s, want it unchanged", got)
	}
}
