package parquet

import (
	"bytes"
	"fmt"

	"github.com/sluice-engine/sluice/formats/foreign"
)

// otherFormat returns an error that names the format of a file that is not Parquet, or else unknown.
func (f *File) otherFormat(unknown error) error {
	head := make([]byte, min(f.size, foreign.HeadBytes))
	if err := f.readAt(head, 0); err != nil {
		return err
	}
	if bytes.HasPrefix(head, []byte("Obj\x01")) {
		return fmt.Errorf("%w: it is an Avro file, which `sluice repartition --input-format avro` converts", errNotParquet)
	}
	if err := foreign.CheckHead(f.name, head, f.size, f.readAt); err != nil {
		return err
	}
	return unknown
}
