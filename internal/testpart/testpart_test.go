package testpart

import (
	"flag"
	"fmt"
	"strings"
	"testing"
)

// recorder keeps the reason for a skip.
type recorder struct {
	testing.TB
	reason string
}

func (r *recorder) Skipf(format string, args ...any) { r.reason = fmt.Sprintf(format, args...) }

func TestOnlySelectedTestsRun(t *testing.T) {
	run := flag.Lookup("test.run").Value
	set := func(pattern string) {
		if err := run.Set(pattern); err != nil {
			t.Fatal(err)
		}
	}
	defer set(run.String())
	for _, c := range []struct{ run, part, want string }{
		{"", "slow", "-run TestOnlySelectedTestsRun to run this test, or run the whole part with `make release-check PART=slow`"},
		{"", "gate", "`make gate`"},
		{".", "slow", ""},
	} {
		set(c.run)
		r := &recorder{TB: t}
		Only(r, c.part, "race")
		if !strings.HasSuffix(r.reason, c.want) || (r.reason == "") != (c.want == "") {
			t.Errorf("with -run %q in the part %s the reason is %q, want %q", c.run, c.part, r.reason, c.want)
		}
	}
}
