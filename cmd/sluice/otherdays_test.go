package main

import "testing"

//sluice:part gate
func TestWarningsAboutOtherDaysKeepData(t *testing.T) {
	t.Run("buckets", func(t *testing.T) {
		s := newScene(t, "", "")
		s.write("a.csv", "v\n1\n")
		s.write("b.csv", "v\n1.5\n")
		s.must("repartition a.csv -n 1 --out m/p=1 --file-name '000000_0_{uuid}-{task}-{file}'")
		r := s.must("repartition b.csv -n 1 --out m/p=2")
		s.wantIn(r, "with the program that has made the buckets", true)
		s.wantIn(r, "--mode overwrite", false)
		s.wantIn(s.must("repartition m/p=1 -n 1 --out m/p=1 --mode overwrite"), "dissolves the buckets", true)
	})
	t.Run("read lists", func(t *testing.T) {
		s := newScene(t, "", "")
		s.write("z1/a.csv", "v\n1\n")
		s.write("z2/a.csv", "v\n1.5\n")
		s.must("repartition z1 -n 1 --out m/p=1 --new --settle 0s")
		r := s.must("repartition z2 -n 1 --out m/p=2 --new --settle 0s")
		s.wantIn(r, "--type v=double", true)
		s.wantIn(r, "--mode overwrite", false)
	})
	t.Run("units", func(t *testing.T) {
		s := newScene(t, "", "")
		s.avro("1.avro", 1, "paid", debeziumMillis, avroLong(mayMillis))
		s.avro("2.avro", 2, "paid", debeziumMicros, avroLong(mayMillis*1000))
		s.must("repartition 1.avro -n 1 --out m/p=1")
		s.wantIn(s.must("repartition 1.avro -n 1 --out m/p=2"), "mix these numbers", false)
		s.wantIn(s.must("repartition 2.avro -n 1 --out m/p=3"), `"paid" has microseconds since 1970`, true)
	})
}
