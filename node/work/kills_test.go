package work

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/landing"
	"github.com/sluice-engine/sluice/storage/memstore"
)

var (
	numKills  = flag.Int("kills", 300, "how often TestKillsLoseAndDoubleNoRow kills a process")
	firstSeed = flag.Uint64("seed", 1, "the seed of its first world")
)

// killsInWorld keeps the marts small: all their rows are read after each process.
const killsInWorld = 25

// TestKillsLoseAndDoubleNoRow adds files to a landing zone while processes read it, compact the mart, replace
// partitions, collect dead jobs and continue them, also long after other jobs have taken over. Most are killed at a
// random operation. After each process Sluice must find exactly the rows of the files that the read list has, and in
// the end all rows once.
//
// The seed determines what is done, and after how many operations a process is killed. Which of the concurrent
// operations of one step have happened by then is up to the Go runtime.
func TestKillsLoseAndDoubleNoRow(t *testing.T) {
	testpart.Only(t, "faults", "race")
	killedIn := map[string]int{}
	kills := *numKills
	if testing.Short() {
		kills = 100
	}
	for i := range (kills + killsInWorld - 1) / killsInWorld {
		seed := *firstSeed + uint64(i)
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			s := &simulation{world: newWorld(t, seed%2 == 0), rand: rand.New(rand.NewPCG(seed, 0)), killedIn: killedIn,
				flat: seed%8 >= 6, length: map[string]int64{}}
			s.store = []*memstore.Store{{}, memstore.Azure(), memstore.Google()}[seed%3]
			s.play()
		})
	}
	t.Logf("kills by the step that was next: %v", killedIn)
	for _, step := range []string{"plan", "tasks", "record", "rename", "commit", "finish", "cleanup"} {
		if kills >= 300 && killedIn[step] == 0 {
			t.Errorf("no process was killed in the step %s", step)
		}
	}
}

// rowsInFile is the number of the rows of each input file. The file with the number n has the ids from n*rowsInFile on.
const rowsInFile = 3

var steps = []commit.Step{commit.Record, commit.Rename, commit.Commit, commit.Commit, commit.Finish, commit.Cleanup}

type simulation struct {
	*world
	rand     *rand.Rand
	flat     bool // the mart has no directories, so a compaction exchanges it as a whole
	numFiles int
	numBad   int
	visible  []int            // the ids that a reader has found last
	dead     []*job           // can be continued
	length   map[string]int64 // the operations of the last process of each kind that was not killed
	killedIn map[string]int
}

func (s *simulation) layout(spec *model.JobSpec) {
	if s.flat {
		spec.PartitionBy = nil
		spec.N = 2
	}
}

func (s *simulation) play() {
	for kills := 0; kills < killsInWorld; {
		s.write()
		if s.act() {
			kills++
		}
		s.check()
	}
	for _, j := range s.dead {
		s.start(-1).run(j)
		s.check()
	}
	s.add(s.numFiles)
	s.numFiles++
	s.run(s.spec(s.layout))
	s.check()
	if len(s.visible) != s.numFiles*rowsInFile {
		s.Fatalf("the mart has %d rows of %d", len(s.visible), s.numFiles*rowsInFile)
	}
	s.must(s.start(-1).collect())
	for _, path := range s.files("") {
		staleDraft := strings.HasSuffix(path, ".draft") &&
			!strings.HasPrefix(path, fmt.Sprintf("_mart.read-list/%08d", s.status().Version+1))
		if strings.Contains(path, ".tmp") || strings.Contains(path, "claim-") || staleDraft {
			s.Errorf("%s is left", path)
		}
	}
	if markers := s.markers(); len(markers) != 2 {
		s.Errorf("the mart has the markers %q, want two", markers)
	}
}

func (s *simulation) add(n int) {
	s.put(fmt.Sprintf("landing/d%d/%d.json", n%3, n), events(n*rowsInFile, n*rowsInFile+1, n*rowsInFile+2))
}

// write adds files, and sometimes touches one or adds one that cannot be read.
func (s *simulation) write() {
	for range s.rand.IntN(3) {
		s.add(s.numFiles)
		s.numFiles++
	}
	switch n := s.rand.IntN(20); {
	case n < 2 && s.numFiles > 0:
		s.add(s.rand.IntN(s.numFiles))
	case n == 2 && len(s.visible) > 0:
		s.numBad++
		s.put(fmt.Sprintf("landing/bad%d.json", s.numBad), events(1_000_000)+`{"id":`+"\n")
	}
}

