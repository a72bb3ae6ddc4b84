package executor

import (
	"errors"
	"io/fs"
	"syscall"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

func TestFailuresStateWhatWasNotReached(t *testing.T) {
	file := func(path string, err error) error { return &fs.PathError{Op: "open", Path: path, Err: err} }
	for name, c := range map[string]struct {
		reason model.Reason
		cause  error
		want   model.Unreached
	}{
		"no mount":            {model.ReasonInput, file("/in/a", syscall.ENOENT), model.UnreachedRefused},
		"a read-only output":  {model.ReasonIO, file("/out/a", syscall.EROFS), model.UnreachedRefused},
		"a stale mount":       {model.ReasonIO, file("/scratch-not/a", syscall.ESTALE), model.UnreachedOutage},
		"no right in a store": {model.ReasonUser, &storage.Error{Kind: storage.Denied}, model.UnreachedRefused},
		"a store is away":     {model.ReasonIO, &storage.Error{Kind: storage.Timeout}, model.UnreachedOutage},
		"the scratch disk":    {model.ReasonIO, file("/scratch/j/a", syscall.EIO), ""},
		"a map output":        {model.ReasonFetchFailed, file("/other/j/a", syscall.ENOENT), ""},
		"too many files":      {model.ReasonIO, file("/in/a", syscall.EMFILE), ""},
		"wrong data":          {model.ReasonInput, errors.New("not a Parquet file"), ""},
		"refused by --allow":  {model.ReasonUser, fs.ErrPermission, ""},
	} {
		err := withUnreached(model.Failf(c.reason, "reading: %w", c.cause), "/scratch")
		if f := model.AsFailure(err, ""); f.Unreached != c.want || f.Reason != c.reason {
			t.Errorf("%s: got %q with the reason %s, want %q with %s", name, f.Unreached, f.Reason, c.want, c.reason)
		}
	}
}
