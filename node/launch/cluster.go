package launch

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/proto/transport"
)

// Options of a cluster.
type Options struct {
	// Launchers are command lines of the shell. None may be empty.
	Launchers []string
	Needs     Needs
	// Inputs and Outputs are the absolute paths on disks that executors read and write. They may be patterns.
	Inputs, Outputs []string
	Logger          *slog.Logger
	LogLevel        slog.Level // of the executors
	// Waiting is told what the job waits for, and Warn what has happened to an executor or a launcher. The texts can
	// quote other programs. Warn is called concurrently.
	Waiting, Warn func(text string)
}

// Cluster is a coordinator in this process, with the executors of its launchers.
type Cluster struct {
	// Addr and TLS are what a client in this process needs.
	Addr string
	TLS  certs.TLSFiles
	// Exhausted is cancelled, with the reason, when no executor is left. Jobs that need one fail by themselves.
	Exhausted context.Context

	o           Options
	coordinator *node.Transient
	launchers   []*launcher
	closing     context.Context
	close       context.CancelFunc
	wg          sync.WaitGroup

	mu sync.Mutex // guards roster; never held during I/O
	roster
}

const (
	// tick is how often the roster is examined.
	tick = 20 * time.Millisecond
	// registerTime limits the time from an executor's admission to its registration, at the start.
	registerTime = 30 * time.Second
	// quietStart is how long a start may take without a word to the user.
	quietStart = time.Second
)

// Start starts a cluster, and returns when its first executors have registered. It waits as long as a launcher may
// start one, and fails if an executor is refused meanwhile. Without an error, the caller must call Close.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	c := &Cluster{o: o, roster: roster{members: map[model.ExecutorID]*member{}}}
	c.closing, c.close = context.WithCancel(context.Background())
	for i := range o.Launchers {
		c.sources = append(c.sources, source{name: nameOf(o.Launchers, i)})
	}
	in, err := c.listen()
	if err == nil {
		err = c.launch(in)
	}
	if err == nil {
		err = c.await(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	var exhaust context.CancelCauseFunc
	c.Exhausted, exhaust = context.WithCancelCause(context.Background())
	c.wg.Go(func() { exhaust(c.tend()) })
	return c, nil
}

// listen starts the coordinator and the reception. Both answer only callers with a certificate of this cluster.
func (c *Cluster) listen() (in invitation, err error) {
	in = invitation{Version: version.Version, Needs: c.o.Needs, LogLevel: c.o.LogLevel}
	var own certs.Held
	if own, in.Keys, err = certs.CreateHeld(time.Now()); err != nil {
		return in, err
	}
	c.TLS = own.Files()
	store, err := certs.Open(nil, c.TLS, certs.Coordinator, c.o.Logger)
	if err != nil {
		return in, err
	}
	if in.Hosts, err = ownAddresses(); err != nil {
		return in, err
	}
	lis, err := net.Listen("tcp", ":0") // nobody knows which interface the executors reach
	if err != nil {
		return in, err
	}
	in.Port = portOf(lis)
	c.Addr = net.JoinHostPort("127.0.0.1", strconv.Itoa(in.Port))
	c.coordinator, err = node.StartTransient(lis, node.CoordinatorOptions{Protection: transport.Protection{TLS: store},
		DuckDB: c.o.Needs.DuckDB, Logger: c.o.Logger})
	if err != nil {
		return in, err
	}
	in.Reception, err = c.openReception(store)
	return in, err
}

func (c *Cluster) launch(in invitation) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	for i, command := range c.o.Launchers {
		in.Launcher = i
		l, err := startLauncher(command, program, in)
		if err != nil {
			return err
		}
		c.launchers = append(c.launchers, l)
		key := in.Keys.Key
		c.wg.Go(func() {
			status := l.follow(func(line string) {
				if !quotesKey(line, key) {
					c.heard(i, line)
				}
			})
			c.locked(func(time.Time) { c.sources[i].status = status })
		})
	}
	return nil
}

