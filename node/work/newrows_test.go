package work

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	ice "github.com/apache/iceberg-go"
	icetable "github.com/apache/iceberg-go/table"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/status"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/overview"
)

// tableWorld is a world whose mart is a table.
type tableWorld struct {
	*world
	out     string
	catalog *icebergtest.Catalog // nil for Delta
	uri     string
}

func newIcebergWorld(t *testing.T) *tableWorld {
	w := &tableWorld{world: newWorld(t, false), out: "table:db.mart", catalog: icebergtest.NewCatalog(t)}
	w.uri = w.catalog.URI
	return w
}

// inTables runs a test with a missing table of each format.
func inTables(t *testing.T, test func(w *tableWorld)) {
	t.Run("iceberg", func(t *testing.T) { test(newIcebergWorld(t)) })
	for name, bucket := range map[string]bool{"delta": false, "delta in a bucket": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, bucket)
			test(&tableWorld{world: w, out: w.path("mart")})
		})
	}
}

// job returns the job that reads the new files, changed by some functions.
func (w *tableWorld) job(changes ...change) model.JobSpec {
	s := model.JobSpec{Input: []string{w.path("landing")}, Out: w.out, Catalog: w.uri, New: true}
	if w.catalog == nil {
		s.Format, s.AssumeSafeWriters = model.FormatDelta, true
	}
	for _, change := range changes {
		change(&s)
	}
	return s
}

// of makes a job without --new read a path.
func (w *tableWorld) of(path string, mode model.Mode) change {
	return func(s *model.JobSpec) {
		s.New, s.Mode = false, mode
		s.Input = []string{w.path(path)}
	}
}

func mergeSchema(s *model.JobSpec) { s.MergeSchema = true }

func (w *tableWorld) has(columns string, want ...string) {
	w.Helper()
	got := w.scan(model.JobSpec{Input: []string{w.out}, Catalog: w.uri, Select: strings.Split(columns, ",")})
	slices.Sort(want)
	if !slices.Equal(got, want) {
		w.Fatalf("the table has %q, want %q", got, want)
	}
}

// hasIDs requires the ids from 0 to before end, once each.
func (w *tableWorld) hasIDs(end int) {
	w.Helper()
	var want []string
	for id := range end {
		want = append(want, fmt.Sprintf(`{"id":%d}`, id))
	}
	w.has("id", want...)
}

func (w *tableWorld) status() *status.Output {
	w.Helper()
	s, err := overview.Status(w.Context(), w.start(-1).reader(), w.out, overview.StatusOptions{Catalog: w.uri})
	w.must(err)
	return s
}

func TestTableReadsEachNewFileOnce(t *testing.T) {
	inTables(t, func(w *tableWorld) {
		w.put("landing/a.json", events(0, 1))
		w.run(w.job(by("type")))
		if j := w.run(w.job()); j.Nothing == "" {
			w.Fatal("the job has work, want none")
		}
		w.put("landing/b.json", events(2))
		w.put("landing/copy.json", events(0, 1))
		w.put("landing/wider.json", `{"id":3,"type":"t0","more":true}`)
		w.wantAside(w.run(w.job()), map[string]string{"wider.json": "--merge-schema"})
		w.hasIDs(3)
		w.put("landing/cut.json", events(9)+`{"id":`+"\n")
		w.run(w.job()) // a commit without rows
		if s := w.status(); s.Version != 3 || s.Rows != 3 || s.NumSetAside != 2 || s.NumDuplicates != 1 {
			w.Fatalf("the status is %+v, want version 3 with 3 rows, 2 files set aside and a duplicate", s)
		}
		w.run(w.job(mergeSchema))
		w.has("id,more", `{"id":0,"more":null}`, `{"id":1,"more":null}`, `{"id":2,"more":null}`, `{"id":3,"more":true}`)
	})
}

