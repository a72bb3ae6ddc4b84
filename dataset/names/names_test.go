package names

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/model"
)

// A name with ! is data. U stands for a new UUID. The path of the directory may precede the names.
func TestNamesThatAreData(t *testing.T) {
	for _, directory := range []string{
		"part-00000-U-c000.snappy part-00001-U.c000.zstd part-r-00002-U.gz part-0 part.1 data_0 data_0_1_2.snappy U-0 " +
			"00000-2024-U-00001 000000_0 000000_0_copy_1 20260302_101500_00012_abcde_U 20260303_101500_00012_fghij_bucket-00002 " +
			"part-U-7 0000_part_00 000000000012 0000000a run-1772446530000-part-block-0-r-00000-snappy " +
			"part-00000-tid-8828927491-U-12-1-c000.snappy 9a4f1c2e7b3d5a60-1c2d3e4f00000000_193847_data.0",
		"events events-1 events-2 part-00000-U.c000.zstd",
		"!events-3 part-00000-U.c000.zstd",
		"!f1 !f2 !f10",
		"train-00000-of-00002 train-00001-of-00002",
		"events-U events-U",
		"1a2c018a897949e084ca8987714f6c2c-0 87d44637fee34f1ea14ec12d173df3f3-0",
		"e_3fa9c1d2 e_48291734 e_deadbeef",
		"e-01ARZ3NDEKTSV4RRFFQ69G5FAV e-01BX5ZZKBKACTAV9WEVGEMMVRZ",
		"orders+0+0000000000.snappy orders+1+0000002024.snappy",
		"log-1772446530 log-1772446531123",
		"log-2026-03-02T10-15-00Z log-2026-03-03T10-15-31Z",
		"20260302-101530123 20260303-111531456",
		"stream-1-2026-03-02-10-15-30-U stream-1-2026-03-03-11-16-31-U",
		"sales-2026-03-02-00000 sales-2026-03-02-00001",
		"part-1899 part-1900 part-2024",
		"!train-00000-of-00001 !test-00000-of-00001",
		"!train-0 !train-1 !test-0 !test-1",
		"!train-0 !train-1 part-0",
		"!AAPL !MSFT !C", "!東京 !大阪", "!eu-U !us-U",
		"!2026-03-02 !2026-03-03", "!20260302 !20260303", "!02.03.2026 !03.03.2026", "!03022026 !03032026",
		"!trips_2026-01 !trips_2026-02", "!202601 !202602", "!data_2025 !data_2026", "!2026Q1 !2026Q2", "!dec2025 !feb2026",
		"!2026-03-02T10 !2026-03-02T11", "202603021015 202603021016", "!2026-3-2 !2026-3-3",
		"!20260302T000000 !20260303T000000", "2026-03-02T06:00:00+00:00 2026-03-02T07:00:00+00:00",
		"20260302T000000 20260303T101500", "!2026-03-02-0001 !2026-03-03-0001", "log-U log-U part-0", "!ACME log-U",
		"stream-1-2026-03-02-00-00-00-U stream-2-2026-03-03-00-00-00-U",
		"!part-2026-03-02-0 !part-2026-03-03-0", "!2026-03-02-000001 !2026-03-03-000001", "2026-03-02-U 2026-03-03-U",
		"!2026-03-02 part-00000-U.c000.zstd",
		"!customers_v2 part-00000-U.c000.zstd",
		"!FY22 !FY23", "!Q1 !Q2", "!sales_h1 !sales_h2", "!FY22Q1 !FY22Q2", "!fy-22-0 !fy-23-0", "!1Q22 !2Q22", "!22Q1 !23Q1",
		"!salesQ1 !salesQ2", "!W01 !W02", "!week_9 !week_10", "!jan24 !jan25", "!Q1-U !Q2-U",
		"q0 q1 q2", "seq1 seq2", "batch1 batch2", "w1-7 w2-7", "Q1-0 Q1-1", "day-00001 day-00002",
		"!data part-0 part-1",
		"!2024-01-01-0 !2024-01-01-1", "!2024-01-01-9 !2024-01-01-10", "!x_240101 !x_240102", "!day=01 !day=02",
		"x_000101 x_000102", "x_240100 x_240101", "01 02", "store=2024: 01 02", "2024/03/a: 01 02",
		"/a/2024/03: !01 !02 !31", "2024/3: !1 !10", "2024: !01 !02", "2024-03: !day_01 !day_02",
		"year=2024/month=03: !day=01 !day=02", "y=2024/m=3: !01 part-00000-U.c000.zstd 00000000",
		"2024/03/01: !00 !01 !23", "dt=20240301: !00 !01",
		"2024/03: 0 1 2", "2024/03: part-01 part-02", "2024/03: 59 60", "day=2024-03-01: 1 2 3",

		// Writers.
		"part.0 part.1 part.4 part.9", "data_0 data_7 data_19", "0 1 2", "1", "batch_1", "!7", "!store1",
		"0 part-00000-U.c000.zstd", "0_0_0 1_3_0 1_7_0",
		"00000008 00000009 0000000a", "0000_part_00 0003_part_00 0007_part_01", "orders0000_part_00 orders0005_part_00",
		"data_U_013_1_0 data_U_203_7_0", "orders_0_0_0.snappy orders_0_5_0.snappy", "1_000000_000000 7_000012_000000",
		"5_U_000000_000000-0 9_U_000017_000000-0", "00000-4-U-0-00001 00170-981-U-0-00003", "0-U-0 17-U-0",
		"U-0_1-22-30_20260302101500123 U-0_7-45-91_20260303101500456", "part-U-3 part-U-118 compacted-part-U-0",
		"sales-000000000000 sales-000000000017", "out-00000-of-00010 out-00007-of-00010", "events-U-0 events-U-7",
		"orders+0+0000000000 orders+5+0000001874 part-0", "1_0_00000000000000000123 1_7_00000000000000004711",
		"orders-00003-U-000 orders-00017-U-000", "clicks-1-2026-03-02-10-04-09-U clicks-4-2026-03-03-11-04-09-U",
		"cpu-2026-08-26-1787702400 cpu-2026-08-27-1787788800", "log1772446530123 log1772446599123",
		"2026_03_02_1772445849000_0 2026_03_03_1772545849000_0", "1772445849.123456.3fa9c1d2ab 1772545849.9871.77a9c1d2ab",
		"t_20260302_101500_123456 t_20260302_101507_900001", "t_02.03.2026_10-15-30 t_03.03.2026_09-00-01",
		"t_2026-03-02T10%3A15%3A30Z t_2026-03-02T11%3A45%3A01Z", "t_260302_101500 t_260303_111701",
		"t-2026-03-02T10:15:30+01:00 t-2026-04-02T10:15:31+02:00", "65f1a2b3c4d5e6f708192a3b 65f1a2b3c4d5e6f708192b77",
		"0ujtsYcgvSTl8PAuAdqWYSMnLOv 1srOrx2ZWZBpBUvZwXKQmoEYga2 2X9kq7Lm3Zp0Rt5Vb8Nc1Hd4Jf6",
		// Numbers that count, and numbers that do not.
		"batch_3 batch_4", "!batch_1 !batch_2 !batch_7", "b1 b2 b3 b4 b6 b7 b8 b9 b10 b11 b13", "sales sales(1)",
		"!b1 !b3 !b4 !b7 !b9 !b12 !b13 !b17 !b20", "!store17 !store42", "!600519 !000858 !601318", "!10 !20 !30",
		"x_0_0 x_0_1 x_1_0", "!x_0_17 !x_1_42", "r-0-999 r-1000-1999 r-2000-2999", "r_0_500 r_500_1000",
		"!age_18_25 !age_40_65", "!2020-2021 !2021-2022 !2022-2023", "!2023 !2024 !2025", "!01-Mar-2026 !02-Mar-2026",
		"2026-03-02_001 2026-03-02_002 2026-03-03_003", "!s_2026-03-02_000000000000 !s_2026-03-03_000000000000",
		"!2026030210 !2026030211", "!20260302000000 !20260303000000", "!2026-03-02_600519 !2026-03-02_000858",
		"!store17-U !store42-U", "!600519-U !000858-U", "!data_600519 !data_000858", "!sales-br !sales",
		"!US0378331005 !US1912161007", "!DE0007164600 !DE0007236101", "!DE000A1ED1A5 !DE000A2E4B43", "!ab1234 !cd5678",
		"!5YJ3E1EA7KF317000 !5YJ3E1EB4KF410001", "!facade !decade", "!eu+0+0000000000 !us+0+0000000000",
		"chunk_0 chunk_50000 chunk_100000", "chunk_0 chunk_50000", "x_1 x_501 x_1001", "batch_0 batch_5 batch_10",
		"chunk_300 chunk_400 chunk_500", "data_0 data_50000 data_100000", "!chunk_0 !chunk_50000 !chunk_70000",
		"!room_100 !room_200 !room_300", "!depth_0 !depth_10 !depth_20", "!store0 !store42", "!batch_1 !batch_7",
		"!batch_1800 !batch_1900 !batch_2000", "!600000 !601000",
		// Odd files, and several series.
		"!backfill batch_1 batch_2", "!backfill_2025 part-0 part-1", "!LOAD00000001 20260302-170720123 20260303-001031123",
		"!fix_v2 batch_1 batch_2", "!1850 !1851 !1852", "!2099 !2100", "!salesReportNorthEast !salesReportSouthWest",
		"t_20260302T1015Z_MuqKsOhtHxarBnZz t_20260302T1020Z_aQzXbR7kLpWcYtNe",
		"!eu-1 !eu-2 !us-1", "!ACME !BOLT !batch_1 !batch_2", "!batch_1 !batch_2 part-0", "!600519 part-0 part-1",
		"!train-part-00000-U.c000 !test-part-00000-U.c000", "!train-part-00000-U.c000 part-00000-U.c000",
		"test-part-00000-U.c000 test-2", "!ACME.U !BOLT", "ACME.U ACME",
	} {
		dir, files, hasPath := strings.Cut(directory, ": ")
		if !hasPath {
			dir, files = "mart", directory
		}
		var names, want []string
		for text := range strings.FieldsSeq(files) {
			name, isData := strings.CutPrefix(strings.Replace(text, "U", uuid.NewString(), 1)+".parquet", "!")
			names = append(names, name)
			if isData {
				want = append(want, name)
			}
		}
		if got := Data(dir, names); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", directory, got, want)
		}
	}
}

