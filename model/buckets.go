package model

import (
	"cmp"
	"path"
	"regexp"
	"strings"

	"github.com/sluice-engine/sluice/internal/uuidtext"
)

// Readers of a bucketed table find the bucket of a file in its name. Spark takes the number after the last _. Hive,
// Trino, Presto and Athena take the number at the beginning, or the one after "bucket-".

// FileBuckets states whether the numbers in the names of an output's files are buckets. If it is empty, they are
// buckets if a name has a form that only bucketed tables have.
type FileBuckets string

// The values of --file-buckets.
const (
	FileBucketsKeep   FileBuckets = "keep"
	FileBucketsIgnore FileBuckets = "ignore"
)

// QueryID matches the id of a query of Trino, Presto or Athena.
const QueryID = `[0-9]{8}_[0-9]{6}_[0-9]{5}_[a-z0-9]{5}`

var (
	// leadingBucket finds the number at the beginning of a name. Eight digits are a date: Trino begins the names in a
	// table without buckets with the id of the query.
	leadingBucket = regexp.MustCompile(`^([0-9]{1,7})_[0-9]`)
	// namedBucket finds the bucket in the names of Athena and of old versions of Presto.
	namedBucket = regexp.MustCompile(`^` + QueryID + `(?:_.*)?_bucket-([0-9]+)(?:[-_.].*)?$`)
	// uniqueBucketFile matches the other names of Trino and Presto, and those that FileIn gives to their buckets.
	uniqueBucketFile = regexp.MustCompile(`^[0-9]{5,7}_0_.*(` + QueryID + `|` + uuidtext.Pattern + `)`)
	// hiveFile matches the names of Hive. Their number is that of a task, which is a bucket only in a bucketed table.
	hiveFile = regexp.MustCompile(`^0[0-9]{5}_[0-9]+([_.].*)?$`)
)

// InTrinoBucket reports whether a file name is one that Trino, Presto or Athena give only in a bucketed table.
func InTrinoBucket(name string) bool {
	if name == "" || name[0]-'0' > 9 { // the expressions would take a tenth of the plan of a compaction
		return false
	}
	return uniqueBucketFile.MatchString(OriginalName(name)) || namedBucket.MatchString(name)
}

// MayBeHiveBucket reports whether a file name is one that Hive gives in tables with and without buckets.
func MayBeHiveBucket(name string) bool { return hiveFile.MatchString(name) }

// hiveBucketOf returns the bucket that Hive and Trino find in a file name, or "" if there is none. It has at least six
// digits, so that all names of one bucket have the same result.
func hiveBucketOf(name string) string {
	for _, form := range []*regexp.Regexp{namedBucket, leadingBucket} {
		if found := form.FindStringSubmatch(name); found != nil {
			digits := strings.TrimLeft(found[1], "0")
			return strings.Repeat("0", max(6-len(digits), 0)) + digits
		}
	}
	return ""
}

// Partitioner returns the partitioner that keeps the buckets of some files, and the first file whose name shows that
// they have buckets. It returns PartitionDirectory and "" if they have none.
//
// One name of Trino shows that the whole table is bucketed, so the numbers in the names of Hive are buckets, too.
func (b FileBuckets) Partitioner(files []string) (kind PartitionerKind, example string) {
	kind = PartitionDirectory
	if b == FileBucketsIgnore {
		return kind, ""
	}
	for _, file := range files {
		name := path.Base(file)
		stated := b == FileBucketsKeep && hiveBucketOf(name) != ""
		if stated || InTrinoBucket(name) {
			return PartitionHiveBucket, file
		}
		if example == "" && InSparkBucket(name) {
			kind, example = PartitionSparkBucket, file
		}
	}
	return kind, example
}

// bucketMark begins the last element of the path of a partition that is one bucket of a directory. No directory has it
// in its name. The digits for Hive follow, and then a _ and the digits for Spark; one of both can be missing.
const bucketMark = "\x00"

// PathOf returns the path of the partition that has the rows of a file, for a partitioner that is InPlace: the
// directory of the file, followed by its bucket if the partitioner finds one in its name.
func (k PartitionerKind) PathOf(file string) string {
	dir, name := path.Split(file)
	bucket := ""
	if k == PartitionHiveBucket {
		bucket = hiveBucketOf(name)
	}
	if k != PartitionDirectory && InSparkBucket(name) {
		// Spark names the buckets of a table of Hive in both ways. Other digits are the end of the id of a query.
		if spark := bucketOf(name); bucket == "" || strings.TrimLeft(spark, "0") == strings.TrimLeft(bucket, "0") {
			bucket += "_" + spark
		}
	}
	if bucket == "" {
		return path.Dir(file)
	}
	return dir + bucketMark + bucket
}

// splitBucket returns the directory of a partition, and the digits of its bucket for Hive and for Spark.
func splitBucket(partition string) (dir, hive, spark string) {
	dir, last := path.Split(partition)
	bucket, ok := strings.CutPrefix(last, bucketMark)
	if !ok {
		return partition, "", ""
	}
	hive, spark, _ = strings.Cut(bucket, "_")
	return dir, hive, spark
}

// ReadablePath returns the path of a partition as people read it. That of a bucket is day=2024-05-01, bucket 7.
func ReadablePath(partition string) string {
	if dir, section := CutSection(partition); section != "" {
		return strings.TrimPrefix(dir+", section "+section, ", ")
	}
	dir, hive, spark := splitBucket(partition)
	if hive+spark == "" {
		return dir
	}
	bucket := "bucket " + cmp.Or(strings.TrimLeft(cmp.Or(hive, spark), "0"), "0")
	if dir == "" {
		return bucket
	}
	return strings.TrimSuffix(dir, "/") + ", " + bucket
}

// FileIn returns the path of a file of a partition, without the extension. See FileName.Of for the other arguments.
func FileIn(partition string, p FileName, task, file int, uuid string) string {
	dir, hive, spark := splitBucket(partition)
	p = cmp.Or(p, DefaultFileName)
	if spark != "" { // Spark looks for the bucket before a dot
		dot := strings.Index(string(p)+".", ".")
		p = p[:dot] + FileName("_"+spark) + p[dot:]
	}
	if hive != "" {
		p = FileName(hive+"_0_") + p
	}
	return path.Join(dir, p.Of(task, file, uuid))
}

// validateFileBuckets refuses an unknown value.
func (s *JobSpec) validateFileBuckets(bad func(field, format string, a ...any)) {
	if b := s.FileBuckets; b != "" && b != FileBucketsKeep && b != FileBucketsIgnore {
		bad("file_buckets", "%q: want keep or ignore", b)
	}
}
