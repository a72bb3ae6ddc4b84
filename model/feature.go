package model

import "github.com/sluice-engine/sluice/internal/timezone"

// Feature is a part of a plan that executors of some released versions do not know, or to which they give another
// meaning. A plan contains the features that its tasks need (JobConf.Features), an executor announces the features that
// it knows, and a task goes only to an executor that knows all of them. Package plan derives the features from the
// fields of a plan.
type Feature string

// The features. A released name never gets another meaning: a change of the meaning is a new feature. Each one has a
// row in versions.go.
const (
	FeatureOtherFormats Feature = "other_formats"
	FeatureTimeParts    Feature = "time_parts"
	FeaturePathColumns  Feature = "path_columns"
	FeatureJoinedTypes  Feature = "joined_types"
	FeatureTypeMetadata Feature = "type_metadata"
	FeatureSparkBuckets Feature = "spark_buckets"
	FeatureHiveBuckets  Feature = "hive_buckets"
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
	// FeatureSortedParts is optional: the plan has it only if no live executor lacks it.
	FeatureSortedParts Feature = "sorted_parts"
	FeatureFeedForms   Feature = "feed_forms"
	FeatureAsText      Feature = "as_text"
	FeatureRescue      Feature = "rescue"
	FeatureCategories  Feature = "categories"
	// FeatureOwnSlices is optional, too. It also requires coordinators that know it, because they send Partitioning.Own.
	FeatureOwnSlices Feature = "own_slices"
	FeatureAvro      Feature = "avro"
	FeatureDerived   Feature = "derived"
	// FeatureClouds also requires coordinators that know it, because they publish the output.
	FeatureClouds Feature = "clouds"
	// FeatureTables also requires coordinators that know it, because they send the deletes and commit to the table.
	FeatureTables Feature = "tables"
	// FeatureEncryption also requires coordinators that know it, because they write the metadata of the table.
	FeatureEncryption Feature = "encryption"

	FeatureTableCalendar Feature = "table_calendar"
	FeatureDeclaredTypes Feature = "declared_types"
	FeatureTextLengths   Feature = "text_lengths"
	// FeatureSplitsToTable is needed by a task that reads a split, runs a program and writes the result to a table.
	// Executors of 0.4.0 apply the columns of the table to the split, too.
	FeatureSplitsToTable Feature = "splits_to_table"
	// FeaturePageOrder is announced by executors that never write dictionary codes after a page without codes. All tasks
	// that write Parquet prefer them. Only a plan that repairs files with such pages requires them.
	FeaturePageOrder Feature = "page_order"
	// Executors without FeatureRowGroupRows or FeatureArchiveLevel would write the right rows, but ignore the option.
	FeatureRowGroupRows Feature = "row_group_rows"
	FeatureArchiveLevel Feature = "archive_level"
	// FeatureNestedCSV is needed to write nested columns to CSV, which other executors refuse.
	FeatureNestedCSV Feature = "nested_csv"
	// FeatureInspections is announced by executors that run an Inspection. No plan has it.
	FeatureInspections Feature = "inspections"
	// FeatureSamples is announced by executors that read footers and samples for a plan. No plan has it.
	FeatureSamples Feature = "samples"
	// FeatureSlices is optional; see JobConf.SlicesAll. Executors that announce it also follow Split.SliceRows.
	FeatureSlices Feature = "slices"
	// FeatureMerges is optional; see Partitioning.Merges.
	FeatureMerges Feature = "merges"
	// FeatureBands is optional; see Partitioning.Band.
	FeatureBands Feature = "bands"
	// FeatureCurves is needed for Partitioning.Curves.
	FeatureCurves Feature = "curves"
	// FeatureNow is needed for a condition for which HasFixedTime holds.
	FeatureNow Feature = "now"
	// FeatureOwnNames also requires coordinators that know it, because they refuse two files with the same name.
	FeatureOwnNames Feature = "own_names"
	// FeatureDataNames is needed for {value} and {input}, which other executors would copy into the names.
	FeatureDataNames Feature = "data_names"

	FeatureNamedParts Feature = "named_parts"
	FeatureRenames    Feature = "renames"
	FeatureConditions Feature = "conditions"
	// FeatureFields is needed for a Rename of a field, whose column other executors would fill with nulls.
	FeatureFields Feature = "fields"
	// FeatureSortOrders is needed for the orders that a user gives. With it, SplitChunk.SortMin is a key in that order.
	FeatureSortOrders Feature = "sort_orders"

	// FeatureTimeZones has another name with each release of the database, so all tasks of a job have the same rules.
	FeatureTimeZones  Feature = "time_zones_" + timezone.Release
	FeatureRecomputed Feature = "recomputed"
	// FeatureTextCasts makes the search of a delete compare text with numbers as Spark does.
	FeatureTextCasts Feature = "text_casts"

	FeatureArrowTypes    Feature = "arrow_types"
	FeatureUnpaddedDates Feature = "unpadded_dates"

	FeatureCopiedCells  Feature = "copied_cells"
	FeatureOutDelimiter Feature = "out_delimiter"

	// FeatureVariants is needed to read a variant in another form than it is stored. Other executors would lose its
	// shredded keys.
	FeatureVariants Feature = "variants"
	// FeatureJSONVariants is needed to make variants of JSON, and FeatureTextDates to compare text with now().
	FeatureJSONVariants Feature = "json_variants"
	FeatureTextDates    Feature = "text_dates"

	// FeatureMasks also requires coordinators that know it, because they run and publish the tasks of a layout.Change.
	FeatureMasks Feature = "masks"
	// FeatureFeedDeletes is needed for Reading.Deletes and TableWriting.HasDeletes.
	FeatureFeedDeletes Feature = "feed_deletes"
)
