//sluice:part versions

package released

// The tests in this file let the last release write the samples that the unit tests of cmd/sluice and node open and
// continue. After a release, set Last and store its samples next to the earlier ones:
//
//	cd test && go test ./released -rewrite
//
// Without the flag the samples are discarded, which shows that they can still be made. A stored sample is never
// replaced. Inputs and tables are in the bucket lake of a server on loopback, so their paths are the same everywhere.

import (
	"encoding/binary"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fsouza/fake-gcs-server/fakestorage"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

const (
	commandSamples = "cmd/sluice/testdata/released"
	nodeSamples    = "node/testdata/released"
)

// deltaTable and icebergTable return the options that create a table or add rows to it.
func deltaTable(name string) []string {
	return []string{"--out", "s3://lake/" + name, "--format", "delta", "--assume-safe-writers"}
}

func icebergTable(name string) []string {
	return []string{"--out-table", "db." + name, "--catalog", "prod"}
}

// putFeed stores files whose values prove a decimal comma, and dates that begin with the day.
func (w *workshop) putFeed() {
	const header = "id;shop;day;price\n"
	w.put("landing/1.csv", header+"1;a;30/01/2026;1.234,50\n2;b;30/01/2026;2,25\n")
	w.put("landing/2.csv", header+"3;a;31/01/2026;3,75\n")
	w.put("monday.csv", header+"4;b;26/01/2026;4,50\n")
}

// readNew returns a job that reads the new files of the landing zone.
func readNew(out []string) []string {
	return slices.Concat([]string{"repartition", "s3://lake/landing", "--partition-by", "shop", "--new"}, out)
}

// fill reads the landing zone, and appends monday.csv with the key monday.
func (w *workshop) fill(out []string) {
	w.run(readNew(out)...)
	w.run(slices.Concat([]string{"repartition", "s3://lake/monday.csv", "--partition-by", "shop", "--mode", "append",
		"--key", "monday"}, out)...)
}

func TestWriteSampleOfADataset(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	w.fill([]string{"--out", "s3://lake/mart"})
	w.store(commandSamples, "dataset")
}

// TestWriteSampleOfDirectories writes two datasets on a disk, where descriptions are hidden files. The second one has
// lost all its rows, so an empty file keeps its columns.
func TestWriteSampleOfDirectories(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	for _, name := range []string{"mart", "emptied"} {
		w.run("repartition", "s3://lake/landing", "--partition-by", "shop", "--mode", "append", "--key", "first",
			"--out", filepath.Join(w.dir, "disk", name))
	}
	w.run("delete", filepath.Join(w.dir, "disk", "emptied"), "--where", "id > 0")
	w.store(commandSamples, "directories")
}

func TestWriteSampleOfTables(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	w.fill(deltaTable("delta"))
	w.fill(icebergTable("iceberg"))
	w.keepMetadata("db.iceberg")
	w.store(commandSamples, "tables")
}

// TestWriteSampleOfKilledJobs kills jobs that read landing/3.csv into tables. The commit of each job has been sent: the
// tables named "lost" have not received it, and those named "committed" have executed it.
func TestWriteSampleOfKilledJobs(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	fates := []string{"lost", "committed"}
	for _, fate := range fates {
		w.run(readNew(deltaTable(fate))...)
		w.run(readNew(icebergTable(fate))...)
	}
	w.put("landing/3.csv", "id;shop;day;price\n5;a;13/02/2026;5,50\n")
	for _, fate := range fates {
		w.runKilled(readNew(deltaTable(fate)), func(kill func()) {
			action := s3test.Action{Do: kill, Reset: true}
			if fate == "committed" {
				action = s3test.Action{Then: kill}
			}
			w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpPut}, Key: fate + "/_delta_log/", Action: action})
		})
		w.proxy.Clear()
		w.runKilled(readNew(icebergTable(fate)), func(kill func()) {
			w.catalog.OnCommits(func(execute func() icebergtest.Answer) icebergtest.Answer {
				if fate == "committed" {
					execute()
				}
				kill()
				return icebergtest.Refusal(http.StatusGatewayTimeout, "no answer")
			})
		})
		w.keepMetadata("db." + fate)
	}
	w.store(commandSamples, "killed")
}

