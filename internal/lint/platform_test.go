package lint

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// TestTypesOnMacOS finds the errors that the compiler would report on a Mac, also in the tests of both modules. The
// compiler and `go vet` need minutes for that, because they compile all dependencies, and a C compiler for macOS.
func TestTypesOnMacOS(t *testing.T) {
	testpart.Only(t, "slow")
	for dir, want := range map[string]string{"../..": "/cmd/sluice", "../../test": "/test/referee"} {
		c := newTypeChecker(t, "arm64")
		c.checkAll(listFor(t, dir, "darwin", "arm64", "-test"))
		if c.packages[module+want] == nil {
			t.Errorf("%s was not checked, want all packages of the module", want)
		}
	}
}
