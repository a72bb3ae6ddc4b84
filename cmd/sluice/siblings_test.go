package main

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
)

// writeDay writes a text to the directory of a day in mart, and returns the warnings of the job.
func writeDay(t *testing.T, day int, text string, options ...string) []string {
	t.Helper()
	return warningsOfJob(t, slices.Concat([]string{"repartition", feedText(t, day, text), "--no-shuffle", "--out",
		fmt.Sprintf("mart/day=2026-03-%02d", day)}, options)...)
}

// describeMart writes a text as the first day of mart, with a description in mart itself.
func describeMart(t *testing.T, text string, options ...string) {
	t.Helper()
	name := feedText(t, 1, text)
	must(t, slices.Concat([]string{"repartition", name, "--base", "in", "--partition-by", "day", "--out", "mart"},
		options)...)
}

// feedText stores the text of a day.
func feedText(t *testing.T, day int, text string) string {
	t.Helper()
	ending := "csv"
	if text[0] == '{' {
		ending = "ndjson"
	}
	return writeFile(t, fmt.Sprintf("in/day=2026-03-%02d/a.%s", day, ending), text+"\n")
}

func warningsOfJob(t *testing.T, args ...string) []string {
	t.Helper()
	notes := decode[model.Receipt](t, must(t, append(args, "-o", "json")...)).Notes
	return slices.DeleteFunc(notes, func(n string) bool { return !strings.HasPrefix(n, "warning: ") })
}

var quotedCommand = regexp.MustCompile("`sluice ([^`]+)`")

// runQuotedCommands runs the different commands of some messages, whose words a shell divides.
func runQuotedCommands(t *testing.T, messages ...string) {
	t.Helper()
	var commands []string
	for _, message := range messages {
		m := quotedCommand.FindStringSubmatch(message)
		if m == nil {
			t.Fatalf("no command in %q", message)
		}
		commands = append(commands, m[1])
	}
	for _, command := range slices.Compact(commands) {
		words, err := exec.Command("sh", "-c", `printf '%s\n' `+command).Output()
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		must(t, strings.Split(strings.TrimSuffix(string(words), "\n"), "\n")...)
	}
}

// wantOneSchema checks that all files of mart have the same types.
func wantOneSchema(t *testing.T) {
	t.Helper()
	must(t, "plan", "mart", "--no-shuffle")
}

func TestADayTakesTypesAndFormsOfTheDescriptionAbove(t *testing.T) {
	testpart.Only(t, "slow")
	for name, c := range map[string]struct {
		first, second string
		options, want []string // options of the first day
	}{
		"fractions": {first: "id,v\n1,2.5", second: "id,v\n2,3", want: []string{"2.5", "3"}},
		"codes":     {first: "id,v\n1,01067", second: "id,v\n2,10115", want: []string{`"01067"`, `"10115"`}},
		"no value":  {first: "id,v\n1,7", second: "id,v\n2,", want: []string{"7", ""}},
		"NA":        {first: "id,v\n1,7", second: "id,v\n2,NA", want: []string{"7", ""}},
		"comma":     {first: "id;v\n1;1.234,5", second: "id;v\n2;1.500", want: []string{"1234.5", "1500"}},
		"day too":   {first: "id,v\n1,2.5", second: "v,id,day\n3,2,2026-03-02", want: []string{"2.5", "3"}},
		"field":     {first: `{"id":1,"v":[2.5]}`, second: `{"id":2,"v":[3]}`, want: []string{"[2.5]", "[3]"}},
		"declared": {first: "id,v\n1,7", second: "id,v\n2,8", options: []string{"--type", "v=int"},
			want: []string{"7", "8"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			describeMart(t, c.first, c.options...)
			before := entries(t, "mart")
			if w := writeDay(t, 2, c.second, "--select", "id,v"); len(w) > 0 {
				t.Errorf("warnings %q, want none", w)
			}
			wantOneSchema(t)
			wantValues(t, "v", c.want...)
			if after := entries(t, "mart"); len(after) != len(before)+1 {
				t.Errorf("mart has %v after %v, want only one more directory", after, before)
			}
		})
	}
}

