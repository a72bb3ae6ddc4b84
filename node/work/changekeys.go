package work

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/model/layout"
)

// mayHoldKeys is the publish.KeysFunc of directories and buckets. Any file may have one of the keys.
func (w *Work) mayHoldKeys(_ context.Context, _ commit.StepArgs, files []layout.OldFile) (string, error) {
	return files[0].Path, nil
}
