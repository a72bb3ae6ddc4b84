package inspect

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// Task is a Kind for which each item has parameters of the type P, and is an inspection of its own. The caller decides
// which items are worth a request, and how many run at a time. Other versions also receive P as JSON.
type Task[P, T any] struct {
	Name string
	// Run computes the answer with one thread, and with at most TaskBytes of memory. It can run several times for one
	// item, also at the same time.
	Run func(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split, params *P) (T, error)
}

// TaskBytes is the memory that an inspection counts as on its executor.
const TaskBytes = 64 << 20

// Ask has an executor run the task for an item, which need not have chunks. It returns nil outside of a cluster, and
// after any failure. The caller then does the work itself.
func (t Task[P, T]) Ask(ctx context.Context, conf *model.JobConf, item model.Split, params *P) *T {
	run, ok := ctx.Value(key{}).(Executors)
	if !ok || isTooLarge(conf) || slices.ContainsFunc(item.Chunks, unsendable) {
		return nil
	}
	text, err := json.Marshal(params)
	if err != nil {
		return nil
	}
	found := run(ctx, model.Inspection{Kind: t.Name, Conf: *conf, Params: text, Items: []model.Split{item}})
	if answer := new(T); len(found.Answers) == 1 && json.Unmarshal(found.Answers[0], answer) == nil {
		return answer
	}
	return nil
}

func (t Task[P, T]) name() string { return t.Name }

func (t Task[P, T]) answer(ctx context.Context, fsys vfs.FS, in *model.Inspection, item *model.Split) ([]byte, error) {
	params := new(P)
	if err := json.Unmarshal(in.Params, params); err != nil {
		return nil, err
	}
	read := func(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (T, error) {
		return t.Run(ctx, fsys, conf, item, params)
	}
	return Kind[T]{Read: read}.answer(ctx, fsys, in, item)
}
