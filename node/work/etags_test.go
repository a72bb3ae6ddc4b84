package work

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/stores"
)

// gateway is a store that lists the files of other programs without ETags.
type gateway struct{ *memstore.Store }

func (g gateway) List(ctx context.Context, req storage.ListRequest) (storage.Page, error) {
	page, err := g.Store.List(ctx, req)
	for i, o := range page.Objects {
		if strings.Contains(o.Key, "/other") {
			page.Objects[i].ETag = ""
		}
	}
	return page, err
}

func TestAJobThatWouldRemoveAnObjectWithoutETagIsRefused(t *testing.T) {
	testpart.Only(t, "gate")
	h := newHistory(t, "bucket", 1)
	h.other.add(h.arriving(0)...)
	h.other.add(h.arriving(0)...)
	try := func(spec model.JobSpec) error {
		p, j := h.start(-1), h.submit(spec)
		p.Stores = stores.New(stores.Options{Config: storage.Default(), Backend: gateway{h.store}})
		p.run(j)
		return j.err
	}
	overwrite := h.loading(model.ModeOverwrite, "1", 0).spec
	selected, inPlace := overwrite, h.base
	selected.ReplaceWhere = "part = 'p0'"
	inPlace.Input, inPlace.Mode = []string{inPlace.Out}, model.ModeOverwrite
	before := h.files("mart/")
	for name, spec := range map[string]model.JobSpec{
		"overwrite": overwrite, "condition": selected, "in place": inPlace, "compaction": h.compacting().spec,
		"partitions": h.loading(model.ModeOverwritePartitions, "1", 0).spec,
	} {
		err := try(spec)
		if after := h.files("mart/"); !strings.Contains(fmt.Sprint(err), "no ETag") || !slices.Equal(after, before) {
			t.Fatalf("%s: the job ends with %v and leaves %q, want a refusal and %q", name, err, after, before)
		}
	}
	h.must(try(h.loading(model.ModeAppend, "1", 0).spec))
	h.must(try(h.loading(model.ModeOverwritePartitions, "1", 1).spec))
}
