package model

import (
	"path"
	"testing"
)

const exampleQuery = "20260301_101500_00007_ab12c"

func TestNamesThatShowBuckets(t *testing.T) {
	const none, spark, hive = PartitionDirectory, PartitionSparkBucket, PartitionHiveBucket
	for _, c := range []struct {
		name            string
		byName, ifKept  PartitionerKind
		mayBeHiveBucket bool
	}{
		{"000002_0_" + exampleUUID + "_" + exampleQuery, hive, hive, true},
		{"000002_0_" + exampleQuery + ".parquet", hive, hive, true},
		{exampleQuery + "_bucket-00002", hive, hive, false},
		{exampleQuery + "_bucket-00002.gz", hive, hive, false},
		{"000002_0", none, hive, true},
		{"000002_0_copy_1", none, hive, true},
		{exampleQuery + "_" + exampleUUID, none, none, false}, // of Trino, without buckets
		{"202603_01.parquet", none, hive, false},
		{"part-00000-" + exampleUUID + "_00003.c000.snappy.parquet", spark, spark, false},
		{DefaultFileName.Of(3, 0, exampleUUID) + ".parquet", none, none, false},
	} {
		for option, want := range map[FileBuckets]PartitionerKind{"": c.byName, FileBucketsKeep: c.ifKept,
			FileBucketsIgnore: none} {
			if got, _ := option.Partitioner([]string{"day=1/" + c.name}); got != want {
				t.Errorf("%s with %q: got %s, want %s", c.name, option, got, want)
			}
		}
		if got := MayBeHiveBucket(c.name); got != c.mayBeHiveBucket {
			t.Errorf("%s may be a bucket of Hive: got %v", c.name, got)
		}
	}
}

func TestMergedFilesStayInTheirBucketOfHive(t *testing.T) {
	const merged = "day=1/000002_0_part-00004-" + exampleUUID
	for name, want := range map[string]string{
		"000002_0_" + exampleUUID + "_" + exampleQuery:             merged + ".c003",
		"000002_0_" + exampleUUID + "_20260301_101500_00007_23456": merged + ".c003", // it ends like a name of Spark
		"0000002_0_" + exampleQuery:                                merged + ".c003",
		exampleQuery + "_bucket-00002":                             merged + ".c003",
		"000002_1_copy_3":                                          merged + ".c003",
		"00002_0_part-00000-" + exampleUUID + "_00002.c000":        merged + "_00002.c003", // of Spark, for Hive
	} {
		partition := PartitionHiveBucket.PathOf("day=1/" + name)
		got := FileIn(partition, "", 4, 3, exampleUUID)
		if shown := ReadablePath(partition); got != want || shown != "day=1, bucket 2" {
			t.Errorf("%s: got %s in %q, want %s in bucket 2", name, got, shown, want)
		}
		if again := PartitionHiveBucket.PathOf(got + ".parquet"); again != partition || !InTrinoBucket(path.Base(got)) {
			t.Errorf("the next compaction finds %s in %q, want %q", got, again, partition)
		}
	}
}
