package launch

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/sluice-engine/sluice/internal/lists"
)

// firstUnshared returns an input or output that an executor does not share with this machine, or "". ask returns those
// of some paths that the executor does not see.
//
// That a directory exists proves little: every machine has its own /tmp, and a mount point exists without its mount.
// So the executor has to see a name in each input, and a new empty file where it would write.
func firstUnshared(inputs, outputs []string, ask func(paths []string) ([]string, error)) (string, error) {
	var paths []string
	standsFor := map[string]string{}
	add := func(path, given string) {
		if standsFor[path] == "" {
			paths, standsFor[path] = append(paths, path), given
		}
	}
	for _, in := range inputs {
		add(nameIn(existing(in)), in)
	}
	for _, out := range outputs {
		add(existing(out), out)
		probe := filepath.Join(writtenDir(out), ".sluice-launch-"+rand.Text())
		if os.WriteFile(probe, nil, 0o600) == nil { // otherwise the job reports what it cannot write
			defer func() { _ = os.Remove(probe) }() // readers and jobs ignore a hidden file
			add(probe, out)
		}
	}
	missing, err := ask(paths)
	for _, path := range missing {
		if exists(path) { // another program may have removed it meanwhile
			return standsFor[path], err
		}
	}
	return "", err
}

// notSeen is the executor's answer.
func notSeen(paths []string) []string {
	return lists.Filter(paths, func(path string) bool { return !exists(path) })
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// existing returns the longest part of a path or a pattern that exists.
func existing(path string) string {
	for !exists(path) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
	}
	return path
}

// nameIn returns the path of something in a directory that is not hidden, or else the given path.
func nameIn(path string) string {
	dir, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return path
	}
	defer func() { _ = dir.Close() }()
	names, _ := dir.Readdirnames(100) // the job reports what it cannot list
	if i := slices.IndexFunc(names, func(n string) bool { return !strings.HasPrefix(n, ".") }); i >= 0 {
		return filepath.Join(path, names[i])
	}
	return path
}

// writtenDir returns the directory for the probe of an output. For one that exists, it prefers the parent on the same
// file system, because the output may be in use by other programs, or be replaced at this moment.
func writtenDir(out string) string {
	// Links are not resolved, because one can lead to another path on each machine.
	var own, parent syscall.Stat_t
	if syscall.Stat(out, &own) != nil || syscall.Stat(filepath.Dir(out), &parent) != nil || own.Dev != parent.Dev {
		return existing(out)
	}
	if _, err := os.Readlink(out); err == nil {
		return out
	}
	return filepath.Dir(out)
}
