package model

import "slices"

// Access limits the paths that the jobs of a cluster may use. Paths are absolute, or URLs of object stores. Each
// process resolves their symbolic links on its own machine.
type Access struct {
	// Allow are the prefixes of the paths that jobs may use; empty means all.
	Allow []string
	// Secret are the files and directories that no job reads or changes.
	Secret []string
	// Temp are the directories of --temp-dir. No output contains one.
	Temp []string
	// History are the places that jobs may read, and never write.
	History []string
}

// Protecting returns the limits with the secret paths and temporary directories of another process added. changed
// reports that one of them is new.
func (a Access) Protecting(other Access) (both Access, changed bool) {
	union := func(x, y []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(x, y)))) }
	both = a
	both.Secret = union(a.Secret, other.Secret)
	both.Temp = union(a.Temp, other.Temp)
	return both, !slices.Equal(both.Secret, a.Secret) || !slices.Equal(both.Temp, a.Temp)
}
