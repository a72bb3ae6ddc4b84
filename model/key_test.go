package model

import "testing"

// Outputs contain the hash, so it never changes.
func TestKeyHash(t *testing.T) {
	const want = "a4bfad7cde5209108e2e99f548746f09"
	if got := (&JobSpec{Name: "load", Key: "2026-03-01"}).KeyHash(); got != want {
		t.Errorf("the hash is %s, want %s", got, want)
	}
	if (&JobSpec{Name: "a", Key: "bc"}).KeyHash() == (&JobSpec{Name: "ab", Key: "c"}).KeyHash() {
		t.Error("two pairs of name and key have one hash")
	}
}

func TestTheDefaultNameDoesNotChangeTheHash(t *testing.T) {
	want := (&JobSpec{Out: "/lake/mart", Name: "mart", Key: "k"}).KeyHash()
	for _, s := range []JobSpec{{Out: "/lake/link/", Name: "link", Key: "k"}, {Out: "/lake/mart", Name: ".", Key: "k"}} {
		if got := s.KeyHash(); got != want {
			t.Errorf("the name %s with the output %s has the hash %s, want %s", s.Name, s.Out, got, want)
		}
	}
}

func TestRepeatsComparesOutputs(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"/lake/orders/day=1", "/lake/clicks/day=1", false},
		{"s3://a/mart", "s3://b/mart", false},
		{"s3://lake/mart", "/lake/mart", false},
		{"/lake/mart", "/lake//mart/", true},
		{"/lake/mart", "file:///lake/mart", true},
		{"/lake/mart", "file://localhost/lake/mart", true},
		{"s3://lake/mart", "s3a://lake/mart/", true},
	} {
		a, b := JobSpec{Name: "n", Key: "k", Out: c.a}, JobSpec{Name: "n", Key: "k", Out: c.b}
		if got := a.Repeats(&b); got != c.want {
			t.Errorf("%s repeats %s: %v, want %v", c.a, c.b, got, c.want)
		}
		a.Key, b.Key = "", ""
		if a.Repeats(&b) {
			t.Errorf("%s repeats %s without a key", c.a, c.b)
		}
	}
}
