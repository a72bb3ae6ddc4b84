package confine

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
)

// ServerFile is the file by which the --data-dir of any coordinator is recognized.
const ServerFile = "server-id"

// rules are the limits of a model.Access with the links and files that exist at one time. Only the cache changes.
type rules struct {
	given model.Access
	// allow are the prefixes without links, and allowNames all names of their routes.
	allow, allowNames []string
	// secret, temp and history are all names of the routes of these places.
	secret, temp, history []string
	// kept are the names that no output may contain.
	kept []string
	// files are the paths of secret files by their identity, which hard links and other mounts have, too.
	files map[fileID]string
	// own is the cache of inOwn for directories, because a name that does not exist can cost a request to a server.
	own sync.Map
}

type fileID struct{ device, inode uint64 }

func idOf(info fs.FileInfo) fileID {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return fileID{uint64(st.Dev), st.Ino} //nolint:unconvert // 32 bits on macOS
	}
	return fileID{}
}

func newRules(a model.Access) *rules {
	r := &rules{given: a, files: map[fileID]string{}}
	for _, prefix := range a.Allow {
		hops := routeOf(prefix)
		r.allow, r.allowNames = append(r.allow, hops.end()), append(r.allowNames, hops...)
	}
	for _, place := range a.History {
		r.history = append(r.history, routeOf(place)...)
	}
	for _, dir := range a.Temp {
		r.temp = append(r.temp, routeOf(dir)...)
	}
	r.secret = slices.Clone(kernelDirs)
	r.kept = slices.Concat(r.history, r.temp, kernelDirs)
	for _, path := range slices.Concat(secretDirs, a.Secret) {
		r.addSecret(routeOf(path))
	}
	return r
}

// maxSecretFiles limits the names that are examined in one secret directory. Other files are protected by their paths.
const maxSecretFiles = 200

func (r *rules) addSecret(hops route) {
	info, err := os.Stat(hops.end())
	if err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return // such as /dev/null for a file with credentials
	}
	r.secret = append(r.secret, hops...)
	if err != nil {
		return
	}
	r.kept = append(r.kept, hops...)
	left := maxSecretFiles
	_ = filepath.WalkDir(hops.end(), func(path string, e fs.DirEntry, err error) error {
		left--
		switch {
		case err != nil:
			return nil //nolint:nilerr // jobs cannot read it either
		case left < 0:
			return fs.SkipAll
		case e.IsDir() && !r.isSecret(path):
			return fs.SkipDir
		case e.Type().IsRegular():
			if info, err := e.Info(); err == nil {
				r.files[idOf(info)] = path
			}
		}
		return nil
	})
}

// allows reports whether --allow includes a name without links.
func (r *rules) allows(name string) bool { return len(r.allow) == 0 || inAny(r.allow, name) }

// isSecret reports whether a name is in a secret place. A history in a secret directory is not secret.
func (r *rules) isSecret(name string) bool {
	return slices.ContainsFunc(r.secret, func(secret string) bool {
		return within(secret, name) && !slices.ContainsFunc(r.history, func(history string) bool {
			return history != secret && within(secret, history) && within(history, name)
		})
	})
}

// isSecretFile reports whether a file is a secret one under any name.
func (r *rules) isSecretFile(info fs.FileInfo) bool {
	path, ok := r.files[idOf(info)]
	if !ok {
		return false
	}
	now, err := os.Stat(path) // the number of a removed file is used again
	return err == nil && os.SameFile(now, info)
}

// isOwn reports whether a directory is the --data-dir or a run directory of a process. It need not be a process that
// has reported its paths: a dead executor, or a coordinator that does not lead.
func isOwn(dir string) bool {
	if scratch.IsRun(dir) {
		return true
	}
	_, err := os.Lstat(filepath.Join(dir, ServerFile))
	if err == nil {
		_, err = os.Lstat(filepath.Join(dir, "journal"))
	}
	return err == nil
}

// inOwn reports whether a name without links is in a directory for which isOwn is true.
func (r *rules) inOwn(name string) bool {
	dir := filepath.Dir(name)
	switch {
	case dir == name, storage.IsURL(name):
		return false
	case isOwn(name):
		return true
	case slices.Contains(r.history, name):
		return false
	}
	own, known := r.own.Load(dir)
	if !known {
		own = r.inOwn(dir)
		r.own.Store(dir, own)
	}
	found, _ := own.(bool)
	return found
}

// The following methods return the reason why jobs may not do something with a path, or "" if they may.

// whyNotUse is for every use of a path.
func (r *rules) whyNotUse(hops route) string {
	switch {
	case weburl.Is(hops[0]):
		return "a cluster reads no http(s) URL"
	case r.inOwn(hops.end()):
		return whyOwn
	case slices.ContainsFunc(hops, r.isSecret):
		return whySecret
	}
	return ""
}

func (r *rules) whyNotRead(hops route) string {
	if why := r.whyNotUse(hops); why != "" {
		return why
	}
	readable := func(name string) bool { return r.allows(name) || inAny(r.history, name) }
	if !readable(hops.end()) {
		return r.whyOutside(hops)
	}
	if storage.IsURL(hops[0]) && !readable(hops[0]) {
		return r.whyOutside(hops)
	}
	return ""
}

// whyNotProbe is for the files that Sluice reads on its own: it looks for tables and for other jobs in the
// directories above a path, also above a prefix of --allow. Only a route that begins inside must end there.
func (r *rules) whyNotProbe(hops route) string {
	if hops.enters(r.allowNames) || hops.enters(r.history) {
		return r.whyNotRead(hops)
	}
	return r.whyNotUse(hops)
}

// whyNotWrite is for a single file or directory, whatever --allow includes.
func (r *rules) whyNotWrite(hops route) string {
	if hops.enters(r.history) {
		return whyHistory
	}
	return r.whyNotUse(hops)
}

// whyNotRemove is for a directory with its content, whatever --allow includes.
func (r *rules) whyNotRemove(hops route) string {
	if why := r.whyNotWrite(hops); why != "" {
		return why
	}
	for _, kept := range r.kept {
		if slices.ContainsFunc(hops, func(name string) bool { return within(name, kept) }) {
			return "it is or contains " + kept + ", which the cluster needs; choose an output that contains only data"
		}
	}
	return ""
}

func (r *rules) whyNotOutput(hops route) string {
	if why := r.whyNotRemove(hops); why != "" {
		return why
	}
	return r.whyNotRead(hops)
}

// sidePrefix begins the names of the directories in which files are staged next to an output.
const sidePrefix = "_sluice-"

// rowsPrefix begins the name of the directory in which a client stores the rows of a program for its job.
const rowsPrefix = sidePrefix + "rows-"

// mayChange reports whether a publication may change a name without links. If its output is a prefix of --allow, it
// stages files next to that prefix.
func (r *rules) mayChange(name string) bool {
	if r.allows(name) {
		return true
	}
	for ; name != filepath.Dir(name); name = filepath.Dir(name) {
		if strings.HasPrefix(filepath.Base(name), sidePrefix) && containsAny(filepath.Dir(name), r.allow) {
			return true
		}
	}
	return false
}
