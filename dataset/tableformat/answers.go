package tableformat

import (
	"sync"

	"github.com/sluice-engine/sluice/storage"
)

// answers are what the stores have answered during one search, so that no request is sent twice. Its methods may be
// called concurrently.
type answers struct {
	mu    sync.Mutex // guards known; not held during a request
	known map[question]answer
}

// question is a request for a sign in a directory of a bucket, or for its first names if sign is nil.
type question struct {
	dir  storage.URL
	sign *sign
}

type answer struct {
	names   []string // for a question without a sign
	found   bool     // the sign, or maxNames names
	refused bool     // this process may not list the directory, or its bucket does not exist
}

func (a *answers) get(q question) (answer, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	known, ok := a.known[q]
	return known, ok
}

func (a *answers) put(q question, known answer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.known == nil {
		a.known = map[question]answer{}
	}
	a.known[q] = known
}

// ofNames returns the answer for the names in a directory, if it is in a bucket and they were requested.
func (a *answers) ofNames(dir string) (answer, bool) {
	u, remote := remoteURL(dir)
	if !remote {
		return answer{}, false
	}
	return a.get(question{dir: u})
}

// ask returns the answer to a question. A file system without stores has empty directories.
func (f *finder) ask(dir storage.URL, s *sign) (a answer, err error) {
	q := question{dir, s}
	a, known := f.answers.get(q)
	stores, ok := f.fs.(Stores)
	if known || !ok {
		return a, nil
	}
	if s != nil {
		a.found, err = stores.HasName(f.ctx, dir, s.prefix, s.match)
	} else {
		a.found, err = stores.HasName(f.ctx, dir, "", func(name string) bool {
			a.names = append(a.names, name)
			return len(a.names) == maxNames
		})
	}
	if storage.IsKind(err, storage.Denied, storage.NotFound) {
		a, err = answer{refused: true}, nil
	}
	if err == nil {
		f.answers.put(q, a.reduced())
	}
	return a, err
}

// reduced returns the answer without the names that belong to no sign, because a search can cover many directories.
func (a answer) reduced() answer {
	names := a.names
	a.names = nil
	for _, name := range names {
		if isPart(name) {
			a.names = append(a.names, name)
		}
	}
	return a
}
