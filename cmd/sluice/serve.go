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

	"github.com/sluice-engine/sluice/coordinator/core"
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
		Use: "coordinator [flags]", Short: "Run a coordinator, which plans and publishes jobs", GroupID: groupServe,
		Args: noArgs,
		Long: `Runs a coordinator until SIGTERM or Ctrl-C. It stores its jobs in a journal: a coordinator that is restarted with the same --data-dir
continues them.

With --servers 3 (or 5) three (or five) coordinators replicate the journal. One of them leads. If it fails another one continues its
jobs, as long as more than half of the coordinators run. Start each with --join and the address of another; the cluster starts
when all have found each other.

Clients and executors must send the token. Without a token and without --tls-ca the coordinator listens on loopback only, unless
--insecure is given. Without TLS the token does not protect against others who can read the network traffic.`,
		Example: `  sluice coordinator
  sluice coordinator --listen 0.0.0.0:7400 --token-file token \
      --data-dir /var/lib/sluice --allow /lake
  sluice coordinator --listen 0.0.0.0:7400 --token-file token \
      --allow s3://lake --servers 3 --join coordinator-2:7400,coordinator-3:7400`,
		RunE: func(c *cobra.Command, _ []string) error {
			place, err := h.checked(model.JobSpec{})
			if err != nil {
				return err
			}
			o.History, o.HistoryKeep = place.Place, place.Keep
			return a.serveCoordinator(c.Context(), o, cl)
		},
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.Listen, "listen", defaultAddr,
		"listen on `HOST:PORT`; without a host on loopback (default "+defaultAddr+")")
	f.StringVar(&o.DataDir, "data-dir", node.DefaultDataDir(),
		"write the journal to `DIR` (default "+filepath.Join(defaultTemp, "coordinator")+")")
	f.IntVar(&o.Servers, "servers", 1, "run a cluster of `N` coordinators: 1, 3 or 5 (default 1)")
	f.StringSliceVar(&o.Join, "join", nil,
		"`HOST:PORT` of other coordinators, separated by commas; one that runs is enough")
	f.StringVar(&o.Advertise, "advertise", "",
		"`HOST` name under which other processes reach this coordinator (default the host of --listen, or the host name if it listens on all interfaces)")
	gossipPortFlag(c, &o.GossipPort)
	httpFlag(c, &o.HTTP, "the page (/), health checks")
	httpHostFlag(c, &o.HTTPHosts)
	f.DurationVar(&o.ExecutorTimeout, "executor-timeout", core.DefaultNoExecutorGrace,
		"fail a job after `TIME` without any executor in the cluster, without a byte of the map outputs that it waits for, or without an answer from its input or output (default 1m0s)")
	f.Var((*model.Size)(&o.Memory), "memory-limit",
		"this process has `SIZE` of memory; jobs wait for their plan while other plans use three eighths of it, and fail if they do not fit into the quarter that running jobs share (default the limit of the container; without one, 512MiB for plans and half of the machine for running jobs)")
	f.StringArrayVar(&o.Allow, "allow", nil,
		"let jobs use only paths and URLs below `PREFIX`, after symbolic links are resolved, and the catalog with this URI; may be repeated (default all paths but the secrets of the cluster, and no URI)")
	h.bindHistory(c, "", "each job that ends")
	duckDBFlag(f, &o.DuckDB)
	cl.bindAccess(c)
	cl.bindProcess(c)
	return c
}

func gossipPortFlag(c *cobra.Command, v *int) {
	c.Flags().IntVar(v, "gossip-port", 0,
		"use `PORT` for gossip between the processes of a cluster, TCP and UDP (default any free port)")
}

