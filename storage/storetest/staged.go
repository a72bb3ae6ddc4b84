package storetest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// The tests in this file are for publishers: an upload is invisible until it is completed, and its state is reported
// correctly.

// stage stages content and returns the handle as another process receives it.
func (t *suite) stage(key string, content []byte) storage.Staged {
	t.Helper()
	up, err := t.out.Stage(t.Context(), t.prefix+key, storage.StageOptions{PartBytes: 5 << 20, Buffers: t.buffers})
	t.must(err)
	for at := 0; at < len(content); {
		n := min(len(content)-at, 300_007)
		m, err := up.Write(content[at : at+n])
		t.must(err)
		at += m
	}
	staged, err := up.Seal()
	t.must(err)
	b, err := json.Marshal(staged)
	t.must(err)
	var elsewhere storage.Staged
	t.must(json.Unmarshal(b, &elsewhere))
	return elsewhere
}

// big writes an object of any size, in the way that jobs do.
func (t *suite) big(key string, content []byte) storage.Info {
	t.Helper()
	if t.write != nil {
		return t.put(key, string(content))
	}
	t.must(t.out.DeleteAll(t.Context(), []string{t.prefix + key})) // not every store completes an upload over an object
	info, err := t.out.Complete(t.Context(), t.stage(key, content))
	t.must(err)
	return info
}

func (t *suite) stageAndComplete() {
	for _, size := range []int{0, 1, 20_000, 5 << 20, 5<<20 + 1, 11 << 20} {
		key := fmt.Sprint(size)
		content := random(size)
		staged := t.stage(key, content)
		numParts := max(1, (size+5<<20-1)/(5<<20))
		if t.out.Traits().JoinsParts > 0 {
			numParts = 1
		}
		if staged.Bytes != int64(size) || len(staged.Parts) != numParts {
			t.Errorf("%d bytes are staged as %d bytes in %d parts", size, staged.Bytes, len(staged.Parts))
		}
		if listed, err := t.out.List(t.Context(), t.prefix+key); err != nil || len(listed) != 0 {
			t.Errorf("a staged file can be seen: %v, %v", listed, err)
		}
		t.wantState(staged, storage.Open)
		info, err := t.out.Complete(t.Context(), staged)
		t.must(err)
		otherETag := staged.ETag() != "" && info.ETag != staged.ETag()
		if info.Size != int64(size) || info.ETag == "" || otherETag {
			t.Errorf("completed as %+v, expected ETag %s", info, staged.ETag())
		}
		t.wantState(staged, storage.Placed)
		again, err := t.out.Complete(t.Context(), staged)
		if err != nil || again.ETag != info.ETag {
			t.Errorf("completed again: %+v, %v", again, err)
		}
		got := make([]byte, size)
		f := t.out.Open(t.Context(), info)
		if _, err := f.ReadAt(got, 0); (err != nil && size > 0) || !bytes.Equal(got, content) {
			t.Errorf("%d bytes read back: %v", size, err)
		}
		t.must(f.Close())
	}
	if pending, err := t.out.ListUploads(t.Context(), t.prefix); err != nil || len(pending) != 0 {
		t.Errorf("uploads left: %v, %v", pending, err)
	}
}

// completeAll completes several uploads. One is an object already, and another does not exist any more.
func (t *suite) completeAll() {
	var staged []storage.Staged
	for i := range 5 {
		staged = append(staged, t.stage(fmt.Sprint(i), random(100*i)))
	}
	_, err := t.out.Complete(t.Context(), staged[3])
	t.must(err)
	for range 2 {
		t.must(t.out.CompleteAll(t.Context(), t.prefix, staged, 3))
		for _, s := range staged {
			t.wantState(s, storage.Placed)
		}
	}
	gone := t.stage("gone", random(10))
	t.must(t.out.Withdraw(t.Context(), gone))
	t.wantKind(t.out.CompleteAll(t.Context(), t.prefix, append(staged, gone), 3), storage.Lost, model.ReasonFilesLost)
}

func (t *suite) wantState(s storage.Staged, want storage.State) {
	t.Helper()
	if state, _, err := t.out.Inspect(t.Context(), s); err != nil || state != want {
		t.Errorf("%s: state %v, %v; want %v", s.Key, state, err, want)
	}
}

func (t *suite) stageDiscard() {
	for _, size := range []int{0, 100, 6 << 20} {
		up, err := t.out.Stage(t.Context(), t.prefix+"file", storage.StageOptions{PartBytes: 5 << 20, Buffers: t.buffers})
		t.must(err)
		if _, err := up.Write(random(size)); err != nil {
			t.Fatal(err)
		}
		t.must(up.Discard(t.Context()))
		t.must(up.Discard(t.Context()))
		if _, err := up.Write([]byte("x")); err == nil {
			t.Error("writing to a discarded upload must fail")
		}
	}
	staged := t.stage("sealed", random(100))
	t.must(t.out.AbortUpload(t.Context(), staged.Key, staged.UploadID))
	t.wantState(staged, storage.Missing)
}

