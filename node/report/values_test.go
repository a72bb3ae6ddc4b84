package report

import (
	"strings"
	"testing"

	formats "github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/model"
)

func TestMessagesLoseTheirValues(t *testing.T) {
	bad := formats.BadRecord{File: "a.csv", Line: 3, Column: `n"`, Field: 2, Text: `x" y`, Problem: "is not a number"}
	whole := formats.BadRecord{File: "a.json", Offset: 7, Text: "{x", Problem: "is damaged"}
	for message, want := range map[string]string{
		bad.Error():                   `a.csv: line 3, column "n\"" (field 2): the text is not a number`,
		whole.Error():                 "a.json: byte 7: the text is damaged",
		`a.csv: line 3: "is cut, ab`:  "a.csv: line 3: the text",
		`the input has no column "x"`: `the input has no column "x"`,
		"task 0: Conversion Error: Could not convert string 'O'Hara' to INT32": "task 0: Conversion Error: Could not convert string … to INT32",
		"Conversion Error: Type INT64 with value 300 is too large":             "Conversion Error: Type INT64 with value … is too large",
		"Invalid Input Error: Could not parse string \"M\nX\"\nMX\n^":          "Invalid Input Error: Could not parse string …",
	} {
		if got := withoutValue(message); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheJobKeepsItsValues(t *testing.T) {
	const message = `a.csv: line 3: "secret" is damaged`
	f := model.Failf(model.ReasonInput, message)
	st := model.JobStatus{Failure: f, Receipt: &model.Receipt{Failure: f, BadFiles: []model.BadFile{{Error: message}},
		Landing: &model.LandingReceipt{SetAside: []model.SetAside{{Why: message}}}}}
	texts := func(f *model.Failure, r *model.Receipt) string {
		return f.Message + r.Failure.Message + r.BadFiles[0].Error + r.Landing.SetAside[0].Why
	}
	if r := record(st); strings.Contains(texts(r.Failure, r.Receipt), "secret") {
		t.Errorf("the record has %q, want no value", texts(r.Failure, r.Receipt))
	}
	if got := texts(st.Failure, st.Receipt); got != strings.Repeat(message, 4) {
		t.Errorf("the job has %q, want its messages unchanged", got)
	}
}
