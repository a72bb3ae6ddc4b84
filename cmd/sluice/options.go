package main

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-engine/sluice/cmd/sluice/internal/ui"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// unsplit are the lists whose values may contain commas: their flags are repeated.
var unsplit = []string{"as_they_are", "csv_null", "exclude", "type"}

// option defines the flag for a key of the job file. Its name, type and variable follow from the key. values are its
// completions.
func (j *jobFlags) option(c *cobra.Command, group, key, help string, values ...string) {
	field, ok := fieldOf(reflect.ValueOf(&j.flags).Elem(), key)
	if !ok {
		panic("no field has the key " + key) // a mistake in this package
	}
	f := c.Flags()
	name := flagOf(key)
	short := ""
	if len(name) == 1 {
		short = name
	}
	switch v := field.Addr().Interface().(type) {
	case pflag.Value:
		f.Var(v, name, help)
	case *bool:
		f.BoolVar(v, name, false, help)
	case *int:
		f.IntVarP(v, name, short, 0, help)
	case *int64:
		f.Int64Var(v, name, 0, help)
	case *[]string:
		if slices.Contains(unsplit, key) {
			f.StringArrayVar(v, name, nil, help)
		} else {
			f.StringSliceVar(v, name, nil, help)
		}
		if slices.Contains(termKeys, key) {
			acceptTerms(f.Lookup(name))
		}
	default: // a text with a type of its own
		text, _ := reflect.TypeAssert[*string](field.Addr().Convert(reflect.TypeFor[*string]()))
		f.StringVar(text, name, "", help)
	}
	section(f, group, name)
	if len(values) > 0 {
		complete(c, name, values...)
	}
}

func valuesOf[T ~string](values ...T) []string {
	return lists.Of(values, func(v T) string { return string(v) })
}

