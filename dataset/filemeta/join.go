package filemeta

import (
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// join joins the metadata that have a rule of their own, for the schema of the output. byValue are the columns whose
// values the job uses.
func join(want *schema.Schema, from []*source, byValue []string) (pairs, error) {
	for _, s := range from {
		if err := s.onto(want); err != nil {
			return nil, err
		}
	}
	units, err := joinUnits(want, from)
	if err != nil {
		return nil, err
	}
	out, err := joinCalendars(want, from, byValue)
	if err != nil {
		return nil, err
	}
	set := func(key, value string) {
		if value != "" {
			out[key] = value
		}
	}
	geo, err := joinGeo(want, from)
	if err != nil {
		return nil, err
	}
	set(keyGeo, geo)
	if columns := from[0].schema; sameColumns(want, columns) &&
		!slices.ContainsFunc(from[1:], func(s *source) bool { return !describesSame(s, from[0]) }) {
		for _, key := range describing {
			set(key, from[0].pairs[key])
		}
		return out, nil
	}
	arrow, err := joinArrow(want, from, units)
	if err != nil {
		return nil, err
	}
	set(keyArrow, arrow)
	set(keyPandas, joinPandas(want, from, decodeArrow(arrow).schema))
	set(keySparkRow, joinSpark(want, from, units))
	for _, key := range []string{keyAvro, keyAvroOld} {
		if avro := joinAvro(key, want, from); avro != "" {
			out[key] = avro
			out[keyModel] = from[0].pairs[keyModel]
		}
	}
	if out[keyModel] == "" {
		delete(out, keyModel)
	}
	return out, nil
}

// describing are the keys whose values describe all columns of a file. They are kept unchanged if all files and the
// output have the same columns.
var describing = []string{
	keyArrow, keyPandas, keySparkRow, keyAvro, keyAvroOld, keyModel, "parquet.proto.class", "parquet.proto.descriptor",
	"thrift.class", "thrift.descriptor",
}

func describesSame(a, b *source) bool {
	return sameColumns(a.schema, b.schema) && !slices.ContainsFunc(describing, func(key string) bool {
		v, inA := a.pairs[key]
		w, inB := b.pairs[key]
		return inA != inB || v != w
	})
}

// described contains the metadata of a file in a form that is equal for all files with equivalent metadata.
type described struct {
	pairs  pairs // keys with a rule of their own
	others pairs
	extent extents
	index  bool     // a pandas index that is not a column was left out
	copied []string // keys that the Arrow schema contains as well
	key    string   // equal if pairs are equal
	// partitions is the value of keyPartitions.
	partitions string
}

func describeFile(kv metadata.KeyValueMetadata) described {
	all := pairsOf(kv)
	d := described{pairs: pairs{}, others: pairs{}}
	for key, v := range all {
		switch {
		case isOwnFile(key):
		case key == keyPartitions:
			d.partitions = v
		case !isJoined(key):
			d.others[key] = v
		case key == keyArrow:
			d.pairs[key], d.copied = separateCopies(v, all)
		case key == keyPandas:
			d.pairs[key], d.index = withoutRange(v)
		case key == keyGeo:
			d.pairs[key], d.extent = separateExtents(v)
		default:
			d.pairs[key] = v
		}
	}
	if _, stated := all[keyGeo]; !stated {
		d.deriveGeo()
	}
	for _, key := range slices.Sorted(maps.Keys(d.pairs)) {
		d.key += fmt.Sprintf("\n%q %q", key, d.pairs[key])
	}
	return d
}

// Output returns the metadata of a job's output files, which have the columns of out.
func Output(conf *model.JobConf, out *schema.Schema) (metadata.KeyValueMetadata, error) {
	sc, kv, err := parquet.DecodeSchema(conf.InputSchema)
	if err != nil {
		return nil, err
	}
	return Project(kv, sc, out)
}

// Project returns the metadata of files with the columns of out, a subset of the columns that kv describes.
func Project(kv metadata.KeyValueMetadata, sc, out *schema.Schema) (metadata.KeyValueMetadata, error) {
	if len(kv) == 0 || sameColumns(sc, out) {
		return kv, nil
	}
	d := describeFile(kv)
	s := newSource("the job's metadata", sc, d.pairs)
	s.extent = d.extent
	p, err := join(out, []*source{s}, nil)
	if err != nil {
		return nil, err
	}
	maps.Copy(p, d.others)
	if d.partitions != "" {
		p[keyPartitions] = d.partitions
	}
	addCopies(p, d.copied)
	return p.list(kv.Keys()), nil
}
