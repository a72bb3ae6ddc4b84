package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/proto/transport"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/scratch"
)

// defaultLeaveTimeout is below the 10 s after which container engines kill a process.
const defaultLeaveTimeout = 8 * time.Second

// defaultAddr is the default address of a coordinator.
const defaultAddr = "127.0.0.1:7400"

func (a *app) newCoordinator() *cobra.Command {
	var o node.CoordinatorOptions
	var h historyOptions
	var cl clusterFlags
	c := &cobra.Command{
		Use: "coordinator [flags]", Short: "Run a coordinator, the head node of a cluster", GroupID: groupServe,
		Args: noArgs,
		Long: `Runs a coordinator, the head node of a cluster. It accepts jobs, plans them and hands their tasks to
executors. It saves its state in --data-dir, so jobs continue after a restart.

For high availability, start three or five coordinators with --servers and --join. The cluster starts when all of them
have found each other, and keeps working while a majority is running.

Without a token, only your own processes can connect: they share a private token in ~/.local/state/sluice/token. Other
machines can connect if you set --listen and also use TLS or --insecure. Use --allow to limit which files jobs can read
and overwrite. Without it, only the cluster's own token may submit.

Manual: docs/operate/clusters.md`,
		Example: `  sluice coordinator
  sluice coordinator --listen 0.0.0.0:7400 --token-file token \
      --data-dir /var/lib/sluice --allow /lake --tls-ca tls/ca.pem \
      --tls-cert tls/coordinator.pem --tls-key tls/coordinator-key.pem
  sluice coordinator --listen 0.0.0.0:7400 --token-file token --insecure \
      --allow s3://lake --servers 3 --join coordinator-2:7400,coordinator-3:7400`,
		RunE: func(c *cobra.Command, _ []string) error {
			place, err := h.checked(model.JobSpec{})
			if err != nil {
				return err
			}
			o.History, o.HistoryKeep = place.Place, place.Keep
			if c.Flags().Changed("executor-timeout") && o.ExecutorTimeout < time.Second {
				return usagef("--executor-timeout %v: want at least 1s", o.ExecutorTimeout)
			}
			return a.serveCoordinator(c.Context(), o, cl)
		},
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.Listen, "listen", defaultAddr,
		"listen on `HOST:PORT`; if you omit the host, only this machine can connect (default "+defaultAddr+")")
	f.StringVar(&o.DataDir, "data-dir", node.DefaultDataDir(),
		"save the state of the jobs (the journal) in `DIR` (default "+filepath.Join(defaultTemp, "coordinator")+")")
	f.IntVar(&o.Servers, "servers", 1, "`N`: the number of coordinators in the cluster: 1 (default), 3 or 5")
	f.StringSliceVar(&o.Join, "join", nil,
		"`HOST:PORT` of the other coordinators, separated by commas; one reachable address is enough")
	f.StringVar(&o.Advertise, "advertise", "",
		"`HOST` that other processes use to reach this coordinator (default: the host in --listen, or this machine's name if that is 0.0.0.0)")
	gossipPortFlag(c, &o.GossipPort)
	httpFlag(c, &o.HTTP, "the web UI (/), health checks")
	httpHostFlag(c, &o.HTTPHosts)
	durationVar(f, &o.ExecutorTimeout, "executor-timeout", 0,
		"fail a job that has been stuck for `TIME` because the cluster has no executor, shuffle data does not arrive, or the storage does not respond (default: 1m; a long job waits for its storage and executors for a quarter of the time that it has run)")
	f.Var((*model.Size)(&o.Memory), "memory-limit",
		"`SIZE`: the coordinator's memory. Running jobs share a quarter of it, and a job that does not fit fails (default: the container's limit, or half of the machine's memory)")
	f.StringArrayVar(&o.Allow, "allow", nil,
		"let jobs access only paths and URLs below `PREFIX`, such as /lake or s3://lake, or the catalog with this URI; repeatable (default: only the cluster's own token may submit, with any path except the cluster's secrets, and no catalog URI)")
	h.bindHistory(c, "", "each finished job")
	duckDBFlag(f, &o.DuckDB)
	cl.bindAccess(c)
	cl.bindProcess(c)
	return c
}

func gossipPortFlag(c *cobra.Command, v *int) {
	c.Flags().IntVar(v, "gossip-port", 0,
		"`PORT`: the TCP and UDP port for gossip, the liveness checks between the processes of a cluster (default: any free port)")
}

