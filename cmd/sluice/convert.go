package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/model"
)

// ofDirectories are the flags of repartition that convert lacks, apart from those for landing zones and schedules.
var ofDirectories = []string{"single-file", "out-table", "partition-by", "by", "range-by", "cluster-by", "n", "rebalance",
	"no-shuffle", "replace-where", "drop-directory-names", "drop-file-names",
	"widen", "no-fsync", "target-file-size", "max-rows-per-file",
	"file-name", "file-buckets", "spark-table", "write-partition-columns", "initial-partition-num", "min-partition-size",
	"buckets", "max-partition-values", "assume-safe-writers", "will-regenerate-manifest", "writers-per-task", "key",
	"refill", "pool", "replicas", "every", "compact", "compact-after", "compact-busy", "expire-snapshots", "clean-log",
	"unify", "wait", "delete-where"}

// placeholder matches a part of a name that is meant to differ for each file, such as {name} or *.
var placeholder = lazy.Regexp(`\{[^/]*\}|\*`)

// bindSingleFile defines --single-file.
func (j *jobFlags) bindSingleFile(c *cobra.Command) {
	j.option(c, sectionMain, "single_file",
		"write --out as a single file instead of a directory; its extension picks the format. Not available on a cluster")
}

func (a *app) newConvert() *cobra.Command {
	var j jobFlags
	var rows arrival
	var progress string
	c := &cobra.Command{
		Use: "convert INPUT... FILE [flags]", Short: "Convert or merge files into one Parquet, CSV, JSON or Arrow file",
		GroupID: groupJobs, Args: cobra.ArbitraryArgs,
		Long: `Converts one or more files into a single file, and keeps the order of the rows. INPUT is a file, a
directory, a quoted glob or a URL. FILE is a path, a URL such as s3://lake/a.csv, or - for standard output.

The extension of FILE picks the format: .parquet, .csv, .tsv, .jsonl, .ndjson, .json or .arrow. Add .gz or .zst to
compress CSV or JSON. The file appears only when it is complete, and replaces an existing file only with --mode
overwrite.

To write several files or a partitioned dataset, use ` + "`sluice repartition`" + `.

Manual: docs/guides/convert.md`,
		Example: `  sluice convert sales.csv sales.parquet
  sluice convert 'logs/*.jsonl' s3://lake/logs.parquet --compression zstd
  sluice convert sales.parquet - --format ndjson
  sluice convert events.parquet sample.csv --limit 1000
  sluice convert raw.csv clean.csv --unique-by '*' --on-bad-record skip
  sluice convert mart report.csv.gz --where "day = '2024-05-01'"`,
		RunE: func(c *cobra.Command, args []string) error {
			if !c.Flags().Changed("out") {
				if len(args) == 0 || (len(args) == 1 && rows.command == "") {
					return usagef("convert needs an INPUT and the FILE to write, as in `sluice convert sales.csv sales.parquet`")
				}
				if err := c.Flags().Set("out", args[len(args)-1]); err != nil {
					return err
				}
				args = args[:len(args)-1]
			}
			if strings.HasSuffix(j.flags.Out, "/") || placeholder().MatchString(j.flags.Out) {
				return usagef("%s: convert writes all rows to one file: for several files, use "+
					"`sluice repartition INPUT --out DIR`, with --file-name '{input}' for a file for each input", j.flags.Out)
			}
			args, err := rows.inputs(args)
			if err != nil {
				return err
			}
			to, err := a.convertsToStdout(c.Flags(), &j.flags.JobSpec)
			if err != nil {
				return err
			}
			j.known = job{JobSpec: model.JobSpec{Input: args, SingleFile: to == nil}}
			j.given(c.Flags(), &j.known)
			j.known.MarkAsResult()
			job, err := j.check(c, j.known)
			if err != nil {
				return err
			}
			if to != nil {
				return a.runRows(c.Context(), job, rows, to, progress)
			}
			return a.runHere(c.Context(), job, rows, progress)
		},
	}
	all := &cobra.Command{}
	j.bindSpec(all)
	rows.bindCommand(all)
	j.flags.bind(all.Flags())
	j.bindExecution(all)
	j.bindDryRun(all)
	j.bindReceipt(all)
	adoptFlags(c, all, func(f *pflag.Flag) bool {
		ofLanding := f.Annotations[sectionKey][0] == sectionLanding && f.Name != "allow-loss"
		return !slices.Contains(ofDirectories, f.Name) && f.Name != "duckdb" && !ofLanding
	})
	f := c.Flags()
	f.Lookup("allow-loss").Usage = "with --mode overwrite: replace FILE even by a few rows that have none of its columns"
	f.Lookup("allow-loss").Annotations[sectionKey] = []string{sectionAdvanced}
	f.Lookup("out").Usage = "write to `FILE`, and treat all arguments as inputs"
	f.Lookup("mode").Usage = "`MODE`: what to do if FILE exists: error (default) or overwrite"
	f.Lookup("format").Usage = "`FORMAT`: write parquet, csv, tsv, ndjson (or json), json-array or arrow (default: from the extension of FILE; csv on standard output)"
	f.Lookup("sort-within").Usage = "sort all rows by `COLUMNS`, such as 'ts desc, id'"
	f.Lookup("shuffle-rows").Usage = "write the rows in random order; the same `SEED`, such as 42, gives the same order"
	a.runsJob(c, &j)
	progressFlag(c, &progress)
	a.outputFlag(c)
	return c
}

// convertsToStdout returns nil if convert writes a file. Otherwise it refuses the flags that need one, and sets the
// default format.
func (a *app) convertsToStdout(f *pflag.FlagSet, s *model.JobSpec) (*rowsOut, error) {
	if s.Out != stdoutOut {
		return nil, nil
	}
	for _, name := range []string{"mode", "dry-run"} {
		if f.Changed(name) {
			return nil, usagef("--%s is for a file, and the rows go to standard output: leave it out", name)
		}
	}
	if a.output == outputJSON {
		return nil, usagef("-o json prints the receipt, and the rows go to standard output: leave it out")
	}
	if !f.Changed("format") {
		if err := f.Set("format", string(model.FormatCSV)); err != nil {
			return nil, err
		}
	}
	to := &rowsOut{screen: a.screen != nil, format: s.Format}
	if to.screen {
		if err := checkShown(s); err != nil {
			return nil, err
		}
		to.screen = false // a terminal gets the text of the file, too
	}
	return to, nil
}

// checkShown refuses a file that is not plain text, which a terminal cannot show.
func checkShown(s *model.JobSpec) error {
	codec := model.CodecName(s.Compression)
	if s.Format == model.FormatParquet || s.Format == model.FormatArrow || (codec != "keep" && codec != "none") {
		return usagef("a terminal shows only text without compression: name a file in place of -, or connect a program")
	}
	return nil
}

// adoptFlags gives a command some flags of another one. Completions belong to a flag, so they come with it.
func adoptFlags(to, from *cobra.Command, wanted func(*pflag.Flag) bool) {
	to.Flags().SortFlags = false
	from.Flags().VisitAll(func(f *pflag.Flag) {
		if wanted(f) {
			to.Flags().AddFlag(f)
		}
	})
}
