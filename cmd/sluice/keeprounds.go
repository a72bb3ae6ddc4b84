package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/node/keep"
	"github.com/sluice-engine/sluice/node/monitor"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/node/series"
	"github.com/sluice-engine/sluice/proto/transport"
)

// keep runs one round, or with --every rounds until a signal arrives, which is then no error.
func (a *app) keep(ctx context.Context, c *cobra.Command, j *jobFlags, k *keepFlags, template job,
	run series.RunFunc) (err error) {
	config := keep.Config{Run: run, Memory: int64(template.MemoryLimit), Interval: k.every,
		OnCluster: k.cluster.coordinator != "" || len(k.cluster.launchers) > 0}
	log := &roundLog{a: a, repeats: k.every > 0}
	config.Warn = log.warn
	if !k.DryRun {
		config.Each = log.table
	}
	keeper, err := keep.New(k.Options, config)
	if err != nil {
		return usageError{j.named(c.Flags(), err)}
	}
	process.TuneCollector(config.Memory)
	count, stop, err := a.watchKeep(ctx, k, template.MetricsFile)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	for {
		r, err := keeper.Round(ctx)
		if r != nil {
			count(r)
			err = errors.Join(err, log.round(r))
		}
		switch {
		case ctx.Err() != nil && k.every > 0:
			return nil
		case err != nil:
			return err
		case k.every == 0:
			return r.Err()
		}
		embedded.Pause(ctx, time.Until(r.Began.Add(k.every)))
	}
}

// watchKeep opens --metrics-file and --http. count adds a round to both.
func (a *app) watchKeep(ctx context.Context, k *keepFlags,
	file string) (count func(*keep.Round), stop func() error, err error) {
	var o embedded.Options
	write, err := a.openMetrics(file, &o)
	if err != nil {
		return nil, nil, err
	}
	metrics := *cmp.Or(o.Metrics, new(monitor.New(nil)))
	rounds := metrics.Keep()
	count = func(r *keep.Round) {
		rounds.Ended(r)
		write(model.JobStatus{}, "")
	}
	if k.http == "" {
		return count, func() error { return nil }, nil
	}
	log := a.logger(slog.LevelWarn)
	tokens, err := a.tokens(k.cluster.tokenFile, log)
	if err != nil {
		return nil, nil, err
	}
	// This port has no TLS. It serves only metrics, so a token is enough.
	lis, err := transport.ListenHTTP(k.http, transport.Protection{Insecure: k.cluster.insecure || tokens != nil})
	if errors.Is(err, transport.ErrExposed) {
		return nil, nil, usagef("--http %s %w: give --token-file (or %s), or --insecure if everybody who can connect "+
			"may read the metrics", k.http, transport.ErrExposed, transport.TokenEnv)
	} else if err != nil {
		return nil, nil, usageError{err}
	}
	ctx, cancel := context.WithCancel(ctx)
	served := make(chan error, 1)
	go func() {
		served <- monitor.Serve(ctx, lis, monitor.Config{Ready: func() bool { return true },
			Access: transport.Access{Tokens: tokens}, Metrics: metrics, Log: log})
	}()
	return count, func() error {
		cancel()
		return <-served
	}, nil
}

// roundLog prints the rounds of keep. Of rounds that are repeated it prints only what is new.
type roundLog struct {
	a        *app
	repeats  bool
	began    bool        // a round was printed
	problems []string    // of the last round
	warnings model.Notes // of the last round that had any
}

func (l *roundLog) warn(warnings model.Notes) {
	for _, warning := range warnings {
		if !slices.Contains(l.warnings, warning) {
			l.a.stderr.Notes(warning)
		}
	}
	if len(warnings) > 0 {
		l.warnings = warnings
	}
}

func (l *roundLog) table(t *keep.Table) {
	text := l.a.stdout
	if l.a.output == outputJSON {
		text = io.Discard
	}
	if err := ui.Kept(text, l.a.stderr, t, time.Now()); err != nil {
		l.a.stderr.Line("sluice: the result of %s cannot be printed: %v", t.Name, err)
	}
}

func (l *roundLog) round(r *keep.Round) error {
	for _, problem := range r.Problems {
		if !slices.Contains(l.problems, problem) {
			l.a.stderr.Line("sluice: %s", problem)
		}
	}
	isNews := !l.began || r.Work != (keep.Work{})
	l.began, l.problems = true, r.Problems
	a := l.a
	if l.repeats && a.output == outputJSON {
		return json.NewEncoder(a.stdout).Encode(r)
	}
	return a.print(r, func(w io.Writer) error {
		switch {
		case r.DryRun:
			return ui.Health(w, r)
		case isNews:
			return ui.KeepRound(w, r)
		}
		return nil
	})
}
