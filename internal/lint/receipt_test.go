package lint

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestTheReferenceHasEachFieldOfAReceipt(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/receipt.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, of := range []any{model.Receipt{}, model.LandingReceipt{}, model.TableReceipt{}, model.StoreUse{},
		model.RowChanges{}, model.Evidence{}} {
		for field := range reflect.TypeOf(of).Fields() {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); !strings.Contains(string(page), "`"+name+"`") {
				t.Errorf("docs/reference/receipt.md lacks the field %s", name)
			}
		}
	}
}
