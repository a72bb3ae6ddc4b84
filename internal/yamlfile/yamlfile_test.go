package yamlfile

import (
	"errors"
	"fmt"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestPrepare(t *testing.T) {
	for _, c := range [][2]string{
		{`{"a": "s3:\/\/b\\/c"}`, `s3://b\/c`},
		{"\t{\n\t\"a\":\t\"x\\ty\"\n}", "x\ty"},
		{fmt.Sprintf(`{"a": "\u%x\u%x \""}`, 0xd83d, 0xde00), "\U0001F600 \""},
		{`a: 'x\/y'`, `x\/y`},
		{"---\na: b\n...\n", "b"},
		{"a: b\n---\n# nothing\n", "b"},
		{"a: |\n  ---\n  b\n", "---\nb\n"},
		{"", ""},
	} {
		var got struct{ A string }
		prepared, err := Prepare([]byte(c[0]))
		if err = errors.Join(err, yaml.Unmarshal(prepared, &got)); err != nil || got.A != c[1] {
			t.Errorf("%q: got %q, %v; want %q", c[0], got.A, err, c[1])
		}
	}
}

func TestASecondDocumentIsRefused(t *testing.T) {
	for _, text := range []string{"a: b\n---\na: c\n", "---\n---\na: b\n", "a: b\n---\n---\nc\n", "a: b\n---\n[",
		"{\"a\": 1}\n{\"a\": 2}\n"} {
		if _, err := Prepare([]byte(text)); !errors.Is(err, errSecondDocument) {
			t.Errorf("%q: got %v, want a refusal", text, err)
		}
	}
}