// bindSpec defines a flag for each field of a JobSpec except the input, which is given as arguments.
func (j *jobFlags) bindSpec(c *cobra.Command) {
	c.Flags().SortFlags = false
	j.option(c, sectionMain, "out", "write the output to `DIR`")
	j.bindSingleFile(c)
	j.bindOutTable(c)
	j.option(c, sectionInput, "merge_schema",
		"accept input files with different schemas: a missing column is null, names may differ in case, and a column of several types gets the type that represents all values exactly (int and double, decimals, times)")
	j.bindInput(c)
	j.option(c, sectionInput, "on_bad_file",
		"`HOW` to treat a damaged input file: fail (default), or skip, which reads every file twice and lists the skipped files in the receipt", valuesOf(model.BadFileFail, model.BadFileSkip)...)
	j.option(c, sectionInput, "plain_files",
		"read all files of a table, such as one of Delta or Iceberg, without its log, and so also deleted rows")
	j.option(c, sectionMain, "partition_by",
		"make a directory name=value for each value of `COLUMNS` and remove them from the files; separate columns by commas, or repeat the flag; of a timestamp, which stays in the files, 'year(ts) as year, month(ts) as month, day(ts) as day' makes year=2024/month=5/day=1, 'date(ts) as dt' makes dt=2024-05-01, and 'day(ts)' makes ts_day=2024-05-01, as do year, month and hour; all are in UTC, unless you write \"day(ts at time zone 'Europe/Berlin')\"")
	j.option(c, sectionMain, "by",
		"partition by Spark's hash of `COLUMNS`: into -n partitions, or into --initial-partition-num, of which small neighbours are merged up to the target file size, in each directory of --partition-by")
	j.option(c, sectionMain, "range_by",
		"partition by ranges of `COLUMNS`: -n ranges, or one for each file; with --sort-within on the same columns the whole output is sorted")
	j.option(c, sectionMain, "cluster_by",
		"store rows with near values in all of `COLUMNS`, two or more, in one partition, so that readers that filter by any of them skip files")
	j.option(c, sectionMain, "n",
		"make exactly `N` partitions; without another partitioning flag rows are distributed round robin")
	j.option(c, sectionMain, "shuffle_rows",
		"write all rows in a random order, for training data: `SEED` is a whole number that selects the order; the files, of which there are -n, or as many as --max-rows-per-file or the target size require, have equal numbers of rows")
	j.option(c, sectionMain, "rebalance", "with --by: also divide large partitions")
	j.option(c, sectionMain, "no_shuffle", "keep rows where they are: every map task writes its own files")
	j.option(c, sectionMain, "sort_within",
		"sort the rows of each partition by `COLUMNS`: ascending with nulls first, or as 'ts desc' descending with nulls last; the names of its files have the same order")
	j.bindUnique(c,
		"keep one row for each value of `COLUMNS`, in all partitions together; '*' keeps the first of equal rows; an append adds only keys that the output lacks, and --mode upsert also replaces stored rows",
		"the later row wins")
	j.option(c, sectionFiles, "mode",
		"`MODE` for an output that is not empty: error (default), append, upsert (add rows, and replace those with the same --unique-by), overwrite (replace all files), overwrite_partitions (replace the partitions that the job writes) or ignore (do nothing)", model.Modes...)
	j.option(c, sectionFiles, "replace_where", replaceWhereHelp)
	j.option(c, sectionAdvanced, "drop_directory_names",
		"let an overwrite of the input dissolve directories such as mart/DE, whose names are no columns and are lost")
	j.option(c, sectionFiles, "widen",
		"when rows are added: if a value does not fit the type of its column in the output, give the column a type for all old and new values, or that of --type, and write the files with the old type again")
	j.option(c, sectionFiles, "no_fsync",
		"do not wait until the files are on the disk: after a power failure some may be empty; not with a mode that removes old files")
	j.bindFiles(c)
	j.option(c, sectionFiles, "file_name",
		fmt.Sprintf("`PATTERN` for the names of output files, with {task}, {file} and {uuid}, such as data-{file}.parquet; {value}.csv writes a file for each value of --partition-by, and {input}.parquet one for each input file; only a new or empty directory takes these two, or needs no {uuid} (default %s)", model.DefaultFileName))
	j.option(c, sectionFiles, "spark_table",
		"with --by and -n: name the files as Spark names those of a bucketed table, and print the CREATE TABLE statement of the table `NAME`")
	j.option(c, sectionFiles, "write_partition_columns",
		"keep the columns of --partition-by in the files, too: for readers of single files; pandas and pyarrow then need partitioning=None. Delta refuses it, and Iceberg always keeps them")
	j.option(c, sectionAdvanced, "split_size",
		fmt.Sprintf("read at most `SIZE` of input in one map task (default %s)", ui.Size(int64(model.DefaultSplitSize))))
	j.option(c, sectionAdvanced, "open_cost",
		fmt.Sprintf("count each file as `SIZE` more than it has when files are grouped into map tasks (default %s; less for a shuffle of many files without --split-size)",
			ui.Size(int64(model.DefaultOpenCost))))
	j.option(c, sectionAdvanced, "initial_partition_num",
		fmt.Sprintf("`N` partitions that --by makes before small ones are merged (default %d; more for a large input, fewer for a small sorted one)",
			model.DefaultInitialPartitionNum))
	j.option(c, sectionAdvanced, "min_partition_size",
		fmt.Sprintf("merge partitions of --by below `SIZE` with a neighbour, even beyond the target file size (default %s)",
			ui.Size(int64(model.DefaultMinPartitionSize))))
	j.option(c, sectionAdvanced, "buckets",
		fmt.Sprintf("hash partition values into `N` ranges for the shuffle (default %d; fewer if the plan lets small values share pages)", model.DefaultBuckets))
	j.option(c, sectionAdvanced, "max_partition_values",
		fmt.Sprintf("keep separate memory pages for `N` partition values in a process; further values share pages until they are written (default %d; without this option and --buckets, the plan can let all small values share pages)", model.DefaultMaxPartitionValues))
	j.bindLanding(c)
	j.bindSchedule(c)
	j.bindFormats(c)
	j.bindShare(c)
}

