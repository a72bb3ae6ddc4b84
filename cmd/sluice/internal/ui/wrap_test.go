package ui

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestNotesWrapBetweenWordsOnlyOnATerminal(t *testing.T) {
	note := model.CodeColumnsDiffer.Note("the job's files lack \"my city\": `sluice compact --unify my/lake` adds it")
	var terminal, pipe strings.Builder
	(&printer{w: &Screen{W: &terminal, Width: 36}}).note("", note)
	(&printer{w: &pipe}).note("", note)
	want := "note: the job's files lack\n  \"my city\":\n  `sluice compact --unify my/lake`\n  adds it\n"
	if terminal.String() != want {
		t.Errorf("a terminal gets %q, want %q", terminal.String(), want)
	}
	if want := note.Labelled() + "\n"; pipe.String() != want {
		t.Errorf("a pipe gets %q, want %q", pipe.String(), want)
	}
}

func TestALongCommandIsContinuedBetweenItsArguments(t *testing.T) {
	const command = `sluice repartition 'my lake' --out 'it'\''s new' --where "day = 'a b'" --type='n=decimal(9, 2)'`
	const continued = "  sluice repartition 'my lake' \\\n  --out 'it'\\''s new' --where \\\n  \"day = 'a b'\" \\\n" +
		"  --type='n=decimal(9, 2)'"
	for message, want := range map[string]string{
		"this helps: " + command:           "this helps:\n" + continued,
		"run `" + command + "`, then wait": "run\n  `" + continued[2:] + "`, then\n  wait",
	} {
		if got := Wrapped(message, 34); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}

func TestWrappingHidesASecretWithSpaces(t *testing.T) {
	var out strings.Builder
	c := NewConsole(&out, true)
	c.Width, c.Secrets = 24, strings.NewReplacer("open sesame now", "***")
	c.Error("the token open sesame now is refused")
	if want := "sluice: the token *** is\n  refused\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
