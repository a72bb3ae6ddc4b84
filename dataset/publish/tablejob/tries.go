package tablejob

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"strconv"

	"github.com/sluice-engine/sluice/model"
)

// The content of the fence, and the beginning of that of a try. They are durable.
const (
	fenceText = "fence\n"
	tryText   = "try\n"
)

// tries implements table.Tries with a record. Tries are numbered from 1, and each number can be taken once.
type tries struct {
	record
	stored [][]byte // those that were read or written
	fenced bool
}

func (t *tries) next() string { return t.at(trySuffix + strconv.Itoa(len(t.stored)+1)) }

// All implements table.Tries.
func (t *tries) All(ctx context.Context) ([][]byte, error) {
	for !t.fenced {
		b, err := t.store.Read(ctx, t.next())
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err != nil {
			return nil, err
		}
		try, isTry := bytes.CutPrefix(b, []byte(tryText))
		switch {
		case isTry:
			t.stored = append(t.stored, try)
		case string(b) == fenceText:
			t.fenced = true
		default:
			return nil, model.Failf(model.ReasonCorruption, "%s is damaged", t.next())
		}
	}
	return t.stored, nil
}

// Add implements table.Tries. It fails if another process has stored a try that the caller has not seen.
func (t *tries) Add(ctx context.Context, try []byte) error {
	name := t.next()
	err := t.store.Create(ctx, name, append([]byte(tryText), try...))
	if errors.Is(err, fs.ErrExist) {
		if _, err := t.All(ctx); err != nil {
			return err
		}
		if t.fenced {
			return t.ended()
		}
		return model.Failf(model.ReasonIO, "another process commits the same job: it has written %s", name)
	}
	if err != nil {
		return err
	}
	planned, err := t.has(ctx, planSuffix)
	if err == nil && !planned { // the fence has been removed with the record
		return errors.Join(t.ended(), t.store.Remove(ctx, name))
	}
	t.stored = append(t.stored, bytes.Clone(try))
	return err
}

// fence prevents further tries. Afterwards All returns all that were ever stored.
func (t *tries) fence(ctx context.Context) error {
	for {
		if _, err := t.All(ctx); err != nil || t.fenced {
			return err
		}
		err := t.store.Create(ctx, t.next(), []byte(fenceText))
		if !errors.Is(err, fs.ErrExist) {
			t.fenced = err == nil
			return err
		}
	}
}

// ended is the failure of a commit that another process has ended, and may have completed.
func (r record) ended() error {
	return model.Failf(model.ReasonUnknownOutcome, "`sluice gc` or another coordinator has ended the job in the table "+
		"at %s while it was committing: the history of the table shows whether the commit has succeeded", r.table())
}