// TestWriteSampleOfChanges deletes all rows of the shop b, which came from the landing zone and from the key monday.
func TestWriteSampleOfChanges(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	w.fill([]string{"--out", "s3://lake/mart"})
	w.run("delete", "s3://lake/mart", "--where", "shop = 'b'")
	w.store(commandSamples, "changes")
}

// TestWriteSampleOfKeptOptions reads two files with different forms of dates. Reading them again takes two jobs, and
// the command is killed when the second one opens a file.
func TestWriteSampleOfKeptOptions(t *testing.T) {
	w := newWorkshop(t)
	job := readNew([]string{"--out", "s3://lake/mart"})
	w.put("landing/1.csv", "id,shop,day,price\n1,a,30/01/2026,1234.5\n")
	w.run(append(job, "--date-format", "d/M/yyyy")...)
	w.put("landing/2.csv", "id,shop,day,price\n7,a,03/02/2026,2500.0\n")
	w.run(append(job, "--date-format", "M/d/yyyy")...)
	w.runKilled(append(job, "--again", "--keep-options", "--where", "shop = 'a'"), func(kill func()) {
		w.proxy.Add(&s3test.Rule{Key: "landing/", Action: s3test.Action{Do: func() {
			if files, err := filepath.Glob(w.bucket + "/mart/shop=a/*.parquet"); err == nil && len(files) == 1 {
				kill()
			}
		}}})
	})
	w.store(commandSamples, "options")
}

// TestWriteSampleOfKilledExpiries kills two expiries before they remove the replaced files. The Iceberg table has lost
// its old snapshot by then, and the Delta table has the mark of an earlier expiry.
func TestWriteSampleOfKilledExpiries(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	overwrite := func(out []string, options ...string) {
		w.run(slices.Concat([]string{"repartition", "--partition-by", "shop", "--mode", "overwrite"}, options, out)...)
	}
	overwrite(icebergTable("iceberg"), "s3://lake/monday.csv")
	overwrite(icebergTable("iceberg"), "s3://lake/landing")
	w.runKilled([]string{"compact", "db.iceberg", "--catalog", "prod", "--expire-snapshots", "0s"}, func(kill func()) {
		w.catalog.OnCommits(func(execute func() icebergtest.Answer) icebergtest.Answer {
			defer kill()
			return execute()
		})
	})
	w.keepMetadata("db.iceberg")

	w.put("many.csv", "id;shop;day;price\n"+strings.Repeat("9;a;30/01/2026;1.234,50\n", 40))
	overwrite(deltaTable("delta"), "s3://lake/many.csv", "--max-rows-per-file", "1")
	first, _, err := w.lake.Get(t.Context(), "delta/_delta_log/00000000000000000000.json")
	w.check(err)
	w.put("delta/_delta_log/00000000000000000001.json",
		strings.Replace(regexp.MustCompile(`\{"metaData".*\n`).FindString(string(first)), `"configuration":{}`,
			`"configuration":{"delta.deletedFileRetentionDuration":"interval 0 seconds"}`, 1))
	expire := []string{"compact", "s3://lake/delta", "--assume-safe-writers", "--expire-snapshots", "0s"}
	overwrite(deltaTable("delta"), "s3://lake/monday.csv")
	w.run(expire...)
	overwrite(deltaTable("delta"), "s3://lake/landing")
	w.runKilled(expire, func(kill func()) {
		w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpDelete, storage.OpDeleteMany},
			Action: s3test.Action{Do: kill, Reset: true}})
	})
	w.store(commandSamples, "expiries")
}

// TestWriteSampleOfAFedQuery stores a read list that has the columns of its files.
func TestWriteSampleOfAFedQuery(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	w.run("query", "select * from sales", "--input", "sales=s3://lake/landing", "--new", "--partition-by", "shop",
		"--out", "s3://lake/mart", "--duckdb", duckdbtest.Program(t).Path)
	w.store(commandSamples, "query")
}

// appendTo returns a job that has no key, so that it would double its rows if it were committed twice.
func appendTo(out ...string) []string {
	return slices.Concat([]string{"repartition", "s3://lake/landing", "--partition-by", "shop", "--mode", "append"}, out)
}