// act runs one process, and reports whether it was killed.
func (s *simulation) act() bool {
	kind := "new"
	spec := s.spec(s.layout)
	spec.OnBadFile = []model.OnBadFile{model.BadFileFail, model.BadFileLeave}[s.rand.IntN(2)]
	var j *job
	switch n := s.rand.IntN(20); {
	case n < 4 && len(s.dead) > 0:
		i := len(s.dead) - 1 - s.rand.IntN(len(s.dead))*s.rand.IntN(2) // mostly the last one
		kind, j = "resume", s.dead[i]
		s.dead = slices.Delete(s.dead, i, i+1)
	case n == 4:
		kind = "gc"
	case n < 7 && len(s.visible) > 0:
		kind, spec = "compact", s.compaction()
	case n == 7 && len(s.visible) > 0 && !s.flat:
		kind = "again"
		spec.OnBadFile = model.BadFileFail
		spec.Again = true
		spec.Where = "ts_day <= '2024-05-02'"
	}
	p := s.start(s.rand.Int64N(max(s.length[kind], 200) * 5 / 4))
	if s.rand.IntN(2) == 0 && kind != "gc" { // most operations are those of the plan, and the steps matter most
		p = s.start(math.MaxInt64)
		in := steps[s.rand.IntN(len(steps))]
		after := s.rand.Int64N(40)
		p.before = func(step commit.Step) {
			if step == in {
				p.killAfter(after)
			}
		}
	}
	step := "gc"
	if kind == "gc" {
		if err := p.collect(); !p.dead() {
			s.must(err)
		}
	} else {
		if j == nil {
			j = s.submit(spec)
		}
		p.run(j)
		step = s.after(kind, j)
	}
	s.Logf("%s, killed %v at %d in %s", kind, p.dead(), p.killAt, step)
	if !p.dead() {
		s.length[kind] = p.ops.Load()
		return false
	}
	s.length[kind] = max(s.length[kind], p.killAt*9/8)
	s.killedIn[step]++
	return true
}

// after keeps a job that has not ended, and returns its next step. A job that has ended must have succeeded, unless it
// was resumed after another one had taken over, or a coordinator would continue it as another job: it has met a bad
// file, or is a compaction of files that the recovery of a dead job has replaced.
func (s *simulation) after(kind string, j *job) string {
	switch {
	case j.ended:
		if j.err == nil || kind == "resume" {
			return "ended"
		}
		failed := model.JobStatus{State: model.JobFailed, Failure: model.AsFailure(j.err, model.ReasonInternal)}
		if _, continues := j.Spec.Next(failed); !continues {
			s.Fatalf("%s: got %v, want a failure after which the job continues", kind, j.err)
		}
		return "ended"
	case j.plan == nil:
		s.dead = append(s.dead, j)
		return "plan"
	}
	s.dead = append(s.dead, j)
	if next := (&commit.Publication{State: j.pub}).Next(); next != "" {
		return string(next)
	}
	return "tasks"
}

// check reads the mart: it must have whole files, each once, all that it had before, and as many as its list.
func (s *simulation) check() {
	s.Helper()
	ids := s.ids()
	for i, id := range ids {
		skipsRow := i%rowsInFile > 0 && id != ids[i-1]+1
		twice := i > 0 && id == ids[i-1]
		if id%rowsInFile != i%rowsInFile || skipsRow || twice || id >= s.numFiles*rowsInFile {
			s.Fatalf("the mart has a row twice, or a part of a file, at the id %d: %v", id, ids)
		}
	}
	for _, id := range s.visible {
		if _, found := slices.BinarySearch(ids, id); !found {
			s.Fatalf("the mart has lost the id %d: %v", id, ids)
		}
	}
	s.visible = ids
	if len(ids) == 0 {
		return
	}
	st, _, err := landing.StatusOf(s.Context(), s.start(-1).reader(), s.path("mart"), "")
	s.must(err)
	if st.FilesKnown*rowsInFile != int64(len(ids)) || st.Totals.Rows != int64(len(ids)) {
		s.Fatalf("the mart has %d rows, and its list %d files with %d rows", len(ids), st.FilesKnown, st.Totals.Rows)
	}
}