func httpFlag(c *cobra.Command, v *string, what string) {
	c.Flags().StringVar(v, "http", "",
		"serve "+what+" (/livez, /readyz) and metrics (/metrics) at `HOST:PORT`; if you omit the host, only this machine can connect")
}

func checkGossipPort(port int) error {
	if port < 0 || port > 65535 {
		return usagef("--gossip-port %d: want 1 to 65535", port)
	}
	return nil
}

func (a *app) serveCoordinator(ctx context.Context, o node.CoordinatorOptions, cl clusterFlags) (err error) {
	o.Logger = a.logger(slog.LevelInfo)
	if o.Protection, err = a.protection(cl, certs.Coordinator, o.Logger); err != nil {
		return err
	}
	for i, p := range o.Allow {
		if !filepath.IsAbs(p) && !storage.IsURL(p) {
			return usagef("--allow %q: want an absolute path, or a URL such as s3://bucket/dir", p)
		}
		if strings.HasPrefix(p, "http://") || strings.HasPrefix(p, "https://") {
			o.Allow[i] = strings.TrimRight(p, "/") // the URI of a catalog
			continue
		}
		if o.Allow[i], err = storage.Absolute(p); err != nil {
			return usagef("--allow %w", err)
		}
	}
	if err := checkGossipPort(o.GossipPort); err != nil {
		return err
	}
	if err := transport.CheckHosts(o.HTTPHosts); err != nil {
		return usageError{err}
	}
	if len(o.HTTPHosts) > 0 && o.HTTP == "" {
		return usagef("--http-host is a name for the page, which needs a port: give --http HOST:PORT")
	}
	if o.Memory != 0 && model.Size(o.Memory) < minMemory {
		return usagef("--memory-limit %s: want at least %s", model.Size(o.Memory), minMemory)
	}
	if o.Servers != 1 && o.Servers != 3 && o.Servers != 5 {
		return usagef("--servers %d: want 1, 3 or 5, because an even number tolerates no more failures than the next lower number", o.Servers)
	}
	if o.Servers > 1 && len(o.Join) == 0 {
		return usagef("--servers %d: give the address of at least one other coordinator with --join HOST:PORT", o.Servers)
	}
	for _, addr := range o.Join {
		if err := checkAddress("--join", addr); err != nil {
			return err
		}
	}
	return stopped(node.RunCoordinator(ctx, o))
}

