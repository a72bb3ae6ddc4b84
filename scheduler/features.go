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

// Has reports whether f contains a feature.
func (f Features) Has(one model.Feature) bool {
	return strings.Contains(string(f), " "+string(one)+" ")
}

// Covers reports whether f contains all features of need.
func (f Features) Covers(need Features) bool {
	return f == need || len(need.without(f, 1)) == 0
}

// Without returns the features of f that other does not contain.
func (f Features) Without(other Features) []model.Feature { return f.without(other, len(f)) }

// without is Without for at most a number of features.
func (f Features) without(other Features, most int) (fs []model.Feature) {
	for len(f) > 1 && len(fs) < most {
		end := 1 + strings.IndexByte(string(f[1:]), ' ')
		if !strings.Contains(string(other), string(f[:end+1])) {
			fs = append(fs, model.Feature(f[1:end]))
		}
		f = f[end:]
	}
	return fs
}
