package launch

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/sluice-engine/sluice/internal/clock"
	"github.com/sluice-engine/sluice/proto/certs"
)

// openReception receives executors until the cluster is closed, and returns the port.
func (c *Cluster) openReception(store *certs.Store) (int, error) {
	lis, err := (&net.ListenConfig{KeepAliveConfig: keepAlive}).Listen(c.closing, "tcp", ":0")
	if err != nil {
		return 0, err
	}
	context.AfterFunc(c.closing, func() { _ = lis.Close() })
	c.wg.Go(func() {
		for c.closing.Err() == nil {
			conn, err := lis.Accept()
			if err != nil { // such as too many open files
				_ = clock.Sleep(c.closing, time.Second)
				continue
			}
			c.wg.Go(func() {
				defer func() { _ = conn.Close() }()
				defer context.AfterFunc(c.closing, func() { _ = conn.Close() })()
				c.receive(tls.Server(conn, store.Server(true)))
			})
		}
	})
	return portOf(lis), nil
}

// receive leads an executor to its admission, and returns when it is gone. An error of the connection needs no report:
// an executor opens one to each address, and closes all but one.
func (c *Cluster) receive(conn net.Conn) {
	from, to := json.NewDecoder(conn), json.NewEncoder(conn)
	var h hello
	_ = conn.SetDeadline(time.Now().Add(arrivalTime))
	if from.Decode(&h) != nil || h.Launcher < 0 || h.Launcher >= len(c.o.Launchers) {
		return
	}
	_ = conn.SetDeadline(time.Time{}) // its first access to a path may have to mount it
	c.locked(func(now time.Time) { c.reach(now, h.ID, h.Launcher, started) })
	defer c.locked(func(now time.Time) { c.reach(now, h.ID, h.Launcher, gone) })
	unshared, err := firstUnshared(c.o.Inputs, c.o.Outputs, func(paths []string) (missing []string, err error) {
		if err = to.Encode(paths); err == nil {
			err = from.Decode(&missing)
		}
		return missing, err
	})
	if err != nil {
		return
	}
	var m *member
	c.locked(func(now time.Time) {
		if unshared != "" {
			c.refusals = append(c.refusals, fmt.Sprintf("%s does not share %s with this machine: use a file system that "+
				"all machines mount at the same path, or a bucket", h.Host, unshared))
			return
		}
		m = c.reach(now, h.ID, h.Launcher, waiting)
		m.hello, m.via = h, hostOf(conn.LocalAddr())
		m.isLocal = m.via == hostOf(conn.RemoteAddr())
	})
	if m == nil {
		return
	}
	ended := make(chan struct{})
	c.wg.Go(func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, conn)
	})
	select {
	case a := <-m.admit:
		_ = to.Encode(a)
		<-ended
	case <-ended:
	}
}
