package work

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

var numHistories = flag.Int("histories", 8, "the number of seeds of TestReplacingJobsNextToAnotherProgram")

// TestReplacingJobsNextToAnotherProgram runs each job that removes files while another program changes the output. A
// job either has its whole effect or none, and no change of the other program is lost. The seed selects the output.
func TestReplacingJobsNextToAnotherProgram(t *testing.T) {
	testpart.Only(t, "guards")
	for seed := *firstSeed; seed < *firstSeed+uint64(*numHistories); seed++ {
		kind := outputKinds[seed%uint64(len(outputKinds))]
		t.Run(fmt.Sprintf("%d %s", seed, kind), func(t *testing.T) { newHistory(t, kind, seed).play() })
	}
}

var outputKinds = []string{"directory", "bucket", "delta", "iceberg"}

// history is an output, and the model of its rows.
type history struct {
	*world
	rand    *rand.Rand
	base    model.JobSpec // the options for the output
	other   neighbour
	foreign *fileNeighbour // has the files that other has written, except in Iceberg
	rows    map[int]bool
	lastID  int
}

func newHistory(t *testing.T, kind string, seed uint64) *history {
	w := newWorld(t, kind == "bucket")
	h := &history{world: w, rand: rand.New(rand.NewPCG(seed, 0)), rows: map[int]bool{}, foreign: newFileNeighbour(w),
		base: model.JobSpec{Out: w.path("mart"), PartitionBy: []string{"part"}}}
	h.other = h.foreign
	switch kind {
	case "delta":
		h.base.Format, h.other = model.FormatDelta, deltaNeighbour{h.foreign}
	case "iceberg":
		catalog := icebergtest.NewCatalog(t)
		other := catalog.Create(t, "db.mart", nil)
		other.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
		h.base.Out, h.base.Catalog = "table:db.mart", catalog.URI
		h.other = icebergNeighbour{w, other}
	}
	return h
}

// newIDs returns one to three new rows for each of some partitions.
func (h *history) newIDs(parts ...int) (ids []int) {
	for _, part := range parts {
		for range 1 + h.rand.IntN(3) {
			h.lastID += numParts
			ids = append(ids, h.lastID+part)
		}
	}
	return ids
}

// replacing is a job with its effect on the model.
type replacing struct {
	name string
	spec model.JobSpec
	// drops selects the rows that go, and owns those that no other program may add meanwhile.
	drops, owns func(id int) bool
	adds        []int
}

func in(parts ...int) func(int) bool {
	return func(id int) bool { return slices.Contains(parts, id%numParts) }
}

// loading returns a job that writes new rows to some partitions. They have the value n in the column n.
func (h *history) loading(mode model.Mode, n string, parts ...int) replacing {
	j := replacing{name: string(mode), spec: h.base, drops: in(), owns: in(), adds: h.newIDs(parts...)}
	var text strings.Builder
	for _, id := range j.adds {
		fmt.Fprintf(&text, `{"id":%d,"n":%s,"part":"p%d"}`+"\n", id, n, id%numParts)
	}
	dir := fmt.Sprintf("input%d", h.lastID)
	h.put(dir+"/rows.json", text.String())
	j.spec.Input, j.spec.Mode = []string{h.path(dir)}, mode
	if h.base.Catalog != "" {
		j.spec.Select = []string{"id", "part"}
	}
	return j
}

// overwriting returns the jobs that replace one partition and two partitions by new rows for the first one.
func (h *history) overwriting(n string) (written, selected replacing) {
	part := h.rand.IntN(numParts)
	next := (part + 1) % numParts
	written, selected = h.loading(model.ModeOverwritePartitions, n, part), h.loading(model.ModeOverwrite, n, part)
	written.drops, written.owns = in(part), in(part)
	selected.name, selected.spec.ReplaceWhere = "replace_where", fmt.Sprintf("part in ('p%d', 'p%d')", part, next)
	selected.drops, selected.owns = in(part, next), in(part, next)
	return written, selected
}

func (h *history) compacting() replacing {
	return replacing{name: "compact", drops: in(), owns: in(),
		spec: model.JobSpec{Input: []string{h.base.Out}, Out: h.base.Out, Catalog: h.base.Catalog, Mode: model.ModeCompact}}
}