// bindLanding defines the flags of jobs that read only new files.
func (j *jobFlags) bindLanding(c *cobra.Command) {
	j.option(c, sectionLanding, "new",
		"read only the input files that earlier jobs with this output have not read, and append their rows, exactly once; schemas are merged, and a file that does not fit is set aside")
	j.option(c, sectionLanding, "read_list",
		"keep the list of the files that were read in `DIR` (default _NAME.read-list next to the output NAME)")
	j.option(c, sectionLanding, "from_now",
		"mark the files that are in the input now as read, and read none: for an output that has their rows already")
	j.option(c, sectionLanding, "changed",
		"`HOW` to treat a file that was read and has other content now: aside (default) does not read it; read reads all its rows, which is right only for a new file under an old name",
		valuesOf(model.ChangedAside, model.ChangedRead)...)
	j.option(c, sectionLanding, "duplicates",
		"`HOW` to treat a file whose content was read under another name: skip reports it; read adds its rows, also if an earlier job has skipped it (default: skip, but an upsert reads it unless it was only moved or compressed)",
		valuesOf(model.DuplicatesSkip, model.DuplicatesRead)...)
	j.option(c, sectionLanding, "settle",
		fmt.Sprintf("read a file only after it has not changed for `TIME`; 0 if files get their names when they are complete (default %s; 0 for objects other than append blobs)", model.DefaultSettle))
	j.option(c, sectionLanding, "moved_from",
		"the input is the one that earlier jobs have read at the path `OLD`; none: it is another one, although files have the same names and content")
	j.option(c, sectionLanding, "again",
		"read the files of the list again, and no new ones, and replace the partitions that --where selects")
	j.option(c, sectionLanding, "as_they_are",
		"with --again: replace the rows of the file `PATH`, which was corrected, has grown or was removed, by those that it has now; a directory stands for its changed and grown files; with --from-now: mark only these files; may be repeated")
	j.option(c, sectionLanding, "allow_loss",
		"with --again: also remove rows that cannot be read again, because their files are gone or other jobs have added them")
	j.option(c, sectionLanding, "keep_options",
		"with --again: read each file with the options with which it was read before, such as --date-format or --type; files that need different options take one job each, and their rows are missing until it has ended")
}

// bindInput defines the flags that select columns and rows of the input.
func (j *jobFlags) bindInput(c *cobra.Command) {
	j.option(c, sectionInput, "base",
		"read directories named column=value as columns only below `DIR` (default the inputs themselves; with several inputs, the column=value directories at the end of their paths)")
	j.option(c, sectionInput, "prefer",
		"read a column that is both in a file and in the name of its directory from `WHERE`: path (default) or file",
		valuesOf(model.PreferPath, model.PreferFile)...)
	j.option(c, sectionInput, "hive_types",
		"`COLUMN=TYPE` for columns that come from directory names: string, int, bigint, float, double, boolean, date, timestamp or decimal(p,s); default is the first of int, bigint, double, date and timestamp that represents every value exactly, else string")
	j.bindFileNameColumn(c)
	j.bindTables(c)
	j.option(c, sectionInput, "select", "read only `COLUMNS`, in this order (default all); 'a as b' renames a column, '*, a as b' keeps all others, and '* exclude (a, b)' drops columns; other flags use the new names")
	j.option(c, sectionInput, "where",
		"read only rows that match `EXPRESSION`, such as \"type = 'x' and ts >= '2024-01-01'\"; "+operatorsHelp)
}

// operatorsHelp ends the description of --where.
const operatorsHelp = "operators: =, <>, <, <=, >, >=, in, between, like, ilike, is null, and, or, not; a time is in UTC unless it ends with a zone, such as +02:00; now() - interval '30 days' and current_date are fixed once for the job"

