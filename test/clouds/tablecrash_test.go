//sluice:part clouds

package clouds

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

func TestTablesInS3(t *testing.T) {
	server := s3test.Start(t)
	target, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	e := &emulator{
		Handler:    proxy,
		scheme:     storage.S3,
		makeBucket: func(_ context.Context, name string) error { return os.Mkdir(filepath.Join(server.Dir, name), 0o777) },
		spell:      func(bucket, key string) string { return "s3://" + bucket + "/" + key },
	}
	e.serve(t)
	e.testTables(t)
	for _, g := range []rights{polarisRights, s3TablesRights, getAndPut} {
		e.testKills(t, "iceberg", g)
		e.test(t, g.name+"/RefusedCommit", func(l *lake) { refusedCommit(l.newTable("iceberg", g)) })
		e.test(t, g.name+"/Resume", func(l *lake) { resumeTable(l.newTable("iceberg", g)) })
	}
	e.test(t, "ListElsewhere", func(l *lake) { listElsewhere(l.newTable("iceberg", s3TablesRights)) })
}

// testTables runs the tests of tables that all stores have.
func (e *emulator) testTables(t *testing.T) {
	e.test(t, "PlacedInParts", placedInParts)
	for _, format := range []string{"iceberg", "delta"} {
		e.testKills(t, format, folderRights)
		e.test(t, format+"/Resume", func(l *lake) { resumeTable(l.newTable(format, folderRights)) })
	}
	e.test(t, "GetAndPut/Notes", func(l *lake) { notes(l.newTable("iceberg", getAndPut)) })
}

// tableJob is a job on a table with the ids 1 and 11 in two files, or the job that creates a table.
type tableJob struct {
	name, before, after string
	arguments           func(*lakeTable) []string
}

var tableJobs = []tableJob{
	{"create", "", "2 3", func(t *lakeTable) []string { return t.appends(2, 3) }},
	{"append", "1 11", "1 2 3 11", func(t *lakeTable) []string { return t.appends(2, 3) }},
	{"compact", "1 11", "1 11", func(t *lakeTable) []string { return t.on("compact") }},
}

// prepare fills the table, and returns the arguments of the job.
func (j tableJob) prepare(t *lakeTable) []string {
	if j.before != "" {
		t.sluice(t.appends(1)...)
		t.sluice(t.appends(11)...)
	}
	return j.arguments(t)
}

// testKills is kills for each of tableJobs, with half as many kills for each.
func (e *emulator) testKills(t *testing.T, format string, g rights) {
	for i, j := range tableJobs {
		e.test(t, fmt.Sprintf("%s/Kills/%s/%s", g.name, format, j.name), func(l *lake) {
			table := l.newTable(format, g)
			var total atomic.Int64
			l.exits(0, func(_ http.ResponseWriter, r *http.Request) bool {
				if changes(r) {
					total.Add(1)
				}
				return true
			}, j.prepare(table)...)
			table.want(!g.noDelete, j.after)
			points := rand.New(rand.NewPCG(*seed, uint64(i+len(g.name)))).Perm(2 * int(total.Load()))
			if *numKills > 0 {
				points = points[:min(len(points), (*numKills+1)/2)]
			}
			for _, point := range points {
				at, performed := int64(point/2+1), point%2 == 1
				l.Run(fmt.Sprintf("%d-%v", at, performed), func(t *testing.T) {
					t.Parallel()
					j.killOnce(e.newLake(t).newTable(format, g), at, performed)
				})
			}
		})
	}
}

// killOnce requires the old or the new rows after a crash and gc, and the new ones after a repetition of the job.
func (j tableJob) killOnce(t *lakeTable, at int64, performed bool) {
	job := j.prepare(t)
	var n atomic.Int64
	t.hold(func(r *http.Request) bool { return changes(r) && n.Add(1) == at }, job...).stop(performed)
	gc := t.on("gc", "--older-than", "0")
	// A table that does not exist has no location in its catalog.
	unnamed := t.catalog != nil && len(t.files()) == 0
	if unnamed {
		gc[slices.Index(gc, "--catalog")-1] = t.cloud.spell(t.name, tableDir+"data")
	}
	if t.granted.list == 0 || !unnamed {
		if report := t.sluice(gc...); strings.Contains(report, "cannot list") != (t.granted.list != 0) {
			t.Errorf("want that gc states whether it can list:\n%s", report)
		}
	}
	t.want(t.granted.cleans(), j.before, j.after)
	t.sluice(job...)
	t.want(t.granted.cleans(), j.after)
}

