//sluice:part e2e

package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/plan/query/drawnsql"
)

var (
	numDrawnQueries = flag.Uint64("queries", 10, "the number of queries of TestDrawnQueries")
	firstQuerySeed  = flag.Uint64("query-seed", 1, "the seed of the first ones")
)

// Each seed has its own tables and cluster, which loses an executor in one of the queries.
const queriesPerSeed = 10

// routes are the sentences of a plan that show how rows with computed, null and frequent keys reach their tasks.
var routes = regexp.MustCompile(`is divided by [^\n]*[(]|with a null key go to any task|frequent key`)

// TestDrawnQueries runs random queries with computed, null and frequent keys on clusters whose tasks halve their rows.
func TestDrawnQueries(t *testing.T) {
	needDuckDB(t)
	totals := make([]drawnTotals, (*numDrawnQueries+queriesPerSeed-1)/queriesPerSeed)
	t.Run("seed", func(t *testing.T) {
		for i := range totals {
			seed := *firstQuerySeed + uint64(i) //nolint:gosec // an index
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				totals[i] = runDrawnQueries(t, seed)
			})
		}
	})
	var sum drawnTotals
	for _, n := range totals {
		sum = drawnTotals{sum.queries + n.queries, sum.withRows + n.withRows, sum.repeated + n.repeated}
	}
	t.Logf("%d queries, %d with rows; %d have repeated the work of a killed executor", sum.queries, sum.withRows, sum.repeated)
	if sum.queries < len(totals)*queriesPerSeed || 2*sum.withRows < sum.queries || sum.repeated == 0 {
		t.Error("too few queries have run, have returned rows or have met a kill")
	}
}

type drawnTotals struct{ queries, withRows, repeated int }

func runDrawnQueries(t *testing.T, seed uint64) (n drawnTotals) {
	source := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // repeatable
	dir := t.TempDir()
	var with []string
	for _, name := range []string{"a", "b", "c"} {
		writeParquet(t, filepath.Join(dir, name, "0.parquet"), (&drawnsql.Drawer{Rand: source}).Table())
		with = append(with, fmt.Sprintf("%s AS (FROM '%s/%[1]s/*.parquet')", name, dir))
	}
	setenv(t, taskSize, "1")
	setenv(t, "SLUICE_TEST_HALVE", "1")
	c := startCluster(t, 3)
	for tries := 0; n.queries < queriesPerSeed && tries < 30*queriesPerSeed; tries++ {
		r := &drawnsql.Drawer{Rand: source}
		sql := r.Keyed()
		whole := fmt.Sprintf("(WITH %s FROM (%s))", strings.Join(with, ", "), sql)
		if _, err := judge.Query(t.Context(), "SELECT r::VARCHAR FROM "+whole+" r"); err != nil {
			continue
		}
		j := newJob(t)
		args := []string{"query", sql, "-n", "3", "--out", j.out, "--coordinator", c.address}
		for _, name := range []string{"a", "b", "c"} {
			if regexp.MustCompile(`\b` + name + `\b`).MatchString(sql) {
				args = append(args, "--input", name+"="+filepath.Join(dir, name))
			}
		}
		plan := sluice(t, append([]string{"plan"}, args...)...)
		if strings.Contains(plan.stderr, "Cannot group on an UNNEST") { // only the judge's older DuckDB accepts that
			continue
		}
		plan.mustExit(t, 0)
		if !routes.MatchString(plan.stdout) {
			continue
		}
		running := start(t, commandDeadline, append(args, "--receipt", j.receipt)...)
		if n.repeated == 0 {
			c.replaceBusyExecutor(running)
		}
		running.wait().mustExit(t, 0)
		// A file gives names to the fields of a tuple.
		text := `translate(regexp_replace(r::VARCHAR, '''element\d+'': ', '', 'g'), '{}', '()')`
		if r.Collated { // any text of a group can stand for it
			text = "lower(" + text + ")"
		}
		rows := func(from string) []string { return duckRows(t, "SELECT "+text+" FROM "+from+" r ORDER BY ALL") }
		wanted := rows(whole)
		compareRows(t, sql, rows("'"+j.out+"/*.parquet'"), wanted)
		n.queries++
		n.withRows += min(len(wanted), 1)
		if readReceipt(t, j.receipt).Retries > 0 {
			n.repeated++
		}
	}
	return n
}

// replaceBusyExecutor loses the first executor that has a task and map outputs while a client runs, and starts another.
func (c *cluster) replaceBusyExecutor(client *process) {
	var busy []executorStatus
	waitFor(c.t, "a busy executor, or the end of the job", commandDeadline, func() (bool, string) {
		busy = lists.Filter(c.executorStatus(), func(s executorStatus) bool {
			return s.State == "alive" && s.Running > 0 && s.MapOutputs > 0
		})
		return len(busy) > 0 || !client.running(), "neither"
	})
	if len(busy) > 0 {
		c.loseExecutor("the busy executor", func(e executorStatus) bool { return e.ID == busy[0].ID })
		c.addExecutor()
	}
}
