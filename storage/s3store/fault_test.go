package s3store_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3store"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/storetest"
)

// TestConformanceOnABadDay has every kind of passing fault all the time.
func TestConformanceOnABadDay(t *testing.T) {
	testpart.Only(t, "slow", "race", "platforms")
	server := s3test.Start(t)
	server.Bucket(t, bucketName)
	proxy := s3test.NewProxy(t, server.URL)
	again := []storage.Op{storage.OpPut, storage.OpUploadPart, storage.OpCompleteUpload, storage.OpDeleteMany,
		storage.OpGet, storage.OpHead, storage.OpList, storage.OpAbortUpload}
	rules := []*s3test.Rule{
		{Rate: 0.02, Action: s3test.Action{Status: 503, Code: "SlowDown"}},
		{Rate: 0.02, Action: s3test.Action{Status: 500, Code: "InternalError"}},
		{Rate: 0.02, Action: s3test.Action{Reset: true}},
		{Rate: 0.02, Action: s3test.Action{LoseAnswer: true}, Ops: again},
		{Rate: 0.1, Action: s3test.Action{CutAfter: 50}, Ops: []storage.Op{storage.OpGet, storage.OpList}},
		{Rate: 0.08, Action: s3test.Action{Status: 409, Code: "ConditionalRequestConflict"},
			Ops: []storage.Op{storage.OpPut, storage.OpCompleteUpload}},
		{Rate: 0.3, Action: s3test.Action{Status: 200, Code: "InternalError"}, Ops: []storage.Op{storage.OpCompleteUpload}},
	}
	for _, r := range rules {
		proxy.Add(r)
	}
	storetest.Run(t, func(t *testing.T) (*storage.Bucket, string) {
		return open(t, proxy.URL, func(c *storage.Config) { c.MaxTries = 16 }), below(t)
	})
	for _, r := range rules {
		if r.Fired() == 0 {
			t.Errorf("%+v never happened", r.Action)
		}
	}
}

// world is a bucket behind a proxy.
type world struct {
	*testing.T
	proxy *s3test.Proxy
	out   *storage.Bucket
	base  string
}

func newWorld(t *testing.T, change func(*storage.Config)) *world {
	t.Helper()
	server := s3test.Start(t)
	server.Bucket(t, bucketName)
	proxy := s3test.NewProxy(t, server.URL)
	return &world{T: t, proxy: proxy, out: open(t, proxy.URL, change), base: "out/"}
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) stage(key string, content []byte) storage.Staged {
	w.Helper()
	up, err := w.out.Stage(w.Context(), w.base+key,
		storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(32 << 20)})
	w.must(err)
	_, err = up.Write(content)
	w.must(err)
	s, err := up.Seal()
	w.must(err)
	return s
}

// job does everything that a publish does, once.
func (w *world) job() error {
	ctx := w.Context()
	out := w.out
	if _, err := out.Probe(ctx, w.base+"probe"); err != nil {
		return err
	}
	claim, err := out.PutAbsent(ctx, w.base+"claim", []byte("job-1"), nil)
	if err != nil {
		return err
	}
	if claim, err = out.Replace(ctx, claim.Key, []byte("job-1, beat 2"), claim.ETag); err != nil {
		return err
	}
	content := bytes.Repeat([]byte("0123456789"), 30_000)
	up, err := out.Stage(ctx, w.base+"data/file",
		storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(32 << 20)})
	if err != nil {
		return err
	}
	if _, err := up.Write(content); err != nil {
		return err
	}
	staged, err := up.Seal()
	if err != nil {
		return err
	}
	if state, _, err := out.Inspect(ctx, staged); err != nil || state != storage.Open {
		return fmt.Errorf("state %v, %w", state, err)
	}
	info, err := out.Complete(ctx, staged)
	if err != nil {
		return err
	}
	if pending, err := out.ListUploads(ctx, w.base); err != nil {
		return fmt.Errorf("uploads %v, %w", pending, err)
	}
	listed, err := out.List(ctx, w.base+"data/")
	if err != nil || len(listed) != 1 {
		return fmt.Errorf("listed %v, %w", listed, err)
	}
	f := out.Open(ctx, listed[0])
	got := make([]byte, len(content))
	if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, content) {
		return fmt.Errorf("read back: %w", err)
	}
	if _, err := out.DeleteIf(ctx, info); err != nil {
		return err
	}
	if _, err := out.DeleteIf(ctx, claim); err != nil {
		return err
	}
	if err := out.DeleteAll(ctx, []string{info.Key, claim.Key}); err != nil {
		return err
	}
	lost, err := out.Stage(ctx, w.base+"data/lost",
		storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(32 << 20)})
	if err != nil {
		return err
	}
	if _, err := lost.Seal(); err != nil {
		return err
	}
	return errors.Join(lost.Discard(ctx), f.Close())
}

