package clouds

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
)

// lake is a new bucket of an emulator. Its dataset is mart.
type lake struct {
	*testing.T
	cloud  *emulator
	name   string
	bucket *storage.Bucket
	mart   string            // the URL, as users write it
	env    map[string]string // replaces variables of the program
	rights relay             // refuses requests of each process; may be nil
}

func (e *emulator) newLake(t *testing.T) *lake {
	l := &lake{T: t, cloud: e, name: "lake-" + strings.ToLower(rand.Text()), env: map[string]string{}}
	l.mart = e.spell(l.name, "mart")
	l.must(e.makeBucket(t.Context(), l.name))
	set := stores.New(stores.Options{Config: storage.Default()})
	t.Cleanup(func() { l.must(set.Close()) })
	var err error
	l.bucket, err = set.Output(t.Context(), storage.URL{Scheme: e.scheme, Bucket: l.name})
	l.must(err)
	return l
}

func (l *lake) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// relay decides about a request of the program. It returns false if the emulator must not get it. The request is read
// completely, and stays valid when the program has ended.
type relay func(w http.ResponseWriter, r *http.Request) bool

// run is a process of the program with its own relay.
type run struct {
	*process
	server *httptest.Server
}

// start starts the program. via may be nil.
func (l *lake) start(via relay, args ...string) *run {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the program was killed
		}
		// A context that can end keeps the proxy from watching the connection of the program.
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		r = r.Clone(ctx)
		r.Body = io.NopCloser(bytes.NewReader(body))
		passes := via == nil || via(w, r)
		if passes && (l.rights == nil || l.rights(w, r)) {
			l.cloud.ServeHTTP(w, r)
		}
	}))
	l.Cleanup(server.Close)
	cmd := exec.Command(os.Getenv("SLUICE_BIN"), args...)
	cmd.Dir = l.TempDir()
	cmd.Env = []string{"HOME=" + cmd.Dir, "TMPDIR=" + cmd.Dir}
	for _, env := range []map[string]string{variables(server.URL), l.env} {
		for name, value := range env {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	return &run{process: background(l.T, cmd), server: server}
}

// wait waits for the process and for its last requests, and returns its exit code.
func (r *run) wait() int {
	<-r.ended
	r.server.Close()
	return r.code
}

// exits runs the program, requires an exit code, and returns the output.
func (l *lake) exits(code int, via relay, args ...string) string {
	l.Helper()
	r := l.start(via, args...)
	if got := r.wait(); got != code {
		l.Fatalf("sluice %s: exit code %d, want %d:\n%s", strings.Join(args, " "), got, code, &r.output)
	}
	return r.output.String()
}

func (l *lake) sluice(args ...string) string {
	l.Helper()
	return l.exits(0, nil, args...)
}

// csvOf returns rows with some ids. Their partition is k, the last digit of the id.
func csvOf(ids ...int) []byte {
	text := []byte("id,k\n")
	for _, id := range ids {
		text = fmt.Appendf(text, "%d,%d\n", id, id%10)
	}
	return text
}

// job returns the arguments of a job that writes rows with some ids to the mart.
func (l *lake) job(mode string, ids ...int) []string {
	in := filepath.Join(l.TempDir(), "rows.csv")
	l.must(os.WriteFile(in, csvOf(ids...), 0o666))
	return []string{"repartition", in, "--partition-by", "k", "--out", l.mart, "--mode", mode}
}

func (l *lake) put(key string, content []byte) {
	l.Helper()
	_, err := l.bucket.PutAbsent(l.Context(), key, content, nil)
	l.must(err)
}

// keys returns the keys below a prefix.
func (l *lake) keys(prefix string) (keys []string) {
	l.Helper()
	objects, err := l.bucket.List(l.Context(), prefix)
	l.must(err)
	for _, o := range objects {
		keys = append(keys, o.Key)
	}
	return keys
}

// download copies the mart, and returns DuckDB's expression for its rows.
func (l *lake) download() string {
	l.Helper()
	dir := l.TempDir()
	for _, key := range l.keys("mart/") {
		content, _, err := l.bucket.Get(l.Context(), key)
		l.must(err)
		name := filepath.Join(dir, key)
		l.must(os.MkdirAll(filepath.Dir(name), 0o777))
		l.must(os.WriteFile(name, content, 0o666))
	}
	return fmt.Sprintf("read_parquet('%s/mart/**/*.parquet', hive_partitioning = true)", dir)
}

// query returns DuckDB's answer.
func (l *lake) query(sql string) string {
	l.Helper()
	duckdb := filepath.Join(filepath.Dir(os.Getenv("SLUICE_BIN")), "duckdb")
	out, err := exec.CommandContext(l.Context(), duckdb, "-init", os.DevNull, "-list", "-noheader", "-c", sql).Output()
	if err != nil {
		l.Fatalf("%s: %v, want an answer", sql, err)
	}
	return strings.TrimSpace(string(out))
}

// ids returns the ids in the mart, in order and separated by spaces.
func (l *lake) ids() string {
	l.Helper()
	return l.query("SELECT string_agg(id::VARCHAR, ' ' ORDER BY id) FROM " + l.download() + " WHERE k::INT = id % 10")
}

// want requires the ids of the mart, and that nothing of a job is left.
func (l *lake) want(ids string) {
	l.Helper()
	if got := l.ids(); got != ids {
		l.Fatalf("the mart has the ids %s, want %s", got, ids)
	}
	l.wantTidy()
}

func (l *lake) wantTidy() {
	l.Helper()
	uploads, err := l.bucket.ListUploads(l.Context(), "")
	l.must(err)
	left := slices.DeleteFunc(l.keys("mart/_sluice/"), func(key string) bool {
		name := strings.TrimPrefix(key, "mart/_sluice/")
		ofJob := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		return !slices.ContainsFunc([]string{"claim-", "publish-", "commit-", "finished-", "stage-", "probe-"}, ofJob)
	})
	if len(uploads)+len(left) > 0 {
		l.Fatalf("the uploads %v and the objects %q are left, want none", uploads, left)
	}
}

func (l *lake) gc() {
	l.Helper()
	l.sluice("gc", l.mart, "--older-than", "0")
}
