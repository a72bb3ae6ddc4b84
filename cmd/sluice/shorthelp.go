package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// flagSummary describes a flag in one line.
type flagSummary struct{ name, text string }

var (
	jobSummaries = []flagSummary{
		{"out", "write the output to DIR"},
		{"partition-by", "make a directory for each value; also day(TS), or 'year(TS) as year, month(TS) as month'"},
		{"by", "partition by Spark's hash of COLUMNS"},
		{"range-by", "partition by ranges of COLUMNS"},
		{"n", "make exactly N partitions"},
		{"sort-within", "sort each partition by COLUMNS, such as 'ts desc'"},
		{"select", "read only COLUMNS; also '* exclude (a)', '*, a as b'"},
		{"where", "read only rows that match EXPRESSION"},
		{"merge-schema", "accept input files with different schemas"},
		{"type", "set the type of a column of the input"},
		{"new", "append the rows of files that were not read yet"},
		{"mode", "if DIR has files: error (default), append, upsert, overwrite, overwrite_partitions or ignore"},
		formatSummary, fileSizeSummary, compressionSummary,
	}
	machineSummaries = []flagSummary{
		{"memory-limit", "use at most SIZE of memory"},
		{"temp-dir", "write temporary files to DIR"},
		{"threads", "use N threads (default one per CPU)"},
	}
	querySummaries = []flagSummary{
		{"input", "read the dataset at PATH as the table NAME"},
		{"out", "write the result to DIR"},
		{"partition-by", "make a directory for each value of COLUMNS"},
		{"sort-within", "sort each partition by COLUMNS, such as 'ts desc'"},
		{"merge-schema", "accept input files with different schemas"},
		{"type", "set the type of a column of the input"},
		{"by", "divide the tables among tasks by COLUMNS"},
		{"whole", "pass all rows of this table to every task"},
		modeSummary, formatSummary, fileSizeSummary, compressionSummary, duckDBSummary,
	}
	readingSummaries = []flagSummary{
		{"select", "read only COLUMNS; also '* exclude (a)', '*, a as b'"},
		{"where", "read only rows that match EXPRESSION"},
		{"type", "set the type of a column of the input"},
		{"exclude", "leave out files that match PATTERN"},
		{"file-name-column", "add a column NAME with the path of the file"},
		{"input-format", "read parquet, csv, ndjson, arrow or avro"},
	}
	serverSummaries = []flagSummary{
		{"listen", "accept calls at this address"},
		{"advertise", "the host at which other processes reach this one"},
		{"http", "serve health checks and metrics at this address"},
		tokenSummary,
		{"tls-ca", "use TLS, and trust the CAs in FILE"},
		{"tls-cert", "FILE with the certificate of this process"},
		{"tls-key", "FILE with the private key of --tls-cert"},
		duckDBSummary,
	}

	modeSummary        = flagSummary{"mode", "if DIR has files: error (default), append, overwrite, overwrite_partitions or ignore"}
	formatSummary      = flagSummary{"format", "write parquet, csv, ndjson, arrow or delta"}
	fileSizeSummary    = flagSummary{"target-file-size", "write files of about SIZE (default 512 MiB)"}
	compressionSummary = flagSummary{"compression", "keep (default), zstd, snappy, gzip, lz4 or none"}
	duckDBSummary      = flagSummary{"duckdb", "run queries with the DuckDB program at PATH"}
	singleFileSummary  = flagSummary{"single-file", "write one file with the name of --out"}
	dryRunSummary      = flagSummary{"dry-run", dryRunHelp}
	jobFileSummary     = flagSummary{"file", "read the job from the YAML FILE"}
	clusterSummary     = flagSummary{"coordinator", "use the cluster of the coordinator at HOST:PORT"}
	tokenSummary       = flagSummary{"token-file", "read the token of the cluster from FILE"}
	jsonSummary        = flagSummary{"output", "print text (default) or json"}
)

