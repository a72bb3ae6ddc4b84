package filemeta

import (
	"strings"

	"github.com/apache/arrow-go/v18/parquet/metadata"

	"github.com/sluice-engine/sluice/formats/parquet"
)

// Spark 3 fails on an early date in a file without a version of Spark, or reads it as a Julian date, depending on its
// settings. So rows from files with a version must get one again. The rows that a job reads from a table, or writes to
// one, are always in the Gregorian calendar: the readers of Iceberg ignore the metadata of files, and the bounds and
// partition values of both formats are Gregorian. Their mark is therefore only a version with this calendar.

// gregorianMark returns the mark for the rows of files whose latest version of Spark is given; none for "".
func gregorianMark(version string) pairs {
	if version == "" {
		return nil
	}
	return pairs{keySparkVersion: max(version, sparkInt96)}
}

func gregorianList(version string) metadata.KeyValueMetadata {
	if version == "" {
		return nil
	}
	return gregorianMark(version).list(nil)
}

// ForTable returns the metadata of the files that a job with some metadata adds to a table.
func ForTable(kv metadata.KeyValueMetadata) metadata.KeyValueMetadata {
	return gregorianList(pairsOf(kv)[keySparkVersion])
}

// ForTable returns the metadata of a job that adds the rows of the files to a table.
func (c *Collector) ForTable() metadata.KeyValueMetadata { return gregorianList(c.spark) }

// AddOfTable adds a data file to a result of OfTable.
func (c *Collector) AddOfTable(f *parquet.File) {
	version := f.KeyValue().FindValue(keySparkVersion)
	if version == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.spark = max(c.spark, *version)
	c.groups[""].pairs = gregorianMark(c.spark)
}

// WrittenBySpark reports whether Spark has written a file. Sluice repeats the keys of Spark, but not its name. Early
// versions of Spark store only their schema.
func WrittenBySpark(o parquet.Origin) bool {
	p := pairsOf(o.KeyValue)
	return (p[keySparkVersion] != "" || p[keySparkRow] != "") && !strings.HasPrefix(o.CreatedBy, "sluice ")
}
