package certs

import (
	"io/fs"
	"path/filepath"

	"github.com/sluice-engine/sluice/storage/vfs"
)

// IsExposed reports whether every user of the machine can read a file with a secret. That is not so in a volume that
// Kubernetes has made of a Secret, which has the link "..data": only the pod sees it, and a pod without fsGroup can read
// it by no other mode.
func IsExposed(fsys vfs.FS, path string, info fs.FileInfo) bool {
	if !info.Mode().IsRegular() || info.Mode().Perm()&0o004 == 0 {
		return false
	}
	_, err := fsys.Stat(filepath.Join(filepath.Dir(path), "..data"))
	return err != nil
}