func TestJobsWithNewOvertakeEachOther(t *testing.T) {
	inTables(t, func(w *tableWorld) {
		for id, step := range []commit.Step{commit.Commit, commit.Record, commit.Commit} { // the first one creates it
			w.put(fmt.Sprintf("landing/%d.json", id), events(id))
			slow, j := w.start(-1), w.submit(w.job())
			slow.before = func(next commit.Step) {
				if next == step {
					w.run(w.job())
				}
			}
			slow.run(j)
			if j.err == nil || !model.AsFailure(j.err, model.ReasonInternal).Stale {
				w.Fatalf("overtaken before %s: %v, want a conflict after which the job is planned again", step, j.err)
			}
			w.hasIDs(id + 1)
		}
	})
}

func TestKilledJobsAddNewFilesToATableOnce(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	inTables(t, func(w *tableWorld) {
		id := -1
		for _, step := range []commit.Step{commit.Commit, commit.Record, commit.Finish} { // the first job creates it
			for ops := int64(0); ops < 40; ops = 2*ops + 1 {
				id++
				w.put(fmt.Sprintf("landing/%d.json", id), events(id))
				killed, j := w.start(math.MaxInt64), w.submit(w.job())
				killed.before = func(next commit.Step) {
					if next == step {
						killed.killAfter(ops)
					}
				}
				killed.run(j)
				w.run(w.job())
				w.start(-1).run(j) // as `sluice resume` does
				w.hasIDs(id + 1)
			}
		}
	})
}

func TestRowsWithoutAListNeedAnAnswer(t *testing.T) {
	fromNow := func(s *model.JobSpec) { s.FromNow = true }
	inTables(t, func(w *tableWorld) {
		w.put("landing/a.json", events(0))
		w.refuses(w.job(fromNow), "does not exist")
		w.run(w.job(w.of("landing", model.ModeAppend)))
		w.refuses(w.job(), "--from-now", "--moved-from none")
		w.run(w.job(fromNow, func(s *model.JobSpec) { s.Verify = model.VerifyContent }))
		w.put("landing/b.json", events(1))
		w.refuses(w.job(w.of("landing/a.json", model.ModeAppend)), "a.json", "use --new")
		w.refuses(w.job(w.of("landing", model.ModeOverwrite)), "b.json", "--new first")
		w.run(w.job())
		w.run(w.job(w.of("landing", model.ModeOverwrite)))
		w.run(w.job())
		w.hasIDs(2)
	})
	inTables(t, func(w *tableWorld) {
		w.put("other.json", events(0))
		w.put("landing/a.json", events(1))
		w.run(w.job(w.of("other.json", model.ModeAppend)))
		w.run(w.job(func(s *model.JobSpec) { s.MovedFrom = model.NotMoved }))
		w.hasIDs(2)
	})
}

func TestNewIsRefusedAfterARollback(t *testing.T) {
	w := newIcebergWorld(t)
	other := w.catalog.Create(t, "db.mart", nil)
	w.put("landing/a.csv", "id,part\n0,a\n")
	w.run(w.job())
	first := other.Main()
	w.put("landing/b.csv", "id,part\n1,b\n")
	w.run(w.job())
	second := other.Main()
	other.SetRef("main", icetable.BranchRef, first)
	w.refuses(w.job(), "rolled back")

	other.SetRef("main", icetable.BranchRef, second)
	other.Append(icebergtest.Rows(2, 3, "c"))
	other.ExpireOthers()
	w.put("landing/d.csv", "id,part\n3,d\n")
	if j := w.run(w.job()); !strings.Contains(fmt.Sprint(j.Notes), "expired") {
		t.Errorf("the notes are %q, want one about expired snapshots", j.Notes)
	}
	w.hasIDs(4)
	w.must(os.RemoveAll(w.status().ReadList))
	w.refuses(w.job(), "is missing", "--from-now")
}

func TestNewBeginsAgainAfterARollback(t *testing.T) {
	w := newIcebergWorld(t)
	other := w.catalog.Create(t, "db.mart", nil)
	w.put("landing/a.csv", "id,part\n0,a\n")
	w.run(w.job())
	first := other.Main()
	w.put("landing/b.csv", "id,part\n1,b\n")
	w.run(w.job())
	other.SetRef("main", icetable.BranchRef, first)
	w.refuses(w.job(), "without --new", "--from-now")
	w.run(w.job(w.of("landing/b.csv", model.ModeAppend)))
	w.run(w.job(func(s *model.JobSpec) { s.FromNow = true }))
	w.put("landing/c.csv", "id,part\n2,c\n")
	w.run(w.job())
	w.hasIDs(3)
}

