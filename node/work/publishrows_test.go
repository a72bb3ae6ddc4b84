package work

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet/file"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/readfs"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// handPlan describes a job that searches for rows, in place of its plan and its tasks. Paths are below its output.
type handPlan struct {
	mode model.Mode
	// keeps has the ids that stay of each file that loses rows.
	keeps map[string][]int
	// adds has the ids of the new rows, by directory.
	adds       map[string][]int
	watched    []string
	supersedes bool
	// out is the directory below the mart that is the output of the job; "" for the mart.
	out string
}

// stageByHand claims the mart for a plan, and stages its files. The job is ready to publish.
func (p *proc) stageByHand(h handPlan) *job {
	w, ctx := p.w, p.w.Context()
	w.Helper()
	j := w.submit(w.compaction())
	out := path.Join("mart", h.out)
	c, prepared, err := p.filesAt(w.path(out)).prepare(ctx, j.UUID,
		publish.Order{Job: j.Job, Out: w.path(out), Mode: h.mode})
	w.must(err)
	p.keep(j.Job, c)
	j.plan = &layout.Job{Conf: model.JobConf{Job: j.Job, UUID: j.UUID, Execution: model.ExecutionStaged,
		Partitioning: model.Partitioning{Kind: model.PartitionNone}}}
	conf, r := &j.plan.Conf, &j.plan.Replacement
	conf.Out, conf.StagingDir = prepared.Out, prepared.StagingDir
	conf.TargetFileBytes = 1 << 20
	conf.SetSpec(model.JobSpec{Mode: h.mode, Format: model.FormatParquet})
	r.ChangesRows, r.Supersedes = h.mode != model.ModeAppend, h.supersedes
	if h.mode != model.ModeDelete {
		r.Keys = w.anyKey()
	}
	files := map[string][]int{}
	for dir, ids := range h.adds {
		files[path.Join(dir, "new-"+j.UUID+".parquet")] = ids
	}
	for _, f := range prepared.Old {
		switch kept, loses := h.keeps[f.Path]; {
		case loses:
			f.Fate, f.Rows = layout.Carried, int64(len(columnOf[int64](w, w.get(out+"/"+f.Path), "id")))
			f.Lost = f.Rows - int64(len(kept))
			r.Files = append(r.Files, f)
			if len(kept) > 0 {
				files[path.Join(path.Dir(f.Path), model.RewrittenName(path.Base(f.Path), j.UUID, nil))] = kept
			}
		case commit.IsSummary(f.Path):
			r.Files = append(r.Files, f)
		case slices.Contains(h.watched, f.Path):
			r.Watched = append(r.Watched, f)
		}
	}
	if len(files) > 0 {
		j.writes = []model.WriteOutput{p.stageFiles(ctx, *conf, files)}
	}
	j.pub.Begun = true
	return j
}

// anyKey returns a range that encloses all rows of parquetOf.
func (w *world) anyKey() *layout.KeyRange {
	f, err := file.NewParquetReader(strings.NewReader(w.parquetOf(1)))
	w.must(err)
	columns, err := parquet.EncodeSchema(f.MetaData().Schema, nil)
	w.must(err)
	return &layout.KeyRange{Schema: columns}
}

