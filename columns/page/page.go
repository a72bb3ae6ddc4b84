// Package page encodes and decodes the pages of Parquet column chunks: headers, levels, values,
// compression, and the smallest and largest of the values.
//
// arrow-go has all of this too, but only inside its readers and writers: it copies values one by one, ignores page
// CRCs, and allocates memory by the sizes in a header. This package decodes a page into a vector.Vector with at most
// one copy of its bytes, and checks every length in a file before it allocates memory for it. arrow-go still parses
// schemas.
package page

import (
	"errors"
	"fmt"
)

// ErrCorrupt is in the chain of every error about invalid bytes.
var ErrCorrupt = errors.New("corrupt page")

// corruptf returns an error about invalid bytes. ErrCorrupt occurs only once in its message, however deep the cause is.
func corruptf(format string, a ...any) error {
	err := fmt.Errorf(format, a...)
	if errors.Is(err, ErrCorrupt) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrCorrupt, err)
}

// Limits of one page. They limit what a decoder allocates for an untrusted page header. An encoder refuses rows that
// exceed them.
const (
	// MaxBytes limits the body of a page, before and after compression. The format allows 2 GiB.
	MaxBytes = 1 << 30
	// MaxLevels limits the number of level entries of a page. A run-length code can claim any number of them in a few
	// bytes.
	MaxLevels = 1 << 27
	// MaxBoundBytes is the length of the longest minimum or maximum that a piece stores. It is durable.
	MaxBoundBytes = 64
	// MaxExactBytes is the length of the longest text that a footer has as an exact bound, as in Arrow C++.
	MaxExactBytes = 4 << 10
)

// grow makes room for n more bytes without changing the length. It at least doubles the capacity, so that appending
// copies every byte once on average.
func grow(b []byte, n int) []byte {
	if cap(b)-len(b) >= n {
		return b
	}
	c := make([]byte, len(b), max(len(b)+n, 2*cap(b), 64))
	copy(c, b)
	return c
}
