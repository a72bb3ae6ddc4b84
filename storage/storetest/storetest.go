// Package storetest is the conformance test of object stores. It tests for each implementation what publishers and
// readers rely on.
package storetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

type test struct {
	name string
	run  func(t *suite)
}

// reading are the tests that only need a storage.Backend.
var reading = []test{
	{"List", (*suite).list},
	{"OddKeys", (*suite).oddKeys},
	{"Find", (*suite).find},
	{"ReadAt", (*suite).readAt},
	{"ReadChanged", (*suite).readChanged},
	{"ReadCompressed", (*suite).readCompressed},
	{"Prefetch", (*suite).readAhead},
}

// RunReading runs the tests for a store that can only be read. in is empty. put writes or replaces one of its objects,
// and may be called concurrently.
func RunReading(t *testing.T, in *storage.Bucket, put func(key string, content []byte)) {
	for _, c := range reading {
		t.Run(c.name, func(t *testing.T) { c.run(&suite{T: t, out: in, prefix: c.name + "/", write: put}) })
	}
}

// Run runs the whole test. open returns an output that is empty below prefix. Pages of its listings should have few
// objects, so that few objects are enough to test listings.
func Run(t *testing.T, open func(t *testing.T) (out *storage.Bucket, prefix string)) {
	for _, c := range slices.Concat(reading, []test{
		{"DeleteOddKeys", (*suite).deleteOddKeys},
		{"PutAbsent", (*suite).putAbsent},
		{"OneWinner", (*suite).oneWinner},
		{"Replace", (*suite).replace},
		{"DeleteIf", (*suite).deleteIf},
		{"Probe", (*suite).probe},
		{"StageAndComplete", (*suite).stageAndComplete},
		{"CompleteAll", (*suite).completeAll},
		{"StageDiscard", (*suite).stageDiscard},
		{"Attempts", (*suite).attempts},
		{"Withdraw", (*suite).withdraw},
		{"CompleteLost", (*suite).completeLost},
		{"CompleteTaken", (*suite).completeTaken},
		{"WriteObject", (*suite).writeObject},
		{"Sweep", (*suite).sweep},
		{"Cancelled", (*suite).cancelled},
	}) {
		t.Run(c.name, func(t *testing.T) {
			out, prefix := open(t)
			c.run(&suite{T: t, out: out, prefix: prefix + c.name + "/", buffers: storage.NewBuffers(64 << 20)})
		})
	}
}

type suite struct {
	*testing.T
	out     *storage.Bucket
	prefix  string
	buffers *storage.Buffers
	write   func(key string, content []byte) // nil if out can be written
}