func TestFileWithoutAPartitionColumnOfATableIsSetAside(t *testing.T) {
	inTables(t, func(w *tableWorld) {
		w.put("landing/a.csv", "id,part\n0,\n1,a\n")
		w.run(w.job(by("part")))
		w.put("landing/b.csv", "id,part\n2,a\n")
		w.put("landing/c.csv", "id\n3\n")
		w.wantAside(w.run(w.job()), map[string]string{"c.csv": `no column "part"`})
		w.put("other.csv", "id\n3\n")
		w.refuses(w.job(w.of("other.csv", model.ModeOverwritePartitions)), `no column "part"`)
		w.hasIDs(3)
	})
}

func TestTableKeepsTheFormsOfText(t *testing.T) {
	inTables(t, func(w *tableWorld) {
		w.put("landing/a.csv", "code,day\nx,31/01/2024\n")
		w.run(w.job())
		w.put("landing/b.csv", "code,day\n007,01/02/2024\n")
		w.run(w.job())
		w.has("code,day", `{"code":"x","day":"2024-01-31"}`, `{"code":"007","day":"2024-02-01"}`)
	})
}

// newRulesWorld has a table that requires the column id, and has the default "open" for the column state.
func newRulesWorld(t *testing.T) *tableWorld {
	w := newIcebergWorld(t)
	other := w.catalog.Create(t, "db.mart", map[string]string{"format-version": "3"})
	other.Evolve(func(fields []ice.NestedField, _ int) []ice.NestedField {
		fields[0].Required = true
		fields[2].WriteDefault = "open"
		return fields
	})
	other.PartitionBy(icebergtest.By("state", icebergtest.State, "identity"))
	return w
}

func TestMissingColumnsGetTheirDefaults(t *testing.T) {
	w := newRulesWorld(t)
	w.put("landing/a.csv", "id,state\n0,done\n1,\n")
	w.put("landing/b.csv", "id\n2\n")
	w.run(w.job())
	w.put("c.json", `{"id":3,"part":"secret","state":"done"}`)
	w.run(w.job(w.of("c.json", model.ModeAppend), selects("", "id")))
	w.refuses(w.job(w.of("c.json", model.ModeAppend), selects("state = 'done'", "id")), `"state"`, "--select")
	w.has("id,part,state", `{"id":0,"part":null,"state":"done"}`, `{"id":1,"part":null,"state":null}`,
		`{"id":2,"part":null,"state":"open"}`, `{"id":3,"part":null,"state":"open"}`)
}

func TestRowsThatDoNotFitATableAreRefused(t *testing.T) {
	w := newRulesWorld(t)
	for name, c := range map[string]struct {
		text   string
		change change
		words  []string
	}{
		"null.csv":   {"id,part\n1,a\n,b\n", noShuffle, []string{"null.csv", `"id"`, "row 2", "requires"}},
		"lacks.csv":  {"part\na\n", noShuffle, []string{`"id"`, "requires"}},
		"more.csv":   {"id,more\n1,a\n", noShuffle, []string{`"more"`, "--merge-schema"}},
		"other.csv":  {"x,y\n1,a\n", mergeSchema, []string{"none of them"}},
		"large.csv":  {"id,part\n3000000000,a\n", noShuffle, []string{"large.csv", "3000000000", "wider type"}},
		"widen.csv":  {"id,part\n1,a\n", widen, []string{"widen: this option does not change"}},
		"layout.csv": {"id,part\n1,a\n", by("part"), []string{"partitioned by state"}},
	} {
		w.put(name, c.text)
		w.refuses(w.job(w.of(name, model.ModeAppend), c.change), c.words...)
	}
	w.refuses(w.job(w.of("null.csv", model.ModeAppend), by("bucket(id", "four)"),
		func(s *model.JobSpec) { s.Out = "table:db.new" }), "bucket[16](id)")
	if m := w.catalog.Metadata("db.mart"); m.CurrentSnapshot() != nil {
		t.Errorf("the table has the snapshot %v, want none", m.CurrentSnapshot())
	}
}
