package ui

import (
	"slices"
	"testing"
)

func TestNestedTypesAreWrappedBetweenTheirFields(t *testing.T) {
	got := wrapType("struct<id:bigint,price:decimal(9,2),geo:struct<lat:double,lon:double>>", 32)
	want := []string{"struct<id:bigint,", "  price:decimal(9,2),geo:struct<", "  lat:double,lon:double>>"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
