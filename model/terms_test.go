package model

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// list returns the elements into which a flag divides its value.
func list(text string) []string { return strings.Split(text, ",") }

func TestTimePartsGetOneSpelling(t *testing.T) {
	const berlin = " at time zone 'Europe/Berlin')"
	for given, want := range map[string]string{
		"day(ts), a":        "day(ts)| a",
		"year(ts), day(ts)": "year(ts)|day(ts)",
		"a(,b)":             "a(|b)",
		"YEAR(ts) AS year, month( ts ) as m, kind":      "year(ts) as year|month(ts) as m|kind",
		"dayofmonth(`t s`) as \"the day\"":              "day(t s) as the day",
		"to_date(ts) as a,ts::date as b":                "date(ts) as a|date(ts) as b",
		"cast(ts as date) as d":                         "date(ts) as d",
		"date_trunc('MONTH', ts) as m,k":                "date_trunc('month', ts) as m|k",
		"day(ts, 'Europe/Berlin')":                      "day(ts" + berlin,
		"k, hour(ts AT TIME ZONE 'Europe/Berlin') as h": "k|hour(ts" + berlin + " as h",
		"(ts" + berlin + "::date as d":                  "date(ts" + berlin + " as d",
	} {
		got := normalizeTimeParts(list(given))
		if strings.Join(got, "|") != want || !slices.Equal(normalizeTimeParts(got), got) {
			t.Errorf("%s: got %q, want %s, also the second time", given, got, want)
		}
	}
}

func TestAPartKeepsItsColumnInEverySpelling(t *testing.T) {
	for _, name := range []string{"ts", "bill/StartDate", `"x"`, "`x`", " x ", "(x)", "a,b", "a(", "b)", "a as b",
		"a) as (b", "a, 'UTC'", "it's", `5" disk`, "a at time zone 'UTC'", "a::date"} {
		for _, p := range []TimePart{{Unit: UnitDay}, {Unit: UnitDay, Zone: "+01:00"}, {Unit: UnitDay, Name: name},
			{Unit: UnitMonth, Name: "m"}, {Unit: UnitHour, Name: "h", Number: true, Zone: "+01:00"}} {
			p.Column = name
			if got, _ := ParseTimePart(p.String()); !got.Same(p) || got.Column != name {
				t.Errorf("%+v is written as %s, which is %+v", p, p, got)
			}
			if both := []string{p.String(), p.String()}; !slices.Equal(normalizeTimeParts(both), both) {
				t.Errorf("%q becomes %q", both, normalizeTimeParts(both))
			}
		}
	}
}

func TestPlainSpellingsOfPartitions(t *testing.T) {
	for typed, want := range map[string]string{
		`month("bill/StartDate")`: "month(bill/StartDate)",
		"YEAR( `a``b` )":          "year(a`b)",
		`day("""x""")`:            `day("x")`,
		`day("a as b")`:           "day(a as b)",
		`bucket[4]("a b")`:        "bucket[4](a b)",
		"bucket(4, id)":           "bucket[4](id)",
		`BUCKET("a, b",4)`:        "bucket[4](a, b)",
		"truncate(2, name)":       "truncate[2](name)",
		"days(ts)":                "day(ts)",
		`"a b"`:                   "a b",
		"date(ts)":                "day(ts)",
		"to_date(ts)":             "day(ts)",
		`"t s"::date`:             "day(t s)",
		"cast(ts as date)":        "day(ts)",
		"date_trunc('month', ts)": "month(ts)",
		"date(ts, '+01:00')":      "day(ts at time zone '+01:00')",
		"day(ts) as d":            "day(ts) as d",
		"dayofmonth(ts)":          "dayofmonth(ts)",
		"to_date(ts, 'yyyyMMdd')": "to_date(ts, 'yyyyMMdd')",
		`"a"."b"`:                 `"a"."b"`,
	} {
		if got, _ := PlainPartition(typed); got != want {
			t.Errorf("%s: got %s, want %s", typed, got, want)
		}
	}
}

