package model

// Category specifies the dictionaries of a leaf that has categories, such as a column of that dtype in pandas. Readers
// take the categories and their order from the dictionary pages of Parquet files.
type Category struct {
	// Path is the path of the leaf in the schema.
	Path []string `json:"path"`
	// Values are the first entries of each dictionary, in PLAIN form, byte arrays without their length.
	Values [][]byte `json:"values,omitempty"`
	// Ordered states that Values has an order, so that no other value may be written.
	Ordered bool `json:"ordered,omitempty"`
	// Limit is the largest number of entries that readers of the dataset accept in a dictionary; 0 if there is none.
	Limit int64 `json:"limit,omitempty"`
	// Pandas states that fastparquet reads the leaf as categories. It decodes all chunks of a dataset with the last
	// dictionary, unless the footer of one names another encoding. So that of a chunk with another dictionary does.
	Pandas bool `json:"pandas,omitempty"`
	// Differs states that other chunks of the dataset may have other dictionaries than Values.
	Differs bool `json:"differs,omitempty"`
}
