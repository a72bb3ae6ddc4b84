package protection

import (
	"slices"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// Stated returns the rules of this process and of the submitter for a directory in a bucket. Of two rules for one
// store, the first one applies. If dir is "", a catalog has yet to name the store, so it gets the rules for all.
func Stated(dir string, ofSubmitter []model.Encryption) ([]model.Encryption, error) {
	u, inBucket := storage.FromPath(dir)
	own, err := storage.StatedEncryption(dir, dir == "")
	return lists.Filter(slices.Concat(own, ofSubmitter), func(e model.Encryption) bool {
		return dir == "" || (inBucket && e.Scheme() == u.Scheme)
	}), err
}
