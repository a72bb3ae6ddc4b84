package remote_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/memstore"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const out = "s3://lake/mart"

// world is a bucket with the operations of a job.
type world struct {
	*testing.T
	store  *memstore.Store
	bucket *storage.Bucket
}

func newWorld(t *testing.T) *world { return worldOf(t, &memstore.Store{}) }

// onEachStore runs a test with the settings of each store. Its newWorld returns an empty bucket of that store.
func onEachStore(t *testing.T, test func(t *testing.T, newWorld func(*testing.T) *world)) {
	for name, store := range map[string]func() *memstore.Store{
		"S3": func() *memstore.Store { return &memstore.Store{} }, "Azure": memstore.Azure, "Google": memstore.Google,
	} {
		t.Run(name, func(t *testing.T) { test(t, func(t *testing.T) *world { return worldOf(t, store()) }) })
	}
}

func worldOf(t *testing.T, store *memstore.Store) *world {
	w := &world{T: t, store: store}
	var err error
	if w.bucket, err = storage.New(storage.S3, "lake", w.store, storage.Default(), nil); err != nil {
		t.Fatal(err)
	}
	return w
}

// Output implements output.Buckets.
func (w *world) Output(context.Context, storage.URL) (*storage.Bucket, error) { return w.bucket, nil }

func (w *world) put(key string) {
	if _, err := w.store.Put(w.Context(), key, []byte(key), storage.Condition{}); err != nil {
		w.Fatal(err)
	}
}

// data returns the keys of the output that readers see, and those of Sluice's own objects.
func (w *world) data() (data, left []string) {
	objects, err := w.bucket.List(w.Context(), "")
	if err != nil {
		w.Fatal(err)
	}
	for _, o := range objects {
		switch {
		case strings.HasSuffix(o.Key, ".parquet"):
			data = append(data, o.Key)
		case o.Key != "mart/_SUCCESS":
			left = append(left, o.Key)
		}
	}
	uploads, err := w.bucket.ListUploads(w.Context(), "")
	if err != nil {
		w.Fatal(err)
	}
	for _, u := range uploads {
		left = append(left, "upload of "+u.Key)
	}
	return data, append(left, w.store.EmptyDirectories()...)
}

// meddled is a store that calls do before one of a reader's requests.
type meddled struct {
	*memstore.Store
	left atomic.Int64
	do   func()
}

func (m *meddled) meddle() {
	if m.left.Add(-1) == -1 {
		m.do()
	}
}

func (m *meddled) Head(ctx context.Context, key string) (storage.Info, error) {
	m.meddle()
	return m.Store.Head(ctx, key)
}

func (m *meddled) Get(ctx context.Context, key string, r storage.Range,
	etag string) (io.ReadCloser, storage.Info, error) {
	m.meddle()
	return m.Store.Get(ctx, key, r, etag)
}

func (m *meddled) List(ctx context.Context, req storage.ListRequest) (storage.Page, error) {
	m.meddle()
	return m.Store.List(ctx, req)
}

// seen returns the files that Sluice as a reader finds if do is called after some number of its requests.
func (w *world) seen(input string, after int, do func()) (keys []string) {
	m := &meddled{Store: w.store, do: do}
	m.left.Store(int64(after))
	b, err := storage.New(storage.S3, "lake", m, storage.Default(), nil)
	if err != nil {
		w.Fatal(err)
	}
	found, err := remote.Find(w.Context(), b, input, nil)
	if err != nil {
		w.Fatal(err)
	}
	for _, f := range found.Files {
		keys = append(keys, f.Key)
	}
	return keys
}

// job is a job with staged files.
type job struct {
	w     *world
	claim *remote.Claim
	args  commit.StepArgs
}

func (w *world) begin(id model.JobID, mode model.Mode) (*job, error) {
	uuid := "uuid-of-" + string(id)
	claim, p, err := remote.Prepare(w.Context(), w, out, id, uuid, mode)
	if err != nil {
		return nil, err
	}
	conf := model.JobConf{Job: id, UUID: uuid, Out: p.Out, StagingDir: p.StagingDir,
		Writing: model.Writing{TargetFileBytes: 1 << 20}}
	return &job{w: w, claim: claim, args: commit.StepArgs{Conf: conf,
		Replacement: replacementOf(mode, p.Old)}}, nil
}

