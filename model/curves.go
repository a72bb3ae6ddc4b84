package model

import (
	"fmt"
	"strings"
)

// Curve divides the rows of one directory into sections, each of which fills about one file.
type Curve struct {
	// Path is the directory, relative to the output; "." for the output itself.
	Path []byte `json:"path"`
	// Grid has the steps of each column, and Bounds the positions on the curve between the sections.
	Grid   [][][]byte `json:"grid"`
	Bounds [][]byte   `json:"bounds"`
}

// sectionMark separates a directory from the number of a section in PartitionKey.Path. No file name contains it.
const sectionMark = "\x00#"

// SectionPath returns the PartitionKey.Path of a section of a Curve.
func SectionPath(dir string, section uint32) string {
	return fmt.Sprintf("%s%s%05d", dir, sectionMark, section)
}

// CutSection is the inverse of SectionPath. For any other path, section is "".
func CutSection(partition string) (dir, section string) {
	dir, section, _ = strings.Cut(partition, sectionMark)
	return dir, section
}