// attempts stages one key several times, as the attempts of a task do. The others are dropped before or after the
// object is made, and must not change it.
func (t *suite) attempts() {
	drop := func() {
		up, err := t.out.Stage(t.Context(), t.prefix+"file", storage.StageOptions{PartBytes: 5 << 20, Buffers: t.buffers})
		t.must(err)
		_, err = up.Write([]byte("dropped"))
		t.must(err)
		_, err = up.Seal()
		t.must(err)
		t.must(up.Discard(t.Context()))
	}
	winner, loser := t.stage("file", []byte("winner")), t.stage("file", []byte("loser"))
	drop()
	_, err := t.out.Complete(t.Context(), winner)
	t.must(err)
	drop()
	t.must(t.out.AbortUpload(t.Context(), loser.Key, loser.UploadID))
	t.must(t.out.Withdraw(t.Context(), loser))
	if got := t.content("file"); got != "winner" {
		t.Errorf("the object contains %q, want the bytes of the attempt that was completed", got)
	}
}

func (t *suite) withdraw() {
	open, placed := t.stage("open", random(100)), t.stage("placed", random(100))
	if _, err := t.out.Complete(t.Context(), placed); err != nil {
		t.Fatal(err)
	}
	for range 2 { // it can be repeated
		for _, s := range []storage.Staged{open, placed} {
			t.must(t.out.Withdraw(t.Context(), s))
			t.wantState(s, storage.Missing)
		}
	}
	taken := t.stage("taken", random(100))
	t.big("taken", []byte("of somebody else"))
	t.must(t.out.Withdraw(t.Context(), taken))
	if got := t.content("taken"); got != "of somebody else" {
		t.Errorf("withdrawing removed another object: %q", got)
	}
	t.wantState(taken, storage.Taken)
}

func (t *suite) completeLost() {
	for _, size := range []int{0, 100} {
		s := t.stage("file", random(size))
		t.must(t.out.Withdraw(t.Context(), s))
		_, err := t.out.Complete(t.Context(), s)
		t.wantKind(err, storage.Lost, model.ReasonFilesLost)
	}
	damaged := t.stage("damaged", random(100))
	damaged.Parts[0].ETag = "00000000000000000000000000000000"
	t.wantState(damaged, storage.Damaged)
	_, err := t.out.Complete(t.Context(), damaged)
	t.wantKind(err, storage.Lost, model.ReasonFilesLost)
	broken := t.stage("broken", random(100))
	broken.Bytes = 6 << 20
	if _, err := t.out.Complete(t.Context(), broken); model.AsFailure(err, "").Reason != model.ReasonCorruption {
		t.Errorf("a handle that cannot be: %v", err)
	}
}

func (t *suite) completeTaken() {
	s := t.stage("file", random(100))
	t.must(t.out.AbortUpload(t.Context(), s.Key, s.UploadID))
	t.put("file", "of somebody else")
	_, err := t.out.Complete(t.Context(), s)
	t.wantKind(err, storage.Exists, model.ReasonConflict)
	if got := t.content("file"); got != "of somebody else" {
		t.Errorf("another object was replaced: %q", got)
	}
}

func (t *suite) sweep() {
	var want []string
	for i := range 30 {
		key := fmt.Sprintf("out/type=%d/part-%02d", i%3, i)
		t.stage(key, random(10))
		want = append(want, t.prefix+key)
	}
	t.stage("other", random(10))
	slices.Sort(want)
	pending, err := t.out.ListUploads(t.Context(), t.prefix+"out/")
	t.must(err)
	var got []string
	for _, p := range pending {
		got = append(got, p.Key)
		if p.Started == 0 {
			t.Errorf("%+v began never", p)
		}
		t.must(t.out.AbortUpload(t.Context(), p.Key, p.UploadID))
		t.must(t.out.AbortUpload(t.Context(), p.Key, p.UploadID))
	}
	if !slices.Equal(got, want) {
		t.Errorf("got uploads %q, want %q", got, want)
	}
	if pending, err := t.out.ListUploads(t.Context(), t.prefix); err != nil || len(pending) != 1 {
		t.Errorf("left: %v, %v; want one", pending, err)
	}
	var keys []string
	for i := range 40 {
		key := fmt.Sprintf("old/%d", i)
		if i%4 != 0 { // some are gone already
			t.put(key, "x")
		}
		keys = append(keys, t.prefix+key)
	}
	t.put("old/stays", "x")
	t.must(t.out.DeleteAll(t.Context(), keys))
	left, err := t.out.List(t.Context(), t.prefix+"old/")
	if err != nil || len(left) != 1 {
		t.Errorf("left: %v, %v; want one", left, err)
	}
	t.must(t.out.DeleteAll(t.Context(), nil))
}

func (t *suite) writeObject() {
	write := func(content string, replace bool, failure error) error {
		return t.out.WriteObject(t.Context(), t.prefix+"a.csv", int64(len(content)), replace, t.buffers,
			func(w io.Writer) error {
				_, err := io.WriteString(w, content)
				return errors.Join(err, failure)
			})
	}
	want := func(content string) {
		t.Helper()
		if got := t.content("a.csv"); got != content {
			t.Errorf("the object has %q, want %q", got, content)
		}
	}
	t.must(write("old", false, nil))
	if err := write("refused", false, nil); !storage.IsKind(err, storage.Exists) {
		t.Errorf("an object that exists: %v", err)
	}
	if err := write("incomplete", true, io.ErrUnexpectedEOF); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("content that fails: %v", err)
	}
	want("old")
	t.must(write("new", true, nil))
	want("new")
}
