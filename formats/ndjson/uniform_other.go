//go:build !amd64 || sluice_noasm

package ndjson

import "github.com/sluice-engine/sluice/formats/text/textcolumn"

const hasVectors = false

func uniformLines(_ *textcolumn.Field, _ *gap, _ []byte, at, _, _ int) (n, end int) { return 0, at }