// catalogHelp describes --catalog.
const catalogHelp = "the Iceberg `CATALOG` of the tables: a REST or SQLite URI, or a name in .pyiceberg.yaml or in PYICEBERG_CATALOG__* variables"

// asOfHelp describes --as-of.
const asOfHelp = "read tables as they were at `STATE`: a snapshot, tag or branch of Iceberg, a version of Delta, or a time"

// writerTimeZoneHelp describes --writer-time-zone.
const writerTimeZoneHelp = "the time `ZONE`, such as Europe/Berlin, of the timestamp partitions that the log of a Delta table has without a zone"

// bindTables defines the flags for inputs that are tables.
func (j *jobFlags) bindTables(c *cobra.Command) {
	j.option(c, sectionInput, "catalog", catalogHelp+"; an input table:db.events is a table in it")
	j.option(c, sectionInput, "as_of", asOfHelp)
	j.option(c, sectionInput, "writer_time_zone", writerTimeZoneHelp)
}

// bindOutTable defines the flags for an output that is a table.
func (j *jobFlags) bindOutTable(c *cobra.Command) {
	j.option(c, sectionFiles, "out_table", "write the output to the Iceberg table `NAME` in --catalog, such as db.events")
	j.bindDeltaCommits(c)
}

// bindDeltaCommits defines the flags that permit a commit to a Delta table.
func (j *jobFlags) bindDeltaCommits(c *cobra.Command) {
	j.option(c, sectionAdvanced, "assume_safe_writers",
		"commit to a Delta table in S3: all programs that write it meanwhile use conditional writes, which Spark does not by default")
	j.option(c, sectionAdvanced, "will_regenerate_manifest",
		"commit to a Delta table that keeps a symlink manifest: you generate the manifest again after the job")
}

// bindFileNameColumn defines --file-name-column.
func (j *jobFlags) bindFileNameColumn(c *cobra.Command) {
	j.option(c, sectionInput, "file_name_column",
		"add a column `NAME` with the absolute path or the URL of the file that contains the row; parts of the path become columns by a pattern such as 'landing/{year}/{month}/*.json'")
}

// bindShare defines the flags that name a job on a cluster, and limit what it uses there.
func (j *jobFlags) bindShare(c *cobra.Command) {
	j.option(c, sectionAdvanced, "name", "`NAME` of the job in lists and receipts (default the last part of --out)")
	j.option(c, sectionAdvanced, "key",
		"`KEY` that makes the job repeatable: an append adds nothing if the output has the rows of this name and key; on a cluster, the same job with this key joins the first one while that runs")
	j.option(c, sectionAdvanced, "refill",
		"when an append with --key is repeated: load the rows of those of its partitions that are empty now, instead of refusing the job")
	j.bindLimits(c)
}

// bindLimits defines the flags that limit the time of a job, and what it uses on a cluster.
func (j *jobFlags) bindLimits(c *cobra.Command) {
	j.bindTimeout(c)
	j.option(c, sectionAdvanced, "pool",
		"run the job in `POOL` of the cluster: pools share the threads evenly, and so do the jobs of a pool")
	j.option(c, sectionAdvanced, "max_threads", "use at most `N` threads at a time, over all executors")
	j.option(c, sectionAdvanced, "max_memory", "use at most `SIZE` of memory at a time, over all executors")
	j.option(c, sectionAdvanced, "max_scratch",
		"use at most `SIZE` of scratch space for map outputs; a job that needs more fails")
	j.option(c, sectionAdvanced, "replicas",
		"store each map output on `N` executors: 1, or 2, so that the loss of one executor loses none (default 1)")
}

// bindTimeout defines --timeout.
func (j *jobFlags) bindTimeout(c *cobra.Command) {
	j.option(c, sectionAdvanced, "timeout",
		"fail the job, and leave the output unchanged, if it has not begun to commit `TIME` after its start, such as 2h; waiting counts, and each job of a schedule has this time (default no limit)")
}

