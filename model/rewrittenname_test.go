package model

import (
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	firstRewrite  = "0b6f7c5e-0000-4000-8000-000000000001"
	secondRewrite = "0b6f7c5e-0000-4000-8000-000000000002"
)

func TestRewrittenNamesKeepTheirMeaning(t *testing.T) {
	spark := "part-00003-" + exampleUUID + "_00007.c000"
	for name, want := range map[string]string{
		"train.parquet":           "train.U.parquet",
		"000004_0_copy_1":         "000004_0_copy_1.U",
		"df.parquet.gzip":         "df.U.parquet.gzip",
		"2024.PARQ":               "2024.U.PARQ",
		spark + ".snappy.parquet": spark + ".U.snappy.parquet",
		"000002_0_" + exampleUUID: "000002_0_" + exampleUUID + ".U",
	} {
		once := RewrittenName(name, firstRewrite, nil)
		if once != strings.Replace(want, "U", firstRewrite, 1) {
			t.Errorf("%s becomes %s, want %s", name, once, want)
		}
		twice := RewrittenName(once, secondRewrite, nil)
		if thrice := RewrittenName(twice, firstRewrite, nil); len(thrice) != len(twice) {
			t.Errorf("%s grows to %s", twice, thrice)
		}
		for _, got := range []string{once, twice} {
			if OriginalName(got) != name || InTrinoBucket(got) != InTrinoBucket(name) ||
				MayBeHiveBucket(got) != MayBeHiveBucket(name) ||
				PartitionHiveBucket.PathOf(got) != PartitionHiveBucket.PathOf(name) {
				t.Errorf("%s has another original name or bucket than %s", got, name)
			}
		}
	}
}

func TestRewrittenNamesDiffer(t *testing.T) {
	long := strings.Repeat("é", 120)
	seen := map[string]bool{}
	for _, name := range []string{
		"a.parquet", "a." + firstRewrite + ".parquet", "a." + exampleUUID + ".parquet", "a.snappy.parquet", "a.gz.parquet",
		"a.zstd.parquet", "a.parquet.gzip", "a", long + "1.parquet", long + "2.parquet",
	} {
		got := RewrittenName(name, secondRewrite, new(".zstd"))
		wrongCodec := strings.Contains(got, ".snappy") || strings.Contains(got, ".gz")
		if seen[got] || wrongCodec || len(got) > maxNameBytes || !utf8.ValidString(got) {
			t.Errorf("%s becomes %s, want a valid name of its own without another codec", name, got)
		}
		seen[got] = true
	}
}
