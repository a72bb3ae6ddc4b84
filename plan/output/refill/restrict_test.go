package refill

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/scope"
)

func TestPartitionsBelowOneDirectoryShareAList(t *testing.T) {
	partitions := []string{"a=1/b=__HIVE_DEFAULT_PARTITION__", "a=1/b=it%27s", "a=1/b=x", "a=2/b=x"}
	got, n := scope.Terms{scope.TermOfSQL("a", true), scope.TermOfSQL("b", true)}.First(partitions, filter.MaxText)
	const want = `"a" = '1' and ("b" in ('it''s', 'x') or "b" is null or cast("b" as varchar) = '') or ` +
		`"a" = '2' and "b" = 'x'`
	if got != want || n != len(partitions) {
		t.Errorf("the condition for %d partitions is %s, want %s", n, got, want)
	}
}

func TestAConditionEndsAtItsLimit(t *testing.T) {
	var partitions []string
	for i := range 20_000 {
		partitions = append(partitions, fmt.Sprintf("a=%05d", i))
	}
	got, n := scope.Terms{scope.TermOfSQL("a", true)}.First(partitions, filter.MaxText)
	if _, err := filter.Parse(got); err != nil || !strings.HasSuffix(got, fmt.Sprintf("'%05d')", n-1)) {
		t.Errorf("the condition for %d partitions ends with %s: %v", n, got[len(got)-20:], err)
	}
	if note := (Key{Empty: partitions}).note(n); !strings.Contains(note, fmt.Sprintf("%d more stay", len(partitions)-n)) {
		t.Errorf("the note is %q, want the number of partitions that stay empty", note)
	}
}
