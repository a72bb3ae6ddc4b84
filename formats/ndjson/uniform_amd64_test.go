//go:build !sluice_noasm

package ndjson

import "testing"

func TestUniformLinesWithoutVectors(t *testing.T) {
	defer func(has bool) { hasVectors = has }(hasVectors)
	hasVectors = false
	TestUniformLinesAreDividedLikeOthers(t)
}