// TestEveryRequestSurvivesOneFault plays each passing fault once for each kind of request.
func TestEveryRequestSurvivesOneFault(t *testing.T) {
	testpart.Only(t, "guards", "race", "platforms")
	w := newWorld(t, nil)
	patient := w.out
	// On a busy machine, other requests exceed this deadline too, and need more tries.
	impatient := open(t, w.proxy.URL, func(c *storage.Config) {
		c.RequestTime, c.SlowestRate = 100*time.Millisecond, 100<<20
		c.MaxTries = 200
	})
	for name, action := range map[string]s3test.Action{
		"503": {Status: 503, Code: "SlowDown"}, "429": {Status: 429, Code: "TooManyRequests"},
		"500":   {Status: 500, Code: "InternalError"},
		"reset": {Reset: true}, "answer lost": {LoseAnswer: true}, "answer cut": {CutAfter: 20},
		"no answer": {Hang: true}, "bad digest": {Status: 400, Code: "BadDigest"},
	} {
		w.out = patient
		if action.Hang {
			w.out = impatient
		}
		bodies := []storage.Op{storage.OpPut, storage.OpUploadPart, storage.OpDeleteMany}
		asked := []storage.Op{storage.OpGet, storage.OpHead, storage.OpList, storage.OpListParts, storage.OpListUploads}
		for op := storage.OpGet; op <= storage.OpListUploads; op++ {
			if name == "bad digest" && !slices.Contains(bodies, op) {
				continue
			}
			w.base = fmt.Sprintf("%s/%v/", name, op)
			before := w.out.Counts()
			rule := w.proxy.Add(&s3test.Rule{Ops: []storage.Op{op}, Times: 1, Action: action})
			if err := w.job(); err != nil {
				t.Errorf("%s of a %v: %v", name, op, err)
			}
			if rule.Fired() != 1 {
				t.Errorf("%s of a %v did not happen", name, op)
			}
			counts := w.out.Counts().Since(before)
			// An answer without a body cannot be cut, and net/http itself sends a GET or HEAD again on
			// another connection when one that was used before breaks.
			again := (action.Reset || action.LoseAnswer) && slices.Contains(asked, op)
			if counts.Retries == 0 && action.CutAfter == 0 && !again {
				t.Errorf("%s of a %v: nothing was repeated: %+v", name, op, counts)
			}
			w.proxy.Clear()
		}
	}
	if left, err := w.out.List(t.Context(), ""); err != nil || len(left) != 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

func (w *world) wantKind(err error, kind storage.Kind, reason model.Reason, words ...string) {
	w.Helper()
	var f *model.Failure
	if !storage.IsKind(err, kind) || !errors.As(err, &f) || f.Reason != reason {
		w.Fatalf("got %v, want a failure of kind %q and reason %q", err, kind, reason)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			w.Errorf("%q does not say %q", err, word)
		}
	}
}

func TestCompletedUploadWhoseAnswerWasLost(t *testing.T) {
	w := newWorld(t, nil)
	s := w.stage("file", []byte("rows"))
	lost := w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Times: 1,
		Action: s3test.Action{LoseAnswer: true}})
	gone := w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload},
		Action: s3test.Action{Status: 404, Code: "NoSuchUpload"}})
	info, err := w.out.Complete(t.Context(), s)
	w.must(err)
	if info.Token != s.Token || lost.Fired() != 1 || gone.Fired() != 1 {
		t.Errorf("%+v; lost %d, gone %d", info, lost.Fired(), gone.Fired())
	}
}