// stage writes files as an attempt does.
func (j *job) stage(names ...string) {
	t := j.w
	files, err := remote.NewFiles(t.Context(), vfs.OS, t, j.args.Conf, storage.NewBuffers(1<<20))
	if err != nil {
		t.Fatal(err)
	}
	var manifest bytes.Buffer
	for i, name := range names {
		staged := fmt.Sprintf("%s/attempt-%d.tmp", j.args.Conf.StagingDir, i)
		f, err := files.Stage(staged, name, "", "", 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Write([]byte(name)); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			t.Fatal(err)
		}
		upload, err := files.Upload(staged)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.NewEncoder(&manifest).Encode(model.StagedFile{Staged: staged, Final: name, Bytes: int64(len(name)),
			Upload: upload}); err != nil {
			t.Fatal(err)
		}
	}
	m := model.ManifestRef{Path: j.args.Conf.StagingDir + "/attempt.manifest.tmp", Bytes: int64(manifest.Len()),
		CRC: crc32.Checksum(manifest.Bytes(), crc32.MakeTable(crc32.Castagnoli))}
	if err := vfs.WriteFile(files, m.Path, manifest.Bytes()); err != nil {
		t.Fatal(err)
	}
	j.args.Manifests = append(j.args.Manifests, m)
}

// do performs steps until one fails.
func (j *job) do(steps ...commit.Step) error {
	p := remote.Publisher{Buckets: j.w,
		Check: func(context.Context, []storage.Info, commit.StepArgs) (commit.StepResult, error) {
			return commit.StepResult{}, nil
		}}
	for _, s := range steps {
		if _, err := p.Do(j.w.Context(), s, j.args); err != nil {
			return err
		}
	}
	return nil
}

// all are the steps of a successful job.
var all = []commit.Step{commit.Record, commit.Rename, commit.Check, commit.Commit, commit.Finish, commit.Cleanup}

// sweep does the same as sluice gc --older-than 0.
func (w *world) sweep() {
	if _, err := remote.Collect(w.Context(), w, out, publish.Sweep{Job: "sweep"}); err != nil {
		w.Fatal(err)
	}
}

// die changes the claims of the output so that their processes no longer exist.
func (w *world) die() {
	w.changeClaims(func(claim map[string]any) { claim["process"].(map[string]any)["start"] = "another" })
}

func (w *world) changeClaims(change func(claim map[string]any)) {
	objects, err := w.bucket.List(w.Context(), "mart/_sluice/claim-")
	if err != nil {
		w.Fatal(err)
	}
	for _, o := range objects {
		body, _, err := w.bucket.Get(w.Context(), o.Key)
		if err != nil {
			w.Fatal(err)
		}
		var claim map[string]any
		if err := json.Unmarshal(body, &claim); err != nil {
			w.Fatal(err)
		}
		change(claim)
		if body, err = json.Marshal(claim); err != nil {
			w.Fatal(err)
		}
		if _, err := w.store.Put(w.Context(), o.Key, body, storage.Condition{}); err != nil {
			w.Fatal(err)
		}
	}
}

// TestEveryCrashLeavesOldOrNew stops the publisher after every request, either before or after the store has executed
// it. The next job finds either the old or the new data, and nothing else remains.
func TestEveryCrashLeavesOldOrNew(t *testing.T) {
	testpart.Only(t, "gate", "race", "platforms")
	dead := &storage.Error{Kind: storage.Invalid, Err: errors.New("the process is dead")}
	old := []string{"mart/a/old.parquet", "mart/b/old.parquet"}
	for mode, fresh := range map[model.Mode][]string{
		model.ModeOverwrite: {"mart/a/uuid-of-job-1.parquet", "mart/c/uuid-of-job-1.parquet"},
		model.ModeAppend: {"mart/a/old.parquet", "mart/a/uuid-of-job-1.parquet", "mart/b/old.parquet",
			"mart/c/uuid-of-job-1.parquet"},
		model.ModeOverwritePartitions: {"mart/a/uuid-of-job-1.parquet", "mart/b/old.parquet", "mart/c/uuid-of-job-1.parquet"},
	} {
		t.Run(string(mode), func(t *testing.T) {
			onEachStore(t, func(t *testing.T, newWorld func(*testing.T) *world) {
				crashEverywhere(t, newWorld, mode, dead, old, fresh)
			})
		})
	}
}