// resumeTable kills two jobs. The first one has written files that no report names. The second one is about to commit,
// and loses a file.
func resumeTable(t *lakeTable) {
	resume := func() {
		records := strings.Join(t.keys(tableDir), " ")
		ids := regexp.MustCompile(`table-(\S+?)_[0-9a-f]{8}_plan`).FindAllStringSubmatch(records, -1)
		for _, id := range ids { // without deletes, jobs that have ended keep their records
			if !regexp.MustCompile(id[1] + `\S+_done`).MatchString(records) {
				t.sluice("resume", id[1], "--temp-dir", t.scratch)
			}
		}
	}
	t.sluice(t.appends(1)...)
	t.killAt(func(r *http.Request) bool { return changes(r) && names(r, "-manifest") }, false, t.appends(2, 3)...)
	resume()
	t.want(t.granted.cleans(), "1 2 3")
	if t.granted.list == http.StatusForbidden {
		return // the job could not distinguish a missing file from a missing right
	}
	t.killAt(func(r *http.Request) bool { return changes(r) && names(r, "_try-1") }, false, t.appends(4, 5)...)
	t.must(t.bucket.DeleteAll(t.Context(), slices.DeleteFunc(t.keys(tableDir), func(key string) bool {
		return !strings.Contains(key, "=4/")
	})))
	resume()
	t.want(t.granted.cleans(), "1 2 3 4 5")
}

// refusedCommit requires that a job which has failed stays so, although the catalog would accept its commit later.
func refusedCommit(t *lakeTable) {
	t.sluice(t.appends(1)...)
	t.catalog.OnCommits(func(func() icebergtest.Answer) icebergtest.Answer {
		return icebergtest.Refusal(http.StatusForbidden, "not today")
	})
	t.exits(2, nil, t.appends(2)...)
	t.want(!t.granted.noDelete, "1")
	t.rights = nil
	t.sluice(t.on("gc", "--older-than", "0")...)
	if t.granted.noDelete { // it is known that the tries have failed, so their manifests are not searched
		t.must(t.bucket.DeleteAll(t.Context(), slices.DeleteFunc(t.keys(tableDir+"metadata/"), func(key string) bool {
			_, named := t.files()[key]
			return named
		})))
	}
	t.want(true, "1")
}

// notes requires a note from each job whose cleaning is forbidden, and that gc catches up with more rights.
func notes(t *lakeTable) {
	for _, job := range [][]string{t.appends(1), t.appends(11), append(t.on("compact"), "-o", "json")} {
		if report := t.sluice(job...); !strings.Contains(report, "cleaning is forbidden") {
			t.Errorf("want a note about the cleaning:\n%s", report)
		}
	}
	t.limit(rights{noDelete: true})
	if report := t.sluice(t.on("gc")...); !strings.Contains(report, "cleaning is forbidden") {
		t.Errorf("want a note of gc about the cleaning:\n%s", report)
	}
	t.limit(folderRights)
	t.sluice(t.on("gc")...)
	t.want(true, "1 11")
}

func listElsewhere(t *lakeTable) {
	list := t.TempDir()
	for _, id := range []int{1, 2} { // the first job creates the table
		job := t.on("repartition", filepath.Dir(t.job("", id)[1]), "--new", "--settle", "0s", "--out")
		if report := t.exits(2, nil, job...); !strings.Contains(report, "--read-list") {
			t.Errorf("want a message that names --read-list:\n%s", report)
		}
		for i := 0; id == 1 && i < 2; i++ {
			t.sluice(append(job, "--read-list", list)...)
		}
		t.want(true, "1")
	}
}

// placedInParts writes files of one and of three parts in place. Complete and Withdraw must recognize them, because a
// coordinator of 0.4.0 calls both.
func placedInParts(l *lake) {
	const partBytes = 5 << 20
	for _, size := range []int{10, 2*partBytes + 10} {
		content := bytes.Repeat([]byte("0123456789"), size/10)
		up, err := l.bucket.Stage(l.Context(), "t/file", storage.StageOptions{PartBytes: partBytes,
			Buffers: storage.NewBuffers(4 * partBytes), PartsDir: "t/parts/"})
		l.must(err)
		_, err = up.Write(content)
		l.must(err)
		staged, err := up.Place(l.Context())
		l.must(err)
		got, _, err := l.bucket.Get(l.Context(), "t/file")
		if keys := l.keys(""); err != nil || !bytes.Equal(got, content) || len(keys) != 1 {
			l.Errorf("got %d bytes (%v) among %q, want only a file of %d", len(got), err, keys, size)
		}
		_, err = l.bucket.Complete(l.Context(), staged)
		l.must(err)
		l.must(l.bucket.Withdraw(l.Context(), staged))
		if keys := l.keys(""); len(keys) > 0 {
			l.Errorf("got %q, want no object", keys)
		}
	}
}