// TestWriteSampleOfAnInterruptedJob kills a job of one process after one of its two files has got its name.
func TestWriteSampleOfAnInterruptedJob(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	temp := w.neutralDir()
	w.runKilled(appendTo("--out", "s3://lake/mart", "--temp-dir", temp), func(kill func()) {
		w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Key: "shop=a",
			Action: s3test.Action{Hang: true}})
		w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Action: s3test.Action{Then: kill}})
	})
	w.check(os.CopyFS(filepath.Join(w.dir, "disk", "temp"), os.DirFS(temp)))
	w.store(commandSamples, "interrupted")
}

// TestWriteSampleOfUnfinishedJobs kills a cluster with a schedule, and with a job in each phase.
func TestWriteSampleOfUnfinishedJobs(t *testing.T) {
	w := newWorkshop(t)
	w.putFeed()
	address, data, processes := w.startCluster()
	submit := func(job ...string) { w.start(append(job, "--coordinator", address)...) }
	submit(append(readNew([]string{"--out", "s3://lake/schedule"}), "--every", "1s")...)
	w.await("succeeded", "get", "jobs", "--coordinator", address)
	for _, phase := range []struct {
		out     []string
		op      storage.Op
		stopsAt string
	}{
		{[]string{"--out", "s3://lake/writing"}, storage.OpCreateUpload, "writing/shop=b"},
		{[]string{"--out", "s3://lake/renaming"}, storage.OpCompleteUpload, "renaming/shop=b"},
		{[]string{"--out", "s3://lake/committing"}, storage.OpPut, "committing/_sluice/commit-"},
		{[]string{"--out", "s3://lake/finishing"}, storage.OpPut, "finishing/_SUCCESS"},
		{deltaTable("delta"), storage.OpPut, "delta/_delta_log/"},
	} {
		reached := make(chan struct{})
		w.proxy.Add(&s3test.Rule{Ops: []storage.Op{phase.op}, Key: phase.stopsAt,
			Action: s3test.Action{Do: sync.OnceFunc(func() { close(reached) }), Hang: true}})
		submit(appendTo(phase.out...)...)
		select {
		case <-reached:
		case <-processes[0].ended:
			t.Fatalf("no request for %s\n%s", phase.stopsAt, &processes[0].output)
		}
	}
	for _, p := range processes {
		p.kill()
	}
	w.check(os.CopyFS(filepath.Join(w.dir, "disk", "coordinator"), os.DirFS(data)))
	w.store(commandSamples, "unfinished")
}

// startCluster starts a coordinator with its data directory, and an executor.
func (w *workshop) startCluster() (address, data string, processes []*process) {
	address, data = loopback.Address(w.t), w.t.TempDir()
	coordinator := w.start("coordinator", "--listen", address, "--data-dir", data)
	w.await("", "health", address)
	executor := w.start("executor", "--coordinator", address, "--id", "executor-1", "--temp-dir", w.neutralDir(),
		"--threads", "4", "--memory-limit", "1GiB")
	w.await(`"alive"`, "get", "executors", "--coordinator", address, "-o", "json")
	return address, data, []*process{coordinator, executor}
}

// TestWriteSampleOfAJournal runs jobs with each kind of plan.
func TestWriteSampleOfAJournal(t *testing.T) {
	w := newWorkshop(t)
	w.serveGoogle()
	w.putFeed()
	w.put("numbers.avro", avroNumbers(3))
	w.put("wide.csv", wideRows())
	w.put("long.csv", longRows())

	address, data, processes := w.startCluster()
	for _, job := range []string{
		"--name rescue s3://lake/landing --out s3://lake/rescued --no-shuffle --on-bad-record rescue",
		"--name slices s3://lake/wide.csv --out s3://lake/sliced --partition-by k --target-file-size 64KiB",
		"--name avro s3://lake/numbers.avro --out s3://lake/numbers --no-shuffle",
		"--name clouds s3://lake/monday.csv --out gs://lake/mart --no-shuffle",
		"--name tables s3://lake/landing --out-table db.events --catalog prod --partition-by shop --new",
		"--name timeout s3://lake/monday.csv --out s3://lake/limited --no-shuffle --timeout 1h",
		"--name unique s3://lake/landing --out s3://lake/unique --unique-by shop",
		"--name cells s3://lake/landing --out s3://lake/cells --format csv --csv-out-delimiter ; --sort-within price",
		"--name bands s3://lake/wide.csv --out s3://lake/banded --by k -n 4000",
		"--name passes s3://lake/long.csv --out s3://lake/passes --by id -n 16 --max-scratch 512KiB",
		"--name packed --out s3://lake/packed -n 1 " + w.filesWithLongPaths(),
	} {
		w.run(append([]string{"repartition", "--coordinator", address}, strings.Fields(job)...)...)
	}
	processes[0].kill() // a coordinator that ends in order may replace its entries by a snapshot
	w.check(os.CopyFS(filepath.Join(w.dir, "coordinator"), os.DirFS(data)))
	w.bucket = "" // the journal is opened without the data of its jobs
	w.store(nodeSamples, "coordinator")
}