func crashEverywhere(t *testing.T, newWorld func(*testing.T) *world, mode model.Mode, dead error,
	old, fresh []string) {
	outcomes := map[string]int{}
	for _, carried := range []bool{false, true} {
		for at, fired := 0, true; fired; at++ {
			w := newWorld(t)
			for _, key := range old {
				w.put(key)
			}
			j, err := w.begin("job-1", mode)
			if err != nil {
				t.Fatal(err)
			}
			j.stage("a/uuid-of-job-1.parquet", "c/uuid-of-job-1.parquet")
			n := 0
			fired = false
			w.store.Faults = func(memstore.Request) (f memstore.Fault) {
				n++
				switch {
				case n == at+1 && carried:
					f.After = dead
				case n > at:
					f.Before = dead
				}
				fired = fired || n > at
				return f
			}
			err = j.do(all...)
			if fired != (err != nil) {
				t.Fatalf("request %d failed: %v; the steps: %v", at, fired, err)
			}
			w.store.Faults = nil
			for _, input := range []string{"mart", "", "mart/*/*.parquet"} {
				if seen := w.seen(input, -1, nil); !slices.Equal(seen, old) && !slices.Equal(seen, fresh) {
					t.Fatalf("after request %d a reader of %q sees %q", at, input, seen)
				}
			}
			if err := j.claim.Close(); err != nil {
				t.Fatal(err)
			}
			w.die()
			next, err := w.begin("job-2", model.ModeOverwrite)
			if err != nil {
				t.Fatalf("after request %d: %v", at, err)
			}
			if err := errors.Join(next.do(commit.Cleanup), next.claim.End()); err != nil {
				t.Fatal(err)
			}
			w.sweep()
			data, left := w.data()
			switch {
			case len(left) > 0:
				t.Fatalf("after request %d: left is %q", at, left)
			case slices.Equal(data, old) && fired:
				outcomes["old"]++
			case slices.Equal(data, fresh):
				outcomes["new"]++
			default:
				t.Fatalf("after request %d: %q", at, data)
			}
		}
	}
	if outcomes["old"] < 10 || outcomes["new"] < 10 {
		t.Errorf("got the outcomes %v, want old and new at least 10 times each", outcomes)
	}
}