// slowly plays a store that takes some time to make an object, and knows no upload meanwhile. The channel is closed
// when the object is there.
func (w *world) slowly(d time.Duration) <-chan struct{} {
	done := make(chan struct{})
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Times: 1,
		Action: s3test.Action{Late: d, Then: func() { close(done) }}})
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload, storage.OpAbortUpload},
		Action: s3test.Action{Status: 404, Code: "NoSuchUpload"}})
	return done
}

func TestCompletionThatTakesLongerThanItsRequest(t *testing.T) {
	w := newWorld(t, nil)
	s := w.stage("file", []byte("rows"))
	done := w.slowly(100 * time.Millisecond)
	info, err := w.out.Complete(t.Context(), s)
	if err != nil || info.Token != s.Token {
		t.Errorf("%+v, %v; want the token %v", info, err, s.Token)
	}
	<-done
}

// What a job takes back must not appear later: as long as the store may still make the object, taking it back fails.
func TestWithdrawnFileDoesNotAppearLater(t *testing.T) {
	w := newWorld(t, func(c *storage.Config) { c.MaxTries = 1 })
	s := w.stage("file", []byte("rows"))
	done := w.slowly(100 * time.Millisecond)
	if _, err := w.out.Complete(t.Context(), s); err == nil {
		t.Error("the answer was lost, and that is no error")
	}
	w.wantKind(w.out.Withdraw(t.Context(), s), storage.Pending, model.ReasonPending, "may still")
	<-done
	w.must(w.out.Withdraw(t.Context(), s))
	if state, _, err := w.out.Inspect(t.Context(), s); err != nil || state != storage.Missing {
		t.Errorf("state %v, %v", state, err)
	}
}

func TestExpiredUploadIsALostFile(t *testing.T) {
	w := newWorld(t, nil)
	s := w.stage("file", []byte("rows"))
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload, storage.OpListParts},
		Action: s3test.Action{Status: 404, Code: "NoSuchUpload"}})
	_, err := w.out.Complete(t.Context(), s)
	w.wantKind(err, storage.Lost, model.ReasonFilesLost, "s3://lake/out/file", "expired")
	if state, _, err := w.out.Inspect(t.Context(), s); err != nil || state != storage.Missing {
		t.Errorf("state %v, %v", state, err)
	}
}

func TestUploadThatExpiresWhileItIsWritten(t *testing.T) {
	w := newWorld(t, nil)
	up, err := w.out.Stage(t.Context(), w.base+"file",
		storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(32 << 20)})
	w.must(err)
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpUploadPart}, Skip: 1,
		Action: s3test.Action{Status: 404, Code: "NoSuchUpload"}})
	_, werr := up.Write(make([]byte, 11<<20))
	_, serr := up.Seal()
	w.wantKind(errors.Join(werr, serr), storage.NoUpload, model.ReasonIO)
	w.must(up.Discard(t.Context()))
}

func TestSuccessWithoutAnObject(t *testing.T) {
	w := newWorld(t, nil)
	s := w.stage("file", []byte("rows"))
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Times: 2, Action: s3test.Action{Pretend: true}})
	if _, err := w.out.Complete(t.Context(), s); err != nil {
		t.Errorf("the upload was still there: %v", err)
	}
	s = w.stage("other", []byte("rows"))
	always := w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Action: s3test.Action{Pretend: true}})
	_, err := w.out.Complete(t.Context(), s)
	w.wantKind(err, storage.Lost, model.ReasonFilesLost, "but the object does not exist")
	if always.Fired() != w.out.Config().MaxTries {
		t.Errorf("asked %d times", always.Fired())
	}
}

func TestAnObjectWithAnotherETag(t *testing.T) {
	w := newWorld(t, nil)
	s := w.stage("file", []byte("rows"))
	if _, err := w.out.Complete(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Action: s3test.Action{Pretend: true}})
	_, err := w.out.Complete(t.Context(), s)
	w.wantKind(err, storage.Exists, model.ReasonConflict, "ETag")
}