// commonFlags has the flags that -h shows for each command whose whole help has more than 60 lines.
var commonFlags = map[string][]flagSummary{
	"convert": slices.Concat([]flagSummary{
		{"select", "read only COLUMNS; also '* exclude (a)', '*, a as b'"},
		{"where", "read only rows that match EXPRESSION"},
		{"sort-within", "sort all rows by COLUMNS, such as 'ts desc'"},
		{"file-name-column", "add a column NAME with the path of the input file"},
		{"merge-schema", "accept input files with different schemas"},
		{"type", "set the type of a column of the input"},
		{"csv-delimiter", "CHAR between the fields of CSV (default detected)"},
		{"csv-out-delimiter", "CHAR between the fields of CSV output"},
		{"csv-no-header", "read and write CSV without a header"},
		{"encoding", "NAME of the input's encoding, such as cp1252"},
		{"date-format", "PATTERN of dates in text, such as %m/%d/%Y"},
		{"mode", "if FILE exists: error (default) or overwrite"},
		{"format", "parquet, csv, ndjson, json-array, arrow (or by ending)"},
		compressionSummary,
		{"compression-level", "N for zstd: 1 (default) to 22"},
		{"row-group-rows", "write row groups of N rows"},
		dryRunSummary,
	}, machineSummaries),
	"repartition": slices.Concat(jobSummaries, []flagSummary{
		{"max-rows-per-file", "write at most N rows to a file"},
		{"file-name", "PATTERN of names: {value}.csv, {input}, data-{file}"},
		dryRunSummary, machineSummaries[0], clusterSummary,
	}),
	"run": slices.Concat([]flagSummary{jobFileSummary}, jobSummaries, []flagSummary{dryRunSummary}, machineSummaries),
	"plan": slices.Concat([]flagSummary{jobFileSummary}, jobSummaries, []flagSummary{
		{"exact", "read the partition columns, and count rows"},
		{"write-schema", "write the inferred columns and types to FILE"},
		jsonSummary,
	}),
	"submit": slices.Concat([]flagSummary{
		jobFileSummary, clusterSummary, tokenSummary,
		{"watch", "show the progress, and wait for the end"},
		{"every", "with --new: repeat the job at intervals of TIME"},
	}, jobSummaries),
	"query": slices.Concat(querySummaries, []flagSummary{singleFileSummary, dryRunSummary},
		machineSummaries, []flagSummary{clusterSummary}),
	"plan query": slices.Concat(querySummaries, []flagSummary{jsonSummary}),
	"compact": slices.Concat([]flagSummary{
		{"dry-run", "show what would be merged, and change nothing"},
		{"where", "compact only partitions that match EXPRESSION"},
		{"sort-within", "sort each partition by COLUMNS, such as 'ts desc'"},
		{"unique-by", "keep one row for each value of COLUMNS, or '*'"},
		{"newest-by", "of duplicates, keep the greatest in COLUMNS"},
		{"catalog", "DIR is the name of an Iceberg table in CATALOG"},
		{"cluster-by", "keep near values of COLUMNS together (Z-order)"},
		{"expire-snapshots", "expire snapshots older than AGE, such as 7d"},
		{"remove-orphans", "remove unlisted table files older than AGE"},
		{"unify", "also rewrite files that lack a column or are faulty"},
		{"wait", "begin after another job that writes to DIR"},
		fileSizeSummary, compressionSummary,
	}, machineSummaries, []flagSummary{clusterSummary, jsonSummary}),
	"delete": slices.Concat([]flagSummary{
		{"where", "remove the rows for which EXPRESSION is true"},
		{"matching", "remove the rows whose keys are in FILE"},
		{"dry-run", "count the rows and bytes, and change nothing"},
		{"catalog", "DIR is the name of an Iceberg table in CATALOG"},
		{"receipt", "also write the receipt to FILE as JSON"},
		{"wait", "begin after another job that writes to DIR"},
	}, machineSummaries, []flagSummary{clusterSummary, jsonSummary}),
	"keep": slices.Concat([]flagSummary{
		{"catalog", "the Iceberg CATALOG of the targets table:PATTERN"},
		{"dry-run", "report the state of each table, and change nothing"},
		{"every", "begin a round at intervals of TIME, such as 15m"},
		{"cluster-by", "keep near values of COLUMNS together (Z-order)"},
		{"expire-snapshots", "expire snapshots older than AGE, such as 7d"},
		{"remove-orphans", "remove unlisted table files older than AGE"},
		{"compact-after", "compact a partition that has got no file for TIME"},
		{"exclude", "leave out the tables that match PATTERN"},
		{"max-bytes", "rewrite at most about SIZE in a round"},
		{"max-time", "start no job when a round has taken TIME"},
	}, machineSummaries, []flagSummary{clusterSummary, jsonSummary}),
	"read": slices.Concat([]flagSummary{{"limit", "read only the first N rows"}}, readingSummaries),
	"head": slices.Concat([]flagSummary{{"limit", "show N rows (default 10)"}}, readingSummaries),
	"coordinator": slices.Concat([]flagSummary{
		{"data-dir", "store the journal of the jobs in DIR"},
		{"servers", "the number of coordinators: 1, 3 or 5"},
		{"join", "the addresses of the other coordinators"},
		{"allow", "let jobs read and write only below this path"},
		{"history", "add a record of each job to the history in DIR"},
	}, serverSummaries),
	"executor": slices.Concat([]flagSummary{clusterSummary}, machineSummaries, []flagSummary{
		{"temp-limit", "use at most SIZE of scratch space"},
		{"allow-exec", "run the shell commands of jobs"},
	}, serverSummaries),
}

// isCommon reports whether a flag is among the commonFlags of a command.
func isCommon(c *cobra.Command, flag string) bool {
	return slices.ContainsFunc(commonFlags[verbOf(c)], func(s flagSummary) bool { return s.name == flag })
}

// help prints the help of a command: the short one for -h if there is one, and else the whole one.
func (a *app) help(c *cobra.Command, whole func(*cobra.Command, []string)) {
	common := commonFlags[verbOf(c)]
	// -h and --help are one flag for the parser.
	isLong := func(arg string) bool { return arg == "--help" || strings.HasPrefix(arg, "--help=") }
	if common == nil || !c.Flags().Changed("help") || slices.ContainsFunc(a.args, isLong) {
		whole(c, a.args)
		return
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s.\n\n", c.Short)
	usageSyntax(&b, c)
	b.WriteString("\nCommon flags:\n")
	for _, summary := range common {
		head, _ := flagSyntax(c.Flags().Lookup(summary.name))
		usageFlag(&b, head, summary.text)
	}
	fmt.Fprintf(&b, "\n`%s --help` describes the command and further flags.\n", c.CommandPath())
	if _, err := fmt.Fprint(c.OutOrStdout(), b.String()); err != nil {
		c.PrintErrln(err)
	}
}
