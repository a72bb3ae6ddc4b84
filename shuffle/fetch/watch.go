package fetch

import (
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/model/message"
)

const (
	// maxStep limits the time that one update of a watch counts. Updates are at most a second apart, so more time means
	// that this process did not run, which is not the fault of a holder.
	maxStep = 2 * time.Second
	// minEstimate is the least growth of an estimate that is progress. Pings take 17 bytes every 10 s.
	minEstimate = 1 << 10
	// maxEstimate limits the estimate of one message. Beyond it, the bytes on the connection belong to other calls.
	maxEstimate = 4 * maxFrame
	// busyFor is how long a notice or the answer "busy" explains that nothing else arrives.
	busyFor = 10 * time.Second
	// minPause is the least time between two messages that counts as a pause of the reader.
	minPause = 20 * time.Millisecond
)

// watch measures the progress of one stream at one holder, over all its tries. The mutex of the tracker guards it.
type watch struct {
	tracker *Tracker
	subject subject
	addr    string
	// received counts the bytes on the connection to addr; it may be nil. seen is its value at the last poll.
	received *atomic.Int64
	seen     int64
	// Operations on files, and the bytes that they have read, since the last poll. They need no lock.
	fileSteps, fileBytes atomic.Int64

	waits   bool          // for the holder, not for the reader
	updated time.Time     // when the time was last added to waited
	waited  time.Duration // since the last progress
	cause   string        // the last error since then
	busy    bool          // that error does not indicate a fault, or the holder has sent a notice
	noticed bool          // a notice has arrived since the last report
	// excused is the part of waited before the last sign that the holder is busy. If the signs end, only the rest counts
	// as silence. Otherwise one late notice would turn a wait of minutes in a queue into a silence of minutes.
	excused time.Duration

	calling bool          // a call is open
	silent  time.Duration // the part of waited that belongs to this call
	polled  bool          // the call has waited for its next message since the last poll
	// Bytes after the last verified piece: those of the whole messages of this call, an estimate of the next message,
	// and the most that any call has reached. Only bytes beyond that are progress.
	whole, estimate, reached int64

	// The sample of the holder's speed at the beginning of the call; see message.Fetching.
	sampling    bool
	sampleBytes int64
	sampleTime  time.Duration
	paused      time.Duration // since the last message
}

// watch begins to watch a holder. The caller must call end.
func (t *Tracker) watch(s subject, addr string, received *atomic.Int64) *watch {
	w := &watch{tracker: t, subject: s, addr: addr, received: received}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.watches == nil {
		t.watches, t.sums = map[*watch]bool{}, map[subject]*message.Fetching{}
	}
	t.watches[w] = true
	return w
}

// lock locks the tracker and adds the time since the last update.
func (w *watch) lock() {
	w.tracker.mu.Lock()
	w.update(time.Now())
}

func (w *watch) unlock() { w.tracker.mu.Unlock() }

func (w *watch) update(now time.Time) {
	step := min(now.Sub(w.updated), maxStep)
	w.updated = now
	if w.waits {
		w.waited += step
	}
	if w.waits && w.calling {
		w.silent += step
		w.sampleTime += step
		w.busy = w.busy && w.silent < busyFor
	}
	if !w.waits {
		w.paused += step
	}
	if w.paused >= minPause {
		w.endSample()
	}
}

// sum returns the next report about the holder.
func (w *watch) sum() *message.Fetching {
	sum := w.tracker.sums[w.subject]
	if sum == nil {
		sum = &message.Fetching{Job: w.subject.job, Holder: w.subject.holder}
		w.tracker.sums[w.subject] = sum
	}
	return sum
}

func (w *watch) progress() {
	w.waited, w.silent = 0, 0
	w.excused = 0
	w.cause, w.busy = "", false
}

// reach records that the call has received n bytes after the last verified piece.
func (w *watch) reach(n int64) {
	if n > w.reached {
		w.sum().Bytes += n - w.reached
		w.reached = n
		w.progress()
	}
}

