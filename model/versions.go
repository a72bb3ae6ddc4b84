package model

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Versions of the entries of a coordinator's journal. A coordinator that reads a version knows all options and features
// of that version and of earlier ones. The numbers are durable.
const (
	VersionFirst        = 2 // the first release
	VersionPrograms     = 3 // the second release
	VersionFeatures     = 4
	VersionContinues    = 5 // also for jobs that continue others
	VersionParts        = 6
	VersionMarkers      = 7 // also for plans that publish the marker of a key
	VersionSchedules    = 8 // the third release
	VersionDescriptions = 9
	VersionOwnSlices    = 10
	VersionAvro         = 11
	VersionClouds       = 12
	VersionTables       = 13 // the fourth release
	VersionRepairs      = 14 // the fifth release
	VersionPageOrder    = 15 // the sixth release
	VersionVariants     = 16 // the seventh release
	VersionScale        = 17 // the eighth release
	VersionOneRule      = 18
)

// addition lists what a version has added to jobs and plans.
type addition struct {
	version int
	// options are keys of a job file. An older coordinator would run the job without them, so it must refuse the job.
	options string
	// exclusive are options whose job is also refused while the version of a member of the cluster is not known.
	exclusive string
	// ignorable are options that an older coordinator may ignore: its job writes the same rows, or fails.
	ignorable string
	// features have their description for messages.
	features map[Feature]string
}