// neutralDir returns a directory whose name is not specific to a machine, for paths that a journal records.
func (w *workshop) neutralDir() string {
	dir, err := os.MkdirTemp("/tmp", "lake")
	w.check(err)
	w.t.Cleanup(func() { w.check(os.RemoveAll(dir)) })
	return dir
}

// filesWithLongPaths returns a directory with 6,000 files of one row. Their list exceeds 16 MiB, so the plan is packed.
func (w *workshop) filesWithLongPaths() string {
	top := w.neutralDir()
	dir := top + strings.Repeat("/"+strings.Repeat("d", 250), 14)
	w.check(os.MkdirAll(dir, 0o777))
	for i := range 6000 {
		w.check(os.WriteFile(fmt.Sprintf("%s/%d.json", dir, i), []byte(`{"id":1}`+"\n"), 0o666))
	}
	return top
}

// serveGoogle starts an emulator of Google Cloud Storage with the bucket lake.
func (w *workshop) serveGoogle() {
	const publicHost = "storage.test" // marks requests to the XML API; it is never resolved
	emulator, err := fakestorage.NewServerWithOptions(fakestorage.Options{NoListener: true, PublicHost: publicHost})
	w.check(err)
	w.t.Cleanup(emulator.Stop)
	emulator.CreateBucketWithOpts(fakestorage.CreateBucketOpts{Name: "lake"})
	server := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.URL.Path, "/storage/v1/") {
			r.Host = publicHost
		}
		emulator.HTTPHandler().ServeHTTP(to, r)
	}))
	w.t.Cleanup(server.Close)
	host := strings.TrimPrefix(server.URL, "http://")
	w.env = append(w.env, "STORAGE_EMULATOR_HOST="+host, "GCE_METADATA_HOST="+host)
}

// avroNumbers returns an Avro file whose column id has the numbers from 0 to n-1.
func avroNumbers(n int) string {
	const marker = "0123456789abcdef"
	const schema = `{"type":"record","name":"row","fields":[{"name":"id","type":"long"}]}`
	long := func(n int) string { return string(binary.AppendVarint(nil, int64(n))) }
	text := func(s string) string { return long(len(s)) + s }
	var records string
	for id := range n {
		records += long(id)
	}
	return "Obj\x01" + long(1) + text("avro.schema") + text(schema) + long(0) + marker + long(n) + text(records) + marker
}

// wideRows returns 2,000 rows with 100 small values of k and a large one. They have so many columns that the small
// values share pages, while several tasks write the large one.
func wideRows() string {
	const columns = 100
	var b strings.Builder
	b.WriteString("k")
	for c := range columns {
		fmt.Fprintf(&b, ",c%d", c)
	}
	for row := range 2000 {
		fmt.Fprintf(&b, "\n%d", min(row, 100))
		for c := range columns {
			fmt.Fprintf(&b, ",%d", row*(c+1000))
		}
	}
	return b.String() + "\n"
}

// longRows returns 200,000 rows, whose map outputs have 1 MiB.
func longRows() string {
	var b strings.Builder
	b.WriteString("id,k\n")
	for row := range 200_000 {
		fmt.Fprintf(&b, "%d,%d\n", row*7919%1_000_003, row%16)
	}
	return b.String()
}
