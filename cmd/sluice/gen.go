package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/node/process"
	"github.com/sluice-engine/sluice/shuffle/gen"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/stores"
)

// The default data set of `gen events` is about 400 MB and takes a few seconds.
const (
	genRows  = 2_000_000
	genFiles = 200
	genTypes = 500
	genSeed  = 1
)

func (a *app) newGen() *cobra.Command {
	c := &cobra.Command{Use: "gen", Short: "Generate example data", GroupID: groupJobs}
	return a.group(c, "events", a.newGenEvents())
}

// genResult is what `gen events -o json` prints.
type genResult struct {
	Out     string  `json:"out"`
	Rows    int64   `json:"rows"`
	Files   int     `json:"files"`
	Bytes   int64   `json:"bytes"`
	Seconds float64 `json:"seconds"`
	DryRun  bool    `json:"dry_run,omitempty"`
}

func (a *app) newGenEvents() *cobra.Command {
	var o gen.Options
	var progress string
	var dry bool
	c := &cobra.Command{
		Use: "events --out DIR [flags]", Short: "Generate small Parquet files of example events", Args: noArgs,
		Long: `Generates example data for trying out Sluice: many small Parquet files of app events, with 20 columns.
The column "type" is skewed, with a quarter of all rows in one type. The same flags always produce the same files.`,
		Example: `  sluice gen events --out landing
  sluice gen events --out landing --rows 20000000 --files 2000`,
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if o.Dir, err = inHome(o.Dir); err != nil {
				return usagef("--out %w", err)
			}
			return a.genEvents(c.Context(), o, progress, dry)
		},
	}
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.Dir, "out", "", "write the files to `DIR`, a new or empty directory or URL")
	f.Int64Var(&o.Rows, "rows", genRows, fmt.Sprintf("write `N` rows in total (default %d)", genRows))
	f.IntVar(&o.Files, "files", genFiles, fmt.Sprintf("write `N` files (default %d)", genFiles))
	f.IntVar(&o.Types, "types", genTypes, fmt.Sprintf("use `N` event types (default %d)", genTypes))
	f.Uint64Var(&o.Seed, "seed", genSeed,
		fmt.Sprintf("use `N` as the random seed (default %d)", genSeed))
	f.StringVar(&o.Codec, "compression", gen.CodecSnappy,
		"compress the files with `CODEC`: snappy (default), zstd or none")
	complete(c, "compression", gen.CodecSnappy, gen.CodecZstd, gen.CodecNone)
	f.IntVar(&o.Threads, "threads", 0, "write `N` files at a time (default one per CPU)")
	section(f, sectionProcess, "threads")
	f.BoolVar(&dry, "dry-run", false, dryRunHelp)
	section(f, sectionHere, "dry-run")
	a.outputFlag(c)
	progressFlag(c, &progress)
	return c
}

func (a *app) genEvents(ctx context.Context, o gen.Options, progress string, dry bool) (err error) {
	if err := o.Validate(); err != nil {
		return usageError{err}
	}
	start := time.Now()
	shown := o.Dir
	o.FS = a.fs
	local, isLocal, err := storage.LocalPath(o.Dir)
	if err != nil {
		return err
	}
	o.Dir = local
	if !isLocal {
		set := process.OpenStores(0)
		defer func() { err = errors.Join(err, set.Close()) }()
		if err := genToBucket(ctx, &o, set, shown); err != nil {
			return err
		}
	}
	if dry {
		return a.foreseeEvents(o, shown)
	}
	p, err := a.progress(progress)
	if err != nil {
		return err
	}
	o.Progress = func(rows, bytes int64, files int) {
		p.Update(ui.Snapshot{What: "gen events", State: "running", Lanes: []ui.Lane{{
			Name: "write", Unit: "files", Tasks: o.Files, Done: files, Rows: rows, RowsGoal: o.Rows, Bytes: bytes,
		}}})
	}
	res, err := gen.Events(ctx, o)
	p.Close()
	if err != nil {
		return err
	}
	r := genResult{Out: shown, Rows: res.Rows, Files: res.Files, Bytes: res.Bytes, Seconds: time.Since(start).Seconds()}
	return a.print(r, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s rows in %s files, %s, written to %s in %s\n",
			ui.Count(r.Rows), ui.Count(int64(r.Files)), ui.Size(r.Bytes), r.Out, units.Duration(time.Since(start)))
		return err
	})
}

// foreseeEvents prints what gen would write to out, which is the output as the user has given it.
func (a *app) foreseeEvents(o gen.Options, out string) error {
	if _, err := gen.CheckOutput(o.FS, o.Dir); err != nil {
		return err
	}
	return a.print(genResult{Out: out, Rows: o.Rows, Files: o.Files, DryRun: true}, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s rows in %s files would be written to %s\n", ui.Count(o.Rows),
			ui.Count(int64(o.Files)), out)
		return err
	})
}

// genToBucket sets the output of gen to the URL of an object store.
func genToBucket(ctx context.Context, o *gen.Options, set *stores.Set, out string) error {
	u, err := storage.ParseURL(out)
	if err != nil {
		return err
	}
	bucket, err := set.Output(ctx, u)
	if err != nil {
		return err
	}
	o.Dir, o.FS = u.Path(), gen.Bucket(ctx, bucket)
	return nil
}
