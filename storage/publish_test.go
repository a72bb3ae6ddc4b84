package storage_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
)

var errCrash = errors.New("the process is dead")

// crashing makes every request after the first at requests fail. The one at that number is carried out
// or not: its answer is lost in both cases.
func crashing(at int, carriedOut bool) (faults func(memstore.Request) memstore.Fault, fired *bool) {
	fired = new(bool)
	return func(r memstore.Request) memstore.Fault {
		denied := &storage.Error{Kind: storage.Denied, Err: errCrash} // nothing is repeated
		switch {
		case r.N < at:
			return memstore.Fault{}
		case r.N == at && carriedOut:
			*fired = true
			return memstore.Fault{After: denied}
		}
		*fired = true
		return memstore.Fault{Before: denied}
	}, fired
}

// publication is what a publisher writes down before it completes anything.
type publication struct {
	Add    []storage.Staged `json:"add"`
	Remove []storage.Info   `json:"remove"`
}

// publish carries out the steps of a publication over the small interfaces alone.
func publish(ctx context.Context, out *storage.Bucket, prefix string, p publication) error {
	record, err := json.Marshal(p)
	if err != nil {
		return err
	}
	if _, err := out.PutAbsent(ctx, prefix+"_sluice/record", record, nil); err != nil {
		return err
	}
	for _, s := range p.Add {
		if _, err := out.Complete(ctx, s); err != nil {
			return err
		}
	}
	if _, err := out.PutAbsent(ctx, prefix+"_sluice/commit", []byte("job-1"), nil); err != nil {
		return err
	}
	return finish(ctx, out, prefix, p)
}

func finish(ctx context.Context, out *storage.Bucket, prefix string, p publication) error {
	for _, old := range p.Remove {
		if _, err := out.DeleteIf(ctx, old); err != nil {
			return err
		}
	}
	return out.DeleteAll(ctx, []string{prefix + "_sluice/record", prefix + "_sluice/commit"})
}

// recoverOutput ends what a dead publisher began.
func recoverOutput(ctx context.Context, out *storage.Bucket, prefix string) error {
	text, _, err := out.Get(ctx, prefix+"_sluice/record")
	if storage.IsKind(err, storage.NotFound) {
		pending, err := out.ListUploads(ctx, prefix)
		for _, u := range pending {
			err = errors.Join(err, out.AbortUpload(ctx, u.Key, u.UploadID))
		}
		return errors.Join(err, out.DeleteAll(ctx, []string{prefix + "_sluice/commit"}))
	}
	if err != nil {
		return err
	}
	var p publication
	if err := json.Unmarshal(text, &p); err != nil {
		return err
	}
	_, _, err = out.Get(ctx, prefix+"_sluice/commit")
	if err == nil {
		return finish(ctx, out, prefix, p)
	}
	if !storage.IsKind(err, storage.NotFound) {
		return err
	}
	for _, s := range p.Add {
		if err := out.Withdraw(ctx, s); err != nil {
			return err
		}
	}
	return out.DeleteAll(ctx, []string{prefix + "_sluice/record"})
}