// additions is the only list of what released versions know. Each field of JobSpec and each Feature is in one row.
var additions = []addition{
	{
		version: VersionFirst,
		options: `name key input out merge_schema hive_types select where on_bad_file partition_by by n range_by cluster_by
			no_shuffle sort_within rebalance initial_partition_num min_partition_size write_partition_columns
			target_file_size max_rows_per_file row_group_size split_size open_cost mode compression compression_level verify
			bloom_filter delta no_fsync file_name writers_per_task format input_format schema on_bad_record buckets
			max_partition_values pool max_threads max_memory max_scratch replicas csv_delimiter csv_quote csv_escape
			csv_no_header csv_null csv_one_line date_format timestamp_format`,
	},
	{
		version: VersionPrograms,
		options: `exclude base prefer spark_table encoding csv_header csv_skip_lines csv_comment decimal csv_boolean
			csv_trim type max_record_size csv_bom`,
		exclusive: "inputs stages",
		// The first release reads the files of every table, and fails if the output is in use.
		ignorable: "plain_files wait",
		features: map[Feature]string{
			FeatureOtherFormats: "CSV, NDJSON and Arrow files as this version reads and writes them",
			FeatureTimeParts:    "partitions by day(…) and other parts of timestamps",
			FeaturePathColumns:  "columns that are both in the files and in the names of their directories",
			FeatureJoinedTypes:  "files whose columns have different types or names",
			FeatureTypeMetadata: "durations, time zones and calendars in the metadata of files",
			FeatureSparkBuckets: "compactions of bucketed Spark tables",
		},
	},
	{
		version: VersionFeatures,
		options: "json_rows",
		features: map[Feature]string{
			FeatureTextNumbers:  "comparisons of text with a number (--where 'month = 1')",
			FeatureJSONRows:     "rows in a list of a JSON object (--json-rows)",
			FeatureShortYears:   "dates whose years have two digits, from 1969 to 2068",
			FeatureTextForms:    "CSV files whose content shows that they have no header, or lines that end with two carriage returns",
			FeatureTextLayouts:  "logs of servers and exports of phpMyAdmin",
			FeaturePeriods:      "periods of pandas as texts, such as 2024Q1",
			FeatureDatasetTypes: "rows that get the types of the dataset to which they are added",
			FeatureFileColumns:  "columns from the paths of files (--file-name-column, {name} in an input)",
		},
	},
	{
		version:  VersionContinues,
		options:  "widen",
		features: map[Feature]string{FeatureRewrites: "appends that write files of the dataset again (--widen)"},
	},
	{
		version:   VersionParts,
		exclusive: "shuffle_rows",
		features: map[Feature]string{
			FeatureParts:       "rows that are put into order when all have arrived (--shuffle-rows)",
			FeatureSortedParts: "global sorts whose reduce tasks sort in memory",
		},
	},
	{version: VersionMarkers, exclusive: "new from_now again read_list changed settle moved_from"},
	{version: VersionSchedules, exclusive: "file_name_column every compact compact_after"},
	{
		options:   "unify",
		version:   VersionDescriptions,
		exclusive: "duplicates",
		// Without it, a type that a job has added accepts the same texts as a type of the user.
		ignorable: "late_types",
		features: map[Feature]string{
			FeatureFeedForms: "text that is checked against the numbers of a dataset, or read with its patterns of dates",
			FeatureAsText:    "values of Parquet files that become text (--type COLUMN=string)",
			FeatureRescue:    "values that are kept in the column _rescued (--on-bad-record rescue)",
		},
	},
	{
		version: VersionOwnSlices,
		// Without it, the plan treats the defaults as options of the user.
		ignorable: "defaulted",
		features:  map[Feature]string{FeatureOwnSlices: "large values that several tasks write, next to many small ones"},
	},
	{version: VersionAvro, features: map[Feature]string{FeatureAvro: "Avro files as input"}},
	{
		version: VersionClouds,
		features: map[Feature]string{
			FeatureClouds: "outputs in Google Cloud Storage and Azure, and URLs that name another Azure account",
		},
	},
	{
		version:   VersionTables,
		exclusive: "catalog out_table as_of expire_snapshots assume_safe_writers replans",
		features:  map[Feature]string{FeatureTables: "Iceberg and Delta tables"},
	},
	{
		version:  VersionRepairs,
		options:  "refill",
		features: map[Feature]string{FeatureDerived: "columns of an earlier partitioning by day(…) that are computed"},
		// A coordinator that does not know it dissolves all directories.
		ignorable: "drop_directory_names",
	},
	{
		version:   VersionRepairs,
		exclusive: "file_buckets",
		features:  map[Feature]string{FeatureHiveBuckets: "compactions of bucketed tables of Hive and Trino"},
	},
	{version: VersionRepairs, exclusive: "as_they_are allow_loss keep_options"},
	{
		version: VersionRepairs,
		features: map[Feature]string{
			FeatureDeclaredTypes: "numbers and text that become times, unions by the names of their branches, and invalid logical types of Avro",
		},
	},
	{version: VersionRepairs, features: map[Feature]string{FeatureCategories: "columns with categories of pandas"}},
	{version: VersionRepairs, options: "timeout"},
	{version: VersionRepairs, features: map[Feature]string{FeatureTextLengths: "new rows for varchar columns"}},
	{version: VersionRepairs, features: map[Feature]string{FeatureSplitsToTable: "large queries that write a table"}},
	{version: VersionRepairs, features: map[Feature]string{FeatureEncryption: "tables with s3.sse.type"}},
	{version: VersionRepairs, options: "will_regenerate_manifest"},
	{version: VersionRepairs, exclusive: "writer_time_zone"},
	{version: VersionRepairs, features: map[Feature]string{FeatureTableCalendar: "early dates of Spark for a table"}},
	// Without job_bytes, a job takes more partitions.
	{version: VersionRepairs, exclusive: "clean_log compact_busy", ignorable: "job_bytes"},
	{
		version: VersionPageOrder,
		features: map[Feature]string{
			FeatureInspections: "reading files for the plan or the check of a job",
			FeatureSlices:      "sorted or numbered partitions that several tasks write",
		},
	},
	{
		version: VersionPageOrder,
		options: "row_group_rows",
		features: map[Feature]string{
			FeatureRowGroupRows: "row groups with a number of rows (--row-group-rows)",
			FeatureArchiveLevel: "zstd above --compression-level 3",
			FeatureNestedCSV:    "lists and structures in CSV files",
		},
	},
	{version: VersionPageOrder, features: map[Feature]string{FeaturePageOrder: "the repair of files that Spark misreads"}},
	{
		version: VersionPageOrder,
		features: map[Feature]string{
			FeatureArrowTypes:    "Arrow files whose columns have different types",
			FeatureUnpaddedDates: "dates such as 3/7/2024 in a format such as %m/%d/%Y",
		},
	},
	{version: VersionPageOrder, exclusive: "replace_where"},
	{
		version:   VersionPageOrder,
		exclusive: "unique_by newest_by matching",
		features:  map[Feature]string{FeatureMasks: "deletes, upserts and --unique-by"},
	},
	{
		version: VersionPageOrder,
		// It only marks a submission. The version of the job follows from its expressions; see optionsAfter.
		ignorable: "expressions",
		features: map[Feature]string{
			FeatureNamedParts: "computed partitions with a name or a time zone",
			FeatureRenames:    "columns that get other names (--select 'a as b')",
			FeatureConditions: "like, and times with a zone or without seconds, in --where",
			FeatureSortOrders: "descending sorts, and nulls last (--sort-within 'ts desc')",
		},
	},
	{
		version:  VersionPageOrder,
		options:  "single_file",
		features: map[Feature]string{FeatureOwnNames: "names of files without {task}, {file} or {uuid} (--file-name)"},
	},
	{
		version: VersionVariants,
		options: "csv_out_delimiter",
		features: map[Feature]string{
			FeatureCopiedCells:  "values of CSV and JSON files that stay as they are in a filter, a sort or an append",
			FeatureOutDelimiter: "another delimiter in the output than in the input (--csv-out-delimiter)",
		},
	},
	{version: VersionVariants, exclusive: "remove_orphans"},
	{version: VersionVariants, features: map[Feature]string{FeatureVariants: "variants that become unshredded or JSON"}},
	{
		version: VersionVariants,
		features: map[Feature]string{
			FeatureTimeZones:  "the rules of time zones that the coordinator has",
			FeatureRecomputed: "computed partition columns that the input has, too",
			FeatureTextCasts:  "deletes that compare text with a number",
			FeatureDataNames:  "{value} and {input} in the names of files (--file-name)",
			FeatureCurves:     "compactions that cluster by several columns",
			FeatureNow:        "now() and current_date in conditions",
			FeatureMerges:     "partitions of --by and --range-by that are merged in each directory",
		},
	},
	{
		version: VersionScale,
		features: map[Feature]string{
			FeatureJSONVariants: "JSON that is added to a column of variants",
			FeatureTextDates:    "now() and current_date in conditions on partitions of text",
		},
	},
	{version: VersionScale, features: map[Feature]string{FeatureBands: "many partitions that share their shuffle blocks"}},
	{version: VersionScale, exclusive: "limit"},
	{version: VersionScale, exclusive: "delete_where",
		features: map[Feature]string{FeatureFeedDeletes: "deletes in an upsert (--delete-where)"}},
	{version: VersionScale, features: map[Feature]string{FeatureSamples: "reading footers and samples for a plan"}},
	{version: VersionScale, features: map[Feature]string{FeatureFields: "fields of structs in --select"}},
}