// stageFiles does the work of a task.
func (p *proc) stageFiles(ctx context.Context, conf model.JobConf, files map[string][]int) (res model.WriteOutput) {
	w := p.w
	var fsys vfs.FS = unsynced{vfs.OS}
	var bucket *remote.Files
	if storage.IsURL(conf.Out) {
		var err error
		bucket, err = remote.NewFiles(ctx, fsys, p.Stores, conf, storage.NewBuffers(1<<20))
		w.must(err)
		fsys = bucket
	}
	var manifest bytes.Buffer
	for i, name := range slices.Sorted(maps.Keys(files)) {
		content := []byte(w.parquetOf(files[name]...))
		f := model.StagedFile{Staged: fmt.Sprintf("%s/%d.tmp", conf.StagingDir, i), Final: name,
			Rows: int64(len(files[name])), Bytes: int64(len(content))}
		if bucket == nil {
			w.must(vfs.WriteFile(fsys, f.Staged, content))
		} else {
			upload, err := bucket.Stage(f.Staged, name, "", "", f.Bytes)
			w.must(err)
			_, err = upload.Write(content)
			w.must(errors.Join(err, upload.Sync(), upload.Close()))
			f.Upload, err = bucket.Upload(f.Staged)
			w.must(err)
		}
		w.must(json.NewEncoder(&manifest).Encode(f))
		res.Files++
		res.Rows += f.Rows
	}
	res.Manifest = model.ManifestRef{Path: conf.StagingDir + "/task.manifest.tmp", Bytes: int64(manifest.Len()),
		CRC: crc32.Checksum(manifest.Bytes(), crc32.MakeTable(crc32.Castagnoli))}
	w.must(vfs.WriteFile(fsys, res.Manifest.Path, manifest.Bytes()))
	return res
}

// publishByHand publishes a plan in a process.
func (p *proc) publishByHand(h handPlan) *job {
	j := p.stageByHand(h)
	p.running(func() { p.publish(p.w.Context(), j) })
	return j
}

// byHand publishes a plan that must succeed.
func (w *world) byHand(h handPlan) *job {
	w.Helper()
	j := w.start(-1).publishByHand(h)
	w.must(j.err)
	return j
}

// stored writes files with some ids into the mart, as another program does.
func (w *world) stored(files map[string][]int) {
	for name, ids := range files {
		w.put("mart/"+name, w.parquetOf(ids...))
	}
}

// listedIDs returns the ids that a reader finds which only lists files.
func (w *world) listedIDs() (ids []int) {
	for _, name := range w.files("mart/") {
		if strings.HasSuffix(name, ".parquet") {
			for _, id := range columnOf[int64](w, w.get(name), "id") {
				ids = append(ids, int(id))
			}
		}
	}
	slices.Sort(ids)
	return ids
}

var (
	threeParts = map[string][]int{"p=a/x.parquet": {1, 2}, "p=a/y.parquet": {3}, "p=b/x.parquet": {4, 5},
		"p=c/x.parquet": {6}}
	oneDirectory = map[string][]int{"x.parquet": {1, 2}, "y.parquet": {3}, "z.parquet": {4, 5, 6}}
	sixIDs       = []int{1, 2, 3, 4, 5, 6}
	// movingUpsert moves the row 2 to another partition and the row 6 to a new one, and inserts the row 7.
	movingUpsert = handPlan{mode: model.ModeUpsert, watched: []string{"p=a/y.parquet"},
		keeps: map[string][]int{"p=a/x.parquet": {1}, "p=b/x.parquet": {4}, "p=c/x.parquet": nil},
		adds:  map[string][]int{"p=b": {2, 5}, "p=d": {6, 7}}}
)

