// Package metadatafile reads and changes the file metadata.json of an Iceberg table.
//
// A REST catalog does that itself. Other catalogs store only the name of the current file, so their clients write the
// next one. The JSON is changed in its generic form, which keeps the fields of newer writers.
package metadatafile

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"github.com/google/uuid"
)

const (
	suffix = ".metadata.json"
	// gzipMagic begins a compressed file. Writers differ in where they put .gz in its name.
	gzipMagic = "\x1f\x8b"
	// maxBytes limits the text of a compressed file, which can be a thousand times its size. A snapshot takes about 1 KiB,
	// and every commit writes the whole text again.
	maxBytes = 256 << 20
)

// ErrTooLarge is the error for a compressed file whose text exceeds the limit.
var ErrTooLarge = errors.New("its text is larger than 256 MiB, the limit for compressed metadata: if the table " +
	"really has so much, expire its snapshots with another program")

// File is the metadata of a table. The zero value describes a table that does not exist yet.
type File struct {
	root object
}

// Text returns the JSON in the content of a file, which may be compressed.
func Text(content []byte) (json.RawMessage, error) {
	if !bytes.HasPrefix(content, []byte(gzipMagic)) {
		return content, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		return nil, err
	}
	// Counting first takes no memory. The size in the trailer can be wrong.
	size, err := io.Copy(io.Discard, io.LimitReader(r, maxBytes+1))
	if size > maxBytes {
		return nil, ErrTooLarge
	}
	if err := errors.Join(err, r.Reset(bytes.NewReader(content))); err != nil {
		return nil, err
	}
	text := make([]byte, size)
	_, err = io.ReadFull(r, text)
	return text, err
}

// Parse returns the metadata in a text.
func Parse(text json.RawMessage) (*File, error) {
	root, err := parseObject(text)
	return &File{root}, err
}

// Text returns the metadata as JSON.
func (f *File) Text() (json.RawMessage, error) { return json.Marshal(f.root) }

// Content returns what the file with the name of NextName must contain.
func (f *File) Content() ([]byte, error) {
	text, err := f.Text()
	if err != nil || !f.isCompressed() {
		return text, err
	}
	if len(text) > maxBytes {
		return nil, ErrTooLarge
	}
	var content bytes.Buffer
	w := gzip.NewWriter(&content)
	_, err = w.Write(text)
	err = errors.Join(err, w.Close())
	return content.Bytes(), err
}

// NextName returns a new name for the file that follows the one at a location; that is "" for a new table.
func (f *File) NextName(previous string) string {
	version := 0
	digits, _, _ := strings.Cut(path.Base(previous), "-")
	if n, err := strconv.Atoi(digits); err == nil {
		version = n + 1
	}
	name := fmt.Sprintf("%05d-%s", version, uuid.NewString())
	if f.isCompressed() {
		name += ".gz"
	}
	return name + suffix
}

// NamesOf returns the names that the file of a version can have in a table without a catalog.
func NamesOf(version string) []string {
	return []string{version + suffix, version + ".gz" + suffix, version + suffix + ".gz"}
}

func (f *File) isCompressed() bool {
	return strings.EqualFold(f.property("write.metadata.compression-codec"), "gzip")
}

func (f *File) property(name string) string { return textAt(objectAt(f.root, "properties"), name) }
