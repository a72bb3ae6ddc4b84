package filemeta

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/parquet/metadata"
)

// keyPartitions has the Arrow types of the columns that the names of a data set's directories contain as text: an Arrow
// schema, in the form of ARROW:schema. Only Sluice reads it. A file keeps it only in the data set for which it was
// written.
const keyPartitions = "sluice.partition_columns"

// WithPartitions returns the metadata of output files with the types of their partition columns, which may be none.
func WithPartitions(kv metadata.KeyValueMetadata, columns []arrow.Field) metadata.KeyValueMetadata {
	if len(columns) == 0 {
		return withPartitions(kv, "")
	}
	return withPartitions(kv, encodeArrow(arrow.NewSchema(columns, nil)))
}

func withPartitions(kv metadata.KeyValueMetadata, text string) metadata.KeyValueMetadata {
	p := pairsOf(kv)
	if p[keyPartitions] == text {
		return kv
	}
	p[keyPartitions] = text
	if text == "" {
		delete(p, keyPartitions)
	}
	return p.list(kv.Keys())
}

// KeepPartitions returns the metadata of the output files of a compaction, which stay in their data set.
func (c *Collector) KeepPartitions(kv metadata.KeyValueMetadata) metadata.KeyValueMetadata {
	if len(c.partitions) == 0 {
		return kv
	}
	return withPartitions(kv, c.partitions[0])
}

// PartitionColumns returns the types that the files specify for their partition columns. They can specify several for a
// column.
func (c *Collector) PartitionColumns() (fields []arrow.Field) {
	for _, text := range c.partitions {
		fields = append(fields, partitionColumns(text)...)
	}
	return fields
}

// PartitionColumnsOf returns the types that the metadata of an Arrow file specify for its partition columns.
func PartitionColumnsOf(meta arrow.Metadata) []arrow.Field {
	text, _ := meta.GetValue(keyPartitions)
	return partitionColumns(text)
}

// PartitionColumnsIn does the same for the metadata of a Parquet file.
func PartitionColumnsIn(kv metadata.KeyValueMetadata) []arrow.Field {
	return partitionColumns(pairsOf(kv)[keyPartitions])
}

func partitionColumns(text string) []arrow.Field {
	if a := decodeArrow(text); a.known() {
		return a.schema.Fields()
	}
	return nil
}

// CopyPartitions returns the metadata of an Arrow file with the types of partition columns that those of a Parquet file
// have.
func CopyPartitions(to arrow.Metadata, from metadata.KeyValueMetadata) arrow.Metadata {
	values := to.ToMap()
	delete(values, keyPartitions)
	if text := from.FindValue(keyPartitions); text != nil {
		values[keyPartitions] = *text
	}
	return arrow.MetadataFrom(values)
}