// TestRowsChangeInAllPartitionsOrInNone kills a publication at each of its operations. Sluice must find the old rows or
// the new ones at once, and every reader must find the same after gc, or after the job has been continued.
func TestRowsChangeInAllPartitionsOrInNone(t *testing.T) {
	testpart.Only(t, "guards")
	deletes := func(keeps map[string][]int) handPlan { return handPlan{mode: model.ModeDelete, keeps: keeps} }
	for _, c := range []struct {
		name  string
		files map[string][]int
		plan  handPlan
		after []int
	}{
		{"upsert", threeParts, movingUpsert, []int{1, 2, 3, 4, 5, 6, 7}},
		{"two partitions", threeParts, deletes(map[string][]int{"p=a/x.parquet": {1}, "p=b/x.parquet": {5}}),
			[]int{1, 3, 5, 6}},
		{"one partition", threeParts, deletes(map[string][]int{"p=a/x.parquet": {1}}), []int{1, 3, 4, 5, 6}},
		{"no new file", threeParts, deletes(map[string][]int{"p=a/x.parquet": nil, "p=c/x.parquet": nil}), []int{3, 4, 5}},
		{"all rows", oneDirectory, deletes(map[string][]int{"x.parquet": nil, "y.parquet": nil, "z.parquet": nil}), nil},
		{"upsert in one directory", oneDirectory, handPlan{mode: model.ModeUpsert, watched: []string{"z.parquet"},
			keeps: map[string][]int{"x.parquet": {1}, "y.parquet": nil}, adds: map[string][]int{".": {2, 3, 7}}},
			[]int{1, 2, 3, 4, 5, 6, 7}},
	} {
		for _, bucket := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, bucket %v", c.name, bucket), func(t *testing.T) {
				outcomes := map[bool]int{}
				for at, killed := int64(0), true; killed; at++ {
					w := newWorld(t, bucket)
					w.stored(c.files)
					p := w.start(math.MaxInt64)
					j := p.stageByHand(c.plan)
					p.killAfter(at)
					p.running(func() { p.publish(w.Context(), j) })
					killed = p.dead()
					outcomes[w.wantOldOrNew(j, at, c.after)]++
				}
				if outcomes[false] == 0 || outcomes[true] < 2 {
					t.Errorf("got the outcomes %v, want kills before and after the commit point", outcomes)
				}
			})
		}
	}
}

// wantOldOrNew ends a job that was killed at an operation, and reports whether it has committed.
func (w *world) wantOldOrNew(j *job, at int64, after []int) (committed bool) {
	seen := w.ids()
	if !slices.Equal(seen, sixIDs) && !slices.Equal(seen, after) {
		w.Fatalf("killed at %d: Sluice finds the ids %v", at, seen)
	}
	if at%3 > 0 {
		w.must(w.start(-1).collect())
	}
	if at%3 < 2 {
		w.start(-1).run(j)
	}
	w.must(w.start(-1).collect())
	ids := w.listedIDs()
	committed = slices.Equal(ids, after)
	if !committed && (!slices.Equal(ids, sixIDs) || slices.Equal(seen, after)) {
		w.Fatalf("killed at %d: Sluice has found the ids %v, and the files have %v", at, seen, ids)
	}
	if j.ended && j.err == nil && !committed {
		w.Fatalf("killed at %d: the job has succeeded without its commit", at)
	}
	if isRecorded := len(w.files(descriptionPrefix+"changes-")) > 0; isRecorded != committed {
		w.Fatalf("killed at %d: committed %v, but the changes are recorded: %v", at, committed, isRecorded)
	}
	for _, name := range w.files("") {
		if strings.Contains(name, ".tmp") || (!committed && strings.Contains(name, j.UUID)) {
			w.Fatalf("killed at %d: %s is left", at, name)
		}
	}
	return committed
}

func TestChangesNextToAnUpsertAreConflicts(t *testing.T) {
	unique := handPlan{mode: model.ModeAppend, adds: map[string][]int{"p=d": {7}},
		watched: slices.Collect(maps.Keys(threeParts))}
	for _, c := range []struct {
		name, file string
		ids        []int // nil removes the file
	}{
		{"a file with losers is removed", "p=c/x.parquet", nil},
		{"a file with losers is replaced", "p=a/x.parquet", []int{1, 2, 8}},
		{"a watched file is removed", "p=a/y.parquet", nil},
		{"a watched file is replaced", "p=a/y.parquet", []int{3, 7}},
		{"a file is added", "p=e/late.parquet", []int{7}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, h := range []handPlan{movingUpsert, unique} {
				everywhere(t, func(w *world) {
					w.stored(threeParts)
					var want []string
					p := w.start(-1)
					p.before = func(step commit.Step) {
						if step != commit.Commit {
							return
						}
						if c.ids == nil {
							w.remove("mart/" + c.file)
						} else {
							w.stored(map[string][]int{c.file: c.ids})
						}
						want = slices.DeleteFunc(w.files("mart/p="), func(f string) bool { return strings.Contains(f, "0000-") })
					}
					f := model.AsFailure(p.publishByHand(h).err, model.ReasonInternal)
					if f == nil || f.Reason != model.ReasonConflict || !f.Stale || !strings.Contains(f.Message, c.file) {
						w.Fatalf("%s: got %+v, want a stale conflict that names the file", h.mode, f)
					}
					if got := w.files(""); !slices.Equal(got, want) {
						w.Errorf("%s: the files are %q, want %q", h.mode, got, want)
					}
				})
			}
		})
	}
}

