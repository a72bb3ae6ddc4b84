package losers

import (
	"bytes"
	"strings"
	"testing"
)

// textsOf describes some values as if each came from an item of its own.
func textsOf(values string) (all Texts) {
	for value := range strings.SplitSeq(values, "|") {
		var one Texts
		one.add([]byte(value), nil)
		all.merge(one, builds)
	}
	return all
}

// ascends reports whether each of some values is newer than the one before it.
func ascends(t *testing.T, values string, order Order) bool {
	t.Helper()
	c := column{order: order}
	var last []byte
	for i, value := range strings.Split(values, "|") {
		key := []byte(value)
		var err error
		if order != ByBytes {
			if key, err = c.appendOrdered(nil, key); err != nil {
				t.Errorf("%s: %v", values, err)
			}
		}
		if i > 0 && bytes.Compare(last, key) >= 0 {
			return false
		}
		last = key
	}
	return true
}

// Each list begins with the oldest value.
func TestTextVersionsSortAsTheyAreMeant(t *testing.T) {
	for want, lists := range map[Order][]string{
		ByBytes: {
			"2024-05-01|2025-01-31", "2024-05-01 08:00:00|2024-05-01 08:00:00.25",
			"2024-05-01T08:00:00.100Z|2024-05-01T08:00:01.000Z", "2024-05-01 08:00:00+02:00|2024-06-01 08:00:00+02:00",
			"delete|insert|update_postimage", "8|9", "v8|v9", "0099|009a|0100", "19|1a|9f|a0", "lsn-19|lsn-1f",
			"0009|000z|0010", "lq8z10ab|lq8z9abc", "0/16B3748|0/16B37A0", "0/1699999|0/16A0000", "0x0099|0x00a0",
			"00000025:00000d98:0002|00000025:00000da0:0001", "000000010000000A000000FF|000000010000000B00000000",
			"01HX10AAAAAAAAAAAAAAAAAAAA|01HX9AAAAAAAAAAAAAAAAAAAAA",
			"evt_01HX10AAAAAAAAAAAAAAAAAAAA|evt_01HX9AAAAAAAAAAAAAAAAAAAAA",
			"018f10ab-0000-7000-8000-000000000000|018f9abc-0000-7000-8000-000000000000", "-N10x3aB7cD1e2_f|-N9x-3aB7cD1e2fg",
			"09:05:00|09:05:00.25|09:05:00.5", "1700000000.25|1700000000.5", "3,25|3,5", "3.05|3.25|3.5", "2026-03|2026-10",
			"20260302T090500Z|20260302T104000Z", "batch-1999|batch-2025",
		},
		ByDecimals: {
			"|9|010|11|123456789012345678901234567890", "9:05:00|9:05:00.25|9:05:00.5|10:40:00", "NULL|v1|v2",
			"v9|v10", "r9a|r10", "9h30m|10h5m", "2024-05-01_9.csv|2024-05-01_10.csv", "2026-W9|2026-W10", "9.5|10.5",
			"-10|-2|-1.5|-1.25|-1|0|1", "1526919030474-9|1526919030474-10", "20260302|20260302a|20260303|202603031",
			"12:05 AM|9:05 am|11:59:59 a.m.|12:00 PM|1:00PM|9:05 PM", "09:05 AM|01:00 PM", "1.25s|1.5s|10s",
			"mysql-bin.000003:999|mysql-bin.000003:1000",
		},
		ByRuns: {"9.1.0|10.11.12", "1.9.0|1.10.0", "v3.9|v3.10", "3.9|3.10|3.10.1", "3.13.0a1|3.13.1|3.13.10"},
		ByWords: {
			"0/9FFFFF|0/16B3748|0/16B37A0|1/28", "0/FFFFFF|0/1000000", "0x9|0xa|0x10", "NULL|0099|009a", "NULL|8|9",
			"3e11fa47-71ca-11e1-9e33-c80aa9429562:9|3e11fa47-71ca-11e1-9e33-c80aa9429562:10",
			"v1.9.0-14-3fa9c2d|v1.10.0-2-0b1c2d3",
		},
		ByTime: {
			"2024-05-01T08:00:00Z|2024-05-01T08:00:00.5Z", "2024-10-27 02:50:00+02:00|2024-10-27 02:10:00+01:00",
			"2024-05-01T08:00:00|2024-05-01 09:00:00", "2024-05-01 10:00:00 AM|2024-05-01 01:00:00 PM",
			"2024-05-01 9:00:00|2024-05-01 10:00:00", "31.12.1969|01.05.2024", "n/a|2024-05-01", "12/2025|1/2026|02/2026",
			"Dec 2025|Jan 2026|Feb 2026", "31DEC2025|02MAR2026|02MAR2026:09:05:00", "12/2025|2026-01-05",
		},
	} {
		for _, values := range lists {
			all := textsOf(values)
			if likely, other := all.Orders(); likely != want || other != want {
				t.Errorf("%s: got the orders %d and %d, want %d", values, likely, other, want)
			} else if !ascends(t, values, want) {
				t.Errorf("%s: the order %d does not sort them", values, want)
			}
		}
	}
}

func TestSomeTextVersionsHaveTwoReadings(t *testing.T) {
	for _, values := range []string{
		"3.9|3.10", "20260302.9|20260302.10", "52/2025|1/2026", "Q4 2025|Q1 2026", "12/25|01/26", "22B83|22A3354",
	} {
		all := textsOf(values)
		if likely, other := all.Orders(); ascends(t, values, likely) || !ascends(t, values, other) {
			t.Errorf("%s: got the orders %d and %d, want that only the second one sorts them", values, likely, other)
		}
	}
}

func BenchmarkTextsOfVersions(b *testing.B) {
	for _, value := range []string{"123456789", "2024-05-01 08:00:00.250", "update_postimage", "0/16B3748", "09:05:00",
		"01HX9ARZ3NDEKTSV4RRFFQ69G5", "018f9abc-0000-7000-8000-000000000000"} {
		b.Run(value, func(b *testing.B) {
			var all Texts
			text, buffer := []byte(value), []byte(nil)
			for b.Loop() {
				buffer = all.add(text, buffer)
			}
		})
	}
}
