package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	requirement = regexp.MustCompile(`(?m)^\s*(?:require\s+)?(\S+\.\S+) v\S+( // indirect)?$`)
	codeInRow   = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|")
)

// directRequirements returns the modules that a go.mod requires directly.
func directRequirements(text string) []string {
	var out []string
	for _, m := range requirement.FindAllStringSubmatch(text, -1) {
		if m[2] == "" {
			out = append(out, m[1])
		}
	}
	return out
}

// TestDependenciesAreExplained compares docs/internals/dependencies.md with the direct requirements of the product and
// its tests.
func TestDependenciesAreExplained(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join("..", "..", filepath.FromSlash(name)))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	required := append(directRequirements(read("go.mod")), directRequirements(read("test/go.mod"))...)
	if len(required) < 30 {
		t.Fatalf("only %d modules found in go.mod", len(required))
	}
	var explained []string
	for _, m := range codeInRow.FindAllStringSubmatch(read("docs/internals/dependencies.md"), -1) {
		explained = append(explained, m[1])
	}
	for _, m := range required {
		if m != module && !slices.Contains(explained, m) {
			t.Errorf("docs/internals/dependencies.md does not explain %s, which go.mod requires: add a row", m)
		}
	}
	for i, m := range explained {
		if !slices.Contains(required, m) || slices.Contains(explained[:i], m) {
			t.Errorf("docs/internals/dependencies.md has two rows for %s, or go.mod does not require it: remove a row", m)
		}
	}
}

func TestDirectRequirementsAreFound(t *testing.T) {
	found := directRequirements("module example.com/m\n\ngo 1.26.0\n\nrequire example.com/a v1.0.0\n\n" +
		"require (\n\texample.com/b/v2 v2.0.0\n\texample.dev v0.1.0\n\texample.com/c v1.0.0 // indirect\n)\n")
	if got, want := strings.Join(found, " "), "example.com/a example.com/b/v2 example.dev"; got != want {
		t.Errorf("found %s, want %s", got, want)
	}
}
