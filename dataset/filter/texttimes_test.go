package filter

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
)

// bindText binds a condition on the column name, for a job with a format of dates.
func bindText(t *testing.T, where, dateFormat string) (*Filter, error) {
	t.Helper()
	e, err := Parse(where)
	if err != nil {
		t.Fatal(err)
	}
	e.ReadTimesAs(dateFormat, "")
	return e.Bind(testSchema(t))
}

func takesText(t *testing.T, f *Filter, text string) (bool, error) {
	v := parquettest.Vector(t, testSchema(t).Column(1), []byte(text))
	rows, err := f.Select([]*vector.Vector{v}, 1, 0, nil)
	return len(rows) == 1, err
}

func TestTextsThatAreTimesAreOrderedAsTimes(t *testing.T) {
	for _, c := range []struct{ value, test, format, want string }{
		{"2026-03-02", "< '2026-03-02'", "", "no"},
		{"2026-03-02", "<= '2026-03-02'", "", "yes"},
		{"2026-03-02 10:00:00.000000", "< '2026-03-02T06:00:00'", "", "no"},
		{"2026-03-02T05:00:00", "< '2026-03-02 06:00'", "", "yes"},
		{"2026-03-02T05", "< '2026-03-02 06:00'", "", "yes"},
		{"2026-03-02 01:00 PM", "< '2026-03-02 06:00'", "", "no"},
		{"2026-03-02T09:00:00-05:00", "< '2026-03-02T12:00:00+01:00'", "", "no"},
		{"2026-03-02T00:30:00+02:00", "< '2026-03-02'", "", "no"},
		{"2026-03-02T23:30:00-05:00", ">= '2026-03-03'", "", "no"},
		{"2026-03-02T23:30:00-05:00", ">= '2026/03/03'", "", "no"},
		{"2026-03-02T23:30:00-05:00", ">= '2026-03-03Z'", "", "yes"},
		{"02/Mar/2026:23:30:00 -0500", ">= '2026-03-03'", "", "no"},
		{"02MAR2026", "< '2025-01-01'", "", "no"},
		{"2mar2026:09:05:00", "< '2026-03-02 09:06'", "", "yes"},
		{"02MAR26", "< '2025-01-01'", "", "--date-format"},
		{"02MAR26", "< '2025-01-01'", "ddMMMyy", "no"},
		{"03/2026", "< '2025-01-01'", "", "no"},
		{"12/2024", "< '2025-01-01'", "", "yes"},
		{"Mar 2026", "< '2026-04-01'", "", "yes"},
		{"2026/03", "< '2026-06-01'", "", "yes"},
		{"202603", "< '2026-06-01'", "", "yes"},
		{"2026-03", "< '2026-03-01'", "", "no"},
		{"20260302090500", "< '2026-06-01'", "", "yes"},
		{"20260302T090500Z", "< '2026-06-01'", "", "yes"},
		{"2024-W10", "< '2025-01-01'", "", "yes"},
		{"2026030209", "< '2025-01-01'", "", "no"},
		{"2026-W10", "< '2026-06-01'", "", "or write text '2026-06-01'"},
		{"02032026", "< '2025-01-01'", "", "--date-format"},
		{"20032026", "< '2025-01-01'", "", "--date-format"},
		{"1772442300", "< '2025-01-01'", "", "or write text"},
		{"2. März 2026", "< '2025-01-01'", "", "or write text"},
		{"Mar-26", "> '2025-01-01'", "", "or write text"},
		{"12/2025", "< '01/2026'", "", "write it as in '2025-01-31'"},
		{"02MAR2026", "< '2025'", "", "write a whole date"},
		{"03/2026", "< '2025-01'", "", "write a whole date"},
		{"20250301", "< '2025-06'", "", "write a whole date"},
		{"2025-06-01 09:00", "< '20250101090000'", "", "write a whole date"},
		{"20241231090000", "< '20250101090000'", "", "yes"},
		{"2024-12", "< '2025-01'", "", "yes"},
		{"2024/12", "< '2025'", "", "yes"},
		{"2026-03-02 09:00:00", "< '2026-03-02T12:00:00+01:00'", "", "remove +01:00"},
		{"31/01/2026", "> '2026-02-01'", "", "no"},
		{"01/31/2026", "> '2025-01-01'", "", "yes"},
		{"03.02.2026", "< '2026-03-01'", "", "yes"},
		{"2 Mar 2026", "> '2025-01-01'", "", "yes"},
		{"20260101", "< '2026-06-01'", "", "yes"},
		{"2026-1-5", "< '2026-02-01'", "", "yes"},
		{"2026-03-02", "> '2026/01/01'", "", "yes"},
		{"03/02/2026", "< '2025-01-01'", "", "--date-format 'd/M/yyyy' (day first) or 'M/d/yyyy' (month first)"},
		{"03/02/26", "< '2025-01-01'", "", "--date-format 'd/M/RR' (day first)"},
		{"Mon, 02 Mar 2026 09:00:00 GMT", "< '2025-01-01'", "", "--timestamp-format '%a, %d %b %Y %H:%M:%S GMT'"},
		{"03/02/2026", "< '2026-03-01'", "d/M/yyyy", "yes"},
		{"03/02/2026", "< '2026-03-01'", "M/d/yyyy", "no"},
		{"12/31/2026", "< '2026-03-01'", "d/M/yyyy", "--date-format 'M/d/yyyy'"},
		{"03/02/2026", "< '01/01/2025'", "", "write it as in '2025-01-31'"},
		{"03/02/2026", "< '2025'", "", "write a whole date"},
		{"03.02.2026", "< '2025-01'", "", "write a whole date"},
		{"2025-06-01", "< '20250101'", "", "write a whole date"},
		{"2024-12-31", "< '2025-01'", "", "yes"},
		{"20241231", "< '20250101'", "", "yes"},
		// These are no times, or are not ordered by one.
		{"03/02/2026", "= '03/02/2026'", "", "yes"},
		{"03/02/2026", "< text '2025-01-01'", "", "yes"},
		{"2026-03-02_b.csv", "> '2026-03-02'", "", "yes"},
		{"9:05:00", "> '17:00:00'", "", "no"},
		{"14:30:00", "> '9:00'", "", "yes"},
		{"17:00", ">= '17:00:00'", "", "yes"},
		{"1:05 PM", "> '12:30'", "", "yes"},
		{"12:05 am", "< '01:00'", "", "yes"},
		{"closed", "> '17:00:00'", "", "yes"},
		{"9:05:00", "> text '17:00:00'", "", "yes"},
		{"unknown", "< '2026-03-02'", "", "no"},
		{"10.11.13", "> '10.11.12'", "", "yes"},
	} {
		f, err := bindText(t, "name "+c.test, c.format)
		takes := false
		if err == nil {
			takes, err = takesText(t, f, c.value)
		}
		got := map[bool]string{true: "yes", false: "no"}[takes]
		if err != nil {
			got = err.Error()
		}
		if got != c.want && (err == nil || len(c.want) <= len("yes") || !strings.Contains(got, c.want)) {
			t.Errorf("%q %s: got %s, want %s", c.value, c.test, got, c.want)
		}
	}
}