func (t *suite) must(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantKind requires a typed failure.
func (t *suite) wantKind(err error, kind storage.Kind, reason model.Reason) {
	t.Helper()
	var f *model.Failure
	if !storage.IsKind(err, kind) || !errors.As(err, &f) || f.Reason != reason {
		t.Fatalf("got %v, want a failure of kind %q and reason %q", err, kind, reason)
	}
}

// put writes an object.
func (t *suite) put(key, content string) storage.Info {
	t.Helper()
	info, err := t.create(key, []byte(content))
	t.must(err)
	return info
}

func (t *suite) create(key string, content []byte) (storage.Info, error) {
	if t.write == nil {
		return t.out.PutAbsent(t.Context(), t.prefix+key, content, nil)
	}
	t.write(t.prefix+key, content)
	return t.out.Stat(t.Context(), t.prefix+key)
}

func (t *suite) content(key string) string {
	t.Helper()
	b, _, err := t.out.Get(t.Context(), t.prefix+key)
	t.must(err)
	return string(b)
}

func random(n int) []byte {
	b := make([]byte, n)
	rng := rand.NewChaCha8([32]byte{byte(n), byte(n >> 8)})
	_, _ = rng.Read(b) // never fails
	return b
}

// many writes objects concurrently.
func (t *suite) many(keys []string, content func(key string) string) {
	t.Helper()
	var wg sync.WaitGroup
	work := make(chan string)
	for range 16 {
		wg.Go(func() {
			for key := range work {
				if _, err := t.create(key, []byte(content(key))); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for _, key := range keys {
		work <- key
	}
	close(work)
	wg.Wait()
}

func (t *suite) list() {
	var keys []string
	for d := range 7 {
		for i := range []int{1, 40, 3, 0, 25, 90, 2}[d] {
			keys = append(keys, fmt.Sprintf("in/day=2024-01-%02d/part-%05d.parquet", d, i*37))
		}
	}
	for i := range 60 {
		keys = append(keys, fmt.Sprintf("in/flat-%c%d.parquet", "äbcz"[i%4], i))
	}
	keys = append(keys, "inside", "in.txt")
	slices.Sort(keys)
	t.many(keys, func(key string) string { return key })
	for _, prefix := range []string{"", "in", "in/", "in/day=2024-01-0", "in/day=2024-01-05/", "in/day=2024-01-05/part-0",
		"nothing"} {
		var want, got []string
		for _, key := range keys {
			if strings.HasPrefix(key, prefix) {
				want = append(want, key)
			}
		}
		infos, err := t.out.List(t.Context(), t.prefix+prefix)
		t.must(err)
		for _, info := range infos {
			key := strings.TrimPrefix(info.Key, t.prefix)
			got = append(got, key)
			if info.Size != int64(len(key)) || info.ETag == "" || strings.Contains(info.ETag, `"`) || info.ModTime == 0 {
				t.Errorf("listed as %+v", info)
			}
			if info.Key == t.prefix+"in.txt" {
				stat, err := t.out.Stat(t.Context(), info.Key)
				t.must(err)
				if stat.Size != info.Size || stat.ETag != info.ETag {
					t.Errorf("listed as %+v, but Stat says %+v", info, stat)
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("prefix %q: got %d keys %q, want %d keys %q", prefix, len(got), got, len(want), want)
		}
	}
}

func (t *suite) find() {
	for _, key := range []string{
		"in/a.parquet", "in/day=1/b.parquet", "in/day=2/c.parquet", "in/day=2/d.csv", "in/_SUCCESS", "in/_sluice/claim-1",
		"in/.hidden/e.parquet", "in/day=2/_temporary/f.parquet", "in/_day=3/g.parquet", "in/x.tmp", "in/y.tmp/h.parquet",
		"in/v=x.tmp/i.parquet", "in/[odd].parquet", "inx/j.parquet",
	} {
		t.put(key, "x")
	}
	t.put("in/empty.parquet", "")
	for _, c := range []struct{ input, want string }{
		{"in", "[odd].parquet _day=3/g.parquet a.parquet day=1/b.parquet day=2/c.parquet day=2/d.csv v=x.tmp/i.parquet"},
		{"in/", "[odd].parquet _day=3/g.parquet a.parquet day=1/b.parquet day=2/c.parquet day=2/d.csv v=x.tmp/i.parquet"},
		{"in/day=2", "c.parquet d.csv"},
		{"in/a.parquet", "a.parquet"},
		{"in/empty.parquet", "empty.parquet"},
		{"in/[odd].parquet", "[odd].parquet"},
		{"in/day=*", "day=1/b.parquet day=2/c.parquet day=2/d.csv"},
		{"in/day=*/*.parquet", "day=1/b.parquet day=2/c.parquet"},
		{"in/day=[2-9]/?.csv", "day=2/d.csv"},
		{"in/*", "[odd].parquet _day=3/g.parquet a.parquet day=1/b.parquet day=2/c.parquet day=2/d.csv v=x.tmp/i.parquet"},
		{"in/_S*", "_SUCCESS"},
		{"in/*.tmp", "v=x.tmp/i.parquet x.tmp y.tmp/h.parquet"},
		{"i*/j.parquet", "inx/j.parquet"},
	} {
		found, err := t.out.Find(t.Context(), t.prefix+c.input)
		if err != nil {
			t.Errorf("%s: %v, want no error", c.input, err)
			continue
		}
		var got []string
		for _, f := range found.Files {
			got = append(got, f.RelPath)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", c.input, got, c.want)
		}
	}
	for _, input := range []string{"nothing", "in/nothing*", "in/.hidden/nothing", "in/[", "in/day=9/"} {
		if _, err := t.out.Find(t.Context(), t.prefix+input); model.AsFailure(err, "").Reason != model.ReasonUser ||
			err == nil {
			t.Errorf("%s: got %v, want a failure of the user's", input, err)
		}
	}
}

func (t *suite) readAt() {
	for _, size := range []int{1, 100, 3 << 20} {
		content := random(size)
		info := t.big(fmt.Sprint(size), content)
		f := t.out.Open(t.Context(), info)
		rng := rand.New(rand.NewPCG(1, uint64(size)))
		for range 40 {
			off, n := rng.Int64N(int64(size)+2), rng.IntN(min(size, 300_000)+2)
			got, want := make([]byte, n), make([]byte, n)
			gotN, gotErr := f.ReadAt(got, off)
			wantN, wantErr := bytes.NewReader(content).ReadAt(want, off)
			wrongError := (gotErr == nil) != (wantErr == nil) || (gotErr != nil && !errors.Is(gotErr, io.EOF))
			if gotN != wantN || !bytes.Equal(got[:gotN], want[:wantN]) || wrongError {
				t.Fatalf("%d bytes: ReadAt(%d bytes, %d) = %d, %v; want %d, %v", size, n, off, gotN, gotErr, wantN, wantErr)
			}
		}
		t.must(f.Close())
	}
	f := t.out.Open(t.Context(), storage.Info{Key: t.prefix + "missing", Size: 10, ETag: "0"})
	defer f.Close() //nolint:errcheck // it never fails
	_, err := f.ReadAt(make([]byte, 5), 0)
	t.wantKind(err, storage.NotFound, model.ReasonInput)
	if !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%v is not fs.ErrNotExist", err)
	}
	_, err = t.out.Stat(t.Context(), t.prefix+"missing")
	t.wantKind(err, storage.NotFound, model.ReasonInput)
	_, _, err = t.out.Get(t.Context(), t.prefix+"missing")
	t.wantKind(err, storage.NotFound, model.ReasonInput)
}

// readChanged overwrites an object while it is read: small objects, and objects that need several requests.
func (t *suite) readChanged() {
	for _, size := range []int{1000, 3 << 20} {
		key := fmt.Sprint(size)
		planned := t.big(key, random(size))
		for name, content := range map[string][]byte{"other bytes": bytes.Repeat([]byte("x"), size),
			"longer": random(size + 1), "shorter": random(size - 1)} {
			t.big(key, content)
			f := t.out.Open(t.Context(), planned)
			_, err := f.ReadAt(make([]byte, size), 0)
			t.wantKind(err, storage.Changed, model.ReasonInput)
			if !strings.Contains(err.Error(), t.prefix+key) {
				t.Errorf("%s: %v does not name the object", name, err)
			}
			t.must(f.Close())
		}
	}
}

func (t *suite) readAhead() {
	content := random(4 << 20)
	info := t.big("file", content)
	f := t.out.Open(t.Context(), info)
	defer f.Close() //nolint:errcheck // it never fails
	ranges := []storage.Range{{Offset: 0, Bytes: 1000}, {Offset: 1000, Bytes: 50_000}, {Offset: 60_000, Bytes: 10_000},
		{Offset: 2 << 20, Bytes: 1 << 20}, {Offset: 4<<20 - 100, Bytes: 1000}}
	f.Prefetch(ranges...)
	var wg sync.WaitGroup
	for _, r := range ranges {
		r.Bytes = min(r.Bytes, int64(len(content))-r.Offset)
		wg.Go(func() {
			got := make([]byte, r.Bytes)
			if n, err := f.ReadAt(got, r.Offset); int64(n) != r.Bytes || err != nil {
				t.Errorf("%v: %d, %v; want %d bytes", r, n, err, r.Bytes)
			}
			if !bytes.Equal(got, content[r.Offset:r.End()]) {
				t.Errorf("%v: other bytes", r)
			}
		})
	}
	wg.Wait()
	got := make([]byte, len(content)) // and all of it, announced or not
	if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, content) {
		t.Errorf("reading all: %v", err)
	}
}

func (t *suite) putAbsent() {
	info := t.put("commit", "job-1")
	if info.ETag == "" || info.Size != 5 {
		t.Errorf("put as %+v", info)
	}
	again, err := t.out.PutAbsent(t.Context(), t.prefix+"commit", []byte("job-1"), nil)
	if err != nil || again.ETag != info.ETag {
		t.Errorf("the same object again: %+v, %v", again, err)
	}
	_, err = t.out.PutAbsent(t.Context(), t.prefix+"commit", []byte("job-2"), nil)
	t.wantKind(err, storage.Exists, model.ReasonConflict)
	if !errors.Is(err, fs.ErrExist) {
		t.Errorf("%v is not fs.ErrExist", err)
	}
	mine := func(existing []byte) bool { return bytes.HasPrefix(existing, []byte("job-1")) }
	if _, err := t.out.PutAbsent(t.Context(), t.prefix+"commit", []byte("job-1, a later try"), mine); err != nil {
		t.Errorf("an object of ours: %v", err)
	}
	if got := t.content("commit"); got != "job-1" {
		t.Errorf("the first put must stand, got %q", got)
	}
	if _, err := t.out.PutAbsent(t.Context(), t.prefix+"empty", nil, nil); err != nil {
		t.Errorf("an empty object: %v", err)
	}
}

// oneWinner writes one object from many goroutines at the same time. Only one may succeed.
func (t *suite) oneWinner() {
	for round := range 4 {
		var winners atomic.Int64
		var wg sync.WaitGroup
		for i := range 12 {
			wg.Go(func() {
				body := fmt.Sprintf("job-%d", i)
				_, err := t.out.PutAbsent(t.Context(), fmt.Sprint(t.prefix, round), []byte(body), nil)
				switch {
				case err == nil:
					winners.Add(1)
				case !storage.IsKind(err, storage.Exists):
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if winners.Load() != 1 {
			t.Fatalf("%d jobs put one object only if absent", winners.Load())
		}
	}
}

func (t *suite) replace() {
	first := t.put("claim", "beat 1")
	second, err := t.out.Replace(t.Context(), t.prefix+"claim", []byte("beat 2"), first.ETag)
	t.must(err)
	_, err = t.out.Replace(t.Context(), t.prefix+"claim", []byte("beat 3"), first.ETag)
	t.wantKind(err, storage.Changed, model.ReasonInput)
	if got := t.content("claim"); got != "beat 2" {
		t.Fatalf("an old ETag replaced the object: %q", got)
	}
	if outcome, err := t.out.DeleteIf(t.Context(), second); err != nil || outcome != storage.Deleted {
		t.Fatalf("%v, %v; want storage.Deleted", outcome, err)
	}
	// A process that lost its claim must not write it again.
	_, err = t.out.Replace(t.Context(), t.prefix+"claim", []byte("beat 3"), second.ETag)
	t.wantKind(err, storage.Changed, model.ReasonInput)
	_, err = t.out.Stat(t.Context(), t.prefix+"claim")
	t.wantKind(err, storage.NotFound, model.ReasonInput)
}

// deleteIf runs with and without a call of Probe.
func (t *suite) deleteIf() {
	for range 2 {
		old := t.put("file", "old")
		check := func(want storage.Info, outcome storage.Outcome) {
			t.Helper()
			if got, err := t.out.DeleteIf(t.Context(), want); err != nil || got != outcome {
				t.Fatalf("got %v, %v; want %v", got, err, outcome)
			}
		}
		changed := old
		changed.ETag = "00000000000000000000000000000000"
		check(changed, storage.Kept)
		if _, err := t.out.Replace(t.Context(), old.Key, []byte("new"), old.ETag); err != nil {
			t.Fatal(err)
		}
		check(old, storage.Kept)
		if got := t.content("file"); got != "new" {
			t.Fatalf("got %q, want the new content", got)
		}
		now, err := t.out.Stat(t.Context(), old.Key)
		t.must(err)
		check(now, storage.Deleted)
		if got, err := t.out.DeleteIf(t.Context(), now); err != nil || got == storage.Kept {
			t.Fatalf("deleting twice: %v, %v", got, err)
		}
		if _, err := t.out.Probe(t.Context(), t.prefix+"probe"); err != nil {
			t.Fatal(err)
		}
	}
}

func (t *suite) probe() {
	able, err := t.out.Probe(t.Context(), t.prefix+"probe")
	t.must(err)
	if able != (storage.Abilities{PutIfAbsent: true, PutIfMatch: true, DeleteIfMatch: true}) {
		t.Errorf("the store is said to lack something: %+v", able)
	}
	left, err := t.out.List(t.Context(), t.prefix)
	if err != nil || len(left) != 0 {
		t.Errorf("the probe left %v, %v", left, err)
	}
}

func (t *suite) cancelled() {
	why := errors.New("the job was cancelled")
	ctx, cancel := context.WithCancelCause(t.Context())
	info := t.put("file", "x")
	cancel(why)
	for name, call := range map[string]func() error{
		"list": func() error { _, err := t.out.List(ctx, t.prefix); return err },
		"find": func() error { _, err := t.out.Find(ctx, t.prefix); return err },
		"stat": func() error { _, err := t.out.Stat(ctx, info.Key); return err },
		"read": func() error {
			f := t.out.Open(ctx, info)
			defer f.Close() //nolint:errcheck // it never fails
			_, err := f.ReadAt(make([]byte, 1), 0)
			return err
		},
		"put": func() error { _, err := t.out.PutAbsent(ctx, t.prefix+"other", nil, nil); return err },
		"stage": func() error {
			up, err := t.out.Stage(ctx, t.prefix+"other", storage.StageOptions{PartBytes: 5 << 20, Buffers: t.buffers})
			if err != nil {
				return err
			}
			_, werr := up.Write(random(100))
			_, serr := up.Seal()
			return errors.Join(werr, serr)
		},
		"delete": func() error { return t.out.DeleteAll(ctx, []string{info.Key}) },
	} {
		if err := call(); !errors.Is(err, why) {
			t.Errorf("%s: got %v, want the context's cause", name, err)
		}
	}
}