func TestConflictsAndPreconditions(t *testing.T) {
	w := newWorld(t, nil)
	conflict := s3test.Action{Status: 409, Code: "ConditionalRequestConflict"}
	precondition := s3test.Action{Status: 412, Code: "PreconditionFailed"}

	// 409: again.
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpPut, storage.OpCompleteUpload, storage.OpDelete}, Times: 3,
		Action: conflict})
	claim, err := w.out.PutAbsent(t.Context(), w.base+"claim", []byte("job-1"), nil)
	w.must(err)
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpCompleteUpload}, Times: 3, Action: conflict})
	s := w.stage("file", []byte("rows"))
	if _, err := w.out.Complete(t.Context(), s); err != nil {
		t.Error(err)
	}

	// 412 on our own put whose answer was lost.
	lost := w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpPut}, Times: 1, Action: s3test.Action{LoseAnswer: true}})
	if _, err := w.out.PutAbsent(t.Context(), w.base+"commit", []byte("job-1"), nil); err != nil || lost.Fired() != 1 {
		t.Errorf("%v, %d answers lost", err, lost.Fired())
	}
	// The same of a claim's beat.
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpPut}, Times: 1, Action: s3test.Action{LoseAnswer: true}})
	if claim, err = w.out.Replace(t.Context(), claim.Key, []byte("job-1, beat 2"), claim.ETag); err != nil {
		t.Error(err)
	}
	// And of a delete: it is gone, and that is no error.
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpDelete}, Times: 1, Action: s3test.Action{LoseAnswer: true}})
	if outcome, err := w.out.DeleteIf(t.Context(), claim); err != nil || outcome == storage.Kept {
		t.Errorf("%v, %v; want no error and another outcome than storage.Kept", outcome, err)
	}

	// 412 by an object that is gone when it is looked at.
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpPut}, Times: 1, Action: precondition})
	if _, err := w.out.PutAbsent(t.Context(), w.base+"claim", []byte("job-2"), nil); err != nil {
		t.Error(err)
	}
	// A store that says 412 for ever is not believed for ever.
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpPut}, Action: precondition})
	_, err = w.out.PutAbsent(t.Context(), w.base+"nothing", []byte("job-2"), nil)
	w.wantKind(err, storage.Exists, model.ReasonConflict)
}

func TestCutAnswerGoesOnWhereItWasCut(t *testing.T) {
	w := newWorld(t, nil)
	content := make([]byte, 4<<20)
	rng := rand.NewChaCha8([32]byte{1})
	_, _ = rng.Read(content)
	info, err := w.out.Complete(t.Context(), w.stage("file", content))
	w.must(err)
	before := w.out.Counts()
	w.proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpGet}, Times: 3, Action: s3test.Action{CutAfter: 1 << 20}})
	f := w.out.Open(t.Context(), info)
	defer f.Close()
	got := make([]byte, len(content))
	if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, content) {
		t.Fatalf("other bytes, %v", err)
	}
	// A reset may throw away what lay in the socket's buffer: more than the content is never read.
	counts := w.out.Counts().Since(before)
	if counts.Get != 4 || counts.Retries != 3 || counts.BytesRead != int64(len(content)) {
		t.Errorf("%+v, want 4 requests, 3 retries and %d bytes", counts, len(content))
	}
}

func TestAStoreThatIsGoneFailsAfterItsTries(t *testing.T) {
	w := newWorld(t, func(c *storage.Config) { c.MaxTries = 3 })
	for _, c := range []struct {
		action s3test.Action
		kind   storage.Kind
		words  []string
	}{
		{s3test.Action{Status: 503, Code: "SlowDown"}, storage.Throttled, []string{"503", "SlowDown", "tried 3 times"}},
		{s3test.Action{Status: 500, Code: "InternalError"}, storage.Unavailable, []string{"500", "InternalError"}},
		{s3test.Action{Reset: true}, storage.Unavailable, []string{"reset"}},
	} {
		rule := w.proxy.Add(&s3test.Rule{Action: c.action})
		_, err := w.out.List(t.Context(), "in/")
		w.wantKind(err, c.kind, model.ReasonIO, append(c.words, "s3://lake/in/")...)
		if rule.Fired() < 3 { // net/http may send a GET again by itself
			t.Errorf("asked %d times", rule.Fired())
		}
		w.proxy.Clear()
	}
	if limit := w.out.Limits()["in/"]; limit.Cuts == 0 || limit.Limit >= w.out.Config().StartInFlight {
		t.Errorf("three refusals taught nothing: %+v", limit)
	}
	if other := w.out.Limits()["out/"]; other.Cuts != 0 {
		t.Errorf("another prefix was slowed down: %+v", other)
	}
}

