package model

import (
	"errors"
	"fmt"
	"testing"
)

func TestMessagesKnowTheirValues(t *testing.T) {
	inner := Errorf("column %q has %.5q", "id", Value(`a "b" c`))
	for want, err := range map[string]error{
		`column "id" has (not shown)`:              inner,
		`x.csv: column "id" has (not shown)`:       AsFailure(fmt.Errorf("x.csv: %w", inner), ReasonInput),
		`(not shown): column "id" has (not shown)`: Failf(ReasonInput, "%q: %v", Value("7"), inner),
		"closed\ncolumn \"id\" has (not shown)":    errors.Join(errors.New("closed"), inner),
		`it has (not shown) in row 7`:              Failf(ReasonInput, "it has %s", Phrasef("%q in row 7", Value("7"))),
		`(not shown) is no URL of the column "url"`: Failf(ReasonInput, "%q is no URL of the column %q",
			Value("https://ann:secret@host/a"), "url"),
	} {
		if got := ValuesOf(err).Hide(err.Error()); got != want {
			t.Errorf("%v: got %s, want %s", err, got, want)
		}
	}
	if n := CodeFileDamaged.Notef("left out: %v", inner); n.Values != `"a \"b\""` {
		t.Errorf("the note has the values %s, want those of its error", n.Values)
	}
}

func TestAValueIsHiddenWhereItsMessageIsCut(t *testing.T) {
	const values Values = `"ann.lée@example.com"`
	for text, want := range map[string]string{
		`has "ann.l`:                   `has (not shown)`,
		`has "ann.l...; then`:          `has (not shown)...; then`,
		`has "ann...`:                  `has (not shown)..`,
		`has "an…`:                     `has (not shown)…`,
		"has \"ann.l\uFFFD...":         "has (not shown)\uFFFD...",
		`column "annual" is "an", no"`: `column "annual" is "an", no"`,
	} {
		if got := values.Hide(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestAFailureKeepsItsCommandWhenItIsWrapped(t *testing.T) {
	f := Failf(ReasonUser, "run `%s`", Command("sluice gc out"))
	inner := Errorf("%s", Phrasef("or run %s", Command(f.Command)))
	for _, outer := range []*Failure{f, Failf(ReasonUser, "first: %w", f), AsFailure(fmt.Errorf("a: %w", inner),
		ReasonIO)} {
		if want := "sluice gc out"; outer.Command != want {
			t.Errorf("%v has the command %q, want %q", outer, outer.Command, want)
		}
	}
}
