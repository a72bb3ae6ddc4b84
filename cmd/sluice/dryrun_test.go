package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

func TestDryRunsAgreeWithJobs(t *testing.T) { compareDryRuns(t, 120) }

func TestDryRunsAgreeWithManyJobs(t *testing.T) {
	testpart.Only(t, "slow")
	counts := compareDryRuns(t, 2000)
	for _, flag := range drawnFlags() {
		if counts != nil && counts["--"+flag] == 0 {
			t.Errorf("no job with --%s was planned", flag)
		}
	}
}

func TestADryRunIncludesTheCompactionAfterNewFiles(t *testing.T) {
	s := newScene(t, "", "")
	s.write("zone/a.csv", "id,k\n1,a\n")
	const job = "repartition zone --out mart --partition-by k --new --settle 0 --compact"
	s.must(job + " --dry-run")
	s.must(job)
	s.write("mart/inner/_delta_log/00000000000000000000.json", "{}")
	s.write("mart/inner/f.parquet", "PAR1")
	if dry, r := s.try(job+" --dry-run"), s.try(job); dry.code != exitUsage || r.code != exitUsage {
		t.Errorf("the dry run ends with %+v, and the job with %+v; want two refusals", dry, r)
	}
}

func TestADryRunComparesFilesWithTheGivenSchema(t *testing.T) {
	s := newScene(t, "", "")
	s.write("in/a.csv", "id,k\n1,a\n")
	s.write("in/b.csv", "id\n2\n")
	s.write("wide.csv", "id,k,v\n3,c,x\n")
	s.must("convert in/a.csv schema.parquet")
	s.must("convert wide.csv wide.arrow")
	for input, want := range map[string]string{
		"in":         `b.csv: its header lacks "k"`,
		"wide.csv":   `its header names "v"`,
		"wide.arrow": `it has a column "v"`,
	} {
		r := s.try("repartition " + input + " --out mart -n 1 --schema schema.parquet --dry-run")
		if r.code == 0 || !strings.Contains(r.stderr, want) {
			t.Errorf("%s: %+v, want a refusal with %s", input, r, want)
		}
	}
	s.must("repartition in --out mart -n 1 --schema schema.parquet --merge-schema --dry-run")
}

const jobsPerOutput = 10

// The outcomes of which each kind of output needs its share. Otherwise the jobs could agree by all being refused.
const (
	jobSucceeded = "succeeded"
	jobRefused   = "refused by the planner"
	jobRemoved   = "removed files"
)

// compareDryRuns executes drawn jobs with --dry-run and without, and counts their outcomes and flags. The jobs of a
// subtest depend only on its name and on SLUICE_PROPERTY_SEED, so -run repeats a failure. The counts are nil then.
func compareDryRuns(t *testing.T, jobs int) map[string]int {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SLUICE_PROPERTY_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	site, counts := newDrawnSite(t), map[string]int{}
	for i := range jobs / jobsPerOutput {
		kind := drawnKinds[i%len(drawnKinds)]
		t.Run(fmt.Sprint(kind, "-", i), func(t *testing.T) {
			site.newOutput(t, kind, rand.New(rand.NewPCG(seed, uint64(i)))).compareJobs(counts)
		})
	}
	if counts["planned"] < jobs {
		return nil
	}
	for _, kind := range drawnKinds {
		for _, outcome := range []string{jobSucceeded, jobRefused, jobRemoved} {
			n, all := counts[kind+outcome], jobs/len(drawnKinds)
			t.Logf("%s: %d of %d %s", kind, n, all, outcome)
			if want := all/8 - 2; n < want { // few jobs vary more
				t.Errorf("want at least %d", want)
			}
		}
	}
	t.Logf("seed %d; further jobs that ended before a plan: %d; failures that only the rows show: %d", seed,
		counts["unplanned"], counts["rows"])
	return counts
}

// compareJobs runs the jobs of one output. Most outputs first get rows, and with them a key or a read list.
func (o *drawnOutput) compareJobs(counts map[string]int) {
	line := drawOne(o.random, []string{
		"repartition $IN/a.csv $IN/b.csv --out $OUT --max-rows-per-file 1",
		"repartition $IN/a.parquet $IN/b.parquet --out $OUT --max-rows-per-file 1 --mode append --key day1",
		"repartition $ZONE --out $OUT --new --settle 0",
		drawJob(o.random),
	})
	partitions, isFeed := drawOne(o.random, []string{"", "--partition-by k", "--partition-by k"}), isOfFeed(line)
	line = withFlags(line, partitions)
	for end := counts["planned"] + jobsPerOutput; counts["planned"] < end; {
		o.compare(line, counts)
		if counts["unplanned"] > 50+counts["planned"] {
			o.Fatal("most command lines are refused before a plan")
		}
		if o.dir != o.out { // unlike S3, the server stores no object below the name of another one
			_ = syscall.Unlink(o.dir)
		}
		// A read list accepts few other jobs, and few other outputs accept the jobs of a feed.
		wantsFeed := o.random.IntN(12) == 0 || (isFeed && o.random.IntN(2) == 0)
		for line = drawJob(o.random); isOfFeed(line) != wantsFeed; {
			line = drawJob(o.random)
		}
		if wantsFeed {
			line = withFlags(line, partitions)
		}
		switch o.random.IntN(7) {
		case 0:
			o.disturb()
		case 1, 2:
			o.deliver()
		}
	}
}

