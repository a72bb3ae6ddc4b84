//sluice:part e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// lake starts an S3 server with one bucket, and a proxy whose address is in the environment of the tested program. The
// server stores objects in a directory, so that the referee can read them.
func lake(t *testing.T) (dir string, proxy *s3test.Proxy) {
	t.Helper()
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	proxy = s3test.NewProxy(t, server.URL)
	useStore(t, proxy.URL)
	return filepath.Join(server.Dir, "lake"), proxy
}

// useStore lets the processes of a test send their requests for S3 to an endpoint.
func useStore(t *testing.T, endpoint string) {
	for name, value := range s3test.Variables(endpoint) {
		setenv(t, name, value)
	}
}

// noStore checks that the program refuses a bucket without a request: every address at which it could look for a store
// or for credentials is that of a server in this test, which reports any request.
func noStore(t *testing.T) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("the program sent a request for a bucket that it must refuse: %s %s", r.Method, r.URL)
		w.WriteHeader(http.StatusForbidden)
	}))
	t.Cleanup(server.Close)
	useStore(t, server.URL)
	host := strings.TrimPrefix(server.URL, "http://")
	setenv(t, "STORAGE_EMULATOR_HOST", host)
	setenv(t, "GCE_METADATA_HOST", host)
}

// upload writes the files of a dataset to the bucket.
func upload(t *testing.T, from, to string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

// TestEventJobOnS3 runs the event job with input and output in a bucket, while the store refuses every fiftieth
// request.
//
//sluice:part e2e race
func TestEventJobOnS3(t *testing.T) {
	t.Parallel()
	in := events(t, 100_000, 50)
	dir, proxy := lake(t)
	upload(t, in, filepath.Join(dir, "landing"))
	refused := proxy.Add(&s3test.Rule{Rate: 0.02, Action: s3test.Action{Status: 503, Code: "SlowDown"}})

	receipt := filepath.Join(t.TempDir(), "receipt.json")
	job := []string{"repartition", "s3://lake/landing", "--partition-by", "type", "--out", "s3://lake/mart", "--receipt",
		receipt}
	mustSluice(t, job...)
	r := readReceipt(t, receipt)
	if r.RowsOut != 100_000 || r.FilesIn != 50 {
		t.Errorf("%d rows out, %d files in", r.RowsOut, r.FilesIn)
	}
	if refused.Fired() == 0 {
		t.Error("no request was refused")
	}
	sameRows(t, in, filepath.Join(dir, "mart"), "type")
	if _, err := os.Stat(filepath.Join(dir, "mart", "_sluice")); err == nil {
		t.Error("control objects remain in the output")
	}

	again := sluice(t, job...)
	again.mustExit(t, 4)
	if !strings.Contains(again.stderr, "is not empty") {
		t.Errorf("the message does not report the conflict:\n%s", again)
	}
	mustSluice(t, "repartition", "s3://lake/landing", "-n", "8", "--out", "s3://lake/mart", "--mode", "overwrite",
		"--verify", "content")
	sameRows(t, in, filepath.Join(dir, "mart"))
}

// TestFilesOnS3AreReadWithFewRequests counts the requests for files that are too large to be fetched as a whole. Each
// request takes a round trip, so with one for every column a job would mostly wait.
func TestFilesOnS3AreReadWithFewRequests(t *testing.T) {
	t.Parallel()
	in := events(t, 100_000, 50)
	lake(t)
	mustSluice(t, "repartition", in, "-n", "8", "--out", "s3://lake/landing")
	for _, c := range []struct {
		args    []string
		perFile int64 // two requests for each end of the file, and those for its rows
		share   int64 // the largest share of the input that may be read, in percent
	}{
		{[]string{"--partition-by", "type"}, 5, 110},
		{[]string{"--partition-by", "type", "--execution", "staged"}, 6, 110}, // the plan samples three files
		{[]string{"--partition-by", "type", "--sort-within", "ts", "--where", "country = 'DE'"}, 5, 110},
		{[]string{"--partition-by", "type", "--select", "type,ts"}, 5, 50},
	} {
		j := newJob(t)
		r := j.mustRepartition(t, "s3://lake/landing", c.args...)
		most := c.perFile*r.FilesIn + 10
		if r.FilesIn != 8 || r.Store.Reads > most || r.Store.BytesRead > r.BytesIn*c.share/100 {
			t.Errorf("%v: %d requests for %d files, want %d; %d bytes of %d", c.args, r.Store.Reads, r.FilesIn, most,
				r.Store.BytesRead, r.BytesIn)
		}
	}
}

// TestUploadsThatExpired covers an upload that the store has removed before the files of the job are published. The
// publication is undone, and the files are written again.
func TestUploadsThatExpired(t *testing.T) {
	t.Parallel()
	in := smallData(t, 0, 10_000)
	for _, execution := range executions {
		dir, proxy := lake(t)
		expired := proxy.Add(&s3test.Rule{
			Ops: []storage.Op{storage.OpCompleteUpload}, Skip: 1, Times: 1,
			Action: s3test.Action{Status: 404, Code: "NoSuchUpload"},
		})
		receipt := filepath.Join(t.TempDir(), "receipt.json")
		mustSluice(t, "repartition", in, "--partition-by", "kind", "--out", "s3://lake/mart", "--verify", "content",
			"--execution", execution, "--receipt", receipt)
		if expired.Fired() == 0 {
			t.Errorf("%s: no upload expired", execution)
		}
		if r := readReceipt(t, receipt); r.RowsOut != 10_000 {
			t.Errorf("%s: %d rows out", execution, r.RowsOut)
		}
		sameRows(t, in, filepath.Join(dir, "mart"), "kind")
		if _, err := os.Stat(filepath.Join(dir, "mart", "_sluice")); err == nil {
			t.Errorf("%s: control objects remain in the output", execution)
		}
	}
}

// BenchmarkWritersPerTask writes 1,000 small files to a store that answers after 50 ms, with one writer and with eight.
// It measures the time until the files are staged, and until they are published.
func BenchmarkWritersPerTask(b *testing.B) {
	const files = 1000
	in := b.TempDir()
	if err := judge.Exec(b.Context(),
		fmt.Sprintf("COPY (SELECT i, i %% %d AS k FROM range(100000) t(i)) TO '%s'", files,
			filepath.Join(in, "1.parquet"))); err != nil {
		b.Fatal(err)
	}
	server := s3test.Start(b)
	server.Bucket(b, "lake")
	proxy := s3test.NewProxy(b, server.URL)
	proxy.Latency(50 * time.Millisecond)
	s3test.Env(b, proxy.URL)
	for _, writers := range []string{"1", "8"} {
		b.Run(writers, func(b *testing.B) {
			staged := time.Duration(0)
			for i := 0; b.Loop(); i++ {
				out := fmt.Sprintf("s3://lake/by-%s-%d", writers, i)
				begin := time.Now()
				proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Times: 1,
					Action: s3test.Action{Do: func() { staged += time.Since(begin) }}})
				mustSluice(b, "repartition", in, "--partition-by", "k", "--out", out, "--writers-per-task", writers)
			}
			b.ReportMetric(files*float64(b.N)/staged.Seconds(), "staged/s")
			b.ReportMetric(files*float64(b.N)/b.Elapsed().Seconds(), "published/s")
		})
	}
}

// BenchmarkInputOnS3 runs the event job on 200 files of 2 MB: in a store that answers after 30 ms, and on this machine.
func BenchmarkInputOnS3(b *testing.B) {
	server := s3test.Start(b)
	server.Bucket(b, "lake")
	proxy := s3test.NewProxy(b, server.URL)
	s3test.Env(b, proxy.URL)
	near := filepath.Join(b.TempDir(), "landing")
	mustSluice(b, "gen", "events", "--out", near, "--rows", "2000000", "--files", "200")
	const far = "s3://lake/landing"
	mustSluice(b, "repartition", near, "--no-shuffle", "--max-rows-per-file", "10000", "--out", far)
	proxy.Latency(30 * time.Millisecond)
	for name, in := range map[string]string{"far": far, "near": near} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				mustSluice(b, "repartition", in, "--partition-by", "type", "--out", filepath.Join(b.TempDir(), "mart"))
			}
		})
	}
}
