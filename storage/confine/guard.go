// Package confine keeps the jobs of a cluster away from its secrets, and within the paths of --allow.
//
// It has three parts. CheckJob refuses a job by the paths that it names. FS refuses each file that a job reaches in
// another way: below a directory, by a pattern, through a link, or by the content of a control file. Command makes the
// kernel refuse secrets to the commands of jobs.
package confine

import (
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Guard decides which paths jobs may use. nil permits all. Its methods may be called concurrently.
type Guard struct {
	isToken func(string) bool

	mu    sync.Mutex // held while rules is replaced
	rules atomic.Pointer[rules]
}

// New returns a guard. isToken reports whether a word is a token of the cluster; it may be nil.
func New(a model.Access, isToken func(string) bool) *Guard {
	g := &Guard{isToken: isToken}
	g.rules.Store(newRules(a))
	return g
}

// Access returns the limits, for other processes.
func (g *Guard) Access() model.Access { return g.rules.Load().given }

// Protect adds the secret paths and temporary directories of another process, which can be on a shared file system.
func (g *Guard) Protect(other model.Access) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if both, changed := g.Access().Protecting(other); changed {
		g.rules.Store(newRules(both))
	}
}

// refresh examines the paths of the limits again, because files and links are replaced while a process runs.
func (g *Guard) refresh() *rules {
	g.mu.Lock()
	defer g.mu.Unlock()
	r := newRules(g.Access())
	g.rules.Store(r)
	return r
}

// CheckJob returns a failure of ReasonUser if a job names a path that it may not use.
func (g *Guard) CheckJob(s model.JobSpec) error {
	if g == nil {
		return nil
	}
	if err := model.RefuseWebOnCluster(&s); err != nil {
		return err
	}
	r := g.refresh()
	_, err := s.WithPaths(func(key, path string) (string, error) {
		path, err := storage.Absolute(path)
		if err != nil {
			return "", err
		}
		switch key {
		case "base", "moved_from": // a job reads nothing at these
			return path, nil
		case "input", "inputs", "schema", "matching", "as_they_are":
			return path, refuse(path, r.whyNotRead(routeOf(path)))
		}
		return path, refuse(path, r.whyNotOutput(routeOf(path)))
	})
	if err != nil {
		return model.AsFailure(err, model.ReasonUser)
	}
	return nil
}

// CheckInput returns a failure of ReasonUser unless jobs may read an absolute path or a URL.
func (g *Guard) CheckInput(path string) error {
	if g == nil {
		return nil
	}
	return refuse(path, g.rules.Load().whyNotRead(routeOf(path)))
}

// CheckCatalog returns a failure of ReasonUser unless --allow includes an address of a catalog. Without --allow none is
// permitted, because jobs could make the coordinator send requests to any address.
func (g *Guard) CheckCatalog(uri string) error {
	if g == nil {
		return nil
	}
	address, _, _ := strings.Cut(uri, "?")
	decoded, err := url.PathUnescape(address)
	leaves := err != nil || slices.Contains(strings.Split(decoded, "/"), "..")
	if !leaves && inAny(g.Access().Allow, address) {
		return nil
	}
	return refuse(address, "no --allow of its coordinators names this catalog; give the name of a catalog that they "+
		"have in their configuration")
}

// CheckOutput returns a failure of ReasonUser unless jobs may write and remove files below an absolute path or a URL.
func (g *Guard) CheckOutput(path string) error {
	if g == nil {
		return nil
	}
	return refuse(path, g.rules.Load().whyNotOutput(routeOf(path)))
}

// Allows reports whether --allow includes an absolute path or a URL.
func (g *Guard) Allows(path string) bool {
	return g == nil || g.rules.Load().allows(routeOf(path).end())
}

// refusal is the error for a path that jobs may not use.
type refusal struct{ path, why string }

func (r *refusal) Error() string {
	return fmt.Sprintf("jobs on this cluster may not use %s: %s", r.path, r.why)
}

// Is makes code that can do without a directory treat a refusal like missing permissions.
func (r *refusal) Is(target error) bool { return target == fs.ErrPermission }

// refuse returns the failure for a path, or nil if there is no reason.
func refuse(path, why string) error {
	if why == "" {
		return nil
	}
	return model.Failf(model.ReasonUser, "%w", &refusal{path, why})
}

// The reasons of refusals.
const (
	whySecret  = "it belongs to the secrets of the cluster or of the system; choose paths that contain only data"
	whyOwn     = "it belongs to the --data-dir or the temporary files of a process; choose paths that contain only data"
	whyHistory = "it belongs to the history, which jobs only read; choose another output"
)

// whyOutside returns the reason for a path that --allow does not include.
func (r *rules) whyOutside(hops route) string {
	why := "its coordinators were started with --allow " + strings.Join(r.given.Allow, ", ")
	if strings.HasPrefix(filepath.Base(hops[0]), rowsPrefix) {
		return why + ", and these rows are stored next to the output: choose an output below one of the prefixes"
	}
	if len(hops) > 1 && !storage.IsURL(hops[0]) {
		return why + ", and a symbolic link leads to another place"
	}
	return why
}