var (
	isOfFeed      = regexp.MustCompile(`--(new|again|from-now)\b`).MatchString
	writesOneFile = regexp.MustCompile(`^convert|--single-file`).MatchString
)

// compare executes one command line in both ways.
func (o *drawnOutput) compare(line string, counts map[string]int) {
	files, before := o.dataFiles(), o.state()
	link, _ := os.Readlink(o.dir + "/k=a")
	dry, _ := o.sluice(line + " --dry-run")
	if after := o.state(); !slices.Equal(before, after) {
		o.Errorf("%s: the dry run has changed\n%s\nto\n%s", line, before, after)
	}
	job, started := o.sluice(line)
	o.Logf("%s: exit code %d %s", line, job.code, refusalIn(job))
	var receipt model.Receipt
	if started {
		o.check(json.Unmarshal([]byte(job.stdout), &receipt))
		counts["planned"]++
		for _, flag := range flagsIn(line) {
			counts["--"+flag]++
		}
	} else {
		counts["unplanned"]++
	}
	switch {
	case dry.code == 0 && job.code == 0:
		counts[o.kind+jobSucceeded]++
		for version := range o.dataFiles() {
			delete(files, version)
		}
		if len(files) > 0 {
			counts[o.kind+jobRemoved]++
		}
		// Readers find several files behind a link that an overwrite counts as one, and a single file can be anywhere.
		if link != "" || writesOneFile(line) {
			files = nil
		}
		if problem := o.compareRemoval(dry.stdout, &receipt, files); problem != "" {
			o.Errorf("%s: %s", line, problem)
		}
	case !receipt.Started.IsZero() && (dry.code == job.code || dry.code == 0) && shownByRows.MatchString(job.stderr):
		counts["rows"]++
	case dry.code != job.code || refusalIn(dry) != refusalIn(job):
		o.Errorf("%s: they disagree\ndry run: %d %s\nthe job: %d %s", line, dry.code, refusalIn(dry),
			job.code, refusalIn(job))
	case started:
		counts[o.kind+jobRefused]++
	}
}

// shownByRows matches the failures that only the tasks of a job can find.
var shownByRows = regexp.MustCompile(strings.Join([]string{
	`rows? for partitions that --replace-where does not select`,
	`: line \d+`,
	`has the value .* which does not fit`,
}, "|"))

// besidesRefusal matches what may differ: a recommended command repeats the flags of the user, and a job with --compact
// has published its rows before the compaction is refused.
var besidesRefusal = regexp.MustCompile(` --dry-run|the new rows .* but the output was not compacted: `)

func refusalIn(r result) string {
	if r.code == 0 {
		return ""
	}
	return strings.TrimSpace(besidesRefusal.ReplaceAllString(r.stderr, ""))
}

// compareRemoval compares the output of a dry run with the receipt of the job, and with the files that are really gone.
// These are nil if only the receipt counts.
func (o *drawnOutput) compareRemoval(printed string, receipt *model.Receipt, gone map[string]string) (problem string) {
	goneFrom := map[string]int{}
	for _, file := range gone {
		goneFrom[path.Dir(file)]++
	}
	// The file that stands for an empty result counts only where a compaction reads it.
	withEmpty := len(gone)
	maps.DeleteFunc(gone, func(_, file string) bool { return commit.IsEmptyFile(file) })
	did, numGone := cmp.Or(receipt.Removed, &model.Removal{}), len(gone)
	if gone == nil {
		numGone, withEmpty = int(did.Files.Value), int(receipt.FilesGone)
	}
	if !strings.HasPrefix(printed, "{") {
		var partitions []layout.Compaction
		o.check(json.Unmarshal([]byte(printed), &partitions))
		var first, later int
		for _, p := range partitions {
			first, later = first+p.Rewrite, later+p.Later
			if gone != nil && receipt.Table == nil && goneFrom[p.Dir] < p.Rewrite {
				return fmt.Sprintf("the dry run merges %d files in %s, and the job %v", p.Rewrite, p.Dir, goneFrom)
			}
		}
		if withEmpty < first || numGone > first+later {
			return fmt.Sprintf("the dry run merges %d files, and %d later; the job has removed %v", first, later, goneFrom)
		}
		return ""
	}
	var e layout.Explanation // the plan of a query has the same name for what it removes
	o.check(json.Unmarshal([]byte(printed), &e))
	said := cmp.Or(e.Removed, &model.Removal{})
	fits := func(f model.Figure, n int64) bool {
		return n == f.Value || f.Kind == model.FigureEstimate || (f.Kind == model.FigureUpperBound && n < f.Value)
	}
	isExact := said.Files.Kind != model.FigureUpperBound
	switch {
	case !fits(said.Files, did.Files.Value), !fits(said.Rows, did.Rows.Value),
		isExact && !slices.Equal(said.Names, did.Names):
		return fmt.Sprintf("the dry run removes %+v, and the receipt has %+v", *said, *did)
	case !fits(said.Files, int64(numGone)):
		return fmt.Sprintf("the dry run removes %+v, and the job has removed %v", *said, goneFrom)
	case e.Nothing != "" && receipt.RowsOut > 0:
		return fmt.Sprintf("the dry run says %q, and the job has written rows", e.Nothing)
	}
	return ""
}
