//go:build !amd64 || sluice_noasm

package ndjson

import "github.com/sluice-engine/sluice/formats/text/textcolumn"

func uniformLines(list []textcolumn.Field, gaps []gap, b []byte, at, owned, rows int) (n, end int) {
	return uniformGeneric(list, gaps, b, at, owned, rows)
}
