package model

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// BucketFileName is the default pattern of the names of files in a bucketed Spark table.
const BucketFileName FileName = "part-{uuid}_{task}.c{file}"

const exampleUUID = "6ba7b810-9dad-11d1-80b4-00c04fd430c8"

// maxSparkBuckets is the default of spark.sql.sources.bucketing.maxBuckets.
const maxSparkBuckets = 100_000

// bucketInName finds the number of the bucket in a file name, as
// org.apache.spark.sql.execution.datasources.BucketingUtils does.
var bucketInName = regexp.MustCompile(`.*_([0-9]+)(?:\..*)?$`)

// bucketOf returns the digits of the bucket in a file name, or "" if there is none.
func bucketOf(name string) string {
	if found := bucketInName.FindStringSubmatch(name); found != nil {
		return found[1]
	}
	return ""
}

// bucketFile matches the names that Spark and Sluice give to files of bucketed tables. Other files have a _ and a
// number in their names, too, but rarely a UUID as well.
var bucketFile = regexp.MustCompile(uuidtext.Pattern + `(.*_|_)[0-9]{5,}(\.[^_]*)?$`)

// InSparkBucket reports whether a file name is that of a file in a bucketed Spark table.
func InSparkBucket(name string) bool {
	return strings.Contains(name, "_") && bucketFile.MatchString(name)
}

// TakesBucket reports whether Spark finds the bucket in the names of files in the partitions of PartitionSparkBucket.
func TakesBucket(p FileName) bool {
	return bucketOf(FileIn(bucketMark+"_12345", p, 67, 890, exampleUUID)+".snappy.parquet") == "12345"
}

// sparkTableName matches a table, with or without its database.
var sparkTableName = regexp.MustCompile(`^([A-Za-z0-9_]+\.)?[A-Za-z0-9_]+$`)

// validateSparkTable reports options whose output Spark cannot read as a bucketed table. Spark does not check that a
// row is in the file of its bucket: it would return wrong results of joins.
func (s *JobSpec) validateSparkTable(bad func(field, format string, a ...any)) {
	if s.SparkTable == "" {
		return
	}
	refuse := func(format string, a ...any) { bad("spark_table", format, a...) }
	if !sparkTableName.MatchString(s.SparkTable) {
		refuse("%q: want TABLE or DATABASE.TABLE, of letters, digits and _", s.SparkTable)
	}
	switch {
	case len(s.By) == 0 || s.N == 0:
		refuse("the buckets of a Spark table are a fixed number of hash partitions: give their columns with --by and their number with -n")
	case s.N > maxSparkBuckets:
		refuse("%d buckets: Spark reads at most %d; choose a smaller -n", s.N, maxSparkBuckets)
	}
	directories := lists.Set(slices.Concat(s.PartitionBy, DirectoryColumns(s.PartitionBy)))
	for _, c := range s.By {
		if directories[c] {
			refuse("column %q is in --by and in --partition-by: Spark does not accept a partition column as bucket column; remove it from one of them", c)
		}
	}
	for _, term := range s.SortWithin {
		if _, o := CutSortOrder(term); o != (SortOrder{}) {
			refuse("%s: Spark expects the rows of a bucket in ascending order, with nulls first", term)
		}
	}
	if s.Format != FormatParquet {
		refuse("bucketed tables are written as Parquet: remove --format %s", s.Format)
	}
	if s.Mode == ModeAppend || s.Mode == ModeOverwritePartitions {
		refuse("mode %s keeps files, and nothing shows whether they have the same buckets: "+
			"use --mode overwrite, or another --out", s.givenMode())
	}
	if s.FileName != "" && s.FileName.Validate() == nil && !s.FileName.showsBucket() {
		bad("file_name", "%q: Spark finds the bucket of a file after the last _ of its name, before the first dot: use %s, or remove --file-name",
			s.FileName, BucketFileName)
	}
}

// showsBucket reports whether Spark finds the bucket in the names of files.
func (p FileName) showsBucket() bool {
	return bucketOf(p.Of(12345, 678, exampleUUID)+".snappy.parquet") == "12345"
}

// SparkCreateTable returns the statement that creates the bucketed table of a job whose output is at location. columns
// are the definitions of all columns, partition columns included.
func (s *JobSpec) SparkCreateTable(location string, columns []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE TABLE %s (\n  %s\n)\nUSING parquet", s.SparkTable, strings.Join(columns, ",\n  "))
	if len(s.PartitionBy) > 0 {
		fmt.Fprintf(&b, "\nPARTITIONED BY (%s)", sparkNames(s.PartitionBy))
	}
	fmt.Fprintf(&b, "\nCLUSTERED BY (%s)", sparkNames(s.By))
	if sorted := s.SortColumns(); len(sorted) > 0 {
		fmt.Fprintf(&b, " SORTED BY (%s)", sparkNames(sorted))
	}
	fmt.Fprintf(&b, " INTO %d BUCKETS", s.N)
	fmt.Fprintf(&b, "\nLOCATION '%s'", strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(location))
	return b.String()
}

func sparkNames(columns []string) string {
	return strings.Join(lists.Of(columns, SparkName), ", ")
}

// SparkName quotes the name of a column for Spark SQL.
func SparkName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
