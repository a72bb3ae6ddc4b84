//sluice:part vulnerabilities

package vulnerabilities

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/sluice-engine/sluice/test/programs"
)

// govulncheck returns the report for a package pattern of the product. It fails if the code calls a vulnerable symbol.
func govulncheck(t *testing.T, d database, pattern string) (string, error) {
	cmd := exec.CommandContext(t.Context(), programs.Find(t, "govulncheck"), "-db", d.url, pattern)
	cmd.Dir = filepath.Join("..", "..")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestNoKnownVulnerabilityIsCalled(t *testing.T) {
	const notRun = "the check for vulnerabilities did not run"
	const advice = "VULNDB=DIR names a current copy of the database, or a clone of golang/vulndb"
	named := os.Getenv("GOVULNDB")
	d, err := open(t.Context(), cmp.Or(named, "https://vuln.go.dev"))
	if err != nil && named != "" {
		t.Fatalf("%s: %v\n%s", notRun, err, advice)
	}
	if err != nil {
		t.Skipf("%s, because it has no database: %v\n%s", notRun, err, advice)
	}
	date := d.newest.Format(time.DateOnly)
	t.Logf("the newest entry of the database is of %s", date)
	// An old database cannot show that the code is free of faults, but what it finds is a fault.
	report, err := govulncheck(t, d, "./...")
	if err != nil {
		t.Fatalf("govulncheck: %v\n%s", err, report)
	}
	if !d.isCurrent(time.Now()) {
		t.Skipf("%s: the newest entry of the database is of %s, more than 30 days ago.\n%s", notRun, date, advice)
	}
	t.Log(report)
}

// An advisory for a function that the package internal/version calls.
const advisory = `{"id": "GO-2000-0001", "affected": [{"package": {"name": "stdlib", "ecosystem": "Go"},
	"ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}]}],
	"ecosystem_specific": {"imports": [{"path": "regexp", "symbols": ["MustCompile"]}]}}],
	"database_specific": {"url": ""}}`

func TestEachKindOfDatabaseHasItsDate(t *testing.T) {
	const modified = "2026-08-21T12:00:00Z"
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"copy/index/db.json":               {Data: []byte(`{"modified": "` + modified + `"}`)},
		"copy/ID/GO-2000-0001.json":        {Data: []byte(advisory)},
		"empty/index/db.json":              {Data: []byte(`{"modified": "` + modified + `"}`)},
		"clone/data/osv/GO-2000-0001.json": {Data: []byte(advisory)},
	}); err != nil {
		t.Fatal(err)
	}
	clone := filepath.Join(dir, "clone")
	commit := exec.Command("sh", "-ec", "git init -q; git add .; git -c user.name=a -c user.email=a@example.com commit -qm a")
	commit.Dir = clone
	commit.Env = append(os.Environ(), "GIT_COMMITTER_DATE="+modified)
	if out, err := commit.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	server := httptest.NewServer(http.FileServer(http.Dir(dir)))
	defer server.Close()

	for _, location := range []string{server.URL, dir, filepath.Join(dir, "empty")} {
		if d, err := open(t.Context(), location); err == nil {
			t.Errorf("%s is no database, got %+v", location, d)
		}
	}
	var d database
	for _, location := range []string{server.URL + "/copy", filepath.Join(dir, "copy"), clone} {
		var err error
		if d, err = open(t.Context(), location); err != nil || d.newest.UTC().Format(time.RFC3339) != modified {
			t.Fatalf("%s: got %+v, %v; want %s", location, d, err, modified)
		}
	}
	if !d.isCurrent(d.newest.AddDate(0, 0, 29)) || d.isCurrent(d.newest.AddDate(0, 0, 31)) {
		t.Error("want a database to count for 30 days")
	}
	if report, err := govulncheck(t, d, "./internal/version"); err == nil || !strings.Contains(report, "GO-2000-0001") {
		t.Errorf("got %v, want the advisory of the clone:\n%s", err, report)
	}
}
