package sink

import (
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// shape is what the files of a Writer have in common. A Replacement has its own.
type shape struct {
	codec   page.Codec
	leaves  []*schema.Column
	bloom   []model.LeafBloom // without zero values, except for Values
	table   *table            // nil unless the files are added to a table
	footers *footers
	sorting []parquet.SortingColumn
}

// newShape returns the shape of the files of a configuration. bloom are leaves that get a filter although the job does
// not ask for one.
func newShape(c *Config, bloom []int) (s shape, err error) {
	if s.codec, err = page.ParseCodec(c.Conf.Codec); err != nil {
		return s, err
	}
	if s.table, err = newTable(c); err != nil {
		return s, err
	}
	columns, keyValue := c.Schema, c.KeyValue
	if s.table != nil {
		columns = s.table.schema
		if keyValue, err = s.table.keyValue(keyValue); err != nil {
			return s, err
		}
	}
	if s.footers, err = newFooters(columns, keyValue); err != nil {
		return s, err
	}
	s.leaves = parquet.Leaves(c.Schema)
	s.bloom = s.bloomLeaves(&c.Conf, bloom)
	s.sorting = sortingColumns(c)
	return s, nil
}
