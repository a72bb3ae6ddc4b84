package description

import (
	"slices"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOneFormFromTwoDirectoriesIsMerged(t *testing.T) {
	from := func(zones ...string) model.Forms {
		form := model.KnownForm{Spelling: model.Spelling{Decimal: ","}, Basis: model.BasisProved, Zones: zones}
		return model.Forms{Columns: []model.ColumnForms{{Name: "price", Forms: []model.KnownForm{form}}}}
	}
	merged, ok := MergeForms(from("a"), from("a", "c"), from("a", "b"))
	if !ok || !slices.Equal(merged.Columns[0].Forms[0].Zones, []string{"a", "b", "c"}) {
		t.Errorf("expected the form with three directories, got %+v and %v", merged, ok)
	}
}