// stopped returns no error for a server that a signal stopped.
func stopped(err error) error {
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func (a *app) newExecutor() *cobra.Command {
	var o node.ExecutorOptions
	var r resources
	var cl clusterFlags
	c := &cobra.Command{
		Use: "executor --coordinator HOST:PORT [flags]", Short: "Run an executor, a worker of a cluster",
		GroupID: groupServe, Args: noArgs,
		Long: `Runs an executor, a worker of a cluster. It runs tasks for the coordinator, and serves their shuffle
data to other executors. If the coordinator is down, the executor waits and reconnects.

To drain an executor, send it SIGTERM. It takes no new tasks, copies its shuffle data to the other executors, and
exits within --leave-timeout. A second SIGTERM stops it at once.

If an executor crashes, restart it with the same --temp-dir, so that it can reuse its shuffle data.

Manual: docs/operate/clusters.md`,
		Example: `  sluice executor --coordinator 127.0.0.1:7400
  sluice executor --coordinator coordinator:7400 --token-file token \
      --listen 0.0.0.0:7400 --advertise "$(hostname)" --tls-ca tls/ca.pem \
      --tls-cert tls/executor.pem --tls-key tls/executor-key.pem`,
		RunE: func(c *cobra.Command, _ []string) error { return a.serveExecutor(c.Context(), o, r, cl) },
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.Listen, "listen", ":0",
		"listen on `HOST:PORT`; if you omit the host, only this machine can connect, and port 0 picks a free port (default 127.0.0.1:0)")
	f.StringVar(&o.Advertise, "advertise", "",
		"`HOST` that other executors use to reach this one (default: the address that it listens on)")
	gossipPortFlag(c, &o.GossipPort)
	httpFlag(c, &o.HTTP, "health checks")
	f.StringVar(&o.ID, "id", "", "unique `NAME` of this executor (default: derived from the host name)")
	f.StringVar(&o.Node, "node", "",
		"`NAME` of the physical machine, so that --replicas puts its copies on different machines (default: detected; env SLUICE_NODE)")
	durationVar(f, &o.LeaveTimeout, "leave-timeout", defaultLeaveTimeout,
		"after SIGTERM, take at most `TIME` to hand over work and exit (default 8s)")
	durationVar(f, &o.KeepScratch, "keep-scratch", scratch.DefaultKeep,
		"keep the temporary files of crashed executors for up to `TIME`, in case a job still needs them (default 24h)")
	f.BoolVar(&o.RemoteBlocks, "remote-blocks", false,
		"always fetch shuffle data over the network, instead of reading the files of executors on the same machine directly")
	f.BoolVar(&o.AllowExec, "allow-exec", false,
		"let jobs run commands (sluice query --exec) on this machine; anyone who can submit a job can then run any program as this process's user")
	r.bind(f)
	section(f, sectionProcess, "leave-timeout", "keep-scratch", "remote-blocks", "allow-exec")
	cl.bind(c, "", "`HOST:PORT` of the coordinator; separate several with commas (env SLUICE_COORDINATOR)")
	cl.bindProcess(c)
	return c
}

func (a *app) serveExecutor(ctx context.Context, o node.ExecutorOptions, r resources, cl clusterFlags) (err error) {
	o.Logger = a.logger(slog.LevelInfo)
	if cl.coordinator == "" {
		return usagef("--coordinator is missing: give HOST:PORT of a coordinator, or set SLUICE_COORDINATOR")
	}
	if err := checkAddress("--coordinator", cl.coordinator); err != nil {
		return err
	}
	for _, addr := range strings.Split(cl.coordinator, ",") {
		o.Coordinators = append(o.Coordinators, strings.TrimSpace(addr))
	}
	if o.Protection, err = a.protection(cl, certs.Executor, o.Logger); err != nil {
		return err
	}
	if o.LeaveTimeout < 0 || o.KeepScratch <= 0 {
		return usagef("--leave-timeout must not be negative, and --keep-scratch must be more than 0")
	}
	if err := errors.Join(checkGossipPort(o.GossipPort), r.settle()); err != nil {
		return err
	}
	r.apply(&o)
	return stopped(node.RunExecutor(ctx, o))
}

// apply gives settled resources to an executor.
func (r *resources) apply(o *node.ExecutorOptions) {
	o.TempDirs, o.TempReserve = r.TempDir, r.tempReserve
	o.TempLimit = int64(r.TempLimit)
	o.Threads, o.Slots = r.Threads, r.Slots
	o.Memory = int64(r.MemoryLimit)
	o.DuckDB = r.DuckDB
}

// healthTimeout limits the wait of `health` for an answer. Container engines wait longer for the command.
const healthTimeout = 3 * time.Second

func (a *app) newHealth() *cobra.Command {
	var cl clusterFlags
	c := &cobra.Command{
		Use: "health [HOST:PORT] [flags]", Short: "Check whether a coordinator or an executor is ready",
		GroupID: groupCluster,
		Long: "Checks whether the coordinator or executor at HOST:PORT is ready, and exits with 0 if it is, or 1 if " +
			"not. The default address is " +
			defaultAddr + ".",
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return exactArgs("HOST:PORT")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			addr := defaultAddr
			if len(args) > 0 {
				addr = args[0]
			}
			return a.health(c.Context(), addr, cl)
		},
	}
	cl.bindAccess(c)
	return c
}

func (a *app) health(ctx context.Context, addr string, cl clusterFlags) (err error) {
	if err := checkAddress("HOST:PORT", addr); err != nil {
		return err
	}
	log := a.logger(slog.LevelError)
	tokens, err := a.tokens(cl.tokenFile, log)
	if err != nil {
		return err
	}
	tls, err := a.certificates(cl.tls, "", log)
	if err != nil {
		return err
	}
	conn, err := transport.Dial(addr, transport.DialOptions{Tokens: tokens, TLS: tls, ByHost: true,
		Peers: []string{certs.Coordinator, certs.Executor}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	if err := transport.CheckHealth(ctx, conn); err != nil {
		return transport.Explain(addr, healthTimeout, err)
	}
	_, err = fmt.Fprintf(a.stdout, "%s is ready\n", addr)
	return err
}
