// Package vulnerabilities checks with govulncheck that Sluice calls no code with a published advisory.
package vulnerabilities

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// maxAge is the age at which a database counts as none. Advisories are added on most working days, so an older
// database lacks some.
const maxAge = 30 * 24 * time.Hour

// database is Go's vulnerability database, or a copy.
type database struct {
	url    string    // for govulncheck
	newest time.Time // when an entry was last added or changed
}

// open reads the date of a database. location is a URL, a directory with a copy of its files, or a clone of the
// repository golang/vulndb.
func open(ctx context.Context, location string) (database, error) {
	if strings.HasPrefix(location, "http://") || strings.HasPrefix(location, "https://") {
		return openRemote(ctx, strings.TrimSuffix(location, "/"))
	}
	dir, err := filepath.Abs(strings.TrimPrefix(location, "file://"))
	if err != nil {
		return database{}, err
	}
	text, err := os.ReadFile(filepath.Join(dir, "index", "db.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return openClone(ctx, dir)
	}
	if err != nil {
		return database{}, err
	}
	if found, err := filepath.Glob(filepath.Join(dir, "ID", "GO-*.json")); err != nil || len(found) == 0 {
		return database{}, fmt.Errorf("%s has an index, but no entries in ID", dir)
	}
	var i index
	err = json.Unmarshal(text, &i)
	return database{"file://" + dir, i.Modified}, err
}

// index is the content of index/db.json.
type index struct{ Modified time.Time }

func openRemote(ctx context.Context, url string) (database, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/index/db.json", nil)
	if err != nil {
		return database{}, err
	}
	answer, err := (&http.Client{Timeout: time.Minute}).Do(request)
	if err != nil {
		return database{}, err
	}
	defer func() { _ = answer.Body.Close() }() // only read
	if answer.StatusCode != http.StatusOK {
		return database{}, fmt.Errorf("%s answers %s", request.URL, answer.Status)
	}
	var i index
	err = json.NewDecoder(answer.Body).Decode(&i)
	return database{url, i.Modified}, err
}

// openClone takes the date from the history, because the entries in the repository have none.
func openClone(ctx context.Context, dir string) (database, error) {
	entries := filepath.Join(dir, "data", "osv")
	if found, err := filepath.Glob(filepath.Join(entries, "GO-*.json")); err != nil || len(found) == 0 {
		return database{}, fmt.Errorf("%s has neither index/db.json nor entries in data/osv", dir)
	}
	out, err := exec.CommandContext(ctx, "git", "-C", entries, "log", "-1", "--format=%cI", "--", ".").Output()
	if err != nil {
		return database{}, fmt.Errorf("%s has no history of git, which has the dates of its entries: %w", dir, err)
	}
	newest, err := time.Parse(time.RFC3339, strings.TrimSpace(string(out)))
	return database{"file://" + entries, newest}, err
}

func (d database) isCurrent(now time.Time) bool { return now.Sub(d.newest) <= maxAge }
