package inspect

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// AnyKind is a Kind, a Task or a Series with any type of answers.
type AnyKind interface {
	name() string
	answer(context.Context, vfs.FS, *model.Inspection, *model.Split) ([]byte, error)
}

func (k Kind[T]) name() string { return k.Name }

func (k Kind[T]) answer(ctx context.Context, fsys vfs.FS, in *model.Inspection, item *model.Split) ([]byte, error) {
	if err := checkFiles(fsys, item); err != nil {
		return nil, model.UnreachedRefused.Mark(err)
	}
	answer, err := k.Read(ctx, fsys, &in.Conf, item)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

// checkFiles returns an error unless this process sees the files that the coordinator has listed.
func checkFiles(fsys vfs.FS, item *model.Split) error {
	for i := range item.Chunks {
		c := &item.Chunks[i]
		info, err := fsys.Stat(c.Path)
		if err != nil {
			return err
		}
		if storage.IsURL(c.Path) { // a listing and a request for one object report the time with different precision
			c.ModTime = info.ModTime().UnixNano()
		}
		if info.Size() != c.FileSize || info.ModTime().UnixNano() != c.ModTime {
			return fmt.Errorf("%s has another size or time than on the coordinator", c.Path)
		}
	}
	return nil
}

// Run runs an inspection in an executor, and returns model.Findings.Answers. It returns an error if no item has an
// answer and the cause can be this process.
func Run(ctx context.Context, fsys vfs.FS, kinds []AnyKind, in model.Inspection) ([][]byte, error) {
	k := slices.IndexFunc(kinds, func(k AnyKind) bool { return k.name() == in.Kind })
	if k < 0 {
		return nil, fmt.Errorf("this version of Sluice does not know the inspection %q", in.Kind)
	}
	answers := make([][]byte, len(in.Items))
	var own error
	answered := false
	for i, item := range in.Items {
		var err error
		item.Chunks = slices.Clone(item.Chunks)
		answers[i], err = kinds[k].answer(ctx, fsys, &in, &item)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case err == nil:
			answered = true
		case model.UnreachedBy(err, nil) == model.UnreachedOutage: // each further item would wait as long
			return nil, err
		case model.UnreachedBy(err, nil) != "" || model.AsFailure(err, model.ReasonIO).Reason.Retryable():
			own = err
		}
	}
	if answered {
		return answers, nil
	}
	return answers, own
}