func TestWrongBucketKeyAndRights(t *testing.T) {
	server := s3test.Start(t)
	server.Bucket(t, bucketName)
	b := open(t, server.URL, nil)
	w := &world{T: t, out: b}
	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	wrong := open2(t, bucketName)
	_, err := wrong.List(t.Context(), "in/")
	w.wantKind(err, storage.Denied, model.ReasonUser, "AWS_SECRET_ACCESS_KEY", "s3://lake/in/")
	_, err = wrong.Find(t.Context(), "in") // begins with HEAD, whose answer has no body
	w.wantKind(err, storage.Denied, model.ReasonUser, "AWS_SECRET_ACCESS_KEY", "s3://lake/in")
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	_, err = open2(t, "nobucket").Find(t.Context(), "in")
	w.wantKind(err, storage.NoBucket, model.ReasonUser, "s3://nobucket/in")
	_, err = open2(t, "nobucket").Probe(t.Context(), "out/probe")
	w.wantKind(err, storage.NoBucket, model.ReasonUser)
	proxy := s3test.NewProxy(t, server.URL)
	proxy.Add(&s3test.Rule{Ops: []storage.Op{storage.OpPut, storage.OpCreateUpload},
		Action: s3test.Action{Status: 403, Code: "AccessDenied"}})
	w.out = open(t, proxy.URL, nil)
	_, err = w.out.Probe(t.Context(), "out/probe")
	w.wantKind(err, storage.Denied, model.ReasonUser, "out/probe", "s3:PutObject")
	up, err := w.out.Stage(t.Context(), "out/file",
		storage.StageOptions{PartBytes: 5 << 20, Buffers: storage.NewBuffers(1 << 20)})
	w.must(err)
	_, err = up.Seal()
	w.wantKind(err, storage.Denied, model.ReasonUser, "out/file")
	proxy.Clear()
	proxy.Add(&s3test.Rule{Action: s3test.Action{Status: 507, Code: "XMinioStorageFull"}})
	_, err = w.out.PutAbsent(t.Context(), "out/claim", nil, nil)
	w.wantKind(err, storage.Full, model.ReasonDiskFull)
}

// open2 opens a bucket with what the environment says at this moment.
func open2(t *testing.T, name string) *storage.Bucket {
	t.Helper()
	store, err := s3store.Open(t.Context(), name, s3store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	b, err := storage.New(storage.S3, name, store, storage.Default(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestOptionsInsteadOfEnvironment has everything from Options, and no checksums, which some stores do not know.
func TestOptionsInsteadOfEnvironment(t *testing.T) {
	server := s3test.Start(t)
	server.Bucket(t, bucketName)
	s3test.Env(t, "")
	t.Setenv("AWS_REGION", "")
	if _, err := s3store.Open(t.Context(), bucketName, s3store.Options{}); err == nil ||
		!strings.Contains(err.Error(), "AWS_REGION") {
		t.Errorf("without region and endpoint: %v", err)
	}
	t.Setenv("AWS_REQUEST_CHECKSUM_CALCULATION", "when_required")
	store, err := s3store.Open(t.Context(), bucketName, s3store.Options{Endpoint: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	b, err := storage.New(storage.S3, bucketName, store, storage.Default(), nil)
	if err != nil {
		t.Fatal(err)
	}
	w := &world{T: t, out: b, base: "out/"}
	for range 2 {
		content := bytes.Repeat([]byte("0123456789"), 600_000)
		s := w.stage("file", content)
		info, err := b.Complete(t.Context(), s)
		w.must(err)
		got, _, err := b.Get(t.Context(), info.Key)
		if err != nil || !bytes.Equal(got, content) {
			t.Errorf("other bytes, %v", err)
		}
		w.must(b.DeleteAll(t.Context(), []string{info.Key}))
	}
}
