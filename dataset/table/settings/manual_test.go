package settings

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the tables of the manual")

const manualPath = "../../../docs/reference/table-settings.md"

// generated matches a table of the manual between its two marks.
var generated = regexp.MustCompile(`(?s)(<!-- settings of (\w+) -->\n).*?(<!-- end -->)`)

func TestTheManualHasTheLists(t *testing.T) {
	page, err := os.ReadFile(manualPath)
	if err != nil {
		t.Fatal(err)
	}
	tables := 0
	want := generated.ReplaceAllStringFunc(string(page), func(old string) string {
		m := generated.FindStringSubmatch(old)
		tables++
		return m[1] + "\n" + markdown(lists[m[2]]) + "\n" + m[3]
	})
	switch {
	case tables != len(lists):
		t.Errorf("the page has %d tables, want %d", tables, len(lists))
	case want == string(page):
	case !*rewrite:
		t.Errorf("%s is out of date: run this test with -rewrite", manualPath)
	default:
		if err := os.WriteFile(manualPath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func markdown(l *List) string {
	code := func(words []string) string { return "`" + strings.Join(words, "`, `") + "`" }
	var b strings.Builder
	b.WriteString("| properties | treatment | in | effect |\n|---|---|---|---|\n")
	for _, s := range l.Settings {
		treatment, when := string(s.Treatment), string(s.When)
		switch {
		case s.With != nil:
			treatment += " if " + code(s.With)
		case s.Except != nil:
			treatment = "honoured if " + code(s.Except) + "; otherwise " + treatment
		case s.Treatment == Noted:
			when = cmp.Or(when, "this page only")
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", code(strings.Fields(s.Names)), treatment, when, s.Effect)
	}
	return b.String()
}
