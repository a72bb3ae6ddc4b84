package main

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

var feedOutputs = flag.String("outputs", "directory,delta,iceberg", "the outputs of TestFeedsWithOptions")

// TestFeedsWithOptions checks the rule of TestFeeds for the options of real jobs, and for quiet days: the daily jobs
// give the rows of one job over all files, which are those that the generator computes.
//
// A job may be refused only for a column that is quiet today, or has been on all earlier days. The test then does what
// a user would: it adds --widen, waits for the next file, or states the type of the column.
func TestFeedsWithOptions(t *testing.T) {
	testpart.Only(t, "slow")
	for output := range strings.SplitSeq(*feedOutputs, ",") {
		counts, n := map[string]int{}, *numFeeds
		if output != "directory" { // the planning of the rows is the same, and the jobs take longer
			n = (n + 4) / 5
		}
		for i := range uint64(n) {
			seed := *firstFeed + i
			t.Run(fmt.Sprintf("%s seed %d", output, seed), func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, 2))
				f := newQuietFeed(random)
				r := &quietRun{feedRun: &feedRun{T: t, feed: f.feed, rand: random, counts: counts, earlier: feedRows{}},
					quietFeed: f, output: output, collects: random.IntN(2) == 0}
				defer func() {
					if t.Failed() {
						t.Logf("to repeat: go test ./cmd/sluice -run TestFeedsWithOptions -outputs %s -feeds 1 -seed %d\n%s%s",
							output, seed, f.feed, strings.Join(r.script, "\n"))
					}
				}()
				for t.Chdir(t.TempDir()); !r.loadDays(); t.Chdir(t.TempDir()) {
					r.record("# the feed begins again, in an empty directory")
					counts["new beginnings"]++
				}
				r.compareWithOneJob()
			})
		}
		t.Logf("%d feeds to %s: %v", n, output, counts)
	}
}

// quietRun runs the jobs of a quietFeed.
type quietRun struct {
	*feedRun
	quietFeed *quietFeed
	output    string
	collects  bool // with --new
	// loaded are the files of the jobs that have succeeded since the output exists, and today those of the next job.
	loaded, today []*feedFile
}

const feedCatalog = "sqlite:///catalog.db"

// to returns the options for an output with a name.
func (r *quietRun) to(name string) []string {
	switch r.output {
	case "delta":
		return []string{"--out", name, "--format", "delta"}
	case "iceberg":
		return []string{"--out-table", "db." + name, "--catalog", feedCatalog}
	}
	return []string{"--out", name}
}

// rowsOf returns the rows of an output. A table is first copied to plain files.
func (r *quietRun) rowsOf(name string) feedRows {
	switch {
	case r.output != "directory" && !r.exists(name):
		return nil
	case r.output == "delta":
		r.succeed([]string{"repartition", name, "--out", name + "-files"})
	case r.output == "iceberg":
		r.succeed([]string{"repartition", "table:db." + name, "--catalog", feedCatalog, "--out", name + "-files"})
	default:
		return r.rows(name)
	}
	return r.rows(name + "-files")
}

// exists reports whether a job has created the directory of a table.
func (r *quietRun) exists(name string) (found bool) {
	r.must(filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		found = found || filepath.Base(path) == name
		return err
	}))
	return found
}

// loadDays runs a job for each file. It returns false if the first job needs the type of one more column.
func (r *quietRun) loadDays() bool {
	r.loaded, r.today = nil, nil
	r.must(os.MkdirAll("landing", 0o777))
	for _, file := range r.files {
		r.today = append(r.today, file)
		if !r.loadToday() {
			return false
		}
	}
	r.files = r.files[:len(r.files)-len(r.today)] // the last ones may still wait
	return true
}

// loadToday repeats the job of a day until it succeeds, or has to wait for the next file. The result is loadDays'.
func (r *quietRun) loadToday() bool {
	args := []string{"repartition"}
	for _, file := range r.today {
		if !r.collects {
			args = append(args, r.put("sent", file))
		} else if file == r.today[len(r.today)-1] {
			r.put("landing", file)
			args = append(args, "landing", "--new", "--settle", "0")
		}
	}
	if !r.collects && !r.quietFeed.upserts {
		args = append(args, "--mode", "append")
	}
	var advised [][]string
	for {
		why := r.job(slices.Concat(args, r.to("mart"), r.quietFeed.options(), slices.Concat(advised...)))
		if why == "" {
			earlier := r.loaded
			if r.wrote || len(r.loaded) > 0 || r.collects || !r.quietFeed.upserts { // other jobs create no output
				r.loaded = append(r.loaded, r.today...)
			}
			r.today = nil
			return !r.followNotes(earlier)
		}
		r.counts["refusals"]++
		switch column := r.quietColumnIn(why); {
		case strings.Contains(why, "--widen") && r.output == "directory":
			advised = r.follow(advised, why)
		case isUnknownName.MatchString(why):
			r.counts["postponed files"]++
			return true
		case confirmsText.MatchString(why):
			r.stateType(strings.Replace(confirmsText.FindStringSubmatch(why)[1], "age", "user", 1), why)
			return false
		case strings.Contains(why, "an upsert replaces whole rows"):
			advised = r.follow(advised, why)
		default:
			r.stateType(column, why)
			return false
		}
	}
}

