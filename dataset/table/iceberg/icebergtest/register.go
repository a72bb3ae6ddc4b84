package icebergtest

import icetable "github.com/apache/iceberg-go/table"

// Register adds a table whose files exist. metadata is the JSON of a result of Metadata.
func (c *Catalog) Register(name string, metadata []byte) error {
	m, err := icetable.ParseMetadataBytes(metadata)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tables[name] = m
	return nil
}
