package settings

import (
	"slices"

	"github.com/sluice-engine/sluice/model"
)

// Delta has the properties of Delta tables: those in DeltaConfig.scala of Delta Lake, and some of Databricks.
var Delta = List{Prefixes: []string{"delta."}, Settings: slices.Concat([]Setting{
	{Names: "delta.appendOnly", Treatment: Refused, When: Replacing, With: on,
		Effect:  "appends and compactions work",
		Message: "its property {name} forbids replacing rows and deleting them; use --mode append, or set it to false"},
	{Names: "delta.constraints.*", Treatment: Refused, When: NewRows,
		Effect: "Sluice does not evaluate constraints",
		Message: "it has the constraint {name} ({value}); Sluice can compact and read this table, but new rows need a " +
			"program such as Spark"},
	{Names: "delta.universalFormat.enabledFormats", Treatment: Refused, When: Changes,
		Effect: "readers of the table's Iceberg or Hudi metadata would miss the change",
		Message: "it has the property {name}, and Sluice does not update its metadata for Iceberg or Hudi; Sluice can " +
			"only read this table"},
	{Names: "delta.coordinatedCommits.commitCoordinator-preview", Treatment: Refused, When: Changes,
		Effect:  "a commit that bypasses the coordinator can be lost",
		Message: "it has the property {name}, and Sluice does not commit through a coordinator; Sluice can only read this table"},
	// This is the last refusal, so that it recommends its option only for a job that then succeeds.
	{Names: "delta.compatibility.symlinkFormatManifest.enabled", Treatment: Refused, When: Changes, With: on,
		Effect: "Sluice does not update the manifest, whose readers would get old rows. With " +
			"`--will-regenerate-manifest` the job runs, and a warning has the statement that updates it",
		Message: "its property {name} keeps a manifest for readers such as Presto, and Sluice does not update the " +
			"manifest, so they would get old rows. Pass --will-regenerate-manifest if you generate it again after the job",
		Waived: "readers of the table's symlink manifest get old rows after a change, until you run this in " +
			"Spark: GENERATE symlink_format_manifest FOR TABLE delta.`{table}`"},
	{Names: "delta.enableIcebergCompatV* delta.enableIcebergWriterCompatV* delta.universalFormat.iceberg.* " +
		"delta.universalFormat.config.* delta.coordinatedCommits.commitCoordinatorConf-preview " +
		"delta.coordinatedCommits.tableConf-preview delta.redirectReaderWriter-preview delta.redirectWriterOnly-preview " +
		"delta.enableAdaptiveMetadata delta.enableMaterializePartitionColumnsFeature", Treatment: Refused,
		Effect: "only if the protocol has the [feature](#delta-features) to which the property belongs"},

	{Names: "delta.setTransactionRetentionDuration", Treatment: Noted, When: Keys, Severity: model.SeverityWarning,
		Effect: "a warning: other writers drop older keys, and a repeated append then adds its rows again. The forms of " +
			"text input and the read list of `--new` do not expire",
		Message: "the table has {name} = {value}, so other writers drop the --key of this job after that " +
			"time, and a later repetition adds its rows again"},
	{Names: "delta.parquet.compression.codec", Treatment: Noted, When: Changes, Except: codecNames,
		Effect: codecEffect, Message: codecMessage},
	{Names: "delta.parquet.format.version", Treatment: Noted, When: Changes, Except: []string{"1.0.0"},
		Effect: "new files have pages of version 1"},
	{Names: "delta.randomizeFilePrefixes", Treatment: Noted, When: Changes, With: on,
		Effect: "new files are in the directories of their partitions"},
	{Names: "delta.writePartitionColumnsToParquet", Treatment: Noted, When: Partitions, With: on,
		Effect: "only the log has the values of the partition columns of new files"},
	{Names: "delta.autoOptimize delta.autoOptimize.* delta.tuneFileSizesForRewrites delta.randomPrefixLength",
		Treatment: Noted, Effect: "new files have the target size; only a compaction merges small ones"},
	{Names: "delta.checkpointRetentionDuration " +
		"delta.enableFullRetentionRollback delta.logCompactionInterval delta.sampleRetentionDuration " +
		"delta.dropFeatureTruncateHistory.retentionDuration", Treatment: Noted,
		Effect: "Sluice compacts no commits, and `--clean-log` keeps checkpoints as long as their commits"},
	{Names: "delta.logRetentionDuration delta.enableExpiredLogCleanup delta.requireCheckpointProtectionBeforeVersion",
		Treatment: Honoured, Effect: "they limit `--clean-log`"},

	{Names: "delta.targetFileSize", Treatment: Honoured, Effect: targetEffect},
	{Names: "delta.dataSkippingNumIndexedCols delta.dataSkippingStatsColumns delta.dataSkippingStringPrefixLength",
		Treatment: Honoured, Effect: "the statistics of new files"},
	{Names: "delta.checkpointInterval delta.checkpointPolicy delta.checkpoint.writeStatsAsStruct " +
		"delta.checkpoint.writeStatsAsJson", Treatment: Honoured,
		Effect: "the time and the kind of checkpoints. Each is one file, without sidecars"},
	{Names: "delta.deletedFileRetentionDuration", Treatment: Honoured, Effect: "limits `--expire-snapshots`"},
	{Names: "delta.isolationLevel", Treatment: Honoured,
		Effect: "commits are serializable. Rows that are appended during a delete stay, as if they had arrived after it"},
	{Names: "delta.columnMapping.mode delta.columnMapping.maxColumnId delta.enableRowTracking delta.rowTracking.* " +
		"delta.rowTrackingSuspended delta.enableInCommitTimestamps delta.inCommitTimestampEnablementVersion " +
		"delta.inCommitTimestampEnablementTimestamp delta.enableChangeDataFeed delta.enableChangeDataCapture " +
		"delta.enableDeletionVectors delta.enableTypeWidening delta.enableVariantShredding delta.feature.* " +
		"delta.minReaderVersion delta.minWriterVersion", Treatment: Honoured,
		Effect: "see the [features](#delta-features)"},
	{Names: "delta.ignoreProtocolDefaults delta.castIcebergTimeType delta.ignoreIcebergBucketPartition",
		Treatment: Honoured, Effect: "they concern only the creation or the conversion of a table"},
}, ofFiles)}