// isUnknownName matches the refusals of a column or field that neither the input nor the output has.
var isUnknownName = regexp.MustCompile(`has no (column|field) "|is not a struct`)

// confirmsText matches the advice for a lacked column that is text only because its days have been quiet.
var confirmsText = regexp.MustCompile(`null there with .*--type (?:my_)?(price|quantity|seen|paid|age)=string`)

// quietColumnIn returns the column that makes a refusal true.
func (r *quietRun) quietColumnIn(why string) string {
	f := r.quietFeed
	for _, column := range slices.Sorted(maps.Keys(f.quiet)) {
		quietToday := slices.ContainsFunc(r.today, func(file *feedFile) bool { return f.isQuiet(column, file) })
		isTrue := len(r.loaded) > 0 && f.isQuiet(column, r.storedDays(column)...) // the output's type was a guess
		switch {
		case isUnknownName.MatchString(why):
			// A table does not record the columns that its jobs have read without writing them.
			isTrue = quietToday && (f.isQuiet(column, r.loaded...) || (r.output != "directory" && !f.writes(column)))
		case strings.Contains(why, "an upsert replaces whole rows"):
			isTrue = quietToday
		}
		if isTrue && r.names(why, column) {
			return column
		}
	}
	r.Fatalf("no quiet day explains the refusal: %s", why)
	return ""
}

// storedDays returns the loaded files from which a column has its type. In a table that is the first one with it.
func (r *quietRun) storedDays(column string) []*feedFile {
	has := func(file *feedFile) bool { return !slices.Contains(r.quietFeed.lacked[column], file) }
	if i := slices.IndexFunc(r.loaded, has); i >= 0 && r.output != "directory" {
		return r.loaded[:i+1]
	}
	return r.loaded
}

// names reports whether a message names a column or one of its fields, before or after --select.
func (r *quietRun) names(message, column string) bool {
	if column == "user" {
		column = "user|age|name"
	}
	return regexp.MustCompile(`("|: |column )(my_)?(` + column + `)\b`).MatchString(message)
}

// stateType gives all jobs the type of a column.
func (r *quietRun) stateType(column, why string) {
	if slices.Contains(r.quietFeed.types, column) {
		r.Fatalf("the type of %s is stated, and does not help: %s", column, why)
	}
	r.quietFeed.types = append(r.quietFeed.types, column)
}

// followNotes states the types of the columns that stay text according to the last job, and reports whether there are
// any. earlier are the files of the jobs before it.
func (r *quietRun) followNotes(earlier []*feedFile) (stated bool) {
	f := r.quietFeed
	for _, k := range slices.Concat(quietKinds, markKinds) {
		isNamed := func(note string) bool {
			isFinal := strings.Contains(note, "which a table keeps") ||
				(strings.Contains(note, "is kept as it is") && (r.output != "directory" || f.where.column == k.name))
			return isFinal && r.names(note, k.name)
		}
		if k.typ == "string" || k.name == f.mark {
			continue
		}
		// "" is an empty text unless a value shows another type, so a feed that begins with it has to state the type.
		showedNoType := len(r.loaded) > 0 && f.isQuiet(k.name, r.loaded...)
		if f.null == quotedEmpty && showedNoType && !slices.Contains(f.types, k.name) {
			f.types, stated = append(f.types, k.name), true
		}
		i := slices.IndexFunc(r.notes, isNamed)
		if i < 0 || stated {
			continue
		}
		if r.output == "directory" && !f.isQuiet(k.name, earlier...) {
			r.Fatalf("a column is text, although an earlier day has shown its type: %s", r.notes[i])
		}
		r.stateType(k.name, r.notes[i])
		stated = true
	}
	return stated
}

func (r *quietRun) compareWithOneJob() {
	for _, file := range r.files {
		r.put("all", file)
	}
	args := slices.Concat([]string{"repartition", "all"}, r.to("whole"), r.quietFeed.options())
	if why := r.job(args); why != "" {
		r.Fatalf("one job refuses the files: %s", why)
	}
	want := r.quietFeed.wanted()
	for _, name := range []string{"whole", "mart"} {
		if got := r.rowsOf(name); !maps.EqualFunc(got, want, maps.Equal) {
			r.Errorf("%s:\ngot  %v\nwant %v", name, got, want)
		}
	}
}