func TestTheCommandOfAWarningGivesAllDaysOneType(t *testing.T) {
	testpart.Only(t, "e2e")
	for name, c := range map[string]struct {
		first, second string
		options, want []string // options of the first day
	}{
		"wider":  {first: "id,v\n1,10", second: "id,v\n2,2.5", want: []string{"10", "2.5"}},
		"code":   {first: "id,v\n1,10115", second: "id,v\n2,01067", want: []string{`"10115"`, `"01067"`}},
		"blank":  {first: "id,v\n1,", second: "id,v\n2,2.5", want: []string{"", "2.5"}},
		"nested": {first: `{"id":1,"v":[10]}`, second: `{"id":2,"v":[2.5]}`, want: []string{"[10]", "[2.5]"}},
		"large": {first: "id,v\n1,7", second: "id,v\n2,5000000000", options: []string{"--type", "v=int"},
			want: []string{"7", "5000000000"}},
		"decimal": {first: "id,v\n1,0.1", second: "id,v\n2,2.255", options: []string{"--type", "v=decimal(10,2)"},
			want: []string{"0.1", "2.255"}},
		"both ways": {first: "id,v,w\n1,10,0.5", second: "id,v,w,more\n2,2.5,1,x", want: []string{"10", "2.5"}},
	} {
		for _, described := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " ", described), func(t *testing.T) {
				t.Chdir(t.TempDir())
				if described {
					describeMart(t, c.first, c.options...)
				} else {
					writeDay(t, 1, c.first, c.options...)
				}
				w := writeDay(t, 2, c.second)
				if !strings.Contains(strings.Join(w, "\n"), `column "v"`) {
					t.Fatalf("warnings %q, want one for v", w)
				}
				runQuotedCommands(t, w...)
				wantOneSchema(t)
				wantValues(t, "v", c.want...)
			})
		}
	}
}

func TestADayTakesNothingFromItsNeighbour(t *testing.T) {
	testpart.Only(t, "slow")
	for name, c := range map[string]struct {
		first, second string
		options, want []string // options of the first day
	}{
		"narrower": {first: "id,v\n1,2.5", second: "id,v\n2,3", want: []string{"2.5", "3"}},
		"blank":    {first: "id,v\n1,2.5", second: "id,v\n2,", want: []string{"2.5", ""}},
		"spelling": {first: "id,v\n1,x", second: "id,v\n2,2.50", want: []string{`"x"`, `"2.50"`}},
		"comma":    {first: "id;v\n1;1.234,5", second: "id,v\n2,1.500", want: []string{"1234.5", "1500"}},
		"open":     {first: "id;v\n1;1,5", second: "id;v\n2;1,500", want: []string{"1.5", "1.5"}},
		"date": {first: "id,v\n1,13/03/2026", second: "id,v\n2,01/04/2026",
			want: []string{"2026-03-13T00:00:00", "2026-04-01T00:00:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			writeDay(t, 1, c.first, c.options...)
			w := writeDay(t, 2, c.second)
			if len(w) != 1 || !strings.Contains(w[0], `column "v"`) {
				t.Fatalf("warnings %q, want one for v", w)
			}
			must(t, "repartition", "in/day=2026-03-02", "--no-shuffle", "--out", "alone")
			must(t, "verify", "alone", "mart/day=2026-03-02")
			runQuotedCommands(t, w...)
			wantOneSchema(t)
			wantValues(t, "v", c.want...)
		})
	}
}

func TestOptionsWinOverTheDescriptionAbove(t *testing.T) {
	testpart.Only(t, "slow")
	t.Chdir(t.TempDir())
	describeMart(t, "id;v\n1;1.234,5")
	if w := writeDay(t, 2, "id;v\n2;1.500", "--decimal", "."); len(w) > 0 {
		t.Errorf("warnings %q, want none", w)
	}
	wantValues(t, "v", "1234.5", "1.5")
	w := writeDay(t, 3, "id;v\n3;7", "--type", "v=int")
	if len(w) != 1 || !strings.Contains(w[0], "is int in the output") {
		t.Errorf("warnings %q, want one for the type int", w)
	}
}