// Features are all features that this version knows, with a description for messages.
var Features = func() map[Feature]string {
	all := map[Feature]string{}
	for _, a := range additions {
		maps.Copy(all, a.features)
	}
	return all
}()

// EarlyFeatures are the features of the first executors that run jobs with queries. They announce no features.
var EarlyFeatures = slices.DeleteFunc(slices.Sorted(maps.Keys(Features)),
	func(f Feature) bool { return f.Version() > VersionPrograms })

// Version returns the version that a coordinator must read to run a plan with the feature.
func (f Feature) Version() int {
	for _, a := range additions {
		if _, ok := a.features[f]; ok {
			return a.version
		}
	}
	return VersionFeatures // only a newer coordinator, whose entries state their version, plans such a feature
}

// newerOption is an option that the first release must not ignore.
type newerOption struct {
	key       string
	field     []int // its index in JobSpec
	version   int
	exclusive bool
	// expression describes a newer value of an old option; key and field are then not set.
	expression string
}

var newerOptions = func() (all []newerOption) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[JobSpec]()) {
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		for _, a := range additions[1:] {
			exclusive := slices.Contains(strings.Fields(a.exclusive), key)
			if exclusive || slices.Contains(strings.Fields(a.options), key) {
				all = append(all, newerOption{key: key, field: f.Index, version: a.version, exclusive: exclusive})
			}
		}
	}
	return all
}()

