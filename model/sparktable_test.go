package model

import (
	"strings"
	"testing"
)

func TestSparkTableNeedsBuckets(t *testing.T) {
	table := func(change func(*JobSpec)) JobSpec {
		s := JobSpec{Input: []string{"in"}, Out: "out", By: []string{"user"}, N: 8, SparkTable: "lake.users"}
		change(&s)
		s.Normalize()
		s.Normalize() // the coordinator does it again
		return s
	}
	good := table(func(*JobSpec) {})
	if err := good.Validate(); err != nil || good.FileName != BucketFileName {
		t.Fatalf("file name %s, %v", good.FileName, err)
	}
	for _, c := range []struct {
		change func(*JobSpec)
		want   string // empty: accepted
	}{
		{func(s *JobSpec) { s.FileName = "users-{uuid}-_{task}.{file}" }, ""},
		{func(s *JobSpec) { s.PartitionBy = []string{"day"} }, ""},
		{func(s *JobSpec) { s.Mode = ModeOverwrite }, ""},
		{func(s *JobSpec) { s.SparkTable = "a.b.c" }, "spark_table: \"a.b.c\": want TABLE"},
		{func(s *JobSpec) { s.SparkTable = "x; DROP TABLE y" }, "letters"},
		{func(s *JobSpec) { s.N = 0 }, "-n"},
		{func(s *JobSpec) { s.By = nil }, "--by"},
		{func(s *JobSpec) { s.N = 100_001 }, "at most 100000"},
		{func(s *JobSpec) { s.PartitionBy = []string{"user"} }, "column \"user\""},
		{func(s *JobSpec) { s.Format = FormatCSV }, "--format csv"},
		{func(s *JobSpec) { s.Mode = ModeAppend }, "mode append"},
		{func(s *JobSpec) { s.FileName = DefaultFileName }, "file_name"},
		{func(s *JobSpec) { s.FileName = "{uuid}_{task}_{file}" }, "after the last _"},
	} {
		s := table(c.change)
		err := s.Validate()
		if (err != nil) != (c.want != "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: %v, want %q", s, err, c.want)
		}
	}
}

func TestSparkCreateTableQuotesNames(t *testing.T) {
	s := JobSpec{SparkTable: "t", By: []string{"a`b"}, N: 2, SortWithin: []string{"day", "x y"},
		PartitionBy: []string{"day"}}
	got := s.SparkCreateTable(`file:/it's`, []string{"`a``b` INT", "`x y` INT", "`day` DATE"})
	want := "CREATE TABLE t (\n  `a``b` INT,\n  `x y` INT,\n  `day` DATE\n)\nUSING parquet\nPARTITIONED BY (`day`)\n" +
		"CLUSTERED BY (`a``b`) SORTED BY (`x y`) INTO 2 BUCKETS\nLOCATION 'file:/it\\'s'"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestInSparkBucket(t *testing.T) {
	const uuid = "6ba7b810-9dad-11d1-80b4-00c04fd430c8"
	for name, want := range map[string]bool{
		BucketFileName.Of(3, 0, uuid) + ".snappy.parquet":               true,
		"part-00000-" + uuid + "_00003.c000.snappy.parquet":             true, // of Spark
		FileName("users-{uuid}-_{task}.{file}").Of(3, 0, uuid):          true,
		DefaultFileName.Of(3, 0, uuid) + ".snappy.parquet":              false,
		"part-00000-" + uuid + "-c000.snappy.parquet":                   false,
		"part_00001.parquet":                                            false,
		FileName("my_{task}-{uuid}.{file}").Of(3, 0, uuid) + ".parquet": false,
	} {
		if InSparkBucket(name) != want {
			t.Errorf("%s: got %v, want %v", name, !want, want)
		}
	}
}

// TestFilesOfABucketKeepIt checks where the files of a partition are, and that Spark finds their bucket.
func TestFilesOfABucketKeepIt(t *testing.T) {
	const name = "part-00002-5ec1fa5c-5d2b-4a76-8d4d-8ae1c1ea2cd2_00017.c000.snappy.parquet"
	for _, c := range []struct{ file, shown, want string }{
		{"day=1/" + name, "day=1, bucket 17", "day=1/part-00004-" + exampleUUID + "_00017.c003"},
		{name, "bucket 17", "part-00004-" + exampleUUID + "_00017.c003"},
		{"a/b/" + strings.Replace(name, "_00017", "_00000", 1), "a/b, bucket 0",
			"a/b/part-00004-" + exampleUUID + "_00000.c003"},
		{"day=1/some_00017.parquet", "day=1", "day=1/part-00004-" + exampleUUID + ".c003"},
	} {
		partition := PartitionSparkBucket.PathOf(c.file)
		if got := ReadablePath(partition); got != c.shown {
			t.Errorf("%s: shown as %q, want %q", c.file, got, c.shown)
		}
		if got := FileIn(partition, "", 4, 3, exampleUUID); got != c.want {
			t.Errorf("%s: got %s, want %s", c.file, got, c.want)
		}
	}
	for pattern, want := range map[FileName]bool{"": true, "{task}-{uuid}-{file}": true, "{task}_{uuid}_{file}": true,
		"{uuid}.{task}_{file}": false} {
		if got := TakesBucket(pattern); got != want {
			t.Errorf("%q: got %v, want %v", pattern, got, want)
		}
	}
}