// TestCrashAtEveryRequest kills a job at each request between the first part and the last delete. After a
// recovery the output holds the old files or the new ones, and nothing else.
func TestCrashAtEveryRequest(t *testing.T) {
	contents := func(b *storage.Bucket) string {
		infos, err := b.List(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		var all []string
		for _, i := range infos {
			all = append(all, i.Key)
		}
		pending, err := b.ListUploads(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		for _, u := range pending {
			all = append(all, "upload of "+u.Key)
		}
		return strings.Join(all, " ")
	}
	const before, after = "out/old-1 out/old-2", "out/new-1 out/new-2 out/new-3"
	outcomes := map[string]int{}
	for _, carriedOut := range []bool{false, true} {
		committed := false
		for at := 0; ; at++ {
			store := &memstore.Store{}
			fill(t, store, []string{"out/old-1", "out/old-2"}, func(key string) []byte { return []byte(key) })
			b := bucket(t, store, func(c *storage.Config) { c.UploadParallel, c.ListParallel = 1, 1 })
			old, err := b.List(t.Context(), "out/")
			if err != nil {
				t.Fatal(err)
			}
			faults, fired := crashing(store.Requests()+at, carriedOut)
			store.Faults = faults
			err = func() error {
				p := publication{Remove: old}
				for _, key := range []string{"out/new-1", "out/new-2", "out/new-3"} {
					up, err := b.Stage(t.Context(), key,
						storage.StageOptions{PartBytes: partBytes, Buffers: storage.NewBuffers(partBytes)})
					if err != nil {
						return err
					}
					if _, err := up.Write([]byte(key)); err != nil {
						return err
					}
					s, err := up.Seal()
					if err != nil {
						return err
					}
					p.Add = append(p.Add, s)
				}
				return publish(t.Context(), b, "out/", p)
			}()
			crashed := *fired
			store.Faults = nil
			if !crashed {
				if err != nil || contents(b) != after {
					t.Fatalf("without a crash: %v: %s", err, contents(b))
				}
				break
			}
			if err == nil {
				t.Fatalf("the crash at request %d was swallowed", at)
			}
			for range 2 { // recovery can be repeated
				if err := recoverOutput(t.Context(), bucket(t, store, nil), "out/"); err != nil {
					t.Fatalf("recovery after a crash at request %d: %v", at, err)
				}
			}
			got := contents(b)
			outcomes[got]++
			mixed := got != before && got != after
			commitLost := committed && got == before
			if mixed || commitLost {
				t.Fatalf("a crash at request %d (carried out: %v) leaves %s", at, carriedOut, got)
			}
			committed = committed || got == after
		}
	}
	if len(outcomes) != 2 || outcomes[before] < 10 || outcomes[after] < 4 {
		t.Errorf("outcomes: %v", outcomes)
	}
}

// TestPublisherThatWakesUpChangesNothing completes uploads that another publisher has withdrawn.
func TestPublisherThatWakesUpChangesNothing(t *testing.T) {
	store := &memstore.Store{}
	b := bucket(t, store, nil)
	var staged []storage.Staged
	for i := range 3 {
		up, err := b.Stage(t.Context(), fmt.Sprintf("out/%d", i),
			storage.StageOptions{PartBytes: partBytes, Buffers: storage.NewBuffers(partBytes)})
		if err != nil {
			t.Fatal(err)
		}
		s, err := up.Seal()
		if err != nil {
			t.Fatal(err)
		}
		staged = append(staged, s)
	}
	if _, err := b.Complete(t.Context(), staged[0]); err != nil {
		t.Fatal(err)
	}
	for _, s := range staged {
		if err := b.Withdraw(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range staged {
		if _, err := b.Complete(t.Context(), s); !storage.IsKind(err, storage.Lost) {
			t.Errorf("%s: got %v, want storage.Lost", s.Key, err)
		}
	}
	if left, err := b.List(t.Context(), ""); err != nil || len(left) != 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

// TestStoreWithoutMetadata tells its objects by the ETag that is made of all parts.
func TestStoreWithoutMetadata(t *testing.T) {
	b, err := storage.New(storage.S3, "lake", &forgetful{&memstore.Store{}}, storage.Default(), nil)
	if err != nil {
		t.Fatal(err)
	}
	stage := func(content string) storage.Staged {
		up, err := b.Stage(t.Context(), "out/file",
			storage.StageOptions{PartBytes: partBytes, Buffers: storage.NewBuffers(partBytes)})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := up.Write([]byte(content)); err != nil {
			t.Fatal(err)
		}
		s, err := up.Seal()
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	mine, other := stage("a"), stage("b")
	for range 2 {
		if _, err := b.Complete(t.Context(), mine); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.AbortUpload(t.Context(), other.Key, other.UploadID); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Complete(t.Context(), other); !storage.IsKind(err, storage.Exists) {
		t.Errorf("got %v, want storage.Exists", err)
	}
}

type forgetful struct{ *memstore.Store }

func (f *forgetful) CreateUpload(ctx context.Context, key, _ string) (string, error) {
	return f.Store.CreateUpload(ctx, key, "")
}

func TestProbeFindsWhatAStoreLacks(t *testing.T) {
	for _, c := range []struct {
		store *memstore.Store
		want  storage.Abilities
	}{
		{&memstore.Store{}, storage.Abilities{PutIfAbsent: true, PutIfMatch: true, DeleteIfMatch: true}},
		{&memstore.Store{IgnoresDeleteMatch: true}, storage.Abilities{PutIfAbsent: true, PutIfMatch: true}},
		{&memstore.Store{IgnoresPutMatch: true}, storage.Abilities{PutIfAbsent: true, DeleteIfMatch: true}},
		{&memstore.Store{IgnoresAbsent: true}, storage.Abilities{PutIfMatch: true, DeleteIfMatch: true}},
		{&memstore.Store{IgnoresAbsent: true, IgnoresPutMatch: true, IgnoresDeleteMatch: true}, storage.Abilities{}},
	} {
		b := bucket(t, c.store, nil)
		able, err := b.Probe(t.Context(), "out/_sluice/probe-1")
		if able != c.want || (err == nil) != c.want.PutIfAbsent {
			t.Errorf("got %+v, %v; want %+v", able, err, c.want)
		}
		if !c.want.PutIfAbsent &&
			(!storage.IsKind(err, storage.Unsupported) || model.AsFailure(err, "").Reason != model.ReasonUser ||
				!errors.Is(err, errors.ErrUnsupported)) {
			t.Errorf("got %v, want storage.Unsupported with ReasonUser", err)
		}
		if left, err := b.List(t.Context(), ""); err != nil || len(left) != 0 {
			t.Errorf("the probe left %v, %v", left, err)
		}
		// Whatever it lacks, an object that changed is not deleted.
		fill(t, c.store, []string{"file"}, func(string) []byte { return []byte("1") })
		old, err := b.Stat(t.Context(), "file")
		if err != nil {
			t.Fatal(err)
		}
		fill(t, c.store, []string{"file"}, func(string) []byte { return []byte("2") })
		before := b.Counts()
		if outcome, err := b.DeleteIf(t.Context(), old); err != nil || outcome != storage.Kept {
			t.Errorf("%+v: %v, %v; want storage.Kept", c.want, outcome, err)
		}
		got := b.Counts().Since(before)
		asExpected := got.Delete == 0 && got.Head == 1
		if c.want.DeleteIfMatch {
			asExpected = got.Delete == 1
		}
		if !asExpected {
			t.Errorf("%+v: %+v, want 1 DELETE with DeleteIfMatch, otherwise 1 HEAD and no DELETE", c.want, got)
		}
	}
}

func TestDeleteAllInBatches(t *testing.T) {
	store := &memstore.Store{}
	b := bucket(t, store, nil)
	keys := numbered("out/%04d", 2500)
	fill(t, store, keys, func(string) []byte { return nil })
	if err := b.DeleteAll(t.Context(), keys); err != nil {
		t.Fatal(err)
	}
	if got := b.Counts().DeleteMany; got != 3 || store.Requests() != 2500+3 {
		t.Errorf("%d batches", got)
	}
	if left, err := b.List(t.Context(), ""); err != nil || len(left) != 0 {
		t.Errorf("%d left, %v", len(left), err)
	}
}

// TestDeleteAllGoesOn has a store that refuses some keys for good and some for a while.
func TestDeleteAllGoesOn(t *testing.T) {
	store := &choosy{Store: &memstore.Store{}, refusals: map[string]int{"out/0001": 2, "out/0002": 1 << 30}}
	b, err := storage.New(storage.S3, "lake", store, storage.Default(), nil)
	if err != nil {
		t.Fatal(err)
	}
	keys := numbered("out/%04d", 5)
	fill(t, store.Store, keys, func(string) []byte { return nil })
	err = b.DeleteAll(t.Context(), keys)
	if !storage.IsKind(err, storage.Denied) || !strings.Contains(err.Error(), "out/0002") {
		t.Errorf("got %v, want storage.Denied for out/0002", err)
	}
	left, err := b.List(t.Context(), "")
	if err != nil || len(left) != 1 || left[0].Key != "out/0002" {
		t.Errorf("left %v, %v", left, err)
	}
}

// choosy refuses to delete single keys of a batch.
type choosy struct {
	*memstore.Store
	refusals map[string]int
}

func (c *choosy) DeleteMany(ctx context.Context, keys []string) (map[string]error, error) {
	failed := map[string]error{}
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		switch n := c.refusals[key]; {
		case n == 0:
			return false
		case n > 1000:
			failed[key] = &storage.Error{Kind: storage.Denied, Code: "AccessDenied"}
		default:
			c.refusals[key]--
			failed[key] = &storage.Error{Kind: storage.Unavailable, Code: "InternalError"}
		}
		return true
	})
	if len(keys) > 0 {
		if _, err := c.Store.DeleteMany(ctx, keys); err != nil {
			return nil, err
		}
	}
	return failed, nil
}
