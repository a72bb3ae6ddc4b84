//go:build portable || !(linux || darwin)

package vfs

import (
	"errors"
	"testing"
)

func TestPortableFilesImitateNoGuarantee(t *testing.T) {
	a, b := t.TempDir(), t.TempDir()
	if err := OS.Exchange(a, b); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("exchange: %v, want ErrUnsupported", err)
	}
	barrier, err := OS.OpenBarrier(a)
	if err != nil || barrier.Whole() {
		t.Fatalf("barrier: %v, want one that syncs each file", err)
	}
	defer barrier.Close()
	if medium, path := MediumOf(a), RealPath(a); medium != UnknownMedium || path != "" {
		t.Errorf("medium %d and path %q, want both to be unknown", medium, path)
	}
}
