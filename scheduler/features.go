package scheduler

import (
	"strings"

	"github.com/sluice-engine/sluice/model"
)

// Features is a set of features as a string, so that sets can be compared: the names, with a space before and after
// each. An empty set is an empty string.
type Features string

// NewFeatures returns a set of features.
func NewFeatures(fs []model.Feature) Features {
	var set strings.Builder
	for i, f := range fs {
		if i == 0 {
			set.WriteByte(' ')
		}
		set.WriteString(string(f) + " ")
	}
	return Features(set.String())
}

// Covers reports whether f contains all features of need.
func (f Features) Covers(need Features) bool {
	for len(need) > 1 && need != f {
		end := 1 + strings.IndexByte(string(need[1:]), ' ')
		if !strings.Contains(string(f), string(need[:end+1])) {
			return false
		}
		need = need[end:]
	}
	return true
}
