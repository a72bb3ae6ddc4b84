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
	packageRow = regexp.MustCompile("(?m)^\\| `([a-z0-9_/]+)` \\| (.*?) \\|.*$")
	adrFile    = regexp.MustCompile(`\b\d{4}-[a-z-]+\.md\b`)
)

// checkPackageTable compares the rows of a table of packages with the packages that exist. The rows are ordered as the
// folders are, from the top down.
func checkPackageTable(table string, packages []string) (problems []string) {
	var listed []string
	lowest := 0
	for _, row := range packageRow.FindAllStringSubmatch(table, -1) {
		name, purpose := row[1], row[2]
		if slices.Contains(listed, name) {
			problems = append(problems, name+" has two rows")
		}
		listed = append(listed, name)
		if !slices.Contains(packages, name) {
			problems = append(problems, name+" does not exist: remove its row")
			continue
		}
		if purpose == "" || strings.Contains(purpose, ". ") {
			problems = append(problems, name+" needs one sentence about its purpose")
		}
		if own := folderOf(name); own >= 0 && own < lowest {
			problems = append(problems,
				name+" stands below a later folder: move its row to its own folder")
		} else {
			lowest = max(lowest, own)
		}
	}
	for _, p := range packages {
		if !slices.Contains(listed, p) {
			problems = append(problems, p+" has no row: add `| `"+p+"` | what it does |` to its group")
		}
	}
	return problems
}

func architecture(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "internals", "architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestEveryPackageIsInTheArchitecture checks the table of packages in docs/internals/architecture.md. Generated
// packages have no row.
func TestEveryPackageIsInTheArchitecture(t *testing.T) {
	var packages []string
	for _, s := range sources(t) {
		if s.dir != "." && !under(s.dir, "proto/gen") && !slices.Contains(packages, s.dir) {
			packages = append(packages, s.dir)
		}
	}
	for _, p := range checkPackageTable(architecture(t), packages) {
		t.Errorf("docs/internals/architecture.md: %s", p)
	}
}

// TestEveryRecordIsLinked checks that each architecture decision record is in the index, and that the package that it
// concerns names it: in its row of docs/internals/architecture.md or in a comment.
func TestEveryRecordIsLinked(t *testing.T) {
	root := filepath.Join("..", "..")
	index, err := os.ReadFile(filepath.Join(root, "docs", "internals", "adr", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	var named []string
	for _, row := range packageRow.FindAllStringSubmatch(architecture(t), -1) {
		named = append(named, adrFile.FindAllString(row[2], -1)...)
	}
	for _, s := range sources(t) {
		if s.file.Doc != nil {
			named = append(named, adrFile.FindAllString(s.file.Doc.Text(), -1)...)
		}
	}
	records, err := filepath.Glob(filepath.Join(root, "docs", "internals", "adr", "[0-9]*.md"))
	if err != nil || len(records) < 30 {
		t.Fatalf("%d records found: %v", len(records), err)
	}
	for _, r := range records {
		name := filepath.Base(r)
		if !strings.Contains(string(index), "("+name+")") {
			t.Errorf("docs/internals/adr/README.md has no row for %s", name)
		}
		if !slices.Contains(named, name) {
			t.Errorf("no package names %s: link it in the package's row of docs/internals/architecture.md", name)
		}
	}
}

func TestThePackageTableIsChecked(t *testing.T) {
	table := "| package | purpose | decisions |\n|---|---|---|\n| **Group** | | |\n" +
		"| `storage` | stores | |\n| `plan` | decides | |\n| `gone` | was here | |\n| `model` | One. Two. | |\n| `model` | again | |\n"
	got := strings.Join(checkPackageTable(table, []string{"plan", "storage", "model", "client"}), "\n")
	for _, want := range []string{"plan stands below", "gone does not exist", "model needs one sentence",
		"model has two rows", "client has no row"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in:\n%s", want, got)
		}
	}
	if n := strings.Count(got, "\n") + 1; n != 5 {
		t.Errorf("%d problems found, want 5:\n%s", n, got)
	}
}
