// Package inspect lets the executors of a cluster read files for the plan or the check of a job, so that the
// coordinator reads little.
//
// The package that needs an answer defines a Kind and calls Ask. Package node lists the kinds that executors run.
package inspect

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	// LocalBytes is the size of items up to which the coordinator reads them itself, which is faster than a request.
	LocalBytes = 8 << 20
	// The items are divided into about numInspections, within the other limits. These keep messages small, and limit the
	// work that is lost with an executor.
	numInspections = 256
	maxBytes       = 256 << 20
	maxChunks      = 64
	// maxSchemaBytes keeps an inspection far below the limit of a message.
	maxSchemaBytes = 8 << 20
)

// Executors runs an inspection on some executor. The findings have no answers if none has succeeded. It is called
// concurrently, and returns when ctx ends.
type Executors func(context.Context, model.Inspection) model.Findings

type key struct{}

// With returns a context in which inspections run on executors.
func With(ctx context.Context, e Executors) context.Context { return context.WithValue(ctx, key{}, e) }

// OnCluster reports whether Kind.Ask can return answers.
func OnCluster(ctx context.Context) bool { return ctx.Value(key{}) != nil }

type requiredKey struct{}

// Require returns a context for inspections whose items the coordinator would not read itself. On a cluster without
// executors they wait for one, because the job would otherwise get another plan.
func Require(ctx context.Context) context.Context { return context.WithValue(ctx, requiredKey{}, true) }

// IsRequired reports whether a context is from Require.
func IsRequired(ctx context.Context) bool { return ctx.Value(requiredKey{}) != nil }

// Kind is a question about an item, whose answer has the type T. Other versions receive the name, and T as JSON, so a
// released name never gets another meaning.
type Kind[T any] struct {
	Name string
	// Read computes the answer with one thread, and with the memory of a few batches of rows.
	Read func(ctx context.Context, fsys vfs.FS, conf *model.JobConf, item *model.Split) (T, error)
}

// Ask has executors read items, and returns an element for each. It is nil if there is no answer: outside of a cluster,
// for few bytes, for an item without chunks, and after any failure. The caller then reads the item itself, and so
// reports a damaged file as it does in one process.
func (k Kind[T]) Ask(ctx context.Context, conf *model.JobConf, items []model.Split) []*T {
	answers := make([]*T, len(items))
	run, ok := ctx.Value(key{}).(Executors)
	if !ok || isTooLarge(conf) {
		return answers
	}
	var running sync.WaitGroup
	turns := make(chan struct{}, 4*numInspections)
	for _, batch := range batches(items) {
		turns <- struct{}{}
		running.Go(func() {
			defer func() { <-turns }()
			found := run(ctx, model.Inspection{Kind: k.Name, Conf: *conf,
				Items: lists.Of(batch, func(i int) model.Split { return items[i] })})
			for n, text := range found.Answers[:min(len(found.Answers), len(batch))] {
				if answer := new(T); json.Unmarshal(text, answer) == nil {
					answers[batch[n]] = answer
				}
			}
		})
	}
	running.Wait()
	return answers
}

func isTooLarge(conf *model.JobConf) bool {
	return len(conf.InputSchema)+len(conf.RecordSchema)+len(conf.ArrowSchema) > maxSchemaBytes
}

func unsendable(c model.SplitChunk) bool {
	return !utf8.ValidString(c.Path) || !utf8.ValidString(c.RelPath)
}

// batches returns the indexes of the items of each inspection.
func batches(items []model.Split) (all [][]int) {
	var total int64
	for i := range items {
		total += items[i].Bytes
	}
	if total <= LocalBytes {
		return nil
	}
	limit := min(max(total/numInspections, LocalBytes), maxBytes)
	size, chunks := limit, 0
	for i := range items {
		if len(items[i].Chunks) == 0 || slices.ContainsFunc(items[i].Chunks, unsendable) {
			continue
		}
		if size >= limit || chunks >= maxChunks {
			all = append(all, nil)
			size, chunks = 0, 0
		}
		all[len(all)-1] = append(all[len(all)-1], i)
		size += items[i].Bytes
		chunks += len(items[i].Chunks)
	}
	return all
}

// Item returns the item with some chunks.
func Item(chunks ...model.SplitChunk) model.Split {
	item := model.Split{Chunks: chunks}
	for i := range chunks {
		item.Rows += chunks[i].Rows
		item.Bytes += chunks[i].Bytes
	}
	return item
}

// File returns the item for a whole file.
func File(f parquet.Found) model.Split {
	return Item(model.SplitChunk{Path: f.Path, RelPath: f.RelPath, FileSize: f.Size, ModTime: f.ModTime, ETag: f.ETag,
		Bytes: f.Size, Table: f.Table})
}

// Found is the inverse of File.
func Found(item *model.Split) parquet.Found {
	c := &item.Chunks[0]
	return parquet.Found{Path: c.Path, RelPath: c.RelPath, Size: c.FileSize, ModTime: c.ModTime, ETag: c.ETag,
		Table: c.Table}
}

// Unanswered returns the elements of a list that have no answer.
func Unanswered[E, T any](list []E, answers []*T) (rest []E) {
	for i, answer := range answers {
		if answer == nil {
			rest = append(rest, list[i])
		}
	}
	return rest
}