func TestADeleteLeavesTheFilesOfOtherWriters(t *testing.T) {
	for _, files := range []map[string][]int{{"p=a/x.parquet": {1, 2}}, {"x.parquet": {1, 2}}} {
		for _, in := range []commit.Step{commit.Commit, commit.Finish} {
			everywhere(t, func(w *world) {
				w.stored(files)
				name := slices.Collect(maps.Keys(files))[0]
				p := w.start(-1)
				p.before = func(step commit.Step) {
					if step == in {
						w.stored(map[string][]int{path.Join(path.Dir(name), "late.parquet"): {3}})
					}
				}
				w.must(p.publishByHand(handPlan{mode: model.ModeDelete, keeps: map[string][]int{name: {1}}}).err)
				w.wantIDs(1, 3)
			})
		}
	}
}

func TestWhatAJobThatChangesRowsLeavesAndReports(t *testing.T) {
	everywhere(t, func(w *world) {
		w.stored(threeParts)
		for _, name := range []string{"_metadata", "p=a/_metadata", "p=b/_metadata", "README.md"} {
			w.put("mart/"+name, "text")
		}
		j := w.byHand(handPlan{mode: model.ModeDelete, keeps: map[string][]int{"p=a/x.parquet": {1}, "p=c/x.parquet": nil}})
		rewritten := "p=a/x.parquet"
		if storage.IsURL(w.path("mart")) {
			rewritten = "p=a/x." + j.UUID + ".parquet"
		}
		want := []string{"mart/README.md", "mart/" + rewritten, "mart/p=a/y.parquet", "mart/p=b/_metadata",
			"mart/p=b/x.parquet"}
		isMarker := func(name string) bool { return strings.HasPrefix(name, descriptionPrefix) }
		if got := slices.DeleteFunc(w.files(""), isMarker); !slices.Equal(got, want) {
			w.Errorf("the files are %q, want %q", got, want)
		}
		if _, err := os.Stat(w.path("mart/p=c")); err == nil {
			w.Error("the empty directory stays")
		}
		r := j.removal
		exact := model.Figure{Value: 2, Kind: layout.Exact}
		if r.Files != exact || r.Partitions != exact || r.Rows != exact || r.Rewritten != 1 || len(r.Warnings) > 0 {
			w.Errorf("got the removal %+v, want 2 rows of 2 files, and 1 row written again", r)
		}
		w.byHand(handPlan{mode: model.ModeUpsert, keeps: map[string][]int{"p=b/x.parquet": {4}},
			adds: map[string][]int{"p=b": {5}}, watched: []string{rewritten, "p=a/y.parquet"}})
		if len(w.files("mart/_SUCCESS")) != 1 {
			w.Error("an upsert has created no _SUCCESS")
		}
	})
}

func TestARewrittenFileKeepsItsPermissions(t *testing.T) {
	w := newWorld(t, false)
	w.stored(map[string][]int{"p=a/x.parquet": {1, 2, 3}})
	w.must(os.Chmod(w.path("mart/p=a/x.parquet"), 0o640))
	for _, kept := range [][]int{{1, 2}, {1}} {
		name := strings.TrimPrefix(w.files("mart/p=a/")[0], "mart/")
		w.byHand(handPlan{mode: model.ModeDelete, keeps: map[string][]int{name: kept}})
		if info, err := os.Stat(w.path(w.files("mart/p=a/")[0])); err != nil || info.Mode().Perm() != 0o640 {
			t.Fatalf("got %v, %v; want the mode of the old file", info, err)
		}
	}
}

