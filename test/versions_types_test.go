//sluice:part versions

package e2e

import (
	"os"
	"testing"

	"github.com/sluice-engine/sluice/test/released"
)

// TestNewConversionsWithTheFifthRelease requires that new executors write what one process writes, and that executors
// of 0.5.0 get no such task: they would fail, or make the dates null.
func TestNewConversionsWithTheFifthRelease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/a.csv", []byte("id,sold\n1,3/7/2024\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, typ := range []string{"int", "decimal(20,2)"} {
		mustSluice(t, "repartition", dir+"/a.csv", "-n", "1", "--format", "arrow", "--type", "id="+typ, "--out",
			dir+"/arrow/"+typ[:3])
	}
	current := startVersions(t, program, program)
	oldExecutor := startVersions(t, program, released.Program(t, "..", released.Fifth))
	for name, input := range map[string][]string{
		"dates":  {dir + "/a.csv", "--date-format", "%m/%d/%Y", "--on-bad-record", "null"},
		"widths": {dir + "/arrow"},
	} {
		job := func(out string, more ...string) []string {
			return append(append([]string{"repartition", "-n", "1", "--out", dir + "/" + name + out}, input...), more...)
		}
		mustSluice(t, job("-here")...)
		mustSluice(t, job("-cluster", "--coordinator", current)...)
		compareRows(t, name, filesOf(t, dir+"/"+name+"-cluster"), filesOf(t, dir+"/"+name+"-here"))
		mustWait(t, job("-old", "--coordinator", oldExecutor)...)
	}
}
