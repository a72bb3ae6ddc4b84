package names

import (
	"slices"
	"testing"
)

func TestTheOrderOfAFeed(t *testing.T) {
	for _, want := range [][]string{
		{"z/LOAD9.csv", "z/LOAD10.csv", "a/9.csv", "a/010.csv", "a/10.csv", "a/11.csv"},
		{"9/10.csv", "10/9.csv"},
		{"stock.csv", "stock2.csv", "stock10.csv"},
		{"export.csv", "export (1).csv", "export(2).csv", "export (10).csv", "export2.csv"},
		{"20240501.csv", "20240501b.csv", "20240502.csv"},
		{"a_30-05-2024.csv", "a_01-06-2024.csv", "a_2-6-2024.csv", "a_01-01-2025.csv"},
		{"12.31.2024/1.csv", "12.31.2024/2.csv", "01.02.2025/1.csv", "02.01.2025/1.csv"},
		{"2024-05-31-2030.csv", "2024-06-01-1930.csv"},
		{"24-05-31-2030.csv", "24-06-01-0930.csv"},
		{"a31052024.csv", "a01062024.csv"},
		{"t_00000009.csv", "t_0000000A.csv", "t_0000001F.csv", "t_00000020.csv", "t_100000000.csv"},
		{"01HZ10A0000000000000000000.json", "01HZ9ZZ0000000000000000000.json"},
		{"018f3a2b-10ad-7000-8000-000000000000.json", "018f3a2b-9fff-7000-8000-000000000000.json"},
	} {
		got := slices.Clone(want)
		slices.Reverse(got)
		if slices.SortFunc(got, Order(got, nil)); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if Order([]string{"9.csv", "LOAD1.csv"}, map[string]int{"LOAD1.csv": 1})("9.csv", "LOAD1.csv") >= 0 {
		t.Error("the order of the inputs should come first")
	}
}

func TestWhichNamesProveTheirOrder(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"9.csv", "10.csv"}: true, {"2026-02-28.csv", "2026-03-01.csv"}: true,
		{"20260302-231500456.csv", "20260303-101500123.csv"}:                   true,
		{"year=2025/month=12/day=31/a.csv", "year=2026/month=01/day=01/a.csv"}: true,
		{"2026-03-01.csv", "2026-02-28.csv"}:                                   false, {"shop1-9.csv", "shop2-1.csv"}: false,
		{"shop1_2026-03-02.csv", "shop2_2026-03-01.csv"}: false, {"01062024.csv", "31052024.csv"}: false,
		{"20012024.csv", "20022024.csv"}: false, {"01-06-2024.csv", "31-05-2024.csv"}: false,
	} {
		if got := CountsUp(pair[0], pair[1]); got != want {
			t.Errorf("%q: got %t, want %t", pair, got, want)
		}
	}
}

func TestWhichNamesHaveALaterDate(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"dt=2026-03-01/part-9.csv", "dt=2026-03-02/part-1.csv"}: true,
		{"dt=2026-03-02/part-1.csv", "dt=2026-03-01/part-9.csv"}: false,
		{"shop1_2026-03-01.csv", "shop2_2026-03-02.csv"}:         false,
	} {
		if got := HasLaterDate(pair[0], pair[1]); got != want {
			t.Errorf("%q: got %t, want %t", pair, got, want)
		}
	}
}