// TestReadersSeeOldOrNewWhileItIsPublished performs some steps of a publication while a reader lists the output: at
// each request of the reader, including the one that detects a change.
func TestReadersSeeOldOrNewWhileItIsPublished(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	old, fresh := []string{"mart/a/old.parquet", "mart/b/old.parquet"},
		[]string{"mart/a/uuid-of-job-1.parquet", "mart/c/uuid-of-job-1.parquet"}
	sawNew := 0
	for _, input := range []string{"mart", "", "mart/*/*.parquet"} {
		for first := range all {
			for steps := 1; first+steps <= len(all); steps++ {
				for at, fired := 0, true; fired; at++ {
					w := newWorld(t)
					for _, key := range old {
						w.put(key)
					}
					j, err := w.begin("job-1", model.ModeOverwrite)
					if err != nil {
						t.Fatal(err)
					}
					j.stage("a/uuid-of-job-1.parquet", "c/uuid-of-job-1.parquet")
					if err := j.do(all[:first]...); err != nil {
						t.Fatal(err)
					}
					fired = false
					seen := w.seen(input, at, func() {
						fired = true
						if err := j.do(all[first : first+steps]...); err != nil {
							t.Error(err)
						}
					})
					if slices.Equal(seen, fresh) {
						sawNew++
					} else if !slices.Equal(seen, old) {
						t.Fatalf("%s from %s at request %d, a reader of %q sees %q", all[first:first+steps], all[first], at, input, seen)
					}
					if err := j.claim.Close(); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
	}
	if sawNew == 0 {
		t.Error("no reader has seen the new files")
	}
}

func TestIgnoreKeepsExistingObjects(t *testing.T) {
	w := newWorld(t)
	w.put("mart/old.parquet")
	claim, p, err := remote.Prepare(t.Context(), w, out, "job-1", "uuid-of-job-1", model.ModeIgnore)
	if claim != nil || err != nil || p.Nothing == "" {
		t.Errorf("got %v, %+v, %v; want no claim, and a reason to do nothing", claim, p, err)
	}
	if data, left := w.data(); !slices.Equal(data, []string{"mart/old.parquet"}) || len(left) > 0 {
		t.Errorf("%q, and %q; want only the old file", data, left)
	}
}

// TestPublisherThatLostItsClaimChangesNothing continues with a publisher that another job considered dead.
func TestPublisherThatLostItsClaimChangesNothing(t *testing.T) {
	onEachStore(t, publisherThatLostItsClaimChangesNothing)
}

func publisherThatLostItsClaimChangesNothing(t *testing.T, newWorld func(*testing.T) *world) {
	w := newWorld(t)
	late, err := w.begin("job-1", model.ModeError)
	if err != nil {
		t.Fatal(err)
	}
	late.stage("uuid-of-job-1.parquet")
	if _, err := w.begin("job-2", model.ModeError); model.AsFailure(err, "").Reason != model.ReasonConflict {
		t.Fatalf("a second job next to a running one: %v", err)
	}
	if err := late.do(commit.Record); err != nil {
		t.Fatal(err)
	}
	w.die()
	next, err := w.begin("job-2", model.ModeError)
	if err != nil {
		t.Fatal(err)
	}
	if err := late.claim.Verify(); model.AsFailure(err, "").Reason != model.ReasonConflict {
		t.Errorf("Verify did not report that the claim was lost: %v", err)
	}
	if err := late.do(commit.Rename); err == nil {
		t.Error("the files of a job were published after another one had taken over")
	}
	next.stage("uuid-of-job-2.parquet")
	if err := errors.Join(next.claim.Verify(), next.do(all...), next.claim.End(), late.claim.End()); err != nil {
		t.Fatal(err)
	}
	w.sweep()
	if data, left := w.data(); !slices.Equal(data, []string{"mart/uuid-of-job-2.parquet"}) || len(left) > 0 {
		t.Errorf("%q, and %q; want only the file of job-2", data, left)
	}
}

// TestUndoAfterRecoveryByAnotherJob undoes a publication that another job has finished or undone in the meantime.
func TestUndoAfterRecoveryByAnotherJob(t *testing.T) {
	onEachStore(t, undoAfterRecoveryByAnotherJob)
}

func undoAfterRecoveryByAnotherJob(t *testing.T, newWorld func(*testing.T) *world) {
	for _, committed := range []bool{false, true} {
		w := newWorld(t)
		lost, err := w.begin("job-1", model.ModeAppend)
		if err != nil {
			t.Fatal(err)
		}
		lost.stage("uuid-of-job-1.parquet")
		if err := lost.do(all[:3]...); err != nil {
			t.Fatal(err)
		}
		if committed {
			if err := lost.do(commit.Commit); err != nil {
				t.Fatal(err)
			}
		}
		w.die()
		next, err := w.begin("job-2", model.ModeAppend)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(next.do(commit.Cleanup), next.claim.End()); err != nil {
			t.Fatal(err)
		}
		p := remote.Publisher{Buckets: w}
		res, err := p.Do(w.Context(), commit.Undo, lost.args)
		if data, _ := w.data(); err != nil || res.Committed != committed || len(data) > 0 != committed {
			t.Errorf("committed %v: the undo reports %v, %v, and the output contains %q", committed, res.Committed, err, data)
		}
		if err := lost.claim.End(); err != nil {
			t.Error(err)
		}
	}
}

// replacementOf returns what a job with a mode does to the files of its output.
func replacementOf(mode model.Mode, old []layout.OldFile) layout.Replacement {
	switch mode {
	case model.ModeCompact:
		return layout.Replacement{Files: old, Partial: true, KeepsRows: true}
	case model.ModeAppend:
		return layout.Replacement{Files: commit.Summaries(old)}
	case model.ModeOverwritePartitions:
		return layout.Replacement{Files: old, Scope: layout.ScopeWritten, Implicit: true}
	}
	return layout.Replacement{Files: old, Scope: layout.ScopeAll}
}