func (c *Cluster) heard(launcher int, line string) {
	c.o.Logger.Debug("a launcher prints", "launcher", launcher+1, "line", line)
	var log string
	c.locked(func(now time.Time) { log = c.printed(now, launcher, line) })
	if log != "" && c.closing.Err() == nil {
		c.o.Warn(log)
	}
}

func (c *Cluster) locked(do func(now time.Time)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do(time.Now())
}

// await returns when the first executors have registered, so that the plan knows them.
func (c *Cluster) await(ctx context.Context) error {
	began, told := time.Now(), ""
	for clock.Sleep(ctx, tick) == nil {
		registered, err := c.coordinator.Executors(ctx)
		if err != nil {
			return err
		}
		var ready bool
		var why string
		c.locked(func(now time.Time) {
			c.admit(now)
			ready, err = c.isReady(now, registered)
			why = c.waitsFor(now)
		})
		if ready || err != nil {
			return err
		}
		if why != "" && why != told && time.Since(began) > quietStart {
			c.o.Waiting(why)
			told = why
		}
	}
	return ctx.Err()
}

// isReady reports whether the job can begin, or why it never will.
func (r *roster) isReady(now time.Time, registered []model.ExecutorStatus) (bool, error) {
	if len(r.refusals) > 0 {
		return false, model.Failf(model.ReasonUser, "--launch: %s", r.refusals[0])
	}
	if why := r.exhausted(now); why != "" {
		return false, model.Failf(model.ReasonNoExecutors, "%s", why)
	}
	all := r.at(admitted)
	for _, m := range all {
		if slices.ContainsFunc(registered, func(e model.ExecutorStatus) bool { return e.Executor == m.ID }) {
			continue
		}
		if now.Sub(m.since) > registerTime {
			return false, model.Failf(model.ReasonNoExecutors, "--launch: the executor on %s has not registered within %v: "+
				"check its --temp-dir, and let it connect to all ports of %s", m.Host, registerTime, m.via)
		}
		return false, nil
	}
	return len(all) > 0, nil
}

// tend admits late executors and tells the user of losses, until the cluster is closed or no executor is left.
func (c *Cluster) tend() error {
	var told *core.Launchers
	for clock.Sleep(c.closing, 5*tick) == nil {
		var news []string
		var state core.Launchers
		c.locked(func(now time.Time) {
			c.admit(now)
			state = core.Launchers{Queued: len(c.queued()) > 0, Ended: c.exhausted(now)}
			news = c.news()
		})
		for _, text := range news {
			c.o.Warn(text)
		}
		if told == nil || *told != state {
			c.coordinator.Expect(state)
			told = &state
		}
		if state.Ended != "" {
			return model.Failf(model.ReasonNoExecutors, "%s", state.Ended)
		}
	}
	return nil
}

// news returns the losses that the user does not know yet. Without executors, the failure of the job names them.
func (r *roster) news() (news []string) {
	for _, text := range r.refusals {
		news = append(news, "one is refused: "+text)
	}
	r.refusals = nil
	for i := range r.sources {
		if s := &r.sources[i]; s.status != "" && !s.told && len(r.at(admitted)) > 0 {
			s.told = true
			news = append(news, "the job continues with fewer: "+s.String())
		}
	}
	return news
}

// Close ends the executors, the launchers and the coordinator.
func (c *Cluster) Close() (err error) {
	hasExecutors := map[int]bool{}
	c.locked(func(time.Time) {
		for _, m := range c.at(admitted) {
			hasExecutors[m.Launcher] = true
		}
	})
	c.close()
	for i, l := range c.launchers {
		c.wg.Go(func() { l.stop(hasExecutors[i]) })
	}
	c.wg.Wait()
	if c.coordinator != nil {
		err = c.coordinator.Close()
	}
	return err
}
