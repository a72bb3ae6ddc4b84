package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model/shell"
)

// TestAdviceWithHostileNamesCanBePasted gives the options of messages to a shell, which must find the name in one word.
func TestAdviceWithHostileNamesCanBePasted(t *testing.T) {
	for _, name := range []string{"buyer's share", "a'$(touch ran)'", "`touch ran`", "a; touch ran #", "a\u00a0!b"} {
		s := newScene(t, "", "")
		pasted := func(flag, want string, args ...string) {
			t.Helper()
			s.says = flag + " "
			got := s.words(s.told(shell.Join(args...)).options(flag))
			if _, err := os.Stat("ran"); err == nil || !slices.Contains(got, want) {
				t.Errorf("%q: a shell reads %q, want the word %q and no command", args, got, want)
			}
		}
		column := func(values ...string) string {
			return fmt.Sprintf("id,\"%s\"\n1,%s\n", name, strings.Join(values, "\n2,"))
		}
		s.write("fraction.csv", column("2", "2.5"))
		pasted("--type", name+"=double", "convert", "fraction.csv", "a.parquet", "--type", name+"=bigint")
		s.write("zones.csv", column("2026-01-30T10:00:00+01:00", "2026-07-30T10:00:00+02:00"))
		pasted("--type", name+"=string", "convert", "zones.csv", "b.parquet")
		s.write("page.json", fmt.Sprintf(`{"shop":"a",%q:[{"id":1},{"id":2}]}`, name))
		pasted("--json-rows", name, "convert", "page.json", "c.parquet")
	}
}
