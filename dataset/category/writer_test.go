package category

import "testing"

func TestWhichWritersLeftCategoriesUnchecked(t *testing.T) {
	for writer, want := range map[string]bool{
		"sluice version 3c0681b": true, "sluice version dev": true, "sluice version 0.4.0 (build 675f2928)": true,
		"sluice version 0.5.0": false, "sluice version 0.10.1": false, "sluice version 1.0.0": false,
		"parquet-mr version 0.1.0": false,
	} {
		if got := isUnchecked(writer); got != want {
			t.Errorf("%s: got %t, want %t", writer, got, want)
		}
	}
}