func (h *history) play() {
	isPlain := !h.base.NamesOutTable()
	first := h.loading(model.ModeAppend, "1", 0, 1, 2)
	first.spec.New = isPlain
	h.run(first.spec)
	maps.Copy(h.rows, lists.Set(first.adds))
	h.foreign.write("mart/.git/HEAD", "main")
	if h.rand.IntN(2) == 0 { // then an overwrite exchanges the directory
		h.remove("mart/.git/HEAD")
	}

	inPlace := replacing{name: "in place", spec: h.base, drops: in(), owns: in(0, 1, 2)}
	inPlace.spec.Input, inPlace.spec.Mode = []string{h.base.Out}, model.ModeOverwrite
	filtered := inPlace
	filtered.name, filtered.spec.Where = "in place with a filter", "id > 6"
	filtered.drops = func(id int) bool { return id <= 6 }
	written, selected := h.overwriting("1")
	jobs := []replacing{h.compacting(), h.compacting(), inPlace, filtered, written, selected}
	if isPlain {
		j := replacing{name: "again", spec: first.spec, drops: in(1), owns: in(),
			adds: slices.DeleteFunc(slices.Clone(first.adds), in(0, 2))}
		again("part = 'p1'")(&j.spec)
		allowLoss(&j.spec)
		jobs = append(jobs, j)
	}
	h.rand.Shuffle(len(jobs), func(i, k int) { jobs[i], jobs[k] = jobs[k], jobs[i] })

	// These jobs are last, because the first one ends the read list, and the second one the type of n.
	whole := h.loading(model.ModeOverwrite, "1", 0, 2)
	whole.drops, whole.owns = in(0, 1, 2), in(0, 1, 2)
	jobs = append(jobs, whole)
	if isPlain {
		written, selected = h.overwriting("1.5")
		written.owns = in()
		wider := pick(h.rand, []replacing{h.loading(model.ModeAppend, "1.5", 1), written, selected})
		wider.name, wider.spec.Widen = wider.name+" with widen", true
		jobs = append(jobs, wider)
	}
	for _, j := range jobs {
		for part := range 2 * numParts {
			h.other.add(h.arriving(part % numParts)...)
		}
		h.runNextToOther(j)
	}
}

// arriving returns new rows that the other program is going to add.
func (h *history) arriving(part int) []int {
	ids := h.newIDs(part)
	maps.Copy(h.rows, lists.Set(ids))
	return ids
}

// act lets the other program make one change. It reports whether the job may fail because of it.
func (h *history) act(j replacing, step commit.Step) bool {
	action := pick(h.rand, []string{"appends", "renames", "replaces", "deletes"})
	h.Logf("the other program %s before %s", action, step)
	with := h.arriving
	switch action {
	case "appends":
		ids := h.arriving(h.rand.IntN(numParts))
		h.other.add(ids...)
		return j.owns(ids[0])
	case "renames":
		h.other.rename(h.rand)
		return true
	case "deletes":
		with = func(int) []int { return nil }
	}
	for _, id := range h.other.replace(h.rand, with) {
		delete(h.rows, id)
	}
	return true
}

// runNextToOther runs a job while the other program acts before some of its steps, and checks the result.
func (h *history) runNextToOther(job replacing) {
	const tasks commit.Step = "tasks"
	pending := lists.Set([]commit.Step{tasks, commit.Record, commit.Rename, commit.Check, commit.Commit})
	seen, before := slices.Collect(maps.Keys(h.rows)), h.files("mart/")
	var mayFail bool
	var dropped int // when the job counts them
	p, j := h.start(-1), h.submit(job.spec)
	p.before = func(step commit.Step) {
		h.foreign.running = j.plan.Conf.UUID
		if pending[step] && h.rand.IntN(4) == 0 {
			mayFail = h.act(job, step) || mayFail
		}
		delete(pending, step)
		if step == commit.Record {
			dropped = lists.Count(seen, func(id int) bool { return h.rows[id] && job.drops(id) })
		}
	}
	p.planned = func() { p.before(tasks) }
	p.run(j)
	h.foreign.running = ""
	h.Logf("%s: %v %q", job.name, j.err, j.notes)
	if j.err == nil {
		h.apply(job, seen)
		h.wantRemoved(j, int64(dropped))
	} else if r := model.AsFailure(j.err, "").Reason; !mayFail || (r != model.ReasonConflict && r != model.ReasonInput) {
		h.Fatalf("%s has failed with the reason %q: %v", job.name, r, j.err)
	}
	h.wantModel()
	for _, name := range h.files("mart/") {
		if content, isForeign := h.foreign.written[name]; isForeign && h.get(name) != content {
			h.Fatalf("%s has changed %s", job.name, name)
		}
	}
	if slices.Contains(before, "mart/.git/HEAD") && len(h.files("mart/.git/")) != 1 {
		h.Fatalf("%s has removed the repository", job.name)
	}
}

// apply changes the model for a job that has succeeded, and whose plan has seen some rows.
func (h *history) apply(job replacing, seen []int) {
	for id := range h.rows {
		switch wasSeen := slices.Contains(seen, id); {
		case !wasSeen && job.owns(id):
			h.Fatalf("%s has succeeded, although the row %d has arrived in its scope", job.name, id)
		case wasSeen && job.drops(id):
			delete(h.rows, id)
		}
	}
	maps.Copy(h.rows, lists.Set(job.adds))
}

func (h *history) wantModel() {
	h.Helper()
	got, want := slices.Sorted(slices.Values(h.other.read())), slices.Sorted(maps.Keys(h.rows))
	if !slices.Equal(got, want) {
		h.Fatalf("the output has the rows\n%v, want\n%v", got, want)
	}
}

// wantRemoved checks the removed rows of a receipt. Only position deletes make them an upper bound.
func (h *history) wantRemoved(j *job, rows int64) {
	h.Helper()
	got := model.Figure{Kind: layout.Exact}
	if j.removal != nil {
		got = j.removal.Rows
	}
	isBound := h.base.Catalog != "" && got.Kind == layout.UpperBound && got.Value >= rows
	if !isBound && got != (model.Figure{Value: rows, Kind: layout.Exact}) {
		h.Fatalf("the job reports the removal %+v, want %d rows", j.removal, rows)
	}
}
