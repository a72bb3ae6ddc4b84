package executor

import (
	"path/filepath"
	"strings"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// withUnreached states in the error of an attempt, which may be nil, whether the attempt has not reached an input or
// its output. Files below scratch are neither: their errors show a fault of this executor without a comparison.
func withUnreached(err error, scratch string) error {
	if err == nil {
		return nil
	}
	f := model.AsFailure(err, model.ReasonInternal)
	switch f.Reason {
	case model.ReasonInput, model.ReasonUser, model.ReasonIO, model.ReasonProgram:
		f.Unreached = model.UnreachedBy(err, func(path string) bool {
			return path == scratch || strings.HasPrefix(path, scratch+string(filepath.Separator))
		})
	}
	if f.Unreached == model.UnreachedOutage {
		f.Message = storage.DescribeOutage(err)
	}
	return f
}