// bindFiles defines the flags about the content of output files.
func (j *jobFlags) bindFiles(c *cobra.Command) {
	j.option(c, sectionFiles, "target_file_size",
		fmt.Sprintf("start a new output file at about `SIZE` (default %s)", ui.Size(int64(model.DefaultTargetFileSize))))
	j.option(c, sectionFiles, "row_group_size",
		fmt.Sprintf("`SIZE` of the row groups in output files, in bytes (default %s, more with many columns)",
			ui.Size(int64(model.DefaultRowGroupSize))))
	j.option(c, sectionFiles, "row_group_rows",
		"write row groups of `N` rows, whatever their size; those at the end of a file can have fewer")
	j.option(c, sectionFiles, "max_rows_per_file", "write at most `N` rows to an output file")
	j.option(c, sectionFiles, "compression",
		"`CODEC` of the output: keep (default: the codec of the input), zstd, snappy, gzip, lz4 or none",
		model.Compressions...)
	j.option(c, sectionFiles, "compression_level",
		fmt.Sprintf("`N` for zstd: 1 (default, fastest) to 3, or %d to %d, which all give the smallest files and are several times slower",
			model.ArchiveLevel, model.MaxCompressionLevel))
	j.option(c, sectionFiles, "bloom_filter",
		"write a Bloom filter for `COLUMNS` in every row group, so that readers skip row groups without the value that they look for")
	j.option(c, sectionFiles, "delta",
		"write integers that rarely repeat as differences (DELTA_BINARY_PACKED): smaller files, which Impala before 4.0, Hive before 3 and parquet-mr before 1.8 cannot read")
	j.option(c, sectionFiles, "verify",
		"`HOW` to check the output before it is published: rows (default) compares row counts of the footers, content also reads the files back and compares the content hash", valuesOf(model.VerifyRows, model.VerifyContent)...)
	j.option(c, sectionAdvanced, "file_buckets",
		"`HOW` to treat the numbers in the names of the output's files, such as 000002_0: keep states that they are the buckets of a table, ignore that they are not (default keep for the names of bucketed tables of Spark, Trino, Presto and Athena)",
		valuesOf(model.FileBucketsKeep, model.FileBucketsIgnore)...)
	j.option(c, sectionAdvanced, "writers_per_task",
		fmt.Sprintf("write at most `N` files at a time in a task, including files that are being synced or uploaded (default %d more than the task has threads, and in a bucket as many uploads as memory and the store permit)", model.DefaultWritersPerTask))
}

// bindFormats defines the flags about file formats and text files.
func (j *jobFlags) bindFormats(c *cobra.Command) {
	j.bindInputFormats(c)
	j.option(c, sectionText, "csv_out_delimiter",
		"`CHAR` between the fields of CSV output (default --csv-delimiter, or else a comma)")
	j.option(c, sectionFiles, "format", "`FORMAT` of the output: parquet (default), csv, ndjson, arrow, json-array for one file, or delta for a new Delta table",
		append(valuesOf(model.Formats...), string(model.FormatJSONArray), string(model.FormatDelta))...)
}