func TestAQuotedTypeIsADecisionOfTheUser(t *testing.T) {
	s := JobSpec{TextOptions: TextOptions{Types: []string{`"a b"=int`}}}
	if s.AddLateType("a b=double") || !s.AddLateType("a=double") {
		t.Errorf("got the types %q", s.Types)
	}
}

func TestOnlyANameMakesAPartANumber(t *testing.T) {
	for text, want := range map[string]TimePart{
		"day(ts)":           {Unit: UnitDay, Column: "ts"},
		"day(a as b)":       {Unit: UnitDay, Column: "a as b"},
		"day(ts) as d":      {Unit: UnitDay, Column: "ts", Name: "d", Number: true},
		"year(ts) as y":     {Unit: UnitYear, Column: "ts", Name: "y"},
		"date(ts) as d":     {Unit: UnitDay, Column: "ts", Name: "d"},
		"day(ts, '+05:30')": {Unit: UnitDay, Column: "ts", Zone: "+05:30"},
		"date(ts)":          {}, // a column can have this name
		"week(ts) as w":     {},
	} {
		if got, ok := ParseTimePart(text); got != want || ok != (want.Unit != "") {
			t.Errorf("%s: got %+v, %v; want %+v", text, got, ok, want)
		}
	}
}

func TestTermsAreResolved(t *testing.T) {
	given := JobSpec{Select: list("id, a AS b, x as y"), SortWithin: list("b desc, id nulls last, z desc"),
		RangeBy: []string{"b"}}
	given.Normalize()
	isColumn := func(name string) bool { return name == "x as y" || name == "z desc" }
	s, err := given.Resolved(isColumn)
	if err != nil {
		t.Fatal(err)
	}
	descending := SortOrder{Descending: true, NullsLast: true}
	got := []any{s.Select, s.Renames(), s.SortWithin, s.SortOrders(s.SortWithin), s.Partitioning().Orders}
	want := []any{list("id,b,x as y"), Renames{{From: "a", To: "b"}}, list("b,id,z desc"),
		[]SortOrder{descending, {NullsLast: true}, {}}, []SortOrder{descending}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if again, err := s.Unresolved().Resolved(isColumn); err != nil || !reflect.DeepEqual(again, s) {
		t.Errorf("the terms of the result are %+v: %v", again.Unresolved(), err)
	}
}

func TestContradictingTermsAreRefused(t *testing.T) {
	for want, s := range map[string]JobSpec{
		`column "a" is named twice`:    {Select: list("a,a as b")},
		`two columns get the name "c"`: {Select: list("a as c,b as c")},
		`only 'OLD as NEW'`:            {Select: list("a,*")},
		`column "b" is named twice`:    {SortWithin: list("b,b desc")},
		`another order`:                {SortWithin: list("b desc"), RangeBy: list("b asc")},
	} {
		if _, err := s.Resolved(func(string) bool { return false }); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestRenamesGiveNoTwoColumnsOneName(t *testing.T) {
	renames := Renames{{From: "a", To: "b"}, {From: "c", To: "d"}, {From: "d", To: "c"}}
	stored := list("a,b,c,d,e")
	names := renames.OfAll(stored)
	if want := []string{"b", Displaced("b"), "d", "c", "e"}; !slices.Equal(names, want) {
		t.Errorf("got %q, want %q", names, want)
	}
	for i, name := range names {
		if got := renames.StoredPath(name + ".x"); got != stored[i]+".x" {
			t.Errorf("%s.x is stored as %s, want %s.x", name, got, stored[i])
		}
	}
}

func TestWhichTermsAreExpressions(t *testing.T) {
	for i, c := range []struct {
		spec JobSpec
		want bool
	}{
		{JobSpec{Select: list("a,base"), SortWithin: list("desc"), PartitionBy: list("day(ts)"),
			Where: `like = 'a like ''b''' and "x like" = 'y'`}, false},
		{JobSpec{Select: list("*")}, true},
		{JobSpec{Where: `"a" not ILIKE'x%'`}, true},
		{JobSpec{PartitionBy: list("day(ts) as d")}, true},
		{JobSpec{SortWithin: list("ts asc")}, true},
	} {
		if got := c.spec.HasExpressions(); got != c.want {
			t.Errorf("job %d: got %t", i, got)
		}
	}
}
