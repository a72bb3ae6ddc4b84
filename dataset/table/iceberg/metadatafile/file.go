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
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/google/uuid"
)

const (
	suffix = ".metadata.json"
	// gzipMagic begins a compressed file. Writers differ in where they put .gz in its name.
	gzipMagic = "\x1f\x8b"
	// maxBytes limits the text of a compressed file to the size that a plain one may have.
	maxBytes = math.MaxInt32
)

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
	text, err := io.ReadAll(io.LimitReader(r, maxBytes))
	if err == nil && len(text) == maxBytes {
		err = errors.New("its text has more than 2 GiB")
	}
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
