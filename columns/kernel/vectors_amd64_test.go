//go:build !sluice_noasm

package kernel

import "testing"

func TestTheGoVersionsAgree(t *testing.T) {
	defer func(has bool) { vectors = has }(vectors)
	vectors = false
	TestLoopsOverCodes(t)
	TestLoopsOverLevels(t)
	TestLoopsOverLists(t)
}