func (w *watch) endSample() {
	if w.sampling && w.sampleBytes > 0 {
		w.sum().SampleBytes += w.sampleBytes
		w.sum().SampleTime += w.sampleTime
	}
	w.sampling = false
}

// countFiles takes over the progress of operations on files.
func (w *watch) countFiles() {
	if w.fileSteps.Swap(0) > 0 {
		w.sum().LocalBytes += w.fileBytes.Swap(0)
		w.progress()
	}
}

// poll adds the progress that no event reports. calls is the number of open calls on the connection.
func (w *watch) poll(now time.Time, calls int64) {
	w.update(now)
	w.countFiles()
	if w.received == nil {
		return
	}
	before := w.seen
	w.seen = w.received.Load()
	if w.polled {
		w.estimate = min(w.estimate+(w.seen-before)/calls, maxEstimate)
	}
	if w.polled && w.whole+w.estimate >= w.reached+minEstimate {
		w.reach(w.whole + w.estimate)
	}
	w.polled = w.calling && w.waits
}

// call records that a request is sent.
func (w *watch) call() {
	w.lock()
	defer w.unlock()
	w.waits, w.calling = true, true
	w.whole, w.estimate = 0, 0
	w.silent, w.paused = 0, 0
	w.sampling = true
	w.sampleBytes, w.sampleTime = 0, 0
}

// arrived records a message of n bytes. The reader does not wait until resume is called.
func (w *watch) arrived(n int64) {
	w.lock()
	defer w.unlock()
	if w.estimate > 0 && w.whole+w.estimate >= w.reached {
		w.reached = min(w.reached, w.whole+n-1) // an estimate that was too high must not hide this progress
	}
	w.whole += n
	w.reach(w.whole)
	w.estimate = 0
	w.sampleBytes += n
	if w.sampleBytes >= message.MaxSampleBytes {
		w.endSample()
	}
	w.waits, w.polled = false, false
}

// notice records that the holder works, but has no piece for this call yet.
func (w *watch) notice() {
	w.lock()
	defer w.unlock()
	w.noticed = true
	w.excuse()
}

// excuse records that the wait so far is no sign of a fault.
func (w *watch) excuse() {
	w.cause, w.busy = "", true
	w.silent, w.excused = 0, w.waited
}

// waiting returns the time without progress while the holder is busy, and otherwise the time of its silence.
func (w *watch) waiting() time.Duration {
	if w.busy {
		return w.waited
	}
	return w.waited - w.excused
}

// verified records that the last message has completed a piece.
func (w *watch) verified() {
	w.tracker.mu.Lock()
	defer w.unlock()
	w.whole, w.reached = 0, 0
	w.progress()
}

// resume records that the reader waits for the holder.
func (w *watch) resume() {
	w.lock()
	defer w.unlock()
	w.waits, w.paused = true, 0
}

// failed records why a try has failed. The reader waits for the next one.
func (w *watch) failed(cause string, busy bool) {
	w.lock()
	defer w.unlock()
	w.countFiles()
	w.cause, w.busy = cause, busy
	if busy {
		w.excused = w.waited
	}
	w.sampling = false
	w.calling, w.polled = false, false
	w.waits = true
}

// complete records that the holder has sent everything.
func (w *watch) complete() {
	w.lock()
	defer w.unlock()
	w.endSample()
	w.progress()
}

// rest records that no request or read is in progress.
func (w *watch) rest() {
	w.lock()
	defer w.unlock()
	w.countFiles()
	w.waits, w.sampling = false, false
	w.calling, w.polled = false, false
}

// state returns the result of waiting, and the last error since the last progress.
func (w *watch) state() (waited time.Duration, cause string, busy bool) {
	w.lock()
	defer w.unlock()
	w.tracker.poll(w.updated)
	return w.waiting(), w.cause, w.busy
}

// end removes the watch from its tracker.
func (w *watch) end() {
	w.lock()
	defer w.unlock()
	w.countFiles()
	delete(w.tracker.watches, w)
}
