package launch

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
)

// parsed returns the address of a TCP socket, which is always valid.
func parsed(addr net.Addr) netip.AddrPort { return netip.MustParseAddrPort(addr.String()) }

func portOf(lis net.Listener) int { return int(parsed(lis.Addr()).Port()) }

func hostOf(addr net.Addr) string { return parsed(addr).Addr().String() }

// ownAddresses returns the IP addresses at which executors may reach this machine, IPv4 first. Loopback is the last
// resort: an executor that listens there cannot serve other machines.
func ownAddresses() ([]string, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	var v4, v6 []string
	for _, i := range interfaces {
		addrs, err := i.Addrs()
		if err != nil {
			return nil, err
		}
		for _, a := range addrs {
			switch n, ok := a.(*net.IPNet); {
			case !ok || !n.IP.IsGlobalUnicast() || i.Flags&net.FlagRunning == 0:
			case n.IP.To4() != nil:
				v4 = append(v4, n.IP.String())
			default:
				v6 = append(v6, n.IP.String())
			}
		}
	}
	if len(v4)+len(v6) == 0 {
		return []string{"127.0.0.1"}, nil
	}
	return slices.Concat(v4, v6), nil
}

// dialFirst returns a connection to the first of some hosts that answers. It calls all at once, because a firewall
// does not answer. It prefers their order to their speed, so that all executors choose the same network.
func dialFirst(ctx context.Context, hosts []string, port int, config *tls.Config) (first net.Conn, err error) {
	const headStart = 200 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{KeepAliveConfig: keepAlive}, Config: config}
	results := lists.Of(hosts, func(host string) chan result {
		done := make(chan result, 1)
		go func() {
			conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
			if err == nil {
				time.AfterFunc(headStart, cancel)
			}
			done <- result{conn, err}
		}()
		return done
	})
	for _, done := range results {
		switch r := <-done; {
		case r.err != nil:
			err = cmp.Or(err, r.err)
		case first == nil:
			first = r.conn
			cancel()
		default:
			_ = r.conn.Close() // nothing was sent
		}
	}
	if first == nil {
		return nil, err
	}
	return first, nil
}
