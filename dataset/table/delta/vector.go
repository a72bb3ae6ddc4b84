package delta

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/model"
)

// vector describes a deletion vector: the rows of a data file that are deleted.
type vector struct {
	Storage     string `json:"storageType"`
	Reference   string `json:"pathOrInlineDv"`
	Offset      *int64 `json:"offset,omitempty"`
	Size        int64  `json:"sizeInBytes"`
	Cardinality int64  `json:"cardinality"`
}

// The values of vector.Storage.
const (
	storedRelative = "u" // the reference is a directory in the table, followed by the UUID of the file in Z85
	storedAbsolute = "p" // the reference is a path like that of an add
	storedInline   = "i" // the reference is the vector in Z85
)

// uuidDigits is the length of a UUID in Z85.
const uuidDigits = 20

// id distinguishes the vectors of one data file. It is empty for nil.
func (v *vector) id() string {
	switch {
	case v == nil:
		return ""
	case v.Offset == nil:
		return v.Storage + v.Reference
	}
	return v.Storage + v.Reference + "@" + strconv.FormatInt(*v.Offset, 10)
}

// location returns the file of a vector, or "" if it is stored in the log.
func (v *vector) location(root string) (string, error) {
	switch v.Storage {
	case storedInline:
		return "", nil
	case storedAbsolute:
		return locate(root, v.Reference)
	case storedRelative:
		cut := max(len(v.Reference)-uuidDigits, 0)
		id, err := decodeZ85(v.Reference[cut:])
		if err != nil || len(id) != len(uuid.UUID{}) {
			return "", fmt.Errorf("%q does not end with a UUID", v.Reference)
		}
		return join(root, v.Reference[:cut], "deletion_vector_"+uuid.UUID(id).String()+".bin"), nil
	}
	return "", fmt.Errorf("the storage type %q is unknown", v.Storage)
}

// describe returns a vector as a delete of a snapshot.
func (v *vector) describe(root string) (d table.Delete, err error) {
	to := &model.DeletionVector{Offset: orZero(v.Offset), Bytes: v.Size, Rows: v.Cardinality}
	if to.Offset < 0 || to.Bytes <= 0 || to.Rows < 0 {
		return d, fmt.Errorf("it has the offset %d, %d bytes and %d rows", to.Offset, to.Bytes, to.Rows)
	}
	if v.Storage == storedInline {
		to.Inline, err = v.inline()
	} else {
		to.Path, err = v.location(root)
	}
	return table.Delete{Kind: table.Vector, Location: to.Path, Bytes: v.Size, Rows: v.Cardinality, Vector: to}, err
}

// inline returns the bytes of a vector that is stored in the log, without the padding of Z85.
func (v *vector) inline() ([]byte, error) {
	data, err := decodeZ85(v.Reference)
	if err != nil {
		return nil, err
	}
	if padding := int64(len(data)) - v.Size; padding < 0 || padding > 3 {
		return nil, fmt.Errorf("it has %d bytes instead of %d", len(data), v.Size)
	}
	return data[:v.Size], nil
}

const z85Digits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"

// decodeZ85 decodes ZeroMQ's variant of Base85, in which five digits are four bytes.
func decodeZ85(text string) ([]byte, error) {
	if len(text)%5 != 0 {
		return nil, fmt.Errorf("%d characters are no text in Z85", len(text))
	}
	out := make([]byte, 0, len(text)/5*4)
	for ; text != ""; text = text[5:] {
		var word uint64
		for i := range 5 {
			digit := strings.IndexByte(z85Digits, text[i])
			word = word*85 + uint64(digit)
			if digit < 0 || word > math.MaxUint32 {
				return nil, fmt.Errorf("%q is no number in Z85", text[:5])
			}
		}
		out = binary.BigEndian.AppendUint32(out, uint32(word))
	}
	return out, nil
}
