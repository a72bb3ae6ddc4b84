package parquet

import "github.com/apache/arrow-go/v18/parquet/metadata"

// Origin is what a footer states about the program that has written its file.
type Origin struct {
	CreatedBy string
	KeyValue  metadata.KeyValueMetadata
}

// ReadOrigin returns the origin of a file of the given size. read fills p with the bytes from off.
func ReadOrigin(read func(p []byte, off int64) error, size int64) (Origin, error) {
	footer, _, err := ReadFooter(read, size)
	if err != nil {
		return Origin{}, err
	}
	f, err := parseFooter(footer, nil)
	if err != nil {
		return Origin{}, err
	}
	return Origin{CreatedBy: f.createdBy, KeyValue: f.keyValue}, nil
}
