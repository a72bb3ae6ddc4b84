package tablejob

import (
	"context"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/storage"
)

// recorded is what a step reads of the record before it begins. Each field is nil if its file does not exist, or if the
// step does not need it.
type recorded struct {
	plan  *Plan
	done  *table.Result
	files *newFiles
}

// readFor reads the files that a step needs. Their order does not matter: each of them can be removed or written
// directly after it was read, and the tries of the commit detect that.
func (r record) readFor(ctx context.Context, step commit.Step) (now recorded, err error) {
	var planErr error
	reads := []func() error{func() error {
		now.plan, planErr = readOptional[Plan](ctx, r, planSuffix)
		return planErr
	}}
	if step == commit.Commit || step == commit.Finish {
		reads = append(reads, func() (err error) {
			now.done, err = readOptional[table.Result](ctx, r, doneSuffix)
			return err
		})
	}
	if step == commit.Rename || step == commit.Check || step == commit.Commit {
		reads = append(reads, func() (err error) {
			now.files, err = readOptional[newFiles](ctx, r, filesSuffix)
			return err
		})
	}
	err = storage.Together(r.dir, reads...)
	if now.plan == nil && planErr == nil { // the job has ended, and a store can refuse to read its missing files
		return recorded{}, nil
	}
	return now, err
}

// readOptional returns a file of a record, or nil if it does not exist.
func readOptional[T any](ctx context.Context, r record, suffix string) (*T, error) {
	v := new(T)
	if found, err := r.read(ctx, suffix, v); !found {
		return nil, err
	}
	return v, nil
}