func TestBoundsOfTextsHideNoTime(t *testing.T) {
	texts := []string{"", "1999-12-31", "2/1/2030", "2024-12-31T23:00:00-05:00", "2025-01-01", "2025-01-01T01:00:00+09:00",
		"2025-03-09", "2025-03-1", "2025-03-19", "2025-03-2", "2025-03-20", "2025-09-30", "2025-1-5", "2025-10-01",
		"2025-10-01_x", "2025/01/02", "20250103", "2026-01-01", "31.12.2024", "2025-03", "2025-2", "2025-W10",
		"2026", "03/2026"}
	slices.Sort(texts)
	for _, day := range []string{"2025-01-01", "2025-02-01", "2025-03-05", "2025-10-01", "2027-01-01"} {
		for _, op := range []string{"<", "<=", ">", ">="} {
			f, err := bindText(t, "name "+op+" '"+day+"'", "")
			if err != nil {
				t.Fatal(err)
			}
			for i, text := range texts {
				takes, err := takesText(t, f, text)
				for _, low := range texts[:i+1] {
					for _, high := range texts[i:] {
						s := []Stats{{Min: []byte(low), Max: []byte(high), Rows: 3}}
						if ((takes || err != nil) && !f.MayTake(s)) || ((!takes || err != nil) && f.TakesAll(s)) {
							t.Errorf("%q %s %s is %t, unlike its bounds %q and %q", text, op, day, takes, low, high)
						}
					}
				}
			}
		}
	}
	f, _ := bindText(t, "name between '2025-03-01' and '2025-03-05'", "")
	for _, day := range []string{"2025-02-20", "2025-03-10"} {
		if f.MayTake([]Stats{{Min: []byte(day + "T01:00:00"), Max: []byte(day + "T23:00:00"), Rows: 3}}) {
			t.Errorf("the rows of %s are read", day)
		}
	}
}
