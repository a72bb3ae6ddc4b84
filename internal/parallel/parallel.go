// Package parallel runs independent units of work on a fixed number of goroutines, and converts their panics to errors.
package parallel

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// PanicError is a recovered panic. An unrecovered panic in a goroutine ends the process, so every goroutine that
// processes untrusted data defers Recover.
type PanicError struct {
	Value any
	Stack []byte
}

func (e *PanicError) Error() string { return fmt.Sprintf("panic: %v", e.Value) }

// Unwrap returns the value of the panic if it was an error.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// Recover stores a panic as a *PanicError in err. It must be deferred directly, and err must be a named result of the
// deferring function.
func Recover(err *error) {
	if v := recover(); v != nil {
		*err = &PanicError{Value: v, Stack: debug.Stack()}
	}
}

// Each calls unit(0) … unit(n-1) on at most threads goroutines and returns after all of them have ended. Units are
// started in order. After a failure, or when ctx is done, no further unit is started. Of several failures the one with
// the lowest number is returned.
func Each(ctx context.Context, threads, n int, unit func(i int) error) error {
	return EachCrew(ctx, min(threads, n), n, func(i int, _ *Crew) error { return unit(i) })
}

// Crew lets a unit of work pass tasks to goroutines that have no unit left.
type Crew struct {
	idle  atomic.Int32 // number of goroutines that have no unit left
	tasks chan func()
	done  chan struct{} // closed when all units have ended
}

// waitingTasks is the length of the task queue per thread. Without a queue, a caller would have to run a task itself
// whenever the idle goroutines are busy with other tasks.
const waitingTasks = 4

// Idle reports whether a goroutine has no unit left, so that a caller need not prepare a task that Try would refuse.
func (c *Crew) Idle() bool { return c != nil && c.idle.Load() > 0 }

// Try passes a task to the goroutines that have no unit left. It returns false if there is none or if their queue is
// full; the caller then runs the task itself. The task must not panic and must not wait for other tasks. The caller
// waits for its tasks itself, after a call of Help.
func (c *Crew) Try(task func()) bool {
	if !c.Idle() {
		return false
	}
	select {
	case c.tasks <- task:
		return true
	default:
		return false
	}
}

// Help runs the queued tasks. Afterwards every task that the caller has queued is finished or running.
func (c *Crew) Help() {
	if c == nil {
		return
	}
	for {
		select {
		case task := <-c.tasks:
			task()
		default:
			return
		}
	}
}

// Enter acquires a slot by sending to the channel, whose capacity is the number of slots. While no slot is free, the
// caller runs queued tasks.
func (c *Crew) Enter(slots chan struct{}) {
	if c == nil {
		slots <- struct{}{}
		return
	}
	c.idle.Add(1)
	defer c.idle.Add(-1)
	for {
		select {
		case slots <- struct{}{}:
			return
		case task := <-c.tasks:
			task()
		}
	}
}

// Each calls unit(0) … unit(n-1) in the calling goroutine and in goroutines that become idle, and returns after all of
// them have ended. Units must not wait for each other. After a failure no further unit is started; of several failures
// one is returned.
func (c *Crew) Each(n int, unit func(i int) error) error {
	var (
		wg       sync.WaitGroup
		mu       sync.Mutex // guards the following fields
		next     int
		firstErr error
	)
	take := func() (int, bool) {
		mu.Lock()
		defer mu.Unlock()
		if firstErr != nil || next == n {
			return 0, false
		}
		next++
		return next - 1, true
	}
	var work func()
	work = func() {
		for i, ok := take(); ok; i, ok = take() {
			if i+1 < n {
				wg.Add(1)
				if !c.Try(func() { defer wg.Done(); work() }) {
					wg.Done()
				}
			}
			if err := Call(func() error { return unit(i) }); err != nil {
				mu.Lock()
				firstErr = err
				mu.Unlock()
			}
		}
	}
	work()
	c.Help()
	wg.Wait()
	return firstErr
}

// help runs tasks until no unit is left that could queue one.
func (c *Crew) help() {
	c.idle.Add(1)
	for {
		select {
		case task := <-c.tasks:
			task()
		case <-c.done:
			return
		}
	}
}

// EachCrew is Each with a Crew. It always starts all threads: those without a unit run tasks.
func EachCrew(ctx context.Context, threads, n int, unit func(i int, crew *Crew) error) error {
	var (
		wg       sync.WaitGroup
		mu       sync.Mutex // guards the following variables; not held while a unit runs
		next     int
		running  int
		failed   = n
		firstErr error
	)
	crew := &Crew{tasks: make(chan func(), max(threads, 0)*waitingTasks), done: make(chan struct{})}
	// take marks the last unit of a goroutine as ended, if there was one, and returns the next unit.
	take := func(ended bool) (int, bool) {
		mu.Lock()
		defer mu.Unlock()
		if ended {
			running--
		}
		if firstErr == nil && next < n && ctx.Err() == nil {
			next++
			running++
			return next - 1, true
		}
		if running == 0 {
			select {
			case <-crew.done:
			default:
				close(crew.done)
			}
		}
		return 0, false
	}
	work := func() {
		for i, ok := take(false); ok; i, ok = take(true) {
			if err := Call(func() error { return unit(i, crew) }); err != nil {
				mu.Lock()
				if i < failed {
					failed, firstErr = i, err
				}
				mu.Unlock()
			}
		}
		crew.help()
	}
	for range threads - 1 {
		wg.Go(work)
	}
	work()
	wg.Wait()
	if firstErr == nil && next < n {
		return context.Cause(ctx)
	}
	return firstErr
}

// Call calls f, and returns its panic as a *PanicError.
func Call(f func() error) (err error) {
	defer Recover(&err)
	return f()
}