func httpFlag(c *cobra.Command, v *string, what string) {
	c.Flags().StringVar(v, "http", "",
		"serve "+what+" (/livez, /readyz) and metrics (/metrics) on `HOST:PORT`; without a host on loopback (default none)")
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
	if o.ExecutorTimeout < time.Second {
		return usagef("--executor-timeout %v: want at least 1s", o.ExecutorTimeout)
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
		Use: "executor --coordinator HOST:PORT [flags]", Short: "Run an executor, which runs the tasks of jobs",
		GroupID: groupServe, Args: noArgs,
		Long: `Runs an executor until SIGTERM or Ctrl-C. It registers with the leading coordinator, runs tasks, and serves the map outputs of its
tasks to the other executors. It waits for a coordinator that is not running yet, and connects again after a restart or a change of
the leader.

On SIGTERM it accepts no more tasks, returns those that it cannot finish in time, and copies the map outputs that running jobs need
to other executors. It exits when this is done, or after --leave-timeout. After a second SIGTERM it exits at once.

An executor uses the finished map outputs that an executor whose process died left in the same --temp-dir.`,
		Example: `  sluice executor --coordinator 127.0.0.1:7400
  sluice executor --coordinator coordinator:7400 --token-file token \
      --listen 0.0.0.0:7400 --advertise "$(hostname)"`,
		RunE: func(c *cobra.Command, _ []string) error { return a.serveExecutor(c.Context(), o, r, cl) },
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.Listen, "listen", ":0",
		"listen on `HOST:PORT`; without a host on loopback, with port 0 on any free port (default 127.0.0.1:0)")
	f.StringVar(&o.Advertise, "advertise", "",
		"`HOST` name or address under which other executors reach this one (default the address that it listens on)")
	gossipPortFlag(c, &o.GossipPort)
	httpFlag(c, &o.HTTP, "health checks")
	f.StringVar(&o.ID, "id", "", "`NAME` of this executor, unique in the cluster (default made from the host name)")
	f.StringVar(&o.Node, "node", "",
		"`NAME` of the machine; copies of a map output are stored on different machines (SLUICE_NODE; default detected; in Kubernetes the name of the node)")
	f.DurationVar(&o.LeaveTimeout, "leave-timeout", defaultLeaveTimeout, "exit at most `TIME` after SIGTERM (default 8s)")
	f.Var((*model.Size)(&o.TempLimit), "temp-limit",
		"use at most `SIZE` of each --temp-dir (default the free space of its disk, less --temp-reserve)")
	f.DurationVar(&o.KeepScratch, "keep-scratch", scratch.DefaultKeep,
		"remove temporary files of executors that died after `TIME`, unless a coordinator reports earlier that no job needs them (default 24h)")
	f.BoolVar(&o.RemoteBlocks, "remote-blocks", false,
		"fetch map outputs over the network even from executors of the same host, and not from their files")
	f.BoolVar(&o.AllowExec, "allow-exec", false,
		"let jobs run commands (sluice query --exec) on this machine, as the user of this process: with it, everybody who can submit a job can run any program here")
	r.bind(f)
	section(f, sectionProcess, "leave-timeout", "temp-limit", "keep-scratch", "remote-blocks", "allow-exec")
	cl.bind(c, "", "`HOST:PORT` of a coordinator, or of several, separated by commas (SLUICE_COORDINATOR)")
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
	if o.LeaveTimeout < 0 || o.KeepScratch <= 0 || o.TempLimit < 0 {
		return usagef("--leave-timeout and --temp-limit must not be negative, and --keep-scratch must be more than 0")
	}
	o.Slots = r.Slots // before it has its default: only a number that the user has given limits all jobs together
	if err := errors.Join(checkGossipPort(o.GossipPort), r.settle()); err != nil {
		return err
	}
	o.TempDirs, o.TempReserve = r.TempDir, r.tempReserve
	o.Threads = r.Threads
	o.Memory = int64(r.MemoryLimit)
	o.DuckDB = r.DuckDB
	return stopped(node.RunExecutor(ctx, o))
}

// healthTimeout limits the wait of `health` for an answer. Container engines wait longer for the command.
const healthTimeout = 3 * time.Second

func (a *app) newHealth() *cobra.Command {
	var cl clusterFlags
	c := &cobra.Command{
		Use: "health [HOST:PORT] [flags]", Short: "Check whether a coordinator or an executor is ready",
		GroupID: groupCluster,
		Long: "Asks a coordinator or an executor whether it is ready. The exit code is 0 if it is, else 1. HOST:PORT is " +
			defaultAddr + " by default.",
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
