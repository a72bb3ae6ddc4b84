package textinfer

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats/sqltype"
	"github.com/sluice-engine/sluice/model"
)

func TestSpellingsOfValues(t *testing.T) {
	now := Hints{LastYear: 2025}
	for _, c := range []struct {
		values string // between bars
		hints  Hints
		want   string
		form   model.ColumnForm
		note   string // a part of it
	}{
		{"850,50|1,5", Hints{}, "double", model.ColumnForm{Decimal: ","}, ""},
		{"1.234,56|7", Hints{}, "double", model.ColumnForm{Decimal: ","}, ""},
		{"1,234.56|7", Hints{}, "double", model.ColumnForm{Decimal: "."}, ""},
		{"1 234,56|12 000", Hints{}, "double", model.ColumnForm{Decimal: ","}, ""},
		{"1'234.50|7", Hints{}, "double", model.ColumnForm{Decimal: "."}, ""},
		{"1,234,567|5", Hints{}, "bigint", model.ColumnForm{Decimal: "."}, ""},
		{"(850,50)|7,25", Hints{}, "double", model.ColumnForm{Decimal: ","}, ""},
		{"(5)|7", Hints{}, "bigint", model.ColumnForm{Decimal: "."}, ""},
		{"FALSCH|FALSCH", Hints{}, "string", model.ColumnForm{}, "--csv-boolean wahr/falsch"},
		{"(1)|(2)", Hints{}, "string", model.ColumnForm{}, ""},
		{"\u22125|7", Hints{}, "bigint", model.ColumnForm{Decimal: "."}, ""},
		{"1 234|5 678", Hints{}, "bigint", model.ColumnForm{Decimal: "."}, ""},
		{"850,50-|7", Hints{}, "double", model.ColumnForm{Decimal: ","}, ""},
		{"1,234|5,678", Hints{}, "string", model.ColumnForm{}, "--decimal"},
		{"1,234|5,678", Hints{Spelling: point}, "bigint", model.ColumnForm{Decimal: "."}, ""},
		{"1,234|5,678", Hints{Spelling: comma}, "double", model.ColumnForm{Decimal: ","}, ""},
		{"1,234|12.50", Hints{}, "double", model.ColumnForm{Decimal: "."}, ""},
		{"1.234|5.678", Hints{}, "double", model.ColumnForm{}, ""},
		{"1.234|5.678", Hints{Spelling: comma}, "bigint", model.ColumnForm{Decimal: ","}, ""},
		{"52.52|13.40", Hints{Spelling: comma}, "double", model.ColumnForm{}, ""},
		{"850,50|12.50", Hints{}, "string", model.ColumnForm{}, "different decimal signs"},
		{"1,2,3|4,5", Hints{}, "string", model.ColumnForm{}, ""},
		{"007,5|1,5", Hints{}, "string", model.ColumnForm{}, ""},
		{"5|NA|7", Hints{}, "bigint", model.ColumnForm{Null: []string{"NA"}}, ""},
		{"850,50|-", Hints{}, "double", model.ColumnForm{Decimal: ",", Null: []string{"-"}}, ""},
		{"NA|DE|FR", Hints{}, "string", model.ColumnForm{}, ""}, {"NA|NA", Hints{}, "string", model.ColumnForm{}, ""},
		{"2024-05-01|0000-00-00", Hints{}, "date", model.ColumnForm{Null: []string{"0000-00-00"}}, ""},
		{"01.05.2024|31.12.2023", Hints{}, "date", model.ColumnForm{Date: "d.M.yyyy[ H:mm[:ss]]"}, ""},
		{"1.5.2024 8:05|31.12.2023 18:00:01", Hints{}, "timestamp_ntz", model.ColumnForm{Timestamp: "d.M.yyyy[ H:mm[:ss]]"},
			""},
		{"13/04/2024|03/04/2024", Hints{}, "date", model.ColumnForm{Date: "d/M/yyyy[ H:mm[:ss]]"}, ""},
		{"04/13/2024 1:05 PM|03/04/2024 12:00 AM", Hints{}, "timestamp_ntz",
			model.ColumnForm{Timestamp: "M/d/yyyy h:mm[:ss] a"}, ""},
		{"03/04/2024", Hints{}, "string", model.ColumnForm{}, "--date-format"},
		{"03/04/2024", Hints{Spelling: model.Spelling{Pattern: "M/d/yyyy[ H:mm[:ss]]"}}, "date",
			model.ColumnForm{Date: "M/d/yyyy[ H:mm[:ss]]"}, ""},
		{"13/04/2024|04/13/2024", Hints{}, "string", model.ColumnForm{}, "different ways"},
		{"01.05.24", now, "string", model.ColumnForm{},
			"'d.M.yy' (for 31.12.99) or 'M.d.yy' (for 12.31.99) or 'yy.M.d' (for 99.12.31)"},
		{"11/6/18", now, "string", model.ColumnForm{},
			"--date-format 'd/M/yy' (for 31/12/99) or 'M/d/yy' (for 12/31/99) or 'yy/M/d' (for 99/12/31)"},
		{"11/6/98", now, "string", model.ColumnForm{}, "--date-format 'd/M/RR' (for 31/12/99) or 'M/d/RR' (for 12/31/99)"},
		{"11/6/18|11/25/18", now, "date", model.ColumnForm{Date: "M/d/RR[ H:mm[:ss]]"}, ""},
		{"05-06-24|31-12-98", now, "date", model.ColumnForm{Date: "dd-MM-RR[ H:mm[:ss]]"}, ""},
		{"24/12/24|31/12/24", now, "date", model.ColumnForm{Date: "d/M/RR[ H:mm[:ss]]"}, ""}, // 2031 is too late
		{"24/12/24|25/12/24", now, "string", model.ColumnForm{}, "'d/M/yy' (for 31/12/99) or 'yy/M/d' (for 99/12/31)"},
		{"98/12/24|24/12/31", now, "date", model.ColumnForm{Date: "RR/M/d[ H:mm[:ss]]"}, ""},
		{"31/12/45|24/12/45", now, "string", model.ColumnForm{}, "would be a date in the future"},
		{"01-MAY-24|31-DEC-99", now, "date", model.ColumnForm{Date: "d-MMM-RR"}, ""},
		{"1/25/24 3:15 PM|1/5/24 12:00 AM", now, "timestamp_ntz", model.ColumnForm{Timestamp: "M/d/RR h:mm[:ss] a"}, ""},
		{"1.28.10|1.27.14", now, "string", model.ColumnForm{}, ""},
		{"10.15.11|10.14.12", now, "string", model.ColumnForm{}, ""},
		{"17.4.1|16.7.8", now, "string", model.ColumnForm{}, ""},
		{"31.3.24|30.4.24", now, "string", model.ColumnForm{}, ""},
		{"98-1-2|97-3-4", now, "string", model.ColumnForm{}, ""},
		{"31.03.24|01.04.24", now, "date", model.ColumnForm{Date: "dd.MM.RR[ H:mm[:ss]]"}, ""},
		{"1-May-24|15-Mar-29", now, "date", model.ColumnForm{Date: "d-MMM-RR"}, ""},
		{"15/03/29|01/07/29", now, "string", model.ColumnForm{}, "'d/M/yy' (for 31/12/99) or 'yy/M/d' (for 99/12/31)"},
		{"03/12/29|04/11/29", now, "string", model.ColumnForm{}, "can be several dates"},
		{"31/03/29|01/07/29", now, "date", model.ColumnForm{Date: "d/M/RR[ H:mm[:ss]]"}, ""},
		{"40-11-22|41-10-12", now, "string", model.ColumnForm{}, "would be a date in the future"},
		{"2014-10-1|2014-10-12", now, "date", model.ColumnForm{Date: "yyyy-M-d[ H:mm[:ss]]"}, ""},
		{"2014-10-1|2014-10-12 08:00", now, "timestamp_ntz", model.ColumnForm{Timestamp: "yyyy-M-d[ H:mm[:ss]]"}, ""},
		{"2014-10-1|2014-10-12T08:00", now, "string", model.ColumnForm{}, ""},
		{"1.5.2014|2014-10-12", now, "string", model.ColumnForm{}, ""},
		{"1-May-2024|02-JUN-2024", Hints{}, "date", model.ColumnForm{Date: "d-MMM-yyyy[ H:mm[:ss]]"}, ""},
		{"2024/05/01", Hints{}, "date", model.ColumnForm{Date: "yyyy/M/d[ H:mm[:ss]]"}, ""},
		{"2024-05-01 10:00:00,123", Hints{}, "timestamp_ntz", model.ColumnForm{Timestamp: "yyyy-MM-dd HH:mm:ss,SSS"}, ""},
		{"t|f", Hints{}, "boolean", model.ColumnForm{True: "t", False: "f"}, ""},
		{"t", Hints{}, "string", model.ColumnForm{}, ""}, {"yes|no", Hints{}, "string", model.ColumnForm{}, ""},
		{"WAHR|FALSCH", Hints{}, "boolean", model.ColumnForm{True: "wahr", False: "falsch"}, ""},
		{"t|f|wahr", Hints{}, "string", model.ColumnForm{}, ""},
		{"1.9|1.10", Hints{}, "string", model.ColumnForm{}, "version"},
		{"3.8|3.10|3.11", Hints{}, "string", model.ColumnForm{}, "version"},
		{"1.9|1.10|1.2.3", Hints{}, "string", model.ColumnForm{}, ""},
		{"3.5|12.50", Hints{}, "double", model.ColumnForm{}, ""},
		{"1.25|2.0|10.0", Hints{}, "double", model.ColumnForm{}, ""},
		{"1.9|1.10|0.99", Hints{}, "double", model.ColumnForm{}, ""},
		{"850,50|x", Hints{}, "string", model.ColumnForm{}, ""},
		{"850,50|2024-05-01", Hints{}, "string", model.ColumnForm{}, ""},
		{"01.05.2024|5", Hints{}, "string", model.ColumnForm{}, ""},
		{"1|2|3|4|x", Hints{}, "string", model.ColumnForm{},
			`"x" is not a valid bigint, but nearly all other values are; use --type v=bigint`},
		{"1,5|2,5|3,5|4,5|x", Hints{}, "string", model.ColumnForm{}, "--type v=double"},
		{"1|2|3|x|y", Hints{}, "string", model.ColumnForm{}, ""},
		{"0,234|1,5", Hints{}, "double", model.ColumnForm{Decimal: ","}, ""},
		{",5|1,5", Hints{}, "double", model.ColumnForm{Decimal: ","}, ""},
	} {
		values := strings.Split(c.values, "|")
		for range 2 { // in both orders
			var x Texts
			for _, v := range values {
				x.Add([]byte(v), nil)
			}
			form, note := x.Resolve("v", c.hints)
			dt, why := x.Type()
			wrongForm := c.want != "string" && !equalForm(form, c.form)
			wrongNote := !strings.Contains(note, c.note) || (c.note == "" && note != "")
			if got := sqltype.Name(dt); got != c.want || wrongForm || wrongNote {
				t.Errorf("%q: got %s %+v (%s; %s), want %s %+v (%s)", values, got, form, note, why, c.want, c.form, c.note)
			}
			values[0], values[len(values)-1] = values[len(values)-1], values[0]
		}
	}
}

func equalForm(a, b model.ColumnForm) bool {
	return a.Decimal == b.Decimal && a.Date == b.Date && a.Timestamp == b.Timestamp && a.True == b.True &&
		a.False == b.False && strings.Join(a.Null, "|") == strings.Join(b.Null, "|")
}

// TestTextsAmongOtherValuesKeepTheForm finds the form of values for a user who sets the type of the column.
func TestTextsAmongOtherValuesKeepTheForm(t *testing.T) {
	for values, want := range map[string]model.ColumnForm{
		"1,5|x|2,5":               {Decimal: ","},
		"n.v.|13.05.2024":         {Date: "d.M.yyyy[ H:mm[:ss]]"},
		"a|b|1,5":                 {},
		"03/04/2024|05/06/2024|x": {}, // ambiguous
	} {
		var x Texts
		for _, v := range strings.Split(values, "|") {
			x.Add([]byte(v), nil)
		}
		if form, note := x.Resolve("v", Hints{}); !equalForm(form, want) || note != "" {
			t.Errorf("%s: got %+v (%s), want %+v", values, form, note, want)
		}
	}
}