func TestRowsOfASymbolicLinkAreNotRemoved(t *testing.T) {
	w := newWorld(t, false)
	w.stored(map[string][]int{"y.parquet": {3}})
	w.put("x.parquet", w.parquetOf(1, 2))
	w.must(os.Symlink(w.path("x.parquet"), w.path("mart/x.parquet")))
	j := w.start(-1).publishByHand(handPlan{mode: model.ModeDelete, keeps: map[string][]int{"x.parquet": {1}}})
	if j.err == nil || !strings.Contains(j.err.Error(), "symbolic link") {
		t.Errorf("got %v, want a refusal", j.err)
	}
	w.wantIDs(1, 2, 3)
}

// The compaction has read its files, and has been overtaken by a delete when it claims the output.
func TestACompactionBringsNoDeletedRowsBack(t *testing.T) {
	for _, dir := range []string{"", "p=a/"} {
		for _, kept := range [][]int{nil, {1}} {
			everywhere(t, func(w *world) {
				files := map[string][]int{dir + "x.parquet": {1, 2}, dir + "y.parquet": {3}, dir + "z.parquet": {4}}
				w.stored(files)
				p, ctx := w.start(-1), w.Context()
				spec := w.compaction()
				spec.DropFileNames = true
				j := w.submit(spec)
				planned, err := p.planWith(j, func(*plan.Plan) {
					w.byHand(handPlan{mode: model.ModeDelete, keeps: map[string][]int{dir + "x.parquet": kept}})
				})
				w.must(err)
				planned.Conf.SetSpec(j.Spec)
				j.plan, j.pub.Begun = &planned, true
				// A task can have the old file in its cache.
				merged := map[string][]int{dir + "part-" + planned.Conf.UUID + ".parquet": {1, 2, 3, 4}}
				j.writes = []model.WriteOutput{p.stageFiles(ctx, planned.Conf, merged)}
				p.running(func() { p.publish(ctx, j) })
				if f := model.AsFailure(j.err, model.ReasonInternal); f == nil || !f.Stale {
					w.Errorf("got %v, want a stale conflict", j.err)
				}
				if got, want := w.listedIDs(), append(slices.Clone(kept), 3, 4); !slices.Equal(got, want) {
					w.Errorf("the files have the ids %v, want %v", got, want)
				}
			})
		}
	}
}

func TestAPlanWhoseFilesHaveChangedIsOutdated(t *testing.T) {
	everywhere(t, func(w *world) {
		w.stored(threeParts)
		list := func() []layout.OldFile {
			old, err := readfs.OldFiles(w.Context(), w.start(-1).reader(), w.path("mart"))
			w.must(err)
			return old
		}
		r := &layout.Replacement{Keys: &layout.KeyRange{}, Watched: list()}
		if publish.IsOutdated(r, list()) {
			w.Error("a plan is outdated without a change")
		}
		spec := w.compaction()
		spec.DropFileNames = true
		w.run(spec)
		if !publish.IsOutdated(r, list()) {
			w.Error("a plan is valid after a compaction of its files")
		}
	})
}

func TestARepeatedDeleteFinishesTheOneThatWasKilled(t *testing.T) {
	everywhere(t, func(w *world) {
		w.stored(threeParts)
		p := w.start(math.MaxInt64)
		p.before = func(step commit.Step) {
			if step == commit.Finish {
				p.killAfter(0)
			}
		}
		p.publishByHand(handPlan{mode: model.ModeDelete, keeps: map[string][]int{"p=c/x.parquet": nil}})
		if got := w.listedIDs(); !slices.Equal(got, sixIDs) {
			w.Fatalf("the files have the ids %v before the step that removes the old ones", got)
		}
		again := w.compaction()
		again.Mode, again.Where = model.ModeDelete, "p = 'c'"
		w.try(again)
		if got := w.listedIDs(); !slices.Equal(got, sixIDs[:5]) {
			w.Errorf("the files have the ids %v after the second delete", got)
		}
	})
}
