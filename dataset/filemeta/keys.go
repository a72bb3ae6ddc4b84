package filemeta

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/metadata"

	"github.com/sluice-engine/sluice/columns/spark"
)

// Keys with a rule of their own. Other keys are kept if every file has the same value.
const (
	keyArrow  = "ARROW:schema"
	keyPandas = "pandas"
	keyGeo    = "geo"

	keySparkRow      = spark.SchemaKey
	keySparkVersion  = "org.apache.spark.version"
	keySparkZone     = "org.apache.spark.timeZone"
	keySparkDateTime = "org.apache.spark.legacyDateTime"
	keySparkInt96    = "org.apache.spark.legacyINT96"

	keyAvro    = "parquet.avro.schema"
	keyAvroOld = "avro.schema"
	keyModel   = "writer.model.name"
)

// joined are the keys with a rule, in the order in which messages about them are reported.
var joined = []string{
	keyGeo, keyArrow, keyPandas, keySparkRow, keySparkVersion, keySparkZone, keySparkDateTime, keySparkInt96, keyAvro,
	keyAvroOld, keyModel,
	"parquet.proto.class", "parquet.proto.descriptor", "thrift.class", "thrift.descriptor",
}

// ownFile are the prefixes of keys that describe the rows or the bytes of a single file: the bounds and Bloom filters
// of Hudi's record keys, the snapshot schema of Iceberg, the format of DuckDB's Bloom filters. They do not apply to
// output files.
var ownFile = []string{"org.apache.hudi.", "hoodie_", "iceberg.", "delete-type", "delete-field-ids",
	"duckdb.interval_bloom_filter"}

func isJoined(key string) bool { return slices.Contains(joined, key) }

func isOwnFile(key string) bool {
	return slices.ContainsFunc(ownFile, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// pairs are key-value metadata by key. If a key occurs twice, the first value is used, as in most readers.
type pairs map[string]string

func pairsOf(kv metadata.KeyValueMetadata) pairs {
	p := make(pairs, len(kv))
	for _, e := range kv {
		if _, twice := p[e.Key]; !twice {
			p[e.Key] = e.GetValue()
		}
	}
	return p
}

// list returns the metadata in the order of before, followed by new keys by name.
func (p pairs) list(before []string) metadata.KeyValueMetadata {
	out := make(metadata.KeyValueMetadata, 0, len(p))
	added := make(map[string]bool, len(p))
	add := func(key string) {
		if v, ok := p[key]; ok && !added[key] {
			added[key] = true
			_ = out.Append(key, v) // it returns an error for text that is not UTF-8, which a footer cannot contain
		}
	}
	for _, key := range before {
		add(key)
	}
	var rest []string
	for key := range p {
		if !added[key] {
			rest = append(rest, key)
		}
	}
	slices.Sort(rest)
	for _, key := range rest {
		add(key)
	}
	return out
}
