//sluice:part e2e

package e2e

import (
	"debug/elf"
	"testing"
)

// TestLinkerRemovesUnusedMethods requires that nothing in the program calls methods by names that the linker does not
// know, as text/template and html/template do: the linker then keeps all methods, and the binary grows by 15 MB. No
// part of Sluice uses the method of this test. `go build -ldflags=-dumpdep` marks the functions that cause it with
// ReflectMethod.
func TestLinkerRemovesUnusedMethods(t *testing.T) {
	t.Parallel()
	f, err := elf.Open(program)
	if err != nil {
		t.Skipf("the binary has another format than ELF: %v", err)
	}
	defer func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	}()
	symbols, err := f.Symbols()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range symbols {
		if s.Name == "github.com/spf13/cobra.(*Command).DebugFlags" {
			t.Errorf("%s is in the binary, and unused: see the comment of this test", s.Name)
		}
	}
}
