package node

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/confine"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// The files with the ids of a coordinator and its cluster in a data directory. Both are written once.
const (
	clusterFile = "cluster-id"
	serverFile  = confine.ServerFile
	// oldJournal is the journal of versions that had only one coordinator.
	oldJournal = "journal.db"
)

// minID is the least length of an id. A file with a shorter one is damaged.
const minID = 8

// identity contains the ids of a server and its cluster from a data directory. Neither changes once it is set.
type identity struct {
	fs     vfs.FS
	dir    string
	server string

	mu      sync.Mutex // guards cluster and its file
	cluster string     // "": none yet
	joined  chan struct{}
}

// openIdentity reads or makes the identity in a data directory.
func openIdentity(fsys vfs.FS, dir string) (*identity, error) {
	if dir == "" {
		return nil, model.Failf(model.ReasonUser, "--data-dir is empty: give a directory for the journal")
	}
	if err := vfs.MkdirAll(fsys, dir); err != nil {
		return nil, model.Failf(model.ReasonUser,
			"--data-dir %s: %w: give a directory that this user can write to, on a disk that survives a restart of the machine",
			dir, err)
	}
	if _, err := fsys.Stat(filepath.Join(dir, oldJournal)); err == nil {
		return nil, model.Failf(model.ReasonUser,
			"--data-dir %s contains a journal of an earlier version of sluice: finish its jobs with that version, or give another directory", dir)
	}
	i := &identity{fs: fsys, dir: dir, joined: make(chan struct{})}
	var err error
	if i.server, err = i.read(serverFile); err != nil {
		return nil, err
	}
	if i.server == "" {
		// The random suffix makes a server that has lost its disk a new one. With its old id it could vote twice in a term.
		i.server = hostName() + "-" + randomHex(3)
		if err := i.write(serverFile, i.server); err != nil {
			return nil, err
		}
	}
	if i.cluster, err = i.read(clusterFile); err != nil {
		return nil, err
	}
	if i.cluster != "" {
		close(i.joined)
	}
	return i, nil
}

func (i *identity) read(name string) (string, error) {
	path := filepath.Join(i.dir, name)
	b, err := vfs.ReadFile(i.fs, path, 1<<10)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	id := strings.TrimSpace(string(b))
	if err == nil && len(id) < minID {
		err = fmt.Errorf("%s is damaged: it contains %q", path, id)
	}
	return id, err
}

func (i *identity) write(name, id string) error {
	return vfs.ReplaceFile(i.fs, filepath.Join(i.dir, name), []byte(id+"\n"))
}

// clusterID returns the id of the server's cluster, or "" if it has not joined one.
func (i *identity) clusterID() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.cluster
}

// join makes the server a member of a cluster. It cannot join another one afterwards.
func (i *identity) join(cluster string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	switch {
	case i.cluster == cluster:
		return nil
	case i.cluster != "":
		return fmt.Errorf("--data-dir %s belongs to cluster %s, not to %s", i.dir, i.cluster, cluster)
	case len(cluster) < minID:
		return fmt.Errorf("%q is not a cluster id", cluster)
	}
	if err := i.write(clusterFile, cluster); err != nil {
		return err
	}
	i.cluster = cluster
	close(i.joined)
	return nil
}

func hostName() string {
	name, err := os.Hostname()
	if err != nil || name == "" {
		return "host"
	}
	name, _, _ = strings.Cut(name, ".")
	return name
}

func randomHex(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails: crypto/rand ends the process instead
	return hex.EncodeToString(b)
}
