package model

// Feature is a part of a plan that executors of some released versions do not know, or to which they give another
// meaning. A plan contains the features that its tasks need (JobConf.Features), an executor announces the features that
// it knows, and a task goes only to an executor that knows all of them. Package plan derives the features from the
// fields of a plan.
type Feature string

// The features. A released name never gets another meaning: a change of the meaning is a new feature.
const (
	FeatureOtherFormats Feature = "other_formats"
	FeatureTimeParts    Feature = "time_parts"
	FeaturePathColumns  Feature = "path_columns"
	FeatureJoinedTypes  Feature = "joined_types"
	FeatureTypeMetadata Feature = "type_metadata"
	FeatureSparkBuckets Feature = "spark_buckets"
	FeatureTextNumbers  Feature = "text_numbers"
	FeatureJSONRows     Feature = "json_rows"
	FeatureShortYears   Feature = "short_years"
	FeatureTextForms    Feature = "text_forms"
	FeatureTextLayouts  Feature = "text_layouts"
	FeaturePeriods      Feature = "periods"
	FeatureDatasetTypes Feature = "dataset_types"
	FeatureFileColumns  Feature = "file_columns"
	// FeatureRewrites also requires coordinators that know it, because they remove the files that are written again.
	FeatureRewrites Feature = "rewrites"
	// FeatureParts also requires coordinators that know it, because they assign whole partitions to reduce tasks.
	FeatureParts Feature = "parts"
	// FeatureSortedParts is optional: the plan has it only if all executors know it.
	FeatureSortedParts Feature = "sorted_parts"
)

// Features are all features that this version knows, with a description for messages.
var Features = map[Feature]string{
	FeatureOtherFormats: "CSV, NDJSON and Arrow files as this version reads and writes them",
	FeatureTimeParts:    "partitions by day(…) and other parts of timestamps",
	FeaturePathColumns:  "columns that are both in the files and in the names of their directories",
	FeatureJoinedTypes:  "files whose columns have different types or names",
	FeatureTypeMetadata: "durations, time zones and calendars in the metadata of files",
	FeatureSparkBuckets: "compactions of bucketed Spark tables",
	FeatureTextNumbers:  "comparisons of text with a number (--where 'month = 1')",
	FeatureJSONRows:     "rows in a list of a JSON object (--json-rows)",
	FeatureShortYears:   "dates whose years have two digits, from 1969 to 2068",
	FeatureTextForms:    "CSV files whose content shows that they have no header, or lines that end with two carriage returns",
	FeatureTextLayouts:  "logs of servers and exports of phpMyAdmin",
	FeaturePeriods:      "periods of pandas as texts, such as 2024Q1",
	FeatureDatasetTypes: "rows that get the types of the dataset to which they are added",
	FeatureFileColumns:  "columns from the paths of files (--file-name-column, {name} in an input)",
	FeatureRewrites:     "appends that write files of the dataset again (--widen)",
	FeatureParts:        "rows that are put into order when all have arrived (--shuffle-rows)",
	FeatureSortedParts:  "global sorts whose reduce tasks sort in memory",
}

// EarlyFeatures are the features of the first executors that run jobs with queries. They announce no features.
var EarlyFeatures = []Feature{
	FeatureOtherFormats, FeatureTimeParts, FeaturePathColumns, FeatureJoinedTypes, FeatureTypeMetadata,
	FeatureSparkBuckets,
}