func TestNamesBeyondAThousandFilesAreNoData(t *testing.T) {
	for _, p := range []model.FileName{"", "orders-{file}", "{file}_orders", "part-{task}-{file}_{uuid}"} {
		var names []string
		for file := range 2100 {
			names = append(names, p.Of(0, file, uuid.Max.String())+".parquet")
		}
		if data := Data("mart", names); len(data) > 0 {
			t.Errorf("%q: %d names count as data, such as %s", p, len(data), data[0])
		}
	}
}

func TestACompactionExplainsTheGapsThatItLeaves(t *testing.T) {
	for id, want := range map[string]string{uuid.Max.String(): "[b1 b5 ACME]",
		GapsInDirectory.In(uuid.Max.String()): "[ACME]"} {
		merged := model.DefaultFileName.Of(0, 0, id) + ".parquet"
		if data := Data("mart", []string{"b1", "b5", "ACME", merged}); fmt.Sprint(data) != want {
			t.Errorf("next to %s: got %q, want %s", merged, data, want)
		}
	}
}

func TestACounterCanRunAcrossDirectories(t *testing.T) {
	dataAmong := func(files []string) (data []string) {
		for _, own := range NewDataset("mart", func() []string { return files }).DataAmong(files, 1) {
			data = append(data, own...)
		}
		return slices.Sorted(slices.Values(data))
	}
	for files, want := range map[string]string{
		"a/f-0 a/f-2 b/f-1":                     "[]",
		"a/f-0 a/f-2 b/f-0 b/f-1 b/f-3 c/f-2":   "[]",
		"a/c_0 a/c_100000 b/c_50000":            "[]",
		"a/r-0-9 a/r-20-29 b/r-0-9 b/r-10-19":   "[]",
		"a/f-0 a/f-2 a/ACME b/f-1":              "[a/ACME]",
		"a/f-0 a/f-2 b/g-1":                     "[a/f-0 a/f-2 b/g-1]",
		"a/store17 a/store42 b/store18":         "[a/store17 a/store42 b/store18]",
		"a/b_1 a/b_2 a/b_7 b/b_1 b/b_2 b/b_7":   "[a/b_1 a/b_2 a/b_7 b/b_1 b/b_2 b/b_7]",
		"a/1850 a/1852 b/1851 a/2023 b/2024":    "[a/1850 a/1852 a/2023 b/1851 b/2024]",
		"a/eu-0 a/eu-2 a/us-1 b/eu-1 b/us-0":    "[a/eu-0 a/eu-2 a/us-1 b/eu-1 b/us-0]",
		"a/fix_2 a/part-0 b/fix_2 b/part-0 c/x": "[a/fix_2 b/fix_2 c/x]",
	} {
		if got := dataAmong(strings.Fields(files)); fmt.Sprint(got) != want {
			t.Errorf("%s: got %q, want %s", files, got, want)
		}
	}

	files := strings.Fields("a/f-0 a/f-2 b/f-1")
	mark := NewDataset("mart", func() []string { return files }).MarkAfter(files[:2])
	merged := "a/" + model.DefaultFileName.Of(0, 0, mark.In(uuid.Max.String())) + ".parquet"
	if got := dataAmong([]string{merged, "b/f-1", "b/f-3", "a/s17", "a/s42"}); fmt.Sprint(got) != "[a/s17 a/s42]" {
		t.Errorf("after a compaction: got %q, want only the other series", got)
	}
}

func TestTheEndingsOfAllFormatsSayNothing(t *testing.T) {
	if data := Data("mart", []string{"part-0.csv.gz", "part-7.jsonl", "ACME.csv"}); fmt.Sprint(data) != "[ACME.csv]" {
		t.Errorf("got %q", data)
	}
}

func TestSeriesOfNeighbours(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"day=1", "day=22"}: true, {"at=2026-03-01", "at=2026-03-02"}: true, {"2026-03-01", "2026-03-02"}: true,
		{"run=20260301", "run=2026030205"}: true, {"p=2026-03", "p=2026-W10"}: true,
		{"shop=202603", "shop=202604"}: false,
		{"shop=1", "shop=2"}:           false, {"day=1", "hour=1"}: false, {"stream=a", "stream=b"}: false, {"1", "2"}: false,
	} {
		if got := DifferOnlyInTime(pair[0], pair[1]); got != want {
			t.Errorf("%q differ only in a time: %t, want %t", pair, got, want)
		}
	}
	if !DifferOnlyInDigits("day9.csv", "day10.csv") || DifferOnlyInDigits("day.csv", "day1.csv") {
		t.Error("names differ only in digits if they have numbers at the same places")
	}
}