// bindInputFormats defines the flags about the formats of input files.
func (j *jobFlags) bindInputFormats(c *cobra.Command) {
	j.option(c, sectionText, "csv_delimiter",
		"`CHAR` between the fields of CSV (default detected in input, a comma in output)")
	j.option(c, sectionText, "csv_quote",
		"`CHAR` around fields that need quotes, or none (default detected in input, \" in output)")
	j.option(c, sectionText, "csv_escape",
		"`CHAR` before a quote inside a quoted field (default detected in input, the quote itself in output)")
	j.option(c, sectionText, "csv_no_header", "read and write CSV files without a header: the first record is data")
	j.option(c, sectionText, "csv_null",
		"`TEXT` that means null in CSV; may be repeated, the first one is written (default the empty text)")
	j.option(c, sectionText, "csv_one_line",
		"no CSV field contains a line break: large files are divided without reading them first")
	j.option(c, sectionText, "csv_header", "the first line of CSV files is a header, even if it looks like data")
	j.option(c, sectionText, "csv_skip_lines", "skip `N` lines before the header of CSV files (default detected)")
	j.option(c, sectionText, "csv_comment", "`CHAR` at the beginning of comment lines in CSV files (default detected)")
	j.option(c, sectionText, "csv_boolean", "`WORDS` that mean true and false in CSV input, such as yes/no")
	j.option(c, sectionText, "csv_trim",
		"`WHICH` spaces around the fields of CSV input are not part of them: leading, both or none (default detected)")
	j.option(c, sectionText, "csv_bom",
		"write a byte order mark at the beginning of CSV files, so that Excel reads them as UTF-8")
	j.option(c, sectionText, "encoding", "`NAME` of the encoding of text input, such as windows-1252 (default detected)")
	j.option(c, sectionText, "decimal", "decimal separator `CHAR` of numbers in CSV input: , or . (default detected)")
	j.option(c, sectionInput, "type",
		"`COLUMN=TYPE` of a column of the input; may be repeated, other types of csv and ndjson are inferred; timestamp:ms reads numbers as milliseconds since 1970 (also :s, :us, :ns, :days), and union names the fields of an Avro union after its branches")
	j.option(c, sectionText, "json_rows",
		"`FIELD` of the object in JSON input whose list has the rows, such as results; none reads the object as one row (default detected)")
	j.option(c, sectionInput, "max_record_size", "`SIZE` of the longest record of text or Avro input (default 16MiB)")
	j.option(c, sectionText, "date_format",
		"`PATTERN` of dates in text, such as dd.MM.yyyy or %d.%m.%Y (default detected in input, ISO 8601 in output)")
	j.option(c, sectionText, "timestamp_format",
		"`PATTERN` of timestamps in text (default detected in input, ISO 8601 in output)")
	j.option(c, sectionInput, "exclude",
		"leave out input files and directories that match `PATTERN`, as in '*.txt' or archive; repeatable")
	j.option(c, sectionInput, "input_format",
		"`FORMAT` of the input: parquet, csv, ndjson, arrow or avro (default by the names of the files)",
		valuesOf(model.InputFormats...)...)
	j.option(c, sectionInput, "schema",
		"take the columns of csv, ndjson or arrow input from `FILE` (.yaml, .sql or .parquet); without it they are inferred from a sample, which sluice plan shows")
	j.option(c, sectionInput, "on_bad_record",
		"`HOW` to treat a text record that does not match the schema: fail (default), skip, null for the values that do not match, or rescue, which also keeps their text in the column _rescued", valuesOf(model.BadRecordFail, model.BadRecordSkip, model.BadRecordNull, model.BadRecordRescue)...)
}

// bindExecution defines --execution, for verbs that run a job in this process.
func (j *jobFlags) bindExecution(c *cobra.Command) {
	j.option(c, sectionAdvanced, "execution",
		"`HOW` to run the job in this process: fused (rows stay in memory as far as they fit), staged (with map outputs on disk, as on a cluster) or auto (default), which is fused", valuesOf(executionAuto, model.ExecutionFused, model.ExecutionStaged)...)
	j.option(c, sectionHere, "metrics_file", metricsFileHelp)
}

// metricsFileHelp describes --metrics-file.
const metricsFileHelp = "write metrics to `FILE` at the end of the job, also if it fails; node_exporter collects files whose names end in .prom"

// bindReceipt defines --receipt, and the flags of the history.
func (j *jobFlags) bindReceipt(c *cobra.Command) {
	j.option(c, sectionHere, "receipt",
		"also write the receipt to `FILE` as JSON, even if the job fails; for a job in this process it lists every output file")
	j.flags.bindHistory(c, sectionHere, "the job")
}

const replaceWhereHelp = "with --mode overwrite: replace exactly the partitions for which `CONDITION` holds, also those that get no rows; a row of another partition fails the job"