// A type that another partition suggests must not make a value a bad one.
func TestAValueThatDoesNotFitTheDescriptionAboveIsKept(t *testing.T) {
	testpart.Only(t, "slow")
	t.Chdir(t.TempDir())
	describeMart(t, "id,v,w\n1,7,7", "--type", "v=int", "--type", "w=int")
	text := "id,v,w\n" + strings.Repeat("9,9,9,9\n", 6) + "2,8,8\n3,5000000000,8"
	w := writeDay(t, 2, text, "--on-bad-record", "skip", "--csv-header")
	if len(w) != 1 || !strings.Contains(w[0], `column "v" is bigint`) {
		t.Fatalf("warnings %q, want one for v", w)
	}
	runQuotedCommands(t, w...)
	wantValues(t, "v", "7", "8", "5000000000")
}

func TestPartitionsOfOtherInputsAreComparedToo(t *testing.T) {
	testpart.Only(t, "slow")
	for format, texts := range map[string][]string{
		"parquet": {"id,v\n1,10", "id,v\n2,11", "id,v\n3,2.5"},
		"arrow":   {"id,v\n1,10", "id,v\n2,11", "id,v\n3,2.5"},
	} {
		t.Chdir(t.TempDir())
		var w []string
		for day, text := range texts {
			must(t, "repartition", feedText(t, day, text), "--no-shuffle", "--out", "typed", "--mode", "overwrite")
			w = warningsOfJob(t, "repartition", "typed", "-n", "1", "--format", format,
				"--out", fmt.Sprintf("mart/month=%d/day=1", day+1))
			if (len(w) > 0) != (day == 2) {
				t.Fatalf("%s: warnings %q for %q", format, w, text)
			}
		}
		runQuotedCommands(t, w...)
		must(t, "repartition", "mart", "--no-shuffle", "--out", "whole")
		if got := csvRows(t, "whole"); !strings.Contains(got, "2.5") || !strings.Contains(got, "11") {
			t.Errorf("%s: the rows are %q", format, got)
		}
	}
}

func TestOtherTablesAreNoNeighbours(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, "repartition", feedText(t, 1, "id,name\nx,y"), "--no-shuffle", "--out", "lake/table=users")
	if w := warningsOfJob(t, "repartition", feedText(t, 2, "id,n\n1,2"), "-n", "1", "--out", "lake/table=z"); len(w) > 0 {
		t.Errorf("warnings %q, want none", w)
	}
}

// A command would replace other data, remove a key, or make text of values that have a meaning.
func TestRareDifferencesGetNoCommand(t *testing.T) {
	testpart.Only(t, "slow")
	const whole, fraction = "id,v\n1,10", "id,v\n2,2.5"
	second := func(t *testing.T, first, text string, options ...string) []string {
		writeDay(t, 1, first)
		return writeDay(t, 2, text, options...)
	}
	for name, warnings := range map[string]func(t *testing.T) []string{
		"other data": func(t *testing.T) []string {
			must(t, "repartition", feedText(t, 9, "name\nx"), "--no-shuffle", "--out", "mart/users")
			return second(t, whole, fraction)
		},
		"plain dates": func(t *testing.T) []string {
			must(t, "repartition", feedText(t, 1, whole), "-n", "1", "--out", "mart/2025/12/31")
			return warningsOfJob(t, "repartition", feedText(t, 2, fraction), "-n", "1", "--out", "mart/2026/01/01")
		},
		"a key": func(t *testing.T) []string {
			return second(t, "id;v\n1;1.234,5", "id,v\n2,1.500", "--mode", "append", "--key", "k")
		},
		"open dates before": func(t *testing.T) []string { return second(t, "id,v\n1,03/04/2026", "id,v\n2,03/14/2026") },
		"times after numbers": func(t *testing.T) []string {
			return second(t, "id,v\n1,1700000000", "id,v\n2,1700000001", "--type", "v=timestamp:s")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			w := warnings(t)
			if len(w) != 1 || !strings.Contains(w[0], `column "v"`) || quotedCommand.MatchString(w[0]) ||
				!strings.Contains(w[0], "docs/reference/columns.md") {
				t.Errorf("warnings %q, want one for v, with the page of the manual and without a command", w)
			}
		})
	}
}
