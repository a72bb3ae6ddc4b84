package unify

import (
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
)

// Features returns the features that an executor needs to read files as the mapping describes. Executors that do not
// know a conversion store the values unchanged, which gives them another meaning. empty marks the leaves of the files
// that have no value; nil if this is not known.
func (m *Mapping) Features(empty []bool) (fs []model.Feature) {
	if m.otherCase {
		fs = append(fs, model.FeatureJoinedTypes)
	}
	if m.takesFields {
		fs = append(fs, model.FeatureFields)
	}
	for i := range m.leaves {
		f := m.leaves[i].feature
		converts := f == model.FeatureDatasetTypes || f == model.FeatureAsText || f == model.FeatureJSONVariants
		if source := m.leaves[i].source; converts && source >= 0 && source < len(empty) && empty[source] {
			f = model.FeatureJoinedTypes // which reads a column without values as any type
		}
		if l := &m.leaves[i]; l.objects && l.source < len(empty) && !empty[l.source] {
			f = model.FeatureAsText // older executors convert no value between text and another type
		}
		if f != "" && !slices.Contains(fs, f) {
			fs = append(fs, f)
		}
	}
	return fs
}

// featureOf returns the feature of the conversion between two types that differ; "" if the first release has it. A
// conversion that testdata/conversions.txt does not contain needs a new feature.
func featureOf(from, to leafType) model.Feature {
	bitsA, signedA := integer(from)
	bitsB, signedB := integer(to)
	a, b := momentOf(from.logical, from.physical), momentOf(to.logical, to.physical)
	da, decimalA := from.logical.(schema.DecimalLogicalType)
	db, decimalB := to.logical.(schema.DecimalLogicalType)
	switch {
	case bitsA > 0 && bitsB > 0 && signedA == signedB, isFloat(from) && isFloat(to),
		decimalA && decimalB && da.Scale() == db.Scale(), a.unit > 0 && b.unit > 0 && !a.date:
		return ""
	}
	return model.FeatureJoinedTypes
}
