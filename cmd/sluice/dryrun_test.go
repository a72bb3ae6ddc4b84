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

func TestDryRunsAgreeWithJobs(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	compareDryRuns(t, 120)
}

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

// The outcomes that compareSingleFiles and compareMixedFiles must reach.
const (
	fileLostRows   = "files have lost some of their rows in place"
	ranSeveralJobs = "compactions have run several jobs"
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
	further := map[string]int{}            // they must not make up for a lack in counts
	outputs := min(jobs/jobsPerOutput, 60) // these jobs have fewer variants
	for i := range outputs {
		kind := drawnKinds[i%len(drawnKinds)]
		t.Run(fmt.Sprint("one-file-", i), func(t *testing.T) {
			site.newOutput(t, "directory", rand.New(rand.NewPCG(seed, uint64(i)))).compareSingleFiles(further)
		})
		t.Run(fmt.Sprint("several-jobs-", kind, "-", i), func(t *testing.T) {
			site.newOutput(t, kind, rand.New(rand.NewPCG(seed, uint64(i)))).compareMixedFiles(further)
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
	for _, outcome := range []string{fileLostRows, ranSeveralJobs} {
		t.Logf("%d %s", further[outcome], outcome)
		if want := outputs / 4; further[outcome] < want {
			t.Errorf("want at least %d", want)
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

// compareSingleFiles runs jobs that replace a file with the three rows of b.csv, of which two have the same id.
func (o *drawnOutput) compareSingleFiles(counts map[string]int) {
	const oldRows = 3
	for range 4 {
		o.write(o.own+"/one.csv", drawnInputs["b.csv"])
		o.write(o.own+"/one.parquet", o.site.parquet)
		line, file := drawFileJob(o.random)
		r := o.compare(line, counts)
		if r.State != model.JobSucceeded || r.Removed == nil {
			continue
		}
		if r.Removed.Rows.Value > 0 && r.Removed.Rewritten > 0 {
			counts[fileLostRows]++
		}
		if file == "$OWN/one.csv" { // its rows depend on the drawn options
			continue
		}
		lost := oldRows - r.Removed.Rewritten
		if strings.HasPrefix(line, "convert "+file+" --") {
			lost = oldRows - r.RowsOut
		}
		if r.Removed.Rows.Value != lost {
			o.Errorf("%s: %d rows are left of %d, and the receipt removes %+v", line, r.RowsOut, oldRows, *r.Removed)
		}
	}
}

// compareMixedFiles compacts files that one job cannot merge. Plain files get several schemas and sort orders, and some
// are damaged. A table has one schema, so only the orders of its partitions differ.
func (o *drawnOutput) compareMixedFiles(counts map[string]int) {
	for i, k := range []string{"a", "b", "c"} {
		if o.kind == "delta" || o.kind == "iceberg" {
			line := fmt.Sprintf("repartition $IN/a.parquet --out $OUT --mode append --partition-by k --where k = '%s'%s", k,
				drawOne(o.random, []string{"", " --sort-within id", " --sort-within v"}))
			o.compare(line, counts)
			o.compare(line, counts)
			continue
		}
		for n := range 2 + o.random.IntN(7) {
			o.check(o.put(fmt.Sprintf("p=%s/%d.parquet", k, n), drawOne(o.random, o.site.mixed)))
		}
		if i == 0 && o.random.IntN(3) == 0 {
			o.check(o.put("p=a/9.parquet", drawnInputs["damaged.parquet"]))
		}
	}
	line := "compact $OUT " + drawOne(o.random, drawnCompactions)
	r := o.compare(line, counts)
	if slices.ContainsFunc(r.AllNotes(), func(n model.Note) bool { return n.Code == model.CodeSeveralJobs }) {
		counts[ranSeveralJobs]++
	}
	if again := o.compare(line, counts); r.State == model.JobSucceeded && again.Nothing == "" {
		o.Errorf("%s: it has left %d files to the next command", line, again.FilesIn)
	}
}

var (
	isOfFeed      = regexp.MustCompile(`--(new|again|from-now)\b`).MatchString
	writesOneFile = regexp.MustCompile(`^convert|--single-file`).MatchString
)

// compare executes one command line in both ways, and returns the receipt.
func (o *drawnOutput) compare(line string, counts map[string]int) (receipt model.Receipt) {
	files, before := o.dataFiles(), o.state()
	link, _ := os.Readlink(o.dir + "/k=a")
	dry, _ := o.sluice(line + " --dry-run")
	if after := o.state(); !slices.Equal(before, after) {
		o.Errorf("%s: the dry run has changed\n%s\nto\n%s", line, before, after)
	}
	job, started := o.sluice(line)
	if job.code == exitFilesWait { // it has committed, and a dry run commits nothing
		job.code = exitDone
	}
	o.Logf("%s: exit code %d %s", line, job.code, refusalIn(job))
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
	case !receipt.Started.IsZero() && (dry.code == job.code || dry.code == 0) && shownByRows.MatchString(line+job.stderr):
		counts["rows"]++
	case dry.code != job.code || refusalIn(dry) != refusalIn(job):
		o.Errorf("%s: they disagree\ndry run: %d %s\nthe job: %d %s", line, dry.code, refusalIn(dry),
			job.code, refusalIn(job))
	case started:
		counts[o.kind+jobRefused]++
	}
	return receipt
}

// shownByRows matches a command line and its failure, if only the tasks of the job can find that.
var shownByRows = regexp.MustCompile(strings.Join([]string{
	`rows? for partitions that --replace-where does not select`,
	`: line \d+`,
	`has the value .* which does not fit`,
	`(?s)--delete-where .*the query's result lack column`, // deletes may lack it
}, "|"))

// besidesRefusal matches what may differ: a recommended command repeats the flags of the user, and a command with
// several jobs reports what it has published before a job is refused.
var besidesRefusal = regexp.MustCompile(` --dry-run|the new rows .* but the output was not compacted: |` +
	`\d+ files are merged .* has not succeeded: `)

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
		var merged int
		for _, p := range partitions {
			merged += p.Rewrite
			if gone != nil && receipt.Table == nil && goneFrom[p.Dir] < p.Rewrite {
				return fmt.Sprintf("the dry run merges %d files in %s, and the job %v", p.Rewrite, p.Dir, goneFrom)
			}
		}
		if withEmpty < merged || numGone > merged {
			return fmt.Sprintf("the dry run merges %d files; the job has removed %v", merged, goneFrom)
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
	case did.Rewritten > receipt.RowsOut:
		return fmt.Sprintf("the job has written %d rows, and its receipt has %+v", receipt.RowsOut, *did)
	case e.Nothing != "" && receipt.RowsOut > 0:
		return fmt.Sprintf("the dry run says %q, and the job has written rows", e.Nothing)
	}
	return ""
}