// optionsAfter returns the options of the job that a coordinator of a version would ignore.
func (s *JobSpec) optionsAfter(version int) (set []newerOption) {
	spec := reflect.ValueOf(s).Elem()
	for _, o := range newerOptions {
		v := spec.FieldByIndex(o.field)
		isList := v.Kind() == reflect.Slice || v.Kind() == reflect.Map
		empty := v.IsZero() || (isList && v.Len() == 0)
		if o.key == "expire_snapshots" && s.IsSchedule() { // release 0.4.0 would pass it to the job that reads
			o.version = VersionRepairs
		}
		if o.version > version && !empty {
			set = append(set, o)
		}
	}
	if version < VersionPageOrder {
		for _, text := range s.expressionOptions() {
			set = append(set, newerOption{version: VersionPageOrder, exclusive: true, expression: text})
		}
	}
	if s.Deletes() && VersionPageOrder > version {
		set = append(set, newerOption{version: VersionPageOrder, exclusive: true, expression: "sluice delete"})
	}
	if s.FileName.IsPartial() && VersionPageOrder > version { // earlier releases would replace files with the same name
		set = append(set, newerOption{key: "file_name", version: VersionPageOrder})
	}
	for _, o := range []struct {
		used bool
		text string
	}{
		{slices.ContainsFunc(s.Select, isExclusion), "exclude in --select"},
		{s.Mode == ModeCompact && len(s.ClusterBy) > 0, "--cluster-by in a compaction"},
		{ReadsClock(s.Where) || ReadsClock(s.ReplaceWhere), "now() and current_date in conditions"},
		{s.UniqueByAll(), "* in --unique-by"},
		{s.FileName.FromData(), "{value} and {input} in --file-name"},
	} {
		if o.used && VersionVariants > version {
			set = append(set, newerOption{version: VersionVariants, exclusive: true, expression: o.text})
		}
	}
	// Without "as", older coordinators refuse a field by its name, and still accept a column with a dot in its name.
	if slices.ContainsFunc(s.Select, renamesField) && VersionScale > version {
		set = append(set, newerOption{version: VersionScale, exclusive: true, expression: "fields of structs in --select"})
	}
	return set
}

// Version returns the version that a coordinator must read to run the job with all its options. With exclusive it is
// the version that every member of the cluster must be known to read.
func (s *JobSpec) Version(exclusive bool) int {
	version := VersionFirst
	for _, o := range s.optionsAfter(VersionFirst) {
		if o.exclusive || !exclusive {
			version = max(version, o.version)
		}
	}
	return version
}

// NewerOptions returns the flags of the job that the coordinator of some release does not know. It would run the job
// without these options, so a client submits it by a call that it refuses.
func (s *JobSpec) NewerOptions() []string { return s.OptionsAfter(VersionFirst) }

// OptionsAfter returns the flags of the job that a coordinator of a version does not know.
func (s *JobSpec) OptionsAfter(version int) (flags []string) {
	for _, o := range s.optionsAfter(version) {
		switch o.key {
		case "":
			flags = append(flags, o.expression)
		case "inputs": // it implies stages
		case "stages":
			flags = append(flags, "queries and commands (stages)")
		default:
			flags = append(flags, (&SpecError{Field: o.key}).Flag())
		}
	}
	return flags
}

// PlanChoosesLayout reports whether the job lacks options for its layout that coordinators before VersionPageOrder
// require.
func (s *JobSpec) PlanChoosesLayout() bool {
	replacesUnnamed := s.Mode == ModeOverwritePartitions && !s.HasLayout()
	return (s.KeepsOrder() || replacesUnnamed) && !s.NamesOutTable()
}
