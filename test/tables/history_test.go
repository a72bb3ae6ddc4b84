//sluice:part iceberg

package tables

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

var (
	numHistories     = flag.Int("histories", 5, "the number of histories of TestHistories")
	numJavaHistories = flag.Int("java-histories", 40, "the number of histories of TestHistoriesWithJava")
	firstSeed        = flag.Uint64("seed", 1, "the seed of the first history, also for Delta")
)

const (
	tableName = "db.history"
	// jobsInHistory is the number of Sluice's jobs in a history.
	jobsInHistory = 5
)

// TestHistories makes random histories of a table. Another writer appends, upserts, deletes, rolls back, and changes
// schema, spec and format version, between Sluice's jobs and during their commits. After each job, Sluice's reader must
// find the rows of a model.
//
//sluice:part guards
func TestHistories(t *testing.T) {
	playHistories(t, "histories", *numHistories, nil)
}

// TestHistoriesWithJava requires that Iceberg's Java reader finds the rows of the model, too.
func TestHistoriesWithJava(t *testing.T) {
	playHistories(t, "java-histories", *numJavaHistories, startJava(t))
}

// playHistories plays n histories. flagName is the flag that sets n. java may be nil.
func playHistories(t *testing.T, flagName string, n int, java *javaReader) {
	test := t.Name()
	counts := map[string]int{}
	for i := range uint64(n) {
		seed := *firstSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := newHistory(t, seed, counts)
			h.java = java
			defer func() {
				if t.Failed() {
					t.Logf("to repeat: go test ./tables -run '^%s$' -%s 1 -seed %d\n%s", test, flagName, seed,
						strings.Join(h.script, "\n"))
				}
			}()
			h.play()
		})
	}
	t.Logf("%d histories: %v", n, counts)
	if len(counts) > 0 && n >= 5 && counts["snapshots of compactions"] == 0 {
		t.Error("no compaction has committed, want some")
	}
}

// history is a table and its model.
type history struct {
	*program
	catalog *icebergtest.Catalog
	other   *icebergtest.Table
	java    *javaReader // may be nil

	mu     sync.Mutex // guards the following fields while a job runs
	random *rand.Rand
	// rows are those of main, and past those of each snapshot. A slice is never changed.
	rows   []icebergtest.Row
	past   map[int64][]icebergtest.Row
	serial int // makes values and names unique
	script []string
	counts map[string]int
}

func newHistory(t *testing.T, seed uint64, counts map[string]int) *history {
	h := &history{program: newProgram(t), catalog: icebergtest.NewCatalog(t), random: rand.New(rand.NewPCG(seed, 0)),
		past: map[int64][]icebergtest.Row{}, counts: counts}
	h.other = h.catalog.Create(t, tableName, map[string]string{"format-version": fmt.Sprint(1 + seed%3)})
	return h
}

func (h *history) note(kind string, details ...any) {
	h.counts[kind]++
	h.script = append(h.script, strings.TrimSpace(kind+" "+fmt.Sprintln(details...)))
}

func (h *history) play() {
	h.other.Evolve(func(fields []ice.NestedField, next int) []ice.NestedField {
		return append(fields, ice.NestedField{ID: next, Name: "body", Type: ice.PrimitiveTypes.String})
	})
	h.appendRows()
	for range jobsInHistory {
		for range 2 + h.random.IntN(6) {
			h.change(allChanges)
		}
		if h.random.IntN(4) == 0 {
			h.write()
		} else {
			h.compact()
		}
		h.check()
	}
	h.other.CheckFiles()
}

// job runs a command with the catalog. Its first two commits can meet a change of the other writer, and lose their
// answers.
func (h *history) job(before, after []func(*history), args ...string) {
	h.note("job", args)
	h.past[h.other.Main()] = h.rows
	step := func(execute func() icebergtest.Answer) icebergtest.Answer {
		h.mu.Lock()
		defer h.mu.Unlock()
		if len(before) > 0 && h.random.IntN(2) == 0 {
			h.note("before a commit")
			h.change(before)
		}
		switch h.random.IntN(8) {
		case 0:
			h.note("lost request")
		case 1:
			h.note("lost answer", execute().Status)
			if len(after) > 0 {
				h.change(after)
			}
		default:
			return execute()
		}
		return icebergtest.Refusal(http.StatusGatewayTimeout, "timeout")
	}
	h.mu.Lock()
	h.catalog.OnCommits(step, step)
	h.mu.Unlock()
	h.run(append(args, "--catalog", h.catalog.URI)...)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.catalog.SetRelay(nil)
}

func (h *history) compact() {
	args := []string{"compact", tableName}
	switch h.random.IntN(6) {
	case 0:
		args = append(args, "--expire-snapshots", "0s")
	case 1, 2, 3: // large files stay
		args = append(args, "--target-file-size", "64KiB")
	}
	h.job(allChanges, allChanges, args...)
	for _, s := range h.other.Metadata().Snapshots() {
		if s.Summary.Operation == icetable.OpReplace && s.SnapshotID == h.other.Main() {
			h.counts["snapshots of compactions"]++
		}
	}
}

// write makes Sluice append rows, or replace all.
func (h *history) write() {
	rows := h.newRows()
	var lines bytes.Buffer
	for _, row := range rows {
		named := map[string]any{}
		for _, f := range h.other.Metadata().CurrentSchema().Fields() {
			named[f.Name] = row[f.ID]
		}
		h.must(json.NewEncoder(&lines).Encode(named))
	}
	input := filepath.Join(h.home, "rows.ndjson")
	h.must(os.WriteFile(input, lines.Bytes(), 0o666))
	args := []string{"repartition", input, "--out-table", tableName, "--mode"}
	if h.random.IntN(3) == 0 {
		h.job(nil, nil, append(args, "overwrite")...)
		h.rows = nil
	} else {
		h.job(rowChanges, nil, append(args, "append")...)
	}
	h.add(rows)
}

// check compares the rows of the readers with those of the model.
func (h *history) check() {
	m := h.other.Metadata()
	var want []string
	for _, row := range h.rows {
		var cells []string
		for _, f := range m.CurrentSchema().Fields() {
			cells = append(cells, cell(f.Name, row[f.ID]))
		}
		want = append(want, strings.Join(cells, " "))
	}
	h.counts["compared rows"] += len(want)
	if h.java != nil {
		h.sameRows("Iceberg's reader", h.java.read(h.program, m), want)
	}
	h.sameRows("Sluice", h.read("table:"+tableName, "--catalog", h.catalog.URI), want)
}
