package settings

import "slices"

// Iceberg has the properties of Iceberg tables that concern writers: those in TableProperties.java of Iceberg, and
// those of pyiceberg.
var Iceberg = List{Prefixes: []string{"write."}, Settings: slices.Concat([]Setting{
	{Names: "encryption.key-id", Treatment: Refused, When: AllJobs,
		Effect:  "Sluice neither reads nor writes files that Iceberg encrypts",
		Message: "it is encrypted ({name}), which is not supported"},

	{Names: "write.format.default", Treatment: Noted, When: Changes, Except: []string{"parquet"},
		Effect:  "new files are Parquet",
		Message: "the table specifies the format {value} ({name}), but new files are Parquet"},
	{Names: "write.parquet.compression-codec", Treatment: Noted, When: Changes, Except: codecNames,
		Effect: codecEffect, Message: codecMessage},
	{Names: "write.parquet.compression-level", Treatment: Noted, When: Changes, Except: []string{"null"},
		Effect: "Sluice has its own levels, which `--compression-level` selects"},
	{Names: "write.parquet.page-size-bytes", Treatment: Noted, When: Changes, Except: []string{"1048576"},
		Effect: ownPages},
	{Names: "write.parquet.page-row-limit", Treatment: Noted, When: Changes, Except: []string{"20000"},
		Effect: ownPages},
	{Names: "write.parquet.dict-size-bytes", Treatment: Noted, When: Changes, Except: []string{"2097152"},
		Effect: ownPages},
	{Names: "write.parquet.page-version", Treatment: Noted, When: Changes, Except: []string{"v1"},
		Effect: "new files have pages of version 1"},
	{Names: "write.parquet.stats-enabled.column.* write.parquet.dict-encoding-enabled.column.*", Treatment: Noted,
		When: Changes, With: off, Effect: "every column gets statistics in the file, and a dictionary if its values repeat"},
	{Names: "write.parquet.row-group-size-track-uncompressed", Treatment: Noted, When: Changes, With: on,
		Effect: "the size of a row group is its compressed size"},
	{Names: "write.location-provider.impl write.py-location-provider.impl", Treatment: Noted, When: Changes,
		Effect: "new files are below `write.data.path`"},
	{Names: "write.summary.partition-limit", Treatment: Noted, When: Partitions, Except: []string{"0"},
		Effect: "the summary of a snapshot has no partitions"},
	{Names: "write.wap.enabled", Treatment: Noted, When: NewRows, With: on,
		Effect: "the job commits to the branch main, as Spark does without an id for the audit"},
	{Names: "write.upsert.enabled", Treatment: Noted, When: NewRows, With: on,
		Effect: "it is a setting of Flink, and an append does not replace rows with the same identifier"},
	{Names: "write.distribution-mode", Treatment: Noted,
		Effect: "the rows of a partition are brought together and sorted by the table's order; `--range-by` gives " +
			"files ranges that do not overlap"},
	{Names: "write.delete.* write.merge.*", Treatment: Noted,
		Effect: "deletes and upserts write data files again, and no delete files. Rows that are appended during a delete " +
			"stay"},
	{Names: "commit.retry.* commit.status-check.* compatibility.snapshot-id-inheritance.enabled " +
		"write.manifest.compression-* write.avro.compression-*", Treatment: Noted,
		Effect: "Sluice tries a commit for five minutes, and chooses the codec of manifests"},

	{Names: "commit.manifest-merge.enabled commit.manifest.min-count-to-merge commit.manifest.target-size-bytes",
		Treatment: Honoured, Effect: "each commit merges small manifests, by default from 100 on"},
	{Names: "history.expire.max-ref-age-ms", Treatment: Honoured,
		Effect: "`--expire-snapshots` ends older tags and branches that state no age themselves"},
	{Names: "write.target-file-size-bytes", Treatment: Honoured, Effect: targetEffect},
	{Names: "write.metadata.metrics.default write.metadata.metrics.column.* " +
		"write.metadata.metrics.max-inferred-column-defaults", Treatment: Honoured,
		Effect: "the counts and bounds of new files in manifests"},
	{Names: "write.data.path write.metadata.path write.object-storage.path write.folder-storage.path",
		Treatment: Honoured, Effect: "the directories of new files"},
	{Names: "write.object-storage.enabled write.object-storage.partitioned-paths", Treatment: Honoured,
		Effect: "the paths of new files have a hash, with or without the partition"},
	{Names: "schema.name-mapping.default", Treatment: Honoured,
		Effect: "files without field ids are read by it, and `--merge-schema` updates it"},
	{Names: "gc.enabled history.expire.max-snapshot-age-ms history.expire.min-snapshots-to-keep", Treatment: Honoured,
		Effect: "they limit `--expire-snapshots`, which also keeps the latest statistics file"},
	{Names: "write.metadata.compression-codec write.metadata.previous-versions-max " +
		"write.metadata.delete-after-commit.enabled", Treatment: Honoured,
		Effect: "they apply to the metadata files that a REST catalog writes, or Sluice for a SQL catalog"},
	{Names: "write.update.* write.orc.* write.spark.* write.parquet.shred-variants " +
		"write.parquet.variant-inference-buffer-size write.parquet.row-group-check-*", Treatment: Honoured,
		Effect: "they concern only statements, formats and writers that Sluice does not have"},
}, ofFiles)}

const ownPages = "Sluice chooses the sizes of pages and dictionaries"
